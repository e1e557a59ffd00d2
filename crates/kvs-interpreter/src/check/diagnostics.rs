//! The part of the [`TypeChecker`] that prints types, and words the errors about missing items, wrong arguments and
//! unsatisfied trait bounds.
//!
//! The messages follow rustc's, and add advice for common mistakes. The interpreter's library covers only a part of
//! `std`, so a message about a library type often adds that the code may be valid but unsupported.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use super::TypeChecker;
use super::items::{ItemRef, Trait};
use super::traits::{CARGO_ONLY_DERIVES, DERIVES};
use super::types::{ARRAY, ITERATOR, MUT_REF, SHARED_REF, SLICE, Type, TypeHead};
use crate::error::{Error, SourcePosition, counted};
use crate::operator::ComparisonOp;
use crate::syntax::{self, ExprKind};

/// The maximum number of parts of a type that are printed. For example, `Vec<u8>` has two parts. The rest is
/// abbreviated to `…`.
const PRINTED_NODES_MAX: usize = 30;

impl<'a> TypeChecker<'a> {
    /// Returns a type in Rust's syntax, with `_` for the parts that aren't inferred yet.
    pub(super) fn type_name(&self, ty: &Type) -> String {
        let mut nodes_left = PRINTED_NODES_MAX;
        self.abbreviated_type_name(ty, &mut nodes_left)
    }

    fn abbreviated_type_name(&self, ty: &Type, nodes_left: &mut usize) -> String {
        if *nodes_left == 0 {
            return "…".into();
        }
        *nodes_left -= 1;

        let ty = self.types.shallow_resolve(ty);
        let mut parts: Vec<String> = ty
            .arguments
            .iter()
            .map(|inner| self.abbreviated_type_name(inner, nodes_left))
            .collect();
        let inner = parts.join(", ");
        match ty.head {
            TypeHead::Variable(_) => "_".into(),
            TypeHead::IntegerVariable(_) => "{integer}".into(),
            TypeHead::Integer(integer) => integer.to_string(),
            TypeHead::Length(length) => length.to_string(),
            SHARED_REF => format!("&{inner}"),
            MUT_REF => format!("&mut {inner}"),
            SLICE | ARRAY => format!("[{}]", parts.join("; ")),
            ITERATOR => format!("impl Iterator<Item = {inner}>"),
            TypeHead::Tuple => format!("({inner})"),
            TypeHead::Function => {
                let result = parts.pop().unwrap_or_default();
                format!("fn({}) -> {result}", parts.join(", "))
            }
            TypeHead::Named(id) => {
                let ItemRef { syntax, is_library } = self.items.definitions[id];
                // The library has no modules, and spells `fmt::Error` as `fmt_Error`.
                let name = if is_library {
                    syntax.name.replace('_', "::")
                } else {
                    syntax.name.clone()
                };
                if parts.is_empty() {
                    name
                } else {
                    format!("{name}<{inner}>")
                }
            }
        }
    }

    /// Returns the error for a type that has no item called `name`. `kind` describes the item, such as "method".
    pub(super) fn missing_item_error(&self, owner: &Type, kind: &str, name: &str, at: SourcePosition) -> Error {
        if self.items.is_library_type(owner.head, "Instant") && matches!(name, "now" | "elapsed") {
            return at.not_covered("the machine's clock; a server has `cx.now()`");
        }

        // If a user type lacks an item here, it lacks it in real Rust too, unless `std` would add the item through a
        // blanket `impl`.
        let is_certainly_missing = self.items.is_user_type(owner.head) && !matches!(name, "borrow" | "try_from");
        let caveat = if is_certainly_missing {
            ""
        } else {
            ", or the interpreter doesn't cover it"
        };
        at.error(format!(
            "no {kind} named `{name}` found for `{}`{caveat}",
            self.type_name(owner)
        ))
    }

    /// Returns the error for a call with the wrong number of arguments.
    pub(super) fn argument_count_error(&self, given: &[syntax::Expr], types: &[Type], at: SourcePosition) -> Error {
        let takes_cx = types
            .last()
            .is_some_and(|ty| self.items.is_library_type(self.types.peel_refs(ty).head, "Context"));
        let has_cx = given
            .iter()
            .any(|argument| matches!(&*argument.kind, ExprKind::Path(path) if path.as_name() == Some("cx")));
        let advice = if takes_cx && !has_cx && given.len() + 1 == types.len() {
            "; add `cx` at the end".into()
        } else if !takes_cx && has_cx && given.len() == types.len() + 1 {
            "; leave out `cx`".into()
        } else if types.is_empty() {
            String::new()
        } else {
            format!(
                "; it needs `{}`",
                self.type_name(&TypeHead::Tuple.with_arguments(types))
            )
        };

        let taken = counted(types.len(), "argument");
        let supplied = counted(given.len(), "argument");
        let verb = if given.len() == 1 { "was" } else { "were" };
        at.error(format!(
            "this function takes {taken} but {supplied} {verb} supplied{advice}"
        ))
    }

    /// Returns the error for a type that doesn't implement a trait with these arguments.
    pub(super) fn unsatisfied_bound_error(
        &self,
        ty: &Type,
        trait_ref: Trait<'a>,
        arguments: &[Type],
        at: SourcePosition,
    ) -> Error {
        let type_name = self.type_name(ty);
        let mut bound = trait_ref.name.replace('_', "::");
        if let [argument] = arguments {
            bound += &format!("<{}>", self.type_name(argument));
        }

        let advice = self.trait_advice(ty, trait_ref);
        match trait_ref.library_name() {
            Some("Padded") => at.not_covered(&format!("a width or a radix in the format of `{type_name}`")),
            Some("Debug" | "Display") => at.error(format!("`{type_name}` doesn't implement `{bound}`{advice}")),
            _ => at.error(format!(
                "the trait bound `{type_name}: {bound}` is not satisfied{advice}"
            )),
        }
    }

    /// Returns the error for a comparison of values whose type doesn't implement the operator's trait.
    pub(super) fn comparison_error(
        &self,
        ty: &Type,
        operator: ComparisonOp,
        trait_ref: Trait<'a>,
        at: SourcePosition,
    ) -> Error {
        let head = self.types.peel_shared_refs(ty).head;
        let is_struct = self
            .items
            .definition(head)
            .is_some_and(|definition| !definition.is_enum);
        let advice = match trait_ref.name {
            // Don't suggest a derive: it compares fields in the order of their declaration, which is seldom intended.
            "PartialOrd" if self.items.is_user_type(head) && is_struct => {
                "; compare its fields, one by one or as a tuple".into()
            }
            "PartialEq" if self.items.is_user_type(head) && !is_struct => {
                "; use `matches!`, or derive `PartialEq`".into()
            }
            _ => self.trait_advice(ty, trait_ref),
        };
        let symbol = operator.symbol();
        at.error(format!(
            "binary operation `{symbol}` cannot be applied to type `{}`{advice}",
            self.type_name(ty)
        ))
    }

    /// Returns the advice to append to an error about a missing trait. It may be empty.
    fn trait_advice(&self, ty: &Type, trait_ref: Trait<'a>) -> String {
        let Some(name) = trait_ref.library_name() else {
            return String::new();
        };
        let is_user_type = self.items.is_user_type(self.types.peel_shared_refs(ty).head);
        let is_type = |name| self.items.is_library_type(self.types.head(ty), name);
        if name == "From" && is_type("Span") {
            "; write `Span::from_ms(…)`".into()
        } else if name == "From" && (is_type("Key") || is_type("Value")) {
            format!("; write `{}::abridged(…)`", self.type_name(ty))
        } else if CARGO_ONLY_DERIVES.contains(&name) || (is_user_type && DERIVES.contains(&name)) {
            format!("; add `{name}` to the `derive` of your type")
        } else if is_user_type || name == "Copy" {
            String::new()
        } else {
            ", or the interpreter doesn't cover that".into()
        }
    }
}
