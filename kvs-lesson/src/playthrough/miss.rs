//! Explains why the reader's run doesn't meet a goal of the task.

use kvs_draw::player::Player;
use kvs_process::model::{KVSOperation, KVSResponse, Key, Outcome, ShownValues, Value};
use kvs_process::process::NodeId;
use kvs_process::store::Guarantee;
use kvs_process::time::Time;
use kvs_sim::schedule::{Expected, Statement};

const CONFIRMED: &str = "a confirmation";
const REFUSED: &str = "a refusal";

/// Returns a sentence about a goal that doesn't hold, in a task that began at `since`. If the task `was_won` with
/// another setting, the sentence demands nothing. None if there are no words for such a goal.
pub(super) fn why(goal: &Statement, since: Time, was_won: bool, player: &Player) -> Option<String> {
    let name = |node: &NodeId| player.names().name(*node);
    let contrast = |fact: String, demand: &str| {
        if was_won { format!("{fact}.") } else { format!("{fact}, but the goal is {demand}.") }
    };
    Some(match goal {
        Statement::ExpectLast { client, expected } => {
            let last = player.last_operation_of(*client);
            let client = name(client);
            match last.map(|last| (last.op(), &last.ended)) {
                Some((_, None)) => format!("{client} is waiting for a reply."),
                Some((op, Some(ended))) if ended.at > since => match (op, expected) {
                    (KVSOperation::Get(_), Expected::Ok) => {
                        contrast(format!("{client}'s last request was a read"), "to end with a confirmed write")
                    }
                    (_, Expected::Values(_)) if op.is_write() => {
                        contrast(format!("{client}'s last request was a write"), &needed(expected))
                    }
                    _ => contrast(format!("{client} got {}", received(&ended.outcome)?), &needed(expected)),
                },
                _ => format!("{client} hasn't sent a request."),
            }
        }
        Statement::ExpectUp { node, .. } | Statement::ExpectHeld { node, .. } if !player.world().is_up(*node) => {
            contrast(format!("{} is down", name(node)), "to have it running")
        }
        Statement::ExpectUp { node, .. } => format!("{} is still running.", name(node)),
        Statement::ExpectHeld { node, key, values } => {
            let held = player.world().node(*node).as_server()?.read(key);
            let held = stored(key, held.values().unwrap_or_default());
            contrast(format!("{} has {held}", name(node)), &stored(key, values))
        }
        Statement::ExpectAgree(true) => "The servers don't agree.".into(),
        Statement::ExpectAgree(false) => "The servers agree.".into(),
        Statement::ExpectMark { mark, node } => format!("{} has not reported “{mark}”.", name(node)),
        Statement::ExpectVerdict { guarantee, holds: false } => match guarantee {
            Guarantee::Linearizability => "No answer is wrong so far: a single copy could have given them all.".into(),
            Guarantee::StrictSerializability => "So far, the transactions could have run one after the other.".into(),
            Guarantee::SnapshotIsolation => "So far, each transaction has seen a consistent snapshot.".into(),
            Guarantee::Durability => "No confirmed write has been lost so far.".into(),
            _ => format!("The guarantee “{}” holds so far.", guarantee.title()),
        },
        Statement::ExpectVerdict { guarantee, holds: true } => {
            contrast(format!("The guarantee “{}” is broken", guarantee.title()), "to keep it")
        }
        _ => return None,
    })
}

fn received(outcome: &Outcome) -> Option<String> {
    Some(match outcome {
        Outcome::Maybe | Outcome::Unavailable => "no answer".into(),
        Outcome::MaybeClosed => return None,
        Outcome::Ok(response) if response.refusal().is_some() => REFUSED.into(),
        Outcome::Ok(response) if let Some(values) = response.values() => quoted(values),
        Outcome::Ok(KVSResponse::PutOk | KVSResponse::PutAt(_) | KVSResponse::DeleteOk) => CONFIRMED.into(),
        Outcome::Ok(response) => format!("“{response}”"),
    })
}

fn needed(expected: &Expected) -> String {
    match expected {
        Expected::Ok => CONFIRMED.into(),
        Expected::Refused => REFUSED.into(),
        Expected::Values(values) => format!("a read that returns {}", quoted(values)),
        Expected::Unknown => "a write that times out".into(),
        Expected::Unavailable => "a read that times out".into(),
        _ => "a different outcome".into(),
    }
}

fn stored(key: &Key, values: &[Value]) -> String {
    if values.is_empty() { format!("no value for `{key}`") } else { format!("`{key} = {}`", ShownValues(values)) }
}

fn quoted(values: &[Value]) -> String {
    if values.is_empty() {
        return "no value".into();
    }
    values.iter().map(|value| format!("“{value}”")).collect::<Vec<_>>().join(" and ")
}
