//! The figure of a disk and its files.

use kvs_process::process::NodeId;
use kvs_process::store::Figure;

use super::{assert_fits, between, place_of, roomy, wide};
use crate::runs::run;

#[test]
fn the_disk_lists_the_files_of_each_storage_engine_and_all_texts_fit() {
    for (options, file) in [
        ("engine=memory", "empty"),
        ("engine=flat-file", "store.jsonl: "),
        (
            "engine=flat-file flat-file=rewrite-in-place write-back=10s",
            "not synced",
        ),
        ("engine=embedded", "wal-"),
    ] {
        let player = run(&format!("zoo versioned {options}\nput x=a @0 expect ok"));
        let drawing = wide(Figure::Disk, &player);

        let [.., heading_y] = place_of(&drawing, "S1's disk");
        let [.., file_y] = place_of(&drawing, file);
        assert!(file_y > heading_y, "{options}: {file_y} isn't below {heading_y}");
        assert_fits(options, &player);
    }
}

#[test]
fn the_disk_has_the_size_of_a_file() {
    let player = run("zoo versioned engine=flat-file\nput x=a @0 expect ok");
    let bytes = player.world().disk(NodeId(0)).read("store.jsonl").unwrap().len();

    assert_eq!(
        between(&roomy(Figure::Disk, &player), "store.jsonl: ", " B"),
        bytes as f64
    );
}
