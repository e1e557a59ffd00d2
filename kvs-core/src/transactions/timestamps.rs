//! The timestamp server, which issues strictly increasing timestamps to transactions.
//!
//! To avoid a disk write for each timestamp, it reserves a range of them by storing only the upper bound. After a
//! crash, it skips the rest of that range.

use kvs_process::disk::journal::Journal;
use kvs_process::model::transaction::{Timestamp, TransactionOp, TransactionReply};
use kvs_process::model::{KVSOperation, KVSResponse, Request};
use kvs_process::process::{Context, Inspect, Mark, NodeId, Process, StoreContext};
use kvs_process::status::{Activity, ServerRole, ServerStatus};
use serde::Serialize;

use super::Rule;

/// The timestamp server has reserved a new range of timestamps by writing the range's upper bound to disk.
pub const RESERVED: Mark = Mark("reserves the next timestamps on disk");

/// How many timestamps one write to the disk reserves.
const RESERVATION_SIZE: Timestamp = 100;

/// The timestamp server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct TimestampServer {
    /// The last timestamp issued.
    last: Timestamp,
    /// The end of the reserved range, which is also on disk. No timestamp issued so far is greater.
    bound: Timestamp,
    journal: Journal<Timestamp, ()>,
}

impl Process for TimestampServer {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let mut journal = Journal::default();
        let mut bound = 0;
        match journal.recover(cx.disk()) {
            Ok(Some((saved, _))) if cx.rule(Rule::KeepTimestamps, true) => bound = saved,
            Ok(_) => {}
            Err(damaged) => cx.refuse_to_start(damaged.fault),
        }
        Self {
            last: bound,
            bound,
            journal,
        }
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        if request.op != KVSOperation::Transaction(TransactionOp::Timestamp) {
            return;
        }

        self.last += 1;
        if self.last > self.bound {
            self.bound = self.last + RESERVATION_SIZE - 1;
            self.journal.checkpoint(cx.disk(), &self.bound);
            cx.mark(RESERVED, self.bound);
        }
        cx.durably().reply(
            request.id,
            KVSResponse::Transaction(TransactionReply::Timestamp(self.last)),
        );
    }

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Context<'_, Self>) {}

    fn status(&self) -> ServerStatus<'_> {
        let activity = Some(Activity::new("last", self.last));
        ServerStatus {
            activity,
            ..ServerStatus::new(ServerRole::TimestampServer)
        }
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }
}

#[cfg(test)]
mod tests {
    use alloc::sync::Arc;
    use alloc::vec::Vec;

    use kvs_process::disk::{CrashFate, Disk, Honesty};
    use kvs_process::message::Message;
    use kvs_process::model::{ClientId, RequestId};
    use kvs_process::process::{ClockReadings, Event, Host, Server};
    use kvs_process::random::{Stream, StreamPurpose};
    use kvs_process::time::{Instant, Time};

    use super::*;

    /// Crashes the server at every position in a reserved range. Random runs are too short to reach the end of a range.
    #[test]
    fn no_timestamp_is_given_out_twice_whenever_the_server_crashes() {
        let mut disk = Arc::new(Disk::new(Honesty::Honest));
        let mut random = Stream::new(1, StreamPurpose::Workload);
        let clocks = ClockReadings {
            now: Instant::START,
            wall: Time::ZERO,
        };
        let mut last = 0;
        for between_crashes in 0..=2 * RESERVATION_SIZE + 1 {
            let mut server = Server::new::<TimestampServer, _>(Arc::default(), [NodeId(0)].into());
            let mut step = |event| {
                let host = Host {
                    me: NodeId(0),
                    incarnation: 0,
                    clocks,
                    effects: &mut Vec::new(),
                    disk: &mut disk,
                    choices: &mut random,
                };
                server.step(event, host);
                // Flush the disk, because a client would only get its reply after that.
                let write = disk.last_write();
                Arc::make_mut(&mut disk).reach_medium(write);
                server.get::<TimestampServer>().unwrap().last
            };
            step(Event::Boot);
            for _ in 0..between_crashes {
                let id = RequestId {
                    client: ClientId {
                        node: NodeId(3),
                        session: 0,
                    },
                    sequence: 1,
                };
                let op = KVSOperation::Transaction(TransactionOp::Timestamp);
                let request = Arc::new(Request {
                    id,
                    op,
                    called: Default::default(),
                    context: Default::default(),
                    seen: Default::default(),
                    epoch: 1,
                });
                let next = step(Event::Receive {
                    from: request.id.client.node,
                    message: Message::Request(request),
                });
                assert!(
                    next > last,
                    "{next} after {last}, {between_crashes} timestamps after a crash"
                );
                last = next;
            }
            Arc::make_mut(&mut disk).crash(CrashFate::Dropped, &mut random);
        }
    }
}
