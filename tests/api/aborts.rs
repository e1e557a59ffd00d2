//! A user's code that aborts the process still gets a report.

use std::env;
use std::process::Command;

use kvs_zoo::prelude::*;

use crate::assert_contains;

const IS_CHILD: &str = "KVS_TEST_ABORTS";

struct MustFinish;

impl Drop for MustFinish {
    fn drop(&mut self) {
        panic!("a request was left half done");
    }
}

#[derive(Clone, Debug)]
struct Hasty;

impl Process for Hasty {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(_: &mut Context<'_, Self>) -> Self {
        Self
    }

    fn on_request(&mut self, _: Request, _: &mut Context<'_, Self>) {
        let _work = MustFinish;
        panic!("one request is too many");
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}
}

/// The test starts itself as another process, which aborts.
#[test]
fn panic_in_drop_is_told_with_the_first_panic_and_the_seed() {
    if env::var_os(IS_CHILD).is_some() {
        let store = Servers::<Hasty>::new(3);
        hunt(&store)
            .seed(Seed(17))
            .runs(1)
            .check(Guarantee::Linearizability)
            .unwrap();
    }

    let child = Command::new(env::current_exe().unwrap())
        .arg("panic_in_drop")
        .env(IS_CHILD, "1")
        .output()
        .unwrap();

    let errors = String::from_utf8_lossy(&child.stderr);
    for words in [
        "seed 17",
        "aborts.rs:",
        "one request is too many",
        "a request was left half done",
    ] {
        assert_contains(&errors, words);
    }
}
