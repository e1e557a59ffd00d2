//! The page gives nodes plain names: S2 is Tokyo, S3 is Lima, and C2 is Bob. Schedules work with both kinds of name.

use kvs_lesson::share;
use kvs_process::time::Time;
use kvs_sim::schedule::{Schedule, Statement};

use crate::support::parse_schedule;

const TEXT: &str = r#"zoo raft
    names C1=Ann
    say "C1 crashes S2, and C2 writes."
    crash S2
    C2: put x=1 -> S3"#;

fn parse_with_plain_names() -> Schedule {
    let config = crate::library().catalog().get("raft").with_plain_names().config();
    Schedule::parse_for(TEXT, &config).unwrap()
}

#[test]
fn a_caption_gets_the_plain_names() {
    let schedule = parse_with_plain_names();

    let caption = &schedule.lines.first().unwrap().statement;
    assert_eq!(*caption, Statement::Say("Ann crashes Tokyo, and Bob writes.".into()));
}

#[test]
fn an_exported_schedule_uses_the_plain_names() {
    let recording = parse_with_plain_names().run(&mut ()).recording;

    let exported = Schedule::from_recording(&recording).to_string();

    assert!(exported.contains("crash Tokyo"), "{exported}");
    assert!(exported.contains("Bob: put x=1 -> Lima"), "{exported}");
}

#[test]
fn an_exported_schedule_gives_the_same_run_outside_the_page() {
    let recording = parse_with_plain_names().run(&mut ()).recording;
    let exported = Schedule::from_recording(&recording).to_string();

    let replayed = parse_schedule(&exported).unwrap().run(&mut ()).recording;

    assert_eq!(
        share::encode(&replayed, Time::ZERO),
        share::encode(&recording, Time::ZERO)
    );
}
