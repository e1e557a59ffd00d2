//! Computes the [`Layout`] of a type.

use alloc::string::ToString;
use alloc::vec::Vec;

use super::items::{Item, LIBRARY};
use super::lookup::Named;
use super::traits::Trait;
use super::types::{ARRAY, BOX, CHAR, DEQUE, Head, ITERATOR, MUTABLE, SHARED, SLICE, STR, STRING, Type, VEC};
use super::{Checker, Instance};
use crate::error::{Position, Result};
use crate::layout::{self, Layout};
use crate::program::Overridable;
use crate::syntax::{Function, Variant};

/// A layout stays in memory, so each of its parts counts as this many looks at a type.
const WORK_PER_PART: u32 = 30;

/// A trait whose `impl` blocks take over from the derived code.
#[derive(Clone, Copy)]
struct Overrides<'a> {
    of: Trait<'a>,
    adapter: Item<'a, Function>,
    at: Position,
}

impl<'a> Checker<'a> {
    /// Returns the layout of a type of the library.
    pub(crate) fn layout_of(&mut self, name: &str) -> Result<Layout> {
        let at = self.items.process_position();
        let ty = match self.items.named(LIBRARY, name) {
            Some(Named::Definition(id)) => Head::Named(id).plain(),
            Some(Named::Alias(alias)) => self.aliased(alias, &[], 0).map_err(|error| error.or_at(at))?,
            _ => return Err(at.error(format!("the library has no type `{name}`"))),
        };
        self.layout(&ty)
    }

    pub(super) fn layout(&mut self, ty: &Type) -> Result<Layout> {
        self.layout_within(ty, None, 0)
    }

    /// Returns a layout in which each part whose type has an `impl` of a trait is [`Layout::Own`].
    pub(super) fn layout_for(&mut self, ty: &Type, overridable: Overridable, at: Position) -> Result<Layout> {
        let of = self.library_trait(overridable.of_trait)?;
        let adapter = self.items.library_function(overridable.adapter)?;
        self.layout_within(ty, Some(Overrides { of, adapter, at }), 0)
    }

    fn layout_within(&mut self, ty: &Type, overrides: Option<Overrides<'a>>, depth: u32) -> Result<Layout> {
        self.types.charge(WORK_PER_PART);
        if !self.types.may_visit(depth) {
            return Err(Position::HIDDEN.not_covered("a type that is so large, or contains itself"));
        }
        let ty = &self.types.shallow(ty);
        if let Some(Overrides { of, adapter, at }) = overrides
            && self.has_impl(ty, of, 0)
        {
            let arguments = vec![self.types.finished(ty)];
            return Ok(Layout::Own(self.require(Instance { function: adapter, arguments, at })?));
        }
        match ty.head {
            Head::Integer(integer) => Ok(Layout::Integer(integer)),
            Head::Length(length) => Ok(Layout::List(Layout::Opaque.into(), Some(length))),
            CHAR => Ok(Layout::Char),
            STR | STRING => Ok(Layout::Text),
            SHARED | BOX => self.layout_within(ty.inner(), overrides, depth + 1),
            SLICE | ARRAY | VEC | DEQUE => {
                let item = self.layout_within(ty.inner(), overrides, depth + 1)?;
                let length = ty.arguments.get(1).map(|length| self.types.head(length));
                Ok(Layout::List(item.into(), if let Some(Head::Length(length)) = length { Some(length) } else { None }))
            }
            MUTABLE => Ok(Layout::Mutable(self.layout_within(ty.inner(), overrides, depth + 1)?.into())),
            ITERATOR | Head::Function => Ok(Layout::Opaque),
            Head::Variable(_) | Head::IntegerVariable(_) => {
                Err(Position::HIDDEN.error("missing generics for a type here, as in `Option<u32>`"))
            }
            Head::Tuple => {
                let tuple = Variant::of_struct(Position::HIDDEN, "", Vec::new());
                Ok(Layout::Struct(self.variant_layout(&tuple, &ty.arguments, overrides, depth)?))
            }
            Head::Named(id) => {
                let Item { syntax: definition, is_library } = self.items.definitions[id];
                let has_own_debug = !is_library && !definition.derives("Debug");
                let mut variants = Vec::new();
                for variant in &definition.variants {
                    let types = self.field_types(ty, variant)?;
                    let layout = self.variant_layout(variant, &types, overrides, depth);
                    variants
                        .push(layout::Variant { has_own_debug, ..layout.map_err(|error| error.or_at(variant.at))? });
                }
                Ok(if definition.is_enum { Layout::Enum(variants) } else { Layout::Struct(variants.remove(0)) })
            }
        }
    }

    fn variant_layout(
        &mut self,
        variant: &Variant,
        types: &[Type],
        overrides: Option<Overrides<'a>>,
        depth: u32,
    ) -> Result<layout::Variant> {
        let mut fields = Vec::new();
        for (index, ty) in types.iter().enumerate() {
            let name = match variant.fields.get(index) {
                Some(field) => field.name.trim_start_matches("r#").into(),
                None => index.to_string(),
            };
            fields.push(layout::Field { name, index, layout: self.layout_within(ty, overrides, depth + 1)? });
        }
        let Variant { at, tag, encoded_tag, is_default, .. } = *variant;
        let name = variant.name.clone();
        let is_plain = fields.iter().all(|field| field.layout.is_plain());
        Ok(layout::Variant { name, at, tag, encoded_tag, is_default, has_own_debug: false, is_plain, fields })
    }
}
