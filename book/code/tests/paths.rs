//! Scenes with the line `show path`. Their sentences are generated, so read a changed one against the store's code.

use kvs_lesson::author::SimulatedReader;
use kvs_lesson::playthrough::SceneAction;

use crate::scenes::{open, scenes_with};

fn scenes() -> impl Iterator<Item = (String, String)> {
    let mut scenes = scenes_with("show");
    scenes.sort();
    scenes.into_iter().filter(|(_, text)| text.contains("\nshow path\n"))
}

fn after_show_me(text: &str) -> SimulatedReader {
    let mut reader = open(text);
    reader.perform(SceneAction::ShowMe).unwrap();
    reader.watch_passages().unwrap();
    reader
}

#[test]
fn steps_and_conclusions() {
    let mut lines = Vec::new();
    for (name, text) in scenes() {
        let reader = after_show_me(&text);
        let followed = reader.player.followed().unwrap();
        assert_eq!(followed.caption(), followed.path.conclusion, "{name}: the solution ends too early");
        lines.push(name);
        for (number, step) in (1..).zip(&followed.path.steps) {
            lines.push(format!("  {number}. {}", step.sentence));
        }
        lines.push(format!("  {}", followed.path.conclusion));
        let (_, done) = reader.playthrough().text_below().done.unwrap();
        lines.push(format!("  Done: {done}"));
    }
    insta::assert_snapshot!(lines.join("\n"));
}

#[test]
fn stepping_to_the_conclusion_completes_the_task() {
    for (name, text) in scenes() {
        let mut reader = open(&text);
        reader.perform(SceneAction::Press(0)).unwrap();
        assert!(!reader.has_won(), "{name}");
        let steps = reader.player.followed().unwrap().path.steps.len();
        for position in 1..=steps {
            reader.show_step(position).unwrap();
        }
        assert!(reader.has_won(), "{name}");
    }
}
