//! The messages that a step has sent, and short descriptions of them.
//!
//! [`sent_messages`] extracts them from the step's recorded host calls. Replies and redirects to clients count as
//! messages, too. Descriptions merge messages with equal content, so a broadcast reads `Vote to Tokyo and Lima`.

use alloc::string::String;
use alloc::vec::Vec;
use core::iter;

use super::code::StoreCode;
use super::execution::RecordedCall;
use crate::builtin::HostCall;
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::value::Value;
use crate::view::{Printer, View};

/// The tag of `SendTiming::WhenWritten` in `library/zoo.rs`.
pub(super) const WHEN_WRITTEN_TAG: i128 = 1;
/// The tag of `SendTiming::WhenSynced` in `library/zoo.rs`.
pub(super) const WHEN_SYNCED_TAG: i128 = 2;

/// The maximum number of distinct messages that are described beside a line of code.
const DESCRIBED_MAX: usize = 4;

/// A message, a reply or a redirect.
#[derive(Clone, Copy)]
pub(super) struct SentMessage<'a> {
    pub(super) kind: HostCall,
    /// The receiving server of a message, or the request ID of a reply or a redirect.
    pub(super) to: View<'a>,
    pub(super) content: View<'a>,
    pub(super) timing: SendTiming,
}

/// When a message leaves its server.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SendTiming {
    AtOnce,
    /// Once everything written by the end of the step is durable.
    WhenWritten,
    /// The message leaves once all disk syncs requested before it have completed. The number says how many of those
    /// syncs this step requested.
    WhenSynced(usize),
}

pub(super) fn sent_messages<'a>(code: &'a StoreCode, calls: &'a [RecordedCall]) -> Vec<SentMessage<'a>> {
    let mut sent = Vec::new();
    let mut syncs = 0;
    for RecordedCall { kind, arguments, .. } in calls {
        if matches!(kind, HostCall::Sync | HostCall::SyncDirectory) {
            syncs += 1;
        }

        let [timing, to, content] = &arguments[..] else {
            continue;
        };
        let (to, content) = match kind {
            HostCall::SendMessage => (View::new(to, &code.node), View::new(content, &code.message.layout)),
            HostCall::SendReply => (View::new(to, &code.request_id), View::new(content, &code.response)),
            HostCall::SendRedirect => (View::new(to, &code.request_id), View::new(content, &code.redirect)),
            _ => continue,
        };
        let timing = match timing {
            Value::Number(WHEN_WRITTEN_TAG) => SendTiming::WhenWritten,
            Value::Number(WHEN_SYNCED_TAG) => SendTiming::WhenSynced(syncs),
            _ => SendTiming::AtOnce,
        };
        sent.push(SentMessage {
            kind: *kind,
            to,
            content,
            timing,
        });
    }
    sent
}

impl<'a> SentMessage<'a> {
    /// Whether this is a message between servers, as opposed to a reply or a redirect.
    pub(super) fn is_to_server(self) -> bool {
        self.kind == HostCall::SendMessage
    }

    pub(super) fn has_same_content(self, other: Self, fuel: &mut Fuel) -> bool {
        self.kind == other.kind && self.content.is_like(other.content, fuel)
    }

    /// Returns the enum that says what kind of message this is, unwrapping a struct such as `Message { term, body }`.
    pub(super) fn body(self) -> View<'a> {
        iter::once(self.content)
            .chain(self.content.parts())
            .find(|part| matches!(part.layout, Layout::Enum(_)))
            .unwrap_or(self.content)
    }

    /// Formats the body in about `width` characters. The reply to a read shows only its values, without their causal
    /// context.
    pub(super) fn brief(self, printer: &mut Printer<'_>, width: usize) -> String {
        let body = self.body();
        if self.kind == HostCall::SendReply && body.name() == "GetResult" {
            format!("GetResult {}", printer.brief(body.part(0), width))
        } else {
            printer.brief(body, width)
        }
    }

    fn receiver(self, printer: &mut Printer<'_>) -> String {
        let node = if self.is_to_server() {
            self.to
        } else {
            self.to.client_node()
        };
        printer.brief(node, usize::MAX)
    }

    /// Lists the receivers of the messages in `all` that have this message's content, as in `Tokyo and Lima`.
    pub(super) fn receivers(self, all: &[Self], printer: &mut Printer<'_>) -> String {
        let mut names = Vec::new();
        for &other in all {
            if self.has_same_content(other, &mut printer.fuel) {
                let name = other.receiver(printer);
                if !names.contains(&name) {
                    names.push(name);
                }
            }
        }
        join_with_and(&names)
    }

    /// Names the server to which a redirect points.
    pub(super) fn redirect_target(self, printer: &mut Printer<'_>) -> String {
        self.content
            .parts()
            .next()
            .map_or_else(|| "any other server".into(), |node| printer.brief(node, usize::MAX))
    }
}

fn join_with_and(items: &[String]) -> String {
    match items {
        [first @ .., last] if !first.is_empty() => format!("{} and {last}", first.join(", ")),
        _ => items.concat(),
    }
}

/// Describes the first few distinct messages, each in about `width` characters, as in `Vote to Berlin`.
pub(super) fn describe_sent(all: &[SentMessage<'_>], printer: &mut Printer<'_>, width: usize) -> Vec<String> {
    let mut texts = Vec::new();
    let mut rest = all.to_vec();
    while let Some(&first) = rest.first() {
        if texts.len() == DESCRIBED_MAX {
            texts.push(format!("…{} more", rest.len()));
            break;
        }
        let to = first.receivers(&rest, printer);
        texts.push(match first.kind {
            HostCall::SendRedirect => format!("redirects {to} to {}", first.redirect_target(printer)),
            _ => format!("{} to {to}", first.brief(printer, width.saturating_sub(to.len()))),
        });
        rest.retain(|&other| !first.has_same_content(other, &mut printer.fuel));
    }
    texts
}
