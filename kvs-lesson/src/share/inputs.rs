//! The inputs of a run as a link holds them, and the limits on a run that a link can open.

use kvs_process::time::{Span, Time};
use kvs_sim::world::Moment;
use kvs_sim::{Input, Recording};
use serde::{Deserialize, Serialize};

use super::payload::{self, Unreadable};

/// The most inputs in a link.
const INPUTS_MAX: usize = 50_000;
/// The most bytes that the inputs may decompress to.
const UNPACKED_MAX: usize = 500_000;
/// The most connections between nodes that one input may change. An input can't be spread over several frames.
const CONNECTIONS_MAX: u64 = 20_000;
/// The latest instant a link may point to.
pub const AT_MAX: Time = Time::from_us(24 * 3_600 * 1_000_000);

/// Why no link can open a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Oversize {
    /// The run has too many inputs, or they take too many bytes.
    #[error("a link holds at most {INPUTS_MAX} actions, of {UNPACKED_MAX} bytes in all")]
    Inputs,
    /// The run goes on after [`AT_MAX`].
    #[error("a link holds at most 24 hours of simulated time")]
    Duration,
    /// The input with this number cuts, heals or changes too many connections between nodes.
    #[error("step {0} changes more than {CONNECTIONS_MAX} connections")]
    Connections(usize),
}

/// Checks that a link to a run at the time `at` would open.
pub fn check_size(recording: &Recording, at: Time) -> Result<(), Oversize> {
    let inputs = recording.inputs();
    if inputs.len() > INPUTS_MAX || serialize(inputs).len() > UNPACKED_MAX {
        return Err(Oversize::Inputs);
    }

    let end = inputs.last().map_or(at, |(last, _)| at.max(last.time));
    if end > AT_MAX {
        return Err(Oversize::Duration);
    }

    for (index, (_, input)) in inputs.iter().enumerate() {
        if let Input::Cut(links) | Input::Heal(links) | Input::LinksBetween(links, _) = input
            && links.count() > CONNECTIONS_MAX
        {
            return Err(Oversize::Connections(index + 1));
        }
    }
    Ok(())
}

/// An input as a link stores it. `I` is `&Input` for encoding, and `Input` for decoding.
#[derive(Serialize, Deserialize)]
struct PackedInput<I> {
    /// The time since the previous input, which takes fewer bytes than an absolute time.
    delay: Span,
    /// How many events at the same instant come before the input.
    events: u32,
    input: I,
}

fn serialize(inputs: &[(Moment, Input)]) -> Vec<u8> {
    let mut packed = Vec::with_capacity(inputs.len());
    let mut previous = Time::ZERO;
    for (moment, input) in inputs {
        packed.push(PackedInput {
            delay: moment.time.since(previous),
            events: moment.events,
            input,
        });
        previous = moment.time;
    }
    payload::serialize(&packed)
}

pub(super) fn pack(inputs: &[(Moment, Input)]) -> String {
    payload::pack(&serialize(inputs))
}

/// Reverses [`pack`], and checks that the inputs are in order.
pub(super) fn unpack(text: &str) -> Result<Vec<(Moment, Input)>, Unreadable> {
    let packed: Vec<PackedInput<Input>> = payload::deserialize(&payload::unpack(text, UNPACKED_MAX)?)?;

    let mut inputs = Vec::with_capacity(packed.len());
    let mut previous = Moment::default();
    for PackedInput { delay, events, input } in packed {
        let moment = Moment {
            time: previous.time + delay,
            events,
        };
        if moment < previous {
            return Err(Unreadable::Damaged);
        }
        inputs.push((moment, input));
        previous = moment;
    }
    Ok(inputs)
}
