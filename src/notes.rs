//! Lets a user's code leave notes, which only the report of a failure shows.

use std::cell::RefCell;
use std::fmt;

use kvs_process::store::Names;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::Runner;
use kvs_sim::explore::Counterexample;
use kvs_sim::world::Observer;

/// Like `println!`, but only the [`Failure`](crate::Failure) shows the line, with the name of its server.
///
/// A hunt runs your code in hundreds of runs, and in thousands more while it shrinks one. `println!` prints them all.
/// The report has only the notes of the run that it tells, each once.
///
/// ```
/// # use kvs_zoo::prelude::*;
/// # let (term, votes) = (3, 2);
/// note!("I have {votes} votes in term {term}");
/// ```
#[macro_export]
macro_rules! note {
    ($($argument:tt)+) => {
        $crate::write_note(::std::format_args!($($argument)+))
    };
}

thread_local! {
    /// None unless this thread is replaying a run for its notes.
    static NOTES: RefCell<Option<Notes>> = const { RefCell::new(None) };
}

#[derive(Default)]
struct Notes {
    /// The name of the node that is taking a step.
    author: String,
    lines: Vec<String>,
}

#[doc(hidden)]
pub fn write_note(text: fmt::Arguments<'_>) {
    // Not borrowed, because formatting calls a user's code again.
    if let Some(mut notes) = NOTES.take() {
        notes.lines.push(format!("{}: {text}", notes.author));
        NOTES.set(Some(notes));
    }
}

/// Replays a run up to its failure, and returns its notes in order.
pub(crate) fn of(counterexample: &Counterexample) -> Vec<String> {
    // A run that has failed because it never ends must not hang here.
    const EVENTS_MAX: u64 = 50_000;
    NOTES.set(Some(Notes::default()));
    let mut authors = Authors(Names::new(&counterexample.recording.config));
    let mut runner = Runner::new(counterexample.recording.clone(), &mut authors);
    while runner.world().events() < EVENTS_MAX && runner.has_step_by(counterexample.at) {
        runner.step(&mut authors);
    }
    NOTES.take().unwrap_or_default().lines
}

/// Follows which node takes the next step.
struct Authors(Names);

impl Observer for Authors {
    fn saw(&mut self, _now: Time, event: WorldEvent<'_>) {
        NOTES.with_borrow_mut(|notes| {
            if let Some(notes) = notes {
                self.0.name(event.node()).clone_into(&mut notes.author);
            }
        });
    }
}
