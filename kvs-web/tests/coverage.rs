//! The verdict above the stage claims no more than has been checked.

use kvs_lesson::share;
use kvs_player::statements::parse_command;
use kvs_player::{Command, Player};
use kvs_process::time::Span;
use kvs_sim::Input;
use kvs_web::model::work::{CheckJob, CheckResults, IncrementalChecker, Summary, Verdicts, WorkerReport};

use crate::page::{ALICE_PUTS, ALICE_READS, Page};
use crate::players::{apply, player_after};

fn check(player: &Player) -> CheckResults {
    let job = CheckJob {
        run: share::encode(player.recording(), player.now()),
        events: u32::MAX,
        retries: 0,
    };
    match IncrementalChecker::check(&mut None, &job, crate::page::library().catalog()) {
        WorkerReport::Checked(results) => results,
        other => panic!("{other:?}"),
    }
}

/// Sends random traffic to a single server for a while. Then the server loses Alice's write, and she reads it.
fn lose_a_write_after(seconds: u64) -> Page {
    let mut page = Page::open("local");
    page.apply(parse_command(&page.run.player, "traffic every 20ms keys 3").unwrap());
    page.wait(Span::from_secs(seconds));
    page.act(Input::Traffic(None));
    page.press(ALICE_PUTS);
    page.act(Input::Crash(page.node("Berlin")));
    page.act(Input::Restart(page.node("Berlin")));
    page.press(ALICE_READS);
    page
}

#[test]
fn a_run_that_has_outgrown_the_check_is_not_called_linearizable() {
    let page = lose_a_write_after(150);
    let player = &page.run.player;
    let results = check(player);
    let seconds = results.limit.expect("the run is too long").seconds;

    let summary = Summary::new(Some(&Verdicts::new(player, results)), player);

    assert!((10..150).contains(&seconds), "{seconds}");
    assert_eq!(summary, Summary::Neutral(format!("Checked only up to {seconds} s.")));
}

#[test]
fn the_caption_names_a_lost_write_after_the_beginning_of_the_run_was_dropped() {
    let page = lose_a_write_after(590);
    assert!(page.run.player.checked_run().is_none(), "the whole history is kept");

    let headline = page.run.caption().headline;

    // The crash has also cost the writes of the traffic.
    assert!(headline.contains("confirmed writes are lost"), "{headline}");
}

#[test]
fn a_verdict_ends_where_the_worker_has_failed() {
    let mut player = player_after("zoo local\nput x=1\nat 3s");
    let verdicts = Verdicts::new(&player, check(&player));
    assert_eq!(
        Summary::new(Some(&verdicts), &player),
        Summary::Holds("Linearizable so far.")
    );

    apply(&mut player, Command::Seek(crate::players::seconds(9)));
    let unchecked = Verdicts::unchecked(&player, Some(&verdicts));

    let expected = Summary::Neutral("Checked only up to 3 s.".into());
    assert_eq!(Summary::new(Some(&unchecked), &player), expected);
}

#[test]
fn a_check_that_has_run_out_of_budget_is_no_pass() {
    let player = player_after("zoo local\nput x=1");
    let mut results = check(&player);
    for result in &mut results.guarantees {
        result.holds = None;
        result.is_out_of_budget = true;
    }

    let summary = Summary::new(Some(&Verdicts::new(&player, results)), &player);

    assert_eq!(summary, Summary::Neutral("Some guarantees are undecided.".into()));
}
