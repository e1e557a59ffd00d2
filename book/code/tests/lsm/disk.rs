//! The files that a storage engine leaves on its disk, as the book's picture of that disk describes them.

use kvs_lesson::scene::{Moments, Still};

use crate::scenes::parse_scene;

fn scene(name: &str) -> String {
    std::fs::read_to_string(format!("{}/../src/scenes/{name}.kvs", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

/// Returns the description of a scene's last picture.
fn describe_disk(text: &str) -> String {
    let scene = parse_scene(text);
    let svg = Still::new(&[scene.main_picture()]).draw_scene(&scene, &scene.parts[0], Moments::End);
    let (_, rest) = svg.split_once("aria-label=\"").unwrap();
    let (description, _) = rest.split_once('"').unwrap();
    description.into()
}

#[test]
fn compaction_of_all_tables_drops_tombstones() {
    // Four writes fill the log, which is then flushed by itself.
    let text = "zoo small-lsm
        figure disk
        put d=4 expect ok
        put c=3 expect ok
        put b=2 expect ok
        put a=1 expect ok
        run 1s
        delete b expect ok
        fire Flush S1
        run 1s
        fire Compact S1
        run 1s";

    let picture = describe_disk(text);

    assert!(picture.ends_with("log: empty. manifest: table-3. table-3: a=1, c=3, d=4."), "{picture}");
}

#[test]
fn log_is_flushed_after_four_writes_of_one_key_even_across_a_crash() {
    let text = "zoo small-lsm
        figure disk
        put tea=1 expect ok
        put tea=2 expect ok
        crash S1
        restart S1
        put tea=3 expect ok
        put tea=4 expect ok
        put tea=5 expect ok
        run 1s";

    let picture = describe_disk(text);

    assert!(picture.ends_with("log: tea=5. manifest: table-1. table-1: tea=4."), "{picture}");
}

#[test]
fn each_scene_ends_with_the_files_that_it_teaches_about() {
    for (name, words) in [
        ("disk/first_flush", "table-2: tea=5; found. table-1: jam=6, tea=4."),
        ("disk/mid_flush", "log: empty. table-1: jam=6, tea=4; not in use."),
        ("disk/torn_table", "log: empty. manifest: table-1. table-1: jam=6, torn; wasted read."),
        ("disk/comes_back", "table-4: oil=7; wasted read. table-1: jam=6, tea=3; found."),
        ("disk/filters", "skipped. table-2: jam=6, oil=7; wasted read. table-1: egg=2, rum=9; found."),
        ("disk/skipped_tombstone", "table-2: oil=7, tea (deleted); skipped."),
        ("one_server/power_cut", "lost: city=Rome"),
        ("one_server/forgotten_ids", "log: city=Rome (Alice #1), city=Oslo (Bob #2), city=Rome (Alice #1)."),
        ("one_server/torn_record", "torn, city=Oslo (Alice #2, unreachable)."),
    ] {
        let picture = describe_disk(&scene(name));

        assert!(picture.contains(words), "{name}: {picture}");
    }
}

/// Returns how many tables a get reads in vain in the scene on Bloom filters. `filters` is `on` or `off`.
fn wasted_reads(filters: &str, key: &str, value: &str) -> usize {
    let text = scene("disk/filters");
    let (setup, _) = text.split_once("puzzle ").unwrap();
    let setup = setup.replace("small-lsm", &format!("small-lsm filters={filters}"));
    let read = format!(
        r#"{setup}
        puzzle "Read."
        goal Bob {value}
        Bob: get {key}"#
    );
    describe_disk(&read).matches("wasted read").count()
}

#[test]
fn get_without_filters_reads_each_table_until_it_finds_its_key() {
    assert_eq!(wasted_reads("off", "jam", "6"), 2);
    assert_eq!(wasted_reads("off", "egg", "2"), 3);
    assert_eq!(wasted_reads("off", "rum", "9"), 3);
    assert_eq!(wasted_reads("off", "soy", "none"), 4);
}

#[test]
fn get_with_filters_wastes_a_read_only_on_a_false_positive() {
    assert_eq!(wasted_reads("on", "jam", "6"), 0);
    assert_eq!(wasted_reads("on", "egg", "2"), 0);
    assert_eq!(wasted_reads("on", "rum", "9"), 1, "the false positive");
    assert_eq!(wasted_reads("on", "soy", "none"), 0);
}
