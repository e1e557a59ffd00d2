//! Locates the difference between two values, and formats it for use in a sentence.
//!
//! A whole state or message is too large to quote. [`Differ::locate`] walks down the reader's value and the reference's
//! value together, until it reaches a small part that differs, such as `followers[Lima].stored`.

use alloc::string::String;
use alloc::vec::Vec;

use super::{Differ, Sides, WIDTH};
use crate::error::counted;
use crate::layout::Layout;
use crate::view::{Collection, View};

/// A nested field or item in which the reader's value differs from the reference's.
pub(super) struct DifferingPart<'a> {
    /// The name of the differing field or item, such as `term` or `followers[Lima].stored`. The names of the structs
    /// around it are left out. Empty if the difference isn't inside any named field.
    pub(super) path: String,
    pub(super) values: Sides<View<'a>>,
    /// The part's value before the step, or [`View::ABSENT`] if it had none.
    pub(super) before: View<'a>,
}

impl DifferingPart<'_> {
    /// Returns how to refer to this field or item in a sentence: its path in backticks, or "its state" if the path is
    /// empty.
    pub(super) fn name(&self) -> String {
        if self.path.is_empty() {
            "its state".into()
        } else {
            format!("`{}`", self.path)
        }
    }

    fn is_in_collection(&self) -> bool {
        self.path.contains('[')
    }
}

impl<'a> Differ<'a> {
    /// Returns the innermost named fields or items in which the two `values` differ. `before` is the corresponding
    /// value from before the server's step.
    pub(super) fn locate(&mut self, values: Sides<View<'a>>, before: View<'a>) -> Vec<DifferingPart<'a>> {
        self.innermost(DifferingPart {
            path: String::new(),
            values,
            before,
        })
    }

    fn innermost(&mut self, part: DifferingPart<'a>) -> Vec<DifferingPart<'a>> {
        if part.values.own.is_like(part.values.reference, &mut self.printer.fuel) {
            return Vec::new();
        }
        let Sides { own, reference } = part.values.map(|value| value.items_or_self());
        let differs_in_length = part.values.reference.collection().is_some() && own.len() != reference.len();
        if own.name() != reference.name() || own.is_atom() || own.parts().any(View::is_operation) || differs_in_length {
            return vec![part];
        }

        let mut found = Vec::new();
        for index in 0..reference.len() {
            let Some(child) = self.child(&part, index) else {
                return vec![part];
            };
            found.extend(self.innermost(child));
        }
        // The inside of a `Some` or a tuple has no name of its own, so its path stands for the whole.
        found.retain(|inner| inner.path != part.path);
        if found.is_empty() { vec![part] } else { found }
    }

    /// Steps into a field or an item of `part`. Returns `None` if `part` is a collection that is best described as a
    /// whole, because the item is new, or has another key on each side.
    fn child(&mut self, part: &DifferingPart<'a>, index: usize) -> Option<DifferingPart<'a>> {
        let Sides { own, reference } = part.values.map(|value| value.items_or_self());
        let mut values = Sides {
            own: own.counterpart(reference, index),
            reference: reference.part(index),
        };
        let old = part.before.items_or_self();
        let mut before = old.counterpart(reference, index);

        let outer = &part.path;
        let key = values.reference.part(0);
        let fuel = &mut self.printer.fuel;
        let path = match part.values.reference.collection() {
            None => match reference.field_name(index) {
                Some(field) if part.is_in_collection() => format!("{outer}.{field}"),
                Some(field) => field.into(),
                None => outer.clone(),
            },
            Some(_) if outer.is_empty() => return None,
            // Log entries are named by their requests, and not by their fields.
            Some(_) if values.own.parts().any(View::is_operation) => return None,
            Some((Collection::List, _)) if old.len() == own.len() => format!("{outer}[{index}]"),
            Some((Collection::Map, _)) if values.own.part(0).is_like(key, fuel) => {
                let old_entry = old.parts().find(|entry| entry.part(0).is_like(key, fuel));
                before = old_entry.map_or(View::ABSENT, |entry| entry.part(1));
                values = values.map(|entry| entry.part(1));
                format!("{outer}[{}]", self.printer.brief(key, WIDTH))
            }
            Some(_) => return None,
        };
        Some(DifferingPart { path, values, before })
    }

    /// Formats the reader's and the reference's value of a field, as in "`term: 3`". A value that is too complex gives
    /// `None`, unless the two are collections of different lengths, which are described as in "2 items in `log`".
    pub(super) fn format_field(&mut self, part: &DifferingPart<'_>) -> Sides<Option<String>> {
        let DifferingPart { path, values, .. } = part;
        let colon = if path.is_empty() { "" } else { ": " };
        let length = |value: View<'_>| value.collection().map(|(_, items)| items.len());
        values.map(|&value| {
            if let Some(text) = self.format_if_simple(value) {
                return Some(format!("`{path}{colon}{text}`"));
            }
            if path.is_empty() || length(values.own) == length(values.reference) {
                return None;
            }
            Some(format!("{} in `{path}`", counted(length(value)?, "item")))
        })
    }

    /// Formats a value, unless the result would be nested or abridged, and therefore hard to read in a sentence.
    pub(super) fn format_if_simple(&mut self, value: View<'_>) -> Option<String> {
        let text = self.printer.brief(value, WIDTH);
        let brackets = text.trim_start_matches("Some(").matches(['{', '[', '(']).count();
        (brackets <= 1 && !text.contains('…')).then_some(text)
    }

    /// Formats a value, in backticks if it needs them.
    pub(super) fn quote(&mut self, value: View<'_>) -> String {
        with_backticks(value, self.printer.brief(value, WIDTH))
    }
}

/// Puts the text of a value in backticks, unless it is a number or the name of a node.
pub(super) fn with_backticks(value: View<'_>, text: String) -> String {
    let reads_as_prose = matches!(value.layout, Layout::Integer(_)) || value.library_struct() == "NodeId";
    if reads_as_prose { text } else { format!("`{text}`") }
}
