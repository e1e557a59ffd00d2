//! Parses paths, types and trait bounds.
//!
//! Names aren't resolved yet, so the parser relies on Rust's naming conventions to tell the types in a path from the
//! modules. Lifetimes are parsed and dropped.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use super::lexer::TokenKind;
use super::parser::Parser;
use super::{Path, PathRoot, PathSegment, Type, TypeKind};
use crate::error::Result;
use crate::integer::Integer;

/// The maximum number of tokens in a type.
const TYPE_TOKENS_MAX: usize = 100;
/// The maximum number of module names in a path.
const PATH_MAX: usize = 10;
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
            let name = previous.name.as_str();
            if path.owner.is_some() {
                return Err(self.position().not_covered("a path through two types"));
            }

            // A name such as `str` is a type in `str::len`, but a module in `std::str::FromStr::from_str`.
            let is_primitive = matches!(name, "bool" | "char" | "str") || name.parse::<Integer>().is_ok();
            let is_primitive_owner = is_primitive && style == PathStyle::Expr && !self.is_at("::");
            if name.starts_with(char::is_uppercase) || is_primitive_owner {
                path.owner = Some(previous);
            } else {
                path.modules.push(previous.name);
                self.expect_short_path(&path.modules)?;
            }
        }
        Ok(path)
    }

    /// Parses `<Type>::` or `<Type as Trait>::`.
    fn parse_qualifier(&mut self) -> Result<PathSegment> {
        let mut segment = PathSegment::new(self.advance().at, PathSegment::QUALIFIED);
        segment.arguments.push(self.parse_type()?);
        if self.eat("as") {
            segment.arguments.push(self.parse_type()?);
        }
        if !self.eat_punct('>') {
            return Err(self.expected("`>`"));
        }
        self.expect("::")?;
        Ok(segment)
    }

    pub(super) fn is_at_path(&self) -> bool {
        self.is_at_name() || self.is_at("::") || self.is_at("<")
    }

    pub(super) fn expect_short_path(&self, names: &[String]) -> Result<()> {
        if names.len() > PATH_MAX {
            Err(self.position().not_covered("a path that is so long"))
        } else {
            Ok(())
        }
    }

    pub(super) fn parse_segment(&mut self, style: PathStyle) -> Result<PathSegment> {
        let mut segment = PathSegment::new(self.position(), &self.parse_name()?);
        segment.is_in_type = style == PathStyle::Type;

        // The `<` of a turbofish is two tokens ahead, because each `:` is a token.
        let is_turbofish = self.is_at("::") && self.look_ahead(2).text == "<";
        if is_turbofish {
            self.advance();
        }
        if (segment.is_in_type || is_turbofish) && self.eat("<") {
            while !self.eat_punct('>') {
                if self.is_at_name() && self.look_ahead(1).text == "=" {
                    let name = self.parse_name()?;
                    self.advance();
                    segment.bindings.push((name, self.parse_type()?));
                } else if self.eat_lifetime().is_none() {
                    segment.arguments.push(self.parse_type()?);
                }
                self.expect_comma('>')?;
            }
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

    /// Parses an optional annotation such as `: Type` or `-> Type`. Returns `otherwise` if `prefix` isn't next.
    pub(super) fn parse_type_after(&mut self, prefix: &str, otherwise: TypeKind) -> Result<Type> {
        if self.eat(prefix) {
            self.parse_type()
        } else {
            Ok(Type::new(self.position(), otherwise))
        }
    }

    fn parse_type_kind(&mut self) -> Result<TypeKind> {
        if self.eat_punct('&') {
            self.eat_lifetime();
            Ok(TypeKind::Reference(self.parse_mutability(), self.parse_type()?))
        } else if self.eat("_") {
            Ok(TypeKind::Inferred)
        } else if self.eat("(") {
            let mut types = self.parse_list(')', Self::parse_type)?;
            Ok(if self.was_parenthesized(types.len()) {
                *types.remove(0).kind
            } else {
                TypeKind::Tuple(types)
            })
        } else if self.eat("[") {
            self.parse_list_type()
        } else if self.peek().kind == TokenKind::Number {
            Ok(TypeKind::Length(Arc::new(self.parse_literal()?)))
        } else if self.eat("fn") || self.eat("Fn") || self.eat("FnMut") || self.eat("FnOnce") {
            self.expect("(")?;
            let mut types = self.parse_list(')', Self::parse_type)?;
            types.push(self.parse_type_after("->", TypeKind::Tuple(Vec::new()))?);
            Ok(TypeKind::Function(types))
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

    /// Parses the type of a slice or an array, after its `[`.
    fn parse_list_type(&mut self) -> Result<TypeKind> {
        let mut arguments = vec![self.parse_type()?];
        if self.eat(";") {
            let at = self.position();
            let is_inferred = self.eat("_");
            let length = if is_inferred {
                TypeKind::Inferred
            } else {
                TypeKind::Length(Arc::new(self.parse_expr()?))
            };
            arguments.push(Type::new(at, length));
        }
        self.expect("]")?;
        let mut path = Path::new(
            PathRoot::Expansion,
            if arguments.len() == 1 { "Slice" } else { "Array" },
        );
        path.last.arguments = arguments;
        Ok(TypeKind::Path(path))
    }

    /// Parses the bounds after `impl` in a type.
    ///
    /// In the interpreter, all closures with the same signature have the same type, and so do all iterators with the
    /// same item type. `impl Fn(…)` and `impl Iterator` simply name those types. Any other `impl Trait` becomes an
    /// anonymous type parameter of the enclosing function.
    fn parse_impl_trait(&mut self) -> Result<TypeKind> {
        let at = self.position();
        let is_type = TYPE_TRAITS.contains(&self.peek().text);
        let mut bounds = self.parse_bounds()?;
        if is_type {
            return Ok(*bounds.remove(0).kind);
        }

        let Some(generics) = &mut self.generics else {
            return Err(at.not_covered("`impl` with this trait here"));
        };
        let name = format!("impl {}", generics.names.len());
        let parameter = Type::named(at, &name);
        generics.names.push(name);
        generics
            .bounds
            .extend(bounds.into_iter().map(|bound| (parameter.clone(), bound)));
        Ok(*parameter.kind)
    }

    /// Parses `A + B + …`, and returns the traits. Lifetimes and `use<…>` are skipped.
    pub(super) fn parse_bounds(&mut self) -> Result<Vec<Type>> {
        let mut bounds = Vec::new();
        loop {
            if self.eat("use") {
                self.skip_past(">");
            } else if self.eat_lifetime().is_none() {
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
