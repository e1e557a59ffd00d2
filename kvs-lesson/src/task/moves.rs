//! Classifies a reader's inputs, and follows her along a solution, one input at a time.

use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_sim::words::list;
use kvs_sim::world::World;
use kvs_sim::{Input, Links};

/// A kind of input that makes things harder for a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    Crash,
    Cut,
    Pause,
    /// A clock is set, or changes its speed.
    Clock,
    /// A server or a link becomes slow or unreliable.
    Degradation,
    /// Single messages are held, dropped or duplicated.
    Interception,
    /// The rate of random requests changes.
    Load,
    DiskDamage,
}

impl Fault {
    /// Returns the kind of an input, or `None` if it is no fault, as with a request or a repair.
    pub(crate) fn of(input: &Input) -> Option<Self> {
        Some(match input {
            Input::Crash(_) | Input::Wipe(_) => Self::Crash,
            Input::Cut(_) => Self::Cut,
            Input::Pause(_) => Self::Pause,
            Input::Clock { .. } | Input::ClockSpeed { .. } => Self::Clock,
            Input::Slow { .. } | Input::LinksBetween(..) | Input::LinksEverywhere(_) | Input::PacketLoss(_) => {
                Self::Degradation
            }
            Input::Hold(_) | Input::DropNext(_) | Input::Message { .. } => Self::Interception,
            Input::Traffic(_) | Input::OpenTraffic(_) => Self::Load,
            Input::FlipBit { .. } | Input::DamageFile { .. } => Self::DiskDamage,
            _ => return None,
        })
    }
}

/// Whether an input ends a fault.
pub(super) fn is_repair(input: &Input) -> bool {
    matches!(
        input,
        Input::Heal(_) | Input::HealAll | Input::Restart(_) | Input::Resume(_) | Input::Release(_)
    )
}

/// Whether an input would change anything. A crash of a server that is down wouldn't, for example.
pub fn has_effect(input: &Input, world: &World) -> bool {
    match input {
        Input::Crash(server) => world.is_up(*server),
        Input::Restart(server) => !world.is_up(*server),
        Input::Pause(server) => world.is_up(*server) && !world.is_paused(*server),
        Input::Resume(server) => world.is_paused(*server),
        Input::Cut(links) => links.directions().iter().any(|(from, to)| !world.is_cut(*from, *to)),
        Input::Heal(links) => links.directions().iter().any(|(from, to)| world.is_cut(*from, *to)),
        Input::HealAll => world.cuts().next().is_some(),
        _ => true,
    }
}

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
        Input::Pause(server) => format!("pause {}", name(server)),
        Input::Resume(server) => format!("resume {}", name(server)),
        Input::Heal(_) | Input::HealAll => "heal the wall".into(),
        Input::Cut(Links::Between(sides)) => match sides.concat()[..] {
            [one, other] => format!("cut the link between {} and {}", name(&one), name(&other)),
            _ => {
                let smallest = sides.iter().min_by_key(|side| side.len())?;
                let nodes = smallest.iter().map(|node| name(node).into()).collect();
                format!("cut off {}", list(nodes))
            }
        },
        _ => return None,
    })
}

pub(super) fn is_request_of(client: NodeId, input: &Input) -> bool {
    matches!(input, Input::Call { client: caller, .. } if *caller == client)
}
