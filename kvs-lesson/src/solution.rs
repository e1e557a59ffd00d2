//! Follows a reader along an author's solution, one action at a time.

use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_sim::words::list;
use kvs_sim::{Input, Links};

/// How far a reader has come in a solution.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress<'a> {
    /// The steps that the reader has yet to take.
    pub remaining: &'a [Input],
    /// Whether the reader's latest action was a step of the solution.
    pub is_on_track: bool,
    /// Whether the reader has caused a fault, or made another change, that isn't part of the solution.
    pub has_strayed: bool,
}

impl<'a> Progress<'a> {
    /// Matches the reader's `actions` with the steps of `solution`, in order. Other actions may lie between them.
    pub fn new<'b>(solution: &'a [Input], actions: impl IntoIterator<Item = &'b Input>) -> Self {
        let mut progress = Self {
            remaining: solution,
            is_on_track: false,
            has_strayed: false,
        };
        for action in actions {
            progress.is_on_track = progress.remaining.first().is_some_and(|step| takes_step(action, step));
            let is_foreseen =
                matches!(action, Input::Call { .. }) || solution.iter().any(|step| takes_step(action, step));
            progress.has_strayed |= !is_foreseen;
            if progress.is_on_track {
                progress.remaining = &progress.remaining[1..];
            }
        }
        progress
    }
}

/// Whether `action` does what `step` asks for. A request may have another value, and a wall may cut more links.
pub(crate) fn takes_step(action: &Input, step: &Input) -> bool {
    match (action, step) {
        (
            Input::Call { client, call },
            Input::Call {
                client: wanted_client,
                call: wanted,
            },
        ) => client == wanted_client && call.op.is_write() == wanted.op.is_write() && call.op.key() == wanted.op.key(),
        (Input::Cut(links), Input::Cut(wanted)) => {
            let cut = links.directions();
            wanted.directions().iter().all(|link| cut.contains(link))
        }
        (Input::Heal(_), Input::HealAll) => true,
        _ => action == step,
    }
}

/// Words a step as an instruction in lower case, such as `crash Berlin`. Returns `None` if it has no wording.
pub fn instruction(step: &Input, names: &Names) -> Option<String> {
    let name = |node: &NodeId| names.name(*node);
    Some(match step {
        Input::Call { client, call } => match &call.op {
            KVSOperation::Put(_, value) => format!("let {} put {value}", name(client)),
            op if op.is_write() => format!("let {} write", name(client)),
            _ => format!("let {} read", name(client)),
        },
        Input::Crash(server) => format!("crash {}", name(server)),
        Input::Restart(server) => format!("restart {}", name(server)),
        Input::HealAll => "heal the wall".into(),
        Input::Cut(Links::Between(sides)) => {
            let smallest = sides.iter().min_by_key(|side| side.len())?;
            format!(
                "cut off {}",
                list(smallest.iter().map(|node| name(node).into()).collect())
            )
        }
        _ => return None,
    })
}
