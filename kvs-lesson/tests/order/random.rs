//! Random histories and moves for the ordering game.

use kvs_lesson::scene::Scene;
use kvs_player::Player;
use kvs_player::order::OrderMove;
use kvs_sim::History;
use kvs_sim::schedule::OrderTask;

use super::scene;

/// The number of operations in a random history.
pub(super) const OPERATIONS: usize = 6;

/// A linear congruential generator, with the constants of Knuth's MMIX.
pub(super) struct Dice {
    pub(super) state: u64,
}

impl Dice {
    fn roll(&mut self, sides: usize) -> usize {
        self.state = self
            .state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        usize::try_from(self.state >> 33).unwrap() % sides
    }
}

/// Returns a scene with all three games, and its history. Three clients each send two requests to a replica of their
/// choice, and the links between the replicas are slow.
pub(super) fn random_scene(seed: u64) -> (Scene, History) {
    let mut dice = Dice { state: seed };
    let mut lines = vec![
        format!("seed {seed}"),
        "zoo replicated values=lww clients=3 direct-mail=on rumors=off anti-entropy=off latency-max=200ms".into(),
    ];
    lines.extend(OrderTask::GUARANTEES.map(|guarantee| format!("order {} \"Find it.\": \"Yes.\"", guarantee.name())));
    lines.push("links R1 | R3 latency-max=2s".into());
    for number in 0..OPERATIONS {
        let key = ["x", "x", "y"][dice.roll(3)];
        let request = if dice.roll(5) < 2 {
            format!("put {key}={number}")
        } else {
            format!("get {key}")
        };
        lines.push(format!("C{}: {request} -> R{}", number % 3 + 1, dice.roll(3) + 1));
        // After each round, wait longer than a round trip, so that all clients have their replies.
        lines.push(format!(
            "run {}ms",
            if number % 3 == 2 { 410 } else { 1 + dice.roll(250) }
        ));
    }
    let scene = scene(&lines.join("\n")).unwrap_or_else(|why| panic!("seed {seed}: {why}"));
    let (recording, end) = scene.first_run();
    let mut player = Player::at(recording.clone(), end);
    player.finish_seek();
    let history = player.history().whole().unwrap().clone();
    (scene, history)
}

pub(super) fn random_move(dice: &mut Dice) -> OrderMove {
    let operation = dice.roll(OPERATIONS);
    // A drag can overshoot by a tenth at either end.
    let fraction = dice.roll(120) as f64 / 100.0 - 0.1;
    match dice.roll(3) {
        0 => OrderMove::Drag(operation, fraction),
        1 => OrderMove::Earlier(operation),
        _ => OrderMove::Later(operation),
    }
}
