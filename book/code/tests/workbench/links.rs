//! Links that share an answer.

use kvs_lesson::workbench::{Answer, AnswerLink, Draft};

use super::Page;

/// Also changes a draft of Raft outside of its hole.
fn with_new_field(draft: Draft) -> Draft {
    let before = draft.before.replacen("role: Role,", "role: Role,\n    my_vote: Option<NodeId>,", 1);
    assert_ne!(before, draft.before);
    Draft { before, ..draft }
}

#[test]
fn a_link_carries_only_the_changes() {
    let Page { scene, bench, .. } = Page::open("raft/two_votes");
    let exercise = bench.exercise();
    let right = exercise.with_suggestion(&exercise.hole.suggestions[exercise.solution]);
    for (draft, max_length) in [(right.clone(), 200), (with_new_field(right), 450)] {
        let shared = AnswerLink { answer: exercise.answer(&draft), attack: Vec::new() };
        let link = shared.to_url("raft.html#votes", &scene);
        assert!(link.len() < max_length, "not shorter than {max_length}: {link}");
        assert_eq!(shared.to_url(&link, &scene), link, "a link replaces the answer in its base");

        let opened = AnswerLink::from_url(&link, &scene).unwrap().unwrap();
        assert_eq!(exercise.with_answer(&opened.answer), draft);
    }
}

#[test]
fn a_link_opens_only_whole_and_in_its_own_scene() {
    let Page { scene, bench, .. } = Page::open("raft/two_votes");
    let exercise = bench.exercise();
    let right = exercise.with_suggestion(&exercise.hole.suggestions[exercise.solution]);
    for draft in [right.clone(), with_new_field(right)] {
        let link = AnswerLink { answer: exercise.answer(&draft), attack: Vec::new() }.to_url("raft.html#votes", &scene);
        let truncated = &link[..link.len() - 4];

        AnswerLink::from_url(truncated, &scene).expect_err(truncated);
        assert_eq!(AnswerLink::from_url(&link, &Page::open("raft/long_log").scene), Ok(None));
    }
}

#[test]
fn changes_that_no_longer_fit_the_file_are_kept_as_a_comment() {
    let page = Page::open("raft/two_votes");
    let exercise = page.bench.exercise();
    let Answer { code, patch } =
        exercise.answer(&with_new_field(exercise.with_suggestion(&exercise.hole.suggestions[0])));

    let Draft { before, code: kept, .. } =
        exercise.with_answer(&Answer { code: code.clone(), patch: patch.replace("role: Role", "job: Job") });

    assert_eq!(before, exercise.start.before);
    assert!(kept.starts_with(&code), "{kept}");
    assert!(kept.contains("// +    my_vote: Option<NodeId>,"), "{kept}");
}

#[test]
fn a_malformed_patch_in_a_link_keeps_the_code_of_the_hole() {
    let page = Page::open("raft/two_votes");
    let exercise = page.bench.exercise();
    let code = exercise.answer(&exercise.with_suggestion(&exercise.hole.suggestions[0])).code;

    for lines in ["0,0 +0,0 @@\n", "4294967295,0 +4294967295 @@\n+a\n", "1 +1 @@\n\\\n", "1,9 +é @@"] {
        let answer = Answer { code: code.clone(), patch: format!("--- a\n+++ b\n@@ -{lines}") };
        let kept = exercise.with_answer(&answer).code;
        assert!(kept.starts_with(&code), "{lines}: {kept}");
    }
}
