//! Explains in one sentence how a step of the reader's code differs from the same step of the reference code.
//!
//! For example: "With your code, Lima *sends nothing*. With the book's, it *sends `Vote` to Tokyo*." Two steps can
//! differ in many ways, so the caller chooses the [`Aspect`] to describe. `values` has the helpers that locate and
//! format a difference inside two large values.

mod disk;
mod messages;
mod state;
mod values;

use alloc::string::String;
use core::ops::Index;

use kvs_process::message::Timer;
use kvs_process::store::Names;
use serde::{Deserialize, Serialize};

use super::effects::{Aspect, StepEffects};
use super::execution::Execution;
use super::payload::InterpretedPayload;
use crate::view::{Printer, View, format_duration};

/// The preferred width of a value within a sentence, in characters.
const WIDTH: usize = 44;

/// How a step of the reader's code differs from the reference, as two phrases that complete "With your code, Lima
/// {own}. With the book's, it {reference}."
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Difference {
    /// What the reader's code does. Code within the phrase is in backticks.
    pub own: String,
    /// What the reference does. The phrase may refer back to `own`, as in "keeps it", and never equals `own`.
    pub reference: String,
}

impl Difference {
    fn from_fn(phrase: &mut dyn FnMut(CodeSide) -> String) -> Self {
        Self {
            own: phrase(CodeSide::Own),
            reference: phrase(CodeSide::Reference),
        }
    }
}

/// Describes the first of `aspects` in which two executions differ.
pub(super) fn describe(
    own: &Execution,
    reference: &Execution,
    aspects: &[Aspect],
    names: &Names,
) -> Option<Difference> {
    let before = View::new(&own.before, &own.code.state.layout);
    let mut printer = Printer::new(names);
    let effects = &match (own.effects(&mut printer.fuel), reference.effects(&mut printer.fuel)) {
        (Some(own), Some(reference)) => Sides { own, reference },
        _ => return Some(describe_trap(own, reference)),
    };

    let mut differ = Differ {
        effects,
        names,
        printer,
    };
    let mut difference = aspects.iter().find_map(|&aspect| match aspect {
        Aspect::Replies => differ.diff_messages(aspect),
        // Gossip carries the state, so a tombstone is missing from it because the server has dropped it.
        Aspect::Messages => differ.diff_tombstones(before).or_else(|| differ.diff_messages(aspect)),
        // A server that refuses a request leaves many fields alone, and none of them is the reason.
        Aspect::State if differ.refuses_wrongly() => differ.diff_messages(Aspect::Replies),
        Aspect::State => differ.diff_tombstones(before).or_else(|| differ.diff_state(before)),
        Aspect::Disk => differ.diff_saved().or_else(|| differ.diff_writes()),
        Aspect::Timers => differ.diff_timers(),
    })?;
    // The two phrases can come out identical, because they abbreviate values and may cut off the part that differs.
    if difference.own == difference.reference {
        difference.reference = "does the same with different data".into();
    }
    Some(difference)
}

/// Describes two executions of which at least one stopped with a run-time error.
fn describe_trap(own: &Execution, reference: &Execution) -> Difference {
    let own = match &own.after {
        Ok(_) => "continues".into(),
        Err(trap) => format!("stops in line {}", trap.error.line),
    };
    let reference = if reference.after.is_ok() {
        "continues"
    } else {
        "can't take this step"
    };
    Difference {
        own,
        reference: reference.into(),
    }
}

/// Compares the effects of two steps. Each `diff_…` method returns `None` if it finds no difference to describe.
struct Differ<'a> {
    effects: &'a Sides<StepEffects<'a>>,
    names: &'a Names,
    printer: Printer<'a>,
}

impl Differ<'_> {
    fn diff_timers(&mut self) -> Option<Difference> {
        let Sides { own, reference } = self.effects;
        let fuel = &mut self.printer.fuel;
        let (timer, code) = match own.unmatched_timer(reference, fuel) {
            Some(timer) => (timer, own.code),
            None => (reference.unmatched_timer(own, fuel)?, reference.code),
        };
        let calls = self.effects.map(|effects| effects.call_for(timer, fuel));

        let timer = InterpretedPayload::timer(code, timer.value, fuel).ok()?;
        let name = format!("its `{}` timer", timer.label(Timer::label).kind);
        Some(Difference::from_fn(&mut |side| {
            let name = side.name_or_pronoun(&name);
            let other_sets_it = calls[side.other()].is_some_and(|call| call.delay.is_some());
            let Some(call) = calls[side] else {
                return if other_sets_it {
                    format!("doesn't set {name}")
                } else {
                    format!("doesn't cancel {name}")
                };
            };
            match call.delay {
                Some(delay) if other_sets_it => format!("sets {name} to {}", format_duration(delay)),
                Some(_) => format!("sets {name}"),
                None => format!("cancels {name}"),
            }
        }))
    }
}

/// A side of the comparison: the reader's own code, or the reference.
#[derive(Clone, Copy, PartialEq, Eq)]
enum CodeSide {
    Own,
    Reference,
}

impl CodeSide {
    fn other(self) -> Self {
        match self {
            Self::Own => Self::Reference,
            Self::Reference => Self::Own,
        }
    }

    /// Returns `name` for the reader's side and "it" for the reference, whose phrase comes second and needn't repeat
    /// the name.
    fn name_or_pronoun(self, name: &str) -> &str {
        match self {
            Self::Own => name,
            Self::Reference => "it",
        }
    }
}

/// A pair of values: one for the reader's code, and one for the reference code that it is compared with.
#[derive(Clone, Copy)]
struct Sides<T> {
    own: T,
    reference: T,
}

impl<T> Sides<T> {
    fn map<'a, U>(&'a self, mut f: impl FnMut(&'a T) -> U) -> Sides<U> {
        Sides {
            own: f(&self.own),
            reference: f(&self.reference),
        }
    }
}

impl<T> Index<CodeSide> for Sides<T> {
    type Output = T;

    fn index(&self, side: CodeSide) -> &T {
        match side {
            CodeSide::Own => &self.own,
            CodeSide::Reference => &self.reference,
        }
    }
}
