//! The plain names of the page, in schedules and links.

use kvs_lesson::share;
use kvs_process::time::Time;
use kvs_sim::schedule::{Schedule, Statement};

use crate::support::parse_schedule;

const TEXT: &str = "zoo raft\nnames C1=Ann\nsay \"C1 crashes S2, and C2 writes.\"\ncrash S2\nC2: put x=1 -> S3";

fn on_page() -> Schedule {
    Schedule::parse_for(
        TEXT,
        &crate::library().catalog().get("raft").with_plain_names().config(),
    )
    .expect("a schedule")
}

#[test]
fn texts_name_the_nodes_as_the_page_shows_them() {
    assert_eq!(
        on_page().lines[0].statement,
        Statement::Say("Ann crashes Tokyo, and Bob writes.".into())
    );
}

#[test]
fn a_schedule_from_the_page_runs_elsewhere_and_has_the_same_link() {
    let recording = on_page().run(&mut ()).recording;
    let text = Schedule::from_recording(&recording).to_string();
    assert!(text.contains("crash Tokyo"), "{text}");
    assert!(text.contains("Bob: put x=1 -> Lima"), "{text}");

    let elsewhere = parse_schedule(&text).expect("a schedule").run(&mut ()).recording;
    assert_eq!(
        share::encode(&elsewhere, Time::ZERO),
        share::encode(&recording, Time::ZERO)
    );
}
