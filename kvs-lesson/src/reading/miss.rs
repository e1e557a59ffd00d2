//! Explains why the reader's run doesn't meet a goal of the task.

use kvs_draw::player::Player;
use kvs_process::model::{KVSResponse, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::store::Guarantee;
use kvs_process::time::Time;
use kvs_sim::schedule::{Expected, Statement};

const CONFIRMED: &str = "a confirmation";
const REFUSED: &str = "a refusal";

/// Returns a sentence about a goal that doesn't hold, in a task that began at `since`. None if there are no words for
/// such a goal.
pub(super) fn why(goal: &Statement, since: Time, player: &Player) -> Option<String> {
    let name = |node: &NodeId| player.names().name(*node);
    Some(match goal {
        Statement::ExpectLast { client, expected } => {
            format!("{} {}.", name(client), reply(*client, expected, since, player)?)
        }
        Statement::ExpectUp { node, .. } | Statement::ExpectHeld { node, .. } if !player.world().is_up(*node) => {
            format!("{} is down, and the task needs it running.", name(node))
        }
        Statement::ExpectUp { node, .. } => format!("{} is still running.", name(node)),
        Statement::ExpectHeld { node, key, values } => {
            let held = player.world().node(*node).as_server()?.read(key);
            let held = quoted(held.values().unwrap_or_default());
            format!("{} has {held} for “{key}”, and the task needs {}.", name(node), quoted(values))
        }
        Statement::ExpectAgree(true) => "The servers don't agree.".into(),
        Statement::ExpectAgree(false) => "The servers agree.".into(),
        Statement::ExpectMark { mark, node } => format!("{} has not reported “{mark}”.", name(node)),
        Statement::ExpectVerdict { guarantee, holds: false } => match guarantee {
            Guarantee::Linearizability => "No answer is wrong so far: a single copy could have given them all.".into(),
            Guarantee::Durability => "No confirmed write is lost so far.".into(),
            _ => format!("The guarantee “{}” holds so far.", guarantee.title()),
        },
        Statement::ExpectVerdict { guarantee, holds: true } => {
            format!("The guarantee “{}” is broken, and the task needs it kept.", guarantee.title())
        }
        _ => return None,
    })
}

/// Says what has become of a client's last request. The words follow the client's name.
fn reply(client: NodeId, expected: &Expected, since: Time, player: &Player) -> Option<String> {
    let outcome = match player.last_operation_of(client).map(|last| &last.ended) {
        Some(None) => return Some("is waiting for a reply".into()),
        Some(Some(ended)) if ended.at > since => &ended.outcome,
        _ => return Some("has yet to send a request".into()),
    };
    let got = match outcome {
        Outcome::Maybe | Outcome::Unavailable => "no answer".into(),
        Outcome::MaybeClosed => return None,
        Outcome::Ok(response) if response.refusal().is_some() => REFUSED.into(),
        Outcome::Ok(response) if let Some(values) = response.values() => quoted(values),
        Outcome::Ok(KVSResponse::PutOk | KVSResponse::PutAt(_) | KVSResponse::DeleteOk) => CONFIRMED.into(),
        Outcome::Ok(response) => format!("“{response}”"),
    };
    let needed = match expected {
        Expected::Ok => CONFIRMED.into(),
        Expected::Refused => REFUSED.into(),
        Expected::Values(values) => format!("a read that returns {}", quoted(values)),
        Expected::Unknown => "a write that times out".into(),
        Expected::Unavailable => "a read that times out".into(),
        _ => "another outcome".into(),
    };
    Some(format!("got {got}, and the task needs {needed}"))
}

fn quoted(values: &[Value]) -> String {
    if values.is_empty() {
        return "no value".into();
    }
    values.iter().map(|value| format!("“{value}”")).collect::<Vec<_>>().join(" and ")
}
