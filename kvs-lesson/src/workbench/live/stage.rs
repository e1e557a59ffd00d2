//! Runs a reader's program on the stage, the animated picture of servers, clients and messages.
//!
//! A [`Player`] advances the run from frame to frame, and applies the reader's requests and faults. It only checks the
//! store's guarantees to clients. So an [`InvariantMonitor`] repeats the same steps, and also catches broken invariants
//! and panics. The run freezes at the first violation of either kind.

use std::iter;

use kvs_draw::Selection;
use kvs_draw::stage::menu::Menu;
use kvs_draw::stage::{Intent, Interaction, Places, Point, RequestButton, Stage, StageOptions, StagePart};
use kvs_player::{Command, Criterion, Following, Player, statements};
use kvs_process::message::Call;
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};
use kvs_search::explore::{Counterexample, RunCheck};
use kvs_sim::check::Judge;
use kvs_sim::{Recording, Runner};

use super::{FrameRequest, LiveAction, LiveFrame, LiveStatus, SEED, lattice_updates};
use crate::words::sentence;
use crate::workbench::Tester;
use crate::workbench::failure::FailingRun;

/// How long the picture keeps changing after the last event, while its marks fade out.
const FADE_TIME: Span = Span::from_secs(3);
/// How many clients get buttons for the updates of a lattice.
const UPDATING_CLIENTS: usize = 2;

/// An interactive run on the stage, in which time passes and messages arrive by themselves.
pub(super) struct LiveStage {
    player: Player,
    monitor: InvariantMonitor,
    /// The gesture in progress. The selected part is the one whose menu is open.
    interaction: Interaction,
    places: Places,
    /// The time of the last frame in which the reader acted or the run still had something to show. The picture stops
    /// changing [`FADE_TIME`] later.
    last_active: Time,
    /// Why the reader's last action was rejected, if it was.
    refusal: Option<String>,
    /// The violation that has ended the run.
    pub(super) failure: Option<FailingRun>,
}

impl LiveStage {
    pub(super) fn new(tester: &Tester) -> Self {
        let recording = Recording::new(tester.with_reader_code(&tester.config), SEED);
        let mut player = Player::new(recording.clone());
        player.set_criterion(Criterion::OwnGuarantees);
        player.set_pauses_at_violations(true);
        player.set_stops_by_hand(true);
        // In a scene, the author decides what the reader looks at.
        player.set_following(if tester.scene.is_none() {
            Following::Rounds
        } else {
            Following::Cards
        });

        let monitor = InvariantMonitor::new(recording, &tester.config);
        let mut stage = Self {
            player,
            monitor,
            interaction: Interaction::default(),
            places: Places::default(),
            last_active: Time::ZERO,
            refusal: None,
            failure: None,
        };

        // A store without timers would sit idle, so press the first request button to get it going. In a scene, leave
        // that to the reader.
        let needs_request = stage.player.next_instant().is_none() && tester.scene.is_none();
        let first_action = if needs_request {
            LiveAction::Stage(StagePart::Button(0))
        } else {
            LiveAction::TogglePlay
        };
        stage.handle(&first_action, tester);
        stage
    }

    /// Applies the reader's actions, lets time pass, and draws the stage.
    pub(super) fn next_frame(&mut self, request: &FrameRequest, tester: &Tester) -> LiveFrame {
        for action in &request.actions {
            self.handle(action, tester);
        }
        if self.failure.is_none() {
            if !self.is_held() {
                self.advance(request.elapsed_ms);
            }
            self.failure = self.find_violation().map(FailingRun::timed);
        }

        let has_rounds_left = self
            .player
            .followed()
            .is_some_and(|followed| followed.round().is_some());
        if has_rounds_left || self.player.next_instant().is_some() || !request.actions.is_empty() {
            self.last_active = self.player.now();
        }

        let options = StageOptions {
            is_locked: self.failure.is_some(),
            ..self.stage_options(tester)
        };
        let (width, height) = request.size;
        let stage = Stage::within(&self.places, &self.player, &options, width.into(), height.into());
        LiveFrame {
            status: self.status(),
            picture: stage.draw(&self.interaction),
            verdict: None,
        }
    }

    /// Whether the run stands still, because the reader is using a menu or drawing.
    fn is_held(&self) -> bool {
        self.interaction.selection != Selection::Nothing || self.interaction.gestures.is_active()
    }

    fn status(&self) -> LiveStatus {
        let is_playing = self.player.is_playing() && self.failure.is_none();
        let menu = Menu::of(self.interaction.selection, &self.player);
        LiveStatus {
            is_playing,
            is_moving: is_playing && !self.is_held() && self.player.now() < self.last_active + FADE_TIME,
            caption: self.refusal.clone().unwrap_or_else(|| self.caption()),
            menu: menu.map(|menu| (menu.title, menu.items.into_iter().map(|item| item.label).collect())),
            is_by_hand: self.player.is_by_hand(),
            next_move: self.player.position().and_then(|_| self.player.next_move_label()),
            ..LiveStatus::default()
        }
    }

    fn caption(&self) -> String {
        // The report of a failure has its own words, but they don't say what the last move has done.
        if self.failure.is_some() && self.player.position().is_none() {
            return String::new();
        }
        let mut sentences = Vec::new();
        if let Some(narration) = self.player.narration() {
            sentences.push(narration.to_string());
            sentences.extend(narration.insight().map(|(insight, _)| insight.into()));
        }
        sentences.extend(self.voided_claim());
        sentences.join(" ")
    }

    /// Says that a fault has voided one of the store's claims, which would otherwise seem to hold.
    fn voided_claim(&self) -> Option<String> {
        let config = self.player.config();
        let faults = Judge::new(config).faults(&self.player.checked_run()?);
        config.claims().iter().find_map(|claim| {
            let fault = claim.ended_by.intersection(&faults).next()?;
            let guarantee = claim.guarantee.term();
            let condition = fault.condition();
            Some(format!(
                "The store claims {guarantee} only if {condition}, so that is no longer checked."
            ))
        })
    }

    /// Returns the scene's options for the stage, or default buttons for a standalone file.
    fn stage_options(&self, tester: &Tester) -> StageOptions {
        if let Some(scene) = &tester.scene {
            return scene.stage_options(&self.player, &mut iter::empty());
        }
        let Some(updates) = lattice_updates(&tester.config) else {
            return StageOptions::for_free_play(&self.player);
        };

        let mut buttons = Vec::new();
        for client in tester.config.client_ids().take(UPDATING_CLIENTS) {
            for (label, op) in updates.clone() {
                buttons.push(RequestButton {
                    client,
                    call: Call { op, to: None }.into(),
                    label: Some(label),
                });
            }
        }
        StageOptions {
            buttons,
            ..StageOptions::default()
        }
    }

    /// Advances the run by the wall-clock time since the last frame. If that is `None`, because the reader prefers
    /// reduced motion, skips to the next [quiet](Player::is_quiet) moment.
    fn advance(&mut self, elapsed_ms: Option<u32>) {
        if let Some(elapsed_ms) = elapsed_ms {
            let span = self.player.simulated_time(elapsed_ms.into());
            // Every frame is drawn from scratch, so it doesn't matter what has changed.
            let _changes = self.player.advance_by(span, || true);
        } else if self.player.is_playing() {
            // Take one step first. If the run is already quiet, `Skip` alone would not advance it to its next timer.
            self.apply(Command::StepForward);
            if self.player.violation_stop().is_none() {
                self.apply(Command::Skip);
            }
        }
    }

    fn handle(&mut self, action: &LiveAction, tester: &Tester) {
        self.refusal = None;
        let has_ended = self.failure.is_some() || self.player.violation_stop().is_some();
        if has_ended && !matches!(action, LiveAction::Restart | LiveAction::Undo) {
            return;
        }

        match action {
            LiveAction::Restart => {
                *self = Self {
                    places: std::mem::take(&mut self.places),
                    ..Self::new(tester)
                };
            }
            LiveAction::Undo => {
                self.failure = None;
                self.apply(Command::Undo);
            }
            LiveAction::TogglePlay => self.apply(Command::TogglePlay),
            LiveAction::BeTheNetwork => self.apply(Command::BeTheNetwork),
            LiveAction::Wait => self.apply(Command::Wait),
            LiveAction::Step(..0) => self.apply(self.player.along_rounds(Command::StepBack)),
            LiveAction::Step(_) => self.apply(self.player.along_rounds(Command::StepForward)),
            LiveAction::Choose(index) => {
                let menu = Menu::of(self.interaction.selection, &self.player);
                if let Some(item) = menu.and_then(|menu| menu.items.into_iter().nth(*index)) {
                    self.resume_and_apply(item.command);
                }
            }
            LiveAction::Statements(text) => {
                match statements::parse_command(&self.player, text) {
                    Ok(Command::Continue(recording, _)) if self.player.is_by_hand() => {
                        let inputs = recording.inputs()[self.player.inputs_done()..].iter();
                        self.apply(Command::Inputs(inputs.map(|(_, input)| input.clone()).collect()));
                    }
                    // Stay at the current time instead of jumping ahead, so that the reader sees the statements run.
                    Ok(Command::Continue(recording, _)) => {
                        self.resume_and_apply(Command::Continue(recording, self.player.now()));
                    }
                    Ok(command) => self.resume_and_apply(command),
                    Err(error) => self.refusal = Some(sentence(&error.to_string())),
                }
            }
            _ => match self.follow_pointer(action, tester) {
                Some(Intent::Apply(inputs)) => self.resume_and_apply(Command::Inputs(inputs)),
                Some(Intent::OpenMenu(selection)) => self.interaction.selection = selection,
                Some(Intent::Impossible(reason)) => self.refusal = Some(reason),
                None => {}
            },
        }
    }

    /// Passes an action of the pointer on to the gestures. Returns what the reader wants, if that is clear by now.
    fn follow_pointer(&mut self, action: &LiveAction, tester: &Tester) -> Option<Intent> {
        let options = self.stage_options(tester);
        let Some(stage) = Stage::resume(&self.places, &self.player, &options) else {
            // Before the first picture, there can only be a click.
            let LiveAction::Stage(part) = action else { return None };
            return part.intent(&self.player, &options);
        };
        let point = |x: i32, y: i32| Point {
            x: x.into(),
            y: y.into(),
        };
        let gestures = &mut self.interaction.gestures;
        match *action {
            LiveAction::Stage(StagePart::Ground) => return Some(Intent::OpenMenu(Selection::Nothing)),
            LiveAction::Stage(part) => return gestures.click(&stage, part),
            LiveAction::Point(x, y) => return gestures.move_to(&stage, point(x, y)),
            LiveAction::Release => return gestures.release(&stage),
            LiveAction::Press(part, x, y) => gestures.press(&stage, part, point(x, y)),
            LiveAction::Cancel => gestures.cancel(),
            _ => {}
        }
        None
    }

    fn resume_and_apply(&mut self, command: Command) {
        if !self.player.is_by_hand() {
            self.apply(Command::Play);
        }
        self.apply(command);
    }

    /// Applies a command, and closes the menu.
    fn apply(&mut self, command: Command) {
        self.interaction.selection = Selection::Nothing;
        if let Err(error) = self.player.apply(command) {
            self.refusal = Some(sentence(&error.to_string()));
        }
    }

    /// Checks the steps that the player has taken since the last call.
    fn find_violation(&mut self) -> Option<Counterexample> {
        if let Some(counterexample) = self.monitor.catch_up(&self.player) {
            return Some(counterexample);
        }
        let stop = self.player.violation_stop()?;
        Some(Counterexample::from_anomaly(self.player.recording(), &stop.anomaly))
    }
}

/// A second copy of the player's run, whose invariants are checked after every step.
struct InvariantMonitor {
    runner: Runner,
    check: RunCheck,
}

impl InvariantMonitor {
    fn new(recording: Recording, config: &ClusterConfig) -> Self {
        let mut check = RunCheck::for_invariants(config);
        let runner = Runner::new(recording, &mut check);
        Self { runner, check }
    }

    /// Advances to the player's position, and returns the first violation on the way.
    fn catch_up(&mut self, player: &Player) -> Option<Counterexample> {
        let recording = player.recording();
        let has_same_past = self.runner.follow(recording);
        if !has_same_past {
            *self = Self::new(recording.clone(), &recording.config);
        }

        let Self { runner, check } = self;
        loop {
            if let Err(violation) = check.after_step(runner) {
                return Some(Counterexample::new(violation, runner));
            }
            if runner.replay().progress() >= player.progress() {
                return None;
            }
            let has_stepped = runner.step(check);
            if !has_stepped {
                return None;
            }
        }
    }
}
