//! A reader's checked text, and the ways in which servers can run it.

use alloc::sync::Arc;
use core::fmt;
use core::ops::Range;
use core::sync::atomic::{AtomicU32, Ordering};

use kvs_process::store::{AnyProtocol, ClusterConfig};

use super::Editable;
use super::record::StepId;
use super::text::{Code, Listing};
use crate::error::Result;
use crate::program::OwnLines;

/// A checked text of a [`Listing`]. Its clones share the code.
#[derive(Clone)]
pub struct Program {
    pub(super) code: Arc<Code>,
    pub(super) reference: Option<Reference>,
    pub(super) fails_at_difference: bool,
    pub(super) records_steps: bool,
    corrected_step: Option<StepId>,
    compared_steps: Arc<AtomicU32>,
    work: Arc<AtomicU32>,
}

/// The text with which a program is compared.
#[derive(Clone, PartialEq)]
pub(super) struct Reference {
    pub(super) code: Arc<Code>,
    /// Whether the two texts can use each other's states, messages and timers as they are.
    pub(super) has_same_types: bool,
}

impl Program {
    /// Checks a text. `own_lines` are the lines that the reader has written, from 1. They may be blank, or comments:
    /// they run when control reaches their place in a block.
    ///
    /// # Errors
    ///
    /// Returns the first mistake, or the first part that the interpreter doesn't cover.
    pub fn new(listing: &'static Listing, text: &str, own_lines: &[Range<u32>]) -> Result<Self> {
        Ok(Self {
            code: Code::new(listing, text, OwnLines(own_lines.into()))?.into(),
            reference: None,
            fails_at_difference: false,
            records_steps: false,
            corrected_step: None,
            compared_steps: Arc::default(),
            work: Arc::default(),
        })
    }

    /// Lets the `reference` take each step in which own lines run, too, and compares the two. It starts from the same
    /// state and event, and has no effect on the run. With own lines outside of functions, it takes all steps.
    #[must_use]
    pub fn compared_with(&self, reference: &Self) -> Self {
        let has_same_types = self.code.has_types_of(&reference.code);
        Self { reference: Some(Reference { code: reference.code.clone(), has_same_types }), ..self.clone() }
    }

    /// Lets a step that differs from that of the reference violate [`DIFFERENCE`](super::DIFFERENCE).
    #[must_use]
    pub fn failing_at_difference(&self) -> Self {
        Self { fails_at_difference: true, ..self.clone() }
    }

    /// Lets the reference take this one step in place of the text. Has no effect if their types differ.
    #[must_use]
    pub fn corrected_at(&self, step: StepId) -> Self {
        Self { corrected_step: Some(step), ..self.clone() }
    }

    /// Lets each server keep a record of its [last step](super::last_step).
    #[must_use]
    pub fn recording_steps(&self) -> Self {
        Self { records_steps: true, ..self.clone() }
    }

    /// Returns the number of steps compared so far by all programs that come from the same [`new`](Self::new).
    pub fn compared_steps(&self) -> u32 {
        self.compared_steps.load(Ordering::Relaxed)
    }

    /// Returns the work of those programs since the last call, in operations. It grows with the time that their runs
    /// take, but is the same on each machine.
    pub fn take_work(&self) -> u32 {
        self.work.swap(0, Ordering::Relaxed)
    }

    /// Returns the store with servers that run this program. One that isn't [`editable`](super::editable) with the
    /// program's listing stays as it is.
    pub fn install(&self, store: &ClusterConfig) -> ClusterConfig {
        let mut store = store.clone();
        if let Some(editable) = store.protocol.downcast_ref::<Editable>()
            && core::ptr::eq(editable.listing, self.code.listing)
        {
            store.protocol = AnyProtocol::new(Editable { program: Some(self.clone()), ..editable.clone() });
        }
        store
    }

    pub(super) fn count_step(&self, operations: usize) {
        /// The simulator's share of a step.
        const OVERHEAD: usize = 500;
        self.work.fetch_add(u32::try_from(operations + OVERHEAD).unwrap_or(u32::MAX), Ordering::Relaxed);
    }

    pub(super) fn count_comparison(&self) {
        self.compared_steps.fetch_add(1, Ordering::Relaxed);
    }

    /// Returns the code of the reference, if that takes this step.
    pub(super) fn correction(&self, step: StepId) -> Option<&Arc<Code>> {
        let Reference { code, has_same_types } = self.reference.as_ref()?;
        (*has_same_types && self.corrected_step == Some(step)).then_some(code)
    }
}

impl PartialEq for Program {
    fn eq(&self, other: &Self) -> bool {
        let settings = |it: &Self| (it.fails_at_difference, it.records_steps, it.corrected_step);
        self.code == other.code && self.reference == other.reference && settings(self) == settings(other)
    }
}

impl fmt::Debug for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Program").field("listing", &self.code.listing.path).finish_non_exhaustive()
    }
}
