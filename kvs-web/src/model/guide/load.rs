//! The methods with which a [`GuidedPlayer`] opens the run that a [`Start`] describes.
//!
//! Opening a run has two phases: [`configure`](GuidedPlayer::configure) adopts the scene and the display settings, and
//! [`begin`](GuidedPlayer::begin) takes the player to the first moment to show. [`open`](GuidedPlayer::open) does both.
//! For an embedded scene, the two are called separately, because the scene doesn't begin until it is mounted in a page.

use std::collections::BTreeSet;
use std::iter;
use std::rc::Rc;

use kvs_explain::lesson::Ending;
use kvs_lesson::playthrough::Playthrough;
use kvs_player::{Changes, Command, CommandError, Criterion, Following, Player};
use kvs_process::store::Catalog;
use kvs_process::time::{Span, Time};
use kvs_sim::Recording;

use super::mode::{AnomalyState, Mode, Pace};
use super::{Display, GuidedPlayer};
use crate::model::code;
use crate::model::start::Start;
use crate::model::zoo::opening::{OPENING_WORK, Opening};

/// How long a new run is simulated before and after its first write: long enough for an election, and for gossip.
const WARM_UP: Span = Span::from_secs(3);

impl GuidedPlayer {
    /// Creates a player for the run in `start`, positioned at `start.at`. If there is a scene, it doesn't begin until
    /// [`begin`](Self::begin) is called.
    pub fn from_start(start: &Start, catalog: &Catalog) -> Self {
        let mut run = Self::new(Player::at(start.recording.clone(), start.at), catalog);
        run.configure(start);
        run
    }

    /// Creates a player for a page, which has yet to [open](Self::open) `start`. It leaves long seeks to its frames.
    pub fn for_page(start: &Start, catalog: &Catalog) -> Self {
        let mut player = Player::new(start.recording.clone());
        player.set_work_limit(OPENING_WORK);
        Self::new(player, catalog)
    }

    /// Takes over the scene and the display settings of `start`, without loading its recording.
    pub fn configure(&mut self, start: &Start) {
        self.opening = match (&start.opening, &start.scene) {
            (Some(opening), _) => Some(opening.clone()),
            (None, None) => Opening::recognize(&start.recording, &self.catalog).map(Rc::new),
            (None, Some(_)) => None,
        };
        // In a scene, the author decides what the reader looks at.
        let (mode, following) = match &start.scene {
            Some(scene) => (
                Mode::Scene(Box::new(Playthrough::new(scene.clone()))),
                Following::Nothing,
            ),
            None => (Mode::Plain, Following::Rounds),
        };
        self.enter(mode);
        self.player.set_following(following);
        self.pace = Pace::Running;
        self.is_seek_suspended = false;
        self.expected = start.fingerprints[0].map(|fingerprint| (start.at, fingerprint));
        self.display = Display {
            figure: start.figure,
            hidden: start.hidden.clone(),
            shows_code: start.shows_code,
            chosen_code: start.scene.as_deref().and_then(code::chosen_in),
        };
    }

    /// Replaces the current run with `start`. A run without a scene gets the controls for composing a store, and is
    /// judged only by the guarantees that its store claims.
    pub fn open(&mut self, start: &Start) -> Result<Changes, CommandError> {
        self.configure(start);
        let is_free_play = start.scene.is_none();
        if is_free_play {
            self.set_compared(start.second.is_some());
            self.player.set_criterion(Criterion::OwnGuarantees);
        } else {
            self.player.set_criterion(Criterion::SingleCopy);
        }

        let commands = [
            Command::Load(Box::new(start.recording.clone()), start.at),
            Command::StepsBack(start.steps_back),
            Command::SetSpeed(start.speed),
        ];
        let play = (start.autoplay && !self.preferences.reduces_motion).then_some(Command::Play);
        let mut changes = self.begin(commands.into_iter().chain(play))?;
        if self.is_opening() {
            self.ignore_finished_request();
        }

        let is_empty = start.at == Time::ZERO && self.player.recording().inputs().is_empty();
        let has_own_story = start.opening.as_ref().is_some_and(|opening| opening.has_words());
        if is_empty && is_free_play && !has_own_story {
            // The store's own buttons have keys and values that read well.
            let store = self.player.config().store.as_ref();
            self.opening = store.and_then(|store| Opening::new(store, &self.catalog)).map(Rc::new);
            changes = changes.and(self.warm_up()?);
        }
        Ok(changes)
    }

    /// Returns the instants at which the runs of `start` have inputs that don't belong to a scene or an opening.
    pub(crate) fn readers_actions(&self, start: &Start) -> BTreeSet<Time> {
        if start.scene.is_some() {
            return BTreeSet::new();
        }
        let prepared_until = self.opening.as_ref().and_then(|opening| {
            let last = opening.inputs_in(&start.recording).checked_sub(1)?;
            Some(start.recording.inputs()[last].0.time)
        });
        let runs = iter::once(&start.recording).chain(&start.second);
        let instants = runs.flat_map(Recording::inputs).map(|(at, _)| at.time);
        instants.filter(|instant| Some(*instant) > prepared_until).collect()
    }

    /// Begins the scene, if there is one. Otherwise executes `commands`, which take the player to its starting moment.
    pub fn begin(&mut self, commands: impl IntoIterator<Item = Command>) -> Result<Changes, CommandError> {
        if let Mode::Scene(playthrough) = &mut self.mode {
            self.anomaly = AnomalyState::Clear;
            self.player.set_pauses_at_violations(false);
            return playthrough.begin(&mut self.player);
        }

        let changes = self.apply_all(commands)?;
        self.anomaly = AnomalyState::SeekingStart;
        self.update_explanation();
        Ok(changes)
    }

    /// Whether the run has reached the instant of its link, and has gone differently than for the link's sender. The
    /// result is only returned once.
    pub(crate) fn take_divergence(&mut self) -> bool {
        let Some((reached_at, found)) = self.player.first_arrival() else {
            return false;
        };
        let expected = self.expected.take();
        expected.is_some_and(|(at, fingerprint)| at == reached_at && fingerprint != found)
    }

    /// Leaves the inputs of an opening alone, unless it ends with a request that is still on its way.
    fn ignore_finished_request(&mut self) {
        let is_on_its_way = self.player.followed().is_some_and(|followed| match followed.ending {
            Ending::Request(request) => request.reply().is_none_or(|reply| self.player.now() < reply.at),
            Ending::Fault(_) | Ending::Open => false,
        });
        if !is_on_its_way && !self.player.is_seeking() {
            self.player.ignore_recorded_inputs();
        }
    }

    /// Gives an empty run something to show: writes a value, and starts playing.
    pub fn warm_up(&mut self) -> Result<Changes, CommandError> {
        let changes = self.write_first_value()?;
        self.warm_up_time = self.player.recording().inputs().first().map(|(at, _)| at.time);
        if self.preferences.reduces_motion {
            return Ok(changes);
        }
        Ok(changes.and(self.apply(Command::Play)?))
    }

    /// Lets the servers elect a leader, writes a value with the stage's request buttons, and lets that value spread.
    fn write_first_value(&mut self) -> Result<Changes, CommandError> {
        let buttons = self.request_buttons();
        let Some(first) = buttons.first() else {
            return Ok(Changes::default());
        };
        let changes = self.player.apply(Command::Seek(Time::ZERO + WARM_UP))?;
        // A heavy cluster gets its write earlier, because an input ends the seek.
        self.player.continue_seek_within(OPENING_WORK);

        // A plain write needs only the first button. A transaction needs a press on each of the first client's buttons.
        let presses = if self.player.config().servers_run_transactions() {
            buttons.len()
        } else {
            1
        };
        let client_buttons = buttons.iter().filter(|button| button.client == first.client);
        for button in client_buttons.take(presses) {
            let _changes = self.player.apply(Command::input(button.input(&self.player)))?;
        }

        // The reader didn't send this request, so it gets no rounds.
        self.player.ignore_recorded_inputs();
        let _changes = self.player.apply(Command::Seek(self.player.now() + WARM_UP))?;
        Ok(changes)
    }
}
