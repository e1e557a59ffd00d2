//! Links and drafts that earlier releases have written still open, and no encoding changes without a new version.

use std::fmt::Debug;
use std::fs;

use kvs_lesson::share;
use kvs_lesson::workbench::{Answer, AnswerLink};
use kvs_lesson::workshop::WorkshopFile;
use kvs_process::model::Outcome;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::time::Span;
use kvs_search::moves::Move;
use kvs_sim::{Input, Runner};
use kvs_web::model::compare::Side;
use kvs_web::model::scene_draft::{SceneEdits, SceneEditsV1};
use serde::de::DeserializeOwned;
use xxhash_rust::xxh64::xxh64;

use crate::changed_links::open;

fn sample(path: &str) -> String {
    fs::read_to_string(format!("{}/../tests/stored/{path}", env!("CARGO_MANIFEST_DIR"))).expect(path)
}

/// Returns the fragment of the link with this name in a folder of samples.
pub(crate) fn link(folder: &str, name: &str) -> String {
    let links = sample(&format!("{folder}/links.txt"));
    let line = links.lines().find(|line| line.starts_with(name)).expect(name);
    line.split_once('#').expect(line).1.into()
}

fn scene_text(fragment: &str) -> String {
    let code = fragment.strip_prefix("schedule/").unwrap();
    share::decode_schedule(code, &kvs_core::catalog::built_in()).unwrap()
}

/// Returns the outcome of the last request in the run of a link, which must not have changed.
fn last_outcome(fragment: &str) -> String {
    let mut runs = open(fragment);
    assert_eq!(runs.take_link_warning(), None);
    let (recording, at) = share::decode(fragment, &kvs_core::catalog::built_in()).unwrap();
    let mut runner = Runner::new(recording, &mut ());
    runner.advance_to(at + Span::from_secs(5), &mut ());
    let last = runner.history().operations().last().unwrap();
    last.ended.as_ref().unwrap().outcome.to_string()
}

#[test]
fn clients_fail_over_only_in_links_since_version_3() {
    assert_eq!(
        last_outcome(&link("link-2-sticky", "run")),
        Outcome::Unavailable.to_string()
    );
    assert_eq!(last_outcome(&link("link-3", "run")), "milk");
}

#[test]
fn a_scene_link_of_the_current_version_is_written_as_in_its_sample() {
    let frozen = link(&format!("link-{}", share::VERSION), "scene");

    assert_eq!(share::encode_schedule(&scene_text(&frozen)), frozen);
}

#[test]
fn a_released_link_opens_its_run() {
    let mut runs = open(&link("a2dc00731", "run"));

    assert_eq!(runs.take_link_warning(), None);
    let player = &runs.side(Side::First).player;
    let put = player.history().latest(player.now()).next().unwrap();
    assert_eq!(put.op().to_string(), "put cart=tea");
    assert!(put.is_answered_by(player.now()) && player.is_by_hand());
    let lima = player.world().node(player.names().node("Lima").unwrap()).status();
    assert!(lima.leads);
}

#[test]
fn a_released_link_opens_its_scene() {
    let fragment = link("a2dc00731", "scene");

    let text = scene_text(&fragment);

    let recorded = sample("a2dc00731/question.kvs").replace("zoo replicated", "zoo replicated routing=sticky");
    assert_eq!(text, recorded);
    assert!(open(&fragment).side(Side::First).playthrough().is_some());
}

#[test]
fn a_link_of_the_current_version_is_written_as_in_its_sample() {
    let frozen = link(&format!("link-{}", share::VERSION), "run");

    let mut runs = open(&frozen);

    assert_eq!(runs.take_link_warning(), None);
    assert_eq!(runs.link(), frozen);
}

#[test]
fn the_edits_of_a_scene_open_in_each_version() {
    let stored = |folder: &str, key: &str| {
        let storage = sample(&format!("{folder}/browser-storage.json"));
        let (_, rest) = storage
            .split_once(&format!("\"kvs-zoo/draft/{key}/replicated\": \""))
            .expect(key);
        rest.split('"').next().unwrap().to_owned()
    };
    let first: SceneEditsV1 = share::decode_data(&stored("storage-2", "scene")).unwrap();
    let second: SceneEdits = share::decode_data(&stored("storage-3", "scene-2")).unwrap();

    for edits in [first.into(), second] {
        assert_eq!(SceneEdits::texts(&edits), ["The wall", "The wall falls."]);
    }
}

/// Returns a hash of what many random bytes mean as a `T`. It changes with each variant and field that `T` contains.
fn meaning<T: DeserializeOwned + Debug>() -> u64 {
    let mut random = Stream::new(1, StreamPurpose::Workload);
    let mut hash = 0;
    for _ in 0..30_000 {
        // Small numbers make valid options and lengths. The others reach all variants of an enum.
        let bytes: [u8; 24] = std::array::from_fn(|_| {
            let limit = [2, 3, 40][random.choose(3) as usize];
            u8::try_from(random.choose(limit)).unwrap()
        });
        if let Ok(value) = postcard::from_bytes::<T>(&bytes) {
            hash = xxh64(format!("{value:?}").as_bytes(), hash);
        }
    }
    assert_ne!(hash, 0, "no bytes were valid");
    hash
}

const ADVICE: &str = "An encoding has changed. Give its format a new version, keep reading the old one, and add a \
                      sample to tests/stored. Only if you have merely renamed something, update the hash.";

#[test]
fn the_encoding_of_runs_changes_only_with_the_version_of_links() {
    let encoding = (share::VERSION, meaning::<Input>(), meaning::<Outcome>());

    assert_eq!(
        encoding,
        (3, 5_029_120_567_982_316_218, 11_999_864_273_210_006_844),
        "{ADVICE}"
    );
}

#[test]
fn the_encoding_of_a_users_work_changes_only_with_the_first_byte_of_its_payload() {
    let meanings = [
        meaning::<Answer>(),
        meaning::<Move>(),
        meaning::<AnswerLink>(),
        meaning::<WorkshopFile>(),
        meaning::<SceneEditsV1>(),
        meaning::<SceneEdits>(),
    ];

    let expected = [
        7_902_463_017_868_162_335,
        16_243_689_275_876_037_030,
        11_336_030_216_516_854_141,
        17_697_732_373_005_440_697,
        1_024_267_825_963_680_462,
        2_620_446_091_219_872_852,
    ];
    assert_eq!(meanings, expected, "{ADVICE}");
    assert_eq!(share::encode_data(&"a"), "pI-hAAFh", "{ADVICE}");
}
