//! The space-time diagram: its arrows, labels and time axis.

use kvs_draw::command::Command;
use kvs_draw::figure::{FigureOptions, to_svg};
use kvs_draw::player::Player;
use kvs_process::store::Figure;
use kvs_process::time::Time;

use super::{place_of, roomy, wide};
use crate::drawing::{attribute, extent, parts, texts};
use crate::runs::{played, run, saved};
use crate::support::parse_schedule;

#[test]
fn the_duplicate_and_the_wrong_read_are_red_and_the_innocent_writes_are_not() {
    let drawing = wide(Figure::Time, &played(&saved("late_duplicate")));
    let bars = parts(&drawing).filter(|part| !attribute(part, "data-operation").is_empty());
    let red = bars
        .filter(|bar| attribute(bar, "class").contains("f-bad"))
        .map(|bar| bar.children[0].text.as_str());

    assert_eq!(red.collect::<Vec<_>>(), ["get x → 1"]);
    let labels = texts(&drawing, "f-bad");
    assert!(
        labels.iter().any(|text| text.starts_with("duplicate of put x=1")),
        "{labels:?}"
    );
}

#[test]
fn a_request_that_is_held_and_released_is_one_arrow_and_no_retry() {
    let player = run("zoo local\nhold Request\nput x=1\nrun 100ms\nrelease Request\nrun 1s\nexpect C1 ok");
    let drawing = wide(Figure::Time, &player);

    let arrows = parts(&drawing).filter(|part| !attribute(part, "data-id").is_empty());
    assert_eq!(arrows.count(), 2, "the request and its reply");
    let said = texts(&drawing, "");
    assert!(!said.iter().any(|text| text.contains("retry")), "{said:?}");
}

#[test]
fn a_held_message_ends_between_two_lines_without_a_head() {
    let player = run("zoo replicated retry-after=60s\nhold Request C1->R2\nC1: get x -> R2\nrun 200ms");
    let drawing = wide(Figure::Time, &player);
    let held = parts(&drawing)
        .find(|part| attribute(part, "class").contains("f-dashed"))
        .unwrap();
    let corners: Vec<&str> = attribute(held, "d").split('L').collect();

    assert_eq!(corners.len(), 2);

    let end: f64 = corners[1].split_once(' ').unwrap().1.parse().unwrap();
    let [above, below] = ["R1", "R2"].map(|name| extent(parts(&drawing).find(|part| part.text == name).unwrap())[2]);
    assert!(
        (above + 15.0..below - 15.0).contains(&end),
        "{end} between {above} and {below}"
    );
}

#[test]
fn each_reply_to_a_request_for_several_shards_has_its_request() {
    let player = run(
        "zoo sharded-causal shards=3 replicas=1 spares=0 retry-after=60s\nhold Request C1->S3\n\
                      mget cash card\nrun 200ms\nC2: put cash=0 expect ok\nC2: put card=100 expect ok\n\
                      release Request C1->S3\nrun 500ms",
    );
    let svg = to_svg(Figure::Time, &player, &FigureOptions::new(780.0, 290.0));

    assert_eq!(
        ["Request C1 → S3", "Response S3 → C1"].map(|arrow| svg.matches(arrow).count()),
        [1, 1]
    );
}

fn arrows_per_element(player: &Player) -> Vec<usize> {
    parts(&wide(Figure::Time, player))
        .filter(|part| attribute(part, "class").contains("f-arrow"))
        .map(|path| attribute(path, "d").matches('M').count())
        .collect()
}

#[test]
fn a_crowded_diagram_has_the_same_arrows_in_few_elements_while_the_run_plays() {
    let options = "replicas=5 latency-min=500ms latency-max=1500ms gossip-interval=90ms";
    let mut player = run(&format!("zoo replicated {options}\ntraffic every 250ms\nrun 6s"));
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
fn a_confirmation_names_the_backup_that_has_the_write() {
    let drawing = wide(Figure::Time, &played(&saved("copy_then_answer")));

    let [s2_x, ..] = place_of(&drawing, "after the copy on S2");
    let [s3_x, ..] = place_of(&drawing, "after the copy on S3");
    assert!(s2_x < s3_x, "S2 at {s2_x}, S3 at {s3_x}");
}

#[test]
fn hidden_nodes_and_messages_are_left_out() {
    let schedule = parse_schedule("zoo primary-backup\nhide VS Replicate\nput x=1 expect ok").unwrap();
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
fn positions_on_the_time_axis_lead_back_to_their_instants() {
    let player = played(&saved("stale_read"));
    let axis = wide(Figure::Time, &player).axis.unwrap();
    // An odd step avoids round times.
    for time in (0..player.now().as_us()).step_by(37_001).map(Time::from_us) {
        assert!(
            axis.time_at(axis.position_of_time(time)).as_us().abs_diff(time.as_us()) <= 1,
            "{time}"
        );
    }
}

#[test]
fn positions_beyond_the_time_axis_lead_to_its_ends() {
    let player = played(&saved("stale_read"));
    let axis = wide(Figure::Time, &player).axis.unwrap();

    assert_eq!([-50.0, 5_000.0].map(|x| axis.time_at(x)), [Time::ZERO, player.now()]);
}

#[test]
fn times_stand_where_the_axis_has_them() {
    let drawing = roomy(Figure::Time, &played(&saved("split_brain")));
    let axis = drawing.axis.as_ref().unwrap();
    let mut compared = 0;
    for text in parts(&drawing).filter(|part| part.tag == "text" && attribute(part, "class").contains("f-muted")) {
        let Some(seconds) = text
            .text
            .strip_suffix(" s")
            .and_then(|number| number.parse::<f64>().ok())
        else {
            continue;
        };
        // A label has hundredths of a second, and a position tenths of a pixel.
        let x: f64 = attribute(text, "x").parse().unwrap();
        let [from, until] = [x - 0.1, x + 0.1].map(|x| axis.time_at(x).as_us() as f64 / 1e6);

        assert!(from - 0.01 < seconds, "{seconds} s stands at {from} s");
        assert!(seconds <= until, "{seconds} s stands at {from} s");
        compared += 1;
    }

    assert!(compared > 0, "the axis has no labels");
}
