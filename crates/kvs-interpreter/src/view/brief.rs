//! Abbreviates values to fit a given width.
//!
//! [`Printer`] uses the notation of the book's figures: `Lima` for a node, `put x=1` for an operation, and `{term 2,
//! log […3 more, put x=1]}` for a struct. It formats a value at decreasing [levels of detail](DETAILS) until the text
//! fits. When it contrasts two values, it keeps the part in which they differ at every level.

use alloc::string::{String, ToString};
use core::mem::take;

use kvs_process::store::Names;

use super::detail::{DETAILS, DetailLevel};
use super::{Collection, View};
use crate::fuel::Fuel;
use crate::layout::Layout;

/// The number of characters that fit beside a line of code.
pub(crate) const WIDTH: usize = 70;
/// The maximum number of characters in a formatted value, regardless of the requested width.
const LENGTH_MAX: usize = 600;

/// How a node is written: as `Lima`, `n2` or `NodeId(2)`.
enum NodeStyle<'a> {
    Named(&'a Names),
    Ids,
    Unnamed,
}

/// Formats values for people to read.
pub(crate) struct Printer<'a> {
    nodes: NodeStyle<'a>,
    /// Limits the work of comparing values. A value can contain the same shared data many times, so walking it can take
    /// far longer than its size in memory suggests.
    pub(crate) fuel: Fuel,
    /// The output so far for the value being formatted.
    text: String,
}

impl<'a> Printer<'a> {
    pub(crate) fn new(names: &'a Names) -> Self {
        Self {
            nodes: NodeStyle::Named(names),
            ..Self::with_ids()
        }
    }

    /// Creates a printer for text in which names are unavailable. It writes a node as `NodeId(2)`, and a request as
    /// `#3`.
    pub(crate) fn without_names() -> Self {
        Self {
            nodes: NodeStyle::Unnamed,
            ..Self::with_ids()
        }
    }

    /// Creates a printer that writes nodes as `n2`, so that [`Names::replace_ids`] can fill in their names later.
    pub(crate) fn with_ids() -> Self {
        Self {
            nodes: NodeStyle::Ids,
            fuel: Fuel::for_comparing(),
            text: String::new(),
        }
    }

    /// Writes as much of a value as fits into about `width` characters.
    pub(crate) fn brief(&mut self, view: View<'_>, width: usize) -> String {
        self.contrasted(view, View::ABSENT, width)
    }

    /// Like [`brief`](Self::brief), but never leaves out the first field or item in which the value differs from
    /// `other`.
    pub(crate) fn contrasted(&mut self, view: View<'_>, other: View<'_>, width: usize) -> String {
        let is_different = !other.is_opaque() && !view.is_like(other, &mut self.fuel);
        // The lowest level of detail shows only what differs from `other`, so skip that level if nothing differs.
        let levels = if is_different {
            &DETAILS[..]
        } else {
            &DETAILS[..DETAILS.len() - 1]
        };
        for &detail in levels {
            self.text.clear();
            self.write(view, is_different.then_some(other), detail);
            if self.text.chars().count() <= width {
                break;
            }
        }

        // If the text is too wide even at the lowest level of detail, let it exceed `width` by up to `WIDTH` characters
        // before cutting it off.
        let length_max = width.saturating_add(WIDTH).min(LENGTH_MAX);
        shortened(&take(&mut self.text), length_max)
    }

    /// Returns the name of the node with this number.
    fn node(&self, number: i128) -> String {
        let name = match self.nodes {
            NodeStyle::Named(names) => usize::try_from(number).ok().and_then(|index| names.iter().nth(index)),
            NodeStyle::Ids => return format!("n{number}"),
            NodeStyle::Unnamed => None,
        };
        name.map_or_else(|| format!("NodeId({number})"), Into::into)
    }

    /// Appends a value to the text. `other` is the value to contrast it with, if any.
    fn write(&mut self, view: View<'_>, other: Option<View<'_>>, detail: DetailLevel) {
        // The text will be cut off anyway, so don't walk the rest of a huge value.
        if self.text.len() > 2 * LENGTH_MAX {
            return;
        }
        match view.layout {
            Layout::Integer(_) => self.text += &view.number().to_string(),
            Layout::Char => self.text += &format!("{:?}", view.lenient()),
            Layout::Text => self.text.extend(["\"", &unquoted(view), "\""]),
            _ => self.write_compound(view, other, detail),
        }
    }

    fn write_compound(&mut self, view: View<'_>, other: Option<View<'_>>, detail: DetailLevel) {
        if view.is_opaque() {
            self.text.push('…');
        } else if view.is_atom() {
            self.text += &self.atom(view);
        } else if let Some((kind, items)) = view.collection() {
            let key_separator = if view.library_struct() == "VectorClock" {
                " "
            } else {
                ": "
            };
            let other_items = other.and_then(View::collection).map(|(_, items)| items);
            self.write_items(kind, items, other_items, key_separator, detail);
        } else if let Layout::Enum(_) = view.layout {
            self.text += view.name();
            if view.field_name(0).is_some() {
                self.text.push(' ');
            }
            if view.len() > 0 {
                self.write_fields(view, other, detail);
            }
        } else {
            self.write_fields(view, other, detail);
        }
    }

    /// Formats a value that has [a notation of its own](View::is_atom), such as `put x=1` for an operation.
    pub(super) fn atom(&self, view: View<'_>) -> String {
        let first = view.part(0);
        let second = view.part(1);
        let third = view.part(2);
        match view.name() {
            "NodeId" => self.node(first.number()),
            "Key" | "Value" => unquoted(first),
            "Ballot" => format!("{}.{}", first.number(), second.number()),
            "RequestId" if matches!(self.nodes, NodeStyle::Unnamed) => format!("#{}", second.number()),
            "RequestId" => format!("{}#{}", self.atom(first), second.number()),
            "Dot" => format!("{}:{}", self.atom(first), second.number()),
            "ClientId" | "ReplicaId" => match (second.number(), third.number()) {
                (0, 0) => self.atom(first),
                (restarts, 0) => format!("{}.{restarts}", self.atom(first)),
                (restarts, epoch) => format!("{}.{restarts}.{epoch}", self.atom(first)),
            },
            "Put" => format!("put {}={}", self.atom(first), self.atom(second)),
            "Get" => format!("get {}", self.atom(first)),
            "Delete" => format!("delete {}", self.atom(first)),
            "Cas" => format!("cas {}={}→{}", self.atom(first), self.atom(second), self.atom(third)),
            "Transaction" => first.name().to_lowercase(),
            // A `Duration` has seconds and nanoseconds. The remaining types, `Span`, `Instant` and `Time`, hold
            // microseconds.
            "Duration" => format_duration(first.number() * 1_000_000 + second.number() / 1_000),
            _ => format_duration(first.number()),
        }
    }

    fn write_fields(&mut self, view: View<'_>, other: Option<View<'_>>, detail: DetailLevel) {
        let differing = other.and_then(|other| self.differing_field(view, other, detail));
        let has_names = view.field_name(0).is_some();
        // A wrapper such as `Some` always shows its only field, and doesn't count toward the depth.
        let is_wrapper = view.len() == 1;
        let inner = if is_wrapper { detail } else { detail.nested() };

        self.text.push(if has_names { '{' } else { '(' });
        let start = self.text.len();
        for (index, part) in view.parts().enumerate() {
            let is_hidden_id = detail.hides_id(view, index);
            let fits = detail.depth > 0 && index < detail.fields && !is_hidden_id;
            if differing == Some(index) {
                let counterpart = other.map(|other| other.counterpart(view, index));
                self.write_comma(start);
                self.write_field(view.field_name(index), part, counterpart, inner);
            } else if is_wrapper || fits {
                let part = if detail.has_ids { part } else { without_id(part) };
                self.write_comma(start);
                self.write_field(view.field_name(index), part, None, inner);
            } else if !(has_names && is_hidden_id) {
                // Write `…` for an omitted field. A hidden request ID in a struct with named fields is dropped without
                // one.
                self.write_ellipsis(start);
            }
        }
        self.text.push(if has_names { '}' } else { ')' });
    }

    fn write_field(&mut self, name: Option<&str>, value: View<'_>, other: Option<View<'_>>, detail: DetailLevel) {
        if let Some(name) = name
            && detail.shows_name(name, value)
        {
            self.text.extend([name, " "]);
        }
        self.write(value, other, detail);
    }

    /// Returns the first field that differs from `other`. A request ID that `detail` would leave out is only chosen if
    /// no later field differs.
    fn differing_field(&mut self, view: View<'_>, other: View<'_>, detail: DetailLevel) -> Option<usize> {
        let first = view.next_difference(other, 0, &mut self.fuel)?;
        if detail.hides_id(view, first) {
            return view.next_difference(other, first + 1, &mut self.fuel).or(Some(first));
        }
        Some(first)
    }

    /// Writes as many items of `list` as `detail` allows, starting at the first item that differs from `other`. If none
    /// differs, writes the last items, which in a log are the newest.
    fn write_items(
        &mut self,
        kind: Collection,
        list: View<'_>,
        other: Option<View<'_>>,
        key_separator: &str,
        detail: DetailLevel,
    ) {
        let differing = other.and_then(|other| list.next_difference(other, 0, &mut self.fuel));
        let count = if detail.depth == 0 && other.is_none() {
            0
        } else {
            detail.items.min(list.len())
        };
        let tail_start = list.len() - count;
        let first = differing.map_or(tail_start, |index| index.min(tail_start));
        let inner = detail.nested();

        self.text.push(if kind == Collection::List { '[' } else { '{' });
        let start = self.text.len();
        self.write_skipped(first, start);
        for index in first..first + count {
            self.write_comma(start);
            let item = list.part(index);
            let other = if differing == Some(index) {
                other.map(|other| other.part(index))
            } else {
                None
            };
            if kind == Collection::List {
                self.write(item, other, inner);
            } else {
                self.write(item.part(0), other.map(|pair| pair.part(0)), inner);
            }
            if kind == Collection::Map {
                self.text += key_separator;
                self.write(item.part(1), other.map(|pair| pair.part(1)), inner);
            }
        }
        self.write_skipped(list.len() - first - count, start);
        self.text.push(if kind == Collection::List { ']' } else { '}' });
    }

    /// Writes a comma, unless the list that begins at the byte offset `start` is still empty.
    fn write_comma(&mut self, start: usize) {
        if self.text.len() > start {
            self.text += ", ";
        }
    }

    fn write_ellipsis(&mut self, start: usize) {
        if !self.text.ends_with('…') {
            self.write_comma(start);
            self.text.push('…');
        }
    }

    fn write_skipped(&mut self, items: usize, start: usize) {
        if items > 0 {
            self.write_comma(start);
            self.text += &format!("…{items} more");
        }
    }
}

/// Reduces a struct that consists of a request ID and an operation to the operation. Other values are unchanged.
fn without_id(entry: View<'_>) -> View<'_> {
    let is_pair = matches!(entry.layout, Layout::Struct(_)) && entry.len() == 2;
    if is_pair && entry.part(0).is_request_id() && entry.part(1).is_operation() {
        entry.part(1)
    } else {
        entry
    }
}

pub(super) fn unquoted(text: View<'_>) -> String {
    shortened(text.value.text().unwrap_or_default(), LENGTH_MAX)
}

/// Cuts a text off after `width` characters.
pub(crate) fn shortened(text: &str, width: usize) -> String {
    text.char_indices()
        .nth(width)
        .map_or_else(|| text.into(), |(end, _)| format!("{}…", &text[..end]))
}

/// Formats a duration in milliseconds without trailing zeros, as in `1.5 ms`.
pub(crate) fn format_duration(microseconds: i128) -> String {
    let number = format!("{}.{:03}", microseconds / 1000, microseconds % 1000);
    format!("{} ms", number.trim_end_matches('0').trim_end_matches('.'))
}
