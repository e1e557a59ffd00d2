//! The player, which moves through a recorded run and changes it on command.

#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "tests may panic")]

mod branches;
#[path = "../../../tests/support/effort.rs"]
mod effort;
mod rejections;
mod replaced_runs;
mod replay;
mod rounds;
#[path = "../../../tests/support/schedule.rs"]
mod support;
mod time;

use std::sync::Arc;

use kvs_player::{Command, Player};
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::{Input, Recording, TraceEntry};

use crate::support::catalog;

const SEED: u64 = 7;

fn player(store: &str) -> Player {
    Player::new(Recording::new(catalog().get(store).config(), SEED))
}

fn put_by(client: NodeId, value: &str) -> Command {
    let op = KVSOperation::Put(Key::new("k").expect("short"), Value::new(value).expect("short"));
    Command::input(Input::Call {
        client,
        call: Arc::new(Call { op, to: None }),
    })
}

fn seek_ms(ms: u64) -> Command {
    Command::Seek(Time::from_us(ms * 1_000))
}

#[track_caller]
fn apply(player: &mut Player, command: Command) {
    let _changes = player.apply(command).unwrap();
}

/// Lets the client with this name write a value.
#[track_caller]
fn put(player: &mut Player, client: &str, value: &str) {
    let client = player.names().node(client).unwrap();
    apply(player, put_by(client, value));
}

/// The observable state of the present.
#[derive(Debug, PartialEq)]
struct Observation {
    now: Time,
    nodes: Vec<String>,
    network: String,
    trace: Vec<TraceEntry>,
}

fn observe(player: &Player) -> Observation {
    let world = player.world();
    let nodes: Vec<String> = world
        .node_ids()
        .map(|node| format!("{:?} {}", world.node(node), world.is_up(node)))
        .collect();
    let cuts: Vec<_> = world.cuts().collect();
    Observation {
        now: player.now(),
        nodes,
        network: format!("{:?} {cuts:?}", world.in_flight()),
        trace: player.trace().to_vec(),
    }
}
