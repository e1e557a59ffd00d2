//! Words single entries of a trace, for the event log and for screen readers.

use alloc::string::String;

use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_process::time::Time;
use kvs_sim::{Fate, Input, TraceEntry, TraceEvent};

use super::paragraph::Clause;
use super::{Quoting, inputs, messages};
use crate::events::ClientReport;

/// Describes a trace entry in a sentence, without its period. Returns `None` for a redundant entry, such as an input
/// whose effect has an entry of its own.
pub fn describe(entry: &TraceEntry, names: &Names) -> Option<String> {
    let other = |node: &NodeId, subject: &NodeId| if node == subject { "itself" } else { names.name(*node) };
    let (node, clause) = match &entry.event {
        TraceEvent::Sent { from, to, message, .. } => (
            from,
            messages::sending(message, other(to, from), names, Quoting::Full).into(),
        ),
        TraceEvent::Delivered { from, to, message, .. } => (
            to,
            messages::arrival(message, other(from, to), None, Quoting::Full).into(),
        ),
        TraceEvent::Lost {
            from, to, message, why, ..
        } => {
            let loss = messages::loss(*why, 1);
            (
                from,
                Clause::Possessive(format!("`{}` to {} is {loss}", message.kind(), names.name(*to))),
            )
        }
        TraceEvent::ToOutside { node, message } => {
            let report = ClientReport::from_message(message)?;
            (node, messages::report(&report, names).into())
        }
        TraceEvent::Fired { node, timer } => (node, messages::timer(timer)),
        // Every node boots at the start of a run, so only later boots are worth mentioning.
        TraceEvent::Booted { .. } if entry.time == Time::ZERO => return None,
        TraceEvent::Booted { node } => (node, "restarts".into()),
        TraceEvent::Crashed { node } => (node, "crashes".into()),
        TraceEvent::Synced { node } => (node, messages::SYNCS.into()),
        TraceEvent::Marked { node, mark, .. } => (node, mark.0.into()),
        TraceEvent::FromOutside { .. }
        | TraceEvent::Input(Input::Watch { .. } | Input::Message { fate: Fate::Drop, .. } | Input::DropNext(_)) => {
            return None;
        }
        TraceEvent::Input(input) => return inputs::describe(input, None, names),
    };
    Some(names.replace_debug_ids(&clause.after(names.name(*node))))
}
