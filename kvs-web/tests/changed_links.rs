//! A link notices if its run no longer goes as it did for its sender.

use kvs_lesson::share::{self, Presentation};
use kvs_player::Command;
use kvs_process::random::{Stream, StreamPurpose};
use kvs_web::model::compare::{Runs, Side};
use kvs_web::model::guide::GuidedPlayer;
use kvs_web::model::route::PageRoute;

use crate::page::published_library;
use crate::scene_draft::author::Author;
use crate::stored::link;

/// Opens a link as the page does, and waits until it has arrived.
pub(crate) fn open(link: &str) -> Runs {
    let PageRoute::Run(start) = PageRoute::parse(link, published_library()).unwrap() else {
        panic!("{link} is not a run")
    };
    let mut runs = Runs::new(GuidedPlayer::for_page(&start, published_library().catalog()));
    let _changes = runs.open(&start).unwrap();
    runs.finish_seek();
    runs
}

/// Stands in for a release that has changed Raft: returns the same link, with the same fingerprint, for another Raft.
fn with_another_heartbeat(link: &str) -> String {
    let (mut recording, at) = share::decode(link, published_library().catalog()).unwrap();
    recording.config.set("heartbeat", "70ms").unwrap();
    share::encode_presented(&recording, at, &Presentation::decode(link).unwrap())
}

#[test]
fn a_link_warns_once_if_its_run_has_changed() {
    let shared = open(&link("a2dc00731", "run")).link();
    assert_eq!(open(&shared).take_link_warning(), None);

    let mut changed = open(&with_another_heartbeat(&shared));

    assert!(changed.take_link_warning().unwrap().contains("has changed"));
    assert_eq!(changed.take_link_warning(), None);
}

#[test]
fn a_link_that_takes_over_a_scene_knows_its_run() {
    let scene = open(&share::encode_schedule(
        "zoo raft\nput x=1 expect ok\nrun 1s\nsay \"Done.\"\nget x",
    ));
    let shared = scene.link();

    assert_eq!(open(&shared).take_link_warning(), None);
    assert!(open(&with_another_heartbeat(&shared)).take_link_warning().is_some());
}

#[test]
fn a_comparison_warns_if_its_second_run_has_changed() {
    let shared = open("replicated/vs/raft").link();
    assert_eq!(open(&shared).take_link_warning(), None);
    let (first, second) = shared.split_once("/vs/").unwrap();

    let mut changed = open(&format!("{first}/vs/{}", with_another_heartbeat(second)));

    assert!(changed.take_link_warning().is_some());
}

#[test]
fn no_link_to_an_unchanged_run_warns() {
    for store in ["raft", "replicated", "primary-backup"] {
        let mut random = Stream::new(1, StreamPurpose::Workload);
        let mut author = Author::open(store);
        for turn in 0..16 {
            match turn / 4 {
                0 => author.act_at_random(&mut random),
                1 => author.act_between_rounds(&mut random),
                2 => author.move_at_random(&mut random),
                _ => author.apply(Command::StepBack),
            }
            let shared = author.run.link();
            assert!(shared.contains("&fingerprint="), "{shared}");

            assert_eq!(open(&shared).take_link_warning(), None, "{shared}");
        }
    }
}

#[test]
fn a_seek_that_the_reader_has_stopped_is_no_change() {
    let PageRoute::Run(start) = PageRoute::parse("raft?at=3000s&fingerprint=1", published_library()).unwrap() else {
        panic!("that is not a run")
    };
    let mut runs = Runs::new(GuidedPlayer::for_page(&start, published_library().catalog()));
    let _changes = runs.open(&start).unwrap();

    let _changes = runs.stop().unwrap();
    let _changes = runs
        .apply(Side::First, Command::Seek(crate::players::seconds(1)))
        .unwrap();

    assert_eq!(runs.take_link_warning(), None);
}
