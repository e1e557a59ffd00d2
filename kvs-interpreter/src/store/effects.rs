//! The effects of a step by kind, in the form in which two steps are compared.

use alloc::string::String;
use alloc::vec::Vec;

use super::record::{Call, Execution};
use super::text::Code;
use crate::builtin::HostCall;
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::value::Value;
use crate::view::{Printer, View};

pub(super) struct Effects<'a> {
    /// Their order doesn't count, because the network doesn't keep it.
    pub(super) sent: Vec<Sent<'a>>,
    pub(super) state: View<'a>,
    /// The value that was saved last.
    pub(super) saved: Option<View<'a>>,
    pub(super) writes: Vec<&'a Call>,
    /// The last call for each timer.
    pub(super) timers: Vec<TimerCall<'a>>,
}

/// A message, a reply or a redirect.
#[derive(Clone, Copy)]
pub(super) struct Sent<'a> {
    pub(super) kind: HostCall,
    /// A server, or the ID of a request.
    pub(super) to: View<'a>,
    pub(super) content: View<'a>,
    pub(super) leaves: Leaves,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Leaves {
    AtOnce,
    WhenWritten,
    /// After the syncs of earlier steps, and so many of this one.
    WhenSynced(usize),
}

#[derive(Clone, Copy)]
pub(super) struct TimerCall<'a> {
    pub(super) timer: View<'a>,
    /// In microseconds. None if the call cancels the timer.
    pub(super) after: Option<i128>,
}

impl Execution {
    /// Returns None if the step has trapped.
    pub(super) fn effects(&self, fuel: &mut Fuel) -> Option<Effects<'_>> {
        let state = View::new(self.after.as_ref().ok()?, &self.code.state.own);
        let (mut saved, mut writes, mut timers) = (None, Vec::new(), Vec::<TimerCall<'_>>::new());
        for call in &self.calls {
            match (call.kind, &call.arguments[..]) {
                (HostCall::Save, [_, value]) => saved = Some(View::new(value, &call.layout)),
                (HostCall::SetTimer | HostCall::CancelTimer, [_, timer, after @ ..]) => {
                    timers.retain(|earlier| !earlier.timer.value.equals(timer, fuel));
                    let after = after.first().and_then(|span| span.part(0).ok()?.number().ok());
                    timers.push(TimerCall { timer: View::new(timer, &self.code.timer.own), after });
                }
                (kind, _) if kind.writes_file() => writes.push(call),
                _ => {}
            }
        }
        Some(Effects { sent: sent(&self.code, &self.calls), state, saved, writes, timers })
    }

    /// Whether both steps have ended, with the same effects.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        let fuel = &mut Fuel::for_comparing();
        let (Some(own), Some(other)) = (self.effects(fuel), other.effects(fuel)) else { return false };
        own.sent.len() == other.sent.len()
            && own.extra_sent(&other, fuel).is_empty()
            && own.state.is_like(other.state, fuel)
            && own.saves_like(&other, fuel)
            && own.first_other_write(&other, fuel).is_none()
            && own.timers.len() == other.timers.len()
            && own.extra_timer(&other, fuel).is_none()
    }
}

impl<'a> Effects<'a> {
    /// Returns the messages that `other` doesn't send, or not as often.
    pub(super) fn extra_sent(&self, other: &Self, fuel: &mut Fuel) -> Vec<Sent<'a>> {
        let extra = unmatched(self.sent.len(), other.sent.len(), &mut |own, theirs| {
            let (own, theirs) = (self.sent[own], other.sent[theirs]);
            own.leaves == theirs.leaves && own.to.is_like(theirs.to, fuel) && own.has_content_of(theirs, fuel)
        });
        extra.into_iter().map(|index| self.sent[index]).collect()
    }

    pub(super) fn saves_like(&self, other: &Self, fuel: &mut Fuel) -> bool {
        match (self.saved, other.saved) {
            (Some(own), Some(theirs)) => own.is_like(theirs, fuel),
            (own, theirs) => own.is_none() && theirs.is_none(),
        }
    }

    /// Returns the index at which the writes to the disk begin to differ.
    pub(super) fn first_other_write(&self, other: &Self, fuel: &mut Fuel) -> Option<usize> {
        let alike = self.writes.iter().zip(&other.writes).take_while(|(own, theirs)| {
            // The first argument is the `&mut` to the disk.
            let mut arguments = own.arguments.iter().zip(&theirs.arguments).skip(1);
            own.kind == theirs.kind && arguments.all(|(own, theirs)| own.equals(theirs, fuel))
        });
        Some(alike.count()).filter(|&count| count < self.writes.len().max(other.writes.len()))
    }

    /// Returns the last timer with which `other` doesn't do the same.
    pub(super) fn extra_timer(&self, other: &Self, fuel: &mut Fuel) -> Option<View<'a>> {
        let mut calls = self.timers.iter();
        Some(calls.rfind(|own| other.call_for(own.timer, fuel).is_none_or(|theirs| theirs.after != own.after))?.timer)
    }

    pub(super) fn call_for(&self, timer: View<'_>, fuel: &mut Fuel) -> Option<TimerCall<'a>> {
        self.timers.iter().find(|call| call.timer.is_like(timer, fuel)).copied()
    }
}

/// Pairs the items of two lists with these lengths. Returns the indexes of those in the first that have no partner.
pub(super) fn unmatched(own: usize, theirs: usize, is_pair: &mut dyn FnMut(usize, usize) -> bool) -> Vec<usize> {
    let mut left: Vec<_> = (0..own).collect();
    for theirs in 0..theirs {
        if let Some(position) = left.iter().position(|&own| is_pair(own, theirs)) {
            left.remove(position);
        }
    }
    left
}

pub(super) fn sent<'a>(code: &'a Code, calls: &'a [Call]) -> Vec<Sent<'a>> {
    let (mut sent, mut syncs) = (Vec::new(), 0);
    for Call { kind, arguments, .. } in calls {
        syncs += usize::from(matches!(kind, HostCall::Sync | HostCall::SyncDirectory));
        let [leaves, to, content] = &arguments[..] else { continue };
        let (to, content) = match kind {
            HostCall::SendMessage => (View::new(to, &code.node), View::new(content, &code.message.own)),
            HostCall::SendReply => (View::new(to, &code.request_id), View::new(content, &code.response)),
            HostCall::SendRedirect => (View::new(to, &code.request_id), View::new(content, &code.redirect)),
            _ => continue,
        };
        let leaves = match leaves {
            Value::Number(1) => Leaves::WhenWritten,
            Value::Number(2) => Leaves::WhenSynced(syncs),
            _ => Leaves::AtOnce,
        };
        sent.push(Sent { kind: *kind, to, content, leaves });
    }
    sent
}

impl<'a> Sent<'a> {
    pub(super) fn has_content_of(self, other: Self, fuel: &mut Fuel) -> bool {
        self.kind == other.kind && self.content.is_like(other.content, fuel)
    }

    /// Returns the variant that names the message, without the term or the ballot beside it.
    pub(super) fn body(self) -> View<'a> {
        let mut candidates = [self.content].into_iter().chain(self.content.parts());
        candidates.find(|part| matches!(part.layout, Layout::Enum(_))).unwrap_or(self.content)
    }

    /// Writes the body. For a read, that is just the values that it has found.
    pub(super) fn brief(self, printer: &mut Printer<'_>, width: usize) -> String {
        match (self.kind, self.body()) {
            (HostCall::SendReply, body) if body.name() == "GetResult" => {
                format!("GetResult {}", printer.brief(body.part(0), width))
            }
            (_, body) => printer.brief(body, width),
        }
    }

    pub(super) fn receiver(self, printer: &mut Printer<'_>) -> String {
        printer.brief(if self.kind == HostCall::SendMessage { self.to } else { self.to.part(0).part(0) }, usize::MAX)
    }

    /// Names all who get this content, as in `Tokyo and Lima`.
    pub(super) fn receivers(self, all: &[Self], printer: &mut Printer<'_>) -> String {
        let mut names = Vec::new();
        for &other in all {
            if self.has_content_of(other, &mut printer.fuel) {
                names.extend(Some(other.receiver(printer)).filter(|name| !names.contains(name)));
            }
        }
        enumeration(&names)
    }

    /// Names the server to which a redirect points.
    pub(super) fn target(self, printer: &mut Printer<'_>) -> String {
        self.content.parts().next().map_or_else(|| "any other server".into(), |node| printer.brief(node, usize::MAX))
    }
}

fn enumeration(items: &[String]) -> String {
    match items {
        [first @ .., last] if !first.is_empty() => format!("{} and {last}", first.join(", ")),
        _ => items.concat(),
    }
}

/// Describes the first few different messages for the margin of a line, as in `Vote to Berlin`.
pub(super) fn describe_sent(all: &[Sent<'_>], printer: &mut Printer<'_>, width: usize) -> Vec<String> {
    const SHOWN_MAX: usize = 4;
    let (mut texts, mut rest) = (Vec::new(), all.to_vec());
    while let Some(&first) = rest.first() {
        if texts.len() == SHOWN_MAX {
            texts.push(format!("…{} more", rest.len()));
            break;
        }
        let to = first.receivers(&rest, printer);
        texts.push(match first.kind {
            HostCall::SendRedirect => format!("redirects {to} to {}", first.target(printer)),
            _ => format!("{} to {to}", first.brief(printer, width.saturating_sub(to.len()))),
        });
        rest.retain(|&other| !first.has_content_of(other, &mut printer.fuel));
    }
    texts
}
