//! The part of the [`TypeChecker`] that checks a single function on behalf of the editor, to find completions or quick
//! fixes.
//!
//! Both come out of an ordinary check that runs in a special [`CheckMode`]. For completions, the parser puts the
//! placeholder name [`CURSOR`] at the cursor. Looking it up fails, and the checker then lists the names that would have
//! been valid. For quick fixes, the code that reports an error also records its guesses at what was meant.

use alloc::vec::Vec;

use super::TypeChecker;
use super::items::ItemRef;
use super::lookup::Namespace;
use super::lowering::Signature;
use crate::error::{Error, Result, SourcePosition};
use crate::suggestion::{Completion, QuickFix};
use crate::syntax::{self, CURSOR, File};

/// How much of the checker's work budget is used up by each error that it ignores during completion. At this rate, the
/// checker gives up on a function after at most 100 errors.
const ERROR_WORK: u32 = 5_000;

/// The output that the type checker should produce.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum CheckMode {
    /// A program to run.
    #[default]
    Run,
    /// Quick fixes for the first error.
    SuggestFixes,
    /// Completions at the cursor. Errors are ignored, because the code is unfinished.
    Complete,
}

/// The result of checking one function for the editor.
#[derive(Default)]
pub(crate) struct EditorAnalysis {
    /// The error that ended the check, if any.
    pub(crate) error: Option<Error>,
    /// Unverified guesses at how to fix the error, the most likely first.
    pub(crate) fixes: Vec<QuickFix>,
    pub(crate) completions: Vec<Completion>,
}

impl<'a> TypeChecker<'a> {
    /// Checks the function of `file` that has this index. `others` are the files that `file` depends on.
    ///
    /// Returns `None` if a type definition, an `impl` or the function's signature has an error, or if the check takes
    /// too much work.
    pub(crate) fn analyze(
        others: &'a [File],
        file: &'a File,
        function: usize,
        mode: CheckMode,
    ) -> Option<EditorAnalysis> {
        let files: Vec<_> = others.iter().chain([file]).collect();
        let mut checker = Self::new(&files).ok()?;
        checker.mode = mode;
        checker.analyze_function(file.functions.get(function)?)
    }

    fn analyze_function(mut self, syntax: &'a syntax::Function) -> Option<EditorAnalysis> {
        self.types.reset_budget_for_editor();
        let instance = self.fresh_instance(
            ItemRef {
                syntax,
                is_library: false,
            },
            syntax.at,
        );
        let Signature { parameters, result } = self.begin_function(instance).ok()?;
        let body = self.check_body(&syntax.parameters, &parameters, syntax.body.as_ref()?, &result);
        let error = body.and_then(|_| self.solve_remaining()).err();
        if self.types.is_exhausted() {
            return None;
        }
        Some(EditorAnalysis { error, ..self.analysis })
    }

    pub(super) fn is_completing(&self) -> bool {
        self.mode == CheckMode::Complete
    }

    /// Returns `result`, except that an error becomes `Ok(substitute)` while the checker is looking for completions.
    /// That lets the check continue to the cursor.
    pub(super) fn recover<T>(&self, result: Result<T>, substitute: T) -> Result<T> {
        if result.is_ok() || !self.is_completing() || self.types.is_exhausted() {
            return result;
        }
        self.types.charge(ERROR_WORK);
        Ok(substitute)
    }

    /// Records a possible fix for the error that is about to be reported.
    pub(super) fn suggest(&mut self, fix: QuickFix) {
        if self.mode == CheckMode::SuggestFixes {
            self.analysis.fixes.push(fix);
        }
    }

    /// Handles a name that wasn't found. If `name` is the placeholder for the editor's cursor, lists the completions.
    /// If it may be a typo, suggests fixes.
    pub(super) fn note_unknown_name(&mut self, name: &str, at: SourcePosition, namespace: Namespace<'_, 'a>) {
        match self.mode {
            CheckMode::Complete if name == CURSOR => self.analysis.completions = self.completions(namespace),
            // A one-letter name is a single edit away from every other letter, so suggestions would be noise.
            CheckMode::SuggestFixes if name.len() > 1 => self.suggest_name(name, at, namespace),
            _ => {}
        }
    }
}
