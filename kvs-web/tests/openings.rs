//! The page of each built-in store begins with an opening: a short run with a caption, buttons for requests, and
//! sometimes experiments.

use kvs_player::Command;
use kvs_process::process::NodeId;
use kvs_process::time::Span;
use kvs_search::explore::verify;
use kvs_sim::Input;
use kvs_sim::schedule::Schedule;
use kvs_web::model::guide::{GuideEvent, GuidedPlayer, Suggestion};
use kvs_web::model::route::PageRoute;
use kvs_web::model::zoo::PRESETS;

use crate::page::{ALICE_PUTS, ALICE_READS, Page};

fn open(fragment: &str) -> GuidedPlayer {
    let Ok(PageRoute::Run(start)) = PageRoute::parse(fragment, crate::library()) else {
        panic!("{fragment} is no run")
    };
    let mut run = GuidedPlayer::from_start(&start, crate::library().catalog());
    run.player.finish_seek();
    run
}

fn apply(run: &mut GuidedPlayer, command: Command) {
    let _changes = run.apply(command).unwrap();
    run.player.finish_seek();
}

#[test]
fn the_expectations_of_each_opening_hold() {
    let catalog = crate::library().catalog().with_plain_names();
    for store in catalog.stores() {
        let schedule = Schedule::parse(store.opening, &catalog).unwrap();

        assert_eq!(verify(&schedule, &mut ()).failure, None, "{store:?}");
    }
}

#[test]
fn each_store_opens_its_own_run_with_a_caption() {
    for store in crate::library().catalog().stores() {
        let run = open(store.name);

        assert_eq!(run.player.config().name(), store.name);
        assert_ne!(run.introduction(), None, "{store:?}");
    }
}

#[test]
fn the_reader_can_take_over_each_opening_with_its_buttons() {
    for store in crate::library().catalog().stores() {
        let mut run = open(store.name);
        apply(&mut run, Command::input(Input::HealAll));

        for button in run.stage_options().buttons {
            assert_eq!(button.call.to, None, "{store:?}: an option could remove this server");
            let request = button.input(&run.player);
            apply(&mut run, Command::input(request));
            let later = run.player.now() + Span::from_secs(3);
            apply(&mut run, Command::Seek(later));

            let operation = run.player.last_operation_of(button.client).unwrap();
            assert!(operation.ended.is_some(), "{store:?}: no reply for {button:?}");
        }
        assert_eq!(run.introduction(), None, "{store:?}");
    }
}

#[test]
fn a_link_with_other_options_keeps_the_buttons_but_not_the_caption() {
    let mut run = open("raft");
    apply(
        &mut run,
        Command::SetOption {
            name: "replicas",
            value: "5".into(),
        },
    );

    let linked = open(&run.link());

    let button = &linked.stage_options().buttons[ALICE_PUTS];
    assert_eq!(button.client, NodeId(5), "the first client follows the five servers");
    assert_eq!(button.call.op.to_string(), "put cart=tea");
    assert_eq!(linked.introduction(), None);
}

/// Takes each suggested step, and skips its rounds. Returns what the page says on the way.
fn take_suggested_steps(store: &str) -> Vec<String> {
    let mut page = Page::open(store);
    let mut lines = Vec::new();
    loop {
        page.apply(Command::SkipRounds);
        let caption = page.run.caption();
        lines.push(format!("{} | {}", caption.headline, caption.reason));
        match page.run.suggestion() {
            Suggestion::Step { instruction, input, .. } => {
                lines.push(format!("> {instruction}"));
                page.apply(Command::input(input));
            }
            Suggestion::GoOn(moral) => {
                lines.push(format!("= {moral}"));
                return lines;
            }
            other => panic!("{store} suggests {other:?} after {lines:#?}"),
        }
    }
}

#[test]
fn the_suggested_steps_show_the_gain_and_the_price_of_each_store() {
    let stores = PRESETS.into_iter().chain(["primary-backup", "abd"]);

    let tour: Vec<String> = stores
        .map(|store| format!("# {store}\n{}", take_suggested_steps(store).join("\n")))
        .collect();

    insta::assert_snapshot!(tour.join("\n\n"));
}

#[test]
fn a_further_request_keeps_the_way_to_the_next_store() {
    let mut page = Page::open("local");
    page.apply(Command::SkipRounds);
    while let Suggestion::Step { input, .. } = page.run.suggestion() {
        page.apply(Command::input(input));
        page.apply(Command::SkipRounds);
    }

    page.press(ALICE_PUTS);

    let suggestion = page.run.suggestion();
    assert!(matches!(suggestion, Suggestion::GoOn(_)), "{suggestion:?}");
}

fn suggested_instruction(page: &mut Page) -> Option<String> {
    page.apply(Command::SkipRounds);
    match page.run.suggestion() {
        Suggestion::Step { instruction, .. } => Some(instruction),
        _ => None,
    }
}

#[test]
fn a_step_that_the_reader_takes_by_hand_counts_and_others_do_not() {
    let mut page = Page::open("replicated");

    page.send(ALICE_PUTS);
    assert_eq!(suggested_instruction(&mut page).as_deref(), Some("let Alice read"));

    page.send(ALICE_READS);
    assert_eq!(suggested_instruction(&mut page).as_deref(), Some("heal the wall"));
}

#[test]
fn a_step_that_the_reader_has_taken_too_early_is_not_suggested_again() {
    let mut page = Page::open("local");

    page.apply(Command::input(Input::Crash(NodeId(0))));
    assert_eq!(suggested_instruction(&mut page).as_deref(), Some("let Alice read"));
    page.send(ALICE_READS);

    assert_eq!(suggested_instruction(&mut page), None);
}

#[test]
fn a_store_with_another_part_does_not_suggest_the_task_of_the_original() {
    let mut page = Page::open("replicated");

    page.choose("LastWriteWins");

    assert_eq!(suggested_instruction(&mut page), None);
}

#[test]
fn a_fault_of_the_readers_own_ends_the_task() {
    let mut page = Page::open("replicated");

    page.act(Input::Crash(page.node("Tokyo")));

    assert_eq!(suggested_instruction(&mut page), None);
}

#[test]
fn a_link_opens_with_the_steps_of_its_last_request() {
    let mut page = Page::open("replicated");
    page.press(ALICE_READS);

    let linked = Page::open(&page.run.link());

    assert_eq!(linked.run.player.episode(), page.run.player.episode());
    assert_eq!(linked.run.caption(), page.run.caption());
}

#[test]
fn each_experiment_of_an_opening_adds_inputs_to_the_run() {
    let mut labels = Vec::new();
    for store in crate::library().catalog().stores() {
        for experiment in open(store.name).experiments() {
            let label = experiment.label.clone();
            let mut run = open(store.name);
            let inputs_before = run.player.recording().inputs().len();

            let _changes = run.handle_event(GuideEvent::RunExperiment(experiment)).unwrap();

            assert!(run.player.recording().inputs().len() > inputs_before, "{label}");
            labels.push(label);
        }
    }

    assert_eq!(labels, ["Three write at once", "Lose a reply", "Stress test"]);
}
