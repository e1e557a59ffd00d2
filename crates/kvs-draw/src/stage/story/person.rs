//! Selects a person's card: her latest request in the words of its button, and what has come of it.

use kvs_layout::cluster::{Card, Piece, Row};
use kvs_layout::{Icon, Style};
use kvs_process::client::ClientNode;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, KVSResponse, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_sim::check::{AnomalyKind, all_lost_writes};
use kvs_sim::{Input, Operation};

use super::Story;
use crate::colors::{BAD_HUE, GOOD_HUE, Hue, MUTED_HUE};
use crate::stage::speech::Speaker;
use crate::stage::view::ClusterView;
use crate::vocabulary::{plain, request_words, values_words};

pub(super) fn card(view: &ClusterView<'_>, client: NodeId, story: &Story) -> Card {
    let hue = view.hue_of(client);
    let notification = Speaker { view, client }.notification();
    let rows = match (notification, shown_request(view, client, story)) {
        (Some(speech), _) => vec![vec![Piece::Words(speech.words, Style::BODY)]],
        (None, Some((number, operation))) => {
            let asked = Piece::Words(words_for(view, operation), Style::BODY);
            [vec![vec![asked]], outcome(view, *number, operation)].concat()
        }
        (None, None) => Vec::new(),
    };
    Card {
        title: vec![
            Piece::Icon(Icon::Person, hue),
            Piece::Words(view.name(client).into(), Style::NAME.in_hue(hue)),
        ],
        slots: vec![rows],
        ..Card::default()
    }
}

/// Returns a person's latest request with its number in the history, unless it has only set the story up. That is the
/// case if she makes another later, and this one has ended as planned, before any fault.
pub(super) fn shown_request<'a>(
    view: &ClusterView<'a>,
    client: NodeId,
    story: &Story,
) -> Option<&'a (usize, Operation)> {
    let numbered = view.player.own_operation_of(client)?;
    let (number, operation) = numbered;
    let inputs = view.player.past_inputs().iter();
    let mut earlier = inputs.take_while(|(at, _)| at.time <= operation.called);
    let follows_fault = earlier.any(|(_, input)| matches!(input, Input::Cut(_) | Input::Crash(_) | Input::Pause(_)));
    let is_setup = operation.is_answered_by(story.start)
        && story.later_clients.contains(&client)
        && !follows_fault
        && anomaly_of(view, *number).is_none();
    (!is_setup).then_some(numbered)
}

/// Returns the kind of the run's latest anomaly, if that is about the operation with this number.
pub(super) fn anomaly_of(view: &ClusterView<'_>, number: usize) -> Option<AnomalyKind> {
    let anomaly = view.player.anomaly()?;
    (anomaly.subject == number).then_some(anomaly.kind)
}

/// Prefers the label of the author's button for the same request.
fn words_for(view: &ClusterView<'_>, operation: &Operation) -> String {
    let buttons = view.options.buttons_of(operation.client()).map(|(_, button)| button);
    let same: Vec<_> = buttons.filter(|button| button.call.op == *operation.op()).collect();
    let mut inputs = view.player.past_inputs().iter().rev();
    let call = inputs.find_map(|(at, input)| match input {
        Input::Call { client, call } if *client == operation.client() && at.time <= operation.called => Some(call),
        _ => None,
    });
    // A label may name the server, as in "read in Tokyo".
    let button = same
        .iter()
        .find(|button| call.is_some_and(|call| call.to == button.call.to));
    let label = button.and_then(|button| button.label.clone());
    label.unwrap_or_else(|| request_words(operation.op()))
}

/// The outcome is the largest text. If the client is mistaken about it, the truth is.
fn outcome(view: &ClusterView<'_>, number: usize, operation: &Operation) -> Vec<Row> {
    let Some(ended) = &operation.ended else {
        let mut rows = vec![vec![Piece::Words("waits…".into(), Style::BODY)]];
        let queued = view.player.waiting_calls(operation.client());
        rows.extend((queued > 0).then(|| remark(&format!("+{queued} queued"), MUTED_HUE)));
        return rows;
    };
    let response = match &ended.outcome {
        Outcome::Ok(response) => response,
        Outcome::Unavailable => return vec![large("no reply", BAD_HUE)],
        Outcome::Maybe | Outcome::MaybeClosed => {
            return vec![large("no reply", BAD_HUE), remark("outcome unknown", MUTED_HUE)];
        }
    };

    let anomaly = anomaly_of(view, number);
    let is_wrong = anomaly == Some(AnomalyKind::WrongAnswer);
    let client = view.world.node(operation.client()).as_client();
    let is_uncommitted = client.is_some_and(ClientNode::is_in_transaction) && !operation.op().puts().is_empty();
    if response.refusal().is_some() {
        vec![large("refused", Hue::None)]
    } else if anomaly == Some(AnomalyKind::LostWrite) || is_lost(view, operation) {
        vec![large("lost", BAD_HUE), remark("although confirmed", BAD_HUE)]
    } else if *operation.op() == KVSOperation::Transaction(TransactionOp::Abort) {
        vec![large("aborted", Hue::None)]
    } else if is_uncommitted {
        vec![large("not committed", MUTED_HUE)]
    } else if response.is_confirmation() && is_wrong {
        vec![large("went through", BAD_HUE)]
    } else if response.is_confirmation() {
        vec![[large("confirmed", GOOD_HUE), vec![Piece::Icon(Icon::Check, GOOD_HUE)]].concat()]
    } else {
        answer(view, operation, response, is_wrong)
    }
}

/// Whether a confirmed write is gone. A later anomaly, such as the read that misses it, doesn't bring it back.
fn is_lost(view: &ClusterView<'_>, write: &Operation) -> bool {
    let Some(run) = view.player.checked_run() else {
        return false;
    };
    let lost = all_lost_writes(&run, &|key| write.op().writes(key), &|_, _| false);
    lost.iter().any(|operation| operation.id == write.id)
}

fn answer(view: &ClusterView<'_>, operation: &Operation, response: &KVSResponse, is_wrong: bool) -> Vec<Row> {
    let gets = |words: &str, hue| [vec![Piece::Words("gets".into(), Style::BODY)], large(words, hue)].concat();
    let (KVSOperation::Get(key), Some(values)) = (operation.op(), response.values()) else {
        let hue = if is_wrong { BAD_HUE } else { Hue::None };
        return vec![gets(&plain(&response.to_string()), hue)];
    };
    let mut words = values_words(values);
    if let KVSResponse::GetAt(found) = response {
        words += &view.version_suffix(found.version);
    }
    // A single server would never give several values, but a store that keeps them does so on purpose.
    let is_wrong = is_wrong && values.len() <= 1;
    let hue = match values {
        _ if is_wrong => BAD_HUE,
        [only] => view.strong_hue_of_value(key, only),
        _ => Hue::None,
    };
    let mut rows = vec![gets(&words, hue)];
    if is_wrong && is_out_of_date(view, operation, values) {
        rows.push(remark("out of date", BAD_HUE));
    }
    rows
}

/// Whether a read has found a value that another had replaced, with a confirmation, before the read began.
fn is_out_of_date(view: &ClusterView<'_>, read: &Operation, found: &[Value]) -> bool {
    let (Some(key), [value]) = (read.op().key(), found) else {
        return false;
    };
    let earlier = || view.player.history().latest(read.called);
    let Some(write) = earlier().find(|write| write.op().puts().contains(&(key, value))) else {
        return false;
    };
    earlier()
        .any(|later| later.op().writes(key) && later.is_answered_by(read.called) && write.is_answered_by(later.called))
}

fn large(words: &str, hue: Hue) -> Row {
    vec![Piece::Words(words.into(), Style::VALUE.in_hue(hue))]
}

fn remark(words: &str, hue: Hue) -> Row {
    vec![Piece::Words(words.into(), Style::LABEL.in_hue(hue))]
}
