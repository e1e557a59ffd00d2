//! Recognizes a handwritten `clone` that is equivalent to the derived one.
//!
//! The interpreter clones a value by copying it, without calling user code, so it can only accept an `impl Clone` that
//! does the same. People write such an `impl` to avoid the `T: Clone` bounds that `#[derive(Clone)]` adds.

use alloc::string::ToString;

use super::{Expr, ExprKind, Function, Path};

impl Function {
    /// Whether the body is `*self`, or builds `Self` from a copy of each field of `self`.
    pub(crate) fn only_copies_self(&self) -> bool {
        let Some(ExprKind::Block(statements, Some(value), _)) = self.body.as_ref().map(|body| &*body.kind) else {
            return false;
        };

        let is_own_type = |path: &Path| {
            path.as_name()
                .is_some_and(|name| name == "Self" || Some(name) == self.owner_name())
        };
        let copies = match &*value.kind {
            ExprKind::Deref(reference) => is_named(reference, "self"),
            ExprKind::Struct {
                path,
                fields,
                base: None,
            } => is_own_type(path) && fields.iter().all(|(name, value)| is_copy_of_field(value, name)),
            ExprKind::Call(function, fields) if let ExprKind::Path(path) = &*function.kind => {
                let mut fields = fields.iter().enumerate();
                is_own_type(path) && fields.all(|(index, value)| is_copy_of_field(value, &index.to_string()))
            }
            _ => false,
        };
        copies && statements.is_empty()
    }
}

/// Whether `value` is `self.field` or `PhantomData`, optionally followed by `.clone()`.
fn is_copy_of_field(value: &Expr, field: &str) -> bool {
    match &*value.kind {
        ExprKind::Field(owner, name) => is_named(owner, "self") && name == field,
        ExprKind::Method(receiver, method, _) => method.name == "clone" && is_copy_of_field(receiver, field),
        _ => is_named(value, "PhantomData"),
    }
}

fn is_named(expr: &Expr, name: &str) -> bool {
    matches!(&*expr.kind, ExprKind::Path(path) if path.last.name == name)
}
