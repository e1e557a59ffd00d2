//! Compares the headline after a fault with plain replays of each store. It shares no code with the headline.

use std::collections::BTreeSet;

use kvs_player::{Command, Player};
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::time::Span;
use kvs_sim::{Input, Operation, Runner};
use kvs_web::model::compare::Side;
use kvs_web::model::compare::openings::OPENINGS;

use super::{FIRST_WALL, Reader};
use crate::effort::effort;

/// Longer than a client takes to give up, and than a store takes to settle.
const PATIENCE: Span = Span::from_secs(6);

impl Reader {
    fn put(&mut self, client: &str, key: &str, value: &str) {
        let put = KVSOperation::Put(Key::abridged(key), Value::abridged(value));
        let call = Input::call(self.node(Side::First, client), put, None);
        self.apply(Side::First, Command::input(call));
        self.wait(PATIENCE);
    }

    fn final_headline(&mut self) -> String {
        self.apply(Side::First, Command::SkipRounds);
        self.runs.caption().headline
    }
}

#[test]
fn a_discarded_write_comes_first_even_if_another_key_was_written_later() {
    let mut reader = Reader::open("compare/conflict");
    reader.put("Bob", "x", "1");

    reader.click(Side::First, FIRST_WALL);

    assert_eq!(
        reader.final_headline(),
        "Siblings: all replicas have `1` for `x`. \
         LastWriteWins: a confirmed write is lost; all replicas have `1` for `x`."
    );
    assert!(
        reader
            .runs
            .caption()
            .reason
            .contains("Alice's `cart = tea` was confirmed, but")
    );
}

#[test]
fn a_write_that_will_time_out_is_no_success() {
    let mut reader = Reader::open("compare");
    reader.click(Side::First, FIRST_WALL);
    reader.wait(PATIENCE);

    reader.toggle_power(Side::First, "Berlin");

    assert_eq!(
        reader.final_headline(),
        "Replicated: a client's next write times out. Raft: requests still succeed."
    );
}

#[test]
fn a_store_that_serves_no_request_is_not_said_to_fail_some() {
    let mut reader = Reader::open("compare");

    reader.toggle_power(Side::First, "Berlin");

    let headline = reader.final_headline();
    assert!(headline.ends_with("Raft: all requests fail."), "{headline}");
}

#[test]
fn a_headline_after_a_fault_is_true_and_leaves_out_no_loss_and_no_failure() {
    // Under random losses, a replay says little about the next request.
    for opening in OPENINGS.iter().filter(|opening| opening.name != "lossy") {
        for seed in 0..effort(1, 12) {
            let mut reader = Reader::open(&format!("compare/{}", opening.name));
            let mut random = Stream::new(seed + 100 * opening.title.len() as u64, StreamPurpose::Workload);
            for round in 0..5 {
                let client = ["Alice", "Bob"][random.choose(2) as usize];
                let key = ["cart", "cart", "pin", "door"][random.choose(4) as usize];
                reader.put(client, key, &format!("item{round}"));

                let shown = Side::BOTH.map(|side| shown_puts(reader.player(side)));
                let was_idle = Side::BOTH.map(|side| is_idle(reader.player(side)));
                let recordings = reader.recordings();
                cause_fault(&mut reader, &mut random);
                let headline = reader.final_headline();
                for (index, side) in Side::BOTH.into_iter().enumerate() {
                    // A fault that one store can't take leaves it with the price of the put.
                    if *reader.player(side).recording() != recordings[index] {
                        let price = price_of(&reader.runs.titles()[index], &headline);
                        let case = format!("side {index} of {}: {headline}", reader.runs.link());
                        // If a request is still open, the headline says how that ends.
                        if was_idle[index] {
                            check_service(price, reader.player(side), &case);
                        }
                        check_losses(price, &shown[index], reader.player(side), &case);
                    }
                }
                reader.wait(PATIENCE);
            }
        }
    }
}

fn is_idle(player: &Player) -> bool {
    let mut operations = player.history().latest(player.now());
    operations.all(|operation| operation.ended.as_ref().is_some_and(|end| end.at <= player.now()))
}

fn cause_fault(reader: &mut Reader, random: &mut Stream) {
    let server = ["Berlin", "Tokyo", "Lima"][random.choose(3) as usize];
    let has_wall = reader.player(Side::First).world().cuts().next().is_some();
    match random.choose(2) {
        0 => reader.toggle_power(Side::First, server),
        _ if has_wall => reader.apply(Side::First, Command::input(Input::HealAll)),
        _ => reader.draw_wall_around(Side::First, &[server, "Bob"]),
    }
}

/// Returns the words of a headline that are about the store with this title.
fn price_of<'a>(title: &str, headline: &'a str) -> &'a str {
    let mut sentences = headline.split(". ");
    let own = sentences.find_map(|sentence| sentence.strip_prefix(title)?.strip_prefix(": "));
    own.or(headline.strip_prefix("With ")).unwrap_or_default()
}

fn check_service(price: &str, player: &Player, case: &str) {
    let now = Runner::until(player.recording().clone(), player.now());
    let operations = player.history().latest(player.now());
    let keys: BTreeSet<&Key> = operations.filter_map(|operation| operation.op().key()).collect();

    let mut served = Vec::new();
    let mut has_timeout = false;
    for client in player.config().client_ids() {
        for key in &keys {
            served.push(succeeds(&mut now.clone(), client, KVSOperation::Get((*key).clone())));

            let put = KVSOperation::Put((*key).clone(), Value::abridged("trial"));
            let mut runner = now.clone();
            let is_prompt = succeeds(&mut runner, client, put.clone());
            served.push(is_prompt || succeeds(&mut runner, client, put));
            has_timeout |= !is_prompt;
        }
    }

    let truth = match (served.contains(&true), served.contains(&false)) {
        (false, _) => Some("all requests"),
        (true, true) => Some("some requests fail"),
        (true, false) => has_timeout.then_some("next write times out"),
    };
    for words in ["all requests", "some requests fail", "next write times out"] {
        assert_eq!(price.contains(words), truth == Some(words), "“{words}” in {case}");
    }
    assert!(truth.is_none() || !price.contains("still succeed"), "{case}");
}

fn succeeds(runner: &mut Runner, client: NodeId, op: KVSOperation) -> bool {
    runner.act(Input::call(client, op, None), &mut ()).unwrap();
    while !runner.world().node(client).as_client().unwrap().is_idle() {
        runner.step(&mut ());
    }
    runner.history().last_of(client).unwrap().is_answered()
}

/// Returns the confirmed puts that a running server shows.
fn shown_puts(player: &Player) -> Vec<Operation> {
    let runner = Runner::until(player.recording().clone(), player.now());
    let operations = runner.history().operations().iter();
    operations
        .filter(|put| put.is_answered() && is_shown(put, &runner))
        .cloned()
        .collect()
}

fn is_shown(put: &Operation, runner: &Runner) -> bool {
    let world = runner.world();
    let running = world.node_ids().filter(|node| world.is_up(*node));
    let mut servers = running.filter_map(|node| world.node(node).as_server());
    let KVSOperation::Put(key, value) = put.op() else {
        return false;
    };
    servers.any(|server| server.storage().entry(key).values.contains(value))
}

/// `shown` are the puts that servers have shown before the fault.
fn check_losses(price: &str, shown: &[Operation], player: &Player, case: &str) {
    let mut runner = Runner::until(player.recording().clone(), player.now());
    runner.act(Input::HealAll, &mut ()).unwrap();
    for server in player
        .config()
        .server_ids()
        .filter(|server| !player.world().is_up(*server))
    {
        runner.act(Input::Restart(server), &mut ()).unwrap();
    }
    runner.advance_to(player.now() + PATIENCE, &mut ());

    let is_latest = |put: &&Operation| {
        let mut later = runner
            .history()
            .operations()
            .iter()
            .filter(|other| other.called > put.called);
        later.all(|other| !other.op().is_write() || other.op().key() != put.op().key())
    };
    let now = Runner::until(player.recording().clone(), player.now());
    let is_gone = |put: &Operation| !is_shown(put, &now) && !is_shown(put, &runner);
    let is_lost = shown.iter().filter(is_latest).any(is_gone);
    let is_told = price.contains(" lost");
    assert!(is_told || !is_lost, "a loss is left out in {case}");

    let mut puts = runner
        .history()
        .operations()
        .iter()
        .filter(|put| put.op().is_write() && put.is_answered());
    assert!(!is_told || puts.any(is_gone), "nothing is lost in {case}");
}
