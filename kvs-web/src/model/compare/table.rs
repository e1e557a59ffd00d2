//! Pairs the requests of two runs, and says what has become of each so far.

use std::cell::OnceCell;

use kvs_draw::figure::format_duration;
use kvs_player::Player;
use kvs_process::model::{KVSOperation, KVSResponse, Outcome};
use kvs_process::process::NodeId;
use kvs_process::time::{Span, Time};
use kvs_sim::fault::FaultStory;
use kvs_sim::path::{PathEnd, RequestSummary};
use kvs_sim::world::Moment;
use kvs_sim::{Input, Recording};

use crate::model::zoo::translate::translate_request;

/// How many of the latest requests the table shows.
const ROWS_MAX: usize = 4;

/// A request of the reader, with its fate in each store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestRow {
    /// The name of the client.
    pub client: String,
    /// The request, as the first store that has it has got it.
    pub op: KVSOperation,
    /// The state of the request on each side.
    pub replies: [Reply; 2],
    /// For each side, what the reply has waited for or what stops it. It may be empty.
    pub(super) causes: [String; 2],
    /// Whether a fault or a repair has followed the request and its replies.
    pub(super) is_outdated: bool,
}

/// The current state of a request in one store. Each span is the time since the call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// The store hasn't got this request.
    NotSent,
    /// The client has been waiting for this long.
    Waiting(Span),
    /// The client has got this response after this long.
    Received(KVSResponse, Span),
    /// The client has given up after this long.
    TimedOut(Span),
}

impl Reply {
    /// Returns the result and its time as the table shows them, such as `ok` and `74 ms`.
    pub fn words(&self) -> (String, String) {
        match self {
            Self::NotSent => ("not sent".into(), String::new()),
            Self::Waiting(time) => ("waits…".into(), duration(*time)),
            Self::Received(response, time) => (response.quoted(), duration(*time)),
            Self::TimedOut(time) => ("no reply".into(), duration(*time)),
        }
    }
}

pub(super) fn duration(span: Span) -> String {
    format_duration(span.as_us())
}

/// Remembers how the requests end, because finding that out takes a simulation.
#[derive(Default)]
pub(super) struct RequestTable {
    /// The runs that the rows belong to.
    recordings: Vec<Recording>,
    /// The calls of each request on both sides, oldest first.
    rows: Vec<[Option<Call>; 2]>,
}

/// A call in one run.
struct Call {
    /// The index among the run's inputs.
    input: usize,
    at: Time,
    client: NodeId,
    op: KVSOperation,
    summary: OnceCell<Option<RequestSummary>>,
}

impl RequestTable {
    /// Returns the latest requests that have been made by now, oldest first.
    pub(super) fn latest(&mut self, players: [&Player; 2]) -> Vec<RequestRow> {
        let recordings = players.map(Player::recording);
        if !self.recordings.iter().eq(recordings) {
            self.recordings = recordings.map(Recording::clone).into();
            self.rows = paired_calls(recordings);
        }

        let made = self
            .rows
            .iter()
            .rev()
            .filter_map(|calls| Some((calls, row(calls, players)?)));
        // If a request takes too much work to simulate, its row would wrongly say that it was not sent.
        let is_unknown = |call: &Call| matches!(call.summary.get(), Some(None));
        let known = made
            .take(ROWS_MAX)
            .filter(|(calls, _)| !calls.iter().flatten().any(is_unknown));
        let mut rows: Vec<RequestRow> = known.map(|(_, row)| row).collect();
        rows.reverse();
        rows
    }
}

/// Pairs each call of the first run with the next one of the same client in the second that means the same.
fn paired_calls([first, second]: [&Recording; 2]) -> Vec<[Option<Call>; 2]> {
    let mut unpaired = calls(second);
    let mut rows = Vec::new();
    for call in calls(first) {
        let is_counterpart = |other: &Call| {
            let is_same_client = call.client.0 - first.config.servers == other.client.0 - second.config.servers;
            is_same_client
                && (translate_request(&call.op, call.client, &first.config, &second.config) == other.op
                    || translate_request(&other.op, other.client, &second.config, &first.config) == call.op)
        };
        let counterpart = unpaired
            .iter()
            .position(is_counterpart)
            .map(|index| unpaired.remove(index));
        rows.push([Some(call), counterpart]);
    }

    for call in unpaired {
        let index = rows.partition_point(|row| row.iter().flatten().any(|other| other.at <= call.at));
        rows.insert(index, [None, Some(call)]);
    }
    rows
}

fn calls(run: &Recording) -> Vec<Call> {
    let mut calls = Vec::new();
    for (index, (at, input)) in run.inputs().iter().enumerate() {
        if let Input::Call { client, call } = input {
            calls.push(Call {
                input: index,
                at: at.time,
                client: *client,
                op: call.op.clone(),
                summary: OnceCell::new(),
            });
        }
    }
    calls
}

/// Returns `None` if the request hasn't been made yet.
fn row(calls: &[Option<Call>; 2], players: [&Player; 2]) -> Option<RequestRow> {
    let faults_so_far = players.map(|player| fault_times(&player.recording().inputs()[..player.inputs_done()]));
    let latest_fault = faults_so_far.into_iter().flatten().max();

    let mut row = None;
    for (side, player) in players.into_iter().enumerate() {
        let Some(call) = calls[side].as_ref().filter(|call| call.input < player.inputs_done()) else {
            continue;
        };
        let row = row.get_or_insert_with(|| RequestRow {
            client: player.names().name(call.client).into(),
            op: call.op.clone(),
            replies: [Reply::NotSent, Reply::NotSent],
            causes: Default::default(),
            is_outdated: true,
        });
        let Some(summary) = call.summary.get_or_init(|| player.request_summary(call.input)) else {
            continue;
        };

        row.replies[side] = reply(call.at, summary, player.now());
        row.is_outdated &= latest_fault.is_some_and(|fault| has_ended_by(summary.ending, fault));
        if is_cause_known(summary.ending, player) {
            row.causes[side].clone_from(&summary.cause);
        }
    }
    row
}

fn reply(called: Time, summary: &RequestSummary, now: Time) -> Reply {
    match (summary.ending, &summary.outcome) {
        (PathEnd::Reply(at), Some(Outcome::Ok(response))) if at <= now => {
            Reply::Received(response.clone(), at.since(called))
        }
        (PathEnd::Reply(at) | PathEnd::Timeout(at), _) if at <= now => Reply::TimedOut(at.since(called)),
        _ => Reply::Waiting(now.since(called)),
    }
}

fn has_ended_by(ending: PathEnd, time: Time) -> bool {
    matches!(ending, PathEnd::Reply(end) | PathEnd::Timeout(end) if end <= time)
}

/// Returns the times of the faults and repairs among `inputs`.
fn fault_times(inputs: &[(Moment, Input)]) -> impl Iterator<Item = Time> {
    let faults = inputs.iter().filter(|(_, input)| FaultStory::begins_with(input));
    faults.map(|(at, _)| at.time)
}

/// Whether the cause of a request's ending can be told now, and is true now.
fn is_cause_known(ending: PathEnd, player: &Player) -> bool {
    if let PathEnd::Reply(at) = ending {
        return at <= player.now();
    }
    // The cause describes the faults at the time of the ending, so none may lie between then and now.
    let (past, future) = player.recording().inputs().split_at(player.inputs_done());
    !fault_times(past).any(|fault| has_ended_by(ending, fault))
        && fault_times(future).all(|fault| has_ended_by(ending, fault))
}
