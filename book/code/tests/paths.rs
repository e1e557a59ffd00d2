//! A scene with the line `show path` plays a request round by round, up to a conclusion. The folder `paths`
//! has one for each kind of store in the book.
//!
//! Its sentences are generated, so read a changed one against the store's code.

use kvs_lesson::author::SimulatedReader;
use kvs_lesson::playthrough::SceneAction;

use crate::scenes::{fixtures, open};

/// Lets a reader watch the author's solution.
fn after_show_me(text: &str) -> SimulatedReader {
    let mut reader = open(text);
    reader.perform(SceneAction::ShowMe).unwrap();
    reader.watch_passages().unwrap();
    reader
}

#[test]
fn each_path_is_narrated_in_the_reviewed_sentences() {
    let mut lines = Vec::new();
    for (name, text) in fixtures("paths") {
        let reader = after_show_me(&text);
        let followed = reader.player.followed().unwrap();
        assert!(followed.round().is_none(), "{name}: the solution ends too early");

        lines.push(name);
        for (number, round) in (1..).zip(&followed.episode.rounds) {
            lines.push(format!("  {number}. {} | {}", round.caption.headline, round.caption.reason));
        }
        lines.push(format!("  {}", reader.player.narration().unwrap()));
        let (_, done) = reader.playthrough().text_below().done.unwrap();
        lines.push(format!("  Done: {done}"));
    }

    insta::assert_snapshot!("steps_and_conclusions", lines.join("\n"));
}

#[test]
fn stepping_to_the_conclusion_completes_the_task() {
    for (name, text) in fixtures("paths") {
        let mut reader = open(&text);
        let request_button = 0;
        reader.perform(SceneAction::Press(request_button)).unwrap();
        assert!(!reader.has_won(), "{name}: sending the request is enough");

        let steps = reader.player.followed().unwrap().episode.rounds.len();
        for position in 1..=steps {
            reader.show_step(position).unwrap();
        }

        assert!(reader.has_won(), "{name}: the task is still open after {steps} steps");
    }
}
