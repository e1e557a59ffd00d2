//! The scene that an author makes of the current run: its [`Storyboard`], and what the author has chosen and written.

mod captions;
mod cards;
mod edits;
mod replay;
mod stops;
mod story;

use kvs_draw::figure::{self, why_empty};
use kvs_lesson::author::{Mistake, Review};
use kvs_lesson::library::Library;
use kvs_lesson::scene::{Moments, Still};
use kvs_player::Player;
use kvs_process::store::{Figure, Names};
use kvs_process::time::Time;
use kvs_search::explore::missing_expectation;
use kvs_sim::schedule::storyboard::{Storyboard, StoryboardStep};
use kvs_sim::schedule::{CodeChoice, FigurePlace, SceneHeader, Schedule, Statement};

pub use self::cards::CardList;
use self::edits::{ActionId, PictureChoice, StepId};
pub use self::edits::{SceneEdits, SceneEditsV1};
use super::code;
use super::guide::GuidedPlayer;

/// The most actions of the author in a draft. Requests or faults of one instant count as one.
pub const ACTIONS_MAX: usize = 100;
/// The most work of a run. It is replayed several times, on the main thread.
const WORK_MAX: u64 = 50_000;

/// Why a run can't be divided into steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DraftError {
    /// The author has acted more than [`ACTIONS_MAX`] times.
    #[error("This run has {0} actions, and a scene of steps can have {ACTIONS_MAX}.")]
    TooManyActions(usize),
    /// The run has too many events, or takes too much simulated time.
    #[error("This run has gone on for too long to be divided into steps.")]
    TooLong,
}

/// A scene whose author doesn't have to know the schedule language. Its methods record each change in its
/// [`edits`](Self::edits), from which a later draft takes them over.
#[derive(Clone, Debug, PartialEq)]
pub struct SceneDraft {
    /// The steps, with the author's captions.
    pub storyboard: Storyboard,
    /// The index of the first step that readers see.
    pub first_step: usize,
    /// The caption of the picture before that step. If it is empty, the scene starts with the step.
    pub introduction: String,
    /// The title, and what the scene shows.
    pub header: SceneHeader,
    /// The figures that have something to show of this run.
    pub figures: Vec<Figure>,
    /// The kinds of messages that servers handle in this run, whose code the scene can show.
    pub handled_kinds: Vec<String>,
    /// The place of a figure that shares the frame with the stage. It isn't among the [edits](Self::edits).
    pub shared_place: FigurePlace,
    edits: SceneEdits,
    /// The index of this run's story in the edits.
    story: usize,
    /// The ID of each step.
    step_ids: Vec<StepId>,
    /// Whether each of the author's actions is told round by round.
    is_detailed: Vec<(ActionId, bool)>,
}

impl SceneDraft {
    /// Makes a scene of the run so far, which begins with the reader's own first action.
    ///
    /// # Errors
    ///
    /// Fails if the run is too long. No part of a run is left out to make it fit.
    pub fn new(run: &GuidedPlayer) -> Result<Self, DraftError> {
        Self::with_edits(run, SceneEdits::default())
    }

    /// Like [`new`](Self::new), with what the author has written for an earlier draft.
    ///
    /// # Errors
    ///
    /// Fails if the run is too long.
    pub fn with_edits(run: &GuidedPlayer, mut edits: SceneEdits) -> Result<Self, DraftError> {
        let recording = run.recording_so_far();
        let prepared = run.prepared_inputs();
        let mut storyboard = divide_at_actions(run)?;
        let actions = ActionId::all(&recording);
        let action_of = |step: &StoryboardStep| actions.get(step.inputs.end).copied();

        let stops = stops::choose(&storyboard, prepared, |step| edits.detail_of(action_of(step)?));
        let is_detailed = storyboard.steps.iter().filter_map(action_of);
        let is_detailed = is_detailed.map(|action| (action, stops.is_short)).collect();
        if let Some(last) = storyboard.steps.last()
            && !stops.times.is_empty()
        {
            storyboard = Storyboard::new(&storyboard.recording, &stops.times, last.end).ok_or(DraftError::TooLong)?;
        }

        let ids = StepId::all(&storyboard.steps, &actions, &edits);
        let remaining = captions::suggest(&mut storyboard, |index| edits.refers_to(ids[index]));
        let first_own = storyboard.steps.iter().position(|step| step.inputs.end > prepared);
        let first_step = first_own.unwrap_or(0);

        let outcome = storyboard.schedule(0, "").run(&mut ());
        // The author has broken the store on purpose, so the build of her book must not fail for that.
        if let Some(last) = storyboard.steps.last_mut() {
            last.statements.extend(missing_expectation(&outcome));
        }
        let mut at_end = Player::at(outcome.recording, outcome.end);
        at_end.finish_seek();
        let mut figures = Figure::offered_for(run.player.config());
        figures.retain(|figure| why_empty(*figure, &at_end).is_none());
        let figure = run.display.figure.or_else(|| figure::suggest(&at_end));

        let mut draft = Self {
            introduction: storyboard.introduction(first_step),
            storyboard,
            first_step,
            header: SceneHeader {
                figure: figure.filter(|figure| figures.contains(figure)),
                hidden: run.display.hidden.clone(),
                ..SceneHeader::default()
            },
            figures,
            handled_kinds: code::handled_kinds(&at_end),
            shared_place: FigurePlace::Automatic,
            story: story::find_or_add(&mut edits.stories, &recording, prepared),
            edits,
            step_ids: remaining.into_iter().map(|index| ids[index]).collect(),
            is_detailed,
        };
        draft.apply_edits();
        Ok(draft)
    }

    fn apply_edits(&mut self) {
        let edits = &self.edits;
        for (step, id) in self.storyboard.steps.iter_mut().zip(&self.step_ids) {
            if let Some(caption) = edits.caption(*id) {
                step.caption.clone_from(caption);
            }
        }
        if let Some(index) = self.step_ids.iter().position(|id| Some(*id) == edits.first_step) {
            self.first_step = index;
        } else if let Some(index) = self.step_ids.iter().position(|id| edits.caption(*id).is_some()) {
            // She may have captioned the store's opening before she acted herself.
            self.first_step = self.first_step.min(index);
        }
        let story = &edits.stories[self.story];
        self.introduction = match &story.introduction {
            Some(introduction) => introduction.clone(),
            None => self.storyboard.introduction(self.first_step),
        };
        self.header.title = Some(story.title.clone()).filter(|title| !title.is_empty());
        if let Some(picture) = &edits.picture {
            picture.apply(&mut self.header, &self.figures, &self.handled_kinds);
        }
    }

    /// Returns the author's edits, including captions for steps that this draft lacks.
    pub fn edits(&self) -> &SceneEdits {
        &self.edits
    }

    /// Sets the title. An empty text removes it.
    pub fn set_title(&mut self, title: String) {
        self.header.title = Some(title.clone()).filter(|title| !title.is_empty());
        self.edits.stories[self.story].title = title;
    }

    /// Sets the caption of the picture before the first step.
    pub fn set_introduction(&mut self, introduction: String) {
        self.introduction.clone_from(&introduction);
        self.edits.stories[self.story].introduction = Some(introduction);
    }

    /// Sets the caption of the step at this index.
    pub fn set_caption(&mut self, index: usize, caption: String) {
        let id = self.step_ids[index];
        self.storyboard.steps[index].caption.clone_from(&caption);
        self.edits.captions.retain(|(other, _)| *other != id);
        self.edits.captions.push((id, caption));
        self.keep_steps();
    }

    /// Lets the scene begin with another step. The introduction follows, unless the author has edited it.
    pub fn start_at(&mut self, first_step: usize) {
        self.edits.first_step = Some(self.step_ids[first_step]);
        self.keep_steps();
        self.apply_edits();
    }

    /// Makes later drafts divide the actions so far into the same steps, however long the run gets.
    fn keep_steps(&mut self) {
        for &(action, is_detailed) in &self.is_detailed {
            if self.edits.detail_of(action).is_none() {
                self.edits.is_detailed.push((action, is_detailed));
            }
        }
    }

    /// Chooses the figure. If it is to stand `alone`, the scene loses all that belongs to the stage.
    pub fn choose_figure(&mut self, figure: Option<Figure>, alone: bool) {
        self.change_picture(|header| {
            header.figure = figure;
            header.figure_place = edits::figure_place(alone);
            if alone {
                header.code = None;
                header.shows_path = false;
            }
        });
    }

    /// Chooses the code that is shown with the stage.
    pub fn choose_code(&mut self, code: Option<CodeChoice>) {
        self.change_picture(|header| header.code = code);
    }

    /// Switches whether the scene follows each request, message by message.
    pub fn toggle_path(&mut self) {
        self.change_picture(|header| header.shows_path = !header.shows_path);
    }

    /// Sets one of the lists that decide about the servers' cards, and returns the words that it doesn't accept. The
    /// text isn't among the [edits](Self::edits).
    pub fn set_cards<'a>(&mut self, list: CardList, text: &'a str) -> Vec<&'a str> {
        list.set(text, &mut self.header.cards, &self.storyboard.recording.config)
    }

    fn change_picture(&mut self, change: impl FnOnce(&mut SceneHeader)) {
        change(&mut self.header);
        self.edits.picture = Some(PictureChoice::of(&self.header));
    }

    /// Returns the author's words that aren't in the scene: those for other stories, for steps that this run doesn't
    /// have, and for steps before the first.
    pub fn unused_words(&self) -> Vec<&str> {
        let mut words = Vec::new();
        for (index, story) in self.edits.stories.iter().enumerate() {
            if index != self.story {
                words.extend(story.texts());
            }
        }
        let shown = &self.step_ids[self.first_step..];
        let unused = self.edits.captions.iter().filter(|(id, _)| !shown.contains(id));
        words.extend(unused.map(|(_, caption)| caption));
        words.retain(|text| !text.is_empty());
        words.into_iter().map(String::as_str).collect()
    }

    /// Deletes the [unused words](Self::unused_words).
    pub fn discard_unused_words(&mut self) {
        self.edits.stories = vec![self.edits.stories.swap_remove(self.story)];
        self.story = 0;
        let shown = &self.step_ids[self.first_step..];
        self.edits.captions.retain(|(id, _)| shown.contains(id));
    }

    /// Returns the scene in the schedule language.
    pub fn text(&self) -> String {
        let mut header = self.header.clone();
        if header.figure.is_some() && !header.hides_stage() {
            header.figure_place = self.shared_place;
        }
        for name in self.idle_clients() {
            if !header.hidden.contains(&name) {
                header.hidden.push(name);
            }
        }
        let mut schedule = Schedule {
            header,
            ..self.storyboard.schedule(self.first_step, &self.introduction)
        };
        // The author sees the nodes under their names, so her `C1` means something else.
        let names = schedule.names();
        if let Some(title) = &mut schedule.header.title {
            *title = names.protect_standard(title);
        }
        for line in &mut schedule.lines {
            if let Statement::Say(caption) = &mut line.statement {
                *caption = names.protect_standard(caption);
            }
        }
        schedule.to_string()
    }

    /// Returns the names of the clients that make no request, and that no caption mentions.
    fn idle_clients(&self) -> Vec<String> {
        let recording = &self.storyboard.recording;
        if recording.has_traffic(Time::MAX) {
            return Vec::new();
        }
        let names = Names::new(&recording.config);
        let requesting = recording.requesting_clients();
        let is_mentioned = |name: &str| {
            self.introduction.contains(name) || self.storyboard.steps.iter().any(|step| step.caption.contains(name))
        };
        let idle = recording
            .config
            .client_ids()
            .filter(|client| !requesting.contains(client));
        let names = idle.map(|client| names.name(client).to_string());
        names.filter(|name| !is_mentioned(name)).collect()
    }
}

/// Returns a step for each action of a run so far.
fn divide_at_actions(run: &GuidedPlayer) -> Result<Storyboard, DraftError> {
    if run.player.work() > WORK_MAX {
        return Err(DraftError::TooLong);
    }
    let storyboard = Storyboard::new(&run.recording_so_far(), &[], end_of(&run.player)).ok_or(DraftError::TooLong)?;
    let prepared = run.prepared_inputs();
    let actions = storyboard
        .steps
        .iter()
        .filter(|step| step.inputs.end > prepared)
        .count();
    if actions > ACTIONS_MAX {
        return Err(DraftError::TooManyActions(actions));
    }
    Ok(storyboard)
}

/// Returns where the author has stopped. If she lets the rounds of an action play, that is at their end.
fn end_of(player: &Player) -> Time {
    match player.episode().and_then(|episode| episode.rounds.last()) {
        Some(last) if player.is_playing() => last.end().max(player.now()),
        _ => player.now(),
    }
}

/// Draws each step of a scene with its caption, as one SVG file.
///
/// # Errors
///
/// Returns the mistake with which the build of a book would fail. A scene with a hole is only opened.
pub fn preview(text: &str, library: &Library) -> Result<String, Mistake> {
    let review = Review::new(text, library)?;
    let scene = review.scene();
    // Only workers may run the code in a hole.
    if !scene.header.has_workbench() {
        review.play()?;
    }
    // A picture of the whole history would only repeat itself in a strip of steps.
    let shows_history = scene.pictures().iter().all(|picture| picture.shows_history());
    let moments = if scene.puzzle.is_some() || shows_history {
        Moments::End
    } else {
        Moments::Steps
    };
    Ok(Still::new(&scene.pictures()).draw_scene(scene, &scene.parts[0], moments))
}
