//! Finds anomalies while a run goes on, quickly enough to keep up with it.
//!
//! [`Judge`](super::Judge) looks at whole histories, and takes longer for longer ones. [`LiveCheck`] keeps for each key
//! only the operations that can still matter, so its memory and its work per operation are bounded. In return, it
//! checks each key separately, and misses anomalies that only show across several keys or in versions. See [`keys`].
//!
//! Stores with [`transactions`], and [`keyless`] stores such as a set or a counter, are exceptions. A reply from them
//! can depend on any earlier request, so their checks keep the whole history.

mod key_history;
mod keyless;
mod keys;
mod transactions;
mod watched_key;

use kvs_process::message::Message;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;

use self::keyless::KeylessCheck;
use self::keys::KeyCheck;
use self::transactions::TransactionCheck;
use super::{Anomaly, CheckedRun};
use crate::world::{Moment, Observer, World};
use crate::{History, Input};

/// Watches a run and reports wrong answers and lost writes as soon as they happen.
///
/// Pass it to the world as an observer. An observer only sees events, so the checks that need the state of the world
/// are separate methods, to be called between steps. Then [`take`](Self::take) the result.
#[derive(Clone)]
pub struct LiveCheck {
    key_check: KeyCheck,
    /// Set if the store has transactions. Keys are then not checked separately.
    transaction_check: Option<TransactionCheck>,
    /// Set if the store holds a single object, such as a set or a counter, instead of keys.
    keyless_check: Option<KeylessCheck>,
    /// The time of the last call or return.
    last_event: Time,
    found: Option<Anomaly>,
}

impl LiveCheck {
    /// Starts watching a run of this store from its beginning.
    pub fn new(config: &ClusterConfig) -> Self {
        let workload = config.workload();
        Self {
            key_check: KeyCheck::new(config),
            transaction_check: config.has_transactions().then(|| TransactionCheck::new(config)),
            keyless_check: (!workload.has_keys()).then(|| KeylessCheck::new(workload)),
            last_event: Time::ZERO,
            found: None,
        }
    }

    /// Returns the anomaly that was found since the last call, if any.
    pub fn take(&mut self) -> Option<Anomaly> {
        self.found.take()
    }

    /// Takes the next `key_count` keys, and checks that the store still has the last acknowledged write of each.
    ///
    /// Successive calls cycle through all keys, so a single call stays cheap even in a large store. `last_input` is the
    /// time of the user's last input, after which servers get some time to catch up before a write counts as lost.
    pub fn look_for_lost_writes(&mut self, key_count: usize, config: &ClusterConfig, world: &World, last_input: Time) {
        // Looking for copies of a value only needs the current state of the world, so an empty history will do.
        let run = CheckedRun {
            config,
            world,
            history: &History::default(),
            events: 0,
            inputs: &[],
            quiet_since: self.last_event.max(last_input),
        };
        let lost_write = self.key_check.check_next_keys(key_count, &run);
        self.report(lost_write);
    }

    /// Checks whether the latest read of a set or a counter is missing an update that was confirmed long before.
    /// Reports that as an anomaly, unless a fault may have delayed the update.
    ///
    /// Must be called after each step, with all inputs so far.
    pub fn look_for_missing_values(&mut self, world: &World, inputs: &[(Moment, Input)]) {
        if let Some(check) = &mut self.keyless_check {
            let outdated_read = check.settle_outdated_read(world, inputs);
            self.report(outdated_read);
        }
    }

    /// Keeps a new anomaly for [`Self::take`], in place of any earlier one.
    fn report(&mut self, anomaly: Option<Anomaly>) {
        if anomaly.is_some() {
            self.found = anomaly;
        }
    }
}

impl Observer for LiveCheck {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        let WorldEvent::ToOutside { message, .. } = event else {
            return;
        };
        if let Some(check) = &mut self.keyless_check {
            check.history.on_event(now, event);
        }
        if let Some(check) = &mut self.transaction_check {
            check.history.on_event(now, event);
            if matches!(message, Message::Returned(_)) && self.found.is_none() {
                self.found = check.check_last_reply(now);
            }
            return;
        }

        match message {
            Message::Called(request) => self.key_check.on_call(request),
            Message::Returned(returned) => {
                let wrong_answer = self.key_check.on_return(returned.id, &returned.outcome, now);
                self.report(wrong_answer);
                if let Some(check) = &mut self.keyless_check {
                    let wrong_answer = check.check_last_reply(now);
                    self.report(wrong_answer);
                }
            }
            _ => return,
        }
        self.last_event = now;
    }
}
