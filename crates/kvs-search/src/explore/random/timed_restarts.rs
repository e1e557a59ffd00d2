//! Begins a run with a few precisely timed restarts.
//!
//! Many bugs show only if a server forgets what it has just told another server, while their exchange of messages is
//! still under way. Often, that must happen during the first request for a key. Faults at random times hardly ever hit
//! that moment, so this module plays short *scenarios* that aim at it: clients send requests for one key, and a server
//! restarts right after it has sent a message.

use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::model::{KVSOperation, Key};
use kvs_process::process::NodeId;
use kvs_process::store::Fault;
use kvs_process::store::invariant::Sequence;
use kvs_sim::check::Violation;
use kvs_sim::world::MessageStatus;
use kvs_sim::{Fate, Input, Links};

use super::{RandomRun, RunRng};

const SCENARIOS: u32 = 3;
/// The maximum number of events to simulate while waiting for a server's messages, or for requests to end.
const EVENTS_MAX: u32 = 200;
/// How many requests other clients send in an attempt to get between an interrupted request and its retry.
const INTERFERING_REQUESTS: u32 = 6;

/// Plays a few short scenarios in which a server restarts in the middle of a request. The run must not have sent any
/// requests yet.
pub(super) fn play(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    // The seed is rotated so that this generator doesn't repeat the numbers of the run's own generator.
    let random = RunRng::new(run.runner.world().seed().rotate_left(32));
    let mut restarts = TimedRestarts {
        run,
        random,
        calls: 0,
        key: None,
        held: SortedSet::default(),
    };

    for _ in 0..SCENARIOS {
        restarts.key = None;
        if restarts.random.one_in(2) {
            restarts.restart_during_race()?;
        } else {
            restarts.restart_between_requests()?;
        }
    }
    Ok(())
}

struct TimedRestarts<'r, 'a> {
    run: &'r mut RandomRun<'a>,
    random: RunRng,
    /// The number of operations that clients have called so far.
    calls: usize,
    /// The key of the current scenario's latest request, which the next request tries to use as well.
    key: Option<Key>,
    /// The messages that are held back until the end of the current scenario.
    held: SortedSet<Sequence>,
}

impl TimedRestarts<'_, '_> {
    /// Restarts a server while the requests of two or three clients compete.
    fn restart_during_race(&mut self) -> Result<(), Violation> {
        let contacted = self.send_competing_requests()?;

        // Prefer to restart a server that no client is waiting for.
        let mut servers = self.run.servers.clone();
        let mut idle = servers
            .iter()
            .copied()
            .filter(|server| !contacted.contains(server))
            .collect();
        let target = self.remove_any(&mut idle).or_else(|| self.remove_any(&mut servers));
        let Some(target) = target else { return Ok(()) };

        // Usually, cut the other servers into two halves that can both still reach the target. Every majority then
        // includes the target, and depends on what it remembers after its restart.
        servers.retain(|server| *server != target);
        let (left, right) = servers.split_at(servers.len() / 2);
        let may_partition = self.run.swarm.allowed.contains(Fault::Partition) && !left.is_empty();
        let is_partitioned = may_partition && !self.random.one_in(4);
        if is_partitioned {
            self.run
                .act(Input::Cut(Links::Between(vec![left.to_vec(), right.to_vec()])))?;
        }

        let holds_messages = !is_partitioned && self.random.one_in(2);
        let sent = self.await_messages_from(target)?;
        if holds_messages {
            self.hold(sent)?;
        }
        self.run.reboot(target)?;

        self.finish_scenario()?;
        if is_partitioned {
            self.run.act(Input::HealAll)?;
        }
        Ok(())
    }

    /// Restarts a server while it handles a client's request, and has that client send a second request. The messages
    /// that the server sent before its restart are held back until the end of the scenario.
    fn restart_between_requests(&mut self) -> Result<(), Violation> {
        let mut clients = self.run.clients.clone();
        let Some(client) = self.remove_any(&mut clients) else {
            return Ok(());
        };
        let Some(target) = self.send_request(client)? else {
            return Ok(());
        };

        let sent = self.await_messages_from(target)?;
        self.hold(sent)?;
        self.run.reboot(target)?;
        self.send_request(client)?;

        // Sometimes, have other clients send requests, which can land between the interrupted request and its retry.
        for _ in 0..self.random.one_of([0, INTERFERING_REQUESTS]) {
            let Some(&other) = clients.get(self.random.below_len(clients.len())) else {
                break;
            };
            self.send_request(other)?;
        }
        self.finish_scenario()
    }

    /// Lets two or three clients call up to three operations each. Returns the servers that they contact.
    fn send_competing_requests(&mut self) -> Result<Vec<NodeId>, Violation> {
        let mut clients = self.run.clients.clone();
        let mut contacted = Vec::new();
        for _ in 0..self.random.one_of([2, 3]) {
            let Some(client) = self.remove_any(&mut clients) else {
                break;
            };
            for _ in 0..self.random.one_of([1, 2, 3]) {
                if let Some(server) = self.send_request(client)? {
                    contacted.push(server);
                }
            }
        }
        Ok(contacted)
    }

    /// Lets a client call an operation. Returns the server to which the client has a message in flight, if any.
    fn send_request(&mut self, client: NodeId) -> Result<Option<NodeId>, Violation> {
        let Some(op) = self.draw_operation() else {
            return Ok(None);
        };
        self.key = op.key().cloned();
        self.run.act(Input::call(client, op, None))?;
        self.calls += 1;

        let messages = self.run.runner.world().in_flight();
        let request = messages.iter().find(|(.., envelope)| envelope.from == client);
        Ok(request.map(|(.., envelope)| envelope.to))
    }

    /// Tries to draw an operation on the scenario's key, and settles for any operation if that fails.
    fn draw_operation(&mut self) -> Option<KVSOperation> {
        const ATTEMPTS: u32 = 16;

        for _ in 0..ATTEMPTS {
            if let Some(op) = self.run.draw_operation()
                && (self.key.is_none() || op.key() == self.key.as_ref())
            {
                return Some(op);
            }
        }
        self.run.draw_operation()
    }

    /// Runs until `server` has sent messages one to three more times, chosen at random. Returns the IDs of its messages
    /// that are in transit at that point.
    fn await_messages_from(&mut self, server: NodeId) -> Result<SortedSet<Sequence>, Violation> {
        let mut in_transit = self.in_transit_from(server);
        let mut sends_left = 1 + self.random.below(3);
        for _ in 0..EVENTS_MAX {
            if sends_left == 0 || !self.step()? {
                break;
            }
            let before = in_transit;
            in_transit = self.in_transit_from(server);
            if !in_transit.is_subset(&before) {
                sends_left -= 1;
            }
        }
        Ok(in_transit)
    }

    fn in_transit_from(&self, server: NodeId) -> SortedSet<Sequence> {
        let messages = self.run.runner.world().in_flight();
        messages
            .into_iter()
            .filter(|(_, status, envelope)| envelope.from == server && matches!(status, MessageStatus::Traveling(_)))
            .map(|(id, ..)| id)
            .collect()
    }

    /// Holds `messages` back until `finish_scenario` releases them. Does nothing unless this run allows `Fault::Loss`.
    fn hold(&mut self, messages: SortedSet<Sequence>) -> Result<(), Violation> {
        if !self.run.swarm.allowed.contains(Fault::Loss) {
            return Ok(());
        }
        self.held = messages;
        self.held
            .iter()
            .try_for_each(|&id| self.run.act(Input::message(id, Fate::Hold)))
    }

    /// Waits for the requests to end, and releases the messages that were held back.
    fn finish_scenario(&mut self) -> Result<(), Violation> {
        for _ in 0..EVENTS_MAX {
            if !self.step()? {
                break;
            }
        }
        for id in core::mem::take(&mut self.held) {
            self.run.act(Input::message(id, Fate::Release))?;
        }
        Ok(())
    }

    /// Executes the next event, unless all requests have ended. Returns whether an event was executed.
    fn step(&mut self) -> Result<bool, Violation> {
        let operations = self.run.runner.history().operations();
        let ended = operations.iter().filter(|operation| operation.ended.is_some()).count();
        if ended >= self.calls {
            return Ok(false);
        }
        self.run.step()
    }

    /// Removes a random node from a list, and returns it.
    fn remove_any(&mut self, nodes: &mut Vec<NodeId>) -> Option<NodeId> {
        let index = self.random.below_len(nodes.len());
        (index < nodes.len()).then(|| nodes.remove(index))
    }
}
