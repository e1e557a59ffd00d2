//! The methods of [`Player`] for a reader who [is the network](kvs_sim::Input::ByHand).
//!
//! Time then stands still, so the usual commands change their meaning: inputs are a move, a step goes from one move to
//! the next, and playing hands the run back to the clock.

use kvs_explain::Narration;
use kvs_explain::lesson::{Consequence, Ending, RequestEnding};
use kvs_explain::rounds::{Answer, Episode};
use kvs_process::store::invariant::Sequence;
use kvs_process::time::Time;
use kvs_sim::{Fate, Input, TICK, Timeout};

use super::editing::UndoStacks;
use super::timeline::SeekTarget;
use super::{Changes, CommandError, Player};
use crate::Command;

/// With more nodes than this, none is offered a timeout, because each takes a few trial moves.
const TIMEOUTS_NODES_MAX: usize = 30;

/// The run after a move of a reader who is the network.
pub struct Position {
    /// The answer to the move: what has happened, and why.
    pub(super) narration: Narration,
    /// Whether the narration says that a confirmed write is lost.
    pub(super) tells_of_loss: bool,
    /// The timers that the reader can make expire, at most one for each node.
    pub timeouts: Vec<Timeout>,
    pub(super) episode: Episode,
    /// The number of steps up to this position.
    progress: u64,
}

impl Player {
    /// Sets whether time stands still in the parts of a run that are played by hand. By default, they play like any
    /// other part, as a scene needs them to.
    pub fn set_stops_by_hand(&mut self, stops: bool) {
        self.settings.stops_by_hand = stops;
    }

    /// Whether the reader may be the network in this run.
    pub fn stops_by_hand(&self) -> bool {
        self.settings.stops_by_hand
    }

    /// Whether the reader is the network now.
    pub fn is_by_hand(&self) -> bool {
        self.settings.stops_by_hand && self.sim().is_by_hand()
    }

    /// Returns the position, if the reader is the network.
    pub fn position(&self) -> Option<&Position> {
        self.position
            .as_ref()
            .filter(|position| position.progress == self.progress())
    }

    /// Says what a step forward does while the reader is the network. Returns `None` if it would only let time pass.
    pub fn next_move_label(&self) -> Option<String> {
        if self.inputs_done() < self.recording().inputs().len() {
            return Some("Next move".into());
        }
        let waiting = self.sim().waiting_messages();
        let newest = waiting.iter().filter(|message| message.is_newest).count();
        Some(match (newest, newest == waiting.len()) {
            (0, _) => return None,
            (1, true) => "Deliver it".into(),
            (1, false) => "Deliver the newest".into(),
            (_, true) => format!("Deliver all {newest}"),
            (_, false) => format!("Deliver the newest {newest}"),
        })
    }

    /// Executes a command while the reader is the network.
    pub(super) fn dispatch_by_hand(&mut self, command: Command) -> Result<Changes, CommandError> {
        match command {
            Command::Inputs(inputs) => self.make_move(self.now() + TICK, inputs),
            Command::Wait => self.make_move(
                self.sim().next_change().max(self.now() + TICK),
                vec![Input::ByHand(true)],
            ),
            Command::StepForward | Command::Skip => self.next_move(),
            Command::StepBack => Ok(self.previous_move()),
            Command::Play | Command::TogglePlay => {
                let changes = self.make_move(self.now() + TICK, vec![Input::ByHand(false)])?;
                self.follow_new_inputs(self.inputs_done() - 1, self.progress());
                Ok(changes.and(self.set_playing(true)))
            }
            Command::Restart | Command::Reseed(_) => {
                let changes = self.dispatch(command)?;
                let entered = self.be_the_network()?;
                // One undo leads back to the old run.
                self.branches = UndoStacks::default();
                Ok(changes.and(entered))
            }
            Command::Catch(id, Some(fate)) => self.make_move(self.now() + TICK, vec![Input::Message { id, fate }]),
            Command::BeTheNetwork | Command::Catch(_, None) => Ok(Changes::default()),
            command => self.dispatch(command),
        }
    }

    pub(super) fn be_the_network(&mut self) -> Result<Changes, CommandError> {
        self.make_move(self.now(), vec![Input::ByHand(true)])
    }

    /// Executes [`Command::Catch`].
    pub(super) fn catch(&mut self, id: Sequence, fate: Option<Fate>) -> Result<Changes, CommandError> {
        // The reader's last action stays, unless it has come after the message's arrival.
        let last_action = self.last_input_time();
        if let Some(flight) = self.followed().and_then(|followed| followed.flight(id)) {
            let is_still_on_its_way = last_action < flight.end.time;
            let instant = if is_still_on_its_way {
                flight.sent.max(last_action)
            } else {
                flight.sent
            };
            self.seek(SeekTarget::Time(instant));
            self.finish_seek();
        }

        // Without the hold, a heartbeat would arrive by itself.
        let hold = Input::Message { id, fate: Fate::Hold };
        let mut inputs = vec![hold, Input::ByHand(true)];
        inputs.retain(|input| self.sim().clone().apply(input, &mut ()).is_ok());
        let changes = self.make_move(self.now(), inputs)?;
        Ok(changes.and(self.dispatch_by_hand(Command::Catch(id, fate))?))
    }

    fn last_input_time(&self) -> Time {
        self.past_inputs().last().map_or(Time::ZERO, |(at, _)| at.time)
    }

    /// Applies inputs at an instant, and stops at the end of that instant. If one is refused, nothing changes.
    fn make_move(&mut self, instant: Time, inputs: Vec<Input>) -> Result<Changes, CommandError> {
        let mut trial = self.sim().clone();
        if instant > self.now() {
            trial.advance_to(instant, &mut ());
        }
        let moment = trial.world().moment();
        for input in &inputs {
            trial.apply(input, &mut ())?;
        }

        let mut recording = self.recording().clone();
        let inputs = inputs.into_iter().map(|input| (moment, input));
        recording.swap_tail(self.inputs_done(), inputs.collect());
        let changes = self.change_recording(recording, self.now());
        self.finish_seek();

        self.is_playing = false;
        self.violation_stop = None;
        let violation = self.run_to(instant);
        self.timeline.end_here();
        Ok(changes.and(Changes {
            violation,
            ..Changes::TIME_AND_PLAYBACK
        }))
    }

    /// Repeats the next recorded move. If there is none, delivers the newest round, or else lets time pass.
    fn next_move(&mut self) -> Result<Changes, CommandError> {
        if let Some((at, _)) = self.recording().inputs().get(self.inputs_done()) {
            self.seek(SeekTarget::Time(at.time));
            return Ok(Changes::TIME_AND_PLAYBACK);
        }
        let round = self.sim().newest_round();
        self.dispatch_by_hand(if round.is_empty() {
            Command::Wait
        } else {
            Command::Inputs(round)
        })
    }

    fn previous_move(&mut self) -> Changes {
        let is_earlier = |time: &Time| *time < self.now();
        let previous = self.past_inputs().iter().map(|(at, _)| at.time).rfind(is_earlier);
        match previous.filter(|previous| self.is_by_hand_at(*previous)) {
            Some(previous) => self.seek(SeekTarget::Time(previous)),
            None => return self.step_back(),
        }
        Changes::TIME_AND_PLAYBACK
    }

    /// Whether the recording has the reader as the network at the end of an instant.
    fn is_by_hand_at(&self, instant: Time) -> bool {
        let mut latest_first = self.recording().inputs().iter().rev();
        let switch = latest_first.find(|(at, input)| at.time <= instant && matches!(input, Input::ByHand(_)));
        matches!(switch, Some((_, Input::ByHand(true))))
    }

    /// Pauses at the latest move up to `time`, if the reader is the network then. No time may pass between her moves.
    pub(super) fn stop_at_move(&mut self, time: Time) {
        let mut times = self.recording().inputs().iter().map(|(at, _)| at.time);
        if self.settings.stops_by_hand
            && let Some(instant) = times.rfind(|instant| *instant <= time)
            && self.is_by_hand_at(instant)
        {
            self.is_playing = false;
            self.seek(SeekTarget::Time(instant));
        }
    }

    /// Makes the position that of the current moment.
    pub(super) fn update_position(&mut self) {
        if self.position().is_some() {
            return;
        }
        let instant = self.last_input_time();
        let start = Time::from_us(instant.as_us().saturating_sub(Answer::LOOKBACK.as_us()));
        let mut recording = self.recording().clone();
        recording.swap_tail(self.inputs_done(), Vec::new());

        let replay = self.timeline.replay_before(start);
        let crashed = self.replays_before_crashes(replay.inputs_done()..self.inputs_done(), &replay);
        let answer = Answer::find(replay, &crashed, &recording, instant);

        let ending = self.request_ending_at(instant).map_or(Ending::Open, Ending::Request);
        let lesson = self.lesson_of(&ending, None);
        let hidden = self.consequences(|run| Vec::from_iter(Consequence::of_moment(run, self.sim())));
        self.position = Some(Position {
            narration: answer.narrate(&lesson, hidden.first(), self.recording(), self.world()),
            tells_of_loss: lesson.consequences.iter().chain(&hidden).any(Consequence::is_loss),
            timeouts: self.find_timeouts(),
            episode: answer.episode,
            progress: self.progress(),
        });
    }

    /// Returns the timers that the reader can fire. A large cluster gets none: see [`TIMEOUTS_NODES_MAX`].
    fn find_timeouts(&self) -> Vec<Timeout> {
        let nodes = self.world().node_ids();
        if nodes.len() > TIMEOUTS_NODES_MAX {
            return Vec::new();
        }
        // A timer that expires by itself at the instant of the next move can't be fired in that move.
        let mut next = self.sim().clone();
        next.advance_to(self.now() + TICK, &mut ());
        nodes.filter_map(|node| next.timeout(node)).collect()
    }

    /// Returns the request that has ended in the move at this instant, if one has.
    fn request_ending_at(&self, instant: Time) -> Option<RequestEnding> {
        let mut operations = self.history().latest(instant);
        let operation = operations.find(|operation| operation.ended.as_ref().is_some_and(|end| end.at == instant))?;
        let call = self.past_inputs().iter().rposition(|(at, input)| {
            let is_its_call = matches!(input, Input::Call { client, .. } if *client == operation.client());
            is_its_call && at.time <= operation.called
        })?;
        RequestEnding::find(self.timeline.replay_before_input(call)?, self.recording())
    }
}
