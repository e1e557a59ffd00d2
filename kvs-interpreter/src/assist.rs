//! Help for a reader who types: completions, and the fix for a slip.
//!
//! Both check only the function at the cursor or the error. The checker guesses fixes from names and types. A guess
//! becomes advice only if the text gets past the error with it. Otherwise a likely one is put as a question.

use alloc::string::String;
use alloc::vec::Vec;

use crate::check::{CheckMode, EditorAnalysis, TypeChecker};
use crate::error::{Error, Position, Span};
use crate::suggestion::Completion;
use crate::syntax::{File, Origin, after};

/// The most guesses that are tried for one error.
const GUESSES_MAX: usize = 4;
/// Advice shortens longer code to `…`.
const QUOTE_MAX: usize = 50;

/// Returns the names that can begin at a byte of the text. `files` are the library and the store's other files.
pub(crate) fn complete(files: &[File], text: &str, offset: usize) -> Option<Vec<Completion>> {
    let (before, rest) = text.split_at_checked(offset)?;
    let file = File::parse_around_cursor(before, rest)?;
    let function = file.function_at(after(Position::START, before))?;
    Some(TypeChecker::analyze(files, &file, function, CheckMode::Complete)?.completions)
}

/// Returns an error of the text with a place in it, and with its fix if a small change mends it.
pub(crate) fn with_advice(files: &[File], text: &str, mut error: Error) -> Error {
    let further = core::mem::take(&mut error.further);
    error.message += &advice(files, text, &error).unwrap_or_default();
    error.further = further.into_iter().map(|error| with_advice(files, text, error)).collect();
    error.or_at(Position::START)
}

/// Returns the words to add to an error of the text, if a small change mends it.
fn advice(files: &[File], text: &str, error: &Error) -> Option<String> {
    let file = File::parse(text, Origin::Reader).ok()?;
    let function = file.function_at(error.position())?;
    let analysis = TypeChecker::analyze(files, &file, function, CheckMode::Advise)?;
    if analysis.error.as_ref() != Some(error) {
        return None;
    }
    let proven = analysis.fixes.iter().take(GUESSES_MAX).find_map(|fix| {
        let ([before, _, rest], [_, kept, _]) = (split(text, fix.replaced)?, split(text, fix.kept)?);
        let new = fix.template.replace('…', kept);
        let changed = [before, &new, rest].concat();
        let next =
            TypeChecker::analyze(files, &File::parse(&changed, Origin::Reader).ok()?, function, CheckMode::Advise)?;
        let untouched = rest.len().min(text.len() - offset(text, error.position())?);
        let is_short = kept.len() <= QUOTE_MAX && !kept.contains('\n');
        gets_past(&next, after(Position::START, changed.get(..changed.len() - untouched)?))
            .then(|| fix.advice.replace('…', if is_short { &new } else { &fix.template }))
    });
    proven.or_else(|| {
        let fix = analysis.fixes.iter().find(|fix| fix.is_likely)?;
        let [_, kept, _] = split(text, fix.kept)?;
        Some(format!("; did you mean `{}`?", fix.template.replace('…', kept)))
    })
}

/// Whether a check has got past a place. An error later in the same line must look like a slip of its own.
fn gets_past(EditorAnalysis { error, fixes, .. }: &EditorAnalysis, at: Position) -> bool {
    error.as_ref().is_none_or(|next| next.line > at.line || (next.position() > at && !fixes.is_empty()))
}

/// Returns the text before, in and after a span. None for the empty span of code that a macro has made.
fn split(text: &str, span: Span) -> Option<[&str; 3]> {
    let (start, end) = (offset(text, span.start)?, offset(text, span.end)?);
    (start < end).then(|| [&text[..start], &text[start..end], &text[end..]])
}

fn offset(text: &str, Position { line, column }: Position) -> Option<usize> {
    let start: usize = text.split_inclusive('\n').take(line.checked_sub(1)? as usize).map(str::len).sum();
    Some(start + text[start..].char_indices().nth(column as usize - 1)?.0)
}
