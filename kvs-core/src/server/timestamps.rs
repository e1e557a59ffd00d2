//! The timestamp server of a store with transactions: gives out ever larger numbers, each once.

use serde::Serialize;

use crate::consensus::{ServerRole, ServerStatus};
use crate::process::{Context, Mark, Protocol};
use crate::storage::journal::Journal;
use crate::storage::transactions::{COUNTED_ANEW, TransactionOptions};
use crate::transaction::Timestamp;

/// The timestamp server has written a higher bound to disk.
pub const RESERVED: Mark = Mark("reserves the next timestamps on disk");

/// How many timestamps one write to the disk reserves.
const AT_ONCE: Timestamp = 100;

/// The timestamp server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct TimestampServer {
    #[serde(skip)]
    keeps_bound: bool,
    last: Timestamp,
    /// On disk: no timestamp so far is greater. After a crash, the server continues above it.
    bound: Timestamp,
    journal: Journal<Timestamp, ()>,
}

impl TimestampServer {
    /// Creates a server that has not started.
    pub fn new(options: TransactionOptions) -> Self {
        Self { keeps_bound: options.keeps_bound, last: 0, bound: 0, journal: Journal::default() }
    }

    /// Returns the status for figures and explanations.
    pub fn status(&self) -> ServerStatus {
        ServerStatus { activity: format!("last {}", self.last), ..ServerStatus::new(ServerRole::TimestampServer) }
    }

    /// Starts the server.
    pub(super) fn boot<R: Protocol>(&mut self, cx: &mut Context<'_, R>) {
        match self.journal.recover(cx.disk()) {
            Ok(recovered) if self.keeps_bound => {
                self.bound = recovered.map_or(0, |(bound, _)| bound);
                self.last = self.bound;
            }
            Ok(_) if cx.incarnation() > 0 => cx.mark(COUNTED_ANEW, 0),
            Ok(_) => {}
            Err(damaged) => cx.refuse_to_start(damaged.fault),
        }
    }

    /// Returns the next timestamp. The reply must wait for the disk.
    pub(super) fn next<R: Protocol>(&mut self, cx: &mut Context<'_, R>) -> Timestamp {
        self.last += 1;
        if self.last > self.bound {
            self.bound = self.last + AT_ONCE - 1;
            self.journal.checkpoint(cx.disk(), &self.bound);
            cx.mark(RESERVED, self.bound);
        }
        self.last
    }
}

#[cfg(test)]
mod tests {
    use alloc::sync::Arc;
    use alloc::vec::Vec;

    use super::*;
    use crate::choice::{Purpose, Stream};
    use crate::disk::{CrashFate, Disk, Honesty};
    use crate::process::{Clocks, NodeId};
    use crate::server::Node;
    use crate::time::{Instant, Time};

    /// Random runs are too short to use up what one write reserves.
    #[test]
    fn no_timestamp_is_given_out_twice_whenever_the_server_crashes() {
        let mut disk = Arc::new(Disk::new(Honesty::Honest));
        let mut random = Stream::new(1, Purpose::Workload);
        let clocks = Clocks { now: Instant::START, wall: Time::ZERO };
        let mut last = 0;
        for between_crashes in 0..=2 * AT_ONCE + 1 {
            let mut server = TimestampServer::new(TransactionOptions::default());
            let mut effects = Vec::new();
            let mut cx = Context::<Node>::new(NodeId(0), 0, clocks, &mut effects, &mut disk, &mut random);
            server.boot(&mut cx);
            for _ in 0..between_crashes {
                let next = server.next(&mut cx);
                assert!(next > last, "{next} after {last}, {between_crashes} timestamps after a crash");
                last = next;
                // The reply waits for the disk.
                let write = cx.disk().last_write();
                cx.disk().reach_medium(write);
            }
            Arc::make_mut(&mut disk).crash(CrashFate::Dropped, &mut random);
        }
    }
}
