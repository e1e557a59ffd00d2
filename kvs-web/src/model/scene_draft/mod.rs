//! The scene that an author makes of the current run: its [`Storyboard`], and what the author has chosen and written.

mod captions;
mod replay;
mod stops;

use kvs_draw::figure::{self, why_empty};
use kvs_lesson::author::{Mistake, Review};
use kvs_lesson::library::Library;
use kvs_lesson::scene::{Moments, Still};
use kvs_player::Player;
use kvs_process::store::{Figure, Names};
use kvs_process::time::Time;
use kvs_sim::explore::missing_expectation;
use kvs_sim::schedule::{SceneHeader, Schedule};
use kvs_sim::storyboard::{Storyboard, StoryboardStep};

use super::code;
use super::guide::GuidedPlayer;

/// A scene whose author doesn't have to know the schedule language.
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
    /// The narrator's caption for each step.
    suggestions: Vec<String>,
}

impl SceneDraft {
    /// Makes a scene of the run so far, which begins with the reader's own first action. Returns `None` if the run
    /// is too long.
    pub fn new(run: &GuidedPlayer) -> Option<Self> {
        /// The run is replayed several times, on the main thread.
        const WORK_MAX: u64 = 50_000;

        if run.player.work() > WORK_MAX {
            return None;
        }
        let mut storyboard = Storyboard::new(&run.recording_so_far(), &[], end_of(&run.player))?;
        let prepared = run.prepared_inputs();
        let stops = stops::choose(&storyboard, prepared);
        if let Some(last) = storyboard.steps.last()
            && !stops.is_empty()
        {
            storyboard = Storyboard::new(&storyboard.recording, &stops, last.end)?;
        }
        captions::suggest(&mut storyboard);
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

        Some(Self {
            suggestions: storyboard.steps.iter().map(|step| step.caption.clone()).collect(),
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
        })
    }

    /// Chooses the figure. If it is to stand `alone`, the scene loses all that belongs to the stage.
    pub fn choose_figure(&mut self, figure: Option<Figure>, alone: bool) {
        self.header.figure = figure;
        self.header.hides_stage = alone;
        if alone {
            self.header.code = None;
            self.header.shows_path = false;
        }
    }

    /// Lets the scene begin with another step. The introduction follows, unless the author has edited it.
    pub fn start_at(&mut self, first_step: usize) {
        if self.introduction == self.storyboard.introduction(self.first_step) {
            self.introduction = self.storyboard.introduction(first_step);
        }
        self.first_step = first_step;
    }

    /// Takes over what the author has written for an earlier draft, as far as this one begins with the same steps.
    pub fn continue_from(&mut self, earlier: &Self) {
        // The wait after an action changes when the author plays on.
        let is_same = |(step, earlier_step): &(&StoryboardStep, &StoryboardStep)| {
            let only_wait = step.inputs.is_empty() && earlier_step.inputs.is_empty();
            only_wait || step.statements.first() == earlier_step.statements.first()
        };
        let pairs = self.storyboard.steps.iter().zip(&earlier.storyboard.steps);
        let common = pairs.take_while(is_same).count();

        for (index, written) in earlier.storyboard.steps[..common].iter().enumerate() {
            if written.caption != earlier.suggestions[index] {
                self.storyboard.steps[index].caption.clone_from(&written.caption);
            }
        }
        if common > earlier.first_step {
            self.first_step = earlier.first_step;
            self.introduction.clone_from(&earlier.introduction);
            self.header = earlier.header.clone();
        }
    }

    /// Returns the scene in the schedule language.
    pub fn text(&self) -> String {
        let mut header = self.header.clone();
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
