//! For each guarantee that a store lacks, the page can play an example run that breaks it. An example is either written
//! by hand or found by a search.

use kvs_lesson::work::{FoundRun, JobReport};
use kvs_player::Command;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_sim::Input;
use kvs_web::model::examples::written_example;
use kvs_web::model::guide::GuideEvent;
use kvs_web::model::zoo::guarantees::{lacking, search_against};

use super::ORIGINAL_STORES;
use crate::page::{Page, library};

const GUARANTEES: [Guarantee; 3] = [
    Guarantee::Linearizability,
    Guarantee::CausalConsistency,
    Guarantee::Durability,
];
const FRAME_MS: f64 = 250.0;

fn search_example(guarantee: Guarantee, store: &ClusterConfig) -> FoundRun {
    let mut last_report = None;
    search_against(guarantee, store).execute(library(), &mut |report| last_report = Some(report));
    match last_report {
        Some(JobReport::Found(found)) => found,
        other => panic!("{guarantee:?}: {other:?}"),
    }
}

fn show(page: &mut Page, example: FoundRun) {
    let _changes = page.run.handle_event(GuideEvent::ShowExample(example)).unwrap();
}

fn has_crash(page: &Page) -> bool {
    let inputs = page.run.player.recording().inputs();
    inputs.iter().any(|(_, input)| matches!(input, Input::Crash(_)))
}

#[test]
fn gossip_lacks_all_three_guarantees() {
    let page = Page::open("replicated?routing=sticky");

    assert_eq!(lacking(page.run.player.config()), GUARANTEES);
}

#[test]
fn clients_that_fail_over_lack_the_session_guarantees_unless_they_carry_their_context() {
    for (store, is_lacking) in [("replicated", true), ("sharded-replicated", false)] {
        let lacking = lacking(Page::open(store).run.player.config());

        for guarantee in [Guarantee::ReadYourWrites, Guarantee::MonotonicReads] {
            assert_eq!(lacking.contains(&guarantee), is_lacking, "{store}: {guarantee:?}");
        }
    }
}

#[test]
fn a_found_example_plays_until_gossip_breaks_the_guarantee() {
    let mut page = Page::open("replicated");
    let gossip = page.run.player.config().clone();

    for guarantee in GUARANTEES {
        show(&mut page, search_example(guarantee, &gossip));
        assert!(page.run.player.config().servers > 1, "{guarantee:?}");
        assert_ne!(page.holds(guarantee), Some(false), "{guarantee:?}");

        page.play_until_pause(FRAME_MS);

        assert_eq!(page.holds(guarantee), Some(false), "{guarantee:?}");
        assert_eq!(page.run.player.anomaly(), None, "gossip doesn't claim {guarantee:?}");
        let needs_crash = guarantee == Guarantee::Durability;
        assert_eq!(has_crash(&page), needs_crash, "{guarantee:?}");
        let caption = page.run.caption().headline;
        assert!(caption.contains(guarantee.title()), "{caption:?}");
    }
}

#[test]
fn the_readers_run_can_be_restored_after_several_examples() {
    let mut page = Page::open("replicated");
    let original = page.run.player.recording().clone();
    for guarantee in GUARANTEES {
        let example = written_example(guarantee, &original.config, library()).unwrap();
        show(&mut page, example);
        page.play_until_pause(FRAME_MS);
    }

    page.apply(Command::RestoreReplaced);

    assert_eq!(*page.run.player.recording(), original);
    assert_eq!(Some(&page.run.caption()), page.run.introduction());
}

#[test]
fn each_guarantee_that_a_store_lacks_has_a_written_example_that_fits_the_store() {
    for store in ORIGINAL_STORES {
        let mut page = Page::open(store);
        let config = page.run.player.config().clone();

        for guarantee in lacking(&config) {
            let case = format!("{store} without {guarantee:?}");
            let example = written_example(guarantee, &config, library()).expect(&case);
            let mentions_replicas = example.steps.iter().any(|step| step.text.contains("replica"));

            show(&mut page, example);
            page.play_until_pause(FRAME_MS);

            assert_eq!(page.holds(guarantee), Some(false), "{case}");
            assert_eq!(*page.run.player.config(), config, "{case}");
            assert_eq!(mentions_replicas, config.sites() > 1, "{case}");
        }
    }
}

#[test]
fn a_store_that_keeps_a_guarantee_has_no_written_example_against_it() {
    let raft = library().catalog().get("raft").config();

    for guarantee in GUARANTEES {
        assert_eq!(written_example(guarantee, &raft, library()), None, "{guarantee:?}");
    }
}
