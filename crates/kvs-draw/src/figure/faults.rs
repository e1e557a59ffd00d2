//! Finds the faults of a run, so that figures can show where they struck and how long they lasted.
//!
//! A recording only lists individual inputs, without durations. This module pairs each input that begins a fault, such
//! as a crash, with the input that ends it, such as a restart.

use kvs_player::Stamp;
use kvs_process::process::NodeId;
use kvs_process::time::Span;
use kvs_sim::{Input, Links};

use super::{RunView, format_duration};

/// How many of the latest inputs are searched for faults.
const INPUTS_MAX: usize = 2_000;
/// The most faults that a figure shows.
const FAULTS_MAX: usize = 24;
/// The sides of a partition are listed by name only if they have at most this many nodes.
const NAMES_MAX: usize = 3;

/// A fault that began at or before the current moment.
pub(super) struct FaultSpan<'a> {
    /// The input that began the fault.
    cause: &'a Input,
    pub(super) from: Stamp,
    /// When the fault ended, or the current moment if it still lasts.
    pub(super) until: Stamp,
    pub(super) target: FaultTarget<'a>,
    /// A short label, such as `crashed, disk wiped`.
    pub(super) description: String,
}

impl FaultSpan<'_> {
    /// Returns one word for the fault, for places where the description doesn't fit.
    pub(super) fn one_word(&self) -> &'static str {
        match self.cause {
            Input::Cut(_) => "cut",
            Input::Pause(_) => "paused",
            Input::Slow { .. } => "slow",
            Input::Clock { .. } => "clock",
            _ => "crashed",
        }
    }

    pub(super) fn is_crash(&self) -> bool {
        matches!(self.cause, Input::Crash(_) | Input::Wipe(_))
    }

    pub(super) fn is_clock_behind(&self) -> bool {
        matches!(self.cause, Input::Clock { offset_us, .. } if *offset_us < 0)
    }
}

/// The node or links that a fault affects.
#[derive(Clone, Copy)]
pub(super) enum FaultTarget<'a> {
    Node(NodeId),
    Links(&'a Links),
}

/// Returns the latest faults, newest first.
pub(super) fn recent_faults(run: RunView<'_>) -> Vec<FaultSpan<'_>> {
    (0..run.player.inputs_done())
        .rev()
        .take(INPUTS_MAX)
        .filter_map(|index| fault_begun_by(run, index))
        .take(FAULTS_MAX)
        .collect()
}

/// Returns the fault that the input with this index begins, if any.
fn fault_begun_by(run: RunView<'_>, index: usize) -> Option<FaultSpan<'_>> {
    let inputs = run.player.past_inputs();
    let (_, cause) = &inputs[index];
    let (target, description) = match cause {
        Input::Cut(links) => (FaultTarget::Links(links), describe_cut(run, links)),
        Input::Crash(node) => (FaultTarget::Node(*node), "crashed".into()),
        Input::Wipe(node) => (FaultTarget::Node(*node), "crashed, disk wiped".into()),
        Input::Pause(node) => (FaultTarget::Node(*node), "paused".into()),
        // Setting a delay or a clock offset to zero ends a fault instead of beginning one.
        Input::Slow { node, by } if *by > Span::ZERO => (
            FaultTarget::Node(*node),
            format!("slow: +{} a message", format_duration(by.as_us())),
        ),
        Input::Clock { node, offset_us } if *offset_us != 0 => (FaultTarget::Node(*node), describe_clock(*offset_us)),
        _ => return None,
    };

    let stamp_after = |index: usize| {
        let (at, _) = &inputs[index];
        Stamp {
            time: at.time,
            inputs: index + 1,
        }
    };
    let next = index + 1;
    let from = stamp_after(index);
    let until = match inputs[next..].iter().position(|(_, later)| is_ended_by(cause, later)) {
        Some(offset) => stamp_after(next + offset),
        None => run.now(),
    };
    Some(FaultSpan {
        cause,
        from,
        until,
        target,
        description,
    })
}

fn is_ended_by(fault: &Input, later: &Input) -> bool {
    match (fault, later) {
        (Input::Cut(_), Input::HealAll) => true,
        (Input::Cut(cut), Input::Heal(healed)) => {
            // Healing any of its links ends the whole partition, as far as figures are concerned.
            let healed = healed.directions();
            cut.directions().iter().any(|link| healed.contains(link))
        }
        (Input::Crash(node) | Input::Wipe(node), Input::Restart(other))
        | (Input::Pause(node), Input::Resume(other) | Input::Crash(other))
        | (Input::Slow { node, .. }, Input::Slow { node: other, .. } | Input::Crash(other))
        | (Input::Clock { node, .. }, Input::Clock { node: other, .. }) => node == other,
        _ => false,
    }
}

/// Describes the offset of a clock, as in `clock 35 ms behind`.
pub(super) fn describe_clock(offset_us: i64) -> String {
    let direction = if offset_us < 0 { "behind" } else { "ahead" };
    format!("clock {} {direction}", format_duration(offset_us.unsigned_abs()))
}

fn describe_cut(run: RunView<'_>, links: &Links) -> String {
    let names = |nodes: &[NodeId]| {
        if nodes.len() > NAMES_MAX {
            return "the others".into();
        }
        nodes.iter().map(|node| run.name(*node)).collect::<Vec<_>>().join(", ")
    };
    match links {
        Links::Between(groups) => match &groups[..] {
            [one, other] if one.len() <= NAMES_MAX => format!("{} cut off from {}", names(one), names(other)),
            _ => "partition".into(),
        },
        Links::OneWay { from, to } => format!("cut: {} → {}", names(from), names(to)),
    }
}
