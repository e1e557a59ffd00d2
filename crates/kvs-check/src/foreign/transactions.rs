//! Stores the transactions of Jepsen's workloads `list-append` and `rw-register`.
//!
//! These histories are long, so they are kept in the compact form that the isolation checker takes. A transaction is a
//! list of requests ([`MicroOp`]s), in which a key is an ID in the history's [`DatumTable`], and a value is a 32-bit
//! code from [`encode_value`].

use alloc::borrow::Cow;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use alloc::vec::Vec;
use core::slice;

use super::datum_table::{DatumId, DatumTable};
use super::error::excerpt;
use super::event::EventType;
use super::model::ModelName;
use crate::Datum;
use crate::transactions::{CommitStatus, MicroOp, Transaction, to_u32};

/// Splits the 32-bit codes of values into two ranges. An integer below this limit is its own code. Any other value
/// is interned, and its code is this limit plus its [`DatumId`].
const FIRST_INTERNED_CODE: u32 = 1 << 31;

/// A code that `encode_value` never returns, so it differs from every value in the history.
pub(super) const UNUSED_CODE: u32 = u32::MAX;

#[derive(Default)]
pub(super) struct Transactions {
    /// The transactions, in the order of their calls.
    pub(super) all: Vec<Transaction>,
    /// The model that the first write implies: `rw-register` for a `w`, `list-append` for an `append`.
    pub(super) implied_model: Option<ModelName>,
    /// The requests with which each pending transaction was called, by its index.
    pending: BTreeMap<u32, Vec<MicroOp>>,
}

impl Transactions {
    /// Records the call of a transaction, and returns its index.
    pub(super) fn begin(&mut self, requests: Vec<MicroOp>, now: u32) -> u32 {
        let index = to_u32(self.all.len());
        self.all.push(Transaction {
            began: now,
            outcome: CommitStatus::Unknown,
            timestamp: None,
            // Leave out the reads, because they have no results until the transaction returns.
            requests: requests.iter().filter(|request| is_write(request)).cloned().collect(),
        });
        self.pending.insert(index, requests);
        index
    }

    /// Describes what the call of a pending transaction has, and what its return has instead. Returns None if they
    /// differ only in the results of reads.
    pub(super) fn contradiction(&self, index: u32, returned: &[MicroOp], datums: &DatumTable) -> Option<[String; 2]> {
        let called = self.pending.get(&index)?;
        let pairs = called.iter().zip(returned);
        let matching = pairs.take_while(|(call, result)| is_same_request(call, result)).count();
        if matching == called.len().max(returned.len()) {
            return None;
        }
        Some(
            [called.get(matching), returned.get(matching)].map(|request| match request {
                Some(request) => excerpt(&describe_request(request, datums)),
                None => "nothing".into(),
            }),
        )
    }

    /// Records the return of a transaction. If it has committed, `requests` replaces the requests of its call.
    pub(super) fn end(&mut self, index: u32, kind: EventType, requests: Vec<MicroOp>, now: u32) {
        self.pending.remove(&index);
        let Some(transaction) = self.all.get_mut(index as usize) else {
            return;
        };
        match kind {
            EventType::Ok => {
                transaction.outcome = CommitStatus::Committed { ended: now };
                transaction.requests = requests;
            }
            EventType::Fail => transaction.outcome = CommitStatus::Aborted,
            EventType::Info | EventType::Invoke => {}
        }
    }

    /// Appends a copy of a transaction that begins at `now`, and returns its index. If the transaction has committed,
    /// [`move_end`](Self::move_end) must follow.
    pub(super) fn begin_copy(&mut self, transaction: &Transaction, now: u32) -> u32 {
        self.all.push(Transaction {
            began: now,
            ..transaction.clone()
        });
        to_u32(self.all.len() - 1)
    }

    /// Changes when a transaction has committed, if it has.
    pub(super) fn move_end(&mut self, index: u32, now: u32) {
        if let CommitStatus::Committed { ended } = &mut self.all[index as usize].outcome {
            *ended = now;
        }
    }

    /// Whether the transaction with this index has the result of a read.
    pub(super) fn has_read(&self, index: u32) -> bool {
        !self.requests_of(index).iter().all(is_write)
    }

    /// Guesses the model from the first write, or from the reads if nothing was written.
    pub(super) fn guess_model(&self) -> ModelName {
        if let Some(model) = self.implied_model {
            return model;
        }
        let reads_lists = self
            .all_requests()
            .any(|request| matches!(request, MicroOp::ReadList { .. }));
        if reads_lists {
            ModelName::ListAppend
        } else {
            ModelName::RwRegister
        }
    }

    /// Returns the requests of the transaction with this index.
    pub(super) fn requests_of(&self, index: u32) -> &[MicroOp] {
        self.all
            .get(index as usize)
            .map_or(&[], |transaction| &transaction.requests)
    }

    /// Returns the codes of the values that the transaction `reader` read from `key`, but no transaction wrote there.
    pub(super) fn unwritten_reads(&self, reader: u32, key: DatumId) -> impl Iterator<Item = u32> {
        let written: BTreeSet<u32> = self
            .all_requests()
            .filter(|request| request.key() == key && is_write(request))
            .flat_map(value_codes)
            .copied()
            .collect();
        self.requests_of(reader)
            .iter()
            .filter(move |request| request.key() == key)
            .flat_map(value_codes)
            .copied()
            .filter(move |code| !written.contains(code))
    }

    fn all_requests(&self) -> impl Iterator<Item = &MicroOp> {
        self.all.iter().flat_map(|transaction| &transaction.requests)
    }
}

/// Encodes a value as a 32-bit code. Small non-negative integers, the common case, are their own code. Any other value
/// is interned in `datums`.
#[inline]
pub(super) fn encode_value(value: Datum, datums: &mut DatumTable) -> u32 {
    if let Datum::Int(number) = value
        && let Ok(code) = u32::try_from(number)
        && code < FIRST_INTERNED_CODE
    {
        return code;
    }
    FIRST_INTERNED_CODE + datums.intern(value)
}

/// Returns the value that a code from [`encode_value`] stands for.
pub(super) fn decode_value(code: u32, datums: &DatumTable) -> Cow<'_, Datum> {
    match code.checked_sub(FIRST_INTERNED_CODE) {
        Some(id) => Cow::Borrowed(datums.get(id)),
        None => Cow::Owned(Datum::Int(code.into())),
    }
}

/// Describes a request as it is written in a history: `[append 3 1]`.
pub(super) fn describe_request(request: &MicroOp, datums: &DatumTable) -> String {
    let decode = |code: u32| decode_value(code, datums).into_owned();
    let (name, value) = match request {
        MicroOp::Write { value, .. } => ("w", value.map_or(Datum::Nil, decode)),
        MicroOp::Read { value, .. } => ("r", value.map_or(Datum::Nil, decode)),
        MicroOp::Append { value, .. } => ("append", decode(*value)),
        MicroOp::ReadList { values, .. } => ("r", Datum::List(values.iter().copied().map(decode).collect())),
    };
    format!("[{name} {} {value}]", datums.get(request.key()))
}

/// Whether two requests are equal, apart from what they have read.
fn is_same_request(one: &MicroOp, other: &MicroOp) -> bool {
    if is_write(one) || is_write(other) {
        one == other
    } else {
        one.key() == other.key()
    }
}

fn is_write(request: &MicroOp) -> bool {
    matches!(request, MicroOp::Write { .. } | MicroOp::Append { .. })
}

fn value_codes(request: &MicroOp) -> &[u32] {
    match request {
        MicroOp::Write { value, .. } | MicroOp::Read { value, .. } => value.as_slice(),
        MicroOp::Append { value, .. } => slice::from_ref(value),
        MicroOp::ReadList { values, .. } => values,
    }
}
