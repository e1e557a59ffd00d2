//! A command that the player rejects has no effect.

use kvs_player::Command;
use kvs_process::process::NodeId;
use kvs_sim::Input;

use super::{apply, observe, player, put, seek_ms};

fn set_option(name: &'static str, value: &str) -> Command {
    Command::SetOption {
        name,
        value: value.into(),
    }
}

#[test]
fn rejected_command_only_returns_its_reason() {
    let mut player = player("replicated");
    put(&mut player, "C1", "x");
    apply(&mut player, seek_ms(500));
    // Go back, so that there is a future that an input would discard.
    apply(&mut player, seek_ms(100));
    let present = observe(&player);
    let horizon = player.horizon();
    let recording = player.recording().clone();

    let server = player.names().node("R1").unwrap();
    let client = player.names().node("C1").unwrap();
    let refusals = [
        (Command::input(Input::Restart(server)), "the server is already up"),
        (Command::input(Input::Crash(NodeId(99))), "there is no such node"),
        (Command::input(Input::Crash(client)), "only a server can do that"),
        (
            set_option("replicas", "none"),
            "`replicas` must be a number from 1 to 1000, not `none`",
        ),
        (
            set_option("latency-min", "9s"),
            "latency-min (9s) must not be longer than latency-max (60ms)",
        ),
    ];

    for (command, message) in refusals {
        assert_eq!(player.apply(command).expect_err(message).to_string(), message);
        assert_eq!(observe(&player), present, "{message}");
        assert_eq!(player.horizon(), horizon, "{message}");
        assert_eq!(player.recording(), &recording, "{message}");
    }
}
