//! The invariants on requests and replies that every store must keep.
//!
//! - **valid replies**: every answer belongs to a request and has the right type, and every operation ends at most
//!   once.
//! - **reads return written values**: every value that is read was written, unless the store may combine values.
//! - **atomic batches**: a batch is executed completely or not at all.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::message::{Message, Return};
use kvs_process::model::{
    BatchData, BatchOperation, BatchResult, KVSOperation, KVSResponse, KVStoreError, Key, Keyless, Outcome, Request,
    RequestId, Response, Value,
};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{Invariant, InvariantResult, RunFacts, WorldEvent, check, violated};
use kvs_process::store::{ClusterConfig, Guarantee};

#[derive(Clone, Default)]
pub(super) struct RequestInvariants {
    /// Whether the store has transactions. If so, a server may refuse any request because of a conflict, or because the
    /// request is not part of a transaction.
    has_transactions: bool,
    /// Whether each key is a register, which returns values exactly as they were written. A store that claims nothing
    /// but convergence may merge several writes into a new value instead.
    has_registers: bool,
    /// Every value that a client has tried to write.
    written: SortedSet<(Key, Value)>,
    ended: SortedSet<RequestId>,
}

impl Invariant for RequestInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, facts: &RunFacts) -> InvariantResult {
        match event {
            WorldEvent::ToOutside {
                message: Message::Called(request),
                ..
            } => {
                let puts = request.op.puts().into_iter();
                self.written
                    .extend(puts.map(|(key, value)| (key.clone(), value.clone())));
                Ok(())
            }
            WorldEvent::ToOutside {
                message: Message::Returned(returned),
                ..
            } => facts
                .requests
                .get(&returned.id)
                .map_or(Ok(()), |request| self.on_return(request, returned)),
            _ => Ok(()),
        }
    }

    fn on_reply(&mut self, _server: NodeId, request: &Request, response: &Arc<Response>) -> InvariantResult {
        let is_refused_for_transaction = self.has_transactions
            && matches!(
                response.result.refusal(),
                Some(KVStoreError::NoTransaction | KVStoreError::Conflict)
            );
        check(
            is_refused_for_transaction || is_valid_reply(&request.op, &response.result),
            "valid replies",
            || {
                format!(
                    "{} was answered {}, which is not a valid reply to that request",
                    request.op, response.result
                )
            },
        )?;
        check(!is_partial_batch(&response.result), "atomic batches", || {
            format!("only a part of {} was executed: {}", request.op, response.result)
        })
    }
}

impl RequestInvariants {
    pub(super) fn new(config: &ClusterConfig) -> Self {
        let only_converges = config.has_plain_values()
            && config
                .claims()
                .iter()
                .all(|claim| claim.guarantee == Guarantee::Convergence);
        // A user-defined CRDT doesn't count as a register, because it decides for itself what a put means and what a
        // read returns.
        let has_registers = !only_converges && !config.has_custom_crdt();
        Self {
            has_transactions: config.has_transactions(),
            has_registers,
            ..Self::default()
        }
    }

    fn on_return(&mut self, request: &Request, returned: &Return) -> InvariantResult {
        let is_first_return = self.ended.insert(returned.id);
        check(is_first_return, "valid replies", || {
            format!("{} ended twice", returned.id)
        })?;

        if self.has_registers
            && let Outcome::Ok(result) = &returned.outcome
        {
            for (key, value) in values_read(&request.op, result) {
                if !self.written.contains(&(key.clone(), value.clone())) {
                    return violated(
                        "reads return written values",
                        format!("{key} = {value} was read, but never written"),
                    );
                }
            }
        }
        Ok(())
    }
}

/// Whether a reply has the right type for the operation.
fn is_valid_reply(op: &KVSOperation, result: &KVSResponse) -> bool {
    use KVSOperation as Op;
    use KVSResponse as Answer;
    if matches!(
        result.refusal(),
        Some(KVStoreError::Unsupported | KVStoreError::Declined)
    ) {
        return true;
    }

    // There is no wildcard arm, so that a new operation can't be forgotten here.
    match op {
        Op::Transaction(op) if op.is_boundary() => result.is_confirmation() || result.refusal().is_some(),
        Op::Put(..) | Op::PutFor(..) | Op::Cas(..) | Op::Keyless(Keyless::Update { .. }) => {
            matches!(result, Answer::PutOk | Answer::Refused(_))
        }
        Op::PutIf(..) => matches!(result, Answer::PutAt(_) | Answer::Refused(_)),
        Op::Delete(_) => matches!(result, Answer::DeleteOk),
        Op::Get(_) => {
            matches!(
                result,
                Answer::GetResult { .. } | Answer::GetAt(_) | Answer::Refused(KVStoreError::StorageError)
            )
        }
        Op::Keyless(Keyless::Read) => matches!(result, Answer::GetResult { .. }),
        Op::MGet(_) => matches!(result, Answer::Items(_)),
        Op::GetAll => matches!(result, Answer::All { .. }),
        Op::Exists(_) => matches!(result, Answer::Exists(_)),
        Op::ListKeys => matches!(result, Answer::Keys(_)),
        Op::Clear => matches!(result, Answer::Cleared),
        Op::Size => matches!(result, Answer::Size(_)),
        Op::Batch(commands) => matches!(result, Answer::Batch(results) if commands.len() == results.len()),
        Op::Transaction(_) => matches!(
            result,
            Answer::Transaction(_) | Answer::GetAt(_) | Answer::GetResult { .. }
        ),
        // Replies to custom operations are judged by the user's own model.
        Op::Custom(_) => true,
        // Only servers move keys, so a client must never get a reply to this operation.
        Op::Move(_) => false,
    }
}

/// Whether only a part of a batch was executed.
fn is_partial_batch(result: &KVSResponse) -> bool {
    let KVSResponse::Batch(results) = result else {
        return false;
    };
    let refused = results.iter().filter(|result| result.error().is_some()).count();
    refused > 0 && refused < results.len()
}

/// Returns the keys and values that a read returned.
fn values_read<'a>(op: &'a KVSOperation, result: &'a KVSResponse) -> Vec<(&'a Key, &'a Value)> {
    match (op, result) {
        (KVSOperation::Batch(commands), KVSResponse::Batch(results)) => commands
            .iter()
            .zip(results.iter())
            .filter_map(|pair| match pair {
                (BatchOperation::Get(key), BatchResult::Success(BatchData::Value(value))) => Some((key, value)),
                _ => None,
            })
            .collect(),
        (KVSOperation::Get(key), result) => result
            .values()
            .unwrap_or_default()
            .iter()
            .map(|value| (key, value))
            .collect(),
        _ => result
            .items()
            .iter()
            .flat_map(|item| item.values.iter().map(|value| (&item.key, value)))
            .collect(),
    }
}
