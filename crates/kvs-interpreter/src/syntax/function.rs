//! The part of the [`Parser`] for functions and constants.
//!
//! A constant is represented as a [`Function`] without parameters, whose body is the constant's value.

use alloc::sync::Arc;
use alloc::vec::Vec;

use super::parser::Parser;
use super::{Function, FunctionKind, Impl, ImplKind, Pattern, SourceOrigin, Type, TypeKind};
use crate::error::Result;

impl Parser<'_> {
    /// Parses a `fn`, a `const` or an immutable `static`, and adds it to the file. `owner` is the enclosing `impl` or
    /// trait.
    pub(super) fn parse_function(&mut self, owner: Option<&Arc<Impl>>, is_public: bool) -> Result<()> {
        let has_const_or_static = self.eat("const") || self.eat("static");
        let is_constant = has_const_or_static && !self.is_at("fn");
        if !is_constant {
            self.expect("fn")?;
        }
        if self.is_at("mut") {
            return Err(self.position().not_covered("`static mut`"));
        }

        let at = self.position();
        let mut function = Function {
            at,
            module: self.module,
            name: self.parse_name()?,
            is_public,
            is_descriptive: false,
            kind: FunctionKind::Plain,
            owner: owner.cloned(),
            generics: self.parse_generics(owner.map(|owner| owner.generics.clone()).unwrap_or_default())?,
            parameters: Vec::new(),
            result: Type::unit(at),
            body: None,
        };
        if is_constant {
            self.parse_constant_type(&mut function)?;
        } else {
            self.parse_signature(&mut function)?;
        }
        self.parse_function_body(&mut function)?;

        // During code completion, a single gap token replaces everything from the cursor to the end of the outermost
        // function. `advance` never consumes it, so step over it now that this function has ended.
        if self.depth == 0 && self.is_at_gap() {
            self.index += 1;
        }
        self.file.functions.push(function);
        Ok(())
    }

    fn parse_constant_type(&mut self, function: &mut Function) -> Result<()> {
        // Reject a constant with a lowercase name, because the parser would mistake it for a new variable in a pattern.
        if !function.name.starts_with(char::is_uppercase) {
            return Err(function
                .at
                .not_covered("a constant whose name doesn't begin with a capital"));
        }
        function.kind = FunctionKind::Constant;
        self.expect(":")?;
        function.result = self.parse_type()?;
        Ok(())
    }

    fn parse_function_body(&mut self, function: &mut Function) -> Result<()> {
        let is_in_trait = function
            .owner
            .as_ref()
            .is_some_and(|owner| matches!(owner.kind, ImplKind::Trait { .. }));
        // The library declares its built-in functions without a body.
        let is_body_optional = is_in_trait || self.file.origin == SourceOrigin::Library;
        if is_body_optional && self.eat(";") {
            return Ok(());
        }

        if function.kind == FunctionKind::Constant {
            self.expect("=")?;
            function.body = Some(self.parse_expr()?);
            return self.expect(";");
        }
        function.body = Some(self.parse_block()?);
        Ok(())
    }

    /// Parses the parameters, the return type and the `where` clause.
    fn parse_signature(&mut self, function: &mut Function) -> Result<()> {
        self.expect("(")?;
        if let Some((pattern, mut ty)) = self.parse_receiver() {
            if self.eat(":") {
                ty = self.parse_type()?;
            }
            if ty.name() == Some("Box") {
                return Err(ty.at.not_covered("a `self` in a `Box`"));
            }
            function.kind = FunctionKind::Method;
            function.parameters.push((pattern, ty));
            self.expect_comma(')')?;
        }

        // Move the generics into the parser while the parameters are parsed, so that `parse_type` can add a type
        // parameter for each `impl Trait`.
        self.signature_generics = Some(core::mem::take(&mut function.generics));
        while !self.eat(")") {
            self.parse_non_item_attributes()?;
            let pattern = self.parse_single_pattern()?;
            self.expect(":")?;
            function.parameters.push((pattern, self.parse_type()?));
            self.expect_comma(')')?;
        }
        function.generics = self.signature_generics.take().unwrap_or_default();

        if self.eat("->") {
            function.result = self.parse_type()?;
        }
        self.parse_where_clause(&mut function.generics)
    }

    /// Parses `self`, `mut self`, `&self` or `&mut self`. Consumes nothing if the next parameter is something else.
    fn parse_receiver(&mut self) -> Option<(Pattern, Type)> {
        let start = self.index;
        let at = self.position();
        let mut ty = Type::named(at, "Self");
        if self.eat("&") {
            self.eat_lifetime();
            ty = Type::new(at, TypeKind::Reference(self.parse_mutability(), ty));
        }
        let mutability = self.parse_mutability();
        if !self.eat("self") {
            self.index = start;
            return None;
        }
        Some((Pattern::variable(at, "self", mutability), ty))
    }
}
