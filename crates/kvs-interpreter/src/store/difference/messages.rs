//! Describes how the reader's code and the reference code differ in the messages that they send.
//!
//! Messages that both versions of the code send are ignored; the others are *unmatched*. Two messages are *similar* if
//! they have the same receiver and the same variant. A message is quoted by its label, as in the pictures. If two
//! labels are equal, the description adds the field that differs.

use alloc::string::String;

use kvs_process::message::PeerMessage;
use kvs_process::model::KVSResponse;

use super::{CodeSide, Differ, Difference, Sides};
use crate::builtin::HostCall;
use crate::store::effects::Aspect;
use crate::store::payload::InterpretedPayload;
use crate::store::sent::{SendTiming, SentMessage};
use crate::view::View;

impl<'a> Differ<'a> {
    pub(super) fn diff_messages(&mut self, aspect: Aspect) -> Option<Difference> {
        let Sides { own, reference } = self.effects;
        let fuel = &mut self.printer.fuel;
        let unmatched = Sides {
            own: own.unmatched_messages(reference, fuel),
            reference: reference.unmatched_messages(own, fuel),
        };
        let chosen = unmatched.map(|all| {
            let mut candidates = all.iter().copied().filter(|sent| Aspect::of(sent.kind) == Some(aspect));
            // A leader that executes its log also repeats old replies, which their clients ignore.
            if aspect == Aspect::Replies {
                candidates.next_back()
            } else {
                candidates.next()
            }
        });
        let side = if chosen.own.is_some() {
            CodeSide::Own
        } else {
            CodeSide::Reference
        };
        let example = chosen[side]?;
        let (verb, object) = self.phrase(side, example, &unmatched[side])?;
        let sends = format!("{} {object}", verb.present);

        let similar = unmatched[side.other()]
            .iter()
            .find(|&&other| self.is_similar(example, other));
        if let Some(&reference) = similar
            && example.has_same_content(reference, &mut self.printer.fuel)
        {
            return Some(describe_timing(
                &sends,
                Sides {
                    own: example.timing,
                    reference: reference.timing,
                },
            ));
        }

        let counts = self.effects.map(|effects| self.count(example, &effects.sent));
        if counts[side.other()] > 0 {
            return Some(Difference {
                own: format!("{sends} {}", times(counts.own)),
                reference: format!("does that {}", times(counts.reference)),
            });
        }
        if side == CodeSide::Reference {
            let (own, reference) = if own.sent.is_empty() {
                ("sends nothing".into(), sends)
            } else {
                (format!("doesn't {} {object}", verb.plain), "does".into())
            };
            return Some(Difference { own, reference });
        }

        let Some(&instead) = similar.or(unmatched.reference.first()) else {
            let reference = if reference.sent.is_empty() {
                "sends nothing"
            } else {
                "doesn't"
            };
            return Some(Difference {
                own: sends,
                reference: reference.into(),
            });
        };
        let (verb, object) = self.phrase(CodeSide::Reference, instead, &unmatched.reference)?;
        let mut difference = Difference {
            own: sends,
            reference: format!("{} {object}", verb.present),
        };
        if difference.own == difference.reference {
            self.add_field(
                &mut difference,
                Sides {
                    own: example.content,
                    reference: instead.content,
                },
            );
        }
        Some(difference)
    }

    /// Whether the reader's code refuses a request that the reference doesn't.
    pub(super) fn refuses_wrongly(&mut self) -> bool {
        let Sides { own, reference } = self.effects;
        let extra = own.unmatched_messages(reference, &mut self.printer.fuel);
        extra
            .iter()
            .any(|sent| sent.kind == HostCall::SendReply && sent.content.name() == "Refused")
    }

    fn is_similar(&mut self, one: SentMessage<'_>, other: SentMessage<'_>) -> bool {
        one.kind == other.kind
            && one.body().name() == other.body().name()
            && one.to.is_like(other.to, &mut self.printer.fuel)
    }

    /// Counts the messages that have the receiver and the content of `example`.
    fn count(&mut self, example: SentMessage<'_>, all: &[SentMessage<'_>]) -> usize {
        let fuel = &mut self.printer.fuel;
        all.iter()
            .filter(|sent| sent.has_same_content(example, fuel) && sent.to.is_like(example.to, fuel))
            .count()
    }

    /// Tells two messages with the same label apart, if they differ in a field that is simple enough to quote.
    fn add_field(&mut self, difference: &mut Difference, contents: Sides<View<'a>>) {
        if let Some(part) = self.locate(contents, View::ABSENT).first()
            && let Sides {
                own: Some(own),
                reference: Some(reference),
            } = self.format_field(part)
        {
            difference.own = format!("{} with {own}", difference.own);
            difference.reference = format!("sends that message with {reference}");
        }
    }

    /// Returns a phrase such as "send" and "`Vote` to Tokyo and Lima". The receivers are those of all messages in
    /// `among` that carry the same data as `sent`.
    fn phrase(&mut self, side: CodeSide, sent: SentMessage<'a>, among: &[SentMessage<'a>]) -> Option<(Verb, String)> {
        let to = sent.receivers(among, &mut self.printer);
        let fuel = &mut self.printer.fuel;
        let (plain, present, object) = match sent.kind {
            HostCall::SendRedirect => {
                let target = sent.redirect_target(&mut self.printer);
                ("redirect", "redirects", format!("{to} to {target}"))
            }
            HostCall::SendReply => {
                let response: KVSResponse = sent.content.to_compiled(fuel).ok()?;
                match response.values() {
                    _ if response.refusal().is_some() => ("refuse", "refuses", format!("{to}'s request")),
                    Some([]) => ("reply", "replies", format!("to {to} with {}", response.quoted())),
                    _ => ("reply", "replies", format!("{} to {to}", response.quoted())),
                }
            }
            _ => {
                let message = InterpretedPayload::message(self.effects[side].code, sent.content.value, fuel).ok()?;
                let label = self.names.replace_ids(&message.label(PeerMessage::label).quoted());
                ("send", "sends", format!("{label} to {to}"))
            }
        };
        Some((Verb { plain, present }, object))
    }
}

/// The forms of a verb in "doesn't reply" and in "replies".
struct Verb {
    plain: &'static str,
    present: &'static str,
}

/// Describes two messages that differ only in how long they wait for the disk.
fn describe_timing(sends: &str, timing: Sides<SendTiming>) -> Difference {
    Difference::from_fn(&mut |side| match (timing[side], timing[side.other()]) {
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

fn times(count: usize) -> String {
    match count {
        1 => "once".into(),
        2 => "twice".into(),
        _ => format!("{count} times"),
    }
}
