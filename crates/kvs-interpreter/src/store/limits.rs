//! Limits on the time and memory that an interpreted server may use across steps.
//!
//! [`Fuel`] bounds a single step, but code whose steps all finish can still overwhelm the simulator, for example by
//! answering every message with two more. A server that exceeds one of these limits stops with a [`Trap`].

use alloc::vec::Vec;

use kvs_process::disk::Disk;
use kvs_process::time::{Instant, Span};

use crate::error::{SourcePosition, Trap, TrapResult};
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::value::Value;

/// The fuel that a server may burn per step on average. Only the costliest steps of the book's stores need this much.
const FUEL_PER_STEP: usize = 40_000;
/// The total fuel that a server may burn in excess of [`FUEL_PER_STEP`].
const DEBT_MAX: usize = 2_000_000;

/// The maximum number of outputs (messages, timer changes and disk writes) per server and simulated second.
const OUTPUT_MAX: usize = 20_000;
/// The fuel charged for the simulator's work on each output.
const FUEL_PER_OUTPUT: usize = 100;
/// A large message, timer or disk write counts toward `OUTPUT_MAX` several times: one extra time for each chunk of this
/// many values or bytes.
const SIZE_PER_OUTPUT: usize = 256;

/// The maximum size of a state or a message, counting each nested value and each byte of a string.
pub(super) const SIZE_MAX: usize = 100_000;
/// The maximum size of a timer or a reply. It is lower because the simulator keeps these for a long time.
pub(super) const SMALL_SIZE_MAX: usize = 2_000;

const TIMERS_MAX: usize = 250;
const FILES_MAX: usize = 1_000;
const FILE_NAME_MAX: usize = 255;
const DISK_BYTES_MAX: usize = 1 << 20;

/// The resources that a server has used since its boot.
#[derive(Clone, Default)]
pub(super) struct ResourceUsage {
    /// The accumulated fuel that steps have used in excess of [`FUEL_PER_STEP`]. A step that uses less than that
    /// reduces the debt.
    debt: usize,
    /// The start of the current one-second window. `output` counts the messages, timer changes and disk writes since
    /// then.
    window_start: Instant,
    output: usize,
    /// The timers that are running.
    timers: Vec<Value>,
}

impl ResourceUsage {
    /// Records the fuel that a step has used. Traps if the accumulated excess over `FUEL_PER_STEP` is more than
    /// `DEBT_MAX`.
    pub(super) fn count_step(&mut self, burned: usize) -> TrapResult<()> {
        self.debt = (self.debt + burned).saturating_sub(FUEL_PER_STEP);
        if self.debt > DEBT_MAX {
            let error = SourcePosition::HIDDEN
                .error("this is too slow for the interpreter: it does so much work in so many steps");
            return Err(Trap::from(error).at_limit());
        }
        Ok(())
    }

    /// Accounts for a message, a timer change or a disk write. Traps if there are too many in the current second.
    pub(super) fn count_output(&mut self, size: usize, now: Instant, fuel: &mut Fuel) -> TrapResult<()> {
        if now.since(self.window_start) >= Span::from_secs(1) {
            self.window_start = now;
            self.output = 0;
        }
        self.output += 1 + size / SIZE_PER_OUTPUT;
        if self.output > OUTPUT_MAX {
            return Err(Trap::panic("it floods the run with messages, timers or writes").at_limit());
        }
        fuel.burn(FUEL_PER_OUTPUT)
    }

    pub(super) fn start_timer(&mut self, timer: &Value, fuel: &mut Fuel) -> TrapResult<()> {
        // Setting a timer that is already running replaces it, so it must not count twice.
        self.end_timer(timer, fuel);
        self.timers.push(timer.clone());
        if self.timers.len() > TIMERS_MAX {
            Err(Trap::limit_exceeded("so many timers at once"))
        } else {
            Ok(())
        }
    }

    pub(super) fn end_timer(&mut self, timer: &Value, fuel: &mut Fuel) {
        self.timers.retain(|running| !running.equals(timer, fuel));
    }
}

/// Encodes a value that is kept after the step, such as a state or a message. If the value is larger than `size_max`,
/// traps with the error "the interpreter doesn't cover {what}".
pub(super) fn encode(
    layout: &Layout,
    value: &Value,
    size_max: usize,
    what: &str,
    fuel: &mut Fuel,
) -> TrapResult<Vec<u8>> {
    // Encoding burns one unit of fuel per value or byte, so a separate budget enforces the size limit.
    let mut budget = Fuel::new(size_max);
    let bytes = layout.encode(value, &mut budget).map_err(|trap| {
        if trap.is_limit {
            Trap::limit_exceeded(what)
        } else {
            trap
        }
    })?;
    fuel.burn(size_max - budget.left())?;
    Ok(bytes)
}

pub(super) fn file_name(name: &Value) -> TrapResult<&str> {
    let name = name.text()?;
    if name.len() > FILE_NAME_MAX {
        return Err(Trap::not_covered("a file name that is so long"));
    }
    Ok(name)
}

/// Traps if the disk has too many files or bytes. Called after each write.
pub(super) fn check_disk(disk: &Disk, fuel: &mut Fuel) -> TrapResult<()> {
    let mut files = 0;
    let mut bytes = 0;
    for file in disk.files() {
        files += 1;
        bytes += disk.read(file).map_or(0, <[u8]>::len);
    }
    if files > FILES_MAX || bytes > DISK_BYTES_MAX {
        return Err(Trap::limit_exceeded("so much data on a disk"));
    }

    // Charge for the simulator's own work on a write, which grows with the number of files and of pending writes.
    fuel.burn(files + disk.pending().len())
}
