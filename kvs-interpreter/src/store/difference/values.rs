//! Locates the difference between two values, and formats it for use in a sentence.
//!
//! A whole state or message is too large to quote. [`Differ::locate`] walks down the reader's value and the reference's
//! value together, until it reaches a small part that differs, such as `followers[Lima].stored`.

use alloc::string::String;
use alloc::vec::Vec;
use core::iter::successors;

use super::{Differ, Sides, WIDTH};
use crate::error::counted;
use crate::layout::Layout;
use crate::view::{Collection, View};

/// A nested field or item in which the reader's value differs from the reference's.
#[derive(Clone)]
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

/// What [`Differ::locate`] does at a struct in which several fields differ.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Descent {
    /// Stop, and report the whole struct. A field is only entered if no other field differs.
    OnlyDifference,
    /// Descend into one of the differing fields, unless the struct is inside a collection.
    AnyField,
}

impl<'a> Differ<'a> {
    /// Returns the innermost named field or item in which the two `values` differ. `before` is the corresponding value
    /// from before the server's step.
    pub(super) fn locate(&mut self, values: Sides<View<'a>>, before: View<'a>, descent: Descent) -> DifferingPart<'a> {
        let mut current = DifferingPart {
            path: String::new(),
            values,
            before,
        };
        let mut innermost_named = current.clone();
        while let Some(inner) = self.descend(&current, descent) {
            // Update the result only if the path has changed. Stepping into a `Some` or a tuple doesn't change it, so
            // the path still refers to the whole `Option` or tuple.
            if inner.path != current.path {
                innermost_named = inner.clone();
            }
            current = inner;
        }
        innermost_named
    }

    /// Steps into a differing field or item of `part`. Returns `None` if `part` is best described as a whole.
    fn descend(&mut self, part: &DifferingPart<'a>, descent: Descent) -> Option<DifferingPart<'a>> {
        let index = self.choose_child(part, descent)?;
        let Sides { own, reference } = part.values.map(|value| value.items_or_self());
        let values = Sides {
            own: own.counterpart(reference, index),
            reference: reference.part(index),
        };
        let before = part.before.items_or_self().counterpart(reference, index);

        let outer = &part.path;
        let path = match part.values.reference.collection() {
            None => match reference.field_name(index) {
                Some(field) if part.is_in_collection() => format!("{outer}.{field}"),
                Some(field) => field.into(),
                None => outer.clone(),
            },
            Some((Collection::List, _)) if !outer.is_empty() && !before.is_opaque() => format!("{outer}[{index}]"),
            Some((Collection::Map, _)) if !outer.is_empty() => return self.descend_into_entry(part, values),
            Some(_) => return None,
        };
        Some(DifferingPart { path, values, before })
    }

    /// Chooses a field or item of `part` in which the two values differ, and returns its index in the reference's
    /// value. Returns `None` if `part` should be described as a whole.
    fn choose_child(&mut self, part: &DifferingPart<'a>, descent: Descent) -> Option<usize> {
        let Sides { own, reference } = part.values.map(|value| value.items_or_self());
        let is_collection = part.values.reference.collection().is_some();
        let differs_in_length = is_collection && own.len() != reference.len();
        if own.name() != reference.name() || own.is_atom() || differs_in_length {
            return None;
        }

        let fuel = &mut self.printer.fuel;
        let first = reference.next_difference(own, 0, fuel);
        let differing: Vec<_> = successors(first, |index| reference.next_difference(own, index + 1, fuel)).collect();
        if differing.len() == 1 {
            return first;
        }
        if descent == Descent::OnlyDifference || is_collection || part.is_in_collection() {
            return None;
        }
        if part.before.items_or_self().is_opaque() {
            // The value didn't exist before the step. Among its differing fields, prefer a collection, because the
            // other fields are often computed from it.
            return differing
                .into_iter()
                .find(|&index| reference.part(index).collection().is_some())
                .or(first);
        }
        first
    }

    /// Steps into the values of two `(key, value)` entries of `map`, provided that their keys are equal.
    fn descend_into_entry(&mut self, map: &DifferingPart<'a>, entries: Sides<View<'a>>) -> Option<DifferingPart<'a>> {
        let fuel = &mut self.printer.fuel;
        let key = entries.reference.part(0);
        if !entries.own.part(0).is_like(key, fuel) {
            return None;
        }

        let old_entry = map
            .before
            .items_or_self()
            .parts()
            .find(|entry| entry.part(0).is_like(key, fuel));
        Some(DifferingPart {
            path: format!("{}[{}]", map.path, self.printer.brief(key, WIDTH)),
            values: entries.map(|entry| entry.part(1)),
            before: old_entry.map_or(View::ABSENT, |entry| entry.part(1)),
        })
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
