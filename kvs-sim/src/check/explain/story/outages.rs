//! Tells the outages that matter although no copy of the write was lost in them.

use alloc::vec::Vec;

use kvs_core::process::NodeId;

use super::is_volatile;
use super::teller::Teller;
use crate::check::explain::EventKind;
use crate::check::explain::event::CATCH_UP;
use crate::check::explain::record::Outage;
use crate::world::Moment;

impl Teller<'_> {
    /// Adds the event of an outage. One that is certain to be told stays so.
    pub(super) fn add_outage(&mut self, (at, kind): (Moment, EventKind), node: NodeId, is_optional: bool) {
        let count = self.story.events.len();
        self.add(at, node, self.write, kind, Vec::new());
        self.story.events[count..].iter_mut().for_each(|told| told.is_optional = is_optional);
    }

    /// Tells the outage in which a server missed the write, and a later one in which it would have lost it.
    pub(super) fn outages(&mut self, node: NodeId, until: Moment) {
        let Some((.., confirmed)) = self.confirmed else { return };
        let missed = self.record.seen.outage(node, confirmed).map(|outage| self.record.down(outage, false));
        let wiped = self.last_wipe(node, |since| (confirmed..=until).contains(&since));
        for (at, kind) in missed.into_iter().chain(wiped.filter(|_| !is_volatile(self.store))) {
            self.add(at, node, self.write, kind, Vec::new());
        }
    }

    /// Returns the last outage of a server, unless it had the time to catch up before the write began.
    pub(super) fn last_outage(&self, node: NodeId, until: Moment) -> Option<Outage> {
        let last = self.record.seen.outages.iter().rfind(|it| it.node == node && it.since <= until)?;
        (last.until?.time + CATCH_UP > self.operations[self.write].called).then_some(*last)
    }

    /// Returns the last loss of a server's disk, among the outages whose beginning meets a condition.
    fn last_wipe(&self, node: NodeId, counts: impl Fn(Moment) -> bool) -> Option<(Moment, EventKind)> {
        let outages = self.record.seen.outages.iter().filter(|it| it.node == node && counts(it.since));
        let mut events = outages.map(|outage| self.record.down(*outage, true));
        events.rfind(|(_, kind)| matches!(kind, EventKind::Down { wiped: Some(_), .. }))
    }
}
