//! The time axis of the space-time diagram converts between times and pixels.

use kvs_draw::markup::Element;
use kvs_process::store::Figure;
use kvs_process::time::Time;

use super::{coordinate, draw_large, draw_medium, with_class};
use crate::runs::{played, saved};

#[test]
fn converting_a_time_to_a_position_and_back_is_exact_to_a_microsecond() {
    let player = played(&saved("stale_read"));
    let axis = draw_medium(Figure::Time, &player).axis.unwrap();

    // An odd step avoids round times.
    for us in (0..player.now().as_us()).step_by(37_001) {
        let x = axis.position_of_time(Time::from_us(us));
        let back = axis.time_at(x).as_us();
        assert!(back.abs_diff(us) <= 1, "{us} µs became {back} µs");
    }
}

#[test]
fn positions_beyond_the_axis_are_clamped_to_its_ends() {
    let player = played(&saved("stale_read"));
    let axis = draw_medium(Figure::Time, &player).axis.unwrap();

    assert_eq!(axis.time_at(-50.0), Time::ZERO);
    assert_eq!(axis.time_at(5_000.0), player.now());
}

/// A label of the axis, such as `1.25 s`.
struct Tick {
    seconds: f64,
    x: f64,
}

fn parse_tick(label: &Element) -> Option<Tick> {
    let seconds = label.text.strip_suffix(" s")?.parse().ok()?;
    Some(Tick {
        seconds,
        x: coordinate(label, "x"),
    })
}

#[test]
fn each_label_is_at_the_position_of_its_time() {
    let drawing = draw_large(Figure::Time, &played(&saved("split_brain")));
    let axis = drawing.axis.as_ref().unwrap();
    let ticks: Vec<Tick> = with_class(&drawing, "f-muted")
        .into_iter()
        .filter_map(parse_tick)
        .collect();
    assert!(!ticks.is_empty(), "the axis has no labels");

    for Tick { seconds, x } in ticks {
        // A label has hundredths of a second, and a position tenths of a pixel.
        let earliest = axis.time_at(x - 0.1).as_us() as f64 / 1e6;
        let latest = axis.time_at(x + 0.1).as_us() as f64 / 1e6;
        assert!(earliest - 0.01 < seconds, "{seconds} s is drawn at {earliest} s");
        assert!(seconds <= latest, "{seconds} s is drawn at {latest} s");
    }
}
