//! A reader can go back one step, wherever she is in a scene.

use kvs_lesson::author::SimulatedReader;
use kvs_lesson::playthrough::{PassageState, SceneAction};

use super::{GET, PUT, QUORUMS, ROUNDS_MS, cut_off_r3, open, win_quorum_task};

const STORY: &str = r#"zoo replicated
say "One."
put x=1 expect ok
say "Two."
put x=2 expect ok
ask "Three?"
right "2": "Yes."
wrong "1": "No."
get x expect 2
fix replicas=2
say "Four."
put x=4 expect ok
"#;

/// Returns the state, the texts and the run that the reader sees.
fn screen(reader: &SimulatedReader) -> String {
    let playthrough = reader.playthrough();
    let player = &reader.player;
    let text = playthrough.text_above();
    let words = (text.caption, text.question);
    format!(
        "{:?} {words:?} {} {:?}",
        playthrough.state(),
        player.now(),
        player.past_inputs()
    )
}

/// Opens a scene twice. The second reader's player does only one step at once, and leaves the rest to later frames.
fn quick_and_slow(text: &str) -> [SimulatedReader; 2] {
    let mut readers = [open(text), open(text)];
    readers[1].player.set_work_limit(1);
    readers
}

#[test]
fn seek_across_frames_ends_where_an_immediate_one_does() {
    use SceneAction::{Again, Answer, Back, Next, Previous, ShowMe};
    let visits = [
        (STORY, vec![Next, Next, Next, Answer(0), Next, Previous, Previous, Back]),
        (QUORUMS, vec![ShowMe, Next, Previous, Again, ShowMe, Next, Back]),
    ];
    for (text, actions) in visits {
        let [mut quick, mut slow] = quick_and_slow(text);
        let mut long_seeks = 0;
        for action in actions {
            quick.perform(action.clone()).unwrap();
            slow.perform(action.clone()).unwrap();
            long_seeks += usize::from(slow.player.is_seeking());

            assert!(slow.watch(1_000, &mut |reader| !reader.player.is_seeking()).unwrap());

            assert_eq!(screen(&slow), screen(&quick), "after {action:?}");
            assert_eq!(slow.player.is_playing(), quick.player.is_playing(), "after {action:?}");
            assert_eq!(slow.playthrough().success(), quick.playthrough().success());
        }
        assert!(long_seeks >= 3, "only {long_seeks} seeks took a frame");
    }
}

#[test]
fn action_during_a_seek_happens_at_its_destination() {
    let setting = SceneAction::SetControl {
        control: 0,
        position: 1,
    };
    for action in [PUT, setting] {
        let mut readers = quick_and_slow(QUORUMS);
        for reader in &mut readers {
            reader.perform(SceneAction::Again).unwrap();
        }
        assert!(readers[1].player.is_seeking());

        for reader in &mut readers {
            reader.perform(action.clone()).unwrap();
        }
        assert!(readers[1].player.is_seeking(), "{action:?} has waited for the seek");
        readers[1]
            .watch(1_000, &mut |reader| !reader.player.is_seeking())
            .unwrap();

        assert_eq!(screen(&readers[1]), screen(&readers[0]), "after {action:?}");
    }
}

#[test]
fn each_step_back_returns_to_the_stop_before() {
    let mut reader = open(STORY);
    let mut stops = Vec::new();
    loop {
        reader.wait(60_000).unwrap();
        let action = match reader.playthrough().state() {
            PassageState::Asking => SceneAction::Answer(0),
            _ if reader.playthrough().has_next() => SceneAction::Next,
            _ => break,
        };
        // An answer is taken back with its question.
        if reader.playthrough().state() != PassageState::End {
            stops.push(screen(&reader));
        }
        reader.perform(action).unwrap();
    }
    assert_eq!(stops.len(), 2);

    while let Some(stop) = stops.pop() {
        assert!(reader.playthrough().has_previous());
        reader.perform(SceneAction::Previous).unwrap();
        assert_eq!(screen(&reader), stop);
    }
    assert!(!reader.playthrough().has_previous());
}

#[test]
fn a_step_back_takes_back_the_readers_last_action_and_her_success() {
    let mut reader = win_quorum_task();
    let actions = reader.player.past_inputs().len();

    reader.perform(SceneAction::Previous).unwrap();
    assert_eq!(reader.player.recording().inputs().len(), actions - 1);
    assert!(!reader.has_won());

    reader.perform(GET).unwrap();
    reader.wait(ROUNDS_MS).unwrap();
    assert!(reader.has_won());
}

#[test]
fn taking_back_all_actions_returns_to_the_task() {
    let mut reader = open(QUORUMS);
    let task = screen(&reader);
    cut_off_r3(&mut reader);
    reader.wait(1_000).unwrap();
    reader.perform(PUT).unwrap();

    reader.perform(SceneAction::Previous).unwrap();
    reader.perform(SceneAction::Previous).unwrap();

    assert_eq!(screen(&reader), task);
    assert!(!reader.playthrough().has_previous());
}

#[test]
fn a_step_back_from_the_authors_solution_returns_to_the_task() {
    let mut reader = open(QUORUMS);
    let task = screen(&reader);
    reader.perform(SceneAction::ShowMe).unwrap();
    reader.wait(60_000).unwrap();

    reader.perform(SceneAction::Previous).unwrap();

    assert_eq!(screen(&reader), task);
}
