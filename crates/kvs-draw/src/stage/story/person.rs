//! Selects a person's card: her latest request in the story's words, what has come of it, and her buttons.

use std::fmt;

use kvs_layout::cluster::{Button, Card, Piece};
use kvs_layout::{Icon, Style};
use kvs_process::message::Message;
use kvs_process::model::OperationKind;
use kvs_process::process::NodeId;
use kvs_sim::{Input, Operation, TraceEvent};

use super::reply::{Reply, anomaly_of};
use crate::stage::detail::Detail;
use crate::stage::options::RequestButton;
use crate::stage::plot::StoryRun;
use crate::stage::view::ClusterView;
use crate::vocabulary::request_words;

/// How many of the latest trace entries are searched for a notification.
const ENTRIES_MAX: usize = 5_000;
/// With more people than this, they show only their names when the servers do.
const DETAILED_PEOPLE_MAX: usize = 4;

/// The words on a person's card.
pub(in crate::stage) struct Speech {
    /// Her request, her wish or her latest notification.
    subject: Option<String>,
    reply: Option<Reply>,
}

pub(super) fn card(view: &ClusterView<'_>, client: NodeId, detail: Detail) -> Card {
    Speech::of(view, client).into_card(view, client, detail)
}

/// Returns a card that is about as large as the one after a button has been pressed. Unless the run `is_foreseen`,
/// it has room for a request in plain words that gets no reply.
pub(super) fn card_after(view: &ClusterView<'_>, button: &RequestButton, detail: Detail, is_foreseen: bool) -> Card {
    let op = button.next_op(view.player);
    let (subject, reply) = if is_foreseen {
        (
            view.options.request_words(button.client, &op, button.call.to),
            Reply::confirmed(),
        )
    } else {
        (request_words(&op), Reply::unknown())
    };
    let speech = Speech {
        subject: Some(subject),
        reply: Some(reply),
    };
    speech.into_card(view, button.client, detail)
}

impl Speech {
    pub(in crate::stage) fn of(view: &ClusterView<'_>, client: NodeId) -> Self {
        let notification = notification(view, client);
        match shown_request(view, client) {
            Some((number, operation)) if notification.is_none() => Self {
                subject: Some(words_for(view, operation)),
                reply: Some(Reply::to(view, *number, operation)),
            },
            _ => Self {
                subject: notification.or_else(|| view.options.words.wish_of(view.name(client)).map(String::from)),
                reply: None,
            },
        }
    }

    pub(in crate::stage) fn is_empty(&self) -> bool {
        self.subject.is_none()
    }

    fn into_card(self, view: &ClusterView<'_>, client: NodeId, detail: Detail) -> Card {
        let hue = view.hue_of(client);
        let button = |(_, request): (usize, &RequestButton)| Button {
            icon: None,
            label: request.text(view.player, view.options),
            hue,
        };
        let buttons: Vec<Button> = view.options.buttons_of(client).map(button).collect();

        // Her only button already says what she has asked for.
        let is_on_button = matches!(&buttons[..], [only] if Some(&only.label) == self.subject.as_ref());
        let is_tight = matches!(detail, Detail::Essential | Detail::Name) && !view.options.is_scene;
        let mut rows = Vec::new();
        if detail > Detail::Name || view.people.len() <= DETAILED_PEOPLE_MAX {
            let is_reply_enough = self.reply.is_some() && (is_on_button || is_tight);
            if !is_reply_enough {
                rows.extend(self.subject.map(|words| vec![Piece::Words(words, Style::BODY)]));
            }
            rows.extend(self.reply.map(|reply| reply.into_row(is_tight)));
        }
        Card {
            title: vec![
                Piece::Icon(Icon::Person, hue),
                Piece::Words(view.name(client).into(), Style::NAME.in_hue(hue)),
            ],
            slots: vec![rows],
            buttons,
            ..Card::default()
        }
    }
}

/// Says it in one line, such as `check the seat: gets free, out of date`.
impl fmt::Display for Speech {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.subject.as_deref().unwrap_or_default())?;
        self.reply.iter().try_for_each(|reply| write!(f, ": {reply}"))
    }
}

/// Returns a person's latest request with its number in the history, unless it has only set the story up. That is the
/// case if she makes another later, and this one has ended as planned, before any fault.
pub(super) fn shown_request<'a>(view: &ClusterView<'a>, client: NodeId) -> Option<&'a (usize, Operation)> {
    let numbered = view.player.own_operation_of(client)?;
    let (number, operation) = numbered;
    let inputs = view.player.past_inputs().iter();
    let mut earlier = inputs.take_while(|(at, _)| at.time <= operation.called);
    let acts_later = |run: &StoryRun| operation.is_answered_by(run.start()) && run.later_clients.contains(&client);
    let is_setup = view.options.story_run().is_some_and(acts_later)
        && !earlier.any(|(_, input)| matches!(input, Input::Cut(_) | Input::Crash(_) | Input::Pause(_)))
        && anomaly_of(view, *number).is_none();
    (!is_setup).then_some(numbered)
}

/// Describes a new subscription or its latest notification, unless a call or a reply has followed it.
fn notification(view: &ClusterView<'_>, client: NodeId) -> Option<String> {
    if !view.config.supports(OperationKind::Subscribe) {
        return None;
    }
    let mut recent = view.player.trace().iter().rev().take(ENTRIES_MAX);
    let latest = recent.find(|entry| match entry.event {
        TraceEvent::ToOutside { node, .. } | TraceEvent::Input(Input::Watch { client: node, .. }) => node == client,
        _ => false,
    })?;
    match &latest.event {
        TraceEvent::ToOutside {
            message: Message::Noticed(report),
            ..
        } => Some(format!("notified: {:#}", report.notice)),
        TraceEvent::Input(Input::Watch { watch, .. }) if watch.is_on => {
            Some(format!("subscribes at {}", view.name(watch.server)))
        }
        _ => None,
    }
}

fn words_for(view: &ClusterView<'_>, operation: &Operation) -> String {
    let mut inputs = view.player.past_inputs().iter().rev();
    let call = inputs.find_map(|(at, input)| match input {
        Input::Call { client, call } if *client == operation.client() && at.time <= operation.called => Some(call),
        _ => None,
    });
    let server = call.and_then(|call| call.to);
    view.options.request_words(operation.client(), operation.op(), server)
}
