//! Says in a few words how two steps differ.
//!
//! Each pair here has the reader's side first, and that of the reference second.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::iter::successors;

use kvs_process::model::KVSResponse;
use serde::{Deserialize, Serialize};

use super::effects::{Effects, Leaves, Sent, unmatched};
use super::record::{Call, Execution};
use crate::builtin::HostCall;
use crate::layout::Layout;
use crate::view::{Collection, Printer, View};

/// The number of characters of a value in a sentence.
const WIDTH: usize = 44;
/// The longest collection whose items are paired with those of another.
const ITEMS_MAX: usize = 500;
/// How deep in a message to look for a client's operation.
const DEPTH_MAX: usize = 3;

/// Two predicates in the present tense, for "With your code, Lima {own}. With the book's, it {reference}."
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Difference {
    /// The act of the reader's text, with code in backticks.
    pub own: String,
    /// The act of the reference. It may refer to `own`, and never equals it.
    pub reference: String,
}

type Pair = [String; 2];

/// Makes the text of each side from its index, and that of the other side.
fn both(write: &mut dyn FnMut(usize, usize) -> String) -> Pair {
    [write(0, 1), write(1, 0)]
}

/// Describes two steps that aren't alike.
pub(super) fn describe(own: &Execution, reference: &Execution, mut printer: Printer<'_>) -> Difference {
    let [own, mut reference] = match (own.effects(&mut printer.fuel), reference.effects(&mut printer.fuel)) {
        (Some(one), Some(other)) => {
            Wording { sides: &[one, other], printer }.most_telling(View::new(&own.before, &own.code.state.own))
        }
        (_, other) => [
            own.after.as_ref().map_or_else(|stop| format!("stops in line {}", stop.error.line), |_| "continues".into()),
            if other.is_some() { "continues" } else { "can't take this step" }.into(),
        ],
    };
    if own == reference {
        reference = "does the same with different data".into();
    }
    Difference { own, reference }
}

struct Wording<'a> {
    sides: &'a [Effects<'a>; 2],
    printer: Printer<'a>,
}

/// A part in which two values differ.
struct Place<'a> {
    /// Its innermost field, with the indexes around that, such as `followers[Lima].stored`. Empty if it is in no field.
    name: String,
    values: [View<'a>; 2],
    /// Its value before the step, if it had one.
    before: View<'a>,
}

impl Place<'_> {
    fn title(&self) -> String {
        if self.name.is_empty() { "its state".into() } else { format!("`{}`", self.name) }
    }
}

/// Messages.
impl<'a> Wording<'a> {
    fn most_telling(&mut self, before: View<'a>) -> Pair {
        (self.messages().or_else(|| self.state(before)))
            .or_else(|| self.saved())
            .or_else(|| self.writes())
            .or_else(|| self.timers())
            .unwrap_or_else(|| ["does too much to compare".into(), "may do something else".into()])
    }

    fn messages(&mut self) -> Option<Pair> {
        let ([own, reference], fuel) = (self.sides, &mut self.printer.fuel);
        let extra = [own.extra_sent(reference, fuel), reference.extra_sent(own, fuel)];
        // A client sees a reply, so that tells more than a message between servers.
        let first = extra.each_ref().map(|sent| sent.iter().min_by_key(|it| it.kind == HostCall::SendMessage).copied());
        if let Some(own) = first[0]
            && let Some(&theirs) = extra[1].iter().find(|&&theirs| self.is_same_act(own, theirs))
        {
            return Some(self.same_act([own, theirs], &extra));
        }
        let either = first[0].or(first[1])?;
        let counts = self.sides.each_ref().map(|it| it.sent.iter().filter(|&&it| self.is_same_act(either, it)).count());
        if !counts.contains(&0) {
            let content = if either.kind == HostCall::SendReply { "" } else { either.body().name() };
            let act = self.act(either, content, &[either]);
            return Some([format!("{act} {}", times(counts[0])), format!("does that {}", times(counts[1]))]);
        }
        let mut pair = both(&mut |side, other| match first[side] {
            Some(sent) if sent.kind == HostCall::SendMessage => self.act(sent, sent.body().name(), &extra[side]),
            Some(sent) => {
                let content = self.reply(sent);
                self.act(sent, &content, &extra[side])
            }
            None => self.omission(side, either, &extra[other]),
        });
        if pair[0] == pair[1] {
            pair = both(&mut |side, _| format!("answers {}", self.code(first[side].unwrap_or(either).to)));
        }
        Some(pair)
    }

    /// Whether two messages have the same receiver and variant.
    fn is_same_act(&mut self, one: Sent<'_>, other: Sent<'_>) -> bool {
        one.kind == other.kind
            && one.body().name() == other.body().name()
            && one.to.is_like(other.to, &mut self.printer.fuel)
    }

    fn act(&mut self, sent: Sent<'a>, content: &str, among: &[Sent<'a>]) -> String {
        let to = sent.receivers(among, &mut self.printer);
        match sent.kind {
            HostCall::SendRedirect => format!("redirects {to} to {}", sent.target(&mut self.printer)),
            HostCall::SendReply if content.is_empty() => format!("replies to {to}"),
            HostCall::SendReply => format!("replies `{content}` to {to}"),
            _ if content.is_empty() => format!("sends a message to {to}"),
            _ => format!("sends `{content}` to {to}"),
        }
    }

    /// Writes a reply the way a client sees it, without the reason for a refusal.
    fn reply(&mut self, sent: Sent<'_>) -> String {
        if sent.kind == HostCall::SendReply
            && let Ok(response) = sent.body().to_compiled::<KVSResponse>(&mut self.printer.fuel)
        {
            return if response.refusal().is_some() { "refused".into() } else { response.to_string() };
        }
        sent.brief(&mut self.printer, WIDTH)
    }

    /// Says that one side lacks a message.
    fn omission(&mut self, side: usize, missing: Sent<'a>, among: &[Sent<'a>]) -> String {
        let sent = &self.sides[side].sent;
        match missing.kind {
            HostCall::SendMessage if sent.is_empty() => "sends nothing".into(),
            HostCall::SendMessage => {
                let mut lacking = among.to_vec();
                lacking.retain(|&theirs| !sent.iter().any(|&own| self.is_same_act(own, theirs)));
                self.act(missing, missing.body().name(), &lacking).replacen("sends", "doesn't send", 1)
            }
            _ if sent.iter().all(|it| it.kind == HostCall::SendMessage) => "doesn't reply".into(),
            HostCall::SendRedirect => format!("doesn't redirect {}", self.code(missing.to)),
            _ => format!("doesn't reply `{}` to {}", self.reply(missing), self.code(missing.to)),
        }
    }

    /// Describes two messages that differ only in their fields, or in when they leave.
    fn same_act(&mut self, sent: [Sent<'a>; 2], extra: &[Vec<Sent<'a>>; 2]) -> Pair {
        let is_message = sent[0].kind == HostCall::SendMessage;
        let name = if is_message { sent[0].body().name() } else { "" };
        if sent[0].has_content_of(sent[1], &mut self.printer.fuel) {
            let act = if is_message { self.act(sent[0], name, &sent[..1]) } else { "replies".into() };
            let both_wait = sent.iter().all(|it| it.leaves != Leaves::AtOnce);
            return both(&mut |side, _| match sent[side].leaves {
                Leaves::AtOnce => format!("{act} immediately"),
                _ if !both_wait && side == 0 => format!("waits for the disk before it {act}"),
                _ if !both_wait => "waits for the disk".into(),
                Leaves::WhenWritten => format!("{act} once all its writes are durable"),
                Leaves::WhenSynced(0) => format!("{act} after the syncs of earlier steps"),
                Leaves::WhenSynced(syncs) => format!("{act} after syncing {}", times(syncs)),
            });
        }
        if sent[0].kind == HostCall::SendReply {
            let [own, theirs] = sent.map(|reply| self.reply(reply));
            if own != theirs {
                return [self.act(sent[0], &own, &extra[0]), format!("replies `{theirs}`")];
            }
        }
        let has_same_body = sent[0].body().is_like(sent[1].body(), &mut self.printer.fuel);
        let values = sent.map(|it| if has_same_body { it.content } else { it.body() });
        let place = self.innermost(values, View::ABSENT, false);
        if let [Some(own), Some(theirs)] = place.values.map(|value| operation_in(value, DEPTH_MAX))
            && is_message
            && !own.is_like(theirs, &mut self.printer.fuel)
        {
            let act = self.act(sent[0], name, &extra[0]);
            return [
                format!("{act} with {}", self.code(own)),
                format!("sends that message with {}", self.code(theirs)),
            ];
        }
        if place.name.is_empty() {
            return both(&mut |side, _| {
                let content = self.simple(values[side]);
                self.act(sent[side], content.as_deref().unwrap_or(name), &extra[side])
            });
        }
        let mut common = extra[0].clone();
        common.retain(|&own| {
            extra[1].iter().any(|&it| self.is_same_act(own, it) && it.has_content_of(sent[1], &mut self.printer.fuel))
        });
        let act = self.act(sent[0], name, &common);
        let [own, theirs] = self.field(&place);
        let own = own.map(|field| format!(" with {field}")).unwrap_or_default();
        let theirs = theirs.unwrap_or_else(|| format!("a different value for {}", place.title()));
        [format!("{act}{own}"), format!("{} with {theirs}", if is_message { "sends that message" } else { "replies" })]
    }
}

/// Values.
impl<'a> Wording<'a> {
    fn code(&mut self, value: View<'_>) -> String {
        quoted(value, self.printer.brief(value, WIDTH))
    }

    /// Writes a value, unless it is nested or abridged. That would be too hard to read in a sentence.
    fn simple(&mut self, value: View<'_>) -> Option<String> {
        let text = self.printer.brief(value, WIDTH);
        let brackets = text.trim_start_matches("Some(").matches(['{', '[', '(']).count();
        (brackets <= 1 && !text.contains('…')).then_some(text)
    }

    /// Writes a field with its value, or else with its size if that differs. None for a side that has neither.
    fn field(&mut self, Place { name, values, .. }: &Place<'_>) -> [Option<String>; 2] {
        let colon = if name.is_empty() { "" } else { ": " };
        let sizes = values.map(|value| value.collection().map(|(_, items)| items.len()));
        [0, 1].map(|side| match (self.simple(values[side]), sizes[side]) {
            (Some(text), _) => Some(format!("`{name}{colon}{text}`")),
            _ if name.is_empty() || sizes[0] == sizes[1] => None,
            (None, Some(1)) => Some(format!("1 item in `{name}`")),
            (None, size) => Some(format!("{} items in `{name}`", size?)),
        })
    }

    /// Descends into two values as long as just one of their parts differs. In a state, it takes the first of several
    /// fields, except inside an item of a collection.
    fn innermost(&mut self, values: [View<'a>; 2], before: View<'a>, is_state: bool) -> Place<'a> {
        let mut place = Place { name: String::new(), values, before };
        let mut named = Place { name: String::new(), ..place };
        while let Some(inner) = self.descend(&place, is_state && !place.name.contains('[')) {
            // The content of a `Some` or a tuple has no name of its own, so only a field inside it can be the answer.
            if inner.name != place.name {
                named = Place { name: inner.name.clone(), ..inner };
            }
            place = inner;
        }
        named
    }

    fn descend(&mut self, Place { name, values, before }: &Place<'a>, takes_first: bool) -> Option<Place<'a>> {
        let kind = values[1].collection().map(|(kind, _)| kind);
        let [own, theirs, before] = [values[0], values[1], *before].map(|it| it.collection().map_or(it, |it| it.1));
        let fuel = &mut self.printer.fuel;
        if own.name() != theirs.name() || own.is_atom() || (kind.is_some() && own.len() != theirs.len()) {
            return None;
        }
        let first = theirs.next_difference(own, 0, fuel);
        let differing: Vec<_> = successors(first, |index| theirs.next_difference(own, index + 1, fuel)).collect();
        let index = match differing[..] {
            [only] => only,
            _ if kind.is_some() || !takes_first => return None,
            // The other fields of a new value are often computed from its entries.
            _ if before.is_opaque() => {
                differing.into_iter().min_by_key(|&it| theirs.part(it).collection().is_none())?
            }
            _ => first?,
        };
        let (values, old) = ([own.counterpart(theirs, index), theirs.part(index)], before.counterpart(theirs, index));
        let name = match (kind, theirs.field_name(index)) {
            (None, Some(field)) if name.contains('[') => format!("{name}.{field}"),
            (None, field) => field.unwrap_or(name).into(),
            (Some(Collection::List), _) if !name.is_empty() && !old.is_opaque() => format!("{name}[{index}]"),
            (Some(Collection::Map), _) if !name.is_empty() && values[0].part(0).is_like(values[1].part(0), fuel) => {
                let key = values[1].part(0);
                let before =
                    before.parts().find(|pair| pair.part(0).is_like(key, fuel)).unwrap_or(View::ABSENT).part(1);
                let name = format!("{name}[{}]", self.printer.brief(key, WIDTH));
                return Some(Place { name, values: values.map(|pair| pair.part(1)), before });
            }
            _ => return None,
        };
        Some(Place { name, values, before: old })
    }

    fn state(&mut self, before: View<'a>) -> Option<Pair> {
        let states = self.sides.each_ref().map(|side| side.state);
        if states[0].is_like(states[1], &mut self.printer.fuel) {
            return None;
        }
        let place = self.innermost(states, before, true);
        let name = place.title();
        if let Some(pair) = self.entries(&place, &name) {
            return Some(pair);
        }
        let is_unchanged = place.values.map(|value| value.is_like(place.before, &mut self.printer.fuel));
        Some(both(&mut |side, other| {
            let name = if side == 0 { &name } else { "it" };
            let value = place.values[side];
            match self.simple(value).map(|text| quoted(value, text)) {
                Some(text) if is_unchanged[side] => format!("leaves {name} at {text}"),
                Some(text) => format!("sets {name} to {text}"),
                None if is_unchanged[side] => format!("leaves {name} unchanged"),
                None if side == 0 || is_unchanged[other] => format!("changes {name}"),
                None => "gives it a different value".into(),
            }
        }))
    }

    /// Names the entries of a collection that only one side drops or adds. None if there are none.
    fn entries(&mut self, place: &Place<'a>, name: &str) -> Option<Pair> {
        let (kind, before) = place.before.collection()?;
        let lists = [place.values[0].collection()?.1, place.values[1].collection()?.1];
        if lists[0].len().max(lists[1].len()).max(before.len()) > ITEMS_MAX {
            return None;
        }
        let [own, theirs, before] = [lists[0], lists[1], before].map(|list| list.parts().collect::<Vec<_>>());
        let dropped = [self.without(&before, &own), self.without(&before, &theirs)];
        let added = [self.without(&own, &before), self.without(&theirs, &before)];
        for (side, other) in [(0, 1), (1, 0)] {
            let lost = self.without(&dropped[side], &dropped[other]);
            if !lost.is_empty() {
                let items = self.items(kind, &lost);
                let them = if lost.len() == 1 { "it" } else { "them" };
                return Some(match side {
                    0 => [format!("removes {items} from {name}"), format!("keeps {them}")],
                    _ => [format!("keeps {items} in {name}"), format!("removes {them}")],
                });
            }
        }
        let new = [self.without(&added[0], &added[1]), self.without(&added[1], &added[0])];
        let [own, theirs] = both(&mut |side, _| self.items(kind, &new[side]));
        match added.each_ref().map(Vec::is_empty) {
            [false, true] => Some([format!("adds {own} to {name}"), "adds nothing".into()]),
            [true, false] => Some([format!("adds nothing to {name}"), format!("adds {theirs}")]),
            _ if own == theirs || own.is_empty() || theirs.is_empty() => None,
            _ => Some([format!("adds {own} to {name}"), format!("adds {theirs}")]),
        }
    }

    fn without(&mut self, items: &[View<'a>], others: &[View<'a>]) -> Vec<View<'a>> {
        let fuel = &mut self.printer.fuel;
        let left = unmatched(items.len(), others.len(), &mut |item, other| items[item].is_like(others[other], fuel));
        left.into_iter().map(|index| items[index]).collect()
    }

    fn items(&mut self, kind: Collection, items: &[View<'_>]) -> String {
        let Some(&first) = items.first() else { return String::new() };
        match self.request_in(first).or_else(|| self.item(kind, first)) {
            Some(text) => and_more(text, items.len()),
            None if items.len() == 1 => "an entry".into(),
            None => format!("{} entries", items.len()),
        }
    }

    /// Names an item of a collection. None if there is no simple way to do that.
    fn item(&mut self, kind: Collection, item: View<'_>) -> Option<String> {
        let head = if kind == Collection::List { item } else { item.part(0) };
        let text = self.simple(head)?;
        if kind != Collection::Map {
            return Some(quoted(head, text));
        }
        Some(match self.simple(item.part(1)) {
            Some(value) => format!("`{text}: {value}`"),
            None => format!("an entry for {}", quoted(head, text)),
        })
    }

    /// Names an entry of a log by its client and its operation. None if it has no request.
    fn request_in(&mut self, entry: View<'_>) -> Option<String> {
        let id = entry.parts().find(|part| part.library_struct() == "RequestId")?;
        let operation = entry.parts().find(|part| part.is_operation())?;
        let client = self.printer.brief(id.part(0).part(0), WIDTH);
        Some(format!("{client}'s {}", self.code(operation)))
    }
}

/// The disk and the timers.
impl Wording<'_> {
    fn saved(&mut self) -> Option<Pair> {
        let [own, reference] = self.sides;
        if own.saves_like(reference, &mut self.printer.fuel) {
            return None;
        }
        let (Some(own), Some(theirs)) = (own.saved, reference.saved) else {
            return Some(both(&mut |side, _| {
                self.sides[side].saved.map_or("saves nothing", |_| "saves to its disk").into()
            }));
        };
        let place = self.innermost([own, theirs], View::ABSENT, true);
        let [own, theirs] = self.field(&place);
        let own = own.unwrap_or_else(|| place.title());
        let theirs = theirs.unwrap_or_else(|| "a different value".into());
        Some([format!("saves {own}"), format!("saves {theirs}")])
    }

    fn writes(&mut self) -> Option<Pair> {
        let index = self.sides[0].first_other_write(&self.sides[1], &mut self.printer.fuel)?;
        let acts = self.sides.each_ref().map(|side| side.writes.iter().map(|call| write(call)).collect::<Vec<_>>());
        if let Some(extra) = acts[0].get(index).filter(|act| !acts[1].contains(act)) {
            return Some([extra.clone(), "doesn't".into()]);
        }
        Some(both(&mut |side, _| {
            let writes = &acts[side];
            match (writes[..index].last(), writes.get(index)) {
                (None, None) => "changes no file".into(),
                (None, Some(first)) if writes.len() > 1 => format!("first {first}"),
                (None, Some(only)) => only.clone(),
                (Some(last), None) => format!("{last}, and then leaves the disk alone"),
                (Some(last), Some(next)) => format!("{last}, and then {next}"),
            }
        }))
    }

    fn timers(&mut self) -> Option<Pair> {
        let ([own, reference], fuel) = (self.sides, &mut self.printer.fuel);
        let timer = own.extra_timer(reference, fuel).or_else(|| reference.extra_timer(own, fuel))?;
        let calls = [own.call_for(timer, fuel), reference.call_for(timer, fuel)];
        let name = format!("the timer {}", self.code(timer));
        Some(both(&mut |side, other| {
            let name = if side == 0 { &name } else { "it" };
            match (calls[side].map(|call| call.after), calls[other].and_then(|call| call.after)) {
                (Some(Some(after)), Some(_)) => format!("sets {name} to {}", Printer::duration(after)),
                (Some(Some(_)), None) => format!("sets {name}"),
                (Some(None), _) => format!("cancels {name}"),
                (None, Some(_)) => format!("doesn't set {name}"),
                (None, None) => format!("doesn't cancel {name}"),
            }
        }))
    }
}

/// Finds the client's operation that a value carries, outside of any collection.
fn operation_in(value: View<'_>, depth: usize) -> Option<View<'_>> {
    if value.is_operation() {
        return Some(value);
    }
    if depth == 0 || value.collection().is_some() {
        return None;
    }
    value.parts().find_map(|part| operation_in(part, depth - 1))
}

fn write(Call { kind, arguments, .. }: &Call) -> String {
    let [file, other] = [1, 2].map(|index| arguments.get(index).and_then(|it| it.text().ok()).unwrap_or_default());
    match kind {
        HostCall::Append => format!("appends to `{file}`"),
        HostCall::Remove => format!("removes `{file}`"),
        HostCall::Truncate => format!("empties `{file}`"),
        HostCall::Rename => format!("renames `{file}` to `{other}`"),
        HostCall::Sync => format!("syncs `{file}`"),
        _ => "syncs the directory".into(),
    }
}

/// Names the first of `count` items, and counts the others.
fn and_more(first: String, count: usize) -> String {
    if count > 1 { format!("{first} and {} more", count - 1) } else { first }
}

/// Puts the text of a value in backticks, unless it is a number or the name of a node.
fn quoted(value: View<'_>, text: String) -> String {
    if matches!(value.layout, Layout::Integer(_)) || value.library_struct() == "NodeId" {
        text
    } else {
        format!("`{text}`")
    }
}

fn times(count: usize) -> String {
    match count {
        1 => "once".into(),
        2 => "twice".into(),
        _ => count.to_string() + " times",
    }
}
