//! The words for a puzzle that is won blame the server that its picture blames.

use kvs_lesson::puzzle::{Attempt, Puzzle, Turn};
use kvs_process::random::{Stream, StreamPurpose};
use kvs_process::store::Names;
use kvs_search::moves::{MoveInput, Play};
use kvs_sim::Fate;

use crate::effort::effort;
use crate::endings::{open, take_detour, win_by_hints};
use crate::runs::parse_schedule;
use crate::scenes::{is_whole_book, line_after, scenes_with, text_of};
use crate::sweep::sweep;

fn blamed_server(attempt: &Attempt) -> Option<String> {
    let names = Names::new(attempt.play().runner().config());
    Some(names.name(attempt.culprit()?.node).into())
}

fn delivery(play: &Play, kind: &str, from: &str, to: &str) -> MoveInput {
    let names = Names::new(play.runner().config());
    let mut waiting = play.waiting().map(|(.., info)| &info.name);
    let name = waiting.rfind(|name| name.kind == kind && names.name(name.from) == from && names.name(name.to) == to);
    MoveInput::Message(Fate::Deliver, name.unwrap_or_else(|| panic!("no {kind} from {from} to {to}")).clone())
}

#[test]
fn a_seat_that_is_sold_twice_through_tokyo_does_not_blame_lima() {
    let mut attempt = open(&text_of("paxos/promise"));

    for (kind, from, to) in [
        ("Accept", "Berlin", "Tokyo"),
        ("Accept", "Tokyo", "Berlin"),
        ("Accepted", "Berlin", "Tokyo"),
        ("Accepted", "Tokyo", "Berlin"),
    ] {
        attempt.take(Turn::Move(delivery(attempt.play(), kind, from, to)));
    }

    let result = attempt.result().expect("a win");
    assert_eq!(blamed_server(&attempt).as_deref(), Some("Tokyo"));
    assert_eq!(result.text, "Alice and Bob both have the seat.");
    assert!(result.is_partial);
}

#[test]
fn no_win_blames_the_authors_culprit_for_the_mistake_of_another_server() {
    let mut random = Stream::new(2, StreamPurpose::Workload);
    let mut other_culprits = 0;

    sweep(scenes_with("puzzle"), |_, text| {
        let authors = Attempt::solved(Puzzle::new(&parse_schedule(&text)).unwrap().unwrap().into());
        assert!(line_after(&text, "done ").unwrap().contains(&authors.result().unwrap().text));
        let Some(authors_culprit) = blamed_server(&authors) else { return };

        for _ in 0..effort(1, 10) {
            let mut attempt = open(&text);
            take_detour(&mut attempt, &mut random);
            win_by_hints(&mut attempt);

            if blamed_server(&attempt).as_ref() != Some(&authors_culprit) {
                other_culprits += 1;
                let result = &attempt.result().unwrap().text;
                assert!(!result.contains(&authors_culprit), "{result}");
            }
        }
    });

    assert!(other_culprits > 0 || !is_whole_book(), "each win has the author's culprit");
}
