//! A store and a seed get the same verdict from the API, from the command and from the page's workers.
#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "tests may panic")]

mod records;
mod searches;

use std::env;
use std::process::ExitCode;
use std::sync::LazyLock;

use kvs_lesson::library::Library;
use kvs_zoo::Testable;
use kvs_zoo::backend::{Gossip, Local, Raft};
use kvs_zoo::catalog::StoreInfo;
use kvs_zoo::prelude::*;
use kvs_zoo::values::Siblings;
use libtest_mimic::{Arguments, Trial};

use self::records::{KEEPS_MAXIMUM, OVERWRITES, records};
use self::searches::agreed_violation;

/// If this variable is set, the program is the command `kvs`.
const AS_COMMAND: &str = "KVS_TEST_AS_COMMAND";

// The goals of a search.
const ALL_CLAIMS: Option<Guarantee> = None;
const LINEARIZABLE: Option<Guarantee> = Some(Guarantee::Linearizability);

fn raft() -> KVSServer<KeyValue, Raft, Leader> {
    KVSServer::new(Raft, Leader)
}

fn gossip() -> KVSServer<Siblings, Gossip, Sticky> {
    KVSServer::new(Gossip::default(), Sticky)
}

/// Returns the stores of the book, and two that only this test has.
fn library() -> &'static Library {
    static LIBRARY: LazyLock<Library> = LazyLock::new(|| {
        let right = records::<KEEPS_MAXIMUM>()
            .into_store(StoreInfo::named("records"))
            .unwrap();
        let wrong = records::<OVERWRITES>()
            .into_store(StoreInfo::named("wrong-records"))
            .unwrap();
        kvs_book::library().catalog().with([right, wrong]).unwrap().into()
    });
    &LIBRARY
}

fn main() -> ExitCode {
    if env::var_os(AS_COMMAND).is_some() {
        return kvs_cli::main(library().clone());
    }
    libtest_mimic::run(&Arguments::from_args(), trials()).exit_code()
}

fn trials() -> Vec<Trial> {
    vec![
        trial("raft_passes", || assert_all_pass(&raft(), "raft")),
        trial("raft_with_local_reads_is_not_linearizable", || {
            let store = raft().local_reads();
            assert_all_find(&store, "raft reads=local", LINEARIZABLE, "Linearizable");
        }),
        trial("gossip_passes", || {
            assert_all_pass(&gossip(), "replicated routing=sticky");
        }),
        trial("gossip_is_not_linearizable", || {
            let store = gossip();
            assert_all_find(&store, "replicated routing=sticky", LINEARIZABLE, "Linearizable");
        }),
        trial("local_without_deduplication_differs_from_a_map", || {
            let store = KVSServer::<KeyValue, _, _>::new(Local, Sticky).option("dedupe", "off");
            assert_all_find(&store, "local dedupe=off", ALL_CLAIMS, "reference map");
        }),
        trial("small_raft_passes", || {
            assert_all_pass(&kvs_book::raft::server(), "small-raft");
        }),
        trial("small_raft_that_votes_twice_breaks_election_safety", || {
            let store = kvs_book::raft::server().without_rule(kvs_book::raft::Rule::VoteOnce);
            assert_all_find(&store, "small-raft vote-once=off", ALL_CLAIMS, "election safety");
        }),
        trial("small_gossip_passes", || {
            assert_all_pass(&kvs_book::merge::server(), "small-gossip");
        }),
        trial("small_gossip_without_anti_entropy_does_not_converge", || {
            let store = kvs_book::merge::server().option("anti-entropy", "off");
            assert_all_find(
                &store,
                "small-gossip anti-entropy=off",
                ALL_CLAIMS,
                "Eventually consistent",
            );
        }),
        trial("fencing_passes", || {
            assert_all_pass(&kvs_book::lock::server(), "fencing");
        }),
        trial("custom_crdt_passes", || {
            assert_all_pass(&records::<KEEPS_MAXIMUM>(), "records");
        }),
        trial("custom_crdt_that_overwrites_is_not_commutative", || {
            assert_all_find(&records::<OVERWRITES>(), "wrong-records", ALL_CLAIMS, "commutativity");
        }),
    ]
}

/// Returns a trial that fails if `test` panics.
fn trial(name: &str, test: fn()) -> Trial {
    Trial::test(name, move || {
        test();
        Ok(())
    })
}

fn assert_all_pass(composed: &impl Testable, words: &str) {
    assert_eq!(agreed_violation(&hunt(composed), words, ALL_CLAIMS), None);
}

fn assert_all_find(composed: &impl Testable, words: &str, goal: Option<Guarantee>, broken_property: &str) {
    let violation = agreed_violation(&hunt(composed), words, goal);
    assert_eq!(violation.as_deref(), Some(broken_property));
}
