//! Plays small scenes as a reader does, frame by frame.

mod controls;
mod stories;
mod tasks;

use kvs_lesson::author::{Review, SimulatedReader};
use kvs_web::model::start::Start;

fn open(text: &str) -> SimulatedReader {
    SimulatedReader::new(
        Start::parse([("schedule", text)], crate::library())
            .unwrap()
            .scene
            .unwrap(),
    )
    .unwrap()
}

fn check_scene(text: &str) -> Result<(), String> {
    Review::new(text, crate::library())
        .and_then(|review| review.play())
        .map_err(|mistake| mistake.to_string())
}

const QUORUMS: &str = r#"title "Quorums"
zoo abd read-quorum=1 read-writes-back=off
button C1: put x=2 -> R1
button C2: get x -> R3
setting read-quorum "R" 1 to 3
put x=1 -> R1 expect ok
run 200ms
task "Make C2 read the old value."
goal linearizable broken
done "They don't meet."
note R3 "C2 reads here"
isolate R3
C1: put x=2 -> R1 expect ok
heal
C2: get x -> R3 expect 1
expect linearizable broken
ask "Why?"
right "R is too small": "Yes."
wrong "Luck": "No."
"#;
