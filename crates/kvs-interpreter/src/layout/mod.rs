//! Run-time descriptions of types.
//!
//! A [`Value`] doesn't know its type, so code that encodes, compares or prints it walks a [`Layout`] alongside.
//! `encoding` converts values to and from bytes, and `projection` converts them between two versions of a type.

mod encoding;
mod projection;

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

pub(crate) use self::projection::Projection;
use crate::error::SourcePosition;
use crate::integer::Integer;
use crate::value::{Discriminant, Value};

/// The structure of a type.
#[derive(Clone, Debug)]
pub(crate) enum Layout {
    Integer(Integer),
    Char,
    Text,
    /// A list, with the layout of its items and, for an array, its fixed length.
    List(Box<Layout>, Option<u32>),
    /// A struct or a tuple.
    Struct(Variant),
    Enum(Vec<Variant>),
    /// A `&mut`, which has no encoding.
    Mutable(Box<Layout>),
    /// A closure or an iterator, which has no encoding.
    Opaque,
    /// A type that implements a trait such as `Ord` by hand. The machine calls the function with this ID instead of
    /// walking the type's fields. This variant occurs only in the layouts passed to that trait's built-in functions,
    /// such as `cmp`.
    Override(usize),
}

/// An enum variant, or the only variant of a struct or a tuple.
#[derive(Clone, Debug)]
pub(crate) struct Variant {
    pub(crate) name: String,
    pub(crate) at: SourcePosition,
    /// The tag that a [`Value`] of this variant has.
    pub(crate) tag: Discriminant,
    /// The tag that is written when a value is encoded. It can differ from `tag` if the enum has explicit
    /// discriminants, or if this layout is a [projection](Layout::project).
    pub(crate) encoded_tag: Discriminant,
    pub(crate) is_default: bool,
    /// Whether this is a user-defined type that doesn't derive `Debug`.
    pub(crate) has_own_debug: bool,
    /// Whether all fields are [plain](Layout::is_plain). This is cached because walking a large type is slow.
    pub(crate) is_plain: bool,
    pub(crate) fields: Vec<Field>,
}

#[derive(Clone, Debug)]
pub(crate) struct Field {
    pub(crate) name: String,
    /// The field's index in [`Value::parts`].
    pub(crate) index: usize,
    pub(crate) layout: Layout,
}

impl Layout {
    /// Returns the variant name of an enum value. For a struct, uses the first enum found in its fields.
    pub(crate) fn variant_name(&self, value: &Value) -> Option<&str> {
        match self {
            Self::Enum(variants) => Some(&find_variant(variants, value.number().ok()?)?.name),
            Self::Struct(Variant { fields, .. }) => fields
                .iter()
                .zip(value.parts())
                .find_map(|(field, part)| field.layout.variant_name(part)),
            _ => None,
        }
    }

    fn variants(&self) -> &[Variant] {
        match self {
            Self::Struct(variant) => core::slice::from_ref(variant),
            Self::Enum(variants) => variants,
            _ => &[],
        }
    }

    /// Whether values of this type can be read without a running machine. They can't if that means following a `&mut`
    /// or calling a [handwritten `impl`](Self::Override).
    pub(crate) fn is_plain(&self) -> bool {
        match self {
            Self::Mutable(_) | Self::Override(_) => false,
            Self::List(item, _) => item.is_plain(),
            _ => self.variants().iter().all(|variant| variant.is_plain),
        }
    }

    /// Returns the layout of the enum variant that `value` holds, or the only variant of a struct or a tuple. Returns
    /// `None` for other types.
    pub(crate) fn variant_of(&self, value: &Value) -> Option<&Variant> {
        match self {
            Self::Struct(variant) => Some(variant),
            Self::Enum(variants) => find_variant(variants, value.number().ok()?),
            _ => None,
        }
    }
}

fn find_variant(variants: &[Variant], tag: i128) -> Option<&Variant> {
    let has_tag = |variant: &&Variant| i128::from(variant.tag) == tag;
    // Try the common case first: without explicit discriminants, a tag is the index of its variant.
    let at_index = usize::try_from(tag).ok().and_then(|index| variants.get(index));
    at_index.filter(has_tag).or_else(|| variants.iter().find(has_tag))
}
