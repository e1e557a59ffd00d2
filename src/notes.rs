//! Lets a user's code leave notes, which only the report of a failure shows.
//!
//! [`note!`](crate::note!) normally does nothing. Once a run has failed, [`collect`] replays it with a thread-local log
//! in place, and the macro appends to that log.

use std::cell::RefCell;
use std::fmt;

use kvs_process::store::Names;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_search::explore::Counterexample;
use kvs_sim::Runner;
use kvs_sim::world::Observer;

/// Like `println!`, but the line only appears in the report of a [`Failure`](crate::Failure), prefixed with the name of
/// the server that wrote it.
///
/// A hunt executes your code in hundreds of runs, and in thousands more while it shrinks a failing one. `println!`
/// would print in all of them. With `note!`, you see only the lines of the failing run, and only once.
///
/// ```
/// # use kvs_zoo::prelude::*;
/// # let term = 3;
/// # let votes = 2;
/// note!("I have {votes} votes in term {term}");
/// ```
#[macro_export]
macro_rules! note {
    ($($argument:tt)+) => {
        $crate::write_note(::std::format_args!($($argument)+))
    };
}

thread_local! {
    /// The log that `note!` appends to. `None` unless this thread is replaying a run to collect its notes.
    static NOTES: RefCell<Option<NoteLog>> = const { RefCell::new(None) };
}

#[derive(Default)]
struct NoteLog {
    /// The name of the node that is taking a step.
    author: String,
    lines: Vec<String>,
}

/// The implementation of [`note!`](crate::note!).
#[doc(hidden)]
pub fn write_note(text: fmt::Arguments<'_>) {
    // Take the log instead of borrowing it: formatting `text` runs the user's code, which may write a note itself.
    if let Some(mut notes) = NOTES.take() {
        notes.lines.push(format!("{}: {text}", notes.author));
        NOTES.set(Some(notes));
    }
}

/// Replays a run up to its failure, and returns its notes in order.
pub(crate) fn collect(counterexample: &Counterexample) -> Vec<String> {
    // The run may have failed because it never ends, so the replay needs a limit.
    const EVENTS_MAX: u64 = 50_000;

    NOTES.set(Some(NoteLog::default()));
    let mut tracker = AuthorTracker(Names::new(&counterexample.recording.config));
    let mut runner = Runner::new(counterexample.recording.clone(), &mut tracker);
    while runner.world().events() < EVENTS_MAX && runner.has_step_by(counterexample.at) {
        runner.step(&mut tracker);
    }
    NOTES.take().unwrap_or_default().lines
}

/// Keeps [`NoteLog::author`] set to the node that is about to take a step.
struct AuthorTracker(Names);

impl Observer for AuthorTracker {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        NOTES.with_borrow_mut(|notes| {
            if let Some(notes) = notes {
                self.0.name(event.node()).clone_into(&mut notes.author);
            }
        });
    }
}
