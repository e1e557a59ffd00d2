//! Checks that a run is linearizable, with a user's state machine as the sequential specification.
//!
//! [`OneCopyCheck`] feeds the calls and returns of the run to the linearizability checker. The checker searches for an
//! order of the commands in which [`MachineModel`] gives the responses that the clients saw. Each key has its own
//! instance of the machine, so each key is a separate partition of the search.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::sync::Arc;

use kvs_check::linearizable::Linearizability;
use kvs_check::model::Model;
use kvs_check::{Budget, Undecided, Verdict};
use kvs_process::model::{KVSOperation, KVSResponse, Key, Outcome, StateMachine};
use kvs_process::store::guard::restart_time_limit;
use kvs_search::explore::CustomCheck;
use kvs_sim::check::Proof;
use kvs_sim::{HistoryEvent, Runner};

use crate::data::{decode, to_bytes};

/// The budget of the linearizability search. It allows fewer steps than usual, because each step has to decode and
/// encode the machine's state.
const BUDGET: Budget = Budget {
    steps: 10_000,
    ..Budget::LIVE
};

/// Checks linearizability: that a single, unreplicated copy of the state machine `M` could have produced all the
/// responses in a run.
pub(super) struct OneCopyCheck<M: StateMachine> {
    search: Linearizability<MachineModel<M>>,
    /// Maps each key to its partition number. The search checks each partition independently.
    partitions: BTreeMap<Key, u32>,
    /// How many events of the history have been passed to the search.
    events_fed: usize,
    /// The reason why the search gave up, if it has. The search is never retried after that, because the history only
    /// gets longer.
    undecided: Option<Undecided>,
}

impl<M: StateMachine> OneCopyCheck<M> {
    pub(super) fn new() -> Self {
        Self {
            search: Linearizability::new(MachineModel(PhantomData)),
            partitions: BTreeMap::new(),
            events_fed: 0,
            undecided: None,
        }
    }

    /// Passes a call or a return to the search.
    #[expect(clippy::cast_possible_truncation, reason = "a run has far fewer operations")]
    fn feed(&mut self, event: HistoryEvent, runner: &Runner) {
        let (HistoryEvent::Called(index) | HistoryEvent::Returned(index)) = event;
        let operation = &runner.history().operations()[index];
        let KVSOperation::Custom(op) = operation.op() else {
            return;
        };
        let command = op.data.bytes.clone();
        let is_read = !op.is_write;

        if let HistoryEvent::Called(_) = event {
            let next_partition = self.partitions.len() as u32;
            let partition = *self.partitions.entry(op.key.clone()).or_insert(next_partition);
            self.search.call(partition, MachineCall::Open { command, is_read });
            return;
        }

        let Some(ended) = &operation.ended else { return };
        // An operation's index in the history is also its number in the search. That holds because every operation is a
        // command of the machine, so none are skipped.
        let number = index as u32;
        match &ended.outcome {
            Outcome::Ok(KVSResponse::Custom(response)) => {
                let response = response.bytes.clone();
                self.search.returned(
                    number,
                    MachineCall::Answered {
                        command,
                        is_read,
                        response,
                    },
                );
            }
            Outcome::Ok(_) | Outcome::Unavailable => self.search.returned(number, MachineCall::Refused),
            Outcome::MaybeClosed => self.search.returned_unknown(number),
            // The command may still take effect at any later time, so its call stays open.
            Outcome::Maybe => {}
        }
    }
}

impl<M: StateMachine> CustomCheck for OneCopyCheck<M> {
    fn judge(&mut self, runner: &Runner) -> Option<Verdict<Proof>> {
        if let Some(why) = self.undecided {
            return Some(Verdict::Undecided(why));
        }

        let events = runner.history().events();
        for &event in &events[self.events_fed..] {
            self.feed(event, runner);
        }
        self.events_fed = events.len();

        let verdict = self.search.judge(BUDGET);
        if let Verdict::Undecided(why) = verdict {
            self.undecided = Some(why);
        }
        Some(verdict.map(|proof| Proof {
            operations: proof.operations.iter().map(|index| *index as usize).collect(),
            what: "one copy of the machine can't give these responses".into(),
        }))
    }
}

/// The machine as a model for the checker. States are kept encoded, because the checker hashes them, and `M` doesn't
/// have to implement `Hash`.
#[derive(Clone)]
struct MachineModel<M>(PhantomData<M>);

/// An encoded command, and what is known about its outcome.
#[derive(Clone, Hash)]
enum MachineCall {
    /// The command has no response yet, and may never get one.
    Open { command: Arc<[u8]>, is_read: bool },
    /// The client has received this response.
    Answered {
        command: Arc<[u8]>,
        is_read: bool,
        response: Arc<[u8]>,
    },
    /// The command had no effect.
    Refused,
}

impl<M: StateMachine> Model for MachineModel<M> {
    type State = Arc<[u8]>;
    type Op = MachineCall;

    fn initial(&self) -> Arc<[u8]> {
        to_bytes(&M::default()).into()
    }

    fn step(&self, state: &Arc<[u8]>, call: &MachineCall) -> Option<Arc<[u8]>> {
        let (MachineCall::Open { command, .. } | MachineCall::Answered { command, .. }) = call else {
            return Some(state.clone());
        };

        restart_time_limit();
        let mut machine: M = decode(state);
        let expected = machine.apply_command(&decode(command));
        if let MachineCall::Answered { response, .. } = call
            && expected != decode(response)
        {
            return None;
        }

        if self.is_read(call) {
            Some(state.clone())
        } else {
            Some(to_bytes(&machine).into())
        }
    }

    fn is_read(&self, call: &MachineCall) -> bool {
        match call {
            MachineCall::Open { is_read, .. } | MachineCall::Answered { is_read, .. } => *is_read,
            MachineCall::Refused => true,
        }
    }
}
