//! The runs with which the pages of the built-in stores open.

use kvs_draw::command::Command;
use kvs_process::process::NodeId;
use kvs_process::time::Span;
use kvs_sim::Input;
use kvs_sim::explore::verify;
use kvs_sim::schedule::Schedule;
use kvs_web::model::guide::{GuideEvent, GuidedPlayer};
use kvs_web::model::route::PageRoute;

use crate::page::ALICE_READS;

fn open(fragment: &str) -> GuidedPlayer {
    let Ok(PageRoute::Run(start)) = PageRoute::parse(fragment, crate::library()) else {
        panic!("{fragment} is no run")
    };
    let mut run = GuidedPlayer::from_start(&start, crate::library().catalog());
    run.player.finish_seek();
    run
}

#[test]
fn the_expectations_of_each_opening_hold() {
    let catalog = crate::library().catalog().with_plain_names();
    for store in catalog.stores() {
        let failure = verify(&Schedule::parse(store.opening, &catalog).unwrap(), &mut ()).failure;
        assert!(failure.is_none(), "{store:?}: {failure:?}");
    }
}

#[test]
fn each_store_opens_with_a_caption_and_buttons_that_get_replies() {
    for store in crate::library().catalog().stores() {
        let mut run = open(store.name);
        assert!(run.caption().is_some(), "{store:?}");
        assert_eq!(run.player.config().name(), store.name, "{store:?}");

        let _changes = run.apply(Command::input(Input::HealAll)).unwrap();
        for button in run.stage_options().buttons {
            assert_eq!(button.call.to, None, "{store:?}: an option can remove this server");
            let _changes = run.apply(Command::input(button.input(&run.player))).unwrap();
            let _changes = run.apply(Command::Seek(run.player.now() + Span::from_secs(3))).unwrap();
            run.player.finish_seek();
            assert!(
                run.player.last_operation_of(button.client).unwrap().ended.is_some(),
                "{store:?}: {button:?}"
            );
        }

        assert_eq!(run.caption(), None, "{store:?}: the run is the reader's");
    }
}

#[test]
fn a_link_keeps_the_buttons_of_the_story_also_with_other_options() {
    let mut run = open("raft");
    let _changes = run
        .apply(Command::SetOption {
            name: "replicas",
            value: "5".into(),
        })
        .unwrap();
    run.player.finish_seek();
    let linked = open(&run.link());
    let first = &linked.stage_options().buttons[0];

    assert_eq!(first.client.0, 5, "the first client follows the five servers");
    assert_eq!(first.call.op.to_string(), "put price=10");
    assert_eq!(linked.caption(), None);
}

#[test]
fn a_caption_stays_until_the_reader_has_done_what_it_asks_for() {
    let mut run = open("local");
    for input in [Input::Crash(NodeId(0)), Input::Restart(NodeId(0))] {
        let _changes = run.apply(Command::input(input)).unwrap();
        let headline = run.headline();
        assert!(headline.contains("power button twice"), "{headline:?}");
    }

    let _changes = run
        .apply(Command::input(
            run.stage_options().buttons[ALICE_READS].input(&run.player),
        ))
        .unwrap();
    assert_eq!(run.caption(), None);
}

#[test]
fn each_experiment_of_an_opening_adds_to_the_run() {
    let mut tried = Vec::new();
    for store in crate::library().catalog().stores() {
        for experiment in open(store.name).experiments() {
            let mut run = open(store.name);
            let inputs = run.player.recording().inputs().len();
            tried.push(experiment.label.clone());
            let _changes = run.handle_event(GuideEvent::RunExperiment(experiment)).unwrap();
            assert!(run.player.recording().inputs().len() > inputs, "{tried:?}");
        }
    }

    assert_eq!(tried, ["Three write at once", "Lose a reply", "Stress test"]);
}
