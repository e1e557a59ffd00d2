//! The phase without faults, after which the store must have recovered.

use alloc::vec::Vec;

use kvs_process::choice::Probability;
use kvs_process::environment::LinkOptions;
use kvs_process::fault::Fault;
use kvs_process::message::Call;
use kvs_process::op::{KVSOperation, Outcome};
use kvs_process::process::NodeId;
use kvs_process::time::Span;
use kvs_process::workload::numbered_key;
use kvs_process::zoo::Architecture;

use super::RandomRun;
use crate::check::invariants::Violation;
use crate::check::{SPREADING, catching_up_time, is_stuck, settling_time};
use crate::explore::Breach;
use crate::world::{MessageStatus, World};
use crate::{Fate, Input, Operation};

/// Whether clients wait long enough for a reply to arrive. If they don't, an unanswered request is not the store's
/// fault.
pub(crate) fn has_long_timeouts(architecture: &Architecture) -> bool {
    /// The messages before an agreement: a redirect, then some to elect a leader.
    const ELECTION: u64 = 8;
    /// The messages of an agreement.
    const AGREEMENT: u64 = 4;
    // Rabia agrees on one request after the other. If that takes longer than clients wait, it only ever executes
    // requests that have timed out.
    let requests = if architecture.smr().is_some() { u64::from(architecture.clients) } else { 1 };
    let client = &architecture.client;
    let timeout = client.retry_after.saturating_mul(u64::from(client.retries) + 1);
    timeout >= architecture.links.latency_max.saturating_mul(ELECTION + AGREEMENT * requests)
}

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
pub(crate) fn reliable_links(store: &Architecture) -> LinkOptions {
    LinkOptions { loss: Probability::NEVER, duplication: Probability::NEVER, ..store.links }
}

impl RandomRun<'_> {
    /// Runs the phase without faults: ends all faults, waits until every client is idle and replicas had time to catch
    /// up, and checks the guarantees.
    pub fn recover(&mut self) -> Result<(), Breach> {
        if !self.hunt.judges_liveness {
            return self.watch.judge(&self.runner);
        }
        self.act(Input::Traffic(None))?;
        if self.has.contains(Fault::Overload) {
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
        let links = reliable_links(&self.hunt.architecture);
        self.act(Input::LinksEverywhere(links))?;
        self.lossless_since = (self.hunt.architecture.links.loss != links.loss).then(|| self.now());
        if let Some(usual) = self.hunt.architecture.packet_loss().filter(|_| self.has.contains(Fault::BadLinks)) {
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
        if is_stuck(&self.hunt.architecture, self.runner.world()) {
            return self.watch.judge(&self.runner);
        }
        // Wait for all operations, including queued ones. Then let replicas catch up.
        let deadline = self.now() + Span::from_secs(600);
        while !self.clients_are_idle() && self.now() < deadline && self.step()? {}
        if self.hunt.architecture.is_one_copy() {
            self.announce_all_servers()?;
            if self.hunt.goal.is_none() {
                self.check_liveness()?;
            }
        }

        self.catch_up()?;
        if !self.hunt.architecture.workload().has_keys() {
            self.read_everywhere()?;
        }
        self.end_custom_search()?;
        self.watch.judge(&self.runner)
    }

    /// Makes the last calls of a custom search.
    fn end_custom_search(&mut self) -> Result<(), Breach> {
        let (Some(search), Some(&client)) = (&self.hunt.custom, self.clients.first()) else { return Ok(()) };
        let (pause, calls) = search.ending(&mut self.random.0);
        self.let_pass(pause)?;
        for call in calls {
            self.act(Input::Call { client, call: call.into() })?;
            while !self.clients_are_idle() && self.step()? {}
        }
        Ok(())
    }

    fn let_pass(&mut self, span: Span) -> Result<(), Breach> {
        self.run_until(span, &mut (), |_, ()| false)
    }

    /// Waits until all servers have the same data, up to the time that they may take.
    fn catch_up(&mut self) -> Result<(), Breach> {
        let until = self.now() + catching_up_time(&self.hunt.architecture) + Span::from_ms(1);
        let pause = self.hunt.architecture.links.latency_max.saturating_mul(2) + Span::from_ms(1);
        let mut were_equal = false;
        while self.now() < until {
            // Messages in flight may still change something, so check twice.
            let next = (self.now() + pause).min(until);
            while self.now() < next {
                if !self.step()? {
                    return Ok(());
                }
            }
            let are_equal = self.watch.have_caught_up(&self.runner);
            if are_equal && were_equal {
                return Ok(());
            }
            were_equal = are_equal;
        }
        Ok(())
    }

    /// Reads at each server, after the time that writes may take to arrive there.
    fn read_everywhere(&mut self) -> Result<(), Breach> {
        self.let_pass(SPREADING)?;
        let Some(client) = self.clients.first().copied() else { return Ok(()) };
        for server in self.servers.clone() {
            let Some(op) = self.request(true) else { continue };
            self.act(Input::Call { client, call: Call { op, to: Some(server) }.into() })?;
        }
        while !self.clients_are_idle() && self.step()? {}
        Ok(())
    }

    /// Announces a view with all servers, in stores that get their views from outside.
    fn announce_all_servers(&mut self) -> Result<(), Breach> {
        let (architecture, servers) = (&self.hunt.architecture, &self.servers);
        // The store must work with the current members, too: servers that were removed must not disrupt them. So half
        // of the runs keep the view.
        let has_members = architecture.properties().spares.is_some() && !architecture.has_groups();
        if !architecture.has_views() || (has_members && self.random.one_in(2)) {
            return Ok(());
        }
        match self.runner.sim().change_of_members(servers, true) {
            Ok(view) => self.act(view),
            Err(_) => Ok(()),
        }
    }

    /// Checks liveness: without faults, every client must get a reply within two settling times. A client with few
    /// retries may time out on a slow network; then it sends a new request.
    fn check_liveness(&mut self) -> Result<(), Breach> {
        if !has_long_timeouts(&self.hunt.architecture) {
            return Ok(());
        }
        let deadline = self.now() + settling_time(&self.hunt.architecture) + settling_time(&self.hunt.architecture);
        let mut open: Vec<(NodeId, bool)> =
            self.clients.iter().map(|client| (*client, self.random.one_in(2))).collect();
        loop {
            let before = self.runner.history().operations().len();
            for (client, writes) in &open {
                self.send_request(*client, *writes)?;
            }
            while !self.clients_are_idle() && self.now() < deadline && self.step()? {}
            let mut unanswered = self.unanswered(before);
            open = unanswered.clone().map(|operation| (operation.client(), operation.op().is_write())).collect();
            match unanswered.next_back() {
                None => return Ok(()),
                Some(_) if self.now() < deadline && self.clients_are_idle() => {}
                Some(_) if is_stuck(&self.hunt.architecture, self.runner.world()) => return Ok(()),
                Some(last) => {
                    let what = format!("{} gets no reply, although no fault prevents it", last.op());
                    let violation = Violation { id: "liveness", time: self.now(), node: last.client(), what };
                    return Err(Breach::Invariant(violation));
                }
            }
        }
    }

    /// Returns the operations without a reply, except for the first ones.
    pub(super) fn unanswered(&self, first: usize) -> impl DoubleEndedIterator<Item = &Operation> + Clone {
        let asked = self.runner.history().operations()[first..].iter();
        asked.filter(|operation| !operation.ended.as_ref().is_some_and(|ended| matches!(ended.outcome, Outcome::Ok(_))))
    }

    fn send_request(&mut self, client: NodeId, writes: bool) -> Result<(), Breach> {
        let Some(op) = self.simple_operation(writes) else { return Ok(()) };
        self.act(Input::Call { client, call: Call { op, to: None }.into() })
    }

    /// Returns a write or a read, which all stores support.
    pub(super) fn simple_operation(&mut self, writes: bool) -> Option<KVSOperation> {
        let key = numbered_key(1);
        if let Some(request) = self.request(!writes) {
            return Some(request);
        }
        Some(if writes { KVSOperation::Put(key, self.new_value()?) } else { KVSOperation::Get(key) })
    }

    pub(super) fn clients_are_idle(&self) -> bool {
        let world = self.runner.world();
        let mut clients = self.clients.iter().filter_map(|node| world.node(*node).as_client());
        clients.all(kvs_process::client::Client::is_idle)
    }
}
