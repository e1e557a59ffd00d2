//! The figure of a disk and its files.

use kvs_player::Player;
use kvs_process::process::NodeId;
use kvs_process::store::Figure;

use super::{assert_fits, draw_large, draw_medium, number_in, place_of};
use crate::runs::run;

/// The options of each storage engine, and how a line about its files begins.
const ENGINES: [(&str, &str); 4] = [
    ("engine=memory", "empty"),
    ("engine=flat-file", "store.jsonl: "),
    (
        "engine=flat-file flat-file=rewrite-in-place write-back=10s",
        "not synced",
    ),
    ("engine=embedded", "wal-"),
];

fn after_one_write(options: &str) -> Player {
    run(&format!(
        "
        zoo versioned {options}
        put x=a @0 expect ok
        "
    ))
}

#[test]
fn files_of_each_engine_are_listed_below_the_heading() {
    for (options, line) in ENGINES {
        let drawing = draw_medium(Figure::Disk, &after_one_write(options));

        let heading_y = place_of(&drawing, "S1's disk").baseline;
        let line_y = place_of(&drawing, line).baseline;
        assert!(line_y > heading_y, "{options}: {line_y} isn't below {heading_y}");
    }
}

#[test]
fn texts_fit_with_each_engine() {
    for (options, _) in ENGINES {
        assert_fits(options, &after_one_write(options));
    }
}

#[test]
fn file_is_shown_with_its_real_size() {
    let player = after_one_write("engine=flat-file");

    let drawing = draw_large(Figure::Disk, &player);

    let file = player.world().disk(NodeId(0)).read("store.jsonl").unwrap();
    assert_eq!(number_in(&drawing, "store.jsonl: # B"), file.len() as f64);
}
