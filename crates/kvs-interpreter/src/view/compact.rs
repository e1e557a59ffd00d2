//! Formats values without the names of their structs and fields, for the small labels in figures.
//!
//! [`Printer::brief`] saves space by leaving out values. The formats here keep the values and leave out the names
//! instead: [`Printer::terse`] for a store's messages and fields, and [`View::contents`] for the states of a lattice.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::store::Names;

use super::brief::{Printer, WIDTH, unquoted};
use super::{Collection, View};
use crate::layout::Layout;

/// The factor by which [`Printer::terse`] may exceed the requested width in order to show all values.
const OVERFLOW_FACTOR: usize = 3;

/// Whether to put brackets around a value. They are needed if it is written next to other values, to show where it
/// ends.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Brackets {
    Needed,
    Omitted,
}

impl Printer<'_> {
    /// Like [`brief`](Self::brief), but if that would leave out values, tries leaving out the field names instead.
    pub(crate) fn terse(&mut self, view: View<'_>, width: usize) -> String {
        let brief = self.brief(view, width);
        if !brief.contains('…') {
            return brief;
        }
        let values = self.values_only(view, Brackets::Omitted);
        if values.chars().count() <= OVERFLOW_FACTOR * width {
            values
        } else {
            brief
        }
    }

    /// Formats fields as a sequence of words. For example, `{ version: (1, 2), value: "milk", dirty: true }` becomes
    /// `(1 2) "milk" dirty`.
    fn values_only(&mut self, view: View<'_>, brackets: Brackets) -> String {
        if let Some((kind, items)) = view.collection() {
            let items: Vec<_> = items.parts().map(|item| self.item_values(kind, item)).collect();
            let text = items.join(", ");
            return if brackets == Brackets::Needed || text.is_empty() {
                format!("[{text}]")
            } else {
                text
            };
        }
        if view.is_atom() || view.len() == 0 {
            return self.brief(view, WIDTH);
        }

        let mut words = Vec::new();
        if matches!(view.layout, Layout::Enum(_)) && view.name() != "Some" {
            words.push(view.name().to_string());
        }
        for (index, part) in view.parts().enumerate() {
            match view.field_name(index) {
                // Without field names, a bare `true` would mean nothing. So write the name of a `bool` field if it is
                // true, and nothing if it is false.
                Some(name) if part.is_bool() => {
                    if part.value.is_true() {
                        words.push(name.into());
                    }
                }
                _ => words.push(self.values_only(part, Brackets::Needed)),
            }
        }
        let text = words.join(" ");
        if brackets == Brackets::Needed && words.len() > 1 {
            format!("({text})")
        } else {
            text
        }
    }

    fn item_values(&mut self, kind: Collection, item: View<'_>) -> String {
        match kind {
            Collection::List => self.values_only(item, Brackets::Omitted),
            Collection::Set => self.values_only(item.part(0), Brackets::Omitted),
            Collection::Map => {
                let key = self.values_only(item.part(0), Brackets::Needed);
                let value = self.values_only(item.part(1), Brackets::Omitted);
                format!("{key}: {value}")
            }
        }
    }
}

impl View<'_> {
    /// Formats all parts of a small value, as in `{T: 1, L: 2}`. A replica is shown as the first letter of its name.
    pub(crate) fn contents(self, names: &Names) -> String {
        if self.library_struct() == "ReplicaId" {
            return Printer::new(names).atom(self).chars().take(1).collect();
        }

        let kind = self.collection().map(|(kind, _)| kind);
        let parts: Vec<_> = self
            .items_or_self()
            .parts()
            .map(|part| match kind {
                Some(Collection::Map) => format!("{}: {}", part.part(0).contents(names), part.part(1).contents(names)),
                Some(Collection::Set) => part.part(0).contents(names),
                Some(Collection::List) | None => part.contents(names),
            })
            .collect();
        let inner = parts.join(", ");

        match (self.layout, kind) {
            (Layout::Integer(_), _) => self.number().to_string(),
            (Layout::Char, _) => self.value.char().unwrap_or_default().into(),
            (Layout::Text, _) => {
                let text = unquoted(self);
                if text.is_empty() { "\"\"".into() } else { text }
            }
            (_, Some(Collection::List)) => format!("[{inner}]"),
            (_, Some(Collection::Map | Collection::Set)) => format!("{{{inner}}}"),
            (Layout::Enum(_), None) if self.name() != "Some" => {
                if inner.is_empty() {
                    self.name().into()
                } else {
                    format!("{}({inner})", self.name())
                }
            }
            (_, None) => {
                let is_wrapper = self.name() == "Some" || self.len() == 1;
                if is_wrapper { inner } else { format!("({inner})") }
            }
        }
    }
}
