//! The type parameters that are in scope inside an item.
//!
//! Generic code is checked once for each set of type arguments, so a [`TypeScope`] maps each parameter directly to a
//! type. Inside `impl<T> Stack<T>`, for example, it may map `T` to `u8` and `Self` to `Stack<u8>`.

use alloc::string::String;
use alloc::vec::Vec;

use super::types::Type;
use super::{FnInstance, TypeChecker};
use crate::error::Result;
use crate::syntax::{Bound, Generics, Impl};

/// The context that is needed to interpret the types written in an item.
#[derive(Clone, Default)]
pub(super) struct TypeScope<'a> {
    /// Whether the item is part of the interpreter's library, where names never refer to user code.
    pub(super) is_library: bool,
    /// The type parameters in the order of their declaration, and then `Self`, each with the type that it stands for.
    pub(super) parameters: Vec<(&'a str, Type)>,
    /// The enclosing `impl` or trait.
    pub(super) block: Option<&'a Impl>,
    /// The bounds on the type parameters.
    pub(super) bounds: &'a [Bound],
}

impl<'a> TypeScope<'a> {
    pub(super) fn new(is_library: bool, names: &'a [String], arguments: &[Type]) -> Self {
        let parameters = names
            .iter()
            .map(String::as_str)
            .zip(arguments.iter().cloned())
            .collect();
        Self {
            is_library,
            parameters,
            block: None,
            bounds: &[],
        }
    }

    pub(super) fn parameter(&self, name: &str) -> Option<&Type> {
        self.parameters
            .iter()
            .find(|(parameter, _)| *parameter == name)
            .map(|(_, ty)| ty)
    }
}

impl<'a> TypeChecker<'a> {
    /// Returns the scope of a function's signature and body.
    pub(super) fn scope_of(&mut self, instance: &FnInstance<'a>) -> Result<TypeScope<'a>> {
        let FnInstance {
            function, arguments, ..
        } = instance;
        let Generics { names, bounds, .. } = &function.syntax.generics;
        let scope = TypeScope {
            bounds,
            ..TypeScope::new(function.is_library, names, arguments)
        };
        match &function.syntax.owner {
            Some(block) => self.enter_impl(block, scope, 0),
            None => Ok(scope),
        }
    }

    /// Adds `Self` to a scope that already has the type parameters of `block`.
    pub(super) fn enter_impl(
        &mut self,
        block: &'a Impl,
        mut scope: TypeScope<'a>,
        depth: u32,
    ) -> Result<TypeScope<'a>> {
        let ty = self.lower_type(&block.ty, &scope, depth)?;
        scope.parameters.push(("Self", ty));
        scope.block = Some(block);
        Ok(scope)
    }
}
