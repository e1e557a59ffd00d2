//! Plays small scenes as a reader does, frame by frame. A scene is a schedule with captions, questions and tasks, which
//! the book embeds.

mod back;
mod controls;
mod figures;
mod front_page;
mod review;
mod seeks;
mod solved;
mod stories;
mod tasks;
mod words;

use kvs_lesson::author::{Review, SimulatedReader};
use kvs_lesson::playthrough::SceneAction;
use kvs_process::process::NodeId;
use kvs_sim::{Input, Links};
use kvs_web::model::start::Start;

fn open(text: &str) -> SimulatedReader {
    let start = Start::parse([("schedule", text)], crate::library()).unwrap();
    SimulatedReader::new(start.scene.unwrap()).unwrap()
}

/// Reviews a scene as the build of a book does, and returns the first mistake.
fn check_scene(text: &str) -> Result<(), String> {
    Review::new(text, crate::library())
        .and_then(|review| review.play())
        .map_err(|mistake| mistake.to_string())
}

const R1: NodeId = NodeId(0);
const R2: NodeId = NodeId(1);
const R3: NodeId = NodeId(2);

/// The time in which the rounds of a fault and of a request play.
const ROUNDS_MS: u32 = 15_000;

// The buttons of `QUORUMS`.
const PUT: SceneAction = SceneAction::Press(0);
const GET: SceneAction = SceneAction::Press(1);

/// A task that is won by cutting off R3, writing, and reading from R3. That works only with a read quorum of 1.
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

fn cut_off_r3(reader: &mut SimulatedReader) {
    let partition = Links::Between(vec![vec![R1, R2], vec![R3]]);
    reader.act(Input::Cut(partition)).unwrap();
}

fn win_quorum_task() -> SimulatedReader {
    let mut reader = open(QUORUMS);
    cut_off_r3(&mut reader);
    for press in [PUT, GET] {
        reader.perform(press).unwrap();
        reader.wait(ROUNDS_MS).unwrap();
    }
    assert!(reader.has_won());
    reader
}
