//! Judges histories of the models `kv` (strings with appends) and `counter`.
//!
//! Each of their operations touches a single key, so the keys can be searched independently. [`judge`] runs the search,
//! and [`TextTranslator`] and [`translate_counter`] turn calls into the operations of the two models.

use alloc::borrow::Cow;
use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;

use super::call::ModelCall;
use super::datum_table::DatumId;
use super::error::{Error, datum_excerpt};
use super::event::Function;
use super::found_texts::FoundTexts;
use super::history::{ForeignHistory, OperationEnd};
use super::keys::KeySource;
use crate::linearizable::{Linearizability, NotLinearizable};
use crate::model::{CounterOp, Model, ObservedText, TextFingerprint, TextOp};
use crate::{Budget, CheckProgress, Datum, Verdict};

/// The prefix that is added when a non-string value is converted to a string, so that the number 1 differs from `"1"`.
/// It is a Unicode noncharacter, which real strings are not expected to contain.
const NON_TEXT_PREFIX: char = '\u{10ffff}';

/// Checks whether the history is linearizable, one key at a time. `translate` turns a call into an operation of the
/// model, or returns None if the call can be ignored.
pub(super) fn judge<M: Model>(
    history: &ForeignHistory,
    keys: KeySource,
    model: M,
    budget: Budget,
    watch: &mut dyn FnMut(CheckProgress),
    mut translate: impl FnMut(&ModelCall<'_>) -> Result<Option<M::Op>, Error>,
) -> Result<Verdict<NotLinearizable>, Error> {
    let mut search = Linearizability::new(model);
    let mut key_numbers = BTreeMap::new();
    // The search leaves out some operations, so it numbers them differently. These lists convert in both directions.
    let mut to_history_index = Vec::new();
    let mut to_search_index = vec![None; history.operations().len()];

    for event in history.events() {
        let index = event.operation as usize;
        let operation = &history.operations()[index];
        if event.is_call {
            // A failed operation had no effect and is left out, but a missing key in it is still an error.
            let call = ModelCall::new(operation, keys, &history.datums)?;
            if operation.end == OperationEnd::Failed {
                continue;
            }
            let Some(op) = translate(&call)? else { continue };

            let next_key_number = u32::try_from(key_numbers.len()).unwrap_or(u32::MAX);
            let key_number = *key_numbers.entry(call.key).or_insert(next_key_number);
            to_search_index[index] = Some(search.call(key_number, op));
            to_history_index.push(event.operation);
        } else if let Some(search_index) = to_search_index[index] {
            match operation.end {
                OperationEnd::Done => search.returned_as_called(search_index),
                OperationEnd::Open if history.is_settled_at_return(operation) => search.returned_unknown(search_index),
                OperationEnd::Open | OperationEnd::Failed => {}
            }
        }
    }

    let verdict = search.judge_with_progress(budget, watch);
    Ok(verdict.map(|proof| proof.renumbered(|search_index| to_history_index[search_index as usize])))
}

/// Translates the calls of the model `kv`.
pub(super) struct TextTranslator<'a> {
    /// The strings that have been read. Reads of the same string share one copy.
    observed: BTreeMap<DatumId, ObservedText>,
    /// Whether the history has appends. If so, every written value must be a string.
    has_appends: bool,
    /// Only a history with unknown outcomes needs them.
    found: FoundTexts<'a>,
}

impl<'a> TextTranslator<'a> {
    pub(super) fn new(history: &'a ForeignHistory, keys: KeySource) -> Result<Self, Error> {
        let mut answers = Vec::new();
        let mut written = Vec::new();
        let mut has_unknown_append = false;
        if history.has_unknown_outcomes() {
            for operation in history.operations() {
                let call = ModelCall::new(operation, keys, &history.datums)?;
                if operation.function == Function::Get {
                    answers.extend(call.answer_datum().map(to_text));
                } else {
                    written.push(to_text(call.argument.datum));
                    has_unknown_append |= operation.function == Function::Append && operation.end == OperationEnd::Open;
                }
            }
        }
        if !has_unknown_append {
            written.clear();
        }

        let has_appends = history.has(Function::Append);
        Ok(Self {
            observed: BTreeMap::new(),
            has_appends,
            found: FoundTexts::new(answers, written, has_appends),
        })
    }

    /// Converts a call into a `TextOp`. Returns None for what explains no answer: a `get` without one, and a write with
    /// an unknown outcome that no client has read.
    pub(super) fn translate(&mut self, call: &ModelCall<'_>) -> Result<Option<TextOp>, Error> {
        if call.operation.function == Function::Get {
            let Some(answer) = call.answer else { return Ok(None) };
            let observed = self
                .observed
                .entry(answer.id)
                .or_insert_with(|| ObservedText::new(&to_text(answer.datum)));
            return Ok(Some(TextOp::Get(observed.clone())));
        }

        call.check_acknowledgment()?;
        let argument = call.argument.datum;
        if self.has_appends && !matches!(argument, Datum::Nil | Datum::Text(_)) {
            return Err(call.wrong_argument("a text, because the history has appends"));
        }

        let text = to_text(argument);
        let is_unread = || match call.operation.function {
            Function::Put => self.found.is_unread_put(&text),
            Function::Append => self.found.is_unread_append(&text),
            _ => false,
        };
        if call.operation.end == OperationEnd::Open && is_unread() {
            return Ok(None);
        }

        let text = TextFingerprint::new(&text);
        Ok(Some(match call.operation.function {
            Function::Append => TextOp::Append(text),
            Function::Delete => TextOp::Put(TextFingerprint::EMPTY),
            _ => TextOp::Put(text),
        }))
    }
}

/// Returns the string that stands for a value in the model `kv`.
fn to_text(datum: &Datum) -> Cow<'_, str> {
    match datum {
        Datum::Nil => Cow::Borrowed(""),
        Datum::Text(text) => Cow::Borrowed(text),
        other => Cow::Owned(format!("{NON_TEXT_PREFIX}{other}")),
    }
}

/// Translates a call of the model `counter`. Returns None for a read whose answer is missing or `nil`.
pub(super) fn translate_counter(call: &ModelCall<'_>) -> Result<Option<CounterOp>, Error> {
    if call.operation.function == Function::Add {
        let Datum::Int(amount) = call.argument.datum else {
            return Err(call.argument_error(not_an_integer(call.argument.datum)));
        };
        call.check_acknowledgment()?;
        return Ok(Some(CounterOp::Add(*amount, None)));
    }

    match call.answer_datum() {
        None | Some(Datum::Nil) => Ok(None),
        Some(Datum::Int(sum)) => Ok(Some(CounterOp::Read(*sum))),
        Some(other) => Err(call.answer_error(not_an_integer(other))),
    }
}

fn not_an_integer(found: &Datum) -> String {
    format!("a counter needs 64-bit integers, not {}", datum_excerpt(found))
}
