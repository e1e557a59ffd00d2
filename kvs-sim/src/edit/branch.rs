//! Adds inputs in the middle of a run.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_core::op::RequestId;
use kvs_core::process::NodeId;
use kvs_core::server::{Call, ClientTimer, Message, Request, Traffic};
use kvs_core::sorted::SortedMap;
use kvs_core::time::Time;

use super::is_open;
use crate::world::{Moment, Observer, WorldEvent};
use crate::{Input, Recording, Replay, Runner};

/// Returns a run with the same past as a replay of `recording`, and with more inputs from there on.
///
/// The later inputs keep their moments, except those about single messages and timers, which are left out. Up to and
/// including `until`, random traffic is replaced by the requests that it makes. It would send others in the new run,
/// because it depends on when replies come.
pub fn branch(recording: &Recording, from: Replay, added: Vec<(Moment, Input)>, until: Time) -> Recording {
    let past = from.inputs_done();
    let mut tail = later_inputs(from, recording, until);
    tail.retain(|(_, input)| !matches!(input, Input::Message { .. } | Input::Fire { .. }));
    for (at, input) in added.into_iter().rev() {
        tail.insert(tail.partition_point(|(other, _)| *other < at), (at, input));
    }
    let mut changed = recording.clone();
    changed.swap_tail(past, tail);
    changed
}

/// Returns a run up to an instant, with calls in place of random traffic.
///
/// Requests of open traffic overlap, and the calls of a client wait for each other. So further clients make these
/// calls, as far as there are enough of them.
pub(crate) fn without_traffic(recording: &Recording, until: Time) -> Recording {
    const CLIENTS_MAX: u32 = 8;
    let mut inputs = later_inputs(Replay::new(recording, &mut ()), recording, until);
    inputs.retain(|(at, input)| at.time <= until && !matches!(input, Input::Traffic(_) | Input::OpenTraffic(_)));
    let (mut store, mut servers) = (recording.architecture.clone(), FirstServers::default());
    let mut runner = Runner::new(recording.clone(), &mut servers);
    runner.advance_to(until, &mut servers);
    // By further client: when its last call ends.
    let mut busy_until = vec![Time::ZERO; CLIENTS_MAX.saturating_sub(store.clients) as usize];
    let first = store.servers + store.clients;
    for operation in runner.history().operations().iter().filter(|it| is_open(it)) {
        let Some((client, end)) = (first..).zip(&mut busy_until).find(|(_, end)| **end <= operation.called) else {
            continue;
        };
        *end = operation.ended.as_ref().map_or(Time::MAX, |ended| ended.at);
        store.clients = store.clients.max(client + 1 - store.servers);
        let call = Call { op: operation.op().clone(), to: servers.0.get(&operation.id).copied() };
        let at = Moment::from(operation.called);
        let index = inputs.partition_point(|(other, _)| *other <= at);
        inputs.insert(index, (at, Input::Call { client: NodeId(client), call: call.into() }));
    }
    let mut calls = Recording::new(store, recording.seed);
    calls.swap_tail(0, inputs);
    calls
}

#[derive(Default)]
struct FirstServers(SortedMap<RequestId, NodeId>);

impl Observer for FirstServers {
    fn saw(&mut self, _: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Delivered { to, message, .. } = event
            && let Some(request) = message.as_request()
        {
            self.0.entry(request.id).or_insert(to);
        }
    }
}

/// Returns the inputs that a replay has not reached, with calls in place of random traffic up to `until`.
fn later_inputs(mut replay: Replay, recording: &Recording, until: Time) -> Vec<(Moment, Input)> {
    let (past, later) = recording.inputs().split_at(replay.inputs_done());
    let (soon, rest) = later.split_at(later.partition_point(|(at, _)| at.time <= until));
    let is_traffic = |(_, input): &(Moment, Input)| matches!(input, Input::Traffic(_));
    if traffic_after(past).is_none() && !soon.iter().any(is_traffic) {
        return later.to_vec();
    }
    let mut inputs = vec![(replay.moment(), Input::Traffic(None))];
    while replay.next_moment(recording).is_some_and(|next| next.time <= until) {
        inputs.extend(replay.next_input(recording).filter(|input| !is_traffic(input)).cloned());
        let mut seen = TrafficRequest::default();
        replay.step(recording, &mut seen);
        let Moment { time, events } = replay.moment();
        for call in replay.sim().calls_of_traffic(&seen.requests) {
            inputs.push((Moment { time, events: events.saturating_sub(1) }, call));
        }
    }
    if let Some(traffic) = traffic_after(&recording.inputs()[..replay.inputs_done()]) {
        inputs.push((until.into(), Input::Traffic(Some(traffic))));
    }
    inputs.extend_from_slice(rest);
    inputs
}

fn traffic_after(inputs: &[(Moment, Input)]) -> Option<Traffic> {
    for (_, input) in inputs.iter().rev() {
        if let Input::Traffic(traffic) = input {
            return *traffic;
        }
    }
    None
}

#[derive(Default)]
struct TrafficRequest {
    fired: Option<NodeId>,
    requests: Vec<Arc<Request>>,
}

impl Observer for TrafficRequest {
    fn saw(&mut self, _: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Fired { node, timer } if timer.get() == Some(&ClientTimer::NextRequest) => {
                self.fired = Some(node);
            }
            WorldEvent::Told { node, message: Message::Called(request) } if self.fired == Some(node) => {
                self.requests.push(request.clone());
            }
            _ => {}
        }
    }
}
