//! An author's title and captions survive more play, a rewind and a reload.

use kvs_lesson::share::{decode_data, encode_data};
use kvs_player::Command;
use kvs_process::store::Figure;
use kvs_sim::schedule::FigurePlace;
use kvs_web::model::compare::Side;
use kvs_web::model::scene_draft::{CardList, SceneDraft, preview};

use super::author::Author;
use crate::changed_links::open;

/// Plays a short story, and rewrites all its words.
pub(super) fn written_story() -> (Author, SceneDraft) {
    let mut author = Author::open("raft");
    author.play("Alice: put cart=tea; Bob: get cart");
    let mut draft = author.draft();
    draft.set_title("Tea for two".into());
    draft.set_introduction("Once upon a time.".into());
    for index in draft.first_step..draft.storyboard.steps.len() {
        draft.set_caption(index, format!("My words for step {index}."));
    }
    (author, draft)
}

pub(super) fn reopened(author: &Author, earlier: &SceneDraft) -> SceneDraft {
    SceneDraft::with_edits(&author.run, earlier.edits().clone()).unwrap()
}

/// Returns each caption with the keyword or the request that its step begins with.
fn captions(draft: &SceneDraft) -> Vec<(String, String)> {
    let names = draft.storyboard.names();
    let describe = |step: &kvs_sim::schedule::storyboard::StoryboardStep| {
        let action = (!step.inputs.is_empty()).then(|| step.statements[0].text(&names));
        let action = action.unwrap_or_default().split(' ').take(3).collect();
        (action, step.caption.clone())
    };
    draft.storyboard.steps[draft.first_step..]
        .iter()
        .map(describe)
        .collect()
}

#[test]
fn captions_stay_at_their_steps_when_the_run_gets_too_long_to_tell_round_by_round() {
    let (mut author, written) = written_story();
    assert!(captions(&written).len() > 4, "the story has no steps for its rounds");

    author.play("Bob: put cart=rice; crash Tokyo; Alice: get cart; Alice: put cart=jam");
    let draft = reopened(&author, &written);

    assert_eq!(captions(&draft)[..captions(&written).len()], captions(&written));
    assert_eq!(draft.header.title.as_deref(), Some("Tea for two"));
    assert_eq!(draft.introduction, "Once upon a time.");
}

#[test]
fn captions_of_the_opening_stay_in_the_scene_when_the_author_plays_on() {
    let mut author = Author::open("replicated");
    let mut written = author.draft();
    written.set_caption(written.first_step, "My words about the opening.".into());

    author.play("Alice: get cart");
    let draft = reopened(&author, &written);

    assert!(draft.text().contains("My words about the opening."), "{}", draft.text());
}

#[test]
fn captions_return_after_a_rewind_even_if_the_author_edits_in_between() {
    let (mut author, written) = written_story();
    let end = author.run.player.now();
    let (last_action, _) = *author.run.player.recording().inputs().last().unwrap();

    author.apply(Command::Pause);
    author.apply(Command::Seek(last_action.time));
    author.apply(Command::StepsBack(50));
    let mut rewound = reopened(&author, &written);
    rewound.set_title("Tea for three".into());
    let (_, last_caption) = captions(&written).pop().unwrap();
    assert!(rewound.unused_words().contains(&last_caption.as_str()));

    author.apply(Command::Seek(end));

    assert_eq!(captions(&reopened(&author, &rewound)), captions(&written));
}

#[test]
fn a_caption_never_moves_to_another_action() {
    let (_, written) = written_story();
    let mut author = Author::open("raft");
    author.play("Alice: put cart=jam; Bob: get cart");

    let draft = reopened(&author, &written);

    assert!(!draft.text().contains("My words"), "{}", draft.text());
    assert_eq!(draft.unused_words(), written.edits().texts());
}

#[test]
fn a_reload_restores_the_scene() {
    let (author, mut written) = written_story();
    written.toggle_path();
    written.start_at(written.first_step + 1);

    let runs = open(&author.run.link());
    let edits = decode_data(&encode_data(written.edits())).unwrap();

    let draft = SceneDraft::with_edits(runs.side(Side::First), edits).unwrap();
    assert_eq!(draft.text(), written.text());
}

#[test]
fn the_lists_about_the_cards_become_lines_of_the_scene() {
    let (_, mut draft) = written_story();

    let refused = [
        draft.set_cards(CardList::Order, "lima, Paris Berlin"),
        draft.set_cards(CardList::Fields, "term log color"),
        draft.set_cards(CardList::Keys, "cart"),
    ];

    assert_eq!(refused.concat(), ["Paris", "color"]);
    let text = draft.text();
    assert!(
        text.contains("arrange Lima Berlin\ncard term log\nshow keys cart\n"),
        "{text}"
    );
    preview(&text, crate::library()).unwrap();
}

#[test]
fn the_picture_in_front_is_named_only_if_there_are_two() {
    let (_, mut draft) = written_story();
    draft.shared_place = FigurePlace::Second;

    draft.choose_figure(Some(Figure::Time), false);
    assert!(draft.text().contains("figure time second\n"), "{}", draft.text());

    draft.choose_figure(Some(Figure::Time), true);
    assert!(draft.text().contains("figure time alone\n"), "{}", draft.text());
}
