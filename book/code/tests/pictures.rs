//! Pictures of the book's stores, which the tests of `kvs-draw` can't run.

use kvs_draw::figure::{Drawing, FigureOptions, draw};
use kvs_draw::markup::Element;
use kvs_draw::stage::{StageOptions, to_bare_svg};
use kvs_player::{Following, Player};
use kvs_process::store::Figure;
use kvs_sim::schedule::Schedule;

fn run(text: &str) -> Player {
    let outcome = Schedule::parse(text, crate::library().catalog()).unwrap().run(&mut ());
    assert_eq!(outcome.failure, None);
    let mut player = Player::at(outcome.recording, outcome.end);
    player.finish_seek();
    player
}

/// Returns the CSS class that colors a text, or the cell around it.
fn hue_of<'a>(drawing: &'a Drawing, words: &str) -> &'a str {
    let parts = drawing.root.children.iter().flat_map(|layer| &layer.children);
    let mut with_cells = parts.flat_map(|part| part.children.iter().chain([part]));
    let is_cell = |part: &Element| part.children.iter().any(|child| child.text == words);
    let text = with_cells.find(|part| part.text == words || is_cell(part)).expect(words);
    let (_, classes) = text.attributes.iter().find(|(name, _)| name == "class").unwrap();
    classes.split(' ').find(|class| class.starts_with("f-hue")).expect(classes)
}

#[test]
fn value_has_the_color_of_the_client_whose_write_succeeded() {
    let player = run("zoo one-server-cas
        names C1=Alice C2=Bob S1=Server
        Alice: put count=5  expect ok
        Alice: cas count=5 to 6  expect ok
        Bob: cas count=5 to 6  expect refused");

    let drawing = draw(Figure::Time, &player, &FigureOptions::new(780.0, 290.0));

    assert_eq!(hue_of(&drawing, "count=6"), hue_of(&drawing, "Alice"));
}

#[test]
fn screen_readers_get_all_siblings_of_a_server() {
    let player = run("zoo leaderless replicas=2
        names C1=Alice C2=Bob S1=Berlin S2=Tokyo
        Alice: put cart=milk -> Berlin  expect ok
        Bob: put cart=eggs -> Berlin  expect ok");

    let stage = to_bare_svg(&player, &StageOptions::default(), 1_000.0, 370.0);

    let label = stage.split('"').find(|text| text.starts_with("Berlin, ")).expect(&stage);
    assert!(label.contains("milk"), "{label}");
    assert!(label.contains("eggs"), "{label}");
}

#[test]
fn picture_of_a_request_does_not_count_a_proposers_message_to_itself_as_an_answer() {
    let mut player = run("zoo small-paxos
        crash S3
        links S1 | S2 latency-min=1ms latency-max=1ms
        put seat=Alice -> S1  expect ok");

    player.set_following(Following::Cards);

    let tallies = player.episode().unwrap().tallies.iter().filter_map(|(.., tally)| tally.as_ref());
    let counts: Vec<usize> = tallies.filter(|tally| tally.is_full()).map(|tally| tally.answered.len()).collect();
    assert_eq!(counts, [2, 2], "each phase needs two of three");
}

#[test]
fn outlines_follow_quorums_that_are_not_majorities() {
    let player = run("zoo small-quorums replicas=5 w=5 r=1 write-back-reads=off
        put pin=1111 -> S1  expect ok
        get pin -> S2  expect 1111");
    let options = StageOptions { shows_quorums: true, ..StageOptions::default() };

    let stage = to_bare_svg(&player, &options, 1_000.0, 370.0);

    assert!(stage.contains("write quorum: 5"), "{stage}");
    assert!(stage.contains("read quorum: 1"), "{stage}");
}
