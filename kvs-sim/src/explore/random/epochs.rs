//! Runs that aim at the leader.
//!
//! Most mistakes of protocols with a leader need several leaders in a row, each of which leaves some work unfinished.
//! So an *epoch* strikes the leader, gives it a few requests, waits until it is replaced, and gives a few requests to
//! its successor. Epochs follow time and the servers' statuses, so a protocol with a fast tick gets as many as any
//! other.

use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::message::Call;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::random::Probability;
use kvs_process::store::{Fault, Faults, LinkOptions};
use kvs_process::time::Span;

use super::RandomRun;
use super::ambush::{Ambush, Target};
use super::leaders::Leader;
use crate::check::Violation;
use crate::{Fate, Input, Links, Operation, Pattern, Runner};

/// An epoch has about as many requests as so many moves of other runs.
const MOVES_PER_EPOCH: u32 = 6;

/// Runs the fault phase.
pub(super) fn play(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    let count = run.workload.moves.div_ceil(MOVES_PER_EPOCH);
    let mut epochs = Epochs::new(run);
    epochs.change_network()?;
    if !epochs.run.random.one_in(3) {
        epochs.await_successor(None)?;
    }
    for _ in 0..count + epochs.run.random.below(count) {
        if epochs.has_enough_requests() {
            break;
        }
        epochs.epoch()?;
    }
    Ok(())
}

struct Epochs<'r, 'a> {
    run: &'r mut RandomRun<'a>,
    /// The servers that elect a leader together: all, or those of one shard.
    servers: Vec<NodeId>,
    shows_terms: bool,
    ambush: Ambush,
    /// The messages that are held back, to arrive in a later epoch.
    held: Vec<Target>,
}

impl<'r, 'a> Epochs<'r, 'a> {
    fn new(run: &'r mut RandomRun<'a>) -> Self {
        let member = run.random.pick(&run.servers, NodeId(0));
        let mut servers = run.servers.clone();
        if let Some(group) = run.hunt.config.groups().find(|group| group.contains(&member.0)) {
            servers.retain(|server| group.contains(&server.0));
        }
        let ambush = Ambush::new(run.random.below(u32::MAX).into(), run.random.pick(&[0, 15, 40, 80], 0));
        Self { shows_terms: run.shows_terms(), run, servers, ambush, held: Vec::new() }
    }

    fn epoch(&mut self) -> Result<(), Violation> {
        self.ambush.renew();
        let leader = self.leader();
        let victim = match self.serving() {
            Some(serving) if !self.run.random.one_in(5) => serving,
            _ => self.any_server(),
        };
        if !self.run.random.one_in(6) {
            self.run.repair()?;
        }
        if self.run.random.one_in(8) {
            self.change_network()?;
        }
        self.strike(victim)?;
        if self.run.random.one_in(3) {
            let other = self.any_server();
            self.strike(other)?;
        }
        self.ask(Some(victim))?;
        if self.run.swarm.faults.contains(Fault::Pause) && self.run.random.one_in(3) {
            self.run.act(Input::Pause(victim))?;
        }
        self.release_some()?;
        if leader.is_none_or(|leader| leader.node == victim) && !self.run.random.one_in(6) {
            self.await_successor(leader)?;
        } else {
            self.wait_a_while()?;
        }
        self.release_some()?;
        // A new leader may fall before it has done anything.
        for _ in 0..self.run.random.pick(&[0, 1, 1, 1, 2, 3], 1) {
            self.ask(self.serving())?;
            self.wait_a_while()?;
            self.add_other_fault()?;
        }
        if self.run.runner().world().is_paused(victim) || self.run.random.one_in(4) {
            // It may still take itself for the leader, and not know what its successor has done.
            self.ask(Some(victim))?;
            self.run.act(Input::Resume(victim))?;
            self.wait_a_while()?;
        }
        Ok(())
    }

    /// Whether more requests would make the history too hard to judge. Many get no reply, and the search for an order
    /// of a user's commands can bear only a few of these. With terms, the invariants make up for that.
    fn has_enough_requests(&self) -> bool {
        const UNANSWERED_COMMANDS_MAX: usize = 3;
        let is_command = |operation: &&Operation| matches!(operation.op(), KVSOperation::Custom(_));
        let is_hard = !self.shows_terms
            && !self.run.hunt.config.has_custom_crdt()
            && self.run.unanswered().filter(is_command).count() >= UNANSWERED_COMMANDS_MAX;
        is_hard || self.run.runner().history().operations().len() >= self.run.workload.moves as usize
    }

    fn leader(&self) -> Option<Leader> {
        Leader::among(&self.servers, self.run.runner())
    }

    /// Returns the leader, or else the server that has last served a request.
    fn serving(&self) -> Option<NodeId> {
        self.leader().map(|leader| leader.node).or(self.ambush.serving.filter(|_| !self.shows_terms))
    }

    fn any_server(&mut self) -> NodeId {
        self.run.random.pick(&self.servers, NodeId(0))
    }

    // ---- faults

    /// Hits a server with a fault that this run has, if one is found in a few draws.
    fn strike(&mut self, victim: NodeId) -> Result<(), Violation> {
        for _ in 0..8 {
            if let Some(inputs) = self.draw_strike(victim) {
                return inputs.into_iter().try_for_each(|input| self.run.act(input));
            }
        }
        Ok(())
    }

    fn draw_strike(&mut self, victim: NodeId) -> Option<Vec<Input>> {
        let has = self.run.swarm.faults;
        let others: Vec<NodeId> = self.servers.iter().copied().filter(|server| *server != victim).collect();
        let other = self.run.random.pick(&others, victim);
        let rest: Vec<NodeId> = others.iter().copied().filter(|server| *server != other).collect();
        let cut = |some: Vec<NodeId>, others: Vec<NodeId>| Input::Cut(Links::Between(vec![some, others]));
        let may_cut = has.contains(Fault::Partition) && !others.is_empty();
        let may_cut_links = has.contains(Fault::CutLink) && !others.is_empty();
        Some(match self.run.random.below(18) {
            0..=1 if may_cut && rest.len() > 2 => vec![cut(vec![victim, other], rest)],
            0..=7 if may_cut => vec![cut(vec![victim], others)],
            8 if may_cut && may_cut_links => {
                let (from, to) =
                    if self.run.random.one_in(2) { (vec![victim], others) } else { (others, vec![victim]) };
                vec![Input::Cut(Links::OneWay { from, to })]
            }
            9 if may_cut_links => vec![cut(vec![victim], vec![other])],
            // Only the victim still reaches both sides, so every majority depends on its memory.
            10 | 11 if may_cut && may_cut_links && !rest.is_empty() => {
                let (some, others) = others.split_at(others.len() / 2);
                let mut inputs = vec![cut(some.to_vec(), others.to_vec())];
                if has.contains(Fault::Crash) {
                    inputs.extend([Input::Crash(victim), Input::Restart(victim)]);
                }
                inputs
            }
            12 if has.contains(Fault::Crash) => vec![Input::Crash(victim)],
            13 if has.contains(Fault::Crash) => vec![Input::Crash(victim), Input::Restart(victim)],
            14 if has.contains(Fault::Pause) => vec![Input::Pause(victim)],
            15 | 16 if has.contains(Fault::Delay) => {
                let (from, to) =
                    self.run.random.pick(&[(Some(victim), None), (Some(other), Some(victim))], (None, None));
                let pattern = Pattern { kind: None, from, to };
                self.run.delayed.push(pattern.clone());
                vec![Input::Hold(pattern)]
            }
            17 if has.contains(Fault::EarlyTimer) => vec![self.run.draw_early_timer(other)?],
            _ => return None,
        })
    }

    /// Hits a message that has just been sent, or one of its two servers.
    fn spring(&mut self, target: Target) -> Result<(), Violation> {
        let (has, Target { id, from, to }) = (self.run.swarm.faults, target);
        match self.run.random.below(10) {
            0..=3 if has.contains(Fault::Crash) => {
                self.run.act(Input::Crash(from))?;
                self.run.act(Input::Restart(from))
            }
            0..=5 if has.contains(Fault::Delay) => self.hold(target),
            0..=7 if has.contains(Fault::Duplicate) => {
                self.run.act(Input::Message { id, fate: Fate::Duplicate })?;
                self.hold(target)
            }
            8 if has.contains(Fault::Loss) => self.run.act(Input::Message { id, fate: Fate::Drop }),
            // Old messages do the most harm when they look like the reply to a new one.
            9 => self.release(|held| held.from == to && held.to == from),
            _ => Ok(()),
        }
    }

    fn hold(&mut self, target: Target) -> Result<(), Violation> {
        self.held.push(target);
        self.run.act(Input::Message { id: target.id, fate: Fate::Hold })
    }

    /// Releases the messages that are held for a random server.
    fn release_some(&mut self) -> Result<(), Violation> {
        let server = self.any_server();
        self.release(|held| held.to == server)
    }

    fn release(&mut self, is_due: impl Fn(&Target) -> bool) -> Result<(), Violation> {
        let world = self.run.runner().world();
        let can_arrive = |held: &Target| world.is_up(held.to) && !world.is_cut(held.from, held.to);
        let due: Vec<Target> = self.held.extract_if(.., |held| is_due(held) && can_arrive(held)).collect();
        due.into_iter().try_for_each(|held| self.run.act(Input::Message { id: held.id, fate: Fate::Release }))
    }

    /// Adds what other runs have, such as a wrong clock, a change of members or a user's action.
    fn add_other_fault(&mut self) -> Result<(), Violation> {
        let aimed = Faults::of(&[Fault::Partition, Fault::CutLink, Fault::Crash, Fault::Pause, Fault::Delay]);
        let all = self.run.swarm.faults;
        self.run.swarm.faults = all.iter().filter(|fault| !aimed.contains(*fault)).collect();
        let inputs = self
            .run
            .draw_sequence()
            .unwrap_or_else(|| [self.run.draw(), self.run.draw()].into_iter().flatten().collect());
        self.run.swarm.faults = all;
        inputs.into_iter().try_for_each(|input| self.run.act(input))
    }

    /// Draws a network between the usual one and one on which hardly an election succeeds.
    fn change_network(&mut self) -> Result<(), Violation> {
        if !self.run.swarm.faults.contains(Fault::BadLinks) {
            return Ok(());
        }
        let mut links = self.run.draw_links();
        if self.run.random.one_in(4) {
            let loss =
                if self.run.swarm.allowed.contains(Fault::Loss) { Probability::from_percent(40) } else { links.loss };
            let latency_max = links.latency_max.max(Span::from_ms(self.run.random.pick(&[200, 1_000], 200)));
            links = LinkOptions { loss: loss.max(links.loss), latency_max, ..links };
        }
        self.run.act(Input::LinksEverywhere(links))
    }

    // ---- requests and time

    /// Lets up to three idle clients send a request, to this server if they may. A follower gets fewer.
    fn ask(&mut self, server: Option<NodeId>) -> Result<(), Violation> {
        let leads = server.is_some_and(|server| Leader::at(server, self.run.runner()).is_some());
        if self.shows_terms && !leads && !self.run.random.one_in(3) {
            return Ok(());
        }
        let count = self.run.random.pick(&[0, 0, 1, 1, 1, 2, 2, 3], 1);
        let world = self.run.runner().world();
        let is_idle = |client: &NodeId| world.node(*client).as_client().is_some_and(ClientNode::is_idle);
        let idle: Vec<NodeId> = self.run.clients.iter().copied().filter(is_idle).take(count).collect();
        for client in idle {
            let Some(op) = self.run.draw_operation() else { continue };
            let to = server.and_then(|server| self.run.addressable(server));
            self.run.act(Input::Call { client, call: Call { op, to }.into() })?;
        }
        Ok(())
    }

    /// Waits until another leader has taken over. Without statuses, clients look for one meanwhile.
    fn await_successor(&mut self, leader: Option<Leader>) -> Result<(), Violation> {
        let limit = self.run.election_time();
        if !self.shows_terms {
            for _ in 0..=self.run.random.below(6) {
                self.wait(Span::from_us(limit.as_us() / 10), |_, _| false)?;
                self.ask(None)?;
            }
            return Ok(());
        }
        let servers = self.servers.clone();
        self.wait(limit, |runner, stepped| {
            servers.contains(&stepped) && Leader::at(stepped, runner).is_some_and(|new| new.succeeds(leader))
        })
    }

    /// Waits for one to thirty message delays: a request is then on its way, at a majority, or long done.
    fn wait_a_while(&mut self) -> Result<(), Violation> {
        let delay = self.run.hunt.config.links.latency_max.max(Span::from_ms(1));
        let tenths = self.run.random.pick(&[10, 20, 40, 40, 80, 150], 10);
        let tenths = tenths + self.run.random.below(tenths);
        self.wait(Span::from_us(delay.as_us() * u64::from(tenths) / 10), |_, _| false)
    }

    /// Runs until the condition holds for the node of a step, or up to the limit. Springs the ambushes on the way.
    fn wait(&mut self, limit: Span, is_done: impl Fn(&Runner, NodeId) -> bool) -> Result<(), Violation> {
        let until = self.run.now() + limit;
        let is_done = |runner: &Runner, ambush: &Ambush| ambush.stepped.is_some_and(|node| is_done(runner, node));
        self.ambush.stepped = None;
        while self.run.now() < until && !is_done(self.run.runner(), &self.ambush) {
            let left = until.since(self.run.now());
            self.run.run_until(left, &mut self.ambush, |runner, it| !it.targets.is_empty() || is_done(runner, it))?;
            for target in core::mem::take(&mut self.ambush.targets) {
                self.spring(target)?;
            }
        }
        Ok(())
    }
}
