//! The scene that an author makes of the current run: its [`Storyboard`], and what the author has chosen and written.

mod captions;
mod cards;
mod edits;
mod replay;
mod stops;

use kvs_draw::figure::{self, why_empty};
use kvs_lesson::author::{Mistake, Review};
use kvs_lesson::library::Library;
use kvs_lesson::scene::{Moments, Still};
use kvs_player::Player;
use kvs_process::store::{Figure, Names};
use kvs_process::time::Time;
use kvs_search::explore::missing_expectation;
use kvs_sim::schedule::storyboard::{Storyboard, StoryboardStep};
use kvs_sim::schedule::{CodeChoice, FigurePlace, SceneHeader, Schedule};

pub use self::cards::CardList;
pub use self::edits::SceneEdits;
use self::edits::{ActionId, PictureChoice, StepId};
use super::code;
use super::guide::GuidedPlayer;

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
    /// The ID of each step.
    step_ids: Vec<StepId>,
    /// Whether each of the author's actions is told round by round.
    is_detailed: Vec<(ActionId, bool)>,
}

impl SceneDraft {
    /// Makes a scene of the run so far, which begins with the reader's own first action. Returns `None` if the run
    /// is too long.
    pub fn new(run: &GuidedPlayer) -> Option<Self> {
        Self::with_edits(run, SceneEdits::default())
    }

    /// Like [`new`](Self::new), with what the author has written for an earlier draft.
    pub fn with_edits(run: &GuidedPlayer, edits: SceneEdits) -> Option<Self> {
        /// The run is replayed several times, on the main thread.
        const WORK_MAX: u64 = 50_000;

        if run.player.work() > WORK_MAX {
            return None;
        }
        let recording = run.recording_so_far();
        let mut storyboard = Storyboard::new(&recording, &[], end_of(&run.player))?;
        let actions = ActionId::all(&recording);
        let action_of = |step: &StoryboardStep| actions.get(step.inputs.end).copied();

        let prepared = run.prepared_inputs();
        let stops = stops::choose(&storyboard, prepared, |step| edits.detail_of(action_of(step)?));
        let is_detailed = storyboard.steps.iter().filter_map(action_of);
        let is_detailed = is_detailed.map(|action| (action, stops.is_short)).collect();
        if let Some(last) = storyboard.steps.last()
            && !stops.times.is_empty()
        {
            storyboard = Storyboard::new(&storyboard.recording, &stops.times, last.end)?;
        }

        let ids = StepId::all(&storyboard.steps, &actions);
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
            edits,
            step_ids: remaining.into_iter().map(|index| ids[index]).collect(),
            is_detailed,
        };
        draft.apply_edits();
        Some(draft)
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
        }
        self.introduction = match &edits.introduction {
            Some(introduction) => introduction.clone(),
            None => self.storyboard.introduction(self.first_step),
        };
        self.header.title = Some(edits.title.clone()).filter(|title| !title.is_empty());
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
        self.edits.title = title;
    }

    /// Sets the caption of the picture before the first step.
    pub fn set_introduction(&mut self, introduction: String) {
        self.introduction.clone_from(&introduction);
        self.edits.introduction = Some(introduction);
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

    /// Returns the author's captions for steps that this run doesn't have, as after a rewind.
    pub fn unused_captions(&self) -> Vec<&str> {
        let unused = self.edits.captions.iter().filter(|(id, _)| !self.step_ids.contains(id));
        let texts = unused.map(|(_, caption)| caption.as_str());
        texts.filter(|caption| !caption.is_empty()).collect()
    }

    /// Deletes the [unused captions](Self::unused_captions).
    pub fn discard_unused_captions(&mut self) {
        self.edits.captions.retain(|(id, _)| self.step_ids.contains(id));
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
        let schedule = Schedule {
            header,
            ..self.storyboard.schedule(self.first_step, &self.introduction)
        };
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
