//! The judges of the book's exercises that need a compiler. They use only the public API of `kvs-zoo`.
//!
//! Each module has the types that a file in `tasks` works with, the servers that call its code, and a function `judge`.
//! A judge demands progress as well as safety, because a store that does nothing is never wrong.

pub mod lock;
pub mod overload;
pub mod ring;
mod support;
pub mod write_skew;

pub use support::Verdict;

/// An exercise's name, and its judge together with the code to be judged.
pub type Exercise = (&'static str, fn() -> Verdict);

/// Lists all exercises in the order of the book, with the code of the modules in `$folder`.
#[macro_export]
macro_rules! exercises {
    ($folder:ident) => {{
        let list: [$crate::Exercise; 4] = [
            ("lock", || $crate::lock::judge($folder::lock::acquire, $folder::lock::renew, $folder::lock::release)),
            ("ring", || $crate::ring::judge($folder::ring::replicas)),
            ("write_skew", || $crate::write_skew::judge($folder::write_skew::go_home)),
            ("overload", || $crate::overload::judge($folder::overload::next)),
        ];
        list
    }};
}
