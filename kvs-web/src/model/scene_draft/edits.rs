//! An author's edits to a scene: its title, captions, first step and picture.
//!
//! A draft is made anew whenever the run changes. So these edits name a step by the actions that lead to it, and not by
//! its position. A caption whose step is gone is kept, and returns with that step.

use kvs_process::store::Figure;
use kvs_sim::Recording;
use kvs_sim::schedule::storyboard::StoryboardStep;
use kvs_sim::schedule::{CodeChoice, FigurePlace, SceneHeader, Schedule};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh64::xxh64;

use super::story::{Beginning, Story};
use crate::model::guide::GuidedPlayer;

/// The author's part of a [`SceneDraft`](super::SceneDraft). The browser stores it with `share::encode_data`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SceneEdits {
    pub(super) stories: Vec<Story>,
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
        let all = self.stories.iter().flat_map(Story::texts).chain(captions);
        all.map(String::as_str).filter(|text| !text.is_empty()).collect()
    }

    /// Returns a hash of a run and of these edits. It changes with the store, its options, each action and each edit,
    /// but not when only time passes.
    pub fn fingerprint(&self, run: &GuidedPlayer) -> u64 {
        let actions = Schedule::from_recording(&run.recording_so_far()).to_string();
        // Serializing plain data into memory can't fail.
        let edits = postcard::to_allocvec(self).unwrap_or_default();
        xxh64(&edits, xxh64(actions.as_bytes(), 0))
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

/// The first version of [`SceneEdits`], which had one title and one introduction for all runs of a store.
#[derive(Debug, Serialize, Deserialize)]
pub struct SceneEditsV1 {
    title: String,
    introduction: Option<String>,
    captions: Vec<(StepId, String)>,
    first_step: Option<StepId>,
    picture: Option<PictureChoice>,
    is_detailed: Vec<(ActionId, bool)>,
}

impl From<SceneEditsV1> for SceneEdits {
    fn from(edits: SceneEditsV1) -> Self {
        let story = Story {
            beginning: Beginning::default(),
            title: edits.title,
            introduction: edits.introduction,
        };
        Self {
            stories: vec![story],
            captions: edits.captions,
            first_step: edits.first_step,
            picture: edits.picture,
            is_detailed: edits.is_detailed,
        }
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
    /// How many steps after that of the action it comes.
    stop: i32,
}

impl StepId {
    /// Identifies each step. `actions` is the result of [`ActionId::all`].
    pub(super) fn all(steps: &[StoryboardStep], actions: &[ActionId], edits: &SceneEdits) -> Vec<Self> {
        let mut stop = 0;
        let identify = |step: &StoryboardStep| {
            stop = if step.inputs.is_empty() { stop + 1 } else { 0 };
            let id_after = |inputs: usize| Self {
                action: actions[inputs.min(actions.len() - 1)],
                stop,
            };
            // Actions of one instant are one step, which the author may have captioned before she added the last.
            let mut former_ids = step.inputs.clone().map(|input| id_after(input + 1));
            former_ids
                .rfind(|id| edits.refers_to(*id))
                .unwrap_or_else(|| id_after(step.inputs.end))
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
