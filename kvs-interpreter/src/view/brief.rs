//! Writes a value in few characters, in the words of the diagrams.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::mem::take;

use kvs_process::store::Names;

use super::{Collection, View};
use crate::fuel::Fuel;
use crate::layout::Layout;

/// The number of characters that fit beside a line of code.
pub(crate) const WIDTH: usize = 70;
/// The most characters of any value.
const LENGTH_MAX: usize = 600;

/// How much of a value is written.
#[derive(Clone, Copy)]
struct Detail {
    /// Whether request IDs are written beside other fields.
    has_ids: bool,
    /// Whether a field is named even if it has the name of its type, as in `ballot 1.2`.
    has_all_names: bool,
    /// The most fields of a struct, besides one that differs.
    fields: usize,
    /// The most items of a collection.
    items: usize,
    /// The most brackets around a part.
    depth: usize,
}

/// The levels of detail, from the highest.
const DETAILS: [Detail; 10] = [
    Detail { has_ids: true, has_all_names: true, fields: 12, items: 12, depth: 9 },
    Detail { has_ids: false, has_all_names: true, fields: 12, items: 6, depth: 9 },
    Detail { has_ids: false, has_all_names: false, fields: 12, items: 6, depth: 9 },
    Detail { has_ids: false, has_all_names: false, fields: 12, items: 2, depth: 9 },
    Detail { has_ids: false, has_all_names: false, fields: 12, items: 1, depth: 9 },
    Detail { has_ids: false, has_all_names: false, fields: 12, items: 1, depth: 2 },
    Detail { has_ids: false, has_all_names: false, fields: 4, items: 1, depth: 2 },
    Detail { has_ids: false, has_all_names: false, fields: 3, items: 1, depth: 2 },
    Detail { has_ids: false, has_all_names: false, fields: 2, items: 1, depth: 1 },
    Detail { has_ids: false, has_all_names: false, fields: 0, items: 1, depth: 0 },
];

/// The way in which nodes are written.
enum Nodes<'a> {
    Named(&'a Names),
    Ids,
    Unnamed,
}

pub(crate) struct Printer<'a> {
    nodes: Nodes<'a>,
    /// Pays for all comparisons. A value that shares its parts can be far larger than its memory.
    pub(crate) fuel: Fuel,
    text: String,
}

impl<'a> Printer<'a> {
    pub(crate) fn new(names: &'a Names) -> Self {
        Self { nodes: Nodes::Named(names), ..Self::with_ids() }
    }

    /// Creates one for texts that never get names. It writes `NodeId(2)`, and a request ID as its number alone.
    pub(crate) fn without_names() -> Self {
        Self { nodes: Nodes::Unnamed, ..Self::with_ids() }
    }

    /// Creates one that writes nodes as `n2`, for texts that get their [names](Names::replace_ids) later.
    pub(crate) fn with_ids() -> Self {
        Self { nodes: Nodes::Ids, fuel: Fuel::for_comparing(), text: String::new() }
    }

    /// Writes as much of a value as fits into about `width` characters.
    pub(crate) fn brief(&mut self, view: View<'_>, width: usize) -> String {
        self.contrasted(view, View::ABSENT, width)
    }

    /// Like [`brief`](Self::brief), but gives up the names of fields before any value. It may be three times as wide.
    pub(crate) fn terse(&mut self, view: View<'_>, width: usize) -> String {
        let brief = self.brief(view, width);
        if !brief.contains('…') {
            return brief;
        }
        let values = self.values(view, false);
        if values.chars().count() <= 3 * width { values } else { brief }
    }

    /// Writes `x: (1 Tokyo) milk dirty`. A field that is a `bool` has its name if it is true.
    fn values(&mut self, view: View<'_>, is_nested: bool) -> String {
        if let Some((kind, items)) = view.collection() {
            let item = |item: View<'_>| match kind {
                Collection::List => self.values(item, false),
                Collection::Set => self.values(item.part(0), false),
                Collection::Map => format!("{}: {}", self.values(item.part(0), true), self.values(item.part(1), false)),
            };
            let text = items.parts().map(item).collect::<Vec<_>>().join(", ");
            return if is_nested || text.is_empty() { format!("[{text}]") } else { text };
        }
        if view.is_atom() || view.len() == 0 {
            return self.brief(view, WIDTH);
        }
        let is_named = matches!(view.layout, Layout::Enum(_)) && view.name() != "Some";
        let mut words = Vec::from_iter(is_named.then(|| view.name().to_string()));
        for (index, part) in view.parts().enumerate() {
            match view.field_name(index) {
                Some(name) if part.is_bool() => words.extend(part.value.is_true().then(|| name.into())),
                _ => words.push(self.values(part, true)),
            }
        }
        if is_nested && words.len() > 1 { format!("({})", words.join(" ")) } else { words.join(" ") }
    }

    /// Like [`brief`](Self::brief), but keeps the first part in which the value differs from `other`.
    pub(crate) fn contrasted(&mut self, view: View<'_>, other: View<'_>, width: usize) -> String {
        let is_different = !other.is_opaque() && !view.is_like(other, &mut self.fuel);
        // The lowest level leaves nothing but a difference.
        for &detail in &DETAILS[..DETAILS.len() - usize::from(!is_different)] {
            self.text.clear();
            self.write(view, is_different.then_some(other), detail);
            if self.text.chars().count() <= width {
                break;
            }
        }
        shortened(&take(&mut self.text), LENGTH_MAX.min(width.saturating_add(WIDTH)))
    }

    /// Returns the name of the node with this number.
    pub(crate) fn node(&self, number: i128) -> String {
        let name = match self.nodes {
            Nodes::Named(names) => usize::try_from(number).ok().and_then(|index| names.iter().nth(index)),
            Nodes::Ids => return format!("n{number}"),
            Nodes::Unnamed => None,
        };
        name.map_or_else(|| format!("NodeId({number})"), Into::into)
    }

    fn write(&mut self, view: View<'_>, other: Option<View<'_>>, detail: Detail) {
        if self.text.len() > 2 * LENGTH_MAX {
            return;
        }
        match view.layout {
            Layout::Integer(_) => self.text += &view.number().to_string(),
            Layout::Char => self.text += &format!("{:?}", view.lenient()),
            Layout::Text => self.text.extend(["\"", &bare(view), "\""]),
            _ if view.is_opaque() => self.text.push('…'),
            _ if view.is_atom() => self.text += &self.atom(view),
            _ if let Some((kind, items)) = view.collection() => {
                let colon = if view.library_struct() == "VectorClock" { " " } else { ": " };
                self.items(kind, items, other.and_then(|other| Some(other.collection()?.1)), colon, detail);
            }
            Layout::Enum(_) => {
                self.text += view.name();
                if view.field_name(0).is_some() {
                    self.text.push(' ');
                }
                if view.len() > 0 {
                    self.fields(view, other, detail);
                }
            }
            _ => self.fields(view, other, detail),
        }
    }

    fn atom(&self, view: View<'_>) -> String {
        let (first, second, third) = (view.part(0), view.part(1), view.part(2));
        match view.name() {
            "NodeId" => self.node(first.number()),
            "Key" | "Value" => bare(first),
            "Ballot" => format!("{}.{}", first.number(), second.number()),
            "RequestId" if matches!(self.nodes, Nodes::Unnamed) => format!("#{}", second.number()),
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
            "Duration" => Self::duration(first.number() * 1_000_000 + second.number() / 1_000),
            _ => Self::duration(first.number()),
        }
    }

    pub(crate) fn duration(microseconds: i128) -> String {
        let number = format!("{}.{:03}", microseconds / 1000, microseconds % 1000);
        format!("{} ms", number.trim_end_matches('0').trim_end_matches('.'))
    }

    fn fields(&mut self, view: View<'_>, other: Option<View<'_>>, detail: Detail) {
        let is_minor = |index| !detail.has_ids && view.len() > 1 && view.part(index).library_struct() == "RequestId";
        let telling = other.and_then(|other| {
            let first = view.next_difference(other, 0, &mut self.fuel)?;
            let later = if is_minor(first) { view.next_difference(other, first + 1, &mut self.fuel) } else { None };
            later.or(Some(first))
        });
        let has_names = view.field_name(0).is_some();
        let inner = Detail { depth: detail.depth.saturating_sub(usize::from(view.len() > 1)), ..detail };
        self.text.push(if has_names { '{' } else { '(' });
        let start = self.text.len();
        for (index, part) in view.parts().enumerate() {
            let is_telling = telling == Some(index);
            if is_telling || view.len() == 1 || (detail.depth > 0 && index < detail.fields && !is_minor(index)) {
                self.separate(start);
                let part = if detail.has_ids || is_telling { part } else { without_id(part) };
                if let Some(name) = view.field_name(index)
                    && !part.is_operation()
                    && part.library_struct() != "RequestId"
                    && (detail.has_all_names || !name.eq_ignore_ascii_case(part.library_struct()))
                {
                    self.text.extend([name, " "]);
                }
                self.write(part, other.and_then(|it| is_telling.then(|| it.counterpart(view, index))), inner);
            } else if !(has_names && is_minor(index)) {
                self.elide(start);
            }
        }
        self.text.push(if has_names { '}' } else { ')' });
    }

    /// Writes the items from the first difference on, or else the last ones, which are the newest of a log.
    fn items(&mut self, kind: Collection, list: View<'_>, other: Option<View<'_>>, colon: &str, detail: Detail) {
        let telling = other.and_then(|other| list.next_difference(other, 0, &mut self.fuel));
        let count = if detail.depth == 0 && other.is_none() { 0 } else { detail.items.min(list.len()) };
        let first = telling.unwrap_or(usize::MAX).min(list.len() - count);
        let inner = Detail { depth: detail.depth.saturating_sub(1), ..detail };
        self.text.push(if kind == Collection::List { '[' } else { '{' });
        let start = self.text.len();
        self.skip(first, start);
        for index in first..first + count {
            self.separate(start);
            let (item, other) =
                (list.part(index), other.and_then(|it| (telling == Some(index)).then(|| it.part(index))));
            if kind == Collection::List {
                self.write(item, other, inner);
            } else {
                self.write(item.part(0), other.map(|pair| pair.part(0)), inner);
            }
            if kind == Collection::Map {
                self.text += colon;
                self.write(item.part(1), other.map(|pair| pair.part(1)), inner);
            }
        }
        self.skip(list.len() - first - count, start);
        self.text.push(if kind == Collection::List { ']' } else { '}' });
    }

    /// Writes a comma, unless the text ends at the `start` of a list.
    fn separate(&mut self, start: usize) {
        if self.text.len() > start {
            self.text += ", ";
        }
    }

    fn elide(&mut self, start: usize) {
        if !self.text.ends_with('…') {
            self.separate(start);
            self.text.push('…');
        }
    }

    fn skip(&mut self, items: usize, start: usize) {
        if items > 0 {
            self.separate(start);
            self.text += &format!("…{items} more");
        }
    }
}

impl View<'_> {
    /// Writes all parts of a small value, without the names of structs and fields. A replica is its first letter.
    pub(crate) fn contents(self, names: &Names) -> String {
        let (kind, parts) = self.collection().map_or((None, self), |(kind, items)| (Some(kind), items));
        let part = |part: View<'_>| match kind {
            Some(Collection::Map) => format!("{}: {}", part.part(0).contents(names), part.part(1).contents(names)),
            Some(Collection::Set) => part.part(0).contents(names),
            Some(Collection::List) | None => part.contents(names),
        };
        let inner = parts.parts().map(part).collect::<Vec<_>>().join(", ");
        match (self.layout, kind) {
            (Layout::Integer(_), _) => self.number().to_string(),
            (Layout::Char, _) => self.value.char().unwrap_or_default().into(),
            (Layout::Text, _) => Some(bare(self)).filter(|text| !text.is_empty()).unwrap_or_else(|| "\"\"".into()),
            (_, Some(Collection::List)) => format!("[{inner}]"),
            (_, Some(_)) => format!("{{{inner}}}"),
            _ if self.name() == "Some" => inner,
            (Layout::Enum(_), _) if inner.is_empty() => self.name().into(),
            (Layout::Enum(_), _) => format!("{}({inner})", self.name()),
            _ if self.library_struct() == "ReplicaId" => Printer::new(names).atom(self).chars().take(1).collect(),
            _ if self.len() == 1 => inner,
            _ => format!("({inner})"),
        }
    }
}

/// Returns the operation of an entry that has only that and its request ID. Other values stay as they are.
fn without_id(entry: View<'_>) -> View<'_> {
    let is_pair = matches!(entry.layout, Layout::Struct(_)) && entry.len() == 2;
    if is_pair && entry.part(0).library_struct() == "RequestId" && entry.part(1).is_operation() {
        entry.part(1)
    } else {
        entry
    }
}

fn bare(text: View<'_>) -> String {
    shortened(text.value.text().unwrap_or_default(), LENGTH_MAX)
}

/// Cuts a text off after `width` characters.
pub(crate) fn shortened(text: &str, width: usize) -> String {
    text.char_indices().nth(width).map_or_else(|| text.into(), |(end, _)| format!("{}…", &text[..end]))
}
