//! Each rule of the database gives the isolation level that the chapter says, and no more. So do locks.

use kvs_book::database::{Database, Rule, server};
use kvs_draw::figure::{FigureOptions, draw};
use kvs_draw::player::Player;
use kvs_process::options::SafetyRule;
use kvs_process::store::Figure;
use kvs_sim::explore;
use kvs_sim::schedule::{Schedule, ScheduleOutcome};
use kvs_sim::story::Report;
use kvs_web::model::guide::GuidedPlayer;
use kvs_web::model::start::Start;
use kvs_zoo::Guarantee::{ReadCommitted, SnapshotIsolation, StrictSerializability};
use kvs_zoo::prelude::*;

use crate::claims::{assert_says, failing_run};

type Server = Servers<Database>;

/// Returns the database with only the first rules of the chapter.
fn with_rules(count: usize) -> Server {
    Rule::OPTIONS[count..].iter().fold(server(), |store, rule| store.option(rule.name, "off"))
}

fn holds(store: &Server, level: Guarantee) -> bool {
    match hunt(store).runs(60).without(Fault::Crash).check(level) {
        Ok(_) => true,
        Err(Error::Failed(failure)) => {
            println!("{failure}");
            false
        }
        Err(error) => unreachable!("{error}"),
    }
}

/// Plays a schedule, with its expectations.
fn play(text: &str) -> ScheduleOutcome {
    let outcome = explore::verify(&Schedule::parse(text, crate::library().catalog()).unwrap(), &mut ());
    assert_eq!(outcome.failure, None, "{text}");
    outcome
}

#[test]
fn private_writes_give_read_committed() {
    assert!(!holds(&with_rules(0), ReadCommitted));
    assert!(holds(&with_rules(1), ReadCommitted));
}

#[test]
fn three_rules_give_snapshot_isolation() {
    assert!(holds(&with_rules(3), SnapshotIsolation));
}

#[test]
fn snapshot_isolation_needs_the_snapshot_and_the_check_of_writes() {
    assert!(!holds(&with_rules(2), SnapshotIsolation));
    assert!(!holds(&with_rules(3).option("snapshot", "off"), SnapshotIsolation));
}

#[test]
fn the_check_of_reads_makes_it_serializable() {
    assert!(!holds(&with_rules(3), StrictSerializability));
    assert!(holds(&server(), StrictSerializability));
}

#[test]
fn locks_make_it_serializable_without_snapshots_and_checks() {
    assert!(holds(&with_rules(1).option("locks", "on"), StrictSerializability));
}

#[test]
fn the_search_finds_each_missing_rule() {
    assert_says("transactions.md", "Switch off any rule, and it finds a failure.");
    for rule in Rule::OPTIONS {
        let run = failing_run("transactions/serializable", &[rule.name]);
        assert!(run.is_some_and(|run| run <= 150), "{}: {run:?}", rule.name);
    }
}

#[test]
fn the_switch_of_each_scene_prevents_its_anomaly() {
    let doctors = "C1: txn put a=1, put b=1 expect ok\nC1: begin expect ok\nC2: begin expect ok\n\
                   C1: get b expect 1\nC2: get a expect 1\n";

    play(&format!(
        "zoo database locks=on snapshot=off check-writes=off check-reads=off\n{doctors}\
         C1: put a=0\nrun 200ms\nexpect C1 pending\nC2: put b=0 expect refused\nC1: commit expect ok\n\
         C2: commit expect refused\nexpect S1 a = 0\nexpect S1 b = 1\n"
    ));

    play(&format!(
        "zoo database check-writes=off check-reads=off\n{doctors}\
         C1: put b=2\nC1: get b expect 2\nC2: get b expect 1\nC1: commit expect ok\nC2: get b expect 1\n"
    ));

    play(&format!(
        "zoo database check-reads=off\n{doctors}\
         C1: put a=2\nC2: put a=3\nC1: commit expect ok\nC2: commit expect refused\nexpect S1 a = 2\n"
    ));
}

#[test]
fn a_timeout_or_a_crash_ends_the_whole_transaction() {
    let begin = "zoo database\nbegin expect ok\nput a=1 expect ok\n";
    let rest = "put b=1 expect refused\ncommit expect refused\nexpect S1 a = none\nexpect S1 b = none\n\
                txn put a=2 expect ok\nexpect strictly-serializable holds\n";
    play(&format!("{begin}cut C1 | S1\nput c=1 expect unknown\nheal\n{rest}"));
    play(&format!("{begin}cut C1 | S1\nabort expect unavailable\nbegin expect unavailable\nheal\n{rest}"));
    play(&format!("{begin}crash S1\nrestart S1\n{rest}"));
}

#[test]
fn random_traffic_commits_transactions() {
    play(
        "zoo database check-writes=off check-reads=off\ntraffic every 50ms keys 2 reads 50%\nrun 10s\n\
          expect read-committed holds\nexpect snapshot-isolation broken\n",
    );
}

#[test]
fn the_anomaly_of_each_scene_has_its_arrows_and_its_explanation() {
    for (scene, arrows, name) in [
        (include_str!("../../src/scenes/transactions/dirty_read.kvs"), &["sees"][..], "aborted read"),
        (include_str!("../../src/scenes/transactions/half_a_transfer.kvs"), &["misses", "sees"], "read skew"),
        (include_str!("../../src/scenes/transactions/two_raises.kvs"), &["misses", "overwritten by"], "lost update"),
        (include_str!("../../src/scenes/transactions/write_skew.kvs"), &["misses", "misses"], "write skew"),
    ] {
        let outcome = play(scene);
        let mut player = Player::at(outcome.recording.clone(), outcome.end);
        player.finish_seek();
        let drawing = draw(Figure::Lanes, &player, &FigureOptions::new(780.0, 290.0));

        let texts = drawing.root.children.iter().flat_map(|layer| &layer.children).map(|part| part.text.as_str());
        let found: Vec<&str> = texts.filter(|text| ["misses", "sees", "overwritten by"].contains(text)).collect();
        assert_eq!(found, arrows, "{name}");
        let mut parts = drawing.root.children.iter().flat_map(|layer| &layer.children);
        assert!(parts.any(|part| part.text == format!("Not isolated: {name}")), "{name}");

        let sentences = Report::from_anomaly(&outcome.recording, player.anomaly().unwrap()).to_string();
        println!("{sentences}");
        assert!(sentences.to_lowercase().contains(name), "{sentences}");
    }
}

#[test]
fn the_answer_to_the_exercise_on_paper() {
    for (check_reads, outcome, verdict) in [("off", "ok", "broken"), ("on", "refused", "holds")] {
        play(&format!(
            "zoo database clients=3 check-reads={check_reads}\ntxn put x=1, put y=1 expect ok\n\
             C1: begin expect ok\nC2: begin expect ok\nC3: begin expect ok\n\
             C1: get x expect 1\nC1: put y=2\nC2: get y expect 1\nC2: put x=3\nC3: get x expect 1\nC3: get y expect 1\n\
             C1: commit expect ok\nC2: commit expect {outcome}\nC3: commit expect ok\n\
             expect strictly-serializable {verdict}\n"
        ));
    }
}

#[test]
fn writing_the_other_key_back_stops_write_skew_under_snapshot_isolation() {
    assert_says("transactions.md", "writes the other's key back unchanged, and the second commit is refused");
    play(
        "zoo database check-reads=off\ntxn put ann=here, put bob=here expect ok\n\
         C1: begin\nC2: begin\nC1: get bob expect here\nC2: get ann expect here\n\
         C1: put bob=here\nC1: put ann=home\nC1: commit expect ok\n\
         C2: put ann=here\nC2: put bob=home\nC2: commit expect refused\nexpect S1 bob = here\n",
    );
}

#[test]
fn its_page_opens_with_a_committed_value() {
    let mut run = GuidedPlayer::from_start(
        &Start::parse([("store", "database")], crate::library()).unwrap(),
        crate::library().catalog(),
    );
    let _changes = run.warm_up().unwrap();
    run.player.finish_seek();
    assert_eq!(run.player.world().node(NodeId(0)).as_server().unwrap().lines(), ["x = 1"]);
}

#[test]
fn each_request_outside_a_transaction_is_refused() {
    for request in ["get x", "put x=1", "delete x", "mget x y"] {
        play(&format!("zoo database clients=1\nC1: {request} expect refused"));
    }
}
