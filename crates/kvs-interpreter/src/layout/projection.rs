//! The methods of [`Layout`] that relate two versions of a type.
//!
//! The reader may edit the types of a store, for example by adding a field to its state. The compiled code that draws
//! and checks the store only knows the original types. A *projection* bridges the gap: it is a layout that takes a
//! value of one version, and produces the encoding of the other.

use alloc::vec::Vec;

use super::{Field, Layout, Variant};
use crate::error::{Result, SourcePosition};

/// What [`Layout::project`] does if an edited enum has a variant that doesn't match any variant of the original enum.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Projection {
    /// The projection fails.
    Total,
    /// The variant is left out, so its values can't be encoded.
    Partial,
}

impl Layout {
    /// Whether a type from another program has the same structure, names and encoding.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Integer(own), Self::Integer(theirs)) => own == theirs,
            (Self::Char, Self::Char) | (Self::Text, Self::Text) => true,
            (Self::List(own, own_length), Self::List(theirs, length)) => own_length == length && own.is_same(theirs),
            (Self::Struct(own), Self::Struct(theirs)) => own.is_same(theirs),
            (Self::Enum(own), Self::Enum(theirs)) => {
                own.len() == theirs.len() && own.iter().zip(theirs).all(|(own, theirs)| own.is_same(theirs))
            }
            _ => false,
        }
    }

    /// Returns a layout that encodes values of this type as if they had the type `original`.
    ///
    /// Fields and variants are matched by name, and added fields are left out.
    pub(crate) fn project(&self, original: &Self, projection: Projection) -> Result<Self> {
        match (self, original) {
            (Self::Integer(own), Self::Integer(theirs)) if own == theirs => Ok(self.clone()),
            (Self::Char, Self::Char) | (Self::Text, Self::Text) => Ok(self.clone()),
            (Self::List(own, own_length), Self::List(theirs, length)) if length.is_none() || own_length == length => {
                Ok(Self::List(own.project(theirs, projection)?.into(), *length))
            }
            (Self::Struct(own), Self::Struct(theirs)) => Ok(Self::Struct(own.project(theirs, projection)?)),
            (Self::Enum(variants), Self::Enum(originals)) => {
                let mut projected = Vec::new();
                for own in variants {
                    let result = match originals.iter().find(|theirs| theirs.name == own.name) {
                        Some(theirs) => own.project(theirs, projection),
                        None => Err(own
                            .at
                            .not_covered("a new variant in the state that it draws: add a field")),
                    };
                    match result {
                        Ok(variant) => projected.push(variant),
                        Err(error) if projection == Projection::Total => return Err(error),
                        Err(_) => {}
                    }
                }
                Ok(Self::Enum(projected))
            }
            _ => Err(SourcePosition::HIDDEN.not_covered("another type for the state that it draws")),
        }
    }
}

impl Variant {
    fn is_same(&self, other: &Self) -> bool {
        let mut fields = self.fields.iter().zip(&other.fields);
        self.name == other.name
            && self.tag == other.tag
            && self.encoded_tag == other.encoded_tag
            && self.fields.len() == other.fields.len()
            && fields.all(|(own, theirs)| own.name == theirs.name && own.layout.is_same(&theirs.layout))
    }

    fn project(&self, original: &Self, projection: Projection) -> Result<Self> {
        let mut fields = Vec::new();
        for Field { name, layout, .. } in &original.fields {
            let changed = || {
                self.at
                    .error(format!("the pictures and checks read `{name}`: keep its name and type"))
            };
            let own = self.fields.iter().find(|own| own.name == *name).ok_or_else(changed)?;
            match own.layout.project(layout, projection) {
                Ok(layout) => fields.push(Field {
                    name: name.clone(),
                    index: own.index,
                    layout,
                }),
                // A type such as `u32` has no declaration to point at, so report the mismatch at the enclosing type.
                Err(error) if error.line == SourcePosition::HIDDEN.line => return Err(changed()),
                Err(error) => return Err(error),
            }
        }
        Ok(Self {
            name: self.name.clone(),
            encoded_tag: original.encoded_tag,
            fields,
            ..*self
        })
    }
}
