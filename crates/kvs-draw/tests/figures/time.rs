//! The space-time diagram has a line for each node, a bar for each operation, and an arrow for each message.

use kvs_draw::figure::{Drawing, FigureOptions, draw, to_svg};
use kvs_player::{Command, Player};
use kvs_process::store::Figure;
use kvs_sim::schedule::CardChoices;

use super::{all_texts, coordinate, draw_medium, place_of, with_class};
use crate::drawing::{attribute, parts};
use crate::picture;
use crate::runs::{played, run, saved};
use crate::support::parse_schedule;

/// In this run, a late duplicate of `put x=1` overwrites `x=2`, so a get returns 1.
#[test]
fn only_the_stale_read_and_the_duplicate_that_caused_it_are_red() {
    let drawing = draw_medium(Figure::Time, &played(&saved("late_duplicate")));

    let mut red_bars = with_class(&drawing, "f-bad");
    red_bars.retain(|part| !attribute(part, "data-operation").is_empty());
    let titles: Vec<&str> = red_bars
        .iter()
        .map(|bar| bar.children.first().unwrap().text.as_str())
        .collect();
    assert_eq!(titles, ["get x → 1"]);

    let mut red_pills = with_class(&drawing, "token");
    red_pills.retain(|pill| attribute(pill, "class").contains("f-bad"));
    let words: Vec<&str> = red_pills.iter().map(|pill| pill.children[1].text.as_str()).collect();
    assert_eq!(words, ["misses Bob's write of “x=2”", "duplicate of put x=1"]);
}

#[test]
fn a_request_that_is_held_and_released_is_one_arrow_and_no_retry() {
    let player = run("
        zoo local
        hold Request
        put x=1
        run 100ms
        release Request
        run 1s
        expect C1 ok
    ");

    let drawing = draw_medium(Figure::Time, &player);

    let arrows = parts(&drawing).filter(|part| !attribute(part, "data-id").is_empty());
    assert_eq!(arrows.count(), 2, "the request and its reply");
    let labels = all_texts(&drawing);
    assert!(!labels.iter().any(|text| text.contains("retry")), "{labels:?}");
}

/// Returns the y coordinate of the name on a node's line.
fn line_y(drawing: &Drawing, node: &str) -> f64 {
    coordinate(parts(drawing).find(|part| part.text == node).unwrap(), "y")
}

#[test]
fn held_message_is_a_plain_line_that_stops_short_of_its_receiver() {
    let player = run("
        zoo replicated retry-after=60s
        hold Request C1->R2
        C1: get x -> R2
        run 200ms
    ");

    let drawing = draw_medium(Figure::Time, &player);

    let held = *with_class(&drawing, "f-dashed")
        .first()
        .expect("a held message is dashed");
    let path = attribute(held, "d");
    assert_eq!(path.matches('L').count(), 1, "{path} is more than one segment");

    let end_y: f64 = path.rsplit(' ').next().unwrap().parse().unwrap();
    let margin = 15.0;
    let gap = line_y(&drawing, "R1") + margin..line_y(&drawing, "R2") - margin;
    assert!(gap.contains(&end_y), "{end_y} is outside {gap:?}");
}

#[test]
fn delayed_shard_of_a_multi_get_has_one_request_and_one_response() {
    let player = run("
        zoo sharded-causal shards=3 replicas=1 spares=0 retry-after=60s
        hold Request C1->S3
        mget cash card
        run 200ms
        C2: put cash=0 expect ok
        C2: put card=100 expect ok
        release Request C1->S3
        run 500ms
    ");

    let svg = to_svg(Figure::Time, &player, &FigureOptions::new(780.0, 290.0));

    assert_eq!(svg.matches("Request C1 → S3").count(), 1);
    assert_eq!(svg.matches("Response S3 → C1").count(), 1);
}

/// Counts the arrows in each SVG path. Each arrow begins with the command `M`.
fn arrows_per_element(player: &Player) -> Vec<usize> {
    parts(&draw_medium(Figure::Time, player))
        .filter(|part| attribute(part, "class").contains("f-arrow"))
        .map(|path| attribute(path, "d").matches('M').count())
        .collect()
}

#[test]
fn crowded_diagram_merges_its_arrows_into_few_paths_while_the_run_plays() {
    let mut player = run("
        zoo replicated replicas=5 latency-min=500ms latency-max=1500ms gossip-interval=90ms
        traffic every 250ms
        run 6s
    ");

    let paused = arrows_per_element(&player);

    let _changes = player.apply(Command::Play).unwrap();
    let playing = arrows_per_element(&player);

    let arrows: usize = paused.iter().sum();
    assert!(arrows > 32, "too few arrows: {arrows}");
    assert_eq!(paused.len(), arrows);
    assert!(playing.len() < 10, "{playing:?}");
    assert_eq!(playing.iter().sum::<usize>(), arrows);
}

#[test]
fn on_a_phone_time_runs_down_and_five_writes_keep_their_labels() {
    let player = run("
        zoo local
        put cart=milk expect ok
        put cart=eggs expect ok
        put cart=tea expect ok
        put cart=rice expect ok
        put cart=jam expect ok
    ");

    let drawing = draw(Figure::Time, &player, &FigureOptions::new(360.0, 330.0));

    let requests = ["put milk", "put eggs", "put tea", "put rice", "put jam"];
    let baselines = requests.map(|request| place_of(&drawing, request).baseline);
    assert!(
        baselines.is_sorted_by(|earlier, later| earlier < later),
        "{baselines:?}"
    );
    assert_eq!(all_texts(&drawing).iter().filter(|text| **text == "ok ✓").count(), 5);
}

#[test]
fn cards_have_the_chosen_fields_unless_the_stage_shows_them() {
    let player = run("
        zoo raft
        put cart=milk expect ok
    ");
    let cards = CardChoices {
        fields: vec!["voted-for".into(), "disk".into()],
        ..CardChoices::default()
    };
    let mut options = FigureOptions {
        cards: &cards,
        ..FigureOptions::new(900.0, 400.0)
    };

    let alone = draw(Figure::Time, &player, &options);
    options.has_stage = true;
    let beside_stage = draw(Figure::Time, &player, &options);

    let shown = picture::texts(&alone.root, "server").join(" ");
    assert_eq!(
        ["voted for:", "disk:"].map(|field| shown.matches(field).count()),
        [3, 3],
        "{shown}"
    );
    assert_eq!(picture::texts(&beside_stage.root, "server"), [""; 0]);
}

#[test]
fn hidden_nodes_and_messages_are_left_out() {
    let text = "
        zoo primary-backup
        hide VS Replicate
        put x=1 expect ok
    ";
    let schedule = parse_schedule(text).unwrap();
    let player = played(&schedule);
    let mut options = FigureOptions::new(780.0, 290.0);
    let complete = to_svg(Figure::Time, &player, &options);

    options.hidden = &schedule.header.hidden;
    let reduced = to_svg(Figure::Time, &player, &options);

    for word in [">VS<", "Replicate S1"] {
        assert!(complete.contains(word), "{word}");
        assert!(!reduced.contains(word), "{word}");
    }
}

#[test]
fn a_reply_after_the_client_has_given_up_is_called_too_late() {
    let player = run("
        zoo abd retries=0 retry-after=1s quorum-resend=300ms
        cut R1 | R2 R3
        put x=1 -> R1 expect unknown
        heal
        run 1s
    ");

    let drawing = draw_medium(Figure::Time, &player);

    assert!(all_texts(&drawing).contains(&"too late"));
}

#[test]
fn the_replies_to_a_read_of_several_keys_show_their_values() {
    let player = run("
        zoo sharded routing=sticky spares=0
        put cash=1 expect ok
        put card=2 expect ok
        mget cash card
        run 1s
    ");

    let drawing = draw_medium(Figure::Time, &player);

    let texts = all_texts(&drawing);
    assert!(texts.contains(&"cash = 1") && texts.contains(&"card = 2"), "{texts:?}");
}
