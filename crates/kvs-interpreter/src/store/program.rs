//! Type-checked source code, together with the settings for running it.
//!
//! A [`Program`] can be compared with a *reference*, usually the book's solution. Servers then run both versions of a
//! step to find where the reader's code first behaves differently. Changing a setting returns a cheap copy, so the code
//! is type-checked only once.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;
use core::ops::Range;
use core::sync::atomic::{AtomicU32, AtomicU64, Ordering};

use super::code::StoreCode;
use super::effects::Aspect;
use super::execution::StepId;
use super::source::Listing;
use crate::error::Result;
use crate::program::OwnLines;

/// The work that the simulator itself does for each step, in units of fuel.
const STEP_OVERHEAD: usize = 500;

/// A type-checked version of a [`Listing`]. Clones share the code and the counters.
#[derive(Clone)]
pub struct Program {
    pub(super) code: Arc<StoreCode>,
    pub(super) reference: Option<ReferenceCode>,
    pub(super) fails_at_difference: bool,
    pub(super) records_steps: bool,
    /// The arguments of [`Self::corrected`].
    corrected_steps: Vec<(StepId, Vec<Aspect>)>,
    corrected_elsewhere: Vec<Aspect>,
    compared_steps: Arc<AtomicU32>,
    work: Arc<AtomicU64>,
}

/// The correct code that a program is compared with.
#[derive(Clone, PartialEq)]
pub(super) struct ReferenceCode {
    pub(super) code: Arc<StoreCode>,
    /// Whether the program and the reference can use each other's states, messages and timers without conversion.
    pub(super) has_same_types: bool,
}

impl Program {
    /// Type-checks `text`, an edited version of the listing.
    ///
    /// `own_lines` are the lines that the reader has written, counted from 1. Each step of a server records whether it
    /// ran any of them. The lines needn't contain code: a blank line or a comment counts as run when execution passes
    /// its position.
    ///
    /// # Errors
    ///
    /// Returns the first syntax or type error, or the first construct that the interpreter doesn't cover.
    pub fn new(listing: &'static Listing, text: &str, own_lines: &[Range<u32>]) -> Result<Self> {
        Ok(Self {
            code: StoreCode::new(listing, text, OwnLines(own_lines.into()))?.into(),
            reference: None,
            fails_at_difference: false,
            records_steps: false,
            corrected_steps: Vec::new(),
            corrected_elsewhere: Vec::new(),
            compared_steps: Arc::default(),
            work: Arc::default(),
        })
    }

    /// Returns a program that compares its steps with those of `reference`.
    ///
    /// Whenever the reader's lines run, the reference repeats the step from the same state and event, without affecting
    /// the simulation. If the reader has written lines outside of function bodies, every step is compared.
    #[must_use]
    pub fn compared_with(&self, reference: &Self) -> Self {
        let has_same_types = self.code.has_same_types(&reference.code);
        Self {
            reference: Some(ReferenceCode {
                code: reference.code.clone(),
                has_same_types,
            }),
            ..self.clone()
        }
    }

    /// Returns a program that violates [`DIFFERENCE`](super::DIFFERENCE) as soon as a step differs from the reference.
    #[must_use]
    pub fn failing_at_difference(&self) -> Self {
        Self {
            fails_at_difference: true,
            ..self.clone()
        }
    }

    /// Returns a program that takes some of its effects from the reference. In the `listed` steps, the given aspects
    /// are corrected, and in all other steps those of `elsewhere`.
    ///
    /// Returns `None` unless the program has a reference with the same state, message and timer types.
    pub fn corrected(&self, listed: Vec<(StepId, Vec<Aspect>)>, elsewhere: &[Aspect]) -> Option<Self> {
        self.reference.as_ref()?.has_same_types.then(|| Self {
            corrected_steps: listed,
            corrected_elsewhere: elsewhere.into(),
            ..self.clone()
        })
    }

    /// Returns a program whose servers keep a record of their [last step](super::last_step).
    #[must_use]
    pub fn recording_steps(&self) -> Self {
        Self {
            records_steps: true,
            ..self.clone()
        }
    }

    /// Returns the number of steps that this program and all its copies have compared so far.
    pub fn compared_steps(&self) -> u32 {
        self.compared_steps.load(Ordering::Relaxed)
    }

    /// Returns the work that this program and all its copies have done so far.
    ///
    /// Work is counted in interpreter operations. It grows with the running time, but is the same on every machine.
    pub fn work(&self) -> u64 {
        self.work.load(Ordering::Relaxed)
    }

    pub(super) fn count_step(&self, fuel_burned: usize) {
        let work = (fuel_burned + STEP_OVERHEAD) as u64;
        self.work.fetch_add(work, Ordering::Relaxed);
    }

    pub(super) fn count_comparison(&self) {
        self.compared_steps.fetch_add(1, Ordering::Relaxed);
    }

    /// Returns the aspects of `step` that come from the reference. See [`Self::corrected`].
    pub(super) fn correction(&self, step: StepId) -> &[Aspect] {
        match self.corrected_steps.iter().find(|(listed, _)| *listed == step) {
            Some((_, aspects)) => aspects,
            None => &self.corrected_elsewhere,
        }
    }
}

impl PartialEq for Program {
    fn eq(&self, other: &Self) -> bool {
        self.code == other.code
            && self.reference == other.reference
            && self.fails_at_difference == other.fails_at_difference
            && self.records_steps == other.records_steps
            && self.corrected_steps == other.corrected_steps
            && self.corrected_elsewhere == other.corrected_elsewhere
    }
}

impl fmt::Debug for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Program")
            .field("listing", &self.code.listing.path)
            .finish_non_exhaustive()
    }
}
