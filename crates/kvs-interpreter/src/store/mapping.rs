//! Converts values between the edited and the compiled version of a type.
//!
//! The reader may edit a store's state, message and timer types, but the compiled code that labels and checks their
//! values only knows the original types. A store without a compiled version maps each type to itself.

use alloc::borrow::Cow;

use crate::fuel::Fuel;
use crate::layout::{Layout, Projection};
use crate::value::Value;

/// Converts values from one version of a type to another, such as from the reader's edited message type to the compiled
/// one. The target type is called the *counterpart*.
pub(super) struct TypeMapping {
    /// The type to convert from.
    pub(super) layout: Layout,
    /// A layout that encodes values as the target type. `None` if the two types are incompatible.
    projection: Option<Layout>,
    /// Whether both versions are identical, so that no conversion is needed.
    is_unchanged: bool,
}

impl TypeMapping {
    pub(super) fn new(layout: Layout, counterpart: &Layout) -> Self {
        let projection = layout.project(counterpart, Projection::Partial).ok();
        let is_unchanged = layout.is_same(counterpart);
        Self {
            layout,
            projection,
            is_unchanged,
        }
    }

    /// Encodes `value` as the target type of this mapping, or returns `None` if that type can't represent it. `bytes`
    /// must be the encoding of `value` as its own type.
    pub(super) fn encode_for_counterpart<'a>(&self, value: &Value, bytes: &'a [u8]) -> Option<Cow<'a, [u8]>> {
        if self.is_unchanged {
            return Some(bytes.into());
        }
        let projection = self.projection.as_ref()?;
        projection.encode(value, &mut Fuel::full()).ok().map(Cow::Owned)
    }
}
