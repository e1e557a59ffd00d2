//! Name resolution in modules, blocks and imports.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use crate::tests::same_as_rustc;

same_as_rustc! { each_module_has_its_own_names:
    {
        mod a {
            pub fn f() -> u8 { 1 }
            pub mod b {
                pub fn f() -> u8 { super::f() + self::g() }
                fn g() -> u8 { 5 }
            }
        }
        fn f() -> u8 { 9 }
        (
            f(),
            a::f(),
            a::b::f(),
            {
                use a::f;
                f()
            },
            {
                use a::b::*;
                f()
            },
            {
                use a::b::{self as c};
                c::f()
            },
        )
    }
}

same_as_rustc! { import_can_rename:
    {
        mod a {
            pub use self::b::Id as Name;
            mod b { pub struct Id(pub u8); }
        }
        a::Name(1).0
    }
    {
        use std::cmp::{Ordering::Less as Lower, max as larger};
        (1.cmp(&2) == Lower, larger(1, 2))
    }
}

same_as_rustc! { item_of_a_block_hides_an_outer_one:
    {
        let a = {
            struct S(u8);
            impl S {
                fn f() -> u8 { 1 }
            }
            S::f()
        };
        struct S;
        impl S {
            fn f() -> u8 { 2 }
        }
        (a, S::f())
    }
    {
        use std::cmp::max;
        fn f() -> u8 {
            fn max(_: u8, _: u8) -> u8 { 0 }
            max(1, 2)
        }
        (f(), max(1, 2))
    }
}

same_as_rustc! { modules_and_types_can_share_a_name_with_a_value:
    {
        mod merge {
            pub fn merge() -> u8 { 1 }
        }
        use merge::merge;
        merge()
    }
    {
        struct Ping { n: u8 }
        enum Message { Ping(Ping) }
        use Message::*;
        let Ping(inner) = Ping(Ping { n: 1 });
        inner.n
    }
    {
        struct Put { n: u8 }
        enum M { Put(Put) }
        let m = M::Put(Put { n: 1 });
        { use M::*; let Put(p) = m; p.n }
    }
}

same_as_rustc! { variants_can_be_imported:
    {
        use std::cmp::Ordering::*;
        match 1.cmp(&2) { Less => 1, Equal | Greater => 2 }
    }
    {
        use std::cmp::Ordering::{self, Equal, Less};
        (1.cmp(&2) == Less, Ordering::Less == Equal)
    }
}

same_as_rustc! { import_applies_to_its_whole_block:
    {
        let is_less = 1.cmp(&2) == Less;
        use std::cmp::{Ordering::Less, max};
        (is_less, max(1, 2))
    }
}

same_as_rustc! { inner_or_explicit_import_hides_a_glob:
    {
        enum A { X, Y }
        enum B { Y, X }
        use A::*;
        (X as u8, { use B::*; X as u8 }, X as u8)
    }
    {
        enum A { X, Y }
        enum B { Y, X }
        use A::*;
        use B::X;
        (X as u8, Y as u8)
    }
}

same_as_rustc! { glob_imports_only_what_is_visible:
    {
        mod a {
            fn f() -> u8 { 1 }
            use std::fmt::Result;
        }
        mod b {
            pub fn f() -> u8 { 2 }
        }
        use a::*;
        use b::*;
        let result: Result<u8, u8> = Ok(f());
        result
    }
    {
        mod a {
            fn f() -> u8 { 1 }
            pub mod b {
                use super::*;
                pub fn g() -> u8 { f() }
            }
        }
        a::b::g()
    }
    {
        mod a {
            pub mod b { pub(super) fn f() -> u8 { 1 } }
        }
        fn f() -> u8 { 2 }
        { use a::b::*; f() }
    }
}

same_as_rustc! { own_name_hides_that_of_the_prelude:
    {
        type Result<T> = std::result::Result<T, u8>;
        fn f() -> Result<u8> { Err(1) }
        f()
    }
    {
        enum Option { None, Some }
        use Option::*;
        (None as u8, Some as u8, [1].first().is_some())
    }
    {
        struct Vec(u8);
        struct String;
        type NodeId = bool;
        let id: NodeId = true;
        (Vec(1).0, vec![id], format!("{id}"))
    }
    {
        struct Option(u8);
        mod m {
            pub fn f() -> Option<u8> { Some(2) }
        }
        (Option(1).0, m::f())
    }
    {
        trait Merge { fn merge(self) -> u8; }
        impl Merge for u8 {
            fn merge(self) -> u8 { 3 }
        }
        1.merge()
    }
    {
        trait Process { fn pid(&self) -> u8; }
        impl Process for () {
            fn pid(&self) -> u8 { 4 }
        }
        ().pid()
    }
    {
        use std::fmt::Result;
        fn f() -> Result { Ok(()) }
        f().is_ok()
    }
    {
        enum Vote { Yes, No, None }
        use Vote::*;
        None as u8
    }
}
