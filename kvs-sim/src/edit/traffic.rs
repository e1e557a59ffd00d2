//! Replaces random traffic by the requests that it makes.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::ClientTimer;
use kvs_process::data::SortedMap;
use kvs_process::message::{Call, Message};
use kvs_process::model::{Request, RequestId};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;

use super::is_open;
use crate::world::{Moment, Observer};
use crate::{Input, Recording, Replay, Runner};

/// Returns a run up to an instant, with calls in place of random traffic.
///
/// Requests of open traffic overlap, and the calls of a client wait for each other. So further clients make these
/// calls, as far as there are enough of them.
pub(crate) fn without_traffic(recording: &Recording, until: Time) -> Recording {
    const CLIENTS_MAX: u32 = 8;
    let mut inputs = inputs_with_calls(recording, until);
    inputs.retain(|(at, input)| at.time <= until && !matches!(input, Input::Traffic(_) | Input::OpenTraffic(_)));
    let (mut store, mut servers) = (recording.config.clone(), FirstServers::default());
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

/// Returns the inputs up to an instant, and a call for each request of random traffic.
fn inputs_with_calls(recording: &Recording, until: Time) -> Vec<(Moment, Input)> {
    let given = &recording.inputs()[..recording.inputs().partition_point(|(at, _)| at.time <= until)];
    if !given.iter().any(|(_, input)| matches!(input, Input::Traffic(_))) {
        return given.to_vec();
    }
    let (mut replay, mut inputs) = (Replay::new(recording, &mut ()), Vec::new());
    while replay.next_moment(recording).is_some_and(|next| next.time <= until) {
        inputs.extend(replay.next_input(recording).cloned());
        let mut seen = TrafficRequest::default();
        replay.step(recording, &mut seen);
        let Moment { time, events } = replay.moment();
        for call in replay.sim().calls_of_traffic(&seen.requests) {
            inputs.push((Moment { time, events: events.saturating_sub(1) }, call));
        }
    }
    inputs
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

#[cfg(test)]
mod tests {
    use kvs_process::model::KVSOperation;
    use kvs_process::model::transaction::TransactionOp;

    use super::*;
    use crate::schedule::Schedule;
    use crate::{History, Operation};

    #[test]
    fn random_transfers_are_replaced_by_the_same_transactions() {
        let schedule = Schedule::parse(
            "zoo transactions\ntraffic every 100ms keys 4 reads 30%\nrun 4s",
            &kvs_core::catalog::built_in(),
        )
        .expect("it parses");
        let (recording, until) = (schedule.run(&mut ()).recording, Time::from_us(3_000_000));
        let operations = |recording: &Recording| {
            let mut history = History::default();
            Replay::new(recording, &mut history).advance_to(until, recording, &mut history);
            let operation = |operation: &Operation| (operation.client(), operation.called, operation.op().clone());
            history.operations().iter().map(operation).collect::<Vec<_>>()
        };
        let calls = without_traffic(&recording, until);
        assert_eq!(operations(&calls), operations(&recording));
        let is_transfer = |input: &Input| {
            matches!(input, Input::Call { call, .. }
                if matches!(call.op, KVSOperation::Transaction(TransactionOp::Transfer { .. })))
        };
        assert!(calls.inputs().iter().filter(|(_, input)| is_transfer(input)).count() > 2);
    }
}
