//! Trait objects that can be cloned and compared.
//!
//! `Clone` and `PartialEq` are not dyn-compatible, so a struct with a `Box<dyn Trait>` can't derive them. Make
//! [`Boxable`] a supertrait of `Trait`, and use a [`Boxed<dyn Trait>`](Boxed) instead.

use alloc::boxed::Box;
use core::any::Any;
use core::fmt::{self, Debug};
use core::ops::{Deref, DerefMut};

use dyn_clone::DynClone;

/// A dyn-compatible form of `Clone` and `PartialEq`. Types with `#[derive(Clone, Debug, PartialEq)]` implement it
/// automatically.
pub trait Boxable: Any + Debug + DynClone + Send + Sync {
    #[doc(hidden)]
    fn to_any(&self) -> &dyn Any;
    #[doc(hidden)]
    fn is_equal(&self, other: &dyn Any) -> bool;
}

impl<T: Any + Clone + Debug + PartialEq + Send + Sync> Boxable for T {
    fn to_any(&self) -> &dyn Any {
        self
    }

    fn is_equal(&self, other: &dyn Any) -> bool {
        other.downcast_ref() == Some(self)
    }
}

/// A boxed trait object that can be cloned and compared. Values of different concrete types are never equal.
pub struct Boxed<T: ?Sized>(pub(crate) Box<T>);

impl<T: Boxable + ?Sized> Boxed<T> {
    /// Returns the value if it has the type `U`.
    pub fn downcast_ref<U: Any>(&self) -> Option<&U> {
        T::to_any(&self.0).downcast_ref()
    }
}

impl<T: ?Sized> Deref for Boxed<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T: ?Sized> DerefMut for Boxed<T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.0
    }
}

impl<T: Boxable + ?Sized> Clone for Boxed<T> {
    fn clone(&self) -> Self {
        Self(dyn_clone::clone_box(&*self.0))
    }
}

impl<T: Boxable + ?Sized> PartialEq for Boxed<T> {
    fn eq(&self, other: &Self) -> bool {
        T::is_equal(&self.0, T::to_any(&other.0))
    }
}

impl<T: Boxable + ?Sized> Eq for Boxed<T> {}

impl<T: Boxable + ?Sized> Debug for Boxed<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
