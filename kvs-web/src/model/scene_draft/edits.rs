//! An author's edits to a scene: its title, captions, first step and picture.
//!
//! A draft is made anew whenever the run changes. So these edits name a step by the actions that lead to it, and not by
//! its position. A caption whose step is gone is kept, and returns with that step.

use kvs_process::store::Figure;
use kvs_sim::Recording;
use kvs_sim::schedule::storyboard::StoryboardStep;
use kvs_sim::schedule::{CodeChoice, FigurePlace, SceneHeader};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh64::xxh64;

/// The author's part of a [`SceneDraft`](super::SceneDraft). The browser stores it with `share::encode_data`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SceneEdits {
    pub(super) title: String,
    pub(super) introduction: Option<String>,
    pub(super) captions: Vec<(StepId, String)>,
    pub(super) first_step: Option<StepId>,
    pub(super) picture: Option<PictureChoice>,
    /// Whether each action was told round by round when the author last edited it. It then stays divided in that way.
    pub(super) is_detailed: Vec<(ActionId, bool)>,
}

impl SceneEdits {
    /// Returns all texts that the author has typed.
    pub fn texts(&self) -> Vec<&str> {
        let captions = self.captions.iter().map(|(_, caption)| caption);
        let all = [&self.title].into_iter().chain(&self.introduction).chain(captions);
        all.map(String::as_str).filter(|text| !text.is_empty()).collect()
    }

    pub(super) fn caption(&self, step: StepId) -> Option<&String> {
        let (_, caption) = self.captions.iter().find(|(id, _)| *id == step)?;
        Some(caption)
    }

    pub(super) fn detail_of(&self, action: ActionId) -> Option<bool> {
        let (_, is_detailed) = self.is_detailed.iter().find(|(id, _)| *id == action)?;
        Some(*is_detailed)
    }

    /// Whether the author has written the caption of a step, or lets the scene begin there.
    pub(super) fn refers_to(&self, step: StepId) -> bool {
        self.caption(step).is_some() || self.first_step == Some(step)
    }
}

/// A hash of a store's name and of the inputs up to an action. It leaves out their times, which a scene rounds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ActionId(u64);

impl ActionId {
    /// Returns the ID for each number of inputs of a run, from none to all.
    pub(super) fn all(run: &Recording) -> Vec<Self> {
        let mut hash = xxh64(run.config.name().as_bytes(), 0);
        let mut ids = vec![Self(hash)];
        for (_, input) in run.inputs() {
            // Serializing plain data into memory can't fail.
            hash = xxh64(&postcard::to_allocvec(input).unwrap_or_default(), hash);
            ids.push(Self(hash));
        }
        ids
    }
}

/// Identifies a step in any draft of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct StepId {
    action: ActionId,
    /// How many steps after that of the action it comes. If the action is part of the setup, it counts down from -1.
    stop: i32,
}

impl StepId {
    /// Identifies each step. `actions` is the result of [`ActionId::all`].
    pub(super) fn all(steps: &[StoryboardStep], actions: &[ActionId]) -> Vec<Self> {
        let mut stop = None;
        let mut before_first_action = 0;
        let identify = |step: &StoryboardStep| {
            stop = if step.inputs.is_empty() {
                stop.map(|stop| stop + 1)
            } else {
                Some(0)
            };
            before_first_action -= 1;
            Self {
                action: actions[step.inputs.end.min(actions.len() - 1)],
                stop: stop.unwrap_or(before_first_action),
            }
        };
        steps.iter().map(identify).collect()
    }
}

/// The parts of a [`SceneHeader`] that the author chooses from menus.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct PictureChoice {
    figure: Option<String>,
    hides_stage: bool,
    shows_path: bool,
    shows_code: bool,
    /// The kind of message whose handler is shown, in place of the code of each step.
    handler: Option<String>,
}

impl PictureChoice {
    pub(super) fn of(header: &SceneHeader) -> Self {
        Self {
            figure: header.figure.map(|figure| figure.name().into()),
            hides_stage: header.hides_stage(),
            shows_path: header.shows_path,
            shows_code: header.code.is_some(),
            handler: match &header.code {
                Some(CodeChoice::Handler(kind)) => Some(kind.clone()),
                Some(CodeChoice::CurrentStep) | None => None,
            },
        }
    }

    /// Makes these choices in a header, as far as the run has the chosen figure and the chosen kind of message.
    pub(super) fn apply(&self, header: &mut SceneHeader, figures: &[Figure], handled_kinds: &[String]) {
        let figure = self.figure.as_deref().and_then(Figure::named);
        header.figure = figure.filter(|figure| figures.contains(figure));
        header.figure_place = figure_place(self.hides_stage && header.figure.is_some());
        header.shows_path = self.shows_path;
        header.code = match &self.handler {
            Some(kind) => handled_kinds.contains(kind).then(|| CodeChoice::Handler(kind.clone())),
            None => self.shows_code.then_some(CodeChoice::CurrentStep),
        };
    }
}

pub(super) fn figure_place(is_alone: bool) -> FigurePlace {
    if is_alone {
        FigurePlace::Alone
    } else {
        FigurePlace::Automatic
    }
}
