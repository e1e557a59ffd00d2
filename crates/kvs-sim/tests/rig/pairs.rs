//! A fault phase that makes rare things coincide, such as a second move during a handoff, or damage after a truncation.
//!
//! Independent faults hardly ever do that. So a run has only two kinds of fault, and injects them in pairs. Each fault
//! follows an event that is drawn by its *kind*, so that a single retry has the same chance as all heartbeats together.

use std::collections::BTreeMap;

use kvs_process::disk::FileDamage;
use kvs_process::model::{KVSOperation, Value, numbered_key};
use kvs_process::process::NodeId;
use kvs_process::random::Choose;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, Fault};
use kvs_process::time::Time;
use kvs_search::explore::RandomRun;
use kvs_sim::check::Violation;
use kvs_sim::world::Observer;
use kvs_sim::{Fate, Input, Links};

use super::Luck;

/// Each round has some requests and one pair of faults.
const ROUNDS: u32 = 6;

/// Runs the fault phase.
pub(super) fn play(run: &mut RandomRun<'_>, mut luck: Luck) -> Result<(), Violation> {
    let config = run.runner().config().clone();
    let faults = draw_faults(&config, &mut luck);
    let mut pairs = Pairs {
        run,
        servers: config.server_ids().collect(),
        config,
        luck,
        keys: 0,
        requests: 0,
    };

    for _ in 0..ROUNDS {
        pairs.send_requests()?;
        for _ in 0..2 {
            let node = pairs.run_to_event()?;
            let fault = pairs.luck.pick(&faults);
            pairs.inject(fault, node)?;
        }
        pairs.run_to_event()?;
        pairs.repair()?;
    }
    Ok(())
}

/// Draws a fault that sets off code which seldom runs, and any second one.
fn draw_faults(config: &ClusterConfig, luck: &mut Luck) -> [Fault; 2] {
    let rare = if config.has_views() && luck.pick(&[true, true, false]) {
        Fault::Resharding
    } else {
        luck.pick(&[Fault::FlippedBit, Fault::DamagedFile])
    };
    let others = [
        rare,
        Fault::DamagedFile,
        Fault::Crash,
        Fault::Partition,
        Fault::Loss,
        Fault::Duplicate,
    ];
    [rare, luck.pick(&others)]
}

struct Pairs<'a, 'b> {
    run: &'a mut RandomRun<'b>,
    config: ClusterConfig,
    servers: Vec<NodeId>,
    luck: Luck,
    /// The number of keys so far.
    keys: u32,
    /// The number of requests so far, which makes each value unique.
    requests: u32,
}

impl Pairs<'_, '_> {
    /// Lets all clients race to write new keys, so that no later round hides a loss. One then reads any key.
    fn send_requests(&mut self) -> Result<(), Violation> {
        let clients: Vec<NodeId> = self.config.client_ids().collect();
        for _ in 0..self.luck.pick(&[1, 1, 6]) {
            self.keys += 1;
            for &client in &clients {
                // Long values fill logs and tables within a few rounds.
                let value = Value::abridged(&format!("w{:_<250}", self.requests));
                self.call(client, KVSOperation::Put(numbered_key(self.keys), value))?;
            }
        }
        let reader = self.luck.pick(&clients);
        let key = numbered_key(1 + self.luck.0.choose(self.keys));
        self.call(reader, KVSOperation::Get(key))
    }

    fn call(&mut self, client: NodeId, op: KVSOperation) -> Result<(), Violation> {
        self.requests += 1;
        let keyless = self.config.workload().request(!op.is_write(), self.requests);
        self.run.act(Input::call(client, keyless.unwrap_or(op), None))
    }

    /// Looks ahead in a copy of the run, draws one of the coming events, and stops right after it. Returns its node.
    fn run_to_event(&mut self) -> Result<NodeId, Violation> {
        let mut copy = self.run.runner().clone();
        let mut events = ComingEvents::default();
        for step in 1..=self.luck.pick(&[4, 20, 200]) {
            events.step = step;
            copy.step(&mut events);
        }

        let kinds: Vec<_> = events.by_kind.values().collect();
        if kinds.is_empty() {
            return Ok(self.luck.pick(&self.servers));
        }
        let kind = self.luck.pick(&kinds);
        let (steps, node) = self.luck.pick(kind);
        self.advance(steps)?;
        Ok(node)
    }

    fn advance(&mut self, steps: u32) -> Result<(), Violation> {
        (0..steps).try_for_each(|_| self.run.step().map(drop))
    }

    fn inject(&mut self, fault: Fault, node: NodeId) -> Result<(), Violation> {
        if fault == Fault::Resharding {
            return self.reshard();
        }
        for victim in self.draw_victims(node) {
            for input in self.draw_inputs(fault, victim) {
                self.run.act(input)?;
            }
        }
        Ok(())
    }

    /// Draws one server, all with its role, or all. Healthy peers would cover up the mistake of a single one.
    fn draw_victims(&mut self, node: NodeId) -> Vec<NodeId> {
        let server = if self.config.is_server(node) {
            node
        } else {
            self.luck.pick(&self.servers)
        };
        let mut peers = self.servers.clone();
        peers.retain(|peer| self.config.role(*peer) == self.config.role(server));
        self.luck.pick(&[&[server][..], &peers, &self.servers]).to_vec()
    }

    fn draw_inputs(&mut self, fault: Fault, node: NodeId) -> Vec<Input> {
        let byte = self.luck.0.choose(1 << 20);
        match fault {
            Fault::FlippedBit => vec![Input::FlipBit { node, byte }],
            Fault::DamagedFile => {
                let how = self.luck.pick(&FileDamage::ALL);
                vec![
                    Input::Crash(node),
                    Input::DamageFile { node, how, byte },
                    Input::Restart(node),
                ]
            }
            Fault::Crash => vec![Input::Crash(node)],
            Fault::Partition => {
                let others = self.run.runner().world().node_ids().filter(|other| *other != node);
                vec![Input::Cut(Links::Between(vec![vec![node], others.collect()]))]
            }
            Fault::Loss => self.draw_message_fault(node, Fate::Drop),
            Fault::Duplicate => self.draw_message_fault(node, Fate::Duplicate),
            other => panic!("{other} is never drawn for a server"),
        }
    }

    fn draw_message_fault(&mut self, node: NodeId, fate: Fate) -> Vec<Input> {
        let mut messages = self.run.runner().world().in_flight();
        messages.retain(|(.., envelope)| envelope.from == node || envelope.to == node);
        if messages.is_empty() {
            return Vec::new();
        }
        let (id, ..) = self.luck.pick(&messages);
        vec![Input::Message { id, fate }]
    }

    /// Lets a server join or leave. Often the newest shard also replaces the others, so that all keys move.
    fn reshard(&mut self) -> Result<(), Violation> {
        let server = self.luck.pick(&self.servers);
        let sim = self.run.runner().sim();
        let joins = sim.newest_view().is_some_and(|view| view.shard_of(server).is_none());
        let Ok(Input::View { mut view, to }) = sim.membership_change(&[server], joins) else {
            // The simulator refuses to change the view of this server.
            return Ok(());
        };
        if self.luck.pick(&[true, true, false]) {
            view.shards = view.shards.last().cloned().into_iter().collect();
        }
        self.run.act(Input::View { view, to })
    }

    /// Ends cuts and crashes, and gives the store some time to recover.
    fn repair(&mut self) -> Result<(), Violation> {
        self.run.act(Input::HealAll)?;
        for &server in &self.servers {
            self.run.act(Input::Restart(server))?;
        }
        let steps = self.luck.pick(&[20, 200]);
        self.advance(steps)
    }
}

#[derive(Default)]
struct ComingEvents {
    step: u32,
    /// The step and the node of each event.
    by_kind: BTreeMap<String, Vec<(u32, NodeId)>>,
}

impl Observer for ComingEvents {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        let kind = match event {
            WorldEvent::Delivered { message, .. } => message.kind().into_owned(),
            WorldEvent::Marked { mark, .. } => mark.0.to_owned(),
            _ => return,
        };
        self.by_kind.entry(kind).or_default().push((self.step, event.node()));
    }
}
