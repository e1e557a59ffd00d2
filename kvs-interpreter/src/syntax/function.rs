//! The grammar of functions and constants.

use alloc::sync::Arc;
use alloc::vec::Vec;

use super::parser::Parser;
use super::{Function, FunctionKind, Impl, ImplKind, Origin, Pattern, Type, TypeKind};
use crate::error::Result;

impl Parser<'_> {
    /// Parses a function or a constant. A `static` that can't change is a constant here.
    pub(super) fn function(&mut self, owner: Option<&Arc<Impl>>, is_public: bool) -> Result<()> {
        let is_constant = (self.eat("const") || self.eat("static")) && !self.is_at("fn");
        if !is_constant {
            self.expect("fn")?;
        }
        if self.is_at("mut") {
            return Err(self.at().not_covered("`static mut`"));
        }
        let at = self.at();
        let mut function = Function {
            at,
            module: self.module,
            name: self.name()?,
            is_public,
            describes: false,
            kind: FunctionKind::Plain,
            owner: owner.cloned(),
            generics: self.generics(owner.map(|owner| owner.generics.clone()).unwrap_or_default())?,
            parameters: Vec::new(),
            result: Type::new(at, TypeKind::Tuple(Vec::new())),
            body: None,
        };
        if is_constant {
            self.constant_type(&mut function)?;
        } else {
            self.signature(&mut function)?;
        }
        self.function_body(&mut function)?;
        if self.depth == 0 && self.is_at_gap() {
            self.index += 1;
        }
        self.file.functions.push(function);
        Ok(())
    }

    fn constant_type(&mut self, function: &mut Function) -> Result<()> {
        // A pattern would take it for a new variable.
        if !function.name.starts_with(char::is_uppercase) {
            return Err(function.at.not_covered("a constant whose name doesn't begin with a capital"));
        }
        function.kind = FunctionKind::Constant;
        self.expect(":")?;
        function.result = self.ty()?;
        Ok(())
    }

    fn function_body(&mut self, function: &mut Function) -> Result<()> {
        let is_in_trait = function.owner.as_ref().is_some_and(|owner| matches!(owner.kind, ImplKind::Trait { .. }));
        if (is_in_trait || self.file.origin == Origin::Library) && self.eat(";") {
            return Ok(());
        }
        if function.kind == FunctionKind::Constant {
            self.expect("=")?;
            function.body = Some(self.expression()?);
            return self.expect(";");
        }
        function.body = Some(self.block()?);
        Ok(())
    }

    fn signature(&mut self, function: &mut Function) -> Result<()> {
        self.expect("(")?;
        if let Some((pattern, mut ty)) = self.receiver() {
            if self.eat(":") {
                ty = self.ty()?;
            }
            if ty.name() == Some("Box") {
                return Err(ty.at.not_covered("a `self` in a `Box`"));
            }
            function.kind = FunctionKind::Method;
            function.parameters.push((pattern, ty));
            self.comma(')')?;
        }
        self.generics = Some(core::mem::take(&mut function.generics));
        while !self.eat(")") {
            self.inner_attributes()?;
            let pattern = self.alternative()?;
            self.expect(":")?;
            function.parameters.push((pattern, self.ty()?));
            self.comma(')')?;
        }
        function.generics = self.generics.take().unwrap_or_default();
        if self.eat("->") {
            function.result = self.ty()?;
        }
        self.where_clause(&mut function.generics)
    }

    /// Parses `self` as a parameter, if it is there.
    fn receiver(&mut self) -> Option<(Pattern, Type)> {
        let start = self.index;
        let at = self.at();
        let mut ty = Type::named(at, "Self");
        if self.eat("&") {
            self.lifetime();
            ty = Type::new(at, TypeKind::Reference(self.mutability(), ty));
        }
        let is_mutable = self.eat("mut");
        if !self.eat("self") {
            self.index = start;
            return None;
        }
        Some((Pattern::variable(at, "self", is_mutable), ty))
    }
}
