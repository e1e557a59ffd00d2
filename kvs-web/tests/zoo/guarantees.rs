//! A store is judged by its own guarantees, and has an example run for each one that it lacks.

use kvs_draw::command::Command;
use kvs_lesson::work::JobReport;
use kvs_process::store::Guarantee;
use kvs_process::time::{Span, Time};
use kvs_sim::Input;
use kvs_web::model::guide::GuideEvent;
use kvs_web::model::start::Start;
use kvs_web::model::zoo::examples::written_example;
use kvs_web::model::zoo::guarantees::{lacking, search_against};

use super::ORIGINAL_STORES;
use crate::page::{Page, library};

#[test]
fn only_a_broken_guarantee_of_the_store_is_red_and_pauses_the_run() {
    let stale = "cut R1 | R2 R3\nC1: put x=1 expect ok\nC2: get x";
    let roaming = "cut R1 | R2 R3\nC1: put x=1 expect ok\nC1: get x -> R2";

    for (store, story, is_wrong) in [
        ("replicated", stale, false),
        ("replicated", roaming, false),
        ("local", "C1: put x=1 expect ok\ncrash S1", false),
        ("replicated values=causal wait-for-causes=off", roaming, true),
    ] {
        let start = Start::parse([("schedule", &*format!("zoo {store}\n{story}"))], library()).unwrap();
        let mut page = Page::visit(&Start {
            autoplay: true,
            at: Time::ZERO,
            scene: None,
            ..start
        });
        let player = &mut page.run.player;
        let has_paused = player.advance_by(Span::from_secs(5), || true).violation;

        assert_eq!(has_paused, is_wrong, "{store}: {story}");
        assert_eq!(player.anomaly().is_some(), is_wrong, "{store}: {story}");

        let _changes = page.run.handle_event(GuideEvent::ReturnToAnomaly).unwrap();
        assert!(page.run.explanation.is_some(), "{store}: {story}");
    }
}

#[test]
fn show_me_plays_a_run_without_each_guarantee_that_gossip_lacks_and_returns() {
    let mut page = Page::open("zoo");
    let own = page.run.player.recording().clone();
    let lacks = lacking(&own.config);
    assert_eq!(
        lacks,
        [
            Guarantee::Linearizability,
            Guarantee::CausalConsistency,
            Guarantee::Durability
        ]
    );

    for guarantee in lacks {
        let mut last = None;
        search_against(guarantee, &own.config).execute(library(), &mut |report| last = Some(report));
        let Some(JobReport::Found(found)) = last else {
            panic!("{guarantee:?}: {last:?}")
        };
        let _changes = page.run.handle_event(GuideEvent::ShowExample(found)).unwrap();

        assert!(page.run.player.config().servers > 1, "{guarantee:?}");
        assert_ne!(page.holds(guarantee), Some(false), "{guarantee:?}");

        page.play_until_pause(250.0);
        assert_eq!(page.holds(guarantee), Some(false), "{guarantee:?}");
        assert_eq!(page.run.player.anomaly(), None, "{guarantee:?}");

        let inputs = page.run.player.recording().inputs();
        let crashes = inputs.iter().any(|(_, input)| matches!(input, Input::Crash(_)));
        assert_eq!(crashes, guarantee == Guarantee::Durability, "{guarantee:?}");
        let caption = page.run.caption().unwrap();
        assert!(caption.contains(guarantee.title()), "{caption:?}");
    }

    page.apply(Command::RestoreReplaced);
    assert_eq!(*page.run.player.recording(), own);
    assert!(page.run.previous_store.is_none());
}

#[test]
fn each_lack_of_a_preset_has_a_written_run_in_the_same_store() {
    let mut missing = Vec::new();
    for store in ORIGINAL_STORES {
        let mut page = Page::open(store);
        let config = page.run.player.config().clone();

        for guarantee in lacking(&config) {
            let Some(found) = written_example(guarantee, &config, library()) else {
                missing.push((store, guarantee));
                continue;
            };
            let speaks_of_replicas = found.steps.iter().any(|step| step.text.contains("replica"));
            assert_eq!(speaks_of_replicas, config.sites() > 1, "{store}: {guarantee:?}");
            let _changes = page.run.handle_event(GuideEvent::ShowExample(found)).unwrap();
            page.play_until_pause(250.0);
            assert_eq!(page.holds(guarantee), Some(false), "{store}: {guarantee:?}");
            assert_eq!(*page.run.player.config(), config, "{store}: {guarantee:?}");
        }
    }

    assert_eq!(missing, []);
}

#[test]
fn a_store_that_keeps_a_guarantee_has_no_written_run_against_it() {
    let raft = library().catalog().get("raft").config();
    for guarantee in [
        Guarantee::Linearizability,
        Guarantee::CausalConsistency,
        Guarantee::Durability,
    ] {
        assert_eq!(written_example(guarantee, &raft, library()), None, "{guarantee:?}");
    }
}
