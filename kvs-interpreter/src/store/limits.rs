//! The limits on the time and the memory that a server takes over many steps. [`Fuel`] limits each single step.

use alloc::vec::Vec;

use kvs_process::disk::Disk;
use kvs_process::time::{Instant, Span};

use crate::error::{Position, Trap, TrapResult};
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::value::Value;

/// The fuel for an average step of a server. Only the costliest steps of the book's stores need as much.
const FUEL_PER_STEP: usize = 40_000;
/// The fuel that it may burn beyond that.
const DEBT_MAX: usize = 2_000_000;

/// The most messages, timers and writes of a server in a simulated second. Without a limit, steps that all end could
/// still keep a run from ending, for example with two messages for each one.
const OUTPUT_MAX: usize = 20_000;
/// The fuel for the simulator's work on each of them.
const FUEL_PER_OUTPUT: usize = 100;
/// A large one counts once more for so many values or bytes.
const SIZE_PER_OUTPUT: usize = 256;

/// The most values and bytes in a state or a message.
pub(super) const SIZE_MAX: usize = 100_000;
/// The most values and bytes in a timer or a reply, which the simulator keeps for long.
pub(super) const SMALL_SIZE_MAX: usize = 2_000;

const TIMERS_MAX: usize = 250;
const FILES_MAX: usize = 1_000;
const FILE_NAME_MAX: usize = 255;
const DISK_BYTES_MAX: usize = 1 << 20;

/// The resources that a server has used since its boot.
#[derive(Clone, Default)]
pub(super) struct Usage {
    debt: usize,
    /// The start of the second in which `output` is counted.
    since: Instant,
    output: usize,
    /// The timers that are running.
    timers: Vec<Value>,
    /// The number that decides the order of its hash maps, once it has drawn one.
    pub(super) hash_seed: Option<u32>,
}

impl Usage {
    /// Counts a step that has burned this much fuel.
    pub(super) fn count_step(&mut self, burned: usize) -> TrapResult<()> {
        self.debt = (self.debt + burned).saturating_sub(FUEL_PER_STEP);
        if self.debt > DEBT_MAX {
            let error =
                Position::HIDDEN.error("this is too slow for the interpreter: it does so much work in so many steps");
            return Err(Trap::from(error).at_limit());
        }
        Ok(())
    }

    pub(super) fn count_output(&mut self, size: usize, now: Instant, fuel: &mut Fuel) -> TrapResult<()> {
        if now.since(self.since) >= Span::from_secs(1) {
            (self.since, self.output) = (now, 0);
        }
        self.output += 1 + size / SIZE_PER_OUTPUT;
        if self.output > OUTPUT_MAX {
            return Err(Trap::panic("it floods the run with messages, timers or writes").at_limit());
        }
        fuel.burn(FUEL_PER_OUTPUT)
    }

    pub(super) fn start_timer(&mut self, timer: &Value, fuel: &mut Fuel) -> TrapResult<()> {
        self.end_timer(timer, fuel);
        self.timers.push(timer.clone());
        if self.timers.len() > TIMERS_MAX { Err(Trap::limit_exceeded("so many timers at once")) } else { Ok(()) }
    }

    pub(super) fn end_timer(&mut self, timer: &Value, fuel: &mut Fuel) {
        self.timers.retain(|running| !running.equals(timer, fuel));
    }
}

/// Encodes a value that outlasts its step, and has at most `size_max` values and bytes. `what` names a larger one.
pub(super) fn encode(
    layout: &Layout,
    value: &Value,
    size_max: usize,
    what: &str,
    fuel: &mut Fuel,
) -> TrapResult<Vec<u8>> {
    let mut room = Fuel::new(size_max);
    let bytes =
        layout.encode(value, &mut room).map_err(|it| if it.is_limit { Trap::limit_exceeded(what) } else { it })?;
    fuel.burn(size_max - room.left())?;
    Ok(bytes)
}

pub(super) fn file_name(name: &Value) -> TrapResult<&str> {
    if name.text()?.len() > FILE_NAME_MAX { Err(Trap::not_covered("a file name that is so long")) } else { name.text() }
}

pub(super) fn check_disk(disk: &Disk, fuel: &mut Fuel) -> TrapResult<()> {
    let sizes = disk.files().map(|file| disk.read(file).map_or(0, <[u8]>::len));
    let (files, bytes) = sizes.fold((0, 0), |(files, bytes), size| (files + 1, bytes + size));
    if files > FILES_MAX || bytes > DISK_BYTES_MAX {
        return Err(Trap::limit_exceeded("so much data on a disk"));
    }
    // The simulator's work grows with both.
    fuel.burn(files + disk.pending().len())
}
