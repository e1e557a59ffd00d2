//! The runs that test users' programs. Most begin with an [aim](aims) at a usual mistake. Random requests and faults
//! follow, and in the [ending] every server must answer.
//!
//! Each request is an input of its own, so that the smallest run lists exactly those that matter. Each wait has a limit
//! in simulated time, so that a run ends whatever the program does.

mod aims;
mod elections;
mod ending;

use alloc::vec::Vec;

use kvs_core::fault::Fault;
use kvs_core::op::{KVSOperation, Key, Keyless};
use kvs_core::process::NodeId;
use kvs_core::server::program::{ProgramServer, Workload};
use kvs_core::server::{Call, Client};
use kvs_core::time::Span;

use super::RandomRun;
use crate::check::answered;
use crate::explore::Breach;
use crate::world::Observer;
use crate::{Input, Links, Operation};

/// Longer than clients wait for a reply, unless options say otherwise.
const REPLY_TIME: Span = Span::from_secs(10);

impl RandomRun<'_> {
    /// Runs the fault phase.
    pub(super) fn test_program(&mut self) -> Result<(), Breach> {
        // As in Maelstrom, requests begin when all servers are ready. A program that never is fails later, because
        // clients get no replies.
        self.wait_until(Span::from_secs(2), |run| {
            let is_ready = |server| run.runner.world().node(server).as_program().is_none_or(ProgramServer::is_ready);
            run.servers.iter().copied().all(is_ready)
        })?;
        self.aim()?;
        if self.has.contains(Fault::BadLinks) {
            let links = self.draw_links();
            self.set_links(links)?;
        }
        // Programs mostly break when requests for the same key overlap.
        let keys = 1 + self.random.below(self.hunt.workload.keys.max(1));
        let (pause_max_ms, moves) = (self.random.pick(&[20, 100, 400], 100), self.hunt.workload.moves);
        for _ in 0..moves + self.random.below(moves.max(1)) {
            for client in self.clients.clone() {
                if self.is_idle(client) && !self.random.one_in(3) {
                    let (op, server) = (self.random_request(client, keys), self.any_server());
                    self.call(client, op, server)?;
                }
            }
            if let Some(fault) = self.draw().filter(|input| !input.makes_requests()) {
                self.act(fault)?;
            }
            let pause = Span::from_ms(u64::from(1 + self.random.below(pause_max_ms)));
            self.wait(pause)?;
        }
        Ok(())
    }

    // ---- requests

    fn workload(&self) -> Workload {
        self.hunt.architecture.workload()
    }

    fn random_request(&mut self, client: NodeId, keys: u32) -> Option<KVSOperation> {
        let reads = self.random.percent(self.hunt.workload.reads_percent);
        // As in Maelstrom, a client commits only an offset that it has polled, and never polls beyond the end of a log.
        if let Some((log, offset)) = self.runner.history().last_of(client).and_then(last_polled) {
            let op = if reads { Keyless::Poll(log, offset.saturating_add(1)) } else { Keyless::Commit(log, offset) };
            return Some(KVSOperation::Keyless(op));
        }
        let key = 1 + self.random.below(keys);
        if reads {
            return self.read(key);
        }
        // Mostly the value that the key has.
        let age = usize::from(self.random.one_in(3));
        if self.workload() == Workload::LinKv
            && self.random.one_in(2)
            && let Some(cas) = self.compare_and_set(key, age)
        {
            return Some(cas);
        }
        self.write(key)
    }

    /// Returns a read of the key with this number, or any read in a workload without keys.
    fn read(&mut self, key: u32) -> Option<KVSOperation> {
        self.request(true).or_else(|| self.workload().key(key).map(KVSOperation::Get))
    }

    /// Returns a write of a new value to the key with this number, or any write in a workload without keys.
    fn write(&mut self, key: u32) -> Option<KVSOperation> {
        self.request(false).or_else(|| Some(KVSOperation::Put(self.workload().key(key)?, self.new_value()?)))
    }

    /// Returns a `cas` that expects a value that a client has sent for this key: the last one if `age` is 0, the one
    /// before if it is 1. None if there is no such value.
    fn compare_and_set(&mut self, key: u32, age: usize) -> Option<KVSOperation> {
        let key = self.workload().key(key)?;
        let mut sent = self.runner.history().operations().iter().filter_map(|operation| match operation.op() {
            KVSOperation::Put(other, value) | KVSOperation::Cas(other, _, value) if *other == key => Some(value),
            _ => None,
        });
        let expected = sent.nth_back(age)?.clone();
        Some(KVSOperation::Cas(key, expected, self.new_value()?))
    }

    fn call(&mut self, client: NodeId, op: Option<KVSOperation>, server: NodeId) -> Result<(), Breach> {
        let Some(op) = op else { return Ok(()) };
        self.act(Input::Call { client, call: Call { op, to: Some(server) }.into() })
    }

    /// Lets the next idle client send a request. Returns that client.
    fn send(&mut self, op: Option<KVSOperation>, server: NodeId) -> Result<Option<NodeId>, Breach> {
        let idle = |run: &Self| run.clients.iter().copied().find(|client| run.is_idle(*client));
        self.wait_until(self.reply_time(), |run| idle(run).is_some())?;
        let Some(client) = idle(self) else { return Ok(None) };
        self.call(client, op, server).map(|()| Some(client))
    }

    /// Sends a request, and waits until the client has a reply or gives up. Returns whether it has succeeded.
    fn ask(&mut self, op: Option<KVSOperation>, server: NodeId) -> Result<bool, Breach> {
        let Some(client) = self.send(op, server)? else { return Ok(false) };
        self.wait_until(self.reply_time(), |run| run.is_idle(client))?;
        Ok(self.runner.history().last_of(client).and_then(answered).is_some())
    }

    /// Sends requests until one succeeds, for as long as several elections may take. Returns whether one has.
    fn insist(&mut self, request: impl Fn(&mut Self) -> Option<KVSOperation>, server: NodeId) -> Result<bool, Breach> {
        let until = self.now() + REPLY_TIME.saturating_mul(2);
        while self.now() < until {
            let op = request(self);
            if self.ask(op, server)? {
                return Ok(true);
            }
            self.wait(Span::from_secs(1))?;
        }
        Ok(false)
    }

    /// `why` says why the last request should have succeeded.
    fn fail_last_request(&self, why: &str) -> Result<(), Breach> {
        self.runner.history().operations().last().map_or(Ok(()), |last| Err(self.no_reply(last, why)))
    }

    /// Returns a time within which a client gets a reply or gives up.
    fn reply_time(&self) -> Span {
        let client = &self.hunt.architecture.client;
        REPLY_TIME.max(client.retry_after.saturating_mul(u64::from(client.retries) + 2))
    }

    fn is_idle(&self, client: NodeId) -> bool {
        self.runner.world().node(client).as_client().is_none_or(Client::is_idle)
    }

    // ---- time

    fn wait(&mut self, span: Span) -> Result<(), Breach> {
        self.wait_until(span, |_| false)
    }

    /// Runs until the condition holds, but no longer than `limit`.
    fn wait_until(&mut self, limit: Span, is_done: impl Fn(&Self) -> bool) -> Result<(), Breach> {
        self.observe(limit, &mut (), |run, ()| is_done(run))
    }

    /// Like [`Self::wait_until`], with an observer whose findings the condition can use.
    fn observe<O: Observer>(
        &mut self,
        limit: Span,
        observer: &mut O,
        is_done: impl Fn(&Self, &O) -> bool,
    ) -> Result<(), Breach> {
        let until = self.now() + limit;
        while !is_done(self, observer) {
            let mut usual = (&mut self.watch, &mut *self.observer);
            if !self.runner.has_step_by(until) {
                self.runner.advance_to(until, &mut usual);
                break;
            }
            self.runner.step(&mut (&mut usual, &mut *observer));
            self.watch.after_step(&self.runner)?;
        }
        Ok(())
    }

    // ---- servers and links

    fn any_server(&mut self) -> NodeId {
        self.random.pick(&self.servers, NodeId(0))
    }

    fn servers_but(&self, some: &[NodeId]) -> Vec<NodeId> {
        self.servers.iter().copied().filter(|server| !some.contains(server)).collect()
    }

    /// Cuts the links between these servers and the others, and heals all other links.
    fn cut_off(&mut self, some: &[NodeId]) -> Result<(), Breach> {
        if self.runner.world().cuts().next().is_some() {
            self.act(Input::HealAll)?;
        }
        self.act(Input::Cut(Links::Between([some.to_vec(), self.servers_but(some)].into())))
    }
}

/// Returns the log and the offset of the last message that a poll has returned.
fn last_polled(operation: &Operation) -> Option<(Key, u64)> {
    let KVSOperation::Keyless(Keyless::Poll(log, _)) = operation.op() else { return None };
    Some((log.clone(), answered(operation)?.1.items().last()?.key.as_str().parse().ok()?))
}
