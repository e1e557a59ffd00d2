//! Finds the steps in which a safety rule that is switched off may have caused a failure.
//!
//! Such a rule leaves a mark wherever it would have acted. Some rules would act all the time, so a story points out
//! only a few of these steps, which we call *suspects*.

use alloc::vec::Vec;

use kvs_process::process::{Mark, NodeId, SourceLine};
use kvs_process::store::ClusterConfig;

use super::Culprit;
use crate::events::{Change, Step, Trigger};

/// A step in which a disabled rule would have acted.
#[derive(Clone, Copy)]
pub(super) struct Suspect {
    /// The index of the step in the log.
    pub(super) index: usize,
    pub(super) node: NodeId,
    /// Says what the server did without the rule.
    pub(super) mark: Mark,
    pub(super) line: SourceLine,
}

/// Returns the suspects among `steps`, in order. Prefers those for which `is_visible` says that the story shows their
/// effects.
///
/// If a crash has undone some of them, returns only the last of those. Otherwise, looks at the rule that would have
/// acted most recently. If that rule comes up in only a few steps, returns them all, because we can't know which one
/// mattered. If it comes up often, returns only the last.
pub(super) fn find(steps: &[Step], config: &ClusterConfig, is_visible: &dyn Fn(usize) -> bool) -> Vec<Suspect> {
    let mut suspects = Vec::new();
    for (index, step) in steps.iter().enumerate() {
        // Of two rules in one step, the first would have stopped the server before it got to the second.
        if let Some(&(mark, line)) = step.marks.iter().find(|(mark, _)| config.rule_of(*mark).is_some()) {
            suspects.push(Suspect {
                index,
                node: step.node,
                mark,
                line,
            });
        }
    }
    if suspects.iter().any(|suspect| is_visible(suspect.index)) {
        suspects.retain(|suspect| is_visible(suspect.index));
    }

    let is_undone = |suspect: &&Suspect| {
        let step = &steps[suspect.index];
        steps[suspect.index + 1..]
            .iter()
            .any(|later| later.node == step.node && undoes(later, step))
    };
    if let Some(undone) = suspects.iter().rfind(is_undone) {
        return vec![*undone];
    }

    let Some(&last) = suspects.last() else { return suspects };
    suspects.retain(|suspect| suspect.mark == last.mark);
    if suspects.len() > Culprit::SUSPECTS_MAX {
        vec![last]
    } else {
        suspects
    }
}

/// Whether `later` is a crash that loses a write, or a restart without a field that `step` has set.
fn undoes(later: &Step, step: &Step) -> bool {
    let was_set = |field| {
        step.changes
            .iter()
            .any(|change| matches!(change, Change::Field(set) if set.new == field))
    };
    match later.trigger {
        Trigger::Crash { has_unsynced_writes } => has_unsynced_writes,
        Trigger::Boot => later
            .changes
            .iter()
            .any(|change| matches!(change, Change::Field(lost) if was_set(lost.old.clone()))),
        _ => false,
    }
}
