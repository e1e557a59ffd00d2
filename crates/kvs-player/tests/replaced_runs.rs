//! Some commands replace the whole run, such as a change of options. The player keeps the replaced runs, so that the
//! user can go back.

use kvs_player::{Command, Player};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::time::Span;
use kvs_sim::{Input, Recording};

use super::{SEED, apply, player, put, seek_ms};

const OTHER_SEED: u64 = SEED + 1;

/// Returns a run with three replicas, shortly after a write.
fn after_a_write() -> Player {
    let mut player = player("replicated");
    put(&mut player, "C1", "x");
    apply(&mut player, seek_ms(400));
    player
}

fn grow_to_five_servers(player: &mut Player) -> ClusterConfig {
    let mut larger = player.config().clone();
    larger.servers = 5;
    apply(player, Command::Reconfigure(Box::new(larger.clone())));
    larger
}

#[test]
fn reconfiguring_keeps_the_seed_the_time_and_the_requests() {
    let mut player = after_a_write();
    let now = player.now();

    let larger = grow_to_five_servers(&mut player);

    assert_eq!(player.config(), &larger);
    assert_eq!(player.recording().seed, SEED);
    assert_eq!(player.now(), now);
    let inputs = player.recording().inputs();
    assert!(
        matches!(inputs, [(_, Input::Call { client: NodeId(5), .. })]),
        "the ID of C1 must follow those of the five servers: {inputs:?}"
    );
}

/// Replaces the run four times: it grows, loses messages, restarts, and gets another seed. Returns the lossy run, in
/// which there is a second write.
fn replace_four_times(player: &mut Player) -> Recording {
    grow_to_five_servers(player);
    apply(
        player,
        Command::SetOption {
            name: "loss",
            value: "10%".into(),
        },
    );
    put(player, "C1", "y");
    let lossy = player.recording().clone();
    apply(player, Command::Restart);
    apply(player, Command::Reseed(OTHER_SEED));
    lossy
}

fn repeat(player: &mut Player, times: usize, command: &Command) {
    for _ in 0..times {
        apply(player, command.clone());
    }
}

#[test]
fn undo_goes_back_one_command_at_a_time_across_runs() {
    let mut player = after_a_write();
    let lossy = replace_four_times(&mut player);

    apply(&mut player, Command::Undo);
    assert_eq!(player.recording().seed, SEED);
    assert_eq!(player.recording().inputs().len(), 0, "the run is still restarted");

    apply(&mut player, Command::Undo);
    assert_eq!(player.recording(), &lossy);

    apply(&mut player, Command::Undo);
    assert_eq!(player.recording().inputs().len(), 1, "the second write is undone");
}

#[test]
fn restoring_goes_back_one_run_at_a_time() {
    let mut player = after_a_write();
    let first = player.recording().clone();
    let first_time = player.now();
    let larger = grow_to_five_servers(&mut player);
    apply(
        &mut player,
        Command::SetOption {
            name: "loss",
            value: "10%".into(),
        },
    );

    apply(&mut player, Command::RestoreReplaced);
    assert_eq!(player.config(), &larger);

    apply(&mut player, Command::RestoreReplaced);
    assert_eq!(player.recording(), &first);
    assert_eq!(player.now(), first_time);
    assert!(!player.can_restore_replaced());
}

#[test]
fn restoring_changes_nothing_if_no_run_was_replaced() {
    let mut player = after_a_write();

    let changes = player.apply(Command::RestoreReplaced).unwrap();

    assert!(!changes.any());
}

#[test]
fn rejected_configuration_replaces_no_run() {
    let mut player = after_a_write();
    let mut invalid = player.config().clone();
    invalid.links.latency_min = Span::from_secs(9);

    let error = player.apply(Command::Reconfigure(Box::new(invalid))).unwrap_err();

    assert!(error.to_string().contains("latency-min (9s)"), "{error}");
    assert!(!player.can_restore_replaced());
}

#[test]
fn redo_retraces_restored_runs_and_undone_commands() {
    let mut player = after_a_write();
    let lossy = replace_four_times(&mut player);
    // Undo the seed, the restart and the second write, and then restore the first run.
    repeat(&mut player, 3, &Command::Undo);
    repeat(&mut player, 2, &Command::RestoreReplaced);

    repeat(&mut player, 2, &Command::Redo);
    assert_eq!(player.recording().config, lossy.config);

    apply(&mut player, Command::Redo);
    assert_eq!(player.recording(), &lossy, "the second write comes before the next run");

    repeat(&mut player, 2, &Command::Redo);
    assert_eq!(player.recording().seed, OTHER_SEED);
    assert!(!player.can_redo());
}

fn open(run: &Player) -> Command {
    Command::Open(Box::new(run.recording().clone()), run.now())
}

#[test]
fn opening_a_run_can_be_undone() {
    let other = after_a_write();
    let mut player = player("replicated");
    apply(&mut player, Command::Reseed(OTHER_SEED));

    apply(&mut player, open(&other));
    assert_eq!(player.recording(), other.recording());
    assert_eq!(player.now(), other.now());

    apply(&mut player, Command::Undo);
    assert_eq!(player.recording().seed, OTHER_SEED);
}

#[test]
fn input_after_an_undo_discards_the_undone_run() {
    let mut player = player("replicated");
    apply(&mut player, Command::Reseed(OTHER_SEED));
    apply(&mut player, open(&after_a_write()));
    apply(&mut player, Command::Undo);

    put(&mut player, "C1", "z");

    assert!(!player.can_redo());
}

#[test]
fn loading_a_run_discards_the_replaced_runs() {
    let mut player = after_a_write();
    let load = Command::Load(Box::new(player.recording().clone()), player.now());
    grow_to_five_servers(&mut player);

    apply(&mut player, load);

    assert!(!player.can_restore_replaced());
}
