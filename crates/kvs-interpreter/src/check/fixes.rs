//! The part of the [`TypeChecker`] that guesses quick fixes for unknown names and mismatched types.
//!
//! The guesses may be wrong: `assist` tries them out by checking the changed text. In the template of a [`QuickFix`],
//! `…` stands for the original code, so `Some(…)` wraps an expression. In its advice, `…` stands for the new code.

use super::TypeChecker;
use super::editor::CheckMode;
use super::items::ItemRef;
use super::lookup::Namespace;
use super::types::{MUT_REF, OPTION, SHARED_REF, STR, STRING, Type, TypeHead, VEC};
use crate::error::{Error, SourcePosition, SourceSpan};
use crate::suggestion::{Completion, CompletionKind, QuickFix};
use crate::syntax::{self, ExprKind, Operator, PathSegment, position_after};

/// Fixes for unknown names.
impl<'a> TypeChecker<'a> {
    /// Suggests replacements for a name that wasn't found in `namespace`.
    pub(super) fn suggest_name(&mut self, name: &str, at: SourcePosition, namespace: Namespace<'_, 'a>) {
        let span = span_of(name, at);
        match namespace {
            Namespace::Scope => {
                self.analysis.fixes.clear();
                self.suggest_prefix(name, span);
            }
            Namespace::Members(owner) => self.suggest_nested_field(name, span, "", owner),
            _ => {}
        }

        match name {
            "True" => return self.suggest(QuickFix::new(span, "true")),
            "False" => return self.suggest(QuickFix::new(span, "false")),
            _ => {}
        }

        let translation = translate_name(name);
        for Completion { label, kind, .. } in self.completions(namespace) {
            if label == translation || is_similar(name, &label) {
                let advice = if label == name {
                    "; write `…`"
                } else {
                    "; did you mean `…`?"
                };
                self.suggest(QuickFix {
                    advice,
                    ..QuickFix::new(span, &label)
                });
                if kind == CompletionKind::Method {
                    self.suggest(QuickFix {
                        advice,
                        ..QuickFix::new(span, &format!("{label}()"))
                    });
                }
            }
        }
    }

    /// Suggests a missing prefix: `self.`, `cx.`, or the enum of a variant.
    fn suggest_prefix(&mut self, name: &str, span: SourceSpan) {
        for owner in ["self", "cx"] {
            let Some(variable) = self.use_variable(owner, span.start) else {
                continue;
            };
            let members = self.completions(Namespace::Members(&variable.ty));
            if members.iter().any(|member| member.label == name) {
                self.suggest(QuickFix::new(span, &format!("{owner}.…")));
            }
            self.suggest_nested_field(name, span, &format!("{owner}."), &variable.ty);
        }

        for ItemRef { syntax, .. } in self.items.definitions.iter().rev() {
            if syntax.is_enum && syntax.name != "Rule" && syntax.variants.iter().any(|variant| variant.name == name) {
                self.analysis
                    .fixes
                    .push(QuickFix::likely(span, &format!("{}::…", syntax.name)));
            }
        }
    }

    /// Suggests a fix for a field that is nested one level deeper: if `owner` has a field `outer`, which in turn has
    /// the field `name`, suggests `outer.name`.
    fn suggest_nested_field(&mut self, name: &str, span: SourceSpan, prefix: &str, owner: &Type) {
        for (outer, ty) in self.visible_fields(owner) {
            if self.has_field(&ty, name) {
                self.suggest(QuickFix::likely(span, &format!("{prefix}{outer}.…")));
            }
        }
    }

    /// Suggests fixes for an unknown method that is really a field, a free function, or a method of iterators.
    pub(super) fn suggest_for_method(&mut self, receiver: &syntax::Expr, owner: &Type, method: &PathSegment) {
        if self.mode != CheckMode::SuggestFixes {
            return;
        }

        let PathSegment { name, at, .. } = method;
        let span = span_of(name, *at);
        if self.has_field(owner, name) {
            let with_parentheses = SourceSpan {
                end: position_after(span.end, "()"),
                ..span
            };
            self.suggest(QuickFix {
                advice: "; write the field `…` without parentheses",
                ..QuickFix::new(with_parentheses, name)
            });
        }

        let is_free_function = self
            .items
            .functions_named(name)
            .any(|function| !function.is_library && function.syntax.owner.is_none());
        if is_free_function {
            let with_receiver = SourceSpan {
                start: receiver.span.start,
                ..span
            };
            self.suggest(QuickFix {
                advice: "; call `…` as a plain function",
                ..QuickFix::new(with_receiver, name)
            });
        }

        let is_iterator_method = self
            .items
            .functions_named(name)
            .any(|function| function.syntax.owner_name() == Some("Iterator"));
        if is_iterator_method {
            self.suggest(QuickFix::new(span, "iter().…"));
        }
    }
}

/// Fixes for mismatched types.
impl TypeChecker<'_> {
    /// Suggests ways to convert `expr` from the type `found` to the type `expected`.
    pub(super) fn suggest_conversion(&mut self, expr: &syntax::Expr, found: &Type, expected: &Type) {
        let found = self.types.deep_resolve(found);
        let expected = self.types.deep_resolve(expected);
        // The simplest fix is to remove a `&` or a `*`.
        if let ExprKind::Borrow(_, inner) | ExprKind::Deref(inner) = &*expr.kind {
            self.suggest(QuickFix {
                kept: inner.span,
                ..QuickFix::new(expr.span, "…")
            });
        }
        let target = self.types.peel_refs(&found);
        if expected == Type::unit() {
            return self.suggest_statement(expr);
        }

        // Add parentheses where the new operator or method call would bind more tightly than the expression.
        let is_infix = matches!(*expr.kind, ExprKind::Binary(..) | ExprKind::Cast(..));
        let is_prefix = matches!(*expr.kind, ExprKind::Borrow(..) | ExprKind::Deref(_) | ExprKind::Not(_));
        let operand = if is_infix { "(…)" } else { "…" };
        let receiver = if is_prefix { "(…)" } else { operand };

        let template = match (found.head, expected.head) {
            (TypeHead::Integer(_), TypeHead::Integer(integer)) => {
                // Suggest the cast both with and without parentheses, because it needs them if a `<` follows.
                self.suggest(QuickFix::new(expr.span, &format!("{operand} as {integer}")));
                format!("({operand} as {integer})")
            }
            (_, OPTION) if target.head != OPTION => match (found.head, expected.inner().head) {
                (SHARED_REF, SHARED_REF) => "Some(…)".into(),
                (SHARED_REF, _) if self.is_copy(&target) => "Some(*…)".into(),
                (SHARED_REF, _) => format!("Some({receiver}.clone())"),
                (_, SHARED_REF) => format!("Some(&{operand})"),
                _ => "Some(…)".into(),
            },
            (OPTION, OPTION) if found.inner().head == SHARED_REF => format!("{receiver}.cloned()"),
            (OPTION, OPTION) => format!("{receiver}.as_ref()"),
            (SHARED_REF, STRING) if target.head == STR => format!("{receiver}.to_owned()"),
            (_, VEC) if target.head != VEC => format!("{receiver}.to_vec()"),
            (TypeHead::Reference(_), _) if self.is_copy(&expected) => {
                self.suggest(QuickFix::new(expr.span, "*…"));
                "**…".into()
            }
            (TypeHead::Reference(_), _) => format!("{receiver}.clone()"),
            (_, SHARED_REF) => format!("&{operand}"),
            (_, MUT_REF) => format!("&mut {operand}"),
            _ => return,
        };
        self.suggest(QuickFix::new(expr.span, &template));
    }

    /// Suggests a missing `return` or `;` for an expression that has a value where `()` is expected.
    fn suggest_statement(&mut self, expr: &syntax::Expr) {
        self.suggest(QuickFix::new(expr.span, "return …;"));
        if matches!(*expr.kind, ExprKind::Call(..) | ExprKind::Method(..)) {
            self.suggest(QuickFix {
                advice: "; end it with `;`",
                ..QuickFix::new(expr.span, "…;")
            });
        }
    }

    /// Suggests converting one operand of a binary operator to the type of the other.
    pub(super) fn suggest_for_operands(
        &mut self,
        left: &syntax::Expr,
        left_type: &Type,
        right: &syntax::Expr,
        right_type: &Type,
    ) {
        if self.should_convert_left(left_type, right_type) {
            self.suggest_operand_conversion(left, left_type, right_type);
        } else {
            self.suggest_operand_conversion(right, right_type, left_type);
        }
    }

    /// Whether a suggested fix should convert the left operand rather than the right one. It should convert the
    /// narrower integer, the operand that isn't an `Option`, or the operand with more `&`.
    fn should_convert_left(&self, left: &Type, right: &Type) -> bool {
        let left = self.types.deep_resolve(left);
        let right = self.types.deep_resolve(right);
        if let (TypeHead::Integer(left), TypeHead::Integer(right)) = (left.head, right.head) {
            return left.bits() < right.bits();
        }
        let is_option = |ty| self.types.peel_refs(ty).head == OPTION;
        if is_option(&left) != is_option(&right) {
            return is_option(&right);
        }
        count_references(&left) > count_references(&right)
    }

    fn suggest_operand_conversion(&mut self, expr: &syntax::Expr, found: &Type, expected: &Type) {
        // Try `*` before `.clone()`. A comparison doesn't move its operands, so `*` works even if they aren't `Copy`.
        if matches!(self.types.head(found), TypeHead::Reference(_)) && !matches!(*expr.kind, ExprKind::Borrow(..)) {
            self.suggest(QuickFix::new(expr.span, "*…"));
        }
        self.suggest_conversion(expr, found, expected);
    }

    /// Returns the error for an assignment that is used as a condition, and suggests `==` or `let`.
    pub(super) fn assignment_in_condition_error(&mut self, mut left: &syntax::Expr, mut at: SourcePosition) -> Error {
        // If there are several `=`, report the leftmost.
        while let ExprKind::Binary(Operator::Assign, first, _) = &*left.kind {
            at = left.at;
            left = first;
        }
        self.suggest(QuickFix {
            advice: "; to compare, write `…`",
            ..QuickFix::new(span_of("=", at), "==")
        });
        if let ExprKind::Call(..) = *left.kind {
            self.suggest(QuickFix {
                advice: "; to match, write `…`",
                ..QuickFix::new(left.span, "let …")
            });
        }
        at.error("expected a condition, but `=` assigns a value")
    }
}

/// Maps a name from another language or type to what was probably meant, such as `null` to `None` or `contains` to
/// `contains_key`. Other names are returned unchanged.
fn translate_name(name: &str) -> &str {
    match name {
        "null" | "nil" | "NULL" | "undefined" => "None",
        "this" => "self",
        "length" | "size" | "count" => "len",
        "len" => "length",
        "includes" | "has" => "contains",
        "contains" => "contains_key",
        _ => name,
    }
}

fn span_of(text: &str, start: SourcePosition) -> SourceSpan {
    SourceSpan {
        start,
        end: position_after(start, text),
    }
}

/// Counts the references anywhere in a type.
fn count_references(ty: &Type) -> usize {
    let inner = ty.arguments.iter().map(count_references).sum();
    if matches!(ty.head, TypeHead::Reference(_)) {
        inner + 1
    } else {
        inner
    }
}

/// Whether two names differ by at most one letter or one swap of adjacent letters, ignoring case and underscores.
fn is_similar(one: &str, other: &str) -> bool {
    let one = one.replace('_', "").to_ascii_lowercase();
    let other = other.replace('_', "").to_ascii_lowercase();

    // Skip the common prefix. If the names differ by a single edit, it must come right after that prefix.
    let start = one
        .bytes()
        .zip(other.bytes())
        .take_while(|(one, other)| one == other)
        .count();
    let one = &one.as_bytes()[start..];
    let other = &other.as_bytes()[start..];

    let is_swap = match (one, other) {
        ([a, b, one_rest @ ..], [c, d, other_rest @ ..]) => a == d && b == c && one_rest == other_rest,
        _ => false,
    };
    let is_replacement = one.get(1..) == other.get(1..);
    let is_insertion = one.get(1..) == Some(other) || other.get(1..) == Some(one);
    is_swap || is_replacement || is_insertion
}
