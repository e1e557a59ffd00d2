//! Supports transactions on keys that have a value before the history begins.
//!
//! The isolation checker assumes that all keys start out empty. So the requests are rewritten into those of an
//! equivalent history without initial values: if a list starts as `[1 2]`, a read of `[1 2 3]` becomes a read of `[3]`.

use super::datum_table::{DatumId, DatumTable};
use super::error::{Error, datum_excerpt};
use super::model::ModelName;
use super::transactions::{UNUSED_CODE, decode_value};
use crate::Datum;
use crate::transactions::{MicroOp, Transaction};

/// The initial value of each key of a history.
pub(super) struct InitialValues<'a> {
    /// Either a map from keys to their values, or one value for all keys.
    initial: &'a Datum,
    datums: &'a DatumTable,
}

impl<'a> InitialValues<'a> {
    pub(super) fn new(initial: &'a Datum, datums: &'a DatumTable) -> Self {
        Self { initial, datums }
    }

    /// Returns the initial value of a key, or nil if it has none.
    pub(super) fn get(&self, key: DatumId) -> &'a Datum {
        let Datum::Map(entries) = self.initial else {
            return self.initial;
        };
        let key = self.datums.get(key);
        entries
            .iter()
            .find(|(other, _)| other == key)
            .map_or(&Datum::Nil, |(_, value)| value)
    }

    /// Whether `value` is the initial value of a key, or an element of its initial list.
    pub(super) fn contains(&self, key: DatumId, value: &Datum) -> bool {
        let initial = self.get(key);
        value == initial || matches!(initial, Datum::List(elements) if elements.contains(value))
    }

    /// Whether `request` is a read that failed to see its key's initial value: it returned `nil`, or a list that
    /// doesn't begin with the initial elements.
    pub(super) fn is_missed_by(&self, request: &MicroOp) -> bool {
        match (request, self.get(request.key())) {
            (MicroOp::Read { value: None, .. }, initial) => *initial != Datum::Nil,
            (MicroOp::ReadList { values, .. }, Datum::List(prefix)) => self.strip_prefix(values, prefix).is_none(),
            _ => false,
        }
    }

    /// Rewrites transactions as if all keys had started out empty. Fails if the model needs a list as an initial value,
    /// but gets something else.
    pub(super) fn remove_from(&self, transactions: &mut [Transaction], model: ModelName) -> Result<(), Error> {
        for request in transactions
            .iter_mut()
            .flat_map(|transaction| &mut transaction.requests)
        {
            let initial = self.get(request.key());
            if *initial == Datum::Nil {
                continue;
            }

            if model != ModelName::ListAppend {
                self.remove_from_register(request, initial);
            } else if let Datum::List(prefix) = initial {
                self.remove_from_list(request, prefix);
            } else {
                let fix = "set the option `initial` to a list such as [1 2], or to a map from keys to lists";
                return Err(Error::general(format!(
                    "a list can't begin as {}: {fix}",
                    datum_excerpt(initial)
                )));
            }
        }
        Ok(())
    }

    /// Replaces the initial value with `nil`, and `nil` with an unused value. Renaming values one-to-one like this
    /// can't change a verdict.
    fn remove_from_register(&self, request: &mut MicroOp, initial: &Datum) {
        if let MicroOp::Read { value, .. } | MicroOp::Write { value, .. } = request {
            *value = match *value {
                None => Some(UNUSED_CODE),
                Some(code) if *decode_value(code, self.datums) == *initial => None,
                Some(code) => Some(code),
            };
        }
    }

    fn remove_from_list(&self, request: &mut MicroOp, prefix: &[Datum]) {
        let read = match request {
            MicroOp::ReadList { values, .. } => values.as_slice(),
            MicroOp::Read { .. } => &[],
            MicroOp::Write { .. } | MicroOp::Append { .. } => return,
        };
        let values = match self.strip_prefix(read, prefix) {
            Some(appended) => appended.to_vec(),
            // A read that lacks the initial elements is a violation. Replace its result with a value that nobody
            // appended, so that the isolation checker reports it.
            None => vec![UNUSED_CODE],
        };
        *request = MicroOp::ReadList {
            key: request.key(),
            values,
        };
    }

    /// Returns the rest of an encoded list after `prefix`, or None if the list doesn't begin with it.
    fn strip_prefix<'b>(&self, codes: &'b [u32], prefix: &[Datum]) -> Option<&'b [u32]> {
        let (start, rest) = codes.split_at_checked(prefix.len())?;
        let has_prefix = start
            .iter()
            .zip(prefix)
            .all(|(code, value)| *decode_value(*code, self.datums) == *value);
        has_prefix.then_some(rest)
    }
}
