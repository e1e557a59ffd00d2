//! What the live check remembers about one key: its recent operations, to find wrong reads, and its last write, to find
//! lost writes.

use kvs_check::model::{Access, Modification};
use kvs_process::model::{ClientId, Outcome, Value};

use super::key_history::{ClientOutcome, KeyHistory};

/// The rule that decides whether a write replaces an earlier write of the same key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum WriteOrder {
    /// A write replaces every write that ended before it began.
    RealTime,
    /// A write only replaces an earlier write that its client has made or read. Otherwise, either of the two can win.
    Causal,
}

#[derive(Clone, Default)]
pub(super) struct WatchedKey {
    pub(super) history: KeyHistory,
    pub(super) last_write: LastWrite,
}

impl WatchedKey {
    /// Records the call of an operation. `put` is the value that it writes, if it is a put of a single key.
    pub(super) fn on_call(
        &mut self,
        index: usize,
        client: ClientId,
        access: Access,
        put: Option<&Value>,
        order: WriteOrder,
    ) {
        let may_expire = matches!(access.change, Modification::PutExpiring(_));
        if may_expire {
            // Model the expiry as a delete that can take effect at any later time.
            self.history.call(
                index,
                client,
                Access {
                    change: Modification::Delete,
                    ..access
                },
            );
            self.history.end_write(index, ClientOutcome::Unknown);
        }
        self.history.call(index, client, access);

        if access.change != Modification::None {
            let lasting_value = if may_expire { None } else { put };
            self.last_write.on_call(index, client, lasting_value, order);
        }
    }

    pub(super) fn on_write_return(&mut self, index: usize, outcome: &Outcome) {
        match outcome {
            Outcome::Ok(response) if response.refusal().is_none() => self.history.end_write(index, ClientOutcome::Done),
            Outcome::Maybe => self.history.end_write(index, ClientOutcome::Unknown),
            Outcome::MaybeClosed => self.history.end_write(index, ClientOutcome::UnknownButOver),
            Outcome::Ok(_) | Outcome::Unavailable => self.history.end_without_effect(index),
        }
        if let Outcome::Ok(_) = outcome {
            self.last_write.on_reply(index, outcome);
        }
    }
}

/// Tracks the put whose value the store must currently have, if there is such a put.
#[derive(Clone, Debug, Default)]
pub(super) struct LastWrite {
    /// The index and the value of the newest put. `None` if another write may replace it.
    put: Option<(usize, Value)>,
    is_acknowledged: bool,
    /// The number of writes without an answer. They may still take effect.
    unanswered: usize,
    /// The client that wrote the key most recently.
    writer: Option<ClientId>,
    has_several_writers: bool,
}

impl LastWrite {
    /// Returns the index and the value of the put, once it is acknowledged.
    pub(super) fn acknowledged(&self) -> Option<(usize, &Value)> {
        let (index, value) = self.put.as_ref()?;
        self.is_acknowledged.then_some((*index, value))
    }

    fn on_call(&mut self, index: usize, client: ClientId, put: Option<&Value>, order: WriteOrder) {
        self.has_several_writers |= self.writer.is_some_and(|writer| writer != client);
        self.writer = Some(client);

        let may_lose_to_earlier_write =
            self.unanswered > 0 || (order == WriteOrder::Causal && self.has_several_writers);
        self.put = if may_lose_to_earlier_write {
            None
        } else {
            put.map(|value| (index, value.clone()))
        };
        self.is_acknowledged = false;
        self.unanswered += 1;
    }

    fn on_reply(&mut self, index: usize, outcome: &Outcome) {
        self.unanswered = self.unanswered.saturating_sub(1);
        if self.put.as_ref().is_some_and(|(put, _)| *put == index) {
            self.is_acknowledged = outcome.is_success();
        }
    }
}
