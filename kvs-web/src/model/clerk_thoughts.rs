//! Explains in the first person why a clerk retries a request, and why it does or doesn't know the outcome.
//!
//! The *clerk* is the client library of the versioned store, named as in MIT's course 6.5840. It leaves a [`Mark`] in
//! the trace for each of its decisions, and this module turns the marks of one operation into sentences.

use kvs_core::stores::versioned::ConditionalPuts;
use kvs_core::stores::versioned::clerk::{
    BEFORE_RESTART, CONFLICT_ON_ONLY_ATTEMPT, COPIES_POSSIBLE, MAY_HAVE_ARRIVED, MAY_STILL_ARRIVE,
    NO_KEY_ON_ONLY_ATTEMPT, REQUEST_DROPPED, TAKEN_FOR_SUCCESS,
};
use kvs_player::Player;
use kvs_process::client::RETRIED;
use kvs_process::message::Message;
use kvs_process::model::{KVSOperation, KVSResponse, Outcome, Version};
use kvs_process::process::Mark;
use kvs_sim::{Operation, TraceEntry, TraceEvent};

/// Explains in the first person what a client currently knows about an operation. Returns `None` if there is nothing to
/// explain, or if this is not the store with conditional puts.
pub fn thoughts(player: &Player, operation: &Operation) -> Option<String> {
    // Only the clients of the store with conditional puts record the reasons for their decisions.
    player.config().protocol.downcast_ref::<ConditionalPuts>()?;
    let outcome = operation
        .ended
        .as_ref()
        .filter(|ended| ended.at <= player.now())
        .map(|ended| &ended.outcome);
    let op = operation.op();
    let marks = marks_during(player.trace(), operation);
    let attempts = Attempts::count(&marks);

    let Some(outcome) = outcome else {
        return explain_waiting(op, attempts);
    };
    marks
        .iter()
        .rev()
        .find_map(|mark| explain_mark(op, *mark))
        .or_else(|| explain_outcome(op, outcome, attempts))
}

/// How often a clerk (the client library) has tried to send a request.
#[derive(Clone, Copy)]
struct Attempts {
    /// The first attempt and all retries.
    tried: usize,
    /// The number of attempts that reached the network. The client dropped the others itself, so it knows that they had
    /// no effect.
    sent: usize,
}

impl Attempts {
    fn count(marks: &[Mark]) -> Self {
        let count = |wanted: Mark| marks.iter().filter(|mark| **mark == wanted).count();
        let tried = 1 + count(RETRIED);
        Self {
            tried,
            sent: tried.saturating_sub(count(REQUEST_DROPPED)),
        }
    }
}

/// Returns the marks that the client left between the operation's call and its return, in order.
fn marks_during(trace: &[TraceEntry], operation: &Operation) -> Vec<Mark> {
    let id = operation.id;
    let client = operation.client();
    let start = trace.partition_point(|entry| entry.time < operation.called);
    let is_call = |event: &TraceEvent| match event {
        TraceEvent::ToOutside {
            message: Message::Called(request),
            ..
        } => request.id == id,
        _ => false,
    };
    let is_return = |event: &TraceEvent| match event {
        TraceEvent::ToOutside {
            message: Message::Returned(returned),
            ..
        } => returned.id == id,
        _ => false,
    };

    trace[start..]
        .iter()
        .map(|entry| &entry.event)
        .skip_while(|event| !is_call(event))
        .take_while(|event| !is_return(event))
        .filter_map(|event| match event {
            TraceEvent::Marked { node, mark, subject } if *node == client && *subject == u64::from(id.sequence) => {
                Some(*mark)
            }
            _ => None,
        })
        .collect()
}

/// Explains why an operation is still pending. Returns `None` while the first attempt is simply under way.
fn explain_waiting(op: &KVSOperation, Attempts { tried, sent }: Attempts) -> Option<String> {
    if tried == 1 {
        return (sent == 0)
            .then(|| "I dropped this request before sending it, so no copy can arrive. I'll retry.".into());
    }

    let how_often = times(tried);
    Some(if sent == 0 {
        format!("I have tried {how_often} and dropped every copy before sending it. So the write can't have happened.")
    } else if !op.is_write() {
        format!("No reply. A read changes nothing, so I simply retry. I have asked {how_often}.")
    } else if sent == 1 {
        "No reply. I sent the request once, and it may or may not have arrived.".into()
    } else {
        format!("No reply. I can't tell whether my first request arrived. I have asked {how_often}.")
    })
}

/// Turns a mark (a note that the client left in the trace) into a sentence about why the client ended the operation.
/// Returns `None` for marks about anything else.
fn explain_mark(op: &KVSOperation, mark: Mark) -> Option<String> {
    let cause = match op {
        KVSOperation::PutIf(_, _, Version::ABSENT) => String::from("the key exists now"),
        KVSOperation::PutIf(_, _, version) => format!("v{version} has been replaced"),
        _ => String::from("there is another version"),
    };
    Some(match mark {
        MAY_HAVE_ARRIVED => format!(
            "Version conflict: {cause}. Either my first request or another client did that. I can't tell which, but \
             no late copy of mine can succeed now."
        ),
        COPIES_POSSIBLE => format!(
            "Version conflict: {cause}. The network may have copied my request, and the first copy may have changed \
             the key. I can't tell whether it did, but no other copy can succeed now."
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
        NO_KEY_ON_ONLY_ATTEMPT => {
            "The key doesn't exist, and I sent the request only once. So the write did not happen.".into()
        }
        CONFLICT_ON_ONLY_ATTEMPT => {
            format!("The request was refused: {cause}. I sent it only once, so the write did not happen.")
        }
        TAKEN_FOR_SUCCESS => {
            format!(
                "This was a retry, and {cause}. I assume that was my own write and report success, but I can't know."
            )
        }
        _ => return None,
    })
}

/// Explains an operation's outcome when the client has left no note about it in the trace. Returns `None` for an
/// ordinary reply, which needs no explanation.
fn explain_outcome(op: &KVSOperation, outcome: &Outcome, Attempts { tried, sent }: Attempts) -> Option<String> {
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
            format!(
                "I have asked {} and got no reply. A read changes nothing, so nothing is in doubt.",
                times(tried)
            )
        }
        Outcome::Ok(KVSResponse::PutAt(_)) if sent > 1 => format!(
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
