//! The events that follow a client's call, with the part that each step plays for that request.
//!
//! Following the causes back from the reply yields the path of the request.

use alloc::vec::Vec;

use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::process::NodeId;
use kvs_process::status::{Blocked, Need, Wait};
use kvs_process::store::ClusterConfig;
use kvs_process::time::Time;
use kvs_sim::world::World;

use super::progress::{ProgressTracker, StepProgress};
use crate::events::{EventLog, Obstacle};

/// Everything that happens in a run after a client calls an operation, whether or not that call has caused it.
pub(crate) struct CausalGraph<'a> {
    pub(super) config: &'a ClusterConfig,
    pub(super) client: NodeId,
    pub(super) op: KVSOperation,
    pub(super) called: Time,
    pub(super) log: EventLog,
    /// What each step of the log does for the request.
    pub(super) progress: Vec<StepProgress>,
    /// The step in which the client begins the operation. This is step 0, unless the client was busy with another call.
    pub(super) root: Option<usize>,
    /// How the call ends, or `None` if the client is still waiting.
    pub(crate) end: Option<CallEnd>,
    /// Why the client's last attempts have failed, if any have.
    pub(crate) obstacle: Option<Obstacle>,
    pub(super) tracker: ProgressTracker,
    /// The time up to which the run was simulated.
    pub(super) until: Time,
    /// The world at that time.
    pub(crate) world: World,
    /// Whether the user is the network at the time of the call.
    pub(super) is_by_hand: bool,
}

pub(crate) struct CallEnd {
    /// The step in which the client reports the outcome.
    pub(super) step: usize,
    pub(super) at: Time,
    pub(crate) outcome: Outcome,
}

impl CausalGraph<'_> {
    /// Returns the messages that can't be delayed without delaying the outcome of the call.
    pub(super) fn critical_messages(&self) -> Vec<usize> {
        let last = self.end.as_ref().map(|end| end.step);
        let chain = core::iter::successors(last, |step| self.log.steps[*step].ancestry.timed_by);
        chain.filter_map(|step| self.log.steps[step].message()).collect()
    }

    /// Returns the nodes whose steps have led to the outcome of the call, in order.
    pub(super) fn visited(&self) -> Vec<NodeId> {
        let steps = self.end.iter().flat_map(|end| self.log.chain_to(end.step));
        let mut nodes: Vec<NodeId> = steps.map(|step| self.log.steps[step].node).collect();
        nodes.dedup();
        nodes.reverse();
        nodes
    }

    /// Returns the servers that have ended the first wait for several servers on the way to the outcome of the call.
    pub(super) fn first_quorum(&self) -> Option<Vec<NodeId>> {
        let latest_first = self.log.chain_to(self.end.as_ref()?.step);
        let completions = latest_first.filter_map(|index| {
            let step = &self.log.steps[index];
            let wait = step.completed_wait.as_ref().filter(|wait| wait.among.len() > 1)?;
            Some((wait, self.log.messages[step.message()?].from))
        });
        let (wait, last_answer) = completions.last()?;
        Some([&wait.answered[..], &[last_answer]].concat())
    }

    /// Returns the wait that says the most about the reply, with its server. Of the waits that have held up the client
    /// and have ended on the way to the reply, that is the one for the most answers, and then the latest.
    pub(crate) fn main_wait(&self) -> Option<(NodeId, &Wait)> {
        let is_ours = |wait: &&Wait| match &wait.blocked {
            Blocked::Requests(requests) => requests.iter().any(|request| request.client.node == self.client),
            Blocked::All => false,
        };
        let answers = |wait: &Wait| match wait.need {
            Need::Answers(count) => count,
            Need::Other(_) => 0,
        };

        let mut waits = Vec::new();
        for index in self.log.chain_to(self.end.as_ref()?.step) {
            let step = &self.log.steps[index];
            // A wait for answers also ends if the store changes its members, and then the reply has not needed them.
            let is_met = |wait: &&Wait| answers(wait) == 0 || step.completed_wait.is_some();
            waits.extend(
                step.ended_waits
                    .iter()
                    .filter(is_ours)
                    .filter(is_met)
                    .map(|wait| (step.node, wait)),
            );
        }
        waits
            .into_iter()
            .min_by_key(|(_, wait)| core::cmp::Reverse(answers(wait)))
    }

    /// If the request is a read whose server hides a newer value, returns that server, and what it is waiting for.
    pub(super) fn hidden_write(&self) -> Option<(NodeId, &Wait)> {
        let mut chain = self.log.chain_to(self.end.as_ref()?.step);
        chain.find_map(|step| Some((self.log.steps[step].node, self.progress[step].hidden_write.as_ref()?)))
    }

    /// Returns the first server that has stored the write.
    pub(crate) fn first_to_store(&self) -> Option<NodeId> {
        let index = self.progress.iter().position(|progress| progress.stores_write)?;
        Some(self.log.steps[index].node)
    }

    /// Returns why the server that has replied confirms writes alone, if it does.
    pub(crate) fn trade_off(&self) -> Option<&'static str> {
        self.log
            .chain_to(self.end.as_ref()?.step)
            .find_map(|step| self.progress[step].trade_off)
    }

    /// Returns the last step that the request has caused at `node`, considering only the steps before index `before`.
    pub(super) fn last_caused_step(&self, node: NodeId, before: usize) -> Option<usize> {
        (0..before).rfind(|step| self.log.steps[*step].node == node && self.progress[*step].is_caused_by_request)
    }

    /// Iterates over the messages that bring the write to a server, with the steps in which they arrive.
    pub(super) fn copies(&self) -> impl Iterator<Item = (usize, usize)> {
        let storing = (0..self.progress.len()).filter(|step| self.progress[*step].stores_write);
        storing.filter_map(|step| Some((self.log.steps[step].message()?, step)))
    }
}
