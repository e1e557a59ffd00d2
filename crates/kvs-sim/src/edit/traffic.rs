//! Replaces random traffic with explicit calls, so that shrinking can remove its requests one by one.
//!
//! A recording stores traffic as a single input, and the clients draw their requests during the run. This module
//! replays the run to find out what they drew. In closed-loop traffic, a client waits for each reply before it sends
//! its next request. In open-loop traffic, it sends requests regardless of replies.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::ClientTimer;
use kvs_process::data::SortedMap;
use kvs_process::message::{Call, Message};
use kvs_process::model::{Request, RequestId};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;

use super::step::is_open_traffic;
use crate::world::{Moment, Observer};
use crate::{Input, Recording, Replay, Runner};

/// The maximum number of clients in the cluster, including those that are added to send the requests of open-loop
/// traffic.
const CLIENTS_MAX: u32 = 8;

/// Returns the recording up to `until`, with explicit calls in place of random traffic.
pub fn without_traffic(recording: &Recording, until: Time) -> Recording {
    let mut inputs = inputs_with_closed_loop_calls(recording, until);
    inputs.retain(|(at, input)| at.time <= until && !matches!(input, Input::Traffic(_) | Input::OpenTraffic(_)));
    let config = insert_open_loop_calls(&mut inputs, recording, until);

    let mut explicit = Recording::new(config, recording.seed);
    explicit.swap_tail(0, inputs);
    explicit
}

/// Inserts a call into `inputs` for each request of open-loop traffic. Returns the configuration with the extra clients
/// that make these calls.
///
/// These requests overlap, but a client executes explicit calls one at a time. So each request goes to an additional
/// client that is idle at the time. If all additional clients are busy, the request is left out.
fn insert_open_loop_calls(inputs: &mut Vec<(Moment, Input)>, recording: &Recording, until: Time) -> ClusterConfig {
    let mut first_servers = FirstServers::default();
    let mut runner = Runner::new(recording.clone(), &mut first_servers);
    runner.advance_to(until, &mut first_servers);

    let mut config = recording.config.clone();
    let first_extra_id = config.servers + config.clients;
    // For each additional client, the time at which its last call ends.
    let mut busy_until = vec![Time::ZERO; CLIENTS_MAX.saturating_sub(config.clients) as usize];

    let operations = runner.history().operations();
    for operation in operations.iter().filter(|operation| is_open_traffic(operation)) {
        let idle_client = (first_extra_id..)
            .zip(&mut busy_until)
            .find(|(_, end)| **end <= operation.called);
        let Some((client, end)) = idle_client else { continue };
        *end = operation.ended.as_ref().map_or(Time::MAX, |ended| ended.at);
        config.clients = config.clients.max(client + 1 - config.servers);

        let call = Call {
            op: operation.op().clone(),
            to: first_servers.0.get(&operation.id).copied(),
        };
        let at = Moment::from(operation.called);
        let index = inputs.partition_point(|(other, _)| *other <= at);
        let input = Input::Call {
            client: NodeId(client),
            call: call.into(),
        };
        inputs.insert(index, (at, input));
    }
    config
}

/// Records the first server that each request reaches, so that the explicit call that replaces the request can be sent
/// to the same server.
#[derive(Default)]
struct FirstServers(SortedMap<RequestId, NodeId>);

impl Observer for FirstServers {
    fn on_event(&mut self, _: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Delivered { to, message, .. } = event
            && let Some(request) = message.as_request()
        {
            self.0.entry(request.id).or_insert(to);
        }
    }
}

/// Returns the recorded inputs up to `until`, merged with a call for each request of closed-loop traffic.
fn inputs_with_closed_loop_calls(recording: &Recording, until: Time) -> Vec<(Moment, Input)> {
    let count = recording.inputs().partition_point(|(at, _)| at.time <= until);
    let recorded = &recording.inputs()[..count];
    if !recorded.iter().any(|(_, input)| matches!(input, Input::Traffic(_))) {
        return recorded.to_vec();
    }

    let mut replay = Replay::new(recording, &mut ());
    let mut inputs = Vec::new();
    while replay.next_moment(recording).is_some_and(|next| next.time <= until) {
        if let Some(input) = replay.next_input(recording) {
            inputs.push(input.clone());
        }
        let mut traffic = TrafficRequests::default();
        replay.step(recording, &mut traffic);

        // The explicit calls replace the traffic timer that has just fired, so insert them right before that timer's
        // event.
        let Moment { time, events } = replay.moment();
        let at = Moment {
            time,
            events: events.saturating_sub(1),
        };
        for call in replay.sim().inputs_for_traffic(&traffic.requests) {
            inputs.push((at, call));
        }
    }
    inputs
}

/// Watches a single event, and collects the requests that a client generates if the event is its traffic timer.
#[derive(Default)]
struct TrafficRequests {
    /// The client whose traffic timer has fired.
    client: Option<NodeId>,
    requests: Vec<Arc<Request>>,
}

impl Observer for TrafficRequests {
    fn on_event(&mut self, _: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Fired { node, timer } if timer.get() == Some(&ClientTimer::NextRequest) => {
                self.client = Some(node);
            }
            WorldEvent::ToOutside {
                node,
                message: Message::Called(request),
            } if self.client == Some(node) => {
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
    use crate::History;
    use crate::schedule::Schedule;

    #[test]
    fn random_transfers_are_replaced_by_the_same_transactions() {
        let schedule = Schedule::parse(
            "zoo transactions\ntraffic every 100ms keys 4 reads 30%\nrun 4s",
            &kvs_core::catalog::built_in(),
        )
        .expect("it parses");
        let recording = schedule.run(&mut ()).recording;
        let until = Time::from_us(3_000_000);
        let operations = |recording: &Recording| {
            let mut history = History::default();
            Replay::new(recording, &mut history).advance_to(until, recording, &mut history);
            history
                .operations()
                .iter()
                .map(|operation| (operation.client(), operation.called, operation.op().clone()))
                .collect::<Vec<_>>()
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
