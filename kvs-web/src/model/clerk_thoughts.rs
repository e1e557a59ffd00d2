//! Explains a clerk's reasoning (clerk: the client library of MIT 6.5840): why it retries, and why it does or doesn't
//! know the outcome.

use kvs_core::stores::versioned::ConditionalPuts;
use kvs_core::stores::versioned::clerk::{
    BEFORE_RESTART, COPIES_POSSIBLE, FIRST_COPY, MAY_HAVE_ARRIVED, MAY_STILL_ARRIVE, NEVER_LEFT, NEVER_THERE,
    OVERWRITES, PUT_ON_TOP, TAKEN_FOR_SUCCESS,
};
use kvs_draw::player::Player;
use kvs_process::client::RETRIED;
use kvs_process::message::Message;
use kvs_process::model::{KVSOperation, KVSResponse, Outcome, Version};
use kvs_process::process::Mark;
use kvs_sim::{Operation, TraceEntry, TraceEvent};

/// Explains the client's reasoning about an operation at the present. None if there is nothing to explain, or if the
/// store's clients have no clerk.
pub fn thoughts(player: &Player, operation: &Operation) -> Option<String> {
    player.config().protocol.downcast_ref::<ConditionalPuts>()?;
    let outcome = operation.ended.as_ref().filter(|ended| ended.at <= player.now()).map(|ended| &ended.outcome);
    reasoning(operation.op(), &marks_of(player.trace(), operation), outcome)
}

/// The marks that the client made in the trace between the operation's call and its return, in order.
pub fn marks_of(trace: &[TraceEntry], operation: &Operation) -> Vec<Mark> {
    let (id, client) = (operation.id, operation.client());
    let start = trace.partition_point(|entry| entry.time < operation.called);
    let is_call = |what: &TraceEvent| match what {
        TraceEvent::Told { message: Message::Called(request), .. } => request.id == id,
        _ => false,
    };
    let is_return = |what: &TraceEvent| match what {
        TraceEvent::Told { message: Message::Returned(returned), .. } => returned.id == id,
        _ => false,
    };
    let during = trace[start..].iter().map(|entry| &entry.what).skip_while(|what| !is_call(what));
    let marks = during.take_while(|what| !is_return(what)).filter_map(|what| match what {
        TraceEvent::Marked { node, mark, subject } if *node == client && *subject == u64::from(id.sequence) => {
            Some(*mark)
        }
        _ => None,
    });
    marks.collect()
}

/// Derives the explanation from the clerk's marks. Without an outcome, the operation is still pending.
pub fn reasoning(op: &KVSOperation, marks: &[Mark], outcome: Option<&Outcome>) -> Option<String> {
    let count = |wanted: Mark| marks.iter().filter(|mark| **mark == wanted).count();
    let tried = 1 + count(RETRIED);
    let left = tried.saturating_sub(count(NEVER_LEFT));
    let words = match outcome {
        None => explain_waiting(op, tried, left)?,
        Some(outcome) => {
            let judged = marks.iter().rev().find_map(|mark| explain_mark(op, *mark));
            judged.or_else(|| explain_outcome(op, outcome, tried, left))?
        }
    };
    Some(words)
}

fn explain_waiting(op: &KVSOperation, tried: usize, left: usize) -> Option<String> {
    Some(match (tried, left) {
        (1, 0) => "I dropped this request before sending it, so no copy can arrive. I'll retry.".into(),
        (1, _) => return None,
        (_, 0) => {
            format!(
                "I have tried {} and dropped every copy before sending it. So the write can't have happened.",
                times(tried)
            )
        }
        _ if !op.is_write() => {
            format!("No reply. A read changes nothing, so I simply retry. I have asked {}.", times(tried))
        }
        (_, 1) => "No reply. I sent the request once, and it may or may not have arrived.".into(),
        _ => format!("No reply. I can't tell whether my first request arrived. I have asked {}.", times(tried)),
    })
}

/// The explanation for a mark that ended an operation or replaced it by another one.
fn explain_mark(op: &KVSOperation, mark: Mark) -> Option<String> {
    let past = match op {
        KVSOperation::PutIf(_, _, Version::ABSENT) => String::from("the key exists now"),
        KVSOperation::PutIf(_, _, version) => format!("v{version} has been replaced"),
        _ => String::from("there is another version"),
    };
    Some(match mark {
        MAY_HAVE_ARRIVED => format!(
            "Version conflict: {past}. Either my first request or another client did that. I can't tell which, but no \
             late copy of mine can succeed now."
        ),
        COPIES_POSSIBLE => format!(
            "Version conflict: {past}. The network may have copied my request, and the first copy may have changed the \
             key. I can't tell whether it did, but no other copy can succeed now."
        ),
        BEFORE_RESTART => {
            "The server has restarted since my first request. It may have executed that request before the restart, so \
             I can't tell whether the write happened."
                .into()
        }
        MAY_STILL_ARRIVE => {
            "The key doesn't have that version yet. Another copy of my request may still arrive and succeed later. So \
             the outcome is unknown."
                .into()
        }
        NEVER_THERE => "The key doesn't exist, and I sent the request only once. So the write did not happen.".into(),
        FIRST_COPY => format!("The request was refused: {past}. I sent it only once, so the write did not happen."),
        TAKEN_FOR_SUCCESS => {
            format!(
                "This was a retry, and {past}. I assume that was my own write and report success, but I can't know."
            )
        }
        OVERWRITES => {
            "I wanted to create the key, but it already existed. I asked for its version and overwrote the value."
                .into()
        }
        PUT_ON_TOP => {
            "There was another version. I overwrote it with the same value, without reading what I replaced.".into()
        }
        _ => return None,
    })
}

/// The explanation for an outcome if [`explain_mark`] has none.
fn explain_outcome(op: &KVSOperation, outcome: &Outcome, tried: usize, left: usize) -> Option<String> {
    Some(match outcome {
        Outcome::Maybe | Outcome::MaybeClosed => format!(
            "I have asked {} and got no reply. A late copy may still arrive and succeed, so the outcome is unknown.",
            times(tried)
        ),
        Outcome::Unavailable if op.is_write() => {
            format!(
                "I have tried {} and dropped every copy before sending it. So the write did not happen.",
                times(tried)
            )
        }
        Outcome::Unavailable => {
            format!("I have asked {} and got no reply. A read changes nothing, so nothing is in doubt.", times(tried))
        }
        Outcome::Ok(KVSResponse::PutAt(_)) if left > 1 => format!(
            "I have asked {}. A version can be replaced only once, and the reply says that my request did it. So the \
             write happened exactly once.",
            times(tried)
        ),
        Outcome::Ok(_) => return None,
    })
}

fn times(count: usize) -> String {
    match count {
        1 => "once".into(),
        2 => "twice".into(),
        count => format!("{count} times"),
    }
}
