//! The part of the [`Parser`] for paths, types and trait bounds.
//!
//! Names aren't resolved yet, so the parser relies on Rust's naming conventions to tell the types in a path from the
//! modules. Lifetimes are parsed and dropped.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use super::lexer::TokenKind;
use super::parser::Parser;
use super::{Path, PathOwner, PathRoot, PathSegment, Type, TypeKind};
use crate::error::Result;
use crate::integer::Integer;

/// The maximum number of tokens in a type.
const TYPE_TOKENS_MAX: usize = 100;
/// The maximum number of module names in a path.
const PATH_MODULES_MAX: usize = 10;
/// The traits that the interpreter treats as concrete types; see [`Parser::parse_impl_trait`].
const TYPE_TRAITS: [&str; 6] = [
    "Fn",
    "FnMut",
    "FnOnce",
    "Iterator",
    "DoubleEndedIterator",
    "ExactSizeIterator",
];

/// Where a path appears, which decides how its generic arguments are written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PathStyle {
    /// In an expression or a pattern, arguments need a turbofish: `Vec::<u8>`.
    Expr,
    /// In a type, arguments can follow the name directly: `Vec<u8>`.
    Type,
}

impl Parser<'_> {
    /// Parses a path such as `std::cmp::Ordering::Less` or `<T as Default>::default`.
    pub(super) fn parse_path(&mut self, style: PathStyle) -> Result<Path> {
        self.eat("::");
        let owner = if self.is_at("<") {
            Some(self.parse_qualifier()?)
        } else {
            None
        };
        let mut path = Path {
            root: PathRoot::Here,
            modules: Vec::new(),
            owner,
            last: self.parse_segment(style)?,
        };
        while self.eat("::") {
            let previous = core::mem::replace(&mut path.last, self.parse_segment(style)?);
            if path.owner.is_some() {
                return Err(self.position().not_covered("a path through two types"));
            }

            if self.is_owner_name(&previous.name, style) {
                path.owner = Some(PathOwner::Named(previous));
            } else {
                path.modules.push(previous.name);
                self.expect_short_path(&path.modules)?;
            }
        }
        Ok(path)
    }

    /// Whether `name` is a type or a trait rather than a module. The parser must have just consumed `name::segment`.
    fn is_owner_name(&self, name: &str, style: PathStyle) -> bool {
        if name.starts_with(char::is_uppercase) {
            return true;
        }

        // A name such as `str` is a type in `str::len`, but a module in `std::str::FromStr::from_str`.
        let is_primitive = matches!(name, "bool" | "char" | "str") || name.parse::<Integer>().is_ok();
        let is_end_of_path = !self.is_at("::");
        is_primitive && is_end_of_path && style == PathStyle::Expr
    }

    /// Parses `<Type>::` or `<Type as Trait>::`.
    fn parse_qualifier(&mut self) -> Result<PathOwner> {
        self.expect("<")?;
        let ty = self.parse_type()?;
        let as_trait = if self.eat("as") { Some(self.parse_type()?) } else { None };
        if !self.eat_punct('>') {
            return Err(self.expected("`>`"));
        }
        self.expect("::")?;
        Ok(PathOwner::Qualified { ty, as_trait })
    }

    pub(super) fn is_at_path(&self) -> bool {
        self.is_at_name() || self.is_at("::") || self.is_at("<")
    }

    pub(super) fn expect_short_path(&self, names: &[String]) -> Result<()> {
        if names.len() > PATH_MODULES_MAX {
            Err(self.position().not_covered("a path that is so long"))
        } else {
            Ok(())
        }
    }

    /// Parses one name of a path, with its generic arguments.
    pub(super) fn parse_segment(&mut self, style: PathStyle) -> Result<PathSegment> {
        let mut segment = PathSegment::new(self.position(), &self.parse_name()?);
        segment.is_in_type = style == PathStyle::Type;

        // The `<` of a turbofish is two tokens ahead, because each `:` is a token.
        let is_turbofish = self.is_at("::") && self.look_ahead(2).text == "<";
        if is_turbofish {
            self.advance();
        }
        let may_have_arguments = segment.is_in_type || is_turbofish;
        if !may_have_arguments || !self.eat("<") {
            return Ok(segment);
        }

        while !self.eat_punct('>') {
            let is_binding = self.is_at_name() && self.look_ahead(1).text == "=";
            if is_binding {
                let name = self.parse_name()?;
                self.expect("=")?;
                segment.bindings.push((name, self.parse_type()?));
            } else if self.peek().kind == TokenKind::Lifetime {
                self.advance();
            } else {
                segment.arguments.push(self.parse_type()?);
            }
            self.expect_comma('>')?;
        }
        Ok(segment)
    }

    pub(super) fn parse_type(&mut self) -> Result<Type> {
        let start = self.index;
        let ty = Type::new(self.position(), self.nested(Self::parse_type_kind)?);
        if self.index - start > TYPE_TOKENS_MAX {
            Err(ty.at.not_covered("a type that is so long"))
        } else {
            Ok(ty)
        }
    }

    /// Parses an optional annotation such as `: Type` or `-> Type`. Returns the type `_` if `prefix` isn't next.
    pub(super) fn parse_type_after(&mut self, prefix: &str) -> Result<Type> {
        if self.eat(prefix) {
            self.parse_type()
        } else {
            Ok(Type::new(self.position(), TypeKind::Inferred))
        }
    }

    fn parse_type_kind(&mut self) -> Result<TypeKind> {
        if self.eat_punct('&') {
            self.eat_lifetime();
            Ok(TypeKind::Reference(self.parse_mutability(), self.parse_type()?))
        } else if self.eat("_") {
            Ok(TypeKind::Inferred)
        } else if self.eat("(") {
            self.parse_tuple_or_parenthesized_type()
        } else if self.eat("[") {
            self.parse_slice_or_array_type()
        } else if self.peek().kind == TokenKind::Number {
            // A const generic argument, such as the `4` in `Buffer<4>`.
            Ok(TypeKind::Length(Arc::new(self.parse_literal()?)))
        } else if self.eat("fn") || self.eat("Fn") || self.eat("FnMut") || self.eat("FnOnce") {
            self.parse_function_type()
        } else if self.eat("impl") {
            self.parse_impl_trait()
        } else if self.is_at_path() {
            Ok(TypeKind::Path(self.parse_path(PathStyle::Type)?))
        } else if matches!(self.peek().text, "!" | "*" | "<<" | "{") {
            Err(self.position().not_covered("this kind of type"))
        } else {
            Err(self.expected("a type"))
        }
    }

    /// Parses `(A, B)` or `(A)`, after the `(`.
    fn parse_tuple_or_parenthesized_type(&mut self) -> Result<TypeKind> {
        let mut types = self.parse_list(')', Self::parse_type)?;
        if self.was_parenthesized(types.len()) {
            let inner = types.remove(0);
            return Ok(*inner.kind);
        }
        Ok(TypeKind::Tuple(types))
    }

    /// Parses the `(A, B) -> C` after `fn` or the name of a closure trait.
    fn parse_function_type(&mut self) -> Result<TypeKind> {
        self.expect("(")?;
        let parameters = self.parse_list(')', Self::parse_type)?;
        let result = if self.eat("->") {
            self.parse_type()?
        } else {
            Type::unit(self.position())
        };
        Ok(TypeKind::Function { parameters, result })
    }

    /// Parses `[T]` or `[T; N]`, after the `[`.
    fn parse_slice_or_array_type(&mut self) -> Result<TypeKind> {
        let item = self.parse_type()?;
        let kind = if self.eat(";") {
            TypeKind::array(item, self.parse_array_length()?)
        } else {
            TypeKind::slice(item)
        };
        self.expect("]")?;
        Ok(kind)
    }

    fn parse_array_length(&mut self) -> Result<Type> {
        let at = self.position();
        if self.eat("_") {
            return Ok(Type::new(at, TypeKind::Inferred));
        }
        let length = self.parse_expr()?;
        Ok(Type::new(at, TypeKind::Length(Arc::new(length))))
    }

    /// Parses the bounds after `impl` in a type.
    ///
    /// In the interpreter, all closures with the same signature have the same type, and so do all iterators with the
    /// same item type. `impl Fn(…)` and `impl Iterator` simply name those types. Any other `impl Trait` becomes an
    /// anonymous type parameter of the enclosing function.
    fn parse_impl_trait(&mut self) -> Result<TypeKind> {
        let at = self.position();
        let is_concrete_type = TYPE_TRAITS.contains(&self.peek().text);
        let mut bounds = self.parse_bounds()?;
        if is_concrete_type {
            // Any further bounds, such as `+ Clone`, are dropped.
            let concrete = bounds.remove(0);
            return Ok(*concrete.kind);
        }

        let Some(generics) = &mut self.signature_generics else {
            return Err(at.not_covered("`impl` with this trait here"));
        };
        let parameter = generics.add_anonymous_parameter(at, bounds);
        Ok(*parameter.kind)
    }

    /// Parses `A + B + …`, and returns the traits. Lifetimes and `use<…>` are skipped.
    pub(super) fn parse_bounds(&mut self) -> Result<Vec<Type>> {
        let mut bounds = Vec::new();
        loop {
            if self.eat("use") {
                self.skip_past(">");
            } else if self.peek().kind == TokenKind::Lifetime {
                self.advance();
            } else {
                // `?Sized` is read as `Sized`, which the checker accepts for every type.
                self.eat("?");
                self.skip_binder();
                bounds.push(self.parse_type()?);
            }
            if !self.eat("+") {
                return Ok(bounds);
            }
        }
    }

    /// Skips a `for<'a>`.
    pub(super) fn skip_binder(&mut self) {
        if self.eat("for") {
            self.skip_past(">");
        }
    }
}
