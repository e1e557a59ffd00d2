//! The titles, captions and questions that readers of scenes see.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use kvs_sim::schedule::{QuizAnswer, Schedule, Statement};

use crate::helpers::parse;

fn scenes() -> Vec<(String, String)> {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../book/src/scenes");
    let files = fs::read_dir(folder)
        .expect("the folder of scenes")
        .map(|entry| entry.expect("a file").path());
    let mut scenes: Vec<_> = files
        .filter(|path| path.extension().is_some_and(|ending| ending == "kvs"))
        .map(|path| (path.display().to_string(), fs::read_to_string(&path).expect("text")))
        .collect();
    scenes.sort();
    assert!(scenes.len() >= 12, "too few scenes: {}", scenes.len());
    scenes
}

#[test]
fn every_scene_has_a_title_of_its_own() {
    let mut titles = BTreeSet::new();
    for (name, text) in scenes() {
        let schedule = parse(&text);
        let title = schedule.header.title.unwrap_or_else(|| panic!("{name} has no title"));
        assert!(
            titles.insert(title.clone()),
            "{name}: another scene has the title {title:?}, too"
        );
    }
}

/// Returns each text that readers of a scene see, with the keyword of its line.
fn texts(schedule: &Schedule) -> Vec<(&'static str, &str)> {
    let front = &schedule.header;
    let head = [("title", &front.title), ("rule", &front.rule)];
    let mut texts: Vec<_> = head
        .into_iter()
        .filter_map(|(word, text)| Some((word, text.as_deref()?)))
        .collect();
    let mut answers: Vec<&QuizAnswer> = Vec::new();
    for line in schedule.parts().flat_map(|half| &half.lines) {
        match &line.statement {
            Statement::Say(text) => texts.push(("say", text)),
            Statement::Note { text, .. } => texts.push(("note", text)),
            Statement::Task(task) => {
                texts.push(("task", &task.text));
                texts.extend(task.done.as_deref().map(|done| ("done", done)));
            }
            Statement::Ask { question, answers: own } => {
                texts.push(("ask", question));
                answers.extend(own);
            }
            _ => {}
        }
    }
    texts.extend(
        answers
            .into_iter()
            .flat_map(|answer| [("answer", &*answer.text), ("why", &answer.why)]),
    );
    texts
}

#[test]
fn texts_are_well_formed() {
    for (name, text) in scenes() {
        let schedule = parse(&text);
        for (part, text) in texts(&schedule) {
            assert!(!text.trim().is_empty(), "{name}: an empty `{part}`");
            assert_eq!(
                text.matches("**").count() % 2,
                0,
                "{name}: a bold term has no closing `**`: {text:?}"
            );
        }
    }
}

/// Texts are in plain English: sentences are short and name who acts.
#[test]
fn sentences_are_short_and_name_who_acts() {
    const WORDS_MAX: usize = 25;
    const NO_ONE: [&str; 4] = ["whoever", "somebody", "nobody", "anybody"];
    for (name, text) in scenes() {
        for (_, text) in texts(&parse(&text)) {
            let small = text.to_lowercase();
            let mut words = small.split(|character: char| !character.is_alphanumeric());
            assert!(
                !words.any(|word| NO_ONE.contains(&word)),
                "{name}: name who acts: {text:?}"
            );
            for sentence in text.split_inclusive(['.', '?', '!']) {
                let words = sentence.split_whitespace().count();
                assert!(words <= WORDS_MAX, "{name}: {words} words in a sentence: {sentence:?}");
            }
        }
    }
}

#[test]
fn scenes_call_their_clients_by_names() {
    for (name, text) in scenes() {
        let schedule = parse(&text);
        for (_, text) in texts(&schedule) {
            let mut words = text.split(|character: char| !character.is_alphanumeric());
            assert!(
                !words.any(|word| ["C1", "C2", "C3"].contains(&word)),
                "{name}: add `names C1=Alice`: {text:?}"
            );
        }
    }
}

/// "Nothing" can mean no value or no reply.
#[test]
fn no_answer_is_the_word_nothing() {
    for (name, text) in scenes() {
        for (part, text) in texts(&parse(&text)) {
            assert_ne!(
                (part, text),
                ("answer", "Nothing"),
                "{name}: write \"No value\" or \"No reply\""
            );
        }
    }
}

/// The longest answer, or the one in a fixed position, must not be the right one most of the time.
#[test]
fn right_answers_do_not_stand_out() {
    let mut longest = 0;
    let mut places = [0; 3];
    let mut all = 0;
    for (name, text) in scenes() {
        let schedule = parse(&text);
        let asked = schedule
            .parts()
            .flat_map(|half| &half.lines)
            .filter_map(|line| match &line.statement {
                Statement::Ask { answers, .. } => Some(answers),
                _ => None,
            });
        for answers in asked {
            assert_eq!(answers.len(), 3, "{name}: a question needs three answers");
            let length = |answer: &QuizAnswer| answer.text.chars().count();
            let right = answers.iter().position(|answer| answer.is_right).expect("one is right");
            let others = answers.iter().filter(|answer| !answer.is_right).map(length).max();
            longest += usize::from(Some(length(&answers[right])) > others);
            places[right] += 1;
            all += 1;
        }
    }

    assert!(
        longest * 3 <= all,
        "the right answer is the longest of {longest} in {all} questions"
    );
    assert!(
        places.iter().all(|place| place * 4 >= all),
        "the right answer is at positions {places:?} in {all} questions"
    );
}
