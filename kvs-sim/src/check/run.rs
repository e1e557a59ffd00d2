//! A run as the checks see it: the world, the history of clients, and the inputs so far.

use alloc::vec::Vec;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::routing::map::ShardMap;
use kvs_process::store::{ClusterConfig, Fault, Role};
use kvs_process::time::{Span, Time, go_alike};

use super::invariants::is_stuck;
use crate::edit::Rerun;
use crate::world::{Moment, World};
use crate::{Ended, Fate, History, HistoryEvent, Input, Operation, Runner};

/// A run up to its present.
#[derive(Clone, Copy)]
pub struct CheckedRun<'a> {
    /// The store and its options.
    pub config: &'a ClusterConfig,
    /// The world as it is now.
    pub world: &'a World,
    /// Calls and returns. May include events after the present.
    pub history: &'a History,
    /// The number of history events that have happened.
    pub events: usize,
    /// The inputs so far (faults, calls, settings), with their times.
    pub inputs: &'a [(Moment, Input)],
    /// The time of the last input or client event.
    pub quiet_since: Time,
}

impl<'a> CheckedRun<'a> {
    /// Creates a run whose present is after the first `events` events of the history.
    pub fn new(
        config: &'a ClusterConfig,
        world: &'a World,
        history: &'a History,
        events: usize,
        inputs: &'a [(Moment, Input)],
    ) -> Self {
        let last_event = events.checked_sub(1).and_then(|last| history.events().get(last)).map(|event| match *event {
            HistoryEvent::Called(index) => history.operations()[index].called,
            HistoryEvent::Returned(index) => {
                let operation = &history.operations()[index];
                operation.ended.as_ref().map_or(operation.called, |ended| ended.at)
            }
        });
        let last_input = inputs.last().map(|(moment, _)| moment.time);
        let quiet_since = last_event.max(last_input).unwrap_or(Time::ZERO);
        Self { config, world, history, events, inputs, quiet_since }
    }

    /// Creates a run whose present is that of its runner, even if nothing has happened for a long time.
    pub fn so_far(runner: &'a Runner) -> Self {
        let history = runner.history();
        Self::new(runner.config(), runner.world(), history, history.events().len(), runner.inputs())
    }

    /// Returns the calls and returns that have happened.
    pub fn events_so_far(&self) -> &'a [HistoryEvent] {
        let events = self.history.events();
        &events[..self.events.min(events.len())]
    }

    /// Whether wall clocks may have given two writes of a key the same timestamp, although one followed the other. For
    /// that, the reply to the first and the request of the second must both take no time.
    pub(super) fn may_have_tie(&self) -> bool {
        // A store says that its clocks order the writes by naming this fault.
        if !self.config.claims().iter().any(|claim| claim.ended_by.contains(&Fault::Tie)) {
            return false;
        }
        let mut has_instant_links = self.config.links.latency_min == Span::ZERO;
        let mut delivered_by_hand = SortedSet::new();
        for (at, input) in self.inputs {
            match input {
                Input::LinksEverywhere(links) | Input::LinksBetween(_, links) => {
                    has_instant_links |= links.latency_min == Span::ZERO;
                }
                Input::Message { fate: Fate::Deliver, .. } => _ = delivered_by_hand.insert(at.time),
                _ => {}
            }
        }
        let mut ends = SortedSet::new();
        for write in self.operations().iter().filter(|operation| operation.op().is_write()) {
            let is_instant = |time| has_instant_links || delivered_by_hand.contains(&time);
            let key = write.op().key();
            if ends.contains(&(write.called, key)) {
                return true;
            }
            if let Some(ended) = write.ended.as_ref().filter(|ended| is_instant(ended.at)) {
                ends.insert((ended.at, key));
            }
        }
        false
    }

    /// Returns the operations that have begun.
    pub fn operations(&self) -> &'a [Operation] {
        if self.events >= self.history.events().len() {
            return self.history.operations();
        }
        let begun = self.events_so_far().iter().filter(|event| matches!(event, HistoryEvent::Called(_))).count();
        &self.history.operations()[..begun]
    }

    /// Returns how an operation ended, if it has ended by now.
    pub fn ended(&self, index: usize) -> Option<&'a Ended> {
        // At the very instant of the return, its event may still be to come. That makes no difference to the callers.
        let ended = self.history.operations().get(index)?.ended.as_ref()?;
        (ended.at <= self.world.now()).then_some(ended)
    }

    /// Returns the operations that write a key, as indices into the history.
    pub(super) fn about(&self, key: &Key) -> Vec<usize> {
        let operations = self.operations().iter().enumerate();
        operations.filter(|(_, operation)| operation.op().writes(key)).map(|(at, _)| at).collect()
    }

    /// Returns the faults so far that can end a claim. `first` is the shard map at the start.
    pub(super) fn faults(&self, first: &ShardMap) -> SortedSet<Fault> {
        let mut faults = SortedSet::new();
        let mut targets: SortedMap<NodeId, SortedSet<NodeId>> = SortedMap::new();
        let map = self.config.sharding.as_ref().map(|_| first);
        // The server that a client contacts by default.
        let own = |client: NodeId, key: Option<&Key>| {
            let index = client.0.saturating_sub(self.config.servers);
            match map {
                Some(map) => {
                    let nodes = key.map_or(&map.view().shards[0].nodes, |key| &map.shard_of(key).nodes);
                    nodes[index as usize % nodes.len().max(1)]
                }
                // Servers of an ordered store count as one: a client may switch between them.
                None if self.config.is_one_copy() => NodeId(0),
                None => NodeId(index % self.config.servers.max(1)),
            }
        };
        if self.may_have_tie() {
            faults.insert(Fault::Tie);
        }
        let mut speeds: SortedMap<NodeId, u32> = self.config.server_ids().map(|server| (server, 100)).collect();
        for (_, input) in self.inputs {
            match input {
                // The view service stores no values, and its view is on disk.
                Input::Crash(node) if self.config.role(*node) == Role::ViewService => {}
                Input::Crash(_) => {
                    faults.insert(Fault::Crash);
                }
                Input::Wipe(_) => {
                    faults.insert(Fault::Wipe);
                }
                Input::FlipBit { .. } | Input::DamageFile { .. } => {
                    faults.insert(Fault::DamagedDisk);
                }
                Input::Clock { offset_us, .. } if *offset_us != 0 => {
                    faults.insert(Fault::Skew);
                }
                Input::ClockSpeed { node, percent } => {
                    speeds.insert(*node, *percent);
                    if !go_alike(speeds.values().copied()) {
                        faults.insert(Fault::Drift);
                    }
                }
                Input::View { .. } => {
                    faults.insert(Fault::Resharding);
                }
                Input::Call { client, call } => {
                    let own = own(*client, call.op.keys().first());
                    let asked = call.to.unwrap_or(own);
                    if map.is_none() {
                        targets.entry(*client).or_default().insert(asked);
                    } else if asked != own && Some(asked) != self.config.proxy() {
                        faults.insert(Fault::Roaming);
                    }
                }
                // Random traffic goes to each client's default server.
                Input::Traffic(Some(_)) | Input::OpenTraffic(Some(_)) | Input::Fill(_) if map.is_none() => {
                    for client in self.config.client_ids() {
                        targets.entry(client).or_default().insert(own(client, None));
                    }
                }
                _ => {}
            }
        }
        if !self.config.is_one_copy() && targets.values().any(|targets| targets.len() > 1) {
            faults.insert(Fault::Roaming);
        }
        if faults.contains(&Fault::Crash) && is_stuck(self.config, self.world) {
            faults.insert(Fault::LostMemory);
        }
        faults
    }
}

impl Rerun {
    pub(super) fn run(&self) -> CheckedRun<'_> {
        CheckedRun::so_far(&self.runner)
    }
}
