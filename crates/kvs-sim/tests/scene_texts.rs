//! Style rules for the texts of the book's scenes. A scene is a schedule with a title, captions and quiz questions.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

use kvs_sim::schedule::{QuizAnswer, Schedule, Statement};

use crate::helpers::parse;

/// Returns each scene by the path of its file.
fn scenes() -> BTreeMap<String, Schedule> {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../book/src/scenes");
    let files = fs::read_dir(folder)
        .expect("the folder of scenes")
        .map(|entry| entry.expect("a file").path());
    let mut scenes = BTreeMap::new();
    for path in files.filter(|path| path.extension().is_some_and(|ending| ending == "kvs")) {
        let text = fs::read_to_string(&path).expect("text");
        scenes.insert(path.display().to_string(), parse(&text));
    }
    assert!(scenes.len() >= 12, "too few scenes: {}", scenes.len());
    scenes
}

#[test]
fn every_scene_has_a_title_of_its_own() {
    let mut titles = BTreeSet::new();
    for (name, schedule) in scenes() {
        let title = schedule.header.title.unwrap_or_else(|| panic!("{name} has no title"));
        assert!(
            titles.insert(title.clone()),
            "{name}: another scene has the title {title:?}, too"
        );
    }
}

/// Returns each text that readers of a scene see.
fn texts_of(schedule: &Schedule) -> Vec<&str> {
    let mut texts: Vec<&str> = Vec::new();
    texts.extend(schedule.header.title.as_deref());
    texts.extend(schedule.header.rule.as_deref());
    for line in schedule.parts().flat_map(|part| &part.lines) {
        match &line.statement {
            Statement::Say(text) | Statement::Note { text, .. } => texts.push(text),
            Statement::Task(task) => {
                texts.push(&task.text);
                texts.extend(task.done.as_deref());
            }
            Statement::Ask { question, answers } => {
                texts.push(question);
                for answer in answers {
                    texts.push(&answer.text);
                    texts.push(&answer.why);
                }
            }
            _ => {}
        }
    }
    texts
}

struct SceneText {
    scene: String,
    text: String,
}

fn all_texts() -> Vec<SceneText> {
    let mut texts = Vec::new();
    for (scene, schedule) in scenes() {
        for text in texts_of(&schedule) {
            texts.push(SceneText {
                scene: scene.clone(),
                text: text.to_owned(),
            });
        }
    }
    texts
}

fn find_word<'a>(text: &'a str, wanted: &[&str]) -> Option<&'a str> {
    let mut words = text.split(|character: char| !character.is_alphanumeric());
    words.find(|word| wanted.contains(word))
}

#[test]
fn no_text_is_empty() {
    for SceneText { scene, text } in all_texts() {
        assert_ne!(text.trim(), "", "{scene}");
    }
}

#[test]
fn bold_markers_come_in_pairs() {
    for SceneText { scene, text } in all_texts() {
        assert_eq!(text.matches("**").count() % 2, 0, "{scene}: {text:?}");
    }
}

#[test]
fn sentences_are_short() {
    const WORDS_MAX: usize = 25;
    for SceneText { scene, text } in all_texts() {
        for sentence in text.split_inclusive(['.', '?', '!']) {
            let words = sentence.split_whitespace().count();
            assert!(words <= WORDS_MAX, "{scene}: {words} words in {sentence:?}");
        }
    }
}

#[test]
fn texts_avoid_vague_pronouns() {
    const VAGUE: [&str; 4] = ["whoever", "somebody", "nobody", "anybody"];
    for SceneText { scene, text } in all_texts() {
        assert_eq!(
            find_word(&text.to_lowercase(), &VAGUE),
            None,
            "{scene}: name who acts: {text:?}"
        );
    }
}

#[test]
fn texts_call_clients_by_their_names() {
    const IDS: [&str; 3] = ["C1", "C2", "C3"];
    for SceneText { scene, text } in all_texts() {
        assert_eq!(find_word(&text, &IDS), None, "{scene}: add `names C1=Alice`: {text:?}");
    }
}

const ANSWERS_PER_QUESTION: usize = 3;

struct Question {
    scene: String,
    answers: Vec<QuizAnswer>,
}

fn all_questions() -> Vec<Question> {
    let mut questions = Vec::new();
    for (scene, schedule) in scenes() {
        for line in schedule.parts().flat_map(|part| &part.lines) {
            if let Statement::Ask { answers, .. } = &line.statement {
                questions.push(Question {
                    scene: scene.clone(),
                    answers: answers.clone(),
                });
            }
        }
    }
    assert!(!questions.is_empty(), "no scene has a question");
    questions
}

#[test]
fn each_question_has_three_answers() {
    for Question { scene, answers } in all_questions() {
        assert_eq!(answers.len(), ANSWERS_PER_QUESTION, "{scene}");
    }
}

/// "Nothing" can mean no value or no reply.
#[test]
fn no_answer_is_the_word_nothing() {
    for Question { scene, answers } in all_questions() {
        for answer in answers {
            assert_ne!(answer.text, "Nothing", "{scene}: write \"No value\" or \"No reply\"");
        }
    }
}

fn is_right_answer_longest(question: &Question) -> bool {
    let length = |answer: &QuizAnswer| answer.text.chars().count();
    let right = question.answers.iter().find(|answer| answer.is_right).unwrap();
    let mut wrong = question.answers.iter().filter(|answer| !answer.is_right);
    wrong.all(|answer| length(answer) < length(right))
}

#[test]
fn right_answer_is_the_longest_in_at_most_a_third_of_the_questions() {
    let questions = all_questions();
    let total = questions.len();

    let longest = questions.into_iter().filter(is_right_answer_longest).count();

    assert!(longest * 3 <= total, "{longest} of {total}");
}

#[test]
fn each_position_has_at_least_a_quarter_of_the_right_answers() {
    let questions = all_questions();
    let total = questions.len();

    for position in 0..ANSWERS_PER_QUESTION {
        let right = questions
            .iter()
            .filter(|question| question.answers[position].is_right)
            .count();

        assert!(right * 4 >= total, "position {position}: {right} of {total}");
    }
}
