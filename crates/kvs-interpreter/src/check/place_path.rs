//! Paths such as `entry.op` or `*reply`, with which the [move check](super::moves) compares places and names them in
//! error messages.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

/// A variable, and the projections that lead from it to a place.
#[derive(Clone)]
pub(super) struct PlacePath {
    variable: String,
    projections: Vec<Projection>,
}

/// One step from a place to a part of it, or to the place that it points to.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Projection {
    /// A field of a struct or a tuple.
    Field(String),
    /// A field of an enum variant, such as the one that the pattern `Some(x)` binds.
    VariantField { variant: String, field: String },
    /// The target of a reference.
    Deref,
}

impl PlacePath {
    /// Creates the path of a whole variable.
    pub(super) fn new(variable: &str) -> Self {
        Self {
            variable: variable.into(),
            projections: Vec::new(),
        }
    }

    /// Returns this path, extended by one projection.
    pub(super) fn project(&self, projection: Projection) -> Self {
        let mut path = self.clone();
        path.projections.push(projection);
        path
    }

    /// Whether this is the path of a whole variable.
    pub(super) fn is_variable(&self) -> bool {
        self.projections.is_empty()
    }

    /// Whether this path equals or extends `base`, as `entry.op` extends `entry`.
    pub(super) fn starts_with(&self, base: &Self) -> bool {
        self.variable == base.variable && self.projections.starts_with(&base.projections)
    }
}

impl fmt::Display for PlacePath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A field access dereferences implicitly: `(*entry).op` is written `entry.op`. So only the dereferences after
        // the last field access need a `*`.
        for projection in self.projections.iter().rev() {
            match projection {
                Projection::Deref => f.write_str("*")?,
                Projection::Field(_) => break,
                Projection::VariantField { .. } => {}
            }
        }

        f.write_str(&self.variable)?;
        for projection in &self.projections {
            match projection {
                Projection::Deref => {}
                Projection::Field(field) => write!(f, ".{field}")?,
                // Rust has no expression for a field of a variant, so name the whole enum instead.
                Projection::VariantField { .. } => break,
            }
        }
        Ok(())
    }
}
