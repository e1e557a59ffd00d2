//! The calls that are passed to a model, each with its key. The key can come from a field or from the value.

use alloc::string::String;
use alloc::vec::Vec;
use core::str::FromStr;

use super::error::{Error, short};
use super::event::{Datum, Function, shown};
use super::history::{DatumId, End, ForeignHistory, ForeignOperation};
use super::model::ModelName;

/// Where a history contains its keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeySource {
    /// In the values, which are `[key value]`, as written by Jepsen's independent generator and Maelstrom's `lin-kv`.
    InValues,
    /// In a field of their own, or there are no keys.
    Apart,
}

impl KeySource {
    const ALL: [Self; 2] = [Self::InValues, Self::Apart];

    fn name(self) -> &'static str {
        match self {
            Self::InValues => "in-values",
            Self::Apart => "apart",
        }
    }
}

impl FromStr for KeySource {
    type Err = String;

    fn from_str(word: &str) -> Result<Self, String> {
        let names = Self::ALL.map(Self::name);
        let found = Self::ALL.into_iter().find(|keys| keys.name() == word);
        found.ok_or_else(|| format!("expected {}, not `{}`", names.join(" or "), short(word)))
    }
}

/// Where one call seems to have its key.
enum Hint {
    InValues,
    Apart,
    /// Both are possible. The verdict may depend on it if the operation is a read (`asks`).
    Either {
        asks: bool,
    },
}

fn hint(model: ModelName, function: Function, argument: &Datum) -> Option<Hint> {
    if !function.has_key() || (model, function) == (ModelName::Set, Function::Add) {
        return None;
    }
    let has_two_arguments = function == Function::Cas || (model, function) == (ModelName::Versioned, Function::Put);
    // Three parts are a mistake, but one of them must be a key.
    if has_two_arguments && matches!(argument, Datum::List(parts) if parts.len() == 3) {
        return Some(Hint::InValues);
    }
    let pair = argument.pair().filter(|[key, _]| matches!(key, Datum::Int(_) | Datum::Text(_) | Datum::Other(_)));
    let Some([_, value]) = pair else { return Some(Hint::Apart) };
    Some(match value {
        _ if has_two_arguments && value.pair().is_some() => Hint::InValues,
        _ if has_two_arguments => Hint::Apart,
        Datum::Nil if function.asks() => Hint::InValues,
        _ => Hint::Either { asks: function.asks() },
    })
}

impl KeySource {
    /// Detects from the calls where the keys are. The docs of [`foreign`](super) describe the rule.
    pub(super) fn of(history: &ForeignHistory, model: ModelName) -> Result<Self, Error> {
        if history.operations().iter().any(|operation| operation.key.is_some()) {
            return Ok(Self::Apart);
        }
        let (mut in_values, mut apart, mut either) = (None, None, None);
        for operation in history.operations() {
            match hint(model, operation.function, history.datum(operation.argument)) {
                Some(Hint::InValues) => in_values = in_values.or(Some(operation.called)),
                Some(Hint::Apart) => apart = apart.or(Some(operation.called)),
                Some(Hint::Either { asks: true }) => either = either.or(Some(operation.called)),
                Some(Hint::Either { asks: false }) | None => {}
            }
        }
        match (in_values, apart, either) {
            (Some(one), Some(other), _) => {
                Err(Error::new(other, format!("line {one} has a [key value], but this one does not: give it a key")))
            }
            (None, None, Some(line)) => {
                Err(Error::new(line, "this value can be a pair or [key value]: call reads with nil or [key nil]"))
            }
            (None, Some(_), _) => Ok(Self::Apart),
            (None, None, None) if model == ModelName::Set => Ok(Self::Apart),
            (_, None, _) => Ok(Self::InValues),
        }
    }

    /// Completes the error of [`of`](Self::of) with the settings under which `read` accepts the history. If it accepts
    /// none, returns the mistake that `read` finds in a history with keys.
    pub(super) fn advise(mut error: Error, read: impl Fn(Self) -> Result<(), Error>) -> Error {
        let results = Self::ALL.map(read);
        let helps = Self::ALL.into_iter().zip(&results).filter(|(_, result)| result.is_ok());
        let names: Vec<&str> = helps.map(|(keys, _)| keys.name()).collect();
        if let [Err(mistake), Err(_)] = results {
            return mistake;
        }
        error.cause += &format!(", or set the option `keys` to {}", names.join(" or "));
        error
    }
}

/// Fails if only some operations have a field `key`. The others would count as operations on one more key.
pub(super) fn check_keys(history: &ForeignHistory) -> Result<(), Error> {
    let mut about_keys = history.operations().iter().filter(|operation| operation.function.has_key());
    let with = history.operations().iter().find(|operation| operation.key.is_some());
    match (with, about_keys.find(|operation| operation.key.is_none())) {
        (Some(with), Some(without)) => {
            let name = without.function.name();
            let cause = format!("`{name}` needs a `key`, since the operation in line {} has one", with.called);
            Err(Error::new(without.called, cause))
        }
        _ => Ok(()),
    }
}

/// An operation as a model sees it.
pub(super) struct ModelCall<'a> {
    pub(super) history: &'a ForeignHistory,
    pub(super) operation: &'a ForeignOperation,
    pub(super) key: Option<DatumId>,
    pub(super) argument: DatumId,
    /// The return value, if the operation is known to have happened.
    pub(super) answered: Option<DatumId>,
}

impl<'a> ModelCall<'a> {
    pub(super) fn new(
        history: &'a ForeignHistory,
        operation: &'a ForeignOperation,
        keys: KeySource,
    ) -> Result<Self, Error> {
        let answered = if operation.end == End::Done { operation.answered } else { None };
        let call = Self { history, operation, key: operation.key, argument: operation.argument, answered };
        if keys == KeySource::Apart || !operation.function.has_key() {
            return Ok(call);
        }
        let part = |datum: &Datum| history.find(datum).unwrap_or(history.data());
        let shape = match operation.function {
            Function::Cas => "[key [from to]]",
            function if function.asks() => "[key nil]",
            _ => "[key value]",
        };
        let Some([key, value]) = call.argument().pair() else {
            return Err(call.argument_error(call.expected(shape, call.argument())));
        };
        if operation.function == Function::Cas && value.pair().is_none() {
            return Err(call.argument_error(call.expected(shape, call.argument())));
        }
        let answered = match call.answer() {
            None => None,
            Some((id, answer)) => match answer.pair() {
                Some([same, value]) if same == key => Some(part(value)),
                // A read may return `nil`, and a write an acknowledgment.
                _ if *answer == Datum::Nil || (!operation.function.asks() && call.is_acknowledged()) => Some(id),
                _ => {
                    let answer = shown(answer);
                    return Err(call.answer_error(format!("expected [{key} value], not {answer}")));
                }
            },
        };
        Ok(Self { key: Some(part(key)), argument: part(value), answered, ..call })
    }

    pub(super) fn argument(&self) -> &'a Datum {
        self.history.datum(self.argument)
    }

    /// Returns the return value, if the operation is known to have happened.
    pub(super) fn answer(&self) -> Option<(DatumId, &'a Datum)> {
        self.answered.map(|id| (id, self.history.datum(id)))
    }

    /// Whether the operation returned just an acknowledgment.
    fn is_acknowledged(&self) -> bool {
        self.answer().is_none_or(|(id, answer)| {
            let is_ok = |word: &str| word.eq_ignore_ascii_case("ok");
            id == self.argument || matches!(answer, Datum::Nil | Datum::Bool(true)) || answer.word().is_some_and(is_ok)
        })
    }

    /// Fails if a write returns another value than its argument, since either may have been written.
    pub(super) fn expect_acknowledgment(&self) -> Result<(), Error> {
        if self.is_acknowledged() {
            return Ok(());
        }
        let name = self.operation.function.name();
        let answer = self.answer().map_or(String::new(), |(_, answer)| shown(answer));
        Err(self.answer_error(format!("`{name}` must return ok or its argument, not {answer}")))
    }

    pub(super) fn argument_error(&self, cause: String) -> Error {
        Error::new(self.operation.called, cause)
    }

    pub(super) fn answer_error(&self, cause: String) -> Error {
        Error::new(self.operation.returned.unwrap_or(self.operation.called), cause)
    }

    /// Describes a value that has the wrong shape.
    pub(super) fn expected(&self, shape: &str, found: &Datum) -> String {
        self.operation.function.expected(shape, found)
    }
}
