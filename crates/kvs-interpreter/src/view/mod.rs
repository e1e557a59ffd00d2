//! Inspects, compares and formats interpreted values.
//!
//! A [`Value`] doesn't know its type. A [`View`] pairs it with its [`Layout`], which gives names to its variant and its
//! *parts* (fields or items). Navigating a view never fails: a missing part is [`View::ABSENT`].
//!
//! - `debug` formats a value exactly as compiled Rust would.
//! - `brief` abbreviates a value to fit beside a line of code, or into a sentence. `detail` says what it drops first.
//! - `compact` leaves out field names, for the small labels in figures.

mod brief;
mod compact;
mod debug;
mod detail;

use serde::de::DeserializeOwned;

pub(crate) use self::brief::{Printer, WIDTH, format_duration, shortened};
pub(crate) use self::debug::DebugStyle;
use crate::error::{SourcePosition, TrapResult};
use crate::fuel::Fuel;
use crate::layout::{Layout, Variant};
use crate::value::Value;

/// A value of a known type. Each `&mut` in it has been replaced by its target.
#[derive(Clone, Copy)]
pub(crate) struct View<'a> {
    pub(crate) value: &'a Value,
    pub(crate) layout: &'a Layout,
}

/// A kind of collection. A map stores its items as `(key, value)` pairs, and a set as `(key, ())` pairs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Collection {
    List,
    Map,
    Set,
}

impl<'a> View<'a> {
    /// A placeholder for a part that doesn't exist or can't be inspected.
    pub(crate) const ABSENT: View<'static> = View {
        value: &Value::UNSET,
        layout: &Layout::Opaque,
    };

    pub(crate) fn new(value: &'a Value, layout: &'a Layout) -> Self {
        match (value, layout) {
            (Value::Handle(_), _) => View::ABSENT,
            (_, Layout::Mutable(target)) => Self::new(value, target),
            _ => Self { value, layout },
        }
    }

    fn variant(self) -> Option<&'a Variant> {
        self.layout.variant_of(self.value)
    }

    /// Returns the name of the value's struct or enum variant, or an empty string for any other value.
    pub(crate) fn name(self) -> &'a str {
        self.variant().map_or("", |variant| &variant.name)
    }

    /// Returns the name of the value's type if it is a struct defined outside the reader's file, or else an empty
    /// string. This keeps a reader's own `Key`, for example, from being mistaken for the library's.
    pub(crate) fn library_struct(self) -> &'a str {
        match self.layout {
            Layout::Struct(variant) if variant.at == SourcePosition::HIDDEN => &variant.name,
            _ => "",
        }
    }

    /// Whether the value's type is the library enum whose first variant is named `first_variant`. Enums are identified
    /// this way because layouts don't record their names.
    fn is_library_enum(self, first_variant: &str) -> bool {
        let Layout::Enum(variants) = self.layout else {
            return false;
        };
        variants
            .first()
            .is_some_and(|variant| variant.at == SourcePosition::HIDDEN && variant.name == first_variant)
    }

    pub(crate) fn is_bool(self) -> bool {
        self.is_library_enum("false")
    }

    /// Whether this is a client's `KVSOperation`.
    pub(crate) fn is_operation(self) -> bool {
        self.is_library_enum("Put")
    }

    pub(crate) fn is_request_id(self) -> bool {
        self.library_struct() == "RequestId"
    }

    /// For a `RequestId`, returns `self.client.node`.
    pub(crate) fn client_node(self) -> Self {
        self.part(0).part(0)
    }

    pub(crate) fn is_unit(self) -> bool {
        self.variant()
            .is_some_and(|variant| variant.name.is_empty() && variant.fields.is_empty())
    }

    /// Whether the value is absent, or has no contents worth showing, like a closure or the server's `Context`.
    pub(crate) fn is_opaque(self) -> bool {
        const OPAQUE: [&str; 6] = [
            "Context",
            "DefaultHasher",
            "Disk",
            "Formatter",
            "OccupiedEntry",
            "VacantEntry",
        ];
        matches!(self.layout, Layout::Opaque) || OPAQUE.contains(&self.library_struct())
    }

    /// Whether the value has a notation of its own, like `1.2` for a ballot, and so isn't shown field by field.
    pub(crate) fn is_atom(self) -> bool {
        const ATOMS: [&str; 12] = [
            "NodeId",
            "ClientId",
            "RequestId",
            "ReplicaId",
            "Dot",
            "Ballot",
            "Key",
            "Value",
            "Span",
            "Duration",
            "Instant",
            "Time",
        ];
        self.is_operation() || ATOMS.contains(&self.library_struct())
    }

    fn number(self) -> i128 {
        self.value.number().unwrap_or_default()
    }

    /// Returns the number of fields or items.
    pub(crate) fn len(self) -> usize {
        self.value.parts().len()
    }

    pub(crate) fn part(self, index: usize) -> Self {
        let layout = match self.layout {
            Layout::List(item, _) => Some(&**item),
            _ => self
                .variant()
                .and_then(|variant| Some(&variant.fields.get(index)?.layout)),
        };
        self.value
            .parts()
            .get(index)
            .zip(layout)
            .map_or(View::ABSENT, |(value, layout)| Self::new(value, layout))
    }

    pub(crate) fn parts(self) -> impl Iterator<Item = Self> {
        (0..self.len()).map(move |index| self.part(index))
    }

    pub(crate) fn named_parts(self) -> impl Iterator<Item = (&'a str, Self)> {
        (0..self.len()).filter_map(move |index| Some((self.field_name(index)?, self.part(index))))
    }

    /// Searches the value and its fields for an enum that the reader's file defines, and returns its variant's name.
    pub(crate) fn own_variant(self) -> Option<&'a str> {
        match (self.layout, self.variant()?) {
            (Layout::Enum(_), variant) if variant.at != SourcePosition::HIDDEN => Some(&variant.name),
            _ => self.parts().find_map(Self::own_variant),
        }
    }

    /// Converts the value to the compiled type `T`, which must have the same encoding.
    pub(crate) fn to_compiled<T: DeserializeOwned>(self, fuel: &mut Fuel) -> TrapResult<T> {
        self.layout.to_compiled(self.value, fuel)
    }

    /// Returns the name of the field at `index`, or `None` for a tuple or a list.
    pub(crate) fn field_name(self, index: usize) -> Option<&'a str> {
        let name = &self.variant()?.fields.get(index)?.name;
        (!name.starts_with(|first: char| first.is_ascii_digit())).then_some(name)
    }

    /// Returns the part of `self` that corresponds to `other.part(index)`. Fields are matched by name, because the two
    /// values may come from different versions of a type.
    pub(crate) fn counterpart(self, other: View<'_>, index: usize) -> Self {
        let name = other.field_name(index);
        if self.name() != other.name() {
            View::ABSENT
        } else if self.field_name(index) == name {
            self.part(index)
        } else {
            (0..self.len())
                .find(|&own| self.field_name(own) == name)
                .map_or(View::ABSENT, |own| self.part(own))
        }
    }

    /// Returns the kind of a collection, and the list of its items.
    pub(crate) fn collection(self) -> Option<(Collection, Self)> {
        match self.library_struct() {
            "BTreeMap" | "HashMap" => Some((Collection::Map, self.part(0))),
            "BTreeSet" | "HashSet" => Some((Collection::Set, self.part(0).part(0))),
            "BinaryHeap" | "KeyValue" | "VectorClock" => self.part(0).collection(),
            _ => matches!(self.layout, Layout::List(..)).then_some((Collection::List, self)),
        }
    }

    /// Returns the list of a collection's items. Any other value is returned unchanged.
    pub(crate) fn items_or_self(self) -> Self {
        self.collection().map_or(self, |(_, items)| items)
    }

    /// Whether two values are equal, ignoring fields that were added to one version of their type. Returns `false` if
    /// the fuel runs out.
    pub(crate) fn is_like(self, other: View<'_>, fuel: &mut Fuel) -> bool {
        let Ok(()) = fuel.burn(1) else { return false };
        match (self.layout, other.layout) {
            (Layout::Integer(_), Layout::Integer(_)) | (Layout::Char, Layout::Char) | (Layout::Text, Layout::Text) => {
                self.value.equals(other.value, fuel)
            }
            (Layout::List(..), Layout::List(..)) => self.len() == other.len() && self.has_parts_of(other, fuel),
            (Layout::Struct(_), Layout::Struct(_)) | (Layout::Enum(_), Layout::Enum(_)) => {
                let (wide, narrow) = if self.len() < other.len() {
                    (other, self)
                } else {
                    (self, other)
                };
                self.name() == other.name() && wide.has_parts_of(narrow, fuel)
            }
            _ => false,
        }
    }

    fn has_parts_of(self, other: View<'_>, fuel: &mut Fuel) -> bool {
        // Clones share their parts, so an unchanged clone needs no deep comparison.
        core::ptr::eq(self.value.parts(), other.value.parts()) || other.next_difference(self, 0, fuel).is_none()
    }

    /// Returns the index of the first part, at or after `start`, that differs from its counterpart in `other`.
    pub(crate) fn next_difference(self, other: View<'_>, start: usize, fuel: &mut Fuel) -> Option<usize> {
        (start..self.len()).find(|&index| !other.counterpart(self, index).is_like(self.part(index), fuel))
    }
}
