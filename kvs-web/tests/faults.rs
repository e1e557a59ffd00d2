//! The page narrates the faults that a reader causes: crashes, and partitions, which it calls walls. Servers are named
//! after cities, and Alice and Bob are clients. In an action, `LEADER` stands for the current leader.

mod reader;

use kvs_explain::lesson::Ending;
use kvs_player::Command;
use kvs_sim::Input;
use kvs_sim::check::Judge;
use kvs_web::model::work::{CheckResults, Summary, Verdicts};

use self::reader::Reader;

#[track_caller]
fn assert_contains(narration: &str, expected: &str) {
    assert!(narration.contains(expected), "expected `{expected}` in:\n{narration}");
}

/// Returns the narration of a crash and a restart, and then of two puts during a partition.
fn narrate_faults(store: &str, crashed: &str, cut_off: &str) -> Vec<String> {
    let mut reader = Reader::open(store);
    // Some stores open with a wall.
    reader.apply(Command::input(Input::HealAll));
    reader.wait();

    let mut sections = Vec::new();
    let crashed = reader.with_leader(crashed);
    for statement in [format!("crash {crashed}"), format!("restart {crashed}")] {
        sections.push(format!("== {store}: {statement}\n{}", reader.watch(&statement)));
        reader.wait();
    }

    let cut = reader.wall_around(cut_off);
    for statement in [cut.as_str(), "Alice: put cart=tea", "Bob: put cart=jam", "heal"] {
        sections.push(format!("== {store}: {statement}\n{}", reader.watch(statement)));
        reader.wait();
    }
    sections
}

#[test]
fn each_store_narrates_its_faults() {
    let mut sections = Vec::new();
    for (store, crashed, cut_off) in [
        ("local", "Berlin", "Alice"),
        ("replicated", "Tokyo", "Berlin Alice"),
        ("sharded", "Lima", "Tokyo"),
        ("sharded-replicated", "TokyoC", "BerlinA BerlinB BerlinC Alice"),
        ("linearizable", "LEADER", "LEADER"),
        ("smr", "Tokyo", "Berlin Alice"),
        ("versioned", "Berlin", "Alice"),
        ("primary-backup", "LEADER", "LEADER Alice"),
        ("sharded-causal", "TokyoA", "BerlinA BerlinB Alice"),
        ("raft", "LEADER", "LEADER Alice"),
    ] {
        sections.extend(narrate_faults(store, crashed, cut_off));
    }

    let transcript = sections.join("\n\n");
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_stuck_request_says_what_it_lacks() {
    let mut reader = Reader::open("linearizable");
    reader.watch(&reader.wall_around("Acceptor2 Acceptor3"));

    let narration = reader.watch("Alice: put cart=tea");

    assert_contains(
        &narration,
        "Acceptor2 and Acceptor3 are beyond the wall. So Proposer1 can't get 2 of 3 acceptors.",
    );
    assert_contains(
        &narration,
        "Proposer1 needs 2 of 3 acceptors, but only 1 can answer. Acceptor2 and Acceptor3 are beyond the wall.",
    );
    assert_contains(&narration, "Why? ");
}

#[test]
fn the_narrated_quorum_does_not_shrink_when_servers_crash() {
    let mut reader = Reader::open("raft?replicas=5");
    for crashes in 1..=2 {
        reader.watch("crash LEADER");

        for value in ["tea", "jam"] {
            let narration = reader.watch(&format!("Alice: put cart={value}"));
            assert!(
                narration.contains("needed 3 of 5 servers"),
                "{value} after {crashes} crashes: {narration}"
            );
        }
    }
}

/// Watches each action to its end, and returns the narration of the last one.
fn last_narration(store: &str, actions: &[&str]) -> String {
    let mut reader = Reader::open(store);
    let (last, earlier) = actions.split_last().unwrap();
    for action in earlier {
        reader.watch(action);
    }
    reader.watch(last)
}

#[test]
fn a_restart_without_a_disk_explains_the_lost_data() {
    let narration = last_narration("local", &["crash Berlin", "Bob: get cart", "restart Berlin"]);

    assert_contains(&narration, "kept its data only in memory");
}

#[test]
fn a_retry_after_a_lost_reply_mentions_the_saved_reply() {
    let narration = last_narration("local", &["cut Berlin -> Alice", "Alice: put k=1", "heal"]);

    assert_contains(&narration, "Berlin sends the saved reply");
}

#[test]
fn a_delete_that_misses_a_value_explains_why() {
    let narration = last_narration("replicated", &["heal", "Alice: put k=1", "Bob: delete k"]);

    assert_contains(&narration, "a delete only removes what its client has seen");
}

#[test]
fn a_restarted_replica_is_told_what_it_has_lost() {
    let narration = last_narration("linearizable", &["Alice: put k=1", "crash Berlin", "restart Berlin"]);

    assert_contains(&narration, "`cart=milk` and `k=1`. It keeps only what was on its disk.");
    assert_contains(&narration, "slot 3 holds k=1");
}

#[test]
fn a_second_wall_names_the_client_that_it_cuts_off() {
    let narration = last_narration("sharded", &["isolate Tokyo", "cut Bob | Proxy"]);

    assert_contains(&narration, "Bob can't reach Proxy");
}

#[test]
fn a_crash_of_the_view_service_says_that_the_view_is_frozen() {
    let narration = last_narration("primary-backup", &["crash Views"]);

    assert_contains(&narration, "While Views is down, the view can't change.");
}

#[test]
fn a_request_to_a_crashed_proxy_names_the_proxy() {
    let narration = last_narration("linearizable", &["crash Proxy", "Alice: put k=1"]);

    assert_contains(&narration, "Proxy is down");
}

#[test]
fn a_crash_of_a_clients_replica_costs_her_one_write_and_not_the_service() {
    let mut reader = Reader::open("sharded-replicated");

    let narration = reader.watch("crash BerlinC");

    assert_contains(&narration, "Alice and Bob can read and write `cart`");
    assert_contains(&narration, "After a timeout, Alice switches to another replica.");
    for expected in ["unknown", "ok"] {
        reader.act("Alice: put cart=tea");
        reader.wait();
        let player = &reader.run.player;
        let write = player.history().latest(player.now()).next().unwrap();
        assert_eq!(write.ended.as_ref().unwrap().outcome.to_string(), expected);
    }
}

#[test]
fn a_read_that_has_failed_over_is_explained_by_the_replica_that_makes_it_wait() {
    let mut reader = Reader::open("sharded-replicated");
    for action in [
        "cut BerlinC | TokyoC LimaC",
        "Alice: put cart=tea",
        "crash BerlinC",
        "heal",
    ] {
        reader.watch(action);
    }

    let narration = reader.watch("Alice: get cart");

    let (_, conclusion) = narration.rsplit_once("Alice gets no reply.").unwrap();
    assert_contains(conclusion, "needs a newer version of `cart`");
    assert!(!conclusion.contains("can't reach"), "{conclusion}");
}

#[test]
fn a_write_that_is_held_back_is_not_called_missing() {
    let mut reader = Reader::open("sharded-replicated");
    for action in ["Alice: put cart=tea", "crash BerlinC"] {
        reader.watch(action);
    }

    let narration = reader.watch("Alice: put pin=9");

    assert_contains(&narration, "A newer write is stored on BerlinA");
}

const ONLY_PROXY: &str = "this one proxy, so it is a single point of failure";

#[test]
fn the_loss_of_the_only_proxy_is_called_a_single_point_of_failure() {
    for store in ["sharded", "linearizable"] {
        for fault in ["crash Proxy", "pause Proxy", "isolate Proxy", "cut Alice | Proxy"] {
            let mut reader = Reader::open(store);

            for action in [fault, "Alice: get cart"] {
                let narration = reader.watch(action);
                assert!(narration.contains(ONLY_PROXY), "{store}, {fault}:\n{narration}");
            }
            let read = reader.run.player.history().latest(reader.run.player.now()).next();
            assert!(!read.unwrap().is_answered(), "{store}, {fault}");
        }
    }
}

#[test]
fn the_proxy_is_not_blamed_for_other_faults_or_if_there_is_a_second_one() {
    for (store, fault) in [
        ("sharded", "crash Lima"),
        ("sharded", "isolate Lima"),
        ("linearizable", "crash Acceptor1; crash Acceptor2"),
        ("linearizable?proxies=2", "crash P1"),
    ] {
        let mut reader = Reader::open(store);

        for action in fault.split("; ").chain(["Alice: get cart"]) {
            let narration = reader.watch(action);
            assert!(!narration.contains(ONLY_PROXY), "{store}, {fault}:\n{narration}");
        }
    }
}

#[test]
fn a_second_loss_is_told_with_the_first() {
    let narration = last_narration("sharded", &["crash Lima", "restart Lima", "crash Berlin"]);

    assert_contains(
        &narration,
        "Confirmed writes are lost. Berlin crashed, and no server has Alice's `price = 10`",
    );
    assert_contains(
        &narration,
        "Nor does any have Bob's `cart = eggs` or Alice's `name = Ada`.",
    );
}

#[test]
fn a_heal_does_not_hide_an_earlier_loss() {
    let narration = last_narration("replicated", &["crash Tokyo", "restart Tokyo", "heal"]);

    assert_contains(
        &narration,
        "A confirmed write is lost. Tokyo crashed, and no server has Bob's `cart = eggs`",
    );
}

#[test]
fn a_causal_read_names_the_earlier_write_that_it_depends_on() {
    let narration = last_narration("sharded-causal", &["Bob: get door"]);

    assert_contains(&narration, "the earlier write to `cat`");
}

#[test]
fn a_causal_put_names_the_replica_that_is_cut_off() {
    let narration = last_narration(
        "sharded-causal",
        &["heal", "isolate TokyoB", "Bob: put k=3", "Alice: put k=4"],
    );

    assert_contains(&narration, "TokyoB is beyond the wall");
}

#[test]
fn a_failover_without_the_view_service_says_why_it_stalls() {
    let narration = last_narration("primary-backup", &["crash Views", "crash LEADER"]);

    assert_contains(&narration, "Only the view service can replace a server");
}

#[test]
fn a_restart_after_all_servers_have_crashed_says_why_the_store_stays_down() {
    let narration = last_narration(
        "primary-backup",
        &["crash Tokyo", "crash Lima", "crash Berlin", "restart Berlin"],
    );

    assert_contains(&narration, "needs a server that is known to have the latest data");
}

#[test]
fn a_put_after_a_backup_has_crashed_is_not_said_to_wait_for_both_backups() {
    let mut reader = Reader::open("primary-backup");
    reader.act("crash Tokyo");

    reader.watch("Alice: put k=1");

    let conclusion = reader.caption();
    assert!(conclusion.starts_with("Alice's write is confirmed."), "{conclusion}");
    assert!(!conclusion.contains("needed both backups"), "{conclusion}");
    assert_contains(&conclusion, "Berlin needed an answer from Lima.");
}

#[test]
fn next_and_back_move_between_the_steps_of_a_fault() {
    let mut reader = Reader::open("raft");
    reader.act("crash LEADER");
    let crash = reader.run.caption().headline;

    reader.apply(Command::StepForward);
    let timeout = reader.run.caption().headline;
    reader.apply(Command::StepBack);

    assert!(timeout.contains("candidate"), "{timeout}");
    assert_eq!(reader.run.caption().headline, crash);
}

#[test]
fn an_undone_fault_is_no_longer_narrated() {
    let mut reader = Reader::open("raft");
    reader.watch("crash LEADER");

    reader.apply(Command::Undo);

    let ending = reader.run.player.followed().map(|followed| followed.ending);
    assert!(!matches!(ending, Some(Ending::Fault(_))), "the crash is still followed");
}

#[test]
fn the_side_of_the_client_that_asks_is_never_beyond_the_wall() {
    let reader = Reader::open(include_str!("faults/wrong_side_of_the_wall.txt").trim());
    let player = &reader.run.player;
    let asker = player.history().latest(player.now()).next().unwrap().client();

    let caption = reader.caption();

    let mut sentences = caption
        .split('.')
        .filter(|sentence| sentence.contains("beyond the wall"));
    let words = sentences.next().expect(&caption).split([' ', ',']);
    for server in words.filter_map(|word| player.names().node(word)) {
        assert!(player.world().is_cut(asker, server), "{caption}");
    }
}

#[test]
fn a_message_that_a_wall_stops_is_called_lost_in_the_headline() {
    let narration = last_narration("replicated", &["Alice: put cart=tea"]);

    assert_contains(&narration, ", but the message is lost. Tokyo is beyond the wall.");
}

#[test]
fn the_verdict_is_no_good_news_beside_a_lost_write() {
    let mut reader = Reader::open("replicated");
    reader.watch("crash Lima");
    let narration = reader.watch("crash Berlin");

    let player = &reader.run.player;
    let results = CheckResults::check_if_short(player, &mut Judge::new(player.config())).unwrap();
    let summary = Summary::new(Some(&Verdicts::new(player, results)), player);

    assert_contains(&narration, "A confirmed write is lost.");
    assert_eq!(summary, Summary::Neutral("A confirmed write is lost.".into()));
}

#[test]
fn a_rumor_on_its_way_to_a_crashed_server_hides_no_loss() {
    let actions = [
        "hold Rumor; Alice: put name=Ada",
        "run 3s; crash Tokyo; crash Lima; crash Berlin",
    ];

    let narration = last_narration("replicated?anti-entropy=off", &actions);

    assert_contains(&narration, "Alice's `name = Ada`");
}
