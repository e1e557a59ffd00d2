//! The clauses for messages, timers, and what clients report.

use alloc::string::{String, ToString};

use kvs_process::message::{Label, Message, Timer};
use kvs_process::model::{KVSResponse, KVStoreError, Outcome};
use kvs_process::store::Names;
use kvs_process::store::invariant::LossReason;
use kvs_sim::words::term_words;

use super::paragraph::Clause;
use crate::events::{ClientReport, Lateness};

pub(super) const SYNCS: &str = "finishes writing to its disk";

/// How much of a message a sentence quotes.
#[derive(Clone, Copy)]
pub(crate) enum Quoting {
    Full,
    /// As much as an arrow on the stage shows.
    Brief,
}

pub(super) fn sending(message: &Message, receivers: &str, names: &Names, quoting: Quoting) -> String {
    if let Some(response) = message.as_response() {
        return match &response.result {
            KVSResponse::Refused(KVStoreError::Declined) => format!("sends a refusal to {receivers}"),
            result if result.values() == Some(&[]) => format!("replies to {receivers} with no value"),
            result => format!("replies {} to {receivers}", result.quoted()),
        };
    }
    match message {
        Message::Redirect { to: Some(to), .. } => format!("redirects {receivers} to {}", names.name(*to)),
        Message::Redirect { to: None, .. } => format!("tells {receivers} to try another server"),
        _ => format!("sends {} to {receivers}", quote(message, quoting)),
    }
}

pub(crate) fn arrival(message: &Message, sender: &str, lateness: Option<Lateness>, quoting: Quoting) -> String {
    let quoted = quote(message, quoting);
    match lateness {
        Some(Lateness::Duplicate) => format!("gets another copy of {quoted} from {sender}"),
        Some(Lateness::FromTerm(term)) => format!("gets {quoted}, which {sender} sent in {}", term_words(term)),
        // The order of messages matters in the report of a failure, but on the stage, overtaking is routine.
        Some(Lateness::Overtaken) if matches!(quoting, Quoting::Full) => {
            format!("gets {quoted} from {sender} out of order")
        }
        Some(Lateness::Overtaken) | None => format!("gets {quoted} from {sender}"),
    }
}

pub(crate) fn quote(message: &Message, quoting: Quoting) -> String {
    match message.as_response() {
        Some(response) if response.result.values() == Some(&[]) => "a reply with no value".into(),
        Some(response) => format!("the reply {}", response.result.quoted()),
        None if matches!(message, Message::Redirect { .. }) => "a redirect".into(),
        None => match quoting {
            Quoting::Full => message.label().quoted(),
            Quoting::Brief => message.label().quoted_briefly(),
        },
    }
}

/// Says what becomes of `count` messages, in words that follow "is" or "are".
pub(super) fn loss(why: LossReason, count: usize) -> &'static str {
    match (why, count) {
        (LossReason::Cut, 1) => "lost, because the link is cut",
        (LossReason::Cut, _) => "lost, because the links are cut",
        (LossReason::Down, 1) => "lost, because that server is down when it arrives",
        (LossReason::Down, _) => "lost, because those servers are down when they arrive",
        (LossReason::Overload, _) => "dropped, because the receiver's queue is full",
        (LossReason::Random | LossReason::Dropped, _) => "lost on the way",
    }
}

pub(super) fn timer(timer: &Timer) -> Clause {
    let label = timer.label();
    if label.is_action {
        Clause::Own(label.to_string())
    } else if label.kind == Label::UNNAMED_TIMER {
        Clause::Possessive("timer fires".into())
    } else {
        Clause::Possessive(format!("`{}` timer fires", label.kind))
    }
}

pub(crate) fn report(report: &ClientReport, names: &Names) -> String {
    match report {
        ClientReport::Called(request) => format!("calls `{}`", request.op),
        ClientReport::Noticed(noticed) => {
            format!(
                "gets the notification `{}` from {}",
                noticed.notice,
                names.name(noticed.server)
            )
        }
        ClientReport::Returned(_, outcome) => self::outcome(outcome),
    }
}

pub(crate) fn outcome(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Ok(KVSResponse::Refused(KVStoreError::Declined)) => "is refused".into(),
        Outcome::Ok(response) => match response.values() {
            Some([]) => "finds no value".into(),
            Some(_) => format!("reads {}", response.quoted()),
            None => format!("gets {}", response.quoted()),
        },
        Outcome::Maybe => "gives up without knowing whether the write happened".into(),
        Outcome::MaybeClosed => "can't tell whether the write happened".into(),
        Outcome::Unavailable => "gives up".into(),
    }
}
