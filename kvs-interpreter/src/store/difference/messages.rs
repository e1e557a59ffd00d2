//! Describes how the reader's code and the reference code differ in the messages that they send.
//!
//! Messages that both versions of the code send are ignored; the others are *unmatched*. Two messages are *similar* if
//! they have the same receiver and the same variant. If the two versions send similar unmatched messages, the
//! description points out the detail that differs. Otherwise, it says what each version sends or fails to send.
//!
//! These methods of [`Differ`] return a [`Difference`], which has a phrase for each of the two [`Sides`]: `own` is the
//! reader's code, and `reference` is the correct code that it is compared with.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::model::KVSResponse;

use super::values::{Descent, DifferingPart};
use super::{CodeSide, Differ, Difference, Sides, WIDTH};
use crate::builtin::HostCall;
use crate::store::sent::{SendTiming, SentMessage};
use crate::view::View;

/// How many levels deep to search a message for a client's operation.
const OPERATION_DEPTH_MAX: usize = 3;

impl<'a> Differ<'a> {
    pub(super) fn diff_messages(&mut self) -> Option<Difference> {
        let Sides { own, reference } = self.effects;
        let fuel = &mut self.printer.fuel;
        let unmatched = Sides {
            own: own.unmatched_messages(reference, fuel),
            reference: reference.unmatched_messages(own, fuel),
        };
        let chosen = unmatched.map(|messages| most_significant(messages));
        if let Some(own) = chosen.own
            && let Some(&reference) = unmatched.reference.iter().find(|&&other| self.is_similar(own, other))
        {
            return Some(self.describe_similar(Sides { own, reference }, &unmatched));
        }

        let example = chosen.own.or(chosen.reference)?;
        if let Some(difference) = self.diff_counts(example) {
            return Some(difference);
        }

        let difference = Difference::from_fn(&mut |side| match chosen[side] {
            Some(sent) if sent.is_to_server() => self.send_phrase(sent, sent.body().name(), &unmatched[side]),
            Some(sent) => {
                let content = self.format_reply(sent);
                self.send_phrase(sent, &content, &unmatched[side])
            }
            None => self.omission_phrase(side, example, &unmatched[side.other()]),
        });
        if difference.own != difference.reference {
            return Some(difference);
        }

        // The two descriptions are identical, so both versions of the code give the same answer to the same client, but
        // for different requests. Name the requests instead.
        Some(Difference::from_fn(&mut |side| {
            let request_id = chosen[side].unwrap_or(example).to;
            format!("answers {}", self.quote(request_id))
        }))
    }

    /// Whether two messages have the same receiver and variant.
    fn is_similar(&mut self, one: SentMessage<'_>, other: SentMessage<'_>) -> bool {
        one.kind == other.kind
            && one.body().name() == other.body().name()
            && one.to.is_like(other.to, &mut self.printer.fuel)
    }

    /// Describes how many messages with the receiver and variant of `example` the reader's code and the reference each
    /// send. Returns `None` unless both send at least one.
    fn diff_counts(&mut self, example: SentMessage<'a>) -> Option<Difference> {
        let counts = self.effects.map(|effects| {
            effects
                .sent
                .iter()
                .filter(|&&sent| self.is_similar(example, sent))
                .count()
        });
        if counts.own == 0 || counts.reference == 0 {
            return None;
        }

        let content = if example.kind == HostCall::SendReply {
            ""
        } else {
            example.body().name()
        };
        let sends = self.send_phrase(example, content, &[example]);
        Some(Difference {
            own: format!("{sends} {}", times(counts.own)),
            reference: format!("does that {}", times(counts.reference)),
        })
    }

    /// Describes two messages that differ only in their fields, or in when they are sent.
    fn describe_similar(
        &mut self,
        sent: Sides<SentMessage<'a>>,
        unmatched: &Sides<Vec<SentMessage<'a>>>,
    ) -> Difference {
        if sent.own.has_same_content(sent.reference, &mut self.printer.fuel) {
            return self.describe_timing(sent);
        }
        if sent.own.kind == HostCall::SendReply {
            let Sides { own, reference } = sent.map(|&reply| self.format_reply(reply));
            if own != reference {
                return Difference {
                    own: self.send_phrase(sent.own, &own, &unmatched.own),
                    reference: format!("replies `{reference}`"),
                };
            }
        }

        // A message may be a struct such as `Message { term, body }`. If the two bodies are equal, compare the whole
        // structs, because the difference must be in another field.
        let has_same_body = sent.own.body().is_like(sent.reference.body(), &mut self.printer.fuel);
        let values = sent.map(|sent| if has_same_body { sent.content } else { sent.body() });
        let part = self.locate(values, View::ABSENT, Descent::OnlyDifference);
        let name = message_name(sent.own);

        if sent.own.is_to_server()
            && let Some(own) = find_operation(part.values.own, OPERATION_DEPTH_MAX)
            && let Some(reference) = find_operation(part.values.reference, OPERATION_DEPTH_MAX)
            && !own.is_like(reference, &mut self.printer.fuel)
        {
            let sends = self.send_phrase(sent.own, name, &unmatched.own);
            return Difference {
                own: format!("{sends} with {}", self.quote(own)),
                reference: format!("sends that message with {}", self.quote(reference)),
            };
        }
        if !part.path.is_empty() {
            return self.describe_field(sent, unmatched, &part);
        }

        // There is no single field to point at, so show both messages in full if they are simple enough.
        Difference::from_fn(&mut |side| {
            let content = self.format_if_simple(values[side]);
            self.send_phrase(sent[side], content.as_deref().unwrap_or(name), &unmatched[side])
        })
    }

    /// Describes two messages that differ only in how long they wait for the disk.
    fn describe_timing(&mut self, sent: Sides<SentMessage<'a>>) -> Difference {
        let sends = if sent.own.is_to_server() {
            self.send_phrase(sent.own, message_name(sent.own), &[sent.own])
        } else {
            "replies".into()
        };
        Difference::from_fn(&mut |side| match (sent[side].timing, sent[side.other()].timing) {
            (SendTiming::AtOnce, _) => format!("{sends} immediately"),
            (_, SendTiming::AtOnce) => match side {
                CodeSide::Own => format!("waits for the disk before it {sends}"),
                CodeSide::Reference => "waits for the disk".into(),
            },
            (SendTiming::WhenWritten, _) => format!("{sends} once all its writes are durable"),
            (SendTiming::WhenSynced(0), _) => format!("{sends} after the syncs of earlier steps"),
            (SendTiming::WhenSynced(syncs), _) => format!("{sends} after syncing {}", times(syncs)),
        })
    }

    /// Describes two messages that differ in the field `part`.
    fn describe_field(
        &mut self,
        sent: Sides<SentMessage<'a>>,
        unmatched: &Sides<Vec<SentMessage<'a>>>,
        part: &DifferingPart<'a>,
    ) -> Difference {
        // The description names the receivers only for the reader's code, and then says that the reference "sends that
        // message". For that to be true, list only the receivers to which the reference sends the quoted content.
        let mut common = unmatched.own.clone();
        common.retain(|&own| {
            unmatched.reference.iter().any(|&other| {
                self.is_similar(own, other) && other.has_same_content(sent.reference, &mut self.printer.fuel)
            })
        });
        let sends = self.send_phrase(sent.own, message_name(sent.own), &common);

        let fields = self.format_field(part);
        let own = match fields.own {
            Some(field) => format!("{sends} with {field}"),
            None => sends,
        };
        let verb = if sent.own.is_to_server() {
            "sends that message"
        } else {
            "replies"
        };
        let field = fields
            .reference
            .unwrap_or_else(|| format!("a different value for {}", part.name()));
        Difference {
            own,
            reference: format!("{verb} with {field}"),
        }
    }

    /// Returns a phrase such as "sends `Vote` to Tokyo and Lima". The receivers are those of all messages in `among`
    /// that carry the same data as `sent`. `content` is the text to quote, here `Vote`, and is left out if it is empty.
    fn send_phrase(&mut self, sent: SentMessage<'a>, content: &str, among: &[SentMessage<'a>]) -> String {
        let to = sent.receivers(among, &mut self.printer);
        match (sent.kind, content) {
            (HostCall::SendRedirect, _) => format!("redirects {to} to {}", sent.redirect_target(&mut self.printer)),
            (HostCall::SendReply, "") => format!("replies to {to}"),
            (HostCall::SendReply, _) => format!("replies `{content}` to {to}"),
            (_, "") => format!("sends a message to {to}"),
            _ => format!("sends `{content}` to {to}"),
        }
    }

    /// Returns a phrase such as "doesn't send `Vote` to Tokyo" for the code on `side`. `unmatched` are the messages
    /// that only the other side sends, and `missing` is the one to describe.
    fn omission_phrase(&mut self, side: CodeSide, missing: SentMessage<'a>, unmatched: &[SentMessage<'a>]) -> String {
        let sent = &self.effects[side].sent;
        if missing.is_to_server() {
            if sent.is_empty() {
                return "sends nothing".into();
            }
            let mut omitted = unmatched.to_vec();
            omitted.retain(|&theirs| !sent.iter().any(|&own| self.is_similar(own, theirs)));
            self.send_phrase(missing, missing.body().name(), &omitted)
                .replacen("sends", "doesn't send", 1)
        } else if sent.iter().all(|message| message.is_to_server()) {
            "doesn't reply".into()
        } else if missing.kind == HostCall::SendRedirect {
            format!("doesn't redirect {}", self.quote(missing.to))
        } else {
            format!(
                "doesn't reply `{}` to {}",
                self.format_reply(missing),
                self.quote(missing.to)
            )
        }
    }

    /// Formats a reply the way a client sees it, without the reason for a refusal.
    fn format_reply(&mut self, sent: SentMessage<'_>) -> String {
        if sent.kind == HostCall::SendReply
            && let Ok(response) = sent.body().to_compiled::<KVSResponse>(&mut self.printer.fuel)
        {
            return if response.refusal().is_some() {
                "refused".into()
            } else {
                response.to_string()
            };
        }
        sent.brief(&mut self.printer, WIDTH)
    }
}

/// Picks the message to describe. Replies and redirects take priority, because clients can observe them.
fn most_significant<'a>(messages: &[SentMessage<'a>]) -> Option<SentMessage<'a>> {
    messages
        .iter()
        .find(|message| !message.is_to_server())
        .or(messages.first())
        .copied()
}

/// Returns the variant name of a message between servers, or an empty string for a reply or a redirect.
fn message_name(sent: SentMessage<'_>) -> &str {
    if sent.is_to_server() { sent.body().name() } else { "" }
}

/// Finds a client's operation within `depth` levels of `value`, without looking inside collections.
fn find_operation(value: View<'_>, depth: usize) -> Option<View<'_>> {
    if value.is_operation() {
        return Some(value);
    }
    if depth == 0 || value.collection().is_some() {
        return None;
    }
    value.parts().find_map(|part| find_operation(part, depth - 1))
}

fn times(count: usize) -> String {
    match count {
        1 => "once".into(),
        2 => "twice".into(),
        _ => format!("{count} times"),
    }
}
