//! The levels of detail at which a value can be abbreviated.
//!
//! A [`Printer`](super::Printer) tries one level after another until its text fits. It drops request IDs and redundant
//! field names first, then the items of collections, and finally nested values and fields.

use super::View;

/// The levels to try, from the most detailed to the shortest.
pub(super) const DETAILS: [DetailLevel; 10] = [
    DetailLevel::FULL,
    DetailLevel::WITHOUT_IDS.with_items(6),
    DetailLevel::LEAN.with_items(6),
    DetailLevel::LEAN.with_items(2),
    DetailLevel::LEAN.with_items(1),
    DetailLevel::LEAN.with_items(1).with_depth(2),
    DetailLevel::LEAN.with_items(1).with_depth(2).with_fields(4),
    DetailLevel::LEAN.with_items(1).with_depth(2).with_fields(3),
    DetailLevel::LEAN.with_items(1).with_depth(1).with_fields(2),
    DetailLevel::LEAN.with_items(1).with_depth(0).with_fields(0),
];

/// How much of a value is written.
#[derive(Clone, Copy)]
pub(super) struct DetailLevel {
    /// Whether to write the request ID in a value that also has other fields.
    pub(super) has_ids: bool,
    /// Whether to write a field's name even if it only repeats the name of its type, as in `ballot 1.2` for
    /// `ballot: Ballot`.
    has_all_names: bool,
    /// The maximum number of fields to write per struct. When a value is compared with another, the field that differs
    /// is written even if it is beyond this limit.
    pub(super) fields: usize,
    /// The maximum number of items per collection.
    pub(super) items: usize,
    /// The maximum nesting of brackets.
    pub(super) depth: usize,
}

impl DetailLevel {
    const FULL: Self = Self {
        has_ids: true,
        has_all_names: true,
        fields: 12,
        items: 12,
        depth: 9,
    };
    const WITHOUT_IDS: Self = Self {
        has_ids: false,
        ..Self::FULL
    };
    const LEAN: Self = Self {
        has_all_names: false,
        ..Self::WITHOUT_IDS
    };

    const fn with_fields(self, fields: usize) -> Self {
        Self { fields, ..self }
    }

    const fn with_items(self, items: usize) -> Self {
        Self { items, ..self }
    }

    const fn with_depth(self, depth: usize) -> Self {
        Self { depth, ..self }
    }

    /// Returns the level of detail for the fields or items inside a value, which allows one less level of nesting.
    pub(super) fn nested(self) -> Self {
        Self {
            depth: self.depth.saturating_sub(1),
            ..self
        }
    }

    /// Whether the field of `view` at `index` is a request ID that this level leaves out.
    pub(super) fn hides_id(self, view: View<'_>, index: usize) -> bool {
        !self.has_ids && view.len() > 1 && view.part(index).is_request_id()
    }

    /// Whether to write a field's name before its value.
    pub(super) fn shows_name(self, name: &str, value: View<'_>) -> bool {
        let is_self_explanatory = value.is_operation() || value.is_request_id();
        let repeats_type = name.eq_ignore_ascii_case(value.library_struct());
        !is_self_explanatory && (self.has_all_names || !repeats_type)
    }
}
