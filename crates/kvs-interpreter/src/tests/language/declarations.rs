//! Less common syntax in the declarations of items.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use crate::tests::same_as_rustc;

same_as_rustc! { explicit_discriminants_decide_casts_and_order:
    {
        #[derive(Clone, Copy, PartialEq, PartialOrd, serde::Serialize)]
        #[serde(rename_all = "snake_case")]
        #[repr(u8)]
        enum Level {
            High = 7,
            Low = 2,
            Next,
        }
        (Level::Next as u8, Level::High > Level::Low, Level::Next)
    }
    {
        #[derive(PartialEq, PartialOrd)]
        enum Vote { Yes = 1, No = -1 }
        (Vote::No as i8, Vote::No < Vote::Yes)
    }
}

same_as_rustc! { cfg_attributes_select_items_and_derives:
    {
        #[cfg_attr(any(), derive(Missing))]
        #[cfg_attr(not(any()), derive(Default), allow(unused))]
        struct A(u8);
        #[cfg(any(any(), not(all())))]
        struct A;
        A::default().0
    }
}

same_as_rustc! { receiver_can_have_an_explicit_type:
    {
        struct A(u8);
        impl A {
            fn f(self: &mut Self) -> u8 { self.0 }
        }
        A(1).f()
    }
}

same_as_rustc! { static_can_be_read:
    { static LIMIT: u8 = 3; LIMIT }
}

same_as_rustc! { raw_identifier_names_a_field:
    { struct A { r#type: u8 } A { r#type: 1 }.r#type }
}
