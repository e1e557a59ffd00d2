//! A user's code that aborts the process still gets a report.

use std::process::{self, Command};
use std::{env, thread};

use kvs_zoo::prelude::*;

use crate::assert_contains;

const IS_CHILD: &str = "KVS_TEST_ABORTS";

struct PanicsOnDrop;

impl Drop for PanicsOnDrop {
    fn drop(&mut self) {
        panic!("a request was left half done");
    }
}

/// Panics at each request, and again while it unwinds. The second panic aborts the process.
#[derive(Clone, Debug)]
struct PanicsTwice;

impl Process for PanicsTwice {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(_: &mut Context<'_, Self>) -> Self {
        Self
    }

    fn on_request(&mut self, _: Request, _: &mut Context<'_, Self>) {
        let _work = PanicsOnDrop;
        panic!("one request is too many");
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}
}

/// Runs the calling test again in a child process, in which this function calls `code` instead.
fn stderr_of_child(code: fn()) -> String {
    if env::var_os(IS_CHILD).is_some() {
        code();
        process::exit(0);
    }

    let output = Command::new(env::current_exe().unwrap())
        .args([thread::current().name().unwrap(), "--exact"])
        .env(IS_CHILD, "1")
        .output()
        .unwrap();
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[test]
fn abort_prints_both_panics_with_the_seed_of_the_run() {
    let stderr = stderr_of_child(|| {
        let search = hunt(&Servers::<PanicsTwice>::new(3)).seed(Seed(17)).runs(1);
        search.check(Guarantee::Linearizability).unwrap();
    });

    assert_contains(&stderr, "seed 17");
    assert_contains(&stderr, "aborts.rs:");
    assert_contains(&stderr, "one request is too many");
    assert_contains(&stderr, "a request was left half done");
}
