//! The phase without faults, after which the store must have recovered.

use alloc::vec::Vec;

use kvs_process::message::Call;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, Outcome, numbered_key};
use kvs_process::process::NodeId;
use kvs_process::random::Probability;
use kvs_process::store::{ClusterConfig, Fault, Guarantee, LinkOptions};
use kvs_process::time::Span;

use super::RandomRun;
use crate::check::{CheckedRun, RECOVERY, SPREADING, Violation, catching_up_time, is_stuck};
use crate::explore::CheckTarget;
use crate::world::{MessageStatus, World};
use crate::{Fate, Input, Operation};

/// Returns the inputs that end the faults of one server.
pub(crate) fn repairs_of(server: NodeId, world: &World) -> Vec<Input> {
    let mut repairs = Vec::new();
    if !world.is_up(server) {
        repairs.push(Input::Restart(server));
    }
    if world.is_paused(server) {
        repairs.push(Input::Resume(server));
    }
    if world.clock_offset_us(server) != 0 {
        repairs.push(Input::Clock { node: server, offset_us: 0 });
    }
    if world.clock_speed(server) != 100 {
        repairs.push(Input::ClockSpeed { node: server, percent: 100 });
    }
    if world.delay(server) > Span::ZERO {
        repairs.push(Input::Slow { node: server, by: Span::ZERO });
    }
    repairs
}

/// Returns the inputs that release all messages that are held.
pub(crate) fn releases(world: &World) -> Vec<Input> {
    let held = world.in_flight().into_iter().filter(|(_, status, _)| *status == MessageStatus::Held);
    held.map(|(id, ..)| Input::Message { id, fate: Fate::Release }).collect()
}

/// Returns the usual links of a store, without loss and duplication.
pub(crate) fn reliable_links(config: &ClusterConfig) -> LinkOptions {
    LinkOptions { loss: Probability::NEVER, duplication: Probability::NEVER, ..config.links }
}

impl RandomRun<'_> {
    /// Runs the phase without faults: ends all faults, waits until every client is idle and replicas had time to catch
    /// up, and checks the guarantees.
    pub fn recover(&mut self) -> Result<(), Violation> {
        if self.end_faults()? {
            self.settle()?;
            self.read_and_write()?;
        }
        self.judge()
    }

    /// Checks the guarantees on the run so far.
    pub fn judge(&mut self) -> Result<(), Violation> {
        self.watch.judge(&self.runner)
    }

    /// Ends all faults, and waits until every client is idle. Returns false if the store has stopped by design.
    pub fn end_faults(&mut self) -> Result<bool, Violation> {
        self.act(Input::Traffic(None))?;
        if self.swarm.faults.contains(Fault::Overload) {
            self.act(Input::OpenTraffic(None))?;
        }
        for pattern in core::mem::take(&mut self.delayed) {
            self.act(Input::Release(pattern))?;
        }
        self.act(Input::HealAll)?;
        for server in self.servers.clone() {
            for repair in repairs_of(server, self.runner.world()) {
                self.act(repair)?;
            }
        }
        let links = reliable_links(&self.hunt.config);
        self.act(Input::LinksEverywhere(links))?;
        if let Some(usual) =
            self.hunt.config.protocol.packet_loss().filter(|_| self.swarm.faults.contains(Fault::BadLinks))
        {
            self.act(Input::PacketLoss(usual))?;
        }
        for release in releases(self.runner.world()) {
            self.act(release)?;
        }
        if self.is_partly_announced
            && let Ok(view) = self.runner.sim().change_of_members(&[], true)
        {
            // A server that no other one contacts would never learn of the last view.
            self.act(view)?;
        }
        if is_stuck(&self.hunt.config, self.runner.world()) {
            return Ok(false);
        }
        self.await_idle_clients()?;
        if self.hunt.config.is_one_copy() {
            self.announce_all_servers()?;
        }
        Ok(true)
    }

    /// Ends the cuts, crashes, pauses and delays so far.
    pub(super) fn repair(&mut self) -> Result<(), Violation> {
        if self.runner.world().cuts().next().is_some() {
            self.act(Input::HealAll)?;
        }
        for server in self.servers.clone() {
            // The simulator refuses these if the server is running.
            self.act(Input::Restart(server))?;
            self.act(Input::Resume(server))?;
        }
        for pattern in core::mem::take(&mut self.delayed) {
            self.act(Input::Release(pattern))?;
        }
        Ok(())
    }

    /// Gives replicas the time to catch up, and checks the guarantees.
    pub fn settle(&mut self) -> Result<(), Violation> {
        self.catch_up()?;
        if !self.hunt.config.workload().has_keys() {
            self.read_everywhere()?;
        }
        self.judge()
    }

    /// Waits for all operations, including queued ones.
    pub(super) fn await_idle_clients(&mut self) -> Result<(), Violation> {
        let deadline = self.now() + Span::from_secs(600);
        while !self.clients_are_idle() && self.now() < deadline && self.step()? {}
        Ok(())
    }

    /// Reads two keys at each server, so that a lost write shows. Then asks each for a write.
    fn read_and_write(&mut self) -> Result<(), Violation> {
        let config = &self.hunt.config;
        let must_converge = self.hunt.guarantees().contains(&Guarantee::Convergence);
        // States have shown all that reads could, and further writes would only leave their verdict open.
        let has_compared_states = (must_converge && config.has_comparable_replicas())
            || self.hunt.target == CheckTarget::Goal(Guarantee::Durability);
        if has_compared_states || !config.workload().has_keys() {
            return Ok(());
        }
        let quiet = self.now().since(CheckedRun::so_far(&self.runner).quiet_since);
        self.let_pass(RECOVERY - quiet.min(RECOVERY))?;
        // Without reads at each server, convergence isn't tested. That is all right if this run is for another claim.
        let is_meant_to_stay =
            self.hunt.faults.contains(Fault::Roaming) && !self.swarm.allowed.contains(Fault::Roaming);
        let may_roam = (must_converge && !is_meant_to_stay)
            || (self.swarm.allowed.contains(Fault::Roaming) && config.sharding.is_none());
        let routes: Vec<(NodeId, Option<NodeId>)> = match self.clients.first() {
            _ if !config.has_clients() => Vec::new(),
            Some(client) if may_roam => config.asked_ids().map(|server| (*client, Some(server))).collect(),
            _ => self.clients.iter().map(|client| (*client, None)).collect(),
        };
        for &(client, to) in &routes {
            for key in [1, 2] {
                let op = self.custom_request().unwrap_or(KVSOperation::Get(numbered_key(key)));
                self.call(client, op, to)?;
            }
        }
        let has_puts = config.custom.specification.is_none() && self.hunt.workload.reads_percent < 100;
        for (client, to) in routes {
            if let Some(value) = self.new_value().filter(|_| has_puts) {
                self.call(client, KVSOperation::Put(numbered_key(1), value), to)?;
            }
        }
        Ok(())
    }

    /// Reads the first keys, if the store has keys that clients can get.
    pub(super) fn read_keys(&mut self, client: NodeId, count: u32) -> Result<(), Violation> {
        if !self.hunt.may_have_traffic() || !self.hunt.config.workload().has_keys() {
            return Ok(());
        }
        (1..=count).try_for_each(|key| self.call(client, KVSOperation::Get(numbered_key(key)), None))
    }

    /// Sends a request, in a transaction if the servers need one, and waits for its end.
    pub(super) fn call(&mut self, client: NodeId, op: KVSOperation, to: Option<NodeId>) -> Result<(), Violation> {
        let mut ops = vec![op];
        if self.hunt.config.servers_run_transactions() {
            ops.insert(0, KVSOperation::Transaction(TransactionOp::Begin));
            ops.push(KVSOperation::Transaction(TransactionOp::Commit));
        }
        for op in ops {
            self.act(Input::Call { client, call: Call { op, to }.into() })?;
            self.await_idle_clients()?;
        }
        Ok(())
    }

    pub(super) fn let_pass(&mut self, span: Span) -> Result<(), Violation> {
        self.run_until(span, &mut (), |_, ()| false)
    }

    /// Waits until all servers have the same data, up to the time that they may take.
    fn catch_up(&mut self) -> Result<(), Violation> {
        let until = self.now() + catching_up_time(&self.hunt.config) + Span::from_ms(1);
        let pause = self.hunt.config.links.latency_max.saturating_mul(2) + Span::from_ms(1);
        let mut were_equal = false;
        while self.now() < until {
            // Messages in flight may still change something, so check twice.
            let next = (self.now() + pause).min(until);
            while self.now() < next {
                if !self.step()? {
                    self.watch.has_caught_up = self.watch.have_caught_up(&self.runner);
                    return Ok(());
                }
            }
            let are_equal = self.watch.have_caught_up(&self.runner);
            if are_equal && were_equal {
                self.watch.has_caught_up = true;
                return Ok(());
            }
            were_equal = are_equal;
        }
        Ok(())
    }

    /// Reads at each server, after the time that writes may take to arrive there.
    fn read_everywhere(&mut self) -> Result<(), Violation> {
        self.let_pass(SPREADING)?;
        let Some(client) = self.clients.first().copied() else { return Ok(()) };
        for server in self.servers.clone() {
            let Some(op) = self.request(true) else { continue };
            self.act(Input::Call { client, call: Call { op, to: Some(server) }.into() })?;
        }
        self.await_idle_clients()
    }

    /// Announces a view with all servers, in stores that get their views from outside.
    fn announce_all_servers(&mut self) -> Result<(), Violation> {
        let (config, servers) = (&self.hunt.config, &self.servers);
        // The store must work with the current members, too: servers that were removed must not disrupt them. So half
        // of the runs keep the view.
        let has_members = config.membership().spares.is_some() && !config.has_groups();
        if !config.has_views() || (has_members && self.random.one_in(2)) {
            return Ok(());
        }
        match self.runner.sim().change_of_members(servers, true) {
            Ok(view) => self.act(view),
            Err(_) => Ok(()),
        }
    }

    /// Returns the operations without a reply.
    pub(super) fn unanswered(&self) -> impl Iterator<Item = &Operation> {
        let asked = self.runner.history().operations().iter();
        asked.filter(|operation| !operation.ended.as_ref().is_some_and(|ended| matches!(ended.outcome, Outcome::Ok(_))))
    }

    /// Whether no client has an open or queued operation.
    pub fn clients_are_idle(&self) -> bool {
        let world = self.runner.world();
        let mut clients = self.clients.iter().filter_map(|node| world.node(*node).as_client());
        clients.all(kvs_process::client::ClientNode::is_idle)
    }
}
