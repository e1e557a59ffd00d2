//! The moments of a run that the time bar marks: requests, faults, repairs and new leaders.

use kvs_player::Player;
use kvs_process::time::Time;
use kvs_sim::world::Moment;
use kvs_sim::{Fate, Input};

use crate::colors::{BAD_HUE, GOOD_HUE, Hue, hue_of_client, hue_of_term};

/// How many of the latest inputs, and how many of the latest leaders, are marked. More wouldn't be told apart.
const MILESTONES_MAX: usize = 30;

/// Something that has happened in a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Milestone {
    /// When it happened.
    pub time: Time,
    /// Two or three words, such as `Lima crashes`.
    pub words: String,
    /// The color of the client, the term, or a fault.
    pub hue: Hue,
}

/// Returns the milestones that the player has reached at some point: first the inputs, and then the leaders, each
/// from the newest to the oldest.
pub fn milestones(player: &Player) -> Vec<Milestone> {
    let mut milestones = Vec::new();
    let inputs = player.recording().inputs();
    let reached = inputs.partition_point(|(at, _)| at.time <= player.horizon());
    for index in (0..reached).rev().take(MILESTONES_MAX) {
        let (at, input) = &inputs[index];
        if only_keeps_walls_up(&inputs[..=index]) {
            continue;
        }
        if let Some((words, hue)) = describe(player, input) {
            milestones.push(Milestone {
                time: at.time,
                words,
                hue,
            });
        }
    }
    for leader in player.new_leaders().iter().rev().take(MILESTONES_MAX) {
        milestones.push(Milestone {
            time: leader.time,
            words: format!("{} leads", player.names().name(leader.server)),
            hue: hue_of_term(leader.term),
        });
    }
    milestones
}

/// Whether the last of these inputs is part of a repair or a move, which take walls down and put some of them up again.
fn only_keeps_walls_up(inputs: &[(Moment, Input)]) -> bool {
    let [earlier @ .., (at, last)] = inputs else {
        return false;
    };
    let mut simultaneous = earlier.iter().rev().take_while(|(other, _)| other == at);
    let cause = simultaneous.find(|(_, input)| !matches!(input, Input::Cut(_)));
    matches!(
        (cause, last),
        (Some((_, Input::Heal(_))), Input::Cut(_)) | (Some((_, Input::Connect { .. })), Input::Heal(_))
    )
}

fn describe(player: &Player, input: &Input) -> Option<(String, Hue)> {
    let does = |node: &_, verb: &str| format!("{} {verb}", player.names().name(*node));
    Some(match input {
        Input::Call { client, call } => (
            does(client, if call.op.is_write() { "writes" } else { "reads" }),
            hue_of_client(player.config(), *client),
        ),
        Input::Connect { client, .. } => (does(client, "moves"), hue_of_client(player.config(), *client)),
        Input::Crash(server) | Input::Wipe(server) => (does(server, "crashes"), BAD_HUE),
        Input::Restart(server) => (does(server, "restarts"), GOOD_HUE),
        Input::Pause(server) => (does(server, "pauses"), BAD_HUE),
        Input::Resume(server) => (does(server, "resumes"), GOOD_HUE),
        Input::Cut(_) => ("cut".into(), BAD_HUE),
        Input::Heal(_) | Input::HealAll => ("heal".into(), GOOD_HUE),
        Input::Message { fate: Fate::Drop, .. } => ("drop".into(), BAD_HUE),
        Input::Message { fate: Fate::Hold, .. } => ("delay".into(), BAD_HUE),
        Input::Message {
            fate: Fate::Duplicate, ..
        } => ("duplicate".into(), BAD_HUE),
        Input::View { .. } => ("new members".into(), GOOD_HUE),
        _ => return None,
    })
}
