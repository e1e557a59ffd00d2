//! The storage engines of the versioned store differ only in what survives a crash. `put x=a @0` writes only if x has
//! version 0.
//!
//! `run` plays a schedule, and fails unless each `expect` in it holds.

use kvs_process::model::Outcome;
use kvs_sim::Operation;

use crate::helpers::run;

const SCRIPT: &str = "
        C1: put x=a @0
        C2: put x=b @0
        C1: put x=b @1
        C2: get x
        C1: put y=q @3
        C2: put \"a,b\"=\"1,2\" @0
        C1: get \"a,b\"
        C2: put x=c @2
        C1: put x=d @2
        C2: get none
        run 5s";

/// Plays `SCRIPT` with a pause between its lines, and returns the outcome of each request.
fn replies(engine: &str) -> Vec<Outcome> {
    let store = format!("zoo versioned engine={engine} latency-min=5ms latency-max=5ms fifo=on");
    let script = SCRIPT.replace('\n', "\nrun 200ms\n");
    let history = run(&format!("{store}\n{script}")).history;
    let reply = |operation: &Operation| operation.ended.as_ref().expect("a reply").outcome.clone();
    history.operations().iter().map(reply).collect()
}

#[test]
fn all_engines_give_the_same_replies() {
    let in_memory = replies("memory");
    assert_eq!(in_memory.len(), 10, "one for each request: {in_memory:?}");

    for engine in [
        "flat-file flat-file=append",
        "flat-file flat-file=rewrite-in-place",
        "flat-file",
        "embedded",
    ] {
        assert_eq!(replies(engine), in_memory, "{engine}");
    }
}

const WRITES_AND_A_CRASH: &str = "C1: put x=a @0 expect ok @1
    C1: put x=b @1 expect ok @2
    C2: put x=c @1 expect refused @2
    C2: get x expect b @2
    run 1ms
    crash S1
    restart S1";

#[test]
fn memory_engine_loses_its_values_in_a_crash() {
    run(&format!(
        "zoo versioned engine=memory
         {WRITES_AND_A_CRASH}
         C2: get x expect none"
    ));
}

#[test]
fn disk_engines_keep_their_values_in_a_crash() {
    for engine in ["flat-file", "embedded"] {
        run(&format!(
            "zoo versioned engine={engine}
             {WRITES_AND_A_CRASH}
             C2: get x expect b @2"
        ));
    }
}
