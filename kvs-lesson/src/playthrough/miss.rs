//! Explains why the reader's run doesn't meet a goal of the task.
//!
//! Most explanations contrast what happened with what the task asks for, as in "Alice got no answer, but the goal is a
//! confirmation."

use kvs_player::{Player, is_open_traffic};
use kvs_process::client::GAVE_UP;
use kvs_process::model::{DisplayValues, KVSOperation, KVSResponse, Key, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::store::Guarantee;
use kvs_process::time::Time;
use kvs_sim::Input;
use kvs_sim::schedule::{ExpectedOutcome, Statement};
use kvs_sim::world::Moment;

use crate::task::{Fault, Unmet};

const CONFIRMED: &str = "a confirmation";
const REFUSED: &str = "a refusal";
pub(super) const START_OVER: &str = "Go back, or start over.";

/// Says why a task isn't won, or returns `None` if there is no wording for this case.
///
/// `was_won` says that the reader has already completed the task with another setting. The sentence then only states
/// what happened, without a reminder of the goal.
pub(super) fn explain(unmet: Unmet<'_>, task_start: Time, was_won: bool, player: &Player) -> Option<String> {
    let name = |node: NodeId| player.names().name(node);
    let Shortfall { fact, goal } = match unmet {
        Unmet::Goal(goal) => find_shortfall(goal, task_start, player)?,
        Unmet::Undecided => return None,
        Unmet::TooEarly(node, input) => too_early(node, input, player),
        Unmet::NoRequest(client) => Shortfall::new(format!("{} hasn't sent a request", name(client))),
        Unmet::NoWrite(client) => Shortfall::with_goal(
            format!("{} has read before the write", name(client)),
            "to read after it",
        ),
        Unmet::Down(server) => Shortfall::with_goal(format!("{} is down", name(server)), "to have it agree, too"),
        Unmet::Unseen(client) => Shortfall::with_goal(
            "The guarantee is broken for another client".into(),
            &format!("to break it for {}", name(client)),
        ),
        Unmet::OtherPremise(premise, values) => Shortfall::with_goal(
            format!("{} has read {}", name(premise.client), quote_values(values)),
            &format!("to write after reading {}", quote_values(&premise.values)),
        ),
        Unmet::OtherFault => Shortfall::with_goal("You have caused a fault".into(), "to get there by load alone"),
        Unmet::Slider(number) => Shortfall::new(format!("The slider isn't back at {number}")),
    };
    Some(match goal {
        Some(goal) if !was_won => format!("{fact}, but the goal is {goal}."),
        _ => format!("{fact}."),
    })
}

/// Adds to an explanation that the reader can't go on from here.
pub(super) fn with_dead_end(miss: Option<String>) -> String {
    miss.map_or(START_OVER.into(), |miss| format!("{miss} {START_OVER}"))
}

/// Says that a client's answer, or a server's mark, came before an input of the reader. That input may be a
/// mistake, so it isn't called a goal.
fn too_early(node: NodeId, input: &Input, player: &Player) -> Shortfall {
    let name = |node: NodeId| player.names().name(node);
    let event = match (input, Fault::of(input)) {
        (Input::Crash(server), _) => format!("the crash of {}", name(*server)),
        (_, Some(Fault::Cut)) => "the last cut".into(),
        (_, Some(Fault::Load)) => "the last change of the load".into(),
        _ => "the last fault".into(),
    };
    let has_asked = |(_, input): &(Moment, Input)| matches!(input, Input::Call { client, .. } if *client == node);
    if player.past_inputs().iter().any(has_asked) && !player.recording().has_traffic(player.now()) {
        let client = name(node);
        Shortfall::new(format!(
            "{client} has asked before {event}, so that request doesn't count"
        ))
    } else {
        Shortfall::new(format!("That has happened before {event}, so it doesn't count"))
    }
}

/// How a run falls short of a goal: what happened, and what should have happened.
struct Shortfall {
    /// What happened, as a sentence without its period.
    fact: String,
    /// What should have happened, as a phrase that completes "the goal is".
    goal: Option<String>,
}

impl Shortfall {
    fn new(fact: String) -> Self {
        Self { fact, goal: None }
    }

    fn with_goal(fact: String, goal: &str) -> Self {
        Self {
            fact,
            goal: Some(goal.into()),
        }
    }
}

fn find_shortfall(goal: &Statement, task_start: Time, player: &Player) -> Option<Shortfall> {
    let name = |node: &NodeId| player.names().name(*node);
    Some(match goal {
        Statement::ExpectLast { client, expected } => last_request_shortfall(*client, expected, task_start, player)?,
        Statement::ExpectUp { node, .. } | Statement::ExpectStored { node, .. } if !player.world().is_up(*node) => {
            Shortfall::with_goal(format!("{} is down", name(node)), "to have it running")
        }
        Statement::ExpectUp { node, .. } => Shortfall::new(format!("{} is still running", name(node))),
        Statement::ExpectStored { node, key, values } => {
            let response = player.world().node(*node).as_server()?.read(key);
            let held = describe_entry(key, response.values().unwrap_or_default());
            Shortfall::with_goal(format!("{} has {held}", name(node)), &describe_entry(key, values))
        }
        Statement::ExpectAgree(true) => Shortfall::new("The servers don't agree".into()),
        Statement::ExpectAgree(false) => Shortfall::new("The servers agree".into()),
        Statement::ExpectMark { mark, node } if mark == GAVE_UP.0 => {
            Shortfall::new(format!("None of {}'s requests has timed out so far", name(node)))
        }
        Statement::ExpectMark { mark, node } => Shortfall::new(format!("{} has not reported “{mark}”", name(node))),
        Statement::ExpectVerdict {
            guarantee,
            holds: false,
        } => Shortfall::new(describe_unbroken(*guarantee)),
        Statement::ExpectVerdict { guarantee, holds: true } => {
            Shortfall::with_goal(format!("The guarantee “{}” is broken", guarantee.title()), "to keep it")
        }
        _ => return None,
    })
}

/// Compares a client's last request with the expected outcome. A request that ended before the task doesn't count.
fn last_request_shortfall(
    client: NodeId,
    expected: &ExpectedOutcome,
    task_start: Time,
    player: &Player,
) -> Option<Shortfall> {
    let last = player.last_operation_of(client);
    // A client also sends the requests of a crowd, which her card doesn't show.
    let name = if last.is_some_and(|last| is_open_traffic(last.id)) {
        "The latest customer"
    } else {
        player.names().name(client)
    };
    let (op, outcome) = match last.map(|last| (last.op(), &last.ended)) {
        Some((op, Some(ended))) if ended.at > task_start => (op, &ended.outcome),
        Some((_, None)) => return Some(Shortfall::new(format!("{name} is waiting for a reply"))),
        _ => return Some(Shortfall::new(format!("{name} hasn't sent a request"))),
    };

    Some(match expected {
        ExpectedOutcome::Ok if matches!(op, KVSOperation::Get(_)) => Shortfall::with_goal(
            format!("{name}'s last request was a read"),
            "to end with a confirmed write",
        ),
        ExpectedOutcome::Values(_) if op.is_write() => Shortfall::with_goal(
            format!("{name}'s last request was a write"),
            &describe_expected(expected),
        ),
        _ => Shortfall::with_goal(
            format!("{name} got {}", describe_outcome(outcome)?),
            &describe_expected(expected),
        ),
    })
}

/// Returns a sentence that says that `guarantee` still holds, for a task in which the reader has to break it.
fn describe_unbroken(guarantee: Guarantee) -> String {
    match guarantee {
        Guarantee::Linearizability => "No answer is wrong so far: a single copy could have given them all".into(),
        Guarantee::StrictSerializability => "So far, the transactions could have run one after the other".into(),
        Guarantee::SnapshotIsolation => "So far, each transaction has seen a consistent snapshot".into(),
        Guarantee::Durability => "No confirmed write has been lost so far".into(),
        _ => format!("The guarantee “{}” holds so far", guarantee.title()),
    }
}

fn describe_outcome(outcome: &Outcome) -> Option<String> {
    Some(match outcome {
        Outcome::Maybe | Outcome::Unavailable => "no answer".into(),
        Outcome::MaybeClosed => return None,
        Outcome::Ok(response) if response.refusal().is_some() => REFUSED.into(),
        Outcome::Ok(response) if let Some(values) = response.values() => quote_values(values),
        Outcome::Ok(KVSResponse::PutOk | KVSResponse::PutAt(_) | KVSResponse::DeleteOk) => CONFIRMED.into(),
        Outcome::Ok(response) => format!("“{response}”"),
    })
}

fn describe_expected(expected: &ExpectedOutcome) -> String {
    match expected {
        ExpectedOutcome::Ok => CONFIRMED.into(),
        ExpectedOutcome::Refused => REFUSED.into(),
        ExpectedOutcome::Values(values) => format!("a read that returns {}", quote_values(values)),
        ExpectedOutcome::Unknown => "a write that times out".into(),
        ExpectedOutcome::Unavailable => "a read that times out".into(),
        _ => "a different outcome".into(),
    }
}

fn describe_entry(key: &Key, values: &[Value]) -> String {
    if values.is_empty() {
        format!("no value for `{key}`")
    } else {
        format!("`{key} = {}`", DisplayValues(values))
    }
}

fn quote_values(values: &[Value]) -> String {
    if values.is_empty() {
        return "no value".into();
    }
    values
        .iter()
        .map(|value| format!("“{value}”"))
        .collect::<Vec<_>>()
        .join(" and ")
}
