//! The sentences for what a client asks, what a server answers, and what the client makes of that.

use alloc::string::{String, ToString};

use kvs_process::model::transaction::{Mutation, ShardAction, ShardCommand, TransactionOp, TransactionReply};
use kvs_process::model::{KVSOperation, KVSResponse, Outcome};

use super::messages;

pub(crate) const UNKNOWN: &str = "the outcome of the write is unknown";

/// Returns the clause in which a client sends a request to a `server`.
pub(crate) fn sending(op: &KVSOperation, server: &str) -> String {
    match op {
        KVSOperation::Put(key, value) => format!("sends {key} = {value} to {server}"),
        KVSOperation::PutIf(key, value, version) => {
            format!("sends {key} = {value} to {server}, and expects version {version} there")
        }
        KVSOperation::Get(key) => format!("sends a read of {key} to {server}"),
        KVSOperation::Delete(key) => format!("sends a delete of {key} to {server}"),
        KVSOperation::Transaction(TransactionOp::Timestamp) => format!("asks {server} for a timestamp"),
        KVSOperation::Transaction(TransactionOp::Command(command)) => sending_command(command, server),
        // The user has written any other request in these very words.
        _ => format!("sends `{op}` to {server}"),
    }
}

fn sending_command(ShardCommand { key, start, action }: &ShardCommand, server: &str) -> String {
    match action {
        ShardAction::Read => format!("asks {server} for {key} as of timestamp {start}"),
        ShardAction::Prewrite { change, .. } => match change {
            Mutation::Put(value) => format!("asks {server} to lock {key} for the new value {value}"),
            Mutation::Delete => format!("asks {server} to lock {key} for a delete"),
            Mutation::None => format!("asks {server} to lock {key}"),
        },
        ShardAction::Commit { at } => format!("tells {server} to commit {key} at timestamp {at}"),
        ShardAction::Decide { .. } => format!("asks {server} what has become of transaction {start}"),
        ShardAction::RollBack => format!("tells {server} to roll back {key}"),
    }
}

/// Returns the clause in which a server gives a client a result. `op` is the request, if that is still known.
pub(crate) fn answering(client: &str, op: Option<&KVSOperation>, result: &KVSResponse) -> String {
    let key = op
        .and_then(KVSOperation::key)
        .map_or("the key".into(), ToString::to_string);
    let is_put = matches!(op, Some(KVSOperation::Put(..)));
    match result {
        KVSResponse::PutOk if is_put => format!("confirms {client}'s write"),
        KVSResponse::PutAt(version) => format!("confirms {client}'s write as version {version}"),
        KVSResponse::DeleteOk => format!("confirms {client}'s delete"),
        KVSResponse::GetAt(found) if matches!(op, Some(KVSOperation::Transaction(_))) => {
            format!("tells {client} that {key} is {}", found.value)
        }
        KVSResponse::GetAt(found) => {
            format!(
                "tells {client} that {key} is {}, in version {}",
                found.value, found.version
            )
        }
        KVSResponse::GetResult { values, .. } if values.is_empty() => format!("tells {client} that {key} has no value"),
        KVSResponse::GetResult { .. } if op.is_some_and(|op| op.key().is_some()) => {
            format!("tells {client} that {key} is {result}")
        }
        KVSResponse::Transaction(reply) => answering_command(client, &key, reply),
        _ => format!("replies {} to {client}", result.quoted()),
    }
}

fn answering_command(client: &str, key: &str, reply: &TransactionReply) -> String {
    let state = match reply {
        TransactionReply::Timestamp(timestamp) => return format!("gives {client} timestamp {timestamp}"),
        TransactionReply::Prewritten => return format!("locks {key} for {client}"),
        TransactionReply::Locked(_) => return format!("tells {client} that another transaction has locked {key}"),
        TransactionReply::Conflict => "can't commit",
        TransactionReply::Committed(_) => "is committed",
        TransactionReply::RolledBack => "is rolled back",
        TransactionReply::Running => "is still running",
    };
    format!("tells {client} that the transaction {state}")
}

/// Says how a client's request has ended, without a period. `op` is `None` if the request is no longer known.
pub(crate) fn outcome(client: &str, op: Option<&KVSOperation>, outcome: &Outcome) -> String {
    // Some other operations get the same reply, such as the beginning of a transaction.
    let is_write = op.is_some_and(|op| op.written().is_some() || matches!(op, KVSOperation::Keyless(_)));
    // A transaction confirms its delete like any other write.
    let is_delete = matches!(op, Some(KVSOperation::Delete(_)));
    match outcome {
        Outcome::Maybe | Outcome::MaybeClosed => format!("{client} gets a reply, but {UNKNOWN}"),
        Outcome::Ok(response) if *response == KVSResponse::DeleteOk || (is_delete && response.is_confirmation()) => {
            format!("{client}'s delete is confirmed")
        }
        Outcome::Ok(KVSResponse::PutOk | KVSResponse::PutAt(_)) if is_write => format!("{client}'s write is confirmed"),
        Outcome::Ok(response)
            if response.is_confirmation()
                && let Some(noun) = op.and_then(committed_by) =>
        {
            format!("{client}'s {noun} is committed")
        }
        Outcome::Ok(KVSResponse::GetAt(found)) => format!("{client} reads `{}`", found.value),
        outcome => format!("{client} {}", messages::outcome(outcome)),
    }
}

/// Returns the word for what a request commits, if it ends a transaction.
fn committed_by(op: &KVSOperation) -> Option<&'static str> {
    match op {
        KVSOperation::Transaction(TransactionOp::Transfer { .. }) => Some("transfer"),
        KVSOperation::Transaction(TransactionOp::Commit) => Some("transaction"),
        _ => None,
    }
}
