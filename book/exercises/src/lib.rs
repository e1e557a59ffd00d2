//! The judges of the book's exercises. They use only the public API of `kvs-zoo`.
//!
//! Each module has the types that a file in `tasks` works with, the servers that call its code, and a function `judge`.
//! A judge demands progress as well as safety, because a store that does nothing is never wrong.

pub mod causal;
pub mod follower;
pub mod group_commit;
pub mod likes;
pub mod lock;
pub mod overload;
pub mod retries;
pub mod ring;
mod support;
pub mod write_back;
pub mod write_skew;

pub use support::Verdict;

/// An exercise's name, and its judge together with the code to be judged.
pub type Exercise = (&'static str, fn() -> Verdict);

/// Lists all exercises in the order of the book, with the code of the modules in `$folder`.
#[macro_export]
macro_rules! exercises {
    ($folder:ident) => {{
        let list: [$crate::Exercise; 10] = [
            ("retries", $crate::retries::judge::<$folder::retries::Memory>),
            ("group_commit", || {
                $crate::group_commit::judge($folder::group_commit::on_request, $folder::group_commit::on_tick)
            }),
            ("follower", || $crate::follower::judge($folder::follower::on_write)),
            ("causal", || $crate::causal::judge($folder::causal::stamp, $folder::causal::receive)),
            ("likes", $crate::likes::judge::<$folder::likes::Likes>),
            ("write_back", || $crate::write_back::judge($folder::write_back::on_answer)),
            ("lock", || $crate::lock::judge($folder::lock::acquire, $folder::lock::renew, $folder::lock::release)),
            ("ring", || $crate::ring::judge($folder::ring::replicas)),
            ("write_skew", || $crate::write_skew::judge($folder::write_skew::go_home)),
            ("overload", || $crate::overload::judge($folder::overload::next)),
        ];
        list
    }};
}
