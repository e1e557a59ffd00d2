//! The part of the [`TypeChecker`] that computes the [`Layout`] of a type.
//!
//! Values don't carry their types at run time. A built-in function that encodes, prints or compares values gets a
//! layout instead, which describes their fields and variants. Such a function acts like derived code, so a layout can
//! also mark the parts for which it has to call a handwritten `impl`.

use alloc::string::ToString;
use alloc::vec::Vec;

use super::items::{ItemRef, LIBRARY, Resolution, Trait};
use super::types::{
    ARRAY, BOX, CHAR, DEQUE, DefinitionId, ITERATOR, MUT_REF, SHARED_REF, SLICE, STR, STRING, Type, TypeHead, VEC,
};
use super::{FnInstance, TypeChecker};
use crate::builtin::Overridable;
use crate::error::{Result, SourcePosition};
use crate::layout::{self, Layout};
use crate::syntax::{Function, Variant};

/// How much of the checker's work budget each node of a layout uses up. The cost is high because layouts stay in
/// memory.
const WORK_PER_NODE: u32 = 30;

/// A trait whose handwritten `impl` blocks replace the derived behavior.
#[derive(Clone, Copy)]
struct Overrides<'a> {
    trait_ref: Trait<'a>,
    /// The generic library function that calls the `impl` for one type.
    adapter: ItemRef<'a, Function>,
    /// The source position at which errors inside the `adapter` function are reported.
    at: SourcePosition,
}

impl<'a> TypeChecker<'a> {
    /// Returns the layout of a type of the library.
    pub(crate) fn library_type_layout(&mut self, name: &str) -> Result<Layout> {
        let at = self.items.process_position();
        let ty = match self.items.get(LIBRARY, name) {
            Some(Resolution::Definition(id)) => TypeHead::Named(id).to_type(),
            Some(Resolution::Alias(alias)) => self.expand_alias(alias, &[], 0).map_err(|error| error.or_at(at))?,
            _ => return Err(at.error(format!("the library has no type `{name}`"))),
        };
        self.layout(&ty)
    }

    /// Returns the layout of a type. Fails if the type is recursive, too large, or not fully inferred.
    pub(super) fn layout(&mut self, ty: &Type) -> Result<Layout> {
        self.layout_at_depth(ty, None, 0)
    }

    /// Returns the layout of `ty`, with a [`Layout::Override`] for each type in it that has a handwritten `impl` of the
    /// trait in `overridable`.
    pub(super) fn layout_with_overrides(
        &mut self,
        ty: &Type,
        overridable: Overridable,
        at: SourcePosition,
    ) -> Result<Layout> {
        let trait_ref = self.library_trait(overridable.of_trait)?;
        let adapter = self.items.library_function(overridable.adapter)?;
        self.layout_at_depth(ty, Some(Overrides { trait_ref, adapter, at }), 0)
    }

    fn layout_at_depth(&mut self, ty: &Type, overrides: Option<Overrides<'a>>, depth: u32) -> Result<Layout> {
        self.types.charge(WORK_PER_NODE);
        if !self.types.try_visit(depth) {
            return Err(SourcePosition::HIDDEN.not_covered("a type that is so large, or contains itself"));
        }

        let ty = &self.types.shallow_resolve(ty);
        if let Some(Overrides { trait_ref, adapter, at }) = overrides
            && self.has_impl(ty, trait_ref, 0)
        {
            let arguments = vec![self.types.finalize(ty)];
            return Ok(Layout::Override(self.require_instance(FnInstance {
                function: adapter,
                arguments,
                at,
            })?));
        }

        match ty.head {
            TypeHead::Integer(integer) => Ok(Layout::Integer(integer)),
            // Represent the `N` of `[T; N]` as a list of that length, which is where the library's `length_of::<N>()`
            // looks for it.
            TypeHead::Length(length) => Ok(Layout::List(Layout::Opaque.into(), Some(length))),
            CHAR => Ok(Layout::Char),
            STR | STRING => Ok(Layout::Text),
            SHARED_REF | BOX => self.layout_at_depth(ty.inner(), overrides, depth + 1),
            SLICE | ARRAY | VEC | DEQUE => {
                let item = self.layout_at_depth(ty.inner(), overrides, depth + 1)?;
                let length = match ty.arguments.get(1).map(|length| self.types.head(length)) {
                    Some(TypeHead::Length(length)) => Some(length),
                    _ => None,
                };
                Ok(Layout::List(item.into(), length))
            }
            MUT_REF => Ok(Layout::Mutable(
                self.layout_at_depth(ty.inner(), overrides, depth + 1)?.into(),
            )),
            ITERATOR | TypeHead::Function => Ok(Layout::Opaque),
            TypeHead::Variable(_) | TypeHead::IntegerVariable(_) => {
                Err(SourcePosition::HIDDEN.error("missing generics for a type here, as in `Option<u32>`"))
            }
            TypeHead::Tuple => {
                let tuple = Variant::for_struct(SourcePosition::HIDDEN, "", Vec::new());
                let variant = self.variant_layout(&tuple, &ty.arguments, overrides, depth)?;
                Ok(Layout::Struct(variant))
            }
            TypeHead::Named(id) => self.definition_layout(ty, id, overrides, depth),
        }
    }

    /// Returns the layout of `ty`, which is the struct or the enum `id` with its type arguments.
    fn definition_layout(
        &mut self,
        ty: &Type,
        id: DefinitionId,
        overrides: Option<Overrides<'a>>,
        depth: u32,
    ) -> Result<Layout> {
        let ItemRef {
            syntax: definition,
            is_library,
        } = self.items.definitions[id];
        let has_own_debug = !is_library && !definition.derives("Debug");
        let mut variants = Vec::new();
        for variant in &definition.variants {
            let types = self.field_types(ty, variant)?;
            let layout = self
                .variant_layout(variant, &types, overrides, depth)
                .map_err(|error| error.or_at(variant.at))?;
            variants.push(layout::Variant {
                has_own_debug,
                ..layout
            });
        }
        Ok(if definition.is_enum {
            Layout::Enum(variants)
        } else {
            Layout::Struct(variants.remove(0))
        })
    }

    /// Returns the layout of a variant whose fields have these `types`. A tuple's fields are named by their indexes.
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
            fields.push(layout::Field {
                name,
                index,
                layout: self.layout_at_depth(ty, overrides, depth + 1)?,
            });
        }

        let Variant {
            at,
            tag,
            encoded_tag,
            is_default,
            ..
        } = *variant;
        let name = variant.name.clone();
        let is_plain = fields.iter().all(|field| field.layout.is_plain());
        Ok(layout::Variant {
            name,
            at,
            tag,
            encoded_tag,
            is_default,
            has_own_debug: false,
            is_plain,
            fields,
        })
    }
}
