//! Anomalies: outcomes such as a stale read or a lost write.

mod explanations;
mod pauses;

use std::sync::Arc;

use kvs_player::{Command, Player};
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_sim::check::Anomaly;
use kvs_sim::{Input, Links};

use crate::players::apply;

const FRAME_MS: f64 = 100.0;

fn node(player: &Player, name: &str) -> NodeId {
    player.names().node(name).expect(name)
}

fn put_x() -> KVSOperation {
    KVSOperation::Put(Key::new("x").unwrap(), Value::new("1").unwrap())
}

fn send_from_c1(player: &mut Player, op: KVSOperation, to: Option<NodeId>) {
    let client = node(player, "C1");
    let call = Arc::new(Call { op, to });
    apply(player, Command::input(Input::Call { client, call }));
}

/// Cuts R1 off, puts x=1 there, and reads x from R2.
fn cause_stale_read(player: &mut Player) {
    let [r1, r2, r3] = ["R1", "R2", "R3"].map(|name| node(player, name));
    let partition = Links::Between(vec![vec![r1], vec![r2, r3]]);
    apply(player, Command::input(Input::Cut(partition)));
    send_from_c1(player, put_x(), Some(r1));
    send_from_c1(player, KVSOperation::Get(Key::new("x").unwrap()), Some(r2));
}

/// Plays until the run pauses at a stale read, and returns that anomaly.
fn play_to_stale_read(player: &mut Player) -> Anomaly {
    player.set_pauses_at_violations(true);
    cause_stale_read(player);
    apply(player, Command::Play);
    while !player.advance(FRAME_MS).violation {}
    player.violation_stop().unwrap().anomaly.clone()
}
