//! A reader's program on the stage.

use std::iter;

use kvs_draw::command::Command;
use kvs_draw::markup::Element;
use kvs_draw::player::{Criterion, Player, statements};
use kvs_draw::stage::{Interaction, RequestButton, Stage, StageOptions, StagePart};
use kvs_process::message::Call;
use kvs_process::time::{Span, Time};
use kvs_sim::explore::{Counterexample, RunCheck};
use kvs_sim::{Fate, Input, Recording, Runner};

use super::super::Tester;
use super::super::replay::Case;
use super::{Click, FrameRequest, LiveStatus, updates_of};
use crate::words::sentence;

/// The picture still changes for so long after the last event: its marks fade.
const FADING: Span = Span::from_secs(3);

pub(super) struct Running {
    player: Player,
    /// The same run with its invariants checked, which include panics. The player checks only guarantees.
    checked: (Runner, RunCheck),
    /// The last instant with a click, or with an event to come.
    active: Time,
    refusal: String,
    pub(super) failure: Option<Case>,
}

impl Running {
    pub(super) fn new(tester: &Tester) -> Self {
        let recording = Recording::new(tester.running(&tester.config), 1);
        let (mut player, mut check) = (Player::new(recording.clone()), RunCheck::for_invariants(&tester.config));
        player.set_standard(Criterion::OwnGuarantees);
        player.set_stops(true);
        // In a scene, the author decides what the reader looks at.
        player.set_follows(tester.scene.is_none());
        let checked = (Runner::new(recording, &mut check), check);
        let mut running = Self { player, checked, active: Time::ZERO, refusal: String::new(), failure: None };
        // A store without timers would stand still, so it gets a first request. In a scene, that is the reader's.
        let is_still = running.player.next_instant().is_none() && tester.scene.is_none();
        running.click(&if is_still { Click::Stage(StagePart::Button(0)) } else { Click::TogglePlay }, tester);
        running
    }

    pub(super) fn go_on(&mut self, order: &FrameRequest, tester: &Tester) -> (Element, LiveStatus) {
        for click in &order.clicks {
            self.click(click, tester);
        }
        if self.failure.is_none() {
            self.pass(order.elapsed_ms);
            self.failure = self.violation().map(|found| Case { found, play: None });
        }
        let is_on_path = self.player.followed().is_some_and(|followed| followed.step().is_some());
        if is_on_path || self.player.next_instant().is_some() || !order.clicks.is_empty() {
            self.active = self.player.now();
        }
        let is_playing = self.player.is_playing() && self.failure.is_none();
        let is_moving = is_playing && self.player.now() < self.active + FADING;
        let shows_latency = self.player.follows();
        let direction = StageOptions { is_locked: self.failure.is_some(), shows_latency, ..self.direction(tester) };
        let stage = Stage::new(&self.player, &direction, order.size.0.into(), order.size.1.into());
        let caption = match self.player.followed() {
            Some(followed) if self.refusal.is_empty() && self.failure.is_none() => followed.caption(),
            _ => self.refusal.clone(),
        };
        let status = LiveStatus { is_playing, is_moving, caption, ..LiveStatus::default() };
        (stage.draw(&Interaction::default()), status)
    }

    fn direction(&self, tester: &Tester) -> StageOptions {
        if let Some(scene) = &tester.scene {
            return scene.direction(&self.player, &mut iter::empty());
        }
        let Some(updates) = updates_of(&tester.config) else { return StageOptions::for_play(&self.player) };
        let mut buttons = Vec::new();
        for client in tester.config.client_ids().take(2) {
            for (label, op) in updates.clone() {
                buttons.push(RequestButton { client, call: Call { op, to: None }.into(), label });
            }
        }
        StageOptions { buttons, ..StageOptions::default() }
    }

    fn pass(&mut self, elapsed_ms: Option<u32>) {
        if let Some(elapsed_ms) = elapsed_ms {
            let span = self.player.passes(elapsed_ms.into());
            let _all_is_drawn = self.player.pass_while(span, || true);
        } else if self.player.is_playing() {
            // A quiet run gets to its next timer, too.
            self.apply(Command::StepForward);
            if self.player.broken().is_none() {
                self.apply(Command::Skip);
            }
        }
    }

    fn click(&mut self, click: &Click, tester: &Tester) {
        self.refusal.clear();
        match click {
            Click::Restart => *self = Self::new(tester),
            _ if self.failure.is_some() || self.player.broken().is_some() => {}
            Click::TogglePlay => self.apply(Command::TogglePlay),
            Click::Stage(StagePart::Message(id)) => {
                self.act(Command::Input(Input::Message { id: *id, fate: Fate::Drop }))
            }
            Click::Stage(part) => {
                if let Some(input) = part.input(&self.player, &self.direction(tester)) {
                    self.act(Command::Input(input));
                }
            }
            Click::Statements(text) => {
                match statements::command(&self.player, text) {
                    // The reader watches the statements happen.
                    Ok(Command::Continue(recording, _)) => self.act(Command::Continue(recording, self.player.now())),
                    Ok(command) => self.act(command),
                    Err(why) => self.refusal = sentence(&why),
                }
            }
            _ => {}
        }
    }

    fn act(&mut self, command: Command) {
        self.apply(Command::Play);
        self.apply(command);
    }

    fn apply(&mut self, command: Command) {
        if let Err(why) = self.player.apply(command) {
            self.refusal = sentence(&why.to_string());
        }
    }

    /// Checks the steps that the player has taken since the last call.
    fn violation(&mut self) -> Option<Counterexample> {
        let ((runner, check), recording) = (&mut self.checked, self.player.recording());
        if !runner.follow(recording) {
            *check = RunCheck::for_invariants(&recording.config);
            *runner = Runner::new(recording.clone(), check);
        }
        loop {
            if let Err(violation) = check.after_step(runner) {
                return Some(Counterexample::new(violation, runner));
            }
            if runner.replay().progress() >= self.player.progress() || !runner.step(check) {
                return self.player.broken().map(|broken| Counterexample::of_anomaly(recording, &broken.anomaly));
            }
        }
    }
}
