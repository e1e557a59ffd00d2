//! The faults of a run, each from the input that began it to the one that ended it.

use kvs_process::process::NodeId;
use kvs_process::time::Span;
use kvs_sim::{Input, Links};

use super::{Run, duration};
use crate::player::Stamp;

/// How many of the latest inputs are searched for faults.
const INPUTS_MAX: usize = 2_000;
/// The most faults that a figure shows.
const FAULTS_MAX: usize = 24;
/// The last word about a clock that was set back.
const BEHIND: &str = "behind";

/// A fault that has begun by now.
pub(super) struct Fault<'a> {
    pub(super) from: Stamp,
    /// When it ended, or the present.
    pub(super) until: Stamp,
    pub(super) place: Place<'a>,
    pub(super) words: String,
}

impl Fault<'_> {
    /// Returns its first word, for a small figure.
    pub(super) fn gist(&self) -> &str {
        self.words.split([' ', ',', ':']).next().unwrap_or_default()
    }

    pub(super) fn is_clock_behind(&self) -> bool {
        self.words.ends_with(BEHIND)
    }
}

/// What a fault hits.
#[derive(Clone, Copy)]
pub(super) enum Place<'a> {
    Node(NodeId),
    Links(&'a Links),
}

/// Returns the latest faults, the newest first.
pub(super) fn faults(run: Run<'_>) -> Vec<Fault<'_>> {
    let inputs = &run.player.recording().inputs()[..run.player.inputs_done()];
    let fault = |index: usize| {
        let (at, input) = &inputs[index];
        let (place, words) = match input {
            Input::Cut(links) => (Place::Links(links), cut_words(run, links)),
            Input::Crash(node) => (Place::Node(*node), "crashed".into()),
            Input::Wipe(node) => (Place::Node(*node), "crashed, disk wiped".into()),
            Input::Pause(node) => (Place::Node(*node), "paused".into()),
            Input::Slow { node, by } if *by > Span::ZERO => {
                (Place::Node(*node), format!("slow: +{} a message", duration(by.as_us())))
            }
            Input::Clock { node, offset_us } if *offset_us != 0 => (Place::Node(*node), clock_words(*offset_us)),
            _ => return None,
        };
        let end = (index + 1..inputs.len()).find(|later| ends(&inputs[*later].1, input));
        let until = end.map_or(run.now(), |end| Stamp { time: inputs[end].0.time, inputs: end + 1 });
        Some(Fault { from: Stamp { time: at.time, inputs: index + 1 }, until, place, words })
    };
    (0..inputs.len()).rev().take(INPUTS_MAX).filter_map(fault).take(FAULTS_MAX).collect()
}

/// Says how wrong a clock is that is set to this offset.
pub(super) fn clock_words(offset_us: i64) -> String {
    format!("clock {} {}", duration(offset_us.unsigned_abs()), if offset_us < 0 { BEHIND } else { "ahead" })
}

fn ends(later: &Input, fault: &Input) -> bool {
    match (fault, later) {
        (Input::Cut(_), Input::HealAll) => true,
        (Input::Cut(cut), Input::Heal(healed)) => {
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

fn cut_words(run: Run<'_>, links: &Links) -> String {
    let names = |nodes: &[NodeId]| match nodes.len() {
        ..=3 => nodes.iter().map(|node| run.name(*node)).collect::<Vec<_>>().join(", "),
        _ => "the others".into(),
    };
    match links {
        Links::Between(groups) => match &groups[..] {
            [one, other] if one.len() <= 3 => format!("{} cut off from {}", names(one), names(other)),
            _ => "partition".into(),
        },
        Links::OneWay { from, to } => format!("cut: {} → {}", names(from), names(to)),
    }
}
