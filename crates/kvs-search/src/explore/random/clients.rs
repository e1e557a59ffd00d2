//! The methods with which a [`RandomRun`] finds idle clients, sends their requests, and waits for the replies.
//!
//! A client runs one operation at a time, and queues the others. It is *idle* once all of them have ended.

use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, numbered_key};
use kvs_process::process::NodeId;
use kvs_process::time::Span;
use kvs_sim::Input;
use kvs_sim::check::Violation;

use super::RandomRun;

/// How much simulated time clients get to finish their operations.
const IDLE_TIMEOUT: Span = Span::from_secs(600);

impl RandomRun<'_> {
    /// Whether no client has an open or queued operation.
    pub fn clients_are_idle(&self) -> bool {
        let world = self.runner.world();
        let mut clients = self.clients.iter().filter_map(|node| world.node(*node).as_client());
        clients.all(ClientNode::is_idle)
    }

    /// Returns the clients that have no pending or queued operation.
    pub(super) fn idle_clients(&self) -> Vec<NodeId> {
        let world = self.runner.world();
        let mut idle = self.clients.clone();
        idle.retain(|client| world.node(*client).as_client().is_some_and(ClientNode::is_idle));
        idle
    }

    pub(super) fn queued_operations(&self, client: NodeId) -> usize {
        self.runner
            .world()
            .node(client)
            .as_client()
            .map_or(0, ClientNode::waiting_count)
    }

    /// Waits for all operations, including queued ones.
    pub(super) fn await_idle_clients(&mut self) -> Result<(), Violation> {
        let deadline = self.now() + IDLE_TIMEOUT;
        while !self.clients_are_idle() && self.now() < deadline {
            if !self.step()? {
                break;
            }
        }
        Ok(())
    }

    /// Reads the first `count` keys. Does nothing if the store doesn't take plain gets.
    pub(super) fn read_keys(&mut self, client: NodeId, count: u32) -> Result<(), Violation> {
        if !self.settings.may_have_traffic() || !self.config.workload().has_keys() {
            return Ok(());
        }
        (1..=count).try_for_each(|key| self.call(client, KVSOperation::Get(numbered_key(key)), None))
    }

    /// Sends a request, in a transaction if the servers need one, and waits for its end.
    pub(super) fn call(&mut self, client: NodeId, op: KVSOperation, to: Option<NodeId>) -> Result<(), Violation> {
        let mut ops = vec![op];
        if self.config.servers_run_transactions() {
            ops.insert(0, KVSOperation::Transaction(TransactionOp::Begin));
            ops.push(KVSOperation::Transaction(TransactionOp::Commit));
        }
        for op in ops {
            self.act(Input::call(client, op, to))?;
            self.await_idle_clients()?;
        }
        Ok(())
    }
}
