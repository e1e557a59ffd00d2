//! The format of `.run` files.

use kvs_process::disk::FileDamage;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, Keyless};
use kvs_search::moves::{Attack, MoveInput};
use kvs_sim::edit::PacedScript;
use kvs_sim::schedule::Statement;
use kvs_sim::{Fate, Input, Links};
use kvs_zoo::backend::Gossip;
use kvs_zoo::prelude::*;
use kvs_zoo::values::LastWriteWins;
use kvs_zoo::{Hunt, Summary};
use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};

use super::{NEEDS_NEW_VERSION, SCHEDULES, parse, sample};
use crate::fixtures::journal::hunt_journal_without_sync;
use crate::{assert_contains, failure_of, why_invalid};

const STALE_READ: &str = "C3's write of k1=w20 was confirmed, but a moment later C3 found no value";

/// Returns a search of the store in the README's example.
fn hunt_gossip() -> Hunt {
    hunt(&KVSServer::<LastWriteWins, _, _>::new(Gossip::default(), RoundRobin).replicas(3))
}

fn replay(text: &str) -> Result<Summary, Error> {
    hunt_gossip().replay(text).check(Guarantee::Linearizability)
}

fn json_lines(text: &str) -> Vec<Json> {
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Returns the lines of a run that this release has just saved.
fn fresh_run() -> Vec<Json> {
    let failure = failure_of(hunt_gossip().check(Guarantee::Linearizability));
    json_lines(failure.saved_run().unwrap())
}

fn field_names(object: &Json) -> Vec<&String> {
    object.as_object().unwrap().keys().collect()
}

/// Lists the variants of an enum, which serde does when it finds an unknown one.
fn variants<T: DeserializeOwned>() -> String {
    let error = serde_json::from_value::<T>(json!("?")).err().unwrap().to_string();
    let names: Vec<&str> = error.split('`').skip(3).step_by(2).collect();
    names.join(" ")
}

fn describe_encoding() -> String {
    let mut lines = vec![
        variants::<Input>(),
        variants::<MoveInput>(),
        variants::<KVSOperation>(),
        variants::<TransactionOp>(),
        variants::<Keyless>(),
        variants::<Links>(),
        variants::<Fate>(),
        variants::<FileDamage>(),
    ];
    for name in SCHEDULES {
        for line in parse(&sample(&format!("schedule-1/{name}.kvs"))).lines {
            let input = match line.statement {
                Statement::Act(input) => input,
                Statement::Call { client, call, .. } => Input::Call { client, call },
                _ => continue,
            };
            lines.push(serde_json::to_string(&input).unwrap());
        }
    }
    lines.join("\n") + "\n"
}

#[test]
fn stored_runs_fail_as_they_did() {
    for path in ["a2dc00731/stale_read.run", "run-1/moves.run"] {
        assert_contains(&failure_of(replay(&sample(path))).to_string(), STALE_READ);
    }

    let timed = hunt_journal_without_sync().replay(&sample("run-1/timed.run"));
    assert_contains(
        &failure_of(timed.check(Guarantee::Linearizability)).to_string(),
        "was confirmed",
    );
}

#[test]
fn runs_are_encoded_as_their_version_demands() {
    let fresh = fresh_run();
    let folder = format!("run-{}", fresh[0]["version"]);
    let [moves, timed] = ["moves", "timed"].map(|name| json_lines(&sample(&format!("{folder}/{name}.run"))));
    let [fresh_tail, moves_tail, timed_tail] = [&fresh, &moves, &timed].map(|lines| lines.last().unwrap());
    let attack: Attack = serde_json::from_value(moves_tail["script"]["moves"].clone()).unwrap();
    let script: PacedScript = serde_json::from_value(timed_tail["script"]["timed"].clone()).unwrap();

    assert_eq!(field_names(&fresh[0]), field_names(&moves[0]), "{NEEDS_NEW_VERSION}");
    assert_eq!(field_names(fresh_tail), field_names(moves_tail), "{NEEDS_NEW_VERSION}");
    assert_eq!(json!({ "moves": attack }), moves_tail["script"], "{NEEDS_NEW_VERSION}");
    assert_eq!(json!({ "timed": script }), timed_tail["script"], "{NEEDS_NEW_VERSION}");
    assert_eq!(
        describe_encoding(),
        sample(&format!("{folder}/encoding.txt")),
        "{NEEDS_NEW_VERSION}"
    );
}

#[test]
fn run_of_a_later_version_is_named_as_such() {
    let why = why_invalid(replay("{\"version\":2,\"start\":[]}\nanything"));

    assert_contains(&why, "this run is saved in version 2 of the format");
}

#[test]
fn run_that_an_editor_has_saved_again_fails_as_it_did() {
    let text = format!("\u{feff}{}\n", sample("a2dc00731/stale_read.run")).replace('\n', "\r\n");

    assert_contains(&failure_of(replay(&text)).to_string(), STALE_READ);
}

#[test]
fn unknown_field_is_refused_with_its_line() {
    let text = sample("a2dc00731/stale_read.run").replacen("\"to\":1", "\"too\":1", 1);

    assert_contains(&why_invalid(replay(&text)), "line 3: unknown field `1.call.too`");
}

#[test]
fn run_that_is_cut_off_is_refused_with_its_line() {
    let text = sample("a2dc00731/stale_read.run");

    assert_contains(&why_invalid(replay(&text[..text.len() - 20])), "line 9: it is cut off");
}
