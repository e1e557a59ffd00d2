//! Detects where a history writes its keys.
//!
//! Some tools give each operation a field `key`. Others write `[key value]` in place of the value, which can look just
//! like a value that happens to be a pair. The arguments of the calls usually settle the question. The docs of
//! [`foreign`](super) describe the rule.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::str::FromStr;

use super::error::{CheckOptionError, Error, excerpt};
use super::event::Function;
use super::history::ForeignHistory;
use super::model::ModelName;
use crate::Datum;

/// Where to find the key of each operation in a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeySource {
    /// Each value has the form `[key value]`, as written by Jepsen's independent generator and Maelstrom's `lin-kv`.
    InValues,
    /// Keys are in a separate `key` field, or the history has no keys at all.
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

    /// Detects whether the history writes its keys inside its values. Fails if some calls do and others don't, or if
    /// the only evidence is reads that could be understood either way.
    pub(super) fn detect(history: &ForeignHistory, model: ModelName) -> Result<Self, Error> {
        if history.operations().iter().any(|operation| operation.key.is_some()) {
            return Ok(Self::Apart);
        }

        let mut line_with_key = None;
        let mut line_without_key = None;
        let mut ambiguous_line = None;
        for operation in history.operations() {
            let first_line = match KeyEvidence::new(model, operation.function, history.argument(operation)) {
                KeyEvidence::HasKey => &mut line_with_key,
                KeyEvidence::HasNoKey => &mut line_without_key,
                KeyEvidence::AmbiguousRead => &mut ambiguous_line,
                KeyEvidence::Neutral => continue,
            };
            first_line.get_or_insert(operation.called);
        }

        match (line_with_key, line_without_key, ambiguous_line) {
            (Some(with), Some(without), _) => {
                let cause = format!("line {with} has a [key value], but this one does not: give it a key");
                Err(Error::new(without, cause))
            }
            (None, None, Some(line)) => Err(Error::new(
                line,
                "this value can be a pair or [key value]: call reads with nil or [key nil]",
            )),
            (None, Some(_), _) => Ok(Self::Apart),
            // The set model has no keys, so a pair that is added to it is just an element.
            (None, None, None) if model == ModelName::Set => Ok(Self::Apart),
            (_, None, _) => Ok(Self::InValues),
        }
    }

    /// Extends an error of [`detect`](Self::detect) with advice on how to set the option `keys`. `validate` checks
    /// whether the history can be read with a given setting.
    ///
    /// If the history can't be read with either setting, no advice would help. In that case, this returns the error
    /// that `validate` gave for [`InValues`](Self::InValues).
    pub(super) fn add_suggestion(mut error: Error, validate: impl Fn(Self) -> Result<(), Error>) -> Error {
        let results = Self::ALL.map(validate);
        if let [Err(in_values_error), Err(_)] = results {
            return in_values_error;
        }

        let accepted: Vec<&str> = Self::ALL
            .into_iter()
            .zip(&results)
            .filter(|(_, result)| result.is_ok())
            .map(|(source, _)| source.name())
            .collect();
        error.cause += &format!(", or set the option `keys` to {}", accepted.join(" or "));
        error
    }
}

impl FromStr for KeySource {
    type Err = CheckOptionError;

    fn from_str(word: &str) -> Result<Self, Self::Err> {
        Self::ALL
            .into_iter()
            .find(|source| source.name() == word)
            .ok_or_else(|| {
                let expected = Self::ALL.map(Self::name).join(" or ");
                CheckOptionError::Keys {
                    found: excerpt(word),
                    expected,
                }
            })
    }
}

/// What the argument of one call reveals about whether values contain keys.
enum KeyEvidence {
    /// The argument contains a key, as in a `read` of `[3 nil]`.
    HasKey,
    /// The argument contains no key, as in a `write` of `5`.
    HasNoKey,
    /// The argument of a read, such as `[3 5]`, could be either `[key value]` or a plain pair, and the verdict may
    /// depend on which.
    AmbiguousRead,
    /// The argument reveals nothing. For example, a `write` of `[3 5]` is valid whether or not values contain keys.
    Neutral,
}

impl KeyEvidence {
    fn new(model: ModelName, function: Function, argument: &Datum) -> Self {
        let adds_to_set = model == ModelName::Set && function == Function::Add;
        if !function.has_key() || adds_to_set {
            return Self::Neutral;
        }

        let is_versioned_put = model == ModelName::Versioned && function == Function::Put;
        let takes_pair = function == Function::Cas || is_versioned_put;
        // `[key from to]` is malformed, but it was clearly meant to contain a key.
        if takes_pair && matches!(argument, Datum::List(parts) if parts.len() == 3) {
            return Self::HasKey;
        }

        // Only a number, a string or a word can be a key.
        let Some([Datum::Int(_) | Datum::Text(_) | Datum::Other(_), value]) = argument.as_pair() else {
            return Self::HasNoKey;
        };
        if takes_pair {
            if value.as_pair().is_some() {
                Self::HasKey
            } else {
                Self::HasNoKey
            }
        } else if !function.is_query() {
            Self::Neutral
        } else if *value == Datum::Nil {
            Self::HasKey
        } else {
            Self::AmbiguousRead
        }
    }
}

/// Checks that if any operation has a `key` field, all single-key operations do. Otherwise, the operations without the
/// field would be judged as if they all used one extra key.
pub(super) fn check_key_fields(history: &ForeignHistory) -> Result<(), Error> {
    let operations = history.operations();
    let with_key = operations.iter().find(|operation| operation.key.is_some());
    let without_key = operations
        .iter()
        .find(|operation| operation.function.has_key() && operation.key.is_none());
    if let Some(with_key) = with_key
        && let Some(without_key) = without_key
    {
        let name = without_key.function.name();
        let cause = format!(
            "`{name}` needs a `key`, since the operation in line {} has one",
            with_key.called
        );
        return Err(Error::new(without_key.called, cause));
    }
    check_key_types(history)
}

/// Checks that no key is written both as a number and as a string, which would be judged as two keys.
fn check_key_types(history: &ForeignHistory) -> Result<(), Error> {
    let mut is_string_by_number = BTreeMap::new();
    for operation in history.operations() {
        let (number, is_string) = match operation.key.map(|key| history.datums.get(key)) {
            Some(Datum::Int(number)) => (*number, false),
            Some(Datum::Text(text)) if let Ok(number) = text.parse::<i64>() => (number, true),
            _ => continue,
        };
        if *is_string_by_number.entry(number).or_insert(is_string) != is_string {
            let cause = format!("the key {number} is also written as \"{number}\": write it in one way");
            return Err(Error::new(operation.called, cause));
        }
    }
    Ok(())
}
