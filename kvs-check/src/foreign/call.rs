//! The calls that are passed to a model, each with its key. The key can come from a field or from the value.

use alloc::string::String;
use core::str::FromStr;

use super::error::{Error, short};
use super::event::{Datum, Function, shown};
use super::history::{DatumId, End, ForeignHistory, ForeignOperation};

/// Where a history contains its keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeySource {
    /// In the values, which are `[key value]`, as written by Jepsen's independent generator and Maelstrom's `lin-kv`.
    InValues,
    /// In a field of their own, or there are no keys.
    Apart,
}

impl KeySource {
    /// All variants.
    const ALL: [Self; 2] = [Self::InValues, Self::Apart];

    /// Returns the name that is used as an option.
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

fn hint(function: Function, argument: &Datum) -> Option<Hint> {
    if !function.has_key() {
        return None;
    }
    let pair = argument.pair().filter(|[key, _]| matches!(key, Datum::Int(_) | Datum::Text(_) | Datum::Other(_)));
    let Some([_, value]) = pair else { return Some(Hint::Apart) };
    let is_key_and_more = match function {
        Function::Cas => value.pair().is_some(),
        _ => function.asks() && *value == Datum::Nil,
    };
    Some(match function {
        _ if is_key_and_more => Hint::InValues,
        Function::Cas => Hint::Apart,
        _ => Hint::Either { asks: function.asks() },
    })
}

impl KeySource {
    /// Detects from the calls where the keys are. The docs of [`foreign`](super) describe the rule.
    pub(super) fn of(history: &ForeignHistory) -> Result<Self, Error> {
        if history.operations().iter().any(|operation| operation.key.is_some()) {
            return Ok(Self::Apart);
        }
        let (mut in_values, mut apart, mut either) = (None, None, None);
        for operation in history.operations() {
            match hint(operation.function, history.datum(operation.argument)) {
                Some(Hint::InValues) => in_values = in_values.or(Some(operation.called)),
                Some(Hint::Apart) => apart = apart.or(Some(operation.called)),
                Some(Hint::Either { asks: true }) => either = either.or(Some(operation.called)),
                Some(Hint::Either { asks: false }) | None => {}
            }
        }
        let choose = "set the option `keys` to in-values or apart";
        match (in_values, apart, either) {
            (Some(one), Some(other), _) => {
                Err(Error::new(other, format!("line {one} has a [key value], but this one does not; {choose}")))
            }
            (Some(_), None, _) => Ok(Self::InValues),
            (None, None, Some(line)) => {
                Err(Error::new(line, format!("this value can be a pair or [key value]; {choose}")))
            }
            (None, ..) => Ok(Self::Apart),
        }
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
        let answered = operation.answered.filter(|_| operation.end == End::Done);
        let call = Self { history, operation, key: operation.key, argument: operation.argument, answered };
        if keys == KeySource::Apart || !operation.function.has_key() {
            return Ok(call);
        }
        let part = |datum: &Datum| history.find(datum).unwrap_or(history.data());
        let Some([key, value]) = call.argument().pair() else {
            return Err(call.argument_error(format!("expected [key value], not {}", shown(call.argument()))));
        };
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

    /// Creates an error about the argument of the call.
    pub(super) fn argument_error(&self, cause: String) -> Error {
        Error::new(self.operation.called, cause)
    }

    /// Creates an error about the return value.
    pub(super) fn answer_error(&self, cause: String) -> Error {
        Error::new(self.operation.returned.unwrap_or(self.operation.called), cause)
    }

    /// Describes a value that has the wrong shape.
    pub(super) fn expected(&self, shape: &str, found: &Datum) -> String {
        self.operation.function.expected(shape, found)
    }
}
