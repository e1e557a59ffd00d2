//! Links that share a reader's answer: the code in the hole (the gap that the reader fills in), and a patch with any
//! changes to the rest of the file.

use kvs_lesson::share::Unreadable;
use kvs_lesson::workbench::{Answer, AnswerLink, Draft, InvalidAnswerLink};

use super::Page;
use crate::scenes::parse_scene;

const SCENE: &str = "raft/two_votes";
const CHAPTER_URL: &str = "raft.html#votes";

/// Returns the book's answer, first as it is and then with a new field outside of the hole.
fn drafts(page: &Page) -> [Draft; 2] {
    let exercise = page.bench.exercise();
    let plain = exercise.with_suggestion(&exercise.hole.suggestions[exercise.solution]);
    let before = plain.before.replacen("role: Role,", "role: Role,\n    my_vote: Option<NodeId>,", 1);
    assert_ne!(before, plain.before);
    [plain.clone(), Draft { before, ..plain }]
}

fn link_to(page: &Page, draft: &Draft, base_url: &str) -> String {
    AnswerLink { answer: page.bench.exercise().answer(draft), attack: Vec::new() }.to_url(base_url, &page.scene)
}

#[test]
fn link_restores_the_readers_draft() {
    let page = Page::open(SCENE);
    for draft in drafts(&page) {
        let link = link_to(&page, &draft, CHAPTER_URL);

        let opened = AnswerLink::from_url(&link, &page.scene).unwrap().unwrap();

        assert_eq!(page.bench.exercise().with_answer(&opened.answer), draft);
    }
}

#[test]
fn link_is_short_because_it_carries_only_the_changes() {
    let page = Page::open(SCENE);

    let [plain, patched] = drafts(&page).map(|draft| link_to(&page, &draft, CHAPTER_URL));

    assert!(plain.len() < 200, "{plain}");
    assert!(patched.len() < 450, "{patched}");
}

#[test]
fn link_replaces_the_answer_in_its_base_url() {
    let page = Page::open(SCENE);
    for draft in drafts(&page) {
        let link = link_to(&page, &draft, CHAPTER_URL);

        assert_eq!(link_to(&page, &draft, &link), link);
    }
}

#[test]
fn truncated_link_is_invalid() {
    let page = Page::open(SCENE);
    for draft in drafts(&page) {
        let link = link_to(&page, &draft, CHAPTER_URL);
        let truncated = &link[..link.len() - 4];

        assert_eq!(
            AnswerLink::from_url(truncated, &page.scene),
            Err(InvalidAnswerLink(Unreadable::Damaged)),
            "{truncated}"
        );
    }
}

#[test]
fn scene_ignores_a_link_to_another_scene() {
    let page = Page::open(SCENE);
    let other_scene = Page::open("raft/long_log").scene;
    for draft in drafts(&page) {
        let link = link_to(&page, &draft, CHAPTER_URL);

        assert_eq!(AnswerLink::from_url(&link, &other_scene), Ok(None), "{link}");
    }
}

#[test]
fn titles_that_differ_only_in_other_scripts_or_in_signs_name_different_scenes() {
    let text = Page::open(SCENE).scene.text.clone().unwrap();
    let titled = |title: &str| parse_scene(&text.replace("A friendly voter", title));
    let answer = AnswerLink { answer: Answer::default(), attack: Vec::new() };
    let pairs = [["Raft: старые запросы", "Raft: кто ждёт"], ["If a < b", "If a > b"], ["投票", "日志"]];
    for [one, other] in pairs {
        let link = answer.to_url(CHAPTER_URL, &titled(one));

        assert_eq!(AnswerLink::from_url(&format!("{link})."), &titled(one)), Ok(Some(answer.clone())));
        assert_eq!(AnswerLink::from_url(&link, &titled(other)), Ok(None));
    }
}

#[test]
fn patch_that_no_longer_fits_the_file_is_kept_as_a_comment() {
    let page = Page::open(SCENE);
    let exercise = page.bench.exercise();
    let [_, patched] = drafts(&page);
    let mut outdated = exercise.answer(&patched);
    outdated.patch = outdated.patch.replace("role: Role", "job: Job");

    let Draft { before, code, .. } = exercise.with_answer(&outdated);

    assert_eq!(before, exercise.start.before);
    assert!(code.starts_with(&outdated.code), "{code}");
    assert!(code.contains("// +    my_vote: Option<NodeId>,"), "{code}");
}

#[test]
fn malformed_patch_does_not_lose_the_code_of_the_hole() {
    let page = Page::open(SCENE);
    let exercise = page.bench.exercise();
    let [plain, _] = drafts(&page);

    for (flaw, hunk) in [
        ("no lines", "@@ -0,0 +0,0 @@\n"),
        ("huge line numbers", "@@ -4294967295,0 +4294967295 @@\n+a\n"),
        ("a lone backslash", "@@ -1 +1 @@\n\\\n"),
        ("a letter for a number", "@@ -1,9 +é @@"),
    ] {
        let answer = Answer { patch: format!("--- a\n+++ b\n{hunk}"), ..exercise.answer(&plain) };

        let code = exercise.with_answer(&answer).code;

        assert!(code.starts_with(&answer.code), "a patch with {flaw}: {code}");
    }
}
