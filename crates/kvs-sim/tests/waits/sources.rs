//! A server reports each of its *waits*: a goal such as "commit entry 3", and the servers that it needs for that. We
//! call those its *sources*. Each test cuts a server off, and checks that its stated sources are what it lacks.
//!
//! C1 is a client, S1 a server, R1 a replica, L1 a proposer, P1 the proxy, and VS the view service. A1 and B1 are
//! replicas of the shards A and B.

use kvs_process::store::Names;

use super::{Waiting, play_until_wait};
use crate::helpers::run;

/// Returns the links between the waiting server and its sources, as in "R2 | R1 R3".
fn links_to_sources(waiting: &Waiting) -> String {
    let names = Names::new(waiting.run.config());
    let sources: Vec<&str> = waiting
        .wait
        .among
        .iter()
        .map(|source| names.standard(*source))
        .collect();
    format!("{} | {}", names.standard(waiting.server), sources.join(" "))
}

/// Heals all links except for those to the sources. The expectation must then hold.
fn expect_without_sources(waiting: &Waiting, expectation: &str) {
    let schedule = &waiting.schedule;
    let links = links_to_sources(waiting);
    run(&format!(
        "{schedule}
         heal
         cut {links}
         run 4s
         expect {expectation}"
    ));
}

/// Heals only the links to the sources. The expectation must then hold.
fn expect_with_sources(waiting: &Waiting, expectation: &str) {
    let schedule = &waiting.schedule;
    let links = links_to_sources(waiting);
    run(&format!(
        "{schedule}
         heal {links}
         run 4s
         expect {expectation}"
    ));
}

#[test]
fn raft_learner_must_be_in_reach_to_join() {
    let text = "zoo raft spares=1
                put x=1 expect ok
                isolate S4
                join S4
                run 100ms";

    let waiting = play_until_wait(text, "make");

    expect_without_sources(&waiting, "S4 x = none");
    expect_with_sources(&waiting, "S4 x = 1");
}

#[test]
fn paxos_replica_needs_a_source_of_the_missing_slot() {
    let text = "zoo paxos
                run 1s
                hold Decide L1->R3
                put x=1 expect ok
                deliver IAmLeader L1->R3
                isolate R3";

    let waiting = play_until_wait(text, "execute slot");

    expect_without_sources(&waiting, "R3 x = none");
    expect_with_sources(&waiting, "R3 x = 1");
}

#[test]
fn paxos_proxy_needs_its_sources() {
    let text = "zoo paxos
                run 1s
                isolate P1
                put x=1
                run 100ms";

    let waiting = play_until_wait(text, "answer a request");

    expect_without_sources(&waiting, "C1 pending");
    expect_with_sources(&waiting, "C1 ok");
}

#[test]
fn view_service_needs_a_server_with_the_data() {
    let text = "zoo primary-backup retries=100
                run 1s
                crash S1
                cut VS | S2
                run 2s
                put x=1";

    let waiting = play_until_wait(text, "announce view");

    expect_without_sources(&waiting, "C1 pending");
    expect_with_sources(&waiting, "C1 ok");
}

#[test]
fn causal_read_needs_a_replica_with_the_earlier_write() {
    for store in ["replicated delivery=causal", "replicated values=causal"] {
        let text = format!(
            "zoo {store} retries=100
             isolate R2
             put x=1 -> R1 expect ok
             get x -> R2
             run 100ms"
        );

        let waiting = play_until_wait(&text, "answer");

        expect_without_sources(&waiting, "C1 pending");
        expect_with_sources(&waiting, "C1 1");
    }
}

#[test]
fn causal_update_needs_a_replica_with_the_earlier_write() {
    let text = "zoo replicated delivery=causal rumors=off direct-mail=on
                isolate R2
                put x=1 -> R1 expect ok
                heal
                put y=2 -> R1
                deliver Mail R1->R2
                isolate R2";

    let waiting = play_until_wait(text, "apply the write to `y`");

    expect_without_sources(&waiting, "R2 y = none");
    expect_with_sources(&waiting, "R2 y = 2");
}

#[test]
fn hidden_write_needs_the_shard_of_its_dependency() {
    let text = "zoo sharded-causal replicas=2
                cut A2 | B1 B2
                put acl=family -> B1 expect ok
                put photo=beach -> A1 expect ok
                run 2s
                isolate A2";

    let waiting = play_until_wait(text, "show everyone the write to `photo`");

    expect_without_sources(&waiting, "A2 photo = none");
    expect_with_sources(&waiting, "A2 photo = beach");
}

#[test]
fn moving_key_needs_its_old_and_its_new_owner() {
    for store in ["sharded routing=sticky", "sharded-raft replicas=1"] {
        let text = format!(
            "zoo {store} retries=100
             put k2=1 expect ok
             cut S2 | S4
             join S4
             run 2s
             get k2"
        );

        for goal in ["take over keys", "finish moving keys"] {
            let waiting = play_until_wait(&text, goal);

            expect_without_sources(&waiting, "C1 pending");
            expect_with_sources(&waiting, "C1 1");
        }
    }
}
