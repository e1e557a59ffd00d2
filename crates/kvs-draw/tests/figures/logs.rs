//! The figure of replicated logs has a column for each slot, with its entries and the request that wrote them.
//!
//! In Raft, slot 1 holds the no-op of the first leader, so the first write is in slot 2.

use kvs_draw::figure::{DisplayMode, FigureOptions, draw};
use kvs_player::Player;
use kvs_process::store::Figure;
use kvs_sim::schedule::Schedule;

use super::{all_texts, column, draw_large, draw_medium, number_in, texts, with_class};
use crate::drawing::attribute;
use crate::runs::{played, run, saved};

#[test]
fn request_gets_a_separate_note_if_another_entry_is_committed_in_its_slot() {
    let player = run("
        zoo raft replicas=5 pre-vote=off election-timeout=60s heartbeat=30s retry-after=60s
        fire Election S1
        run 1s
        cut S1 S2 | S3 S4 S5
        C1: put x=1 -> S1
        run 1s
        fire Election S3
        run 1s
    ");

    let drawing = draw_large(Figure::Logs, &player);
    let slot = column(&drawing, "2");

    assert!(slot.ends_with(&["3 of 5: committed"]), "{slot:?}");
    let all = all_texts(&drawing);
    assert!(all.contains(&"C1's x=1 (waits…) is at index 2 in S1"), "{all:?}");
}

#[test]
fn logs_say_that_a_request_has_lost_its_slot() {
    let drawing = draw_large(Figure::Logs, &played(&saved("raft_figure_8")));
    let slot = column(&drawing, "2");
    assert!(slot.ends_with(&["5 of 5: committed"]), "{slot:?}");
    let all = all_texts(&drawing);
    assert!(
        all.contains(&"Alice's x=1 (confirmed) was dropped from index 2"),
        "{all:?}"
    );
}

#[test]
fn later_entries_do_not_push_an_overwritten_one_out_of_narrow_logs() {
    let later = "C2: put y=2 -> S3 expect ok\n".repeat(4);
    let player = run(&format!(
        "
        zoo raft pre-vote=off election-timeout=60s heartbeat=100ms retry-after=60s
        fire Election S1
        run 1s
        isolate S1
        C1: put x=1 -> S1
        run 1s
        fire Election S3
        run 1s
        heal
        run 1s
        {later}
        "
    ));

    let drawing = draw(Figure::Logs, &player, &FigureOptions::new(360.0, 400.0));

    let overwritten = column(&drawing, "2");
    assert!(overwritten.contains(&"was x=1"), "{overwritten:?}");
    let newest = column(&drawing, "6");
    assert!(newest.contains(&"y=2"), "{newest:?}");
    assert_eq!(number_in(&drawing, "◂ # more"), 3.0, "1, 3 and 4 are left out");
}

#[test]
fn logs_tell_two_equal_writes_apart() {
    let player = run("
        zoo raft
        run 2s
        C1: put x=1 expect ok
        C2: put x=1 expect ok
        run 1s
    ");

    let drawing = draw_large(Figure::Logs, &player);

    let first = column(&drawing, "2");
    assert!(first.contains(&"C1: ok ✓"), "{first:?}");
    let second = column(&drawing, "3");
    assert!(second.contains(&"C2: ok ✓"), "{second:?}");
}

#[test]
fn an_entry_without_a_term_has_the_color_of_its_client() {
    let player = run("
        zoo rabia
        C2: put x=1 expect ok
        run 1s
    ");

    let drawing = draw_large(Figure::Logs, &player);

    // Hue 1 is that of C2, and each of the three servers has the entry.
    let cells = with_class(&drawing, "f-tint");
    let classes: Vec<&str> = cells.iter().map(|cell| attribute(cell, "class")).collect();
    assert_eq!(classes, ["f-hue1 f-tint f-firm"; 3]);
}

/// Returns a run in which S1 and S2 have eleven entries, and S3 has two.
fn long_logs() -> Player {
    let puts = "put x=2 -> S1 expect ok\n".repeat(9);
    run(&format!(
        "
        zoo raft
        fire Election S1
        run 500ms
        put x=1 expect ok
        run 200ms
        crash S3
        {puts}
        "
    ))
}

#[test]
fn figure_on_a_screen_marks_where_long_logs_are_cut_off() {
    let drawing = draw_medium(Figure::Logs, &long_logs());

    let labels = all_texts(&drawing);
    assert!(labels.contains(&"◂ 5 more"), "{labels:?}");
    assert!(labels.contains(&"◂ ends at 2"), "{labels:?}");
}

#[test]
fn figure_in_a_file_has_all_entries_of_long_logs() {
    let options = FigureOptions {
        mode: DisplayMode::File,
        ..FigureOptions::new(375.0, 280.0)
    };

    let drawing = draw(Figure::Logs, &long_logs(), &options);

    assert_eq!(texts(&drawing, "f-term1").len(), 11 + 11 + 2);
}

#[test]
fn the_log_of_a_users_store_is_drawn() {
    let file = include_str!("../../../../kvs-lesson/templates/followers.rs");
    let store = kvs_interpreter::load("followers.rs", file).unwrap();
    let steps = "
        put x=1 expect ok
        run 500ms
    ";
    let player = played(&Schedule::parse_for(steps, &store.config()).unwrap());

    let description = draw_medium(Figure::Logs, &player).description;

    assert!(
        description.contains("S2, follower, term 1; 1: put x=1, committed"),
        "{description}"
    );
}
