//! The methods of [`Translator`] for a store in which each value has a [`Version`].
//!
//! A `get` returns `[value version]`. A `put` is called with `[value expected-version]`, and succeeds only if the key
//! has that version, where 0 means that the key must not exist. So even a failed put reveals something about its key.

use super::{Translator, read_only};
use crate::Datum;
use crate::foreign::call::ModelCall;
use crate::foreign::{Error, ForeignHistory, ForeignOperation, OperationEnd};
use crate::model::{Id, Observed, StoreOp, Version};

/// How error messages describe a value with its version.
const VERSIONED_SHAPE: &str = "[value version]";

impl Translator<'_> {
    pub(super) fn versioned_get(&self, key: Id, call: &ModelCall<'_>) -> Result<StoreOp, Error> {
        let found = match call.answer_datum() {
            None | Some(Datum::Nil) => self.observed_value(call.answer),
            Some(answer) => {
                let (value, version) = self
                    .parse_versioned(answer)
                    .ok_or_else(|| call.wrong_answer(VERSIONED_SHAPE, answer))?;
                Observed::ValueAt(value, version)
            }
        };
        Ok(read_only(key, found))
    }

    /// Translates a put that succeeds only if the key has the expected version.
    pub(super) fn versioned_put(&self, key: Id, call: &ModelCall<'_>) -> Result<StoreOp, Error> {
        let (value, expected) = self
            .parse_versioned(call.argument.datum)
            .ok_or_else(|| call.wrong_argument(VERSIONED_SHAPE))?;
        if call.operation.end == OperationEnd::Failed {
            return Ok(read_only(key, self.observed_by_failed_put(call.operation, expected)));
        }

        // A put returns either its value with the new version, or just an acknowledgment.
        let new_version = if let Some(answer) = call.answer
            && answer.id != call.argument.id
            && answer.datum.as_pair().is_some()
        {
            let (returned_value, version) = self
                .parse_versioned(answer.datum)
                .ok_or_else(|| call.wrong_answer(VERSIONED_SHAPE, answer.datum))?;
            if returned_value != value {
                // The put returned a different value than it was called with. That isn't a valid acknowledgment, so let
                // `check_acknowledgment` produce the error.
                call.check_acknowledgment()?;
            }
            Some(version)
        } else {
            call.check_acknowledgment()?;
            let creates_key = expected.number == 0;
            (creates_key && self.is_one_generation).then_some(Version::new(1))
        };
        Ok(StoreOp::put_at(key, value, expected, new_version))
    }

    /// Returns what the error of a failed versioned put reveals about the key.
    fn observed_by_failed_put(&self, put: &ForeignOperation, expected: Version) -> Observed {
        let creates_key = expected.number == 0;
        match self.history.error_name(put) {
            Some("no-key") if creates_key => Observed::Impossible,
            Some("no-key") => Observed::Nothing,
            Some("version") => match self.history.error_argument(put).and_then(parse_version) {
                Some(actual) if actual == expected => Observed::Impossible,
                Some(actual) => Observed::Version(actual),
                // The error doesn't include the key's actual version. If the put tried to create the key, or the
                // history has versions from several generations, all we can conclude is that the key exists.
                None if creates_key || !self.is_one_generation => Observed::Something,
                None => Observed::NotVersion(expected),
            },
            _ => Observed::Anything,
        }
    }

    /// Parses `[value version]`.
    fn parse_versioned(&self, datum: &Datum) -> Option<(Id, Version)> {
        let [value, version] = datum.as_pair()?;
        Some((self.identify(value).id.into(), parse_version(version)?))
    }
}

/// Whether all versions in a history belong to the first [generation](Version::generation).
pub(super) fn is_one_generation(history: &ForeignHistory) -> bool {
    let mut versions = history.datums.iter().filter_map(parse_version);
    versions.all(|version| version.generation == 0)
}

/// Parses a version such as `3`, or `3/1.0` in a later generation.
fn parse_version(datum: &Datum) -> Option<Version> {
    match datum {
        Datum::Int(number) => Some(Version::new(u64::try_from(*number).ok()?)),
        other => Version::parse(other.as_word()?),
    }
}
