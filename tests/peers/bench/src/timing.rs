//! Clocks and repetitions. All times are in seconds.

use std::fmt::Debug;
use std::hint::black_box;
use std::time::{Duration, Instant};

use rustix::time::{ClockId, clock_gettime};

use crate::table::Figures;

/// How often each side is measured.
const ROUNDS: usize = 3;

/// Returns the processor time that all threads take for some work, and its result.
pub fn processor_time<T>(work: impl FnOnce() -> T) -> (f64, T) {
    let start = processor_clock();
    let result = black_box(work());
    ((processor_clock() - start).as_secs_f64(), result)
}

/// Stays a function of its own, so that Callgrind can count the instructions between two calls.
#[inline(never)]
fn processor_clock() -> Duration {
    Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).expect("the time is not negative")
}

/// Returns the time that passes during some work, with the waits for disks and other processes, and its result.
pub fn elapsed_time<T>(work: impl FnOnce() -> T) -> (f64, T) {
    let start = Instant::now();
    let result = black_box(work());
    (start.elapsed().as_secs_f64(), result)
}

/// Measures both sides in turns, so that a change of the machine's load affects both. Each call does this many
/// operations, and returns its time and its result. The figures are the median times of one operation.
///
/// # Panics
///
/// If the results differ.
#[track_caller]
pub fn compare<T: PartialEq + Debug>(
    operations: usize,
    mut ours: impl FnMut() -> (f64, T),
    mut theirs: impl FnMut() -> (f64, T),
) -> Figures {
    let (mut our_times, mut their_times) = (Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        let ((our_time, our_result), (their_time, their_result)) = (ours(), theirs());
        assert_eq!(our_result, their_result, "our result differs from the peer's");
        our_times.push(our_time / operations as f64);
        their_times.push(their_time / operations as f64);
    }
    Figures::Seconds(median(our_times), median(their_times))
}

/// Returns the median of at least one number: the upper one if there are two.
pub fn median(numbers: impl IntoIterator<Item = f64>) -> f64 {
    let mut numbers = Vec::from_iter(numbers);
    numbers.sort_by(f64::total_cmp);
    numbers[numbers.len() / 2]
}
