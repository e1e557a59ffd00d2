//! Judges stores of texts, and counters. Their operations are about one key each, so all keys are independent.

use alloc::borrow::Cow;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use super::call::{KeySource, ModelCall};
use super::error::Error;
use super::event::{Datum, Function, shown};
use super::history::{DatumId, End, ForeignHistory};
use crate::linearizable::{Linearizability, NotLinearizable};
use crate::model::{CounterOp, Model, TextOp, TextSeen, TextState};
use crate::{Budget, CheckProgress, Verdict};

/// Searches for an order of the operations on each key. `translate` returns None for an operation that says nothing
/// about the data.
pub(super) fn judge<M: Model>(
    history: &ForeignHistory,
    keys: KeySource,
    model: M,
    budget: Budget,
    watch: &mut dyn FnMut(CheckProgress),
    mut translate: impl FnMut(&ModelCall<'_>) -> Result<Option<M::Op>, Error>,
) -> Result<Verdict<NotLinearizable>, Error> {
    let mut search = Linearizability::new(model);
    let mut parts = BTreeMap::new();
    // The call behind each operation of the search, and the operation of the search for each call.
    let (mut calls, mut numbers) = (Vec::new(), Vec::with_capacity(history.operations().len()));
    for event in history.events() {
        let operation = &history.operations()[event.operation as usize];
        if event.is_call {
            let call = ModelCall::new(history, operation, keys)?;
            let op = if operation.end == End::Failed { None } else { translate(&call)? };
            numbers.push(op.map(|op| {
                let next = u32::try_from(parts.len()).unwrap_or(u32::MAX);
                calls.push(event.operation);
                search.call(*parts.entry(call.key).or_insert(next), op)
            }));
        } else if let Some(number) = numbers[event.operation as usize] {
            match operation.end {
                End::Done => search.returned_as_called(number),
                End::Open if history.is_closed(operation) => search.returned_unknown(number),
                End::Open | End::Failed => {}
            }
        }
    }
    Ok(search.judge_watched(budget, watch).map(|found| found.renumbered(|number| calls[number as usize])))
}

pub(super) struct Texts {
    /// Texts that were read, by number. Each text is stored only once.
    seen: BTreeMap<DatumId, TextSeen>,
    /// Whether the history has appends. Then every written value must be a text.
    has_appends: bool,
}

impl Texts {
    pub(super) fn new(has_appends: bool) -> Self {
        Self { seen: BTreeMap::new(), has_appends }
    }

    pub(super) fn translate(&mut self, call: &ModelCall<'_>) -> Result<Option<TextOp>, Error> {
        if call.operation.function == Function::Get {
            let seen = |(id, text)| self.seen.entry(id).or_insert_with(|| TextSeen::new(&text_of(text))).clone();
            return Ok(call.answer().map(seen).map(TextOp::Get));
        }
        call.expect_acknowledgment()?;
        let argument = call.argument();
        if self.has_appends && !matches!(argument, Datum::Nil | Datum::Text(_)) {
            return Err(call.argument_error(call.expected("a text, because the history has appends", argument)));
        }
        let text = TextState::new(&text_of(argument));
        Ok(Some(match call.operation.function {
            Function::Append => TextOp::Append(text),
            Function::Delete => TextOp::Put(TextState::EMPTY),
            _ => TextOp::Put(text),
        }))
    }
}

/// Returns a text, or any other value as it is written after a character that texts don't contain.
fn text_of(datum: &Datum) -> Cow<'_, str> {
    match datum {
        Datum::Nil => Cow::Borrowed(""),
        Datum::Text(text) => Cow::Borrowed(text),
        other => Cow::Owned(format!("\u{10ffff}{other}")),
    }
}

pub(super) fn counter(call: &ModelCall<'_>) -> Result<Option<CounterOp>, Error> {
    let whole = |datum: &Datum| match datum {
        Datum::Int(number) => Ok(*number),
        other => Err(format!("a counter needs 64-bit integers, not {}", shown(other))),
    };
    Ok(match (call.operation.function, call.answer()) {
        (Function::Add, _) => {
            let amount = whole(call.argument()).map_err(|cause| call.argument_error(cause))?;
            call.expect_acknowledgment()?;
            Some(CounterOp::Add(amount, None))
        }
        (_, None | Some((_, Datum::Nil))) => None,
        (_, Some((_, sum))) => Some(CounterOp::Read(whole(sum).map_err(|cause| call.answer_error(cause))?)),
    })
}
