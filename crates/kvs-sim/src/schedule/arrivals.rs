//! Notes the messages that reach the end of their way, which is what `await` waits for.

use alloc::vec::Vec;

use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;

use super::Statement;
use crate::Pattern;
use crate::world::Observer;

/// The messages that have been delivered or lost, oldest first.
#[derive(Default)]
pub(crate) struct Arrivals(Vec<Arrival>);

struct Arrival {
    at: Time,
    from: NodeId,
    to: NodeId,
    message: Message,
}

impl Arrivals {
    /// Forgets the messages so far, and returns how many of them match.
    pub(super) fn take_matches(&mut self, pattern: &Pattern) -> usize {
        let arrivals = self.0.drain(..);
        arrivals.filter(|arrival| arrival.matches(pattern)).count()
    }

    /// Returns the `await` that leads from the end of the instant `start` to the last message that is no routine.
    pub(crate) fn await_last(&self, start: Time) -> Option<Statement> {
        let is_telling = |arrival: &&Arrival| arrival.from != arrival.to && !arrival.message.is_periodic();
        let last = self.0.iter().rfind(is_telling).filter(|last| last.at > start)?;
        let pattern = Pattern {
            kind: Some(last.message.kind().as_ref().into()),
            from: Some(last.from),
            to: Some(last.to),
        };
        let since = self
            .0
            .iter()
            .filter(|arrival| start < arrival.at && arrival.at <= last.at);
        let count = since.filter(|arrival| arrival.matches(&pattern)).count();
        Some(Statement::Await {
            pattern,
            count: count.try_into().ok()?,
        })
    }
}

impl Arrival {
    fn matches(&self, pattern: &Pattern) -> bool {
        pattern.matches(self.from, self.to, &self.message)
    }
}

impl Observer for Arrivals {
    fn on_event(&mut self, at: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Delivered { from, to, message, .. } | WorldEvent::Lost { from, to, message, .. } = event {
            let message = message.clone();
            self.0.push(Arrival { at, from, to, message });
        }
    }
}
