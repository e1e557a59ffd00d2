//! Detects the two things that a [paced script](super) can wait for: elections, and messages between servers.

use alloc::vec::Vec;

use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::status::Term;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;

use crate::Pattern;
use crate::edit::Rerun;
use crate::world::{Observer, World};

/// Returns the highest term that has a leader, and that leader, if the term is newer than `known`.
pub(super) fn newer_leader(world: &World, config: &ClusterConfig, known: Option<Term>) -> Option<(Term, NodeId)> {
    // Each shard counts its own terms, so a sharded store has no single leader to follow.
    if config.sharding.is_some() {
        return None;
    }

    let mut newest = None;
    for server in config.server_ids() {
        let status = world.node(server).status();
        if status.leads && status.term > known {
            newest = newest.max(status.term.map(|term| (term, server)));
        }
    }
    newest
}

/// Executes the next event or input, and returns the messages that servers send each other in response. Returns `None`
/// if nothing is due by `until`, or if the run has reached a limit.
pub(super) fn execute_and_collect_messages(run: &mut Rerun, until: Time) -> Option<Vec<Pattern>> {
    let mut sent = PeerMessages::default();
    let has_executed = run.execute_next(until.into(), &mut sent);
    has_executed.then_some(sent.0)
}

/// Collects the kinds and links of the messages that servers send each other.
#[derive(Default)]
struct PeerMessages(Vec<Pattern>);

impl Observer for PeerMessages {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Sent {
            from,
            to,
            message: message @ Message::Peer(_),
            ..
        } = event
        {
            self.0.push(Pattern {
                kind: Some(message.kind().into()),
                from: Some(from),
                to: Some(to),
            });
        }
    }
}
