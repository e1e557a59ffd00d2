//! The accessors of [`GuidedPlayer`] that the panels use: captions, stage options, and the run in shareable forms.

use kvs_draw::colors::{Hue, hue_of_client};
use kvs_draw::stage::{RequestButton, StageOptions};
use kvs_lesson::share::{self, Presentation};
use kvs_process::message::Caption;
use kvs_process::store::Figure;
use kvs_process::time::Time;
use kvs_sim::schedule::{Line, Schedule, Statement};
use kvs_sim::world::Moment;
use kvs_sim::{Input, Pattern, Recording};

use super::GuidedPlayer;
use super::mode::{Mode, Pace, ZooMode};
use super::suggestion::EXPLORE;
use crate::model::transcript::{Filter, newest_first};
use crate::model::zoo::guarantees::Example;
use crate::model::zoo::opening::ExperimentButton;
use crate::model::zoo::resharding;

/// How many of the latest requests give their colors to the values in a headline.
const COLORED_REQUESTS_MAX: usize = 20;

impl GuidedPlayer {
    /// Returns the words above the stage, as Markdown: what the picture shows, and why.
    pub fn caption(&self) -> Caption {
        if self.player.round().is_some() {
            return self.narrated().unwrap_or_default();
        }
        if self.player.position().is_some() {
            return self.describe_last_action().unwrap_or_default();
        }
        self.describe_step()
            .or_else(|| Some(self.example()?.caption(self.player.now())))
            .or_else(|| self.introduction().cloned())
            .or_else(|| self.describe_last_action())
            .unwrap_or_else(|| self.describe_store())
    }

    /// Returns the caption of the opening, until the reader changes the run.
    pub fn introduction(&self) -> Option<&Caption> {
        self.opening.as_ref()?.caption(self.player.recording())
    }

    /// Tells the latest event, if the reader goes from one to the next.
    fn describe_step(&self) -> Option<Caption> {
        if self.pace != Pace::Stepping || self.player.is_playing() {
            return None;
        }
        Some(Caption::new(newest_first(&self.player, Filter::All).next()?.text))
    }

    fn describe_last_action(&self) -> Option<Caption> {
        if let Mode::Zoo(ZooMode::Swapped(swap)) = &self.mode
            && let Some(caption) = swap.caption(&self.player)
        {
            return Some(caption);
        }
        resharding::caption(&self.player).or_else(|| self.narrated())
    }

    fn narrated(&self) -> Option<Caption> {
        Some(self.player.narration()?.caption())
    }

    fn describe_store(&self) -> Caption {
        let config = self.player.config();
        let reason = match self.mode {
            Mode::Zoo(_) if config.changes().any(|(option, _)| option.is_safety()) => {
                format!("With its default options: {}", config.summary())
            }
            Mode::Zoo(_) => config.summary(),
            // There is no room for a suggestion below the stage.
            _ => EXPLORE.into(),
        };
        Caption::new(config.info().title).because(reason)
    }

    /// Returns the values that the headline of a round may name, latest first, with the colors of their writers.
    /// Numbers and short words are left out, because a headline may use them for something else.
    pub fn value_colors(&self) -> Vec<(String, Hue)> {
        if self.player.round().is_none() {
            return Vec::new();
        }
        let mut colors = Vec::new();
        for operation in self
            .player
            .history()
            .latest(self.player.now())
            .take(COLORED_REQUESTS_MAX)
        {
            let hue = hue_of_client(self.player.config(), operation.id.client.node);
            colors.extend(operation.op().puts().iter().map(|(_, value)| (value.to_string(), hue)));
        }
        colors.retain(|(value, _)| value.len() > 2 && value.chars().all(char::is_alphabetic));
        colors
    }

    /// Returns the buttons for the experiments that the store's opening suggests.
    pub fn experiments(&self) -> Vec<ExperimentButton> {
        match &self.opening {
            // An experiment needs time to pass.
            Some(opening) if !self.player.is_by_hand() => opening.experiments(self.player.recording()),
            _ => Vec::new(),
        }
    }

    /// Whether the run is still the store's prepared opening, which the reader hasn't changed.
    pub fn is_opening(&self) -> bool {
        self.opening
            .as_ref()
            .is_some_and(|opening| opening.is_unchanged(self.player.recording()))
    }

    /// Returns how many of the run's first inputs come from the store's opening or the warm-up, not from the reader.
    pub(crate) fn prepared_inputs(&self) -> usize {
        let run = self.player.recording();
        let from_opening = self.opening.as_ref().map_or(0, |opening| opening.inputs_in(run));
        let is_warmed_up = run
            .inputs()
            .first()
            .is_some_and(|(at, _)| Some(at.time) == self.warm_up_time);
        from_opening.max(is_warmed_up.into())
    }

    /// Returns the example that the "Show me" button opened, unless the reader has changed or left that run.
    pub fn example(&self) -> Option<&Example> {
        self.last_example()
            .filter(|example| example.recording == *self.player.recording())
    }

    fn last_example(&self) -> Option<&Example> {
        match &self.mode {
            Mode::Zoo(ZooMode::Example(example)) => Some(example),
            _ => None,
        }
    }

    /// Returns the figure to show: the one that the user or the author has chosen, or else the store's default.
    pub fn shown_figure(&self) -> Figure {
        self.display
            .figure
            .unwrap_or_else(|| Figure::default_for(self.player.config()))
    }

    /// Returns what the stage shows, and which request buttons it offers.
    pub fn stage_options(&self) -> StageOptions {
        if let Some(playthrough) = self.playthrough() {
            return playthrough.stage_options(&self.player);
        }

        let mut options = self.free_play_options();
        options.hidden.clone_from(&self.display.hidden);
        options.has_link_menus = !matches!(self.mode, Mode::Plain);
        if matches!(self.mode, Mode::Compared) {
            // Both sides share one set of buttons.
            return options.without_buttons();
        }
        options
    }

    /// Returns the buttons with which clients send requests in free play.
    pub fn request_buttons(&self) -> Vec<RequestButton> {
        self.free_play_options().buttons
    }

    fn free_play_options(&self) -> StageOptions {
        // A run that a search found uses its own keys and values, so the opening's buttons don't fit it.
        let inputs = self.player.recording().inputs();
        let continues_found_run = self
            .last_example()
            .is_some_and(|example| example.is_from_search() && inputs.starts_with(example.recording.inputs()));
        match &self.opening {
            Some(opening) if !continues_found_run => opening.stage_options(&self.player),
            _ => StageOptions::for_its_own_key(&self.player),
        }
    }

    /// Returns the URL fragment, without `#`, that opens the run at its current moment. In a scene, the link leaves out
    /// the inputs that have not been played yet.
    pub fn link(&self) -> String {
        let player = &self.player;
        let hidden = self.display.hidden.clone();
        if let Some(playthrough) = self.playthrough() {
            let (mut recording, time) = match playthrough.puzzle_diagram() {
                Some(diagram) => diagram.run_so_far(),
                None => (self.recording_so_far(), player.now()),
            };
            keep_by_hand(&mut recording, time);
            // The player only knows the fingerprint if the link leads to its very moment, and not to a puzzle's.
            let is_players_run = playthrough.puzzle_diagram().is_none()
                && recording.inputs() == player.past_inputs()
                && player.steps_to_end_of_instant() == 0;
            let presentation = Presentation {
                steps_back: 0,
                figure: self.display.figure,
                hidden,
                fingerprint: player.fingerprint().filter(|_| is_players_run),
            };
            return share::encode_presented(&recording, time, &presentation);
        }
        let presentation = Presentation {
            steps_back: player.steps_to_end_of_instant(),
            figure: self.display.figure,
            hidden,
            fingerprint: player.fingerprint(),
        };
        share::encode_presented(player.recording(), player.now(), &presentation)
    }

    /// Returns a schedule that plays the run up to its current moment, with absolute times.
    pub fn schedule(&self) -> Schedule {
        let mut schedule = Schedule::from_recording(&self.recording_so_far());
        schedule.header.figure = self.display.figure;
        schedule.header.hidden.clone_from(&self.display.hidden);

        // The time alone usually identifies the moment. The event count is only needed if the player has stopped
        // between two events of the same instant.
        let Moment { time, events } = self.player.world().moment();
        let events = (self.player.steps_to_end_of_instant() > 0).then_some(events);
        let number = schedule.lines.last().map_or(1, |line| line.number + 1);
        schedule.lines.push(Line {
            number,
            statement: Statement::At { time, events },
        });
        schedule
    }

    /// Returns the recording without the inputs that are still to come.
    pub(crate) fn recording_so_far(&self) -> Recording {
        let mut recording = self.player.recording().clone();
        recording.swap_tail(self.player.inputs_done(), Vec::new());
        recording
    }
}

/// If a run holds all messages at `time`, as a puzzle does, makes the reader the network in place of that rule.
fn keep_by_hand(recording: &mut Recording, time: Time) {
    let hold = Input::Hold(Pattern::default());
    let release = Input::Release(Pattern::default());
    let mut inputs = recording.inputs().iter().map(|(_, input)| input);
    if inputs.rfind(|input| **input == hold || **input == release) == Some(&hold) {
        recording.record(time.into(), Input::ByHand(true));
        recording.record(time.into(), release);
    }
}
