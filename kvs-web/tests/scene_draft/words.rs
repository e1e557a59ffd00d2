//! Each word of an author is either on her page, or listed beside the scene.

use std::rc::Rc;

use kvs_lesson::author::SimulatedReader;
use kvs_lesson::playthrough::SceneAction;
use kvs_lesson::scene::Scene;
use kvs_lesson::scene_words::SceneWords;
use kvs_player::Command;
use kvs_sim::schedule::{CodeChoice, Schedule};
use kvs_web::model::scene_draft::{ACTIONS_MAX, DraftError, SceneDraft, preview};

use super::author::Author;
use super::edits::{reopened, written_story};
use crate::page::published_library;

fn own_captions(draft: &SceneDraft) -> Vec<&str> {
    let captions = draft.storyboard.steps.iter().map(|step| step.caption.as_str());
    captions.filter(|caption| caption.starts_with("My words")).collect()
}

fn put_many(author: &mut Author, count: usize) {
    for value in 0..count {
        author.play(&format!("Alice: put x={value}"));
    }
}

/// Returns an author who has made one write, and her draft of it, with words of her own.
fn first_write() -> (Author, SceneDraft) {
    let mut author = Author::open("local");
    author.play("Alice: put cart=tea");
    let mut draft = author.draft();
    draft.set_caption(draft.first_step, "My words for the tea.".into());
    (author, draft)
}

#[test]
fn the_longest_scene_still_begins_with_the_first_caption() {
    let (mut author, written) = first_write();

    put_many(&mut author, ACTIONS_MAX - 1);

    let draft = reopened(&author, &written);
    assert_eq!(
        draft.storyboard.steps[draft.first_step].caption,
        "My words for the tea."
    );
    assert_eq!(draft.unused_words(), [""; 0]);
    assert_eq!(preview(&draft.text(), published_library()).err(), None);
}

#[test]
fn a_run_with_one_more_action_is_refused() {
    let (mut author, written) = first_write();

    put_many(&mut author, ACTIONS_MAX);

    let draft = SceneDraft::with_edits(&author.run, written.edits().clone());
    assert_eq!(draft.err(), Some(DraftError::TooManyActions(101)));
}

#[test]
fn captions_of_rounds_stay_in_a_long_run_of_paxos() {
    let mut author = Author::open("linearizable");
    author.play("Alice: put cart=tea");
    let mut written = author.draft();
    for index in written.first_step..written.storyboard.steps.len() {
        written.set_caption(index, format!("My words for step {index}."));
    }

    put_many(&mut author, 32);

    let draft = reopened(&author, &written);
    assert!(
        own_captions(&written).len() > 3,
        "the story has no steps for its rounds"
    );
    for caption in own_captions(&written) {
        assert!(draft.text().contains(caption), "{caption}\n{}", draft.text());
    }
}

#[test]
fn a_caption_stays_when_another_request_of_the_same_instant_joins_its_step() {
    let mut author = Author::open("replicated");
    author.start("Alice: put cart=tea");
    let mut written = author.draft();
    written.set_caption(written.first_step, "My words.".into());

    author.start("Bob: put cart=jam");

    let text = reopened(&author, &written).text();
    assert!(text.contains("say \"My words.\"\nAlice: put cart=tea"), "{text}");
}

#[test]
fn a_caption_before_the_first_step_is_listed() {
    let (_, mut draft) = written_story();
    let skipped = draft.storyboard.steps[draft.first_step].caption.clone();

    draft.start_at(draft.first_step + 1);

    assert_eq!(draft.unused_words(), [skipped]);
}

#[test]
fn a_new_story_has_no_words_of_the_last_and_they_return_with_that() {
    let (mut author, written) = written_story();
    let old_run = Box::new(author.run.player.recording().clone());
    let end = author.run.player.now();

    author.apply(Command::Restart);
    author.play("Alice: put cart=tea");
    let mut draft = reopened(&author, &written);

    assert_eq!(draft.header.title, None);
    assert_ne!(draft.introduction, "Once upon a time.");
    assert_eq!(draft.unused_words()[..2], ["Tea for two", "Once upon a time."]);

    draft.set_title("Another story".into());
    author.apply(Command::Load(old_run, end));

    let draft = reopened(&author, &draft);
    assert_eq!(draft.text(), written.text());
    assert_eq!(draft.unused_words(), ["Another story"]);
}

#[test]
fn two_stories_that_begin_with_the_same_action_have_titles_of_their_own() {
    let mut author = Author::open("local");
    author.apply(Command::Restart);
    author.play("run 1s; Alice: put cart=tea");
    let mut written = author.draft();
    written.set_title("Tea".into());

    author.apply(Command::Restart);
    author.play("run 2s; Alice: put cart=tea");

    assert_eq!(reopened(&author, &written).header.title, None);
}

#[test]
fn the_fingerprint_changes_with_an_action_an_edit_or_the_store_but_not_with_time() {
    let (mut author, mut draft) = first_write();
    let mut seen = vec![draft.edits().fingerprint(&author.run)];
    author.play("run 1s");
    assert_eq!(draft.edits().fingerprint(&author.run), seen[0]);

    author.play("Alice: get cart");
    seen.push(draft.edits().fingerprint(&author.run));
    draft.set_title("Tea".into());
    seen.push(draft.edits().fingerprint(&author.run));
    seen.push(draft.edits().fingerprint(&Author::open("raft").run));

    assert!(seen.windows(2).all(|pair| pair[0] != pair[1]), "{seen:?}");
}

fn reader_of(text: &str) -> SimulatedReader {
    let schedule = Schedule::parse(text, published_library().catalog()).unwrap();
    SimulatedReader::new(Rc::new(Scene::new(&schedule, published_library()).unwrap())).unwrap()
}

fn words(reader: &SimulatedReader) -> SceneWords {
    SceneWords::of_story(reader.playthrough(), &reader.player)
}

#[test]
fn a_reader_sees_each_whole_caption_in_every_mode() {
    let modes: [fn(&mut SceneDraft); 4] = [
        |_| {},
        SceneDraft::toggle_path,
        |draft| draft.choose_code(Some(CodeChoice::CurrentStep)),
        |draft| draft.choose_figure(draft.figures.first().copied(), true),
    ];
    for choose_mode in modes {
        let (_, mut draft) = written_story();
        choose_mode(&mut draft);
        let steps = draft.first_step..draft.storyboard.steps.len();
        for index in steps.clone() {
            draft.set_caption(index, format!("Step {index} begins. It ends here."));
        }
        let mut reader = reader_of(&draft.text());

        for index in steps {
            reader.perform(SceneAction::Next).unwrap();
            let at_start = words(&reader);
            reader.watch_passages().unwrap();

            for shown in [at_start, words(&reader)] {
                assert_eq!(shown.headline, format!("Step {index} begins."), "{}", draft.text());
                assert_eq!(shown.reason, "It ends here.");
            }
        }
    }
}

#[test]
fn a_question_between_two_rounds_stands_above_the_caption_of_the_round() {
    let mut reader = reader_of(
        r#"zoo local
        show path
        say "Alice asks."
        C1: get x
        await Request
        ask "What does she get?"
        right "Nothing": "No one has written."
        wrong "1": "No one has written that."
        run 1s
        expect C1 none"#,
    );
    assert!(words(&reader).note.contains("sends a read"), "{:?}", words(&reader));

    reader.watch_passages().unwrap();

    assert_eq!(words(&reader).headline, "What does she get?");
}

#[test]
fn each_caption_of_gossip_that_a_wall_stops_says_so() {
    let mut author = Author::open("replicated");
    author.play("Alice: put cart=jam; Alice: put cart=rice; Alice: put cart=tea");

    let steps = author.draft().storyboard.steps;

    let is_stopped = |caption: &&str| caption.contains("gossips") && caption.contains("Tokyo");
    let stopped: Vec<&str> = steps
        .iter()
        .map(|step| step.caption.as_str())
        .filter(is_stopped)
        .collect();
    assert!(stopped.len() > 1, "no gossip is stopped twice: {steps:?}");
    assert!(stopped.iter().all(|caption| caption.contains("wall")), "{stopped:#?}");
}

#[test]
fn a_word_that_looks_like_the_id_of_a_node_stays_in_a_caption_and_in_the_title() {
    let (_, mut draft) = written_story();

    draft.set_introduction("Seat C1 is next to `S2`.".into());
    draft.set_title("Vitamin C2".into());

    let picture = preview(&draft.text(), published_library()).unwrap();
    assert!(picture.contains("<title>Vitamin C2</title>"), "{}", draft.text());
    assert!(picture.contains("C1") && picture.contains("S2"), "{}", draft.text());
}
