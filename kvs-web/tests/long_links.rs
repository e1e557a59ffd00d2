//! The page offers only links that open.

use kvs_lesson::share::Oversize;
use kvs_player::Player;
use kvs_sim::{Input, Recording};
use kvs_web::model::compare::{Runs, Side};
use kvs_web::model::guide::GuidedPlayer;

use crate::changed_links::open;
use crate::players::{player, seconds};

/// Returns a run with this many inputs.
pub(crate) fn run_with_inputs(count: usize) -> Recording {
    let mut recording = player("local", &[]).recording().clone();
    for _ in 0..count {
        recording.record(seconds(1).into(), Input::HealAll);
    }
    recording
}

fn shown(player: Player) -> Runs {
    Runs::new(GuidedPlayer::new(player, crate::library().catalog()))
}

#[test]
fn a_link_holds_fifty_thousand_inputs() {
    let link = shown(Player::new(run_with_inputs(50_000))).checked_link().unwrap();

    assert_eq!(open(&link).side(Side::First).player.recording().inputs().len(), 50_000);
}

#[test]
fn a_run_with_more_inputs_gets_no_link() {
    let runs = shown(Player::new(run_with_inputs(50_001)));

    assert_eq!(runs.checked_link(), Err(Oversize::Inputs));
}

#[test]
fn a_run_of_more_than_a_day_gets_no_link() {
    let end = seconds(25 * 3_600);
    let mut recording = run_with_inputs(0);
    recording.record(end.into(), Input::HealAll);

    assert_eq!(shown(Player::new(recording)).checked_link(), Err(Oversize::Duration));
}
