//! Snapshots of all kinds of figures, with one saved run for each kind.

use kvs_draw::figure::Drawing;
use kvs_draw::markup::Element;

use super::{coordinate, draw_medium, text_elements};
use crate::drawing::attribute;
use crate::runs::{played, saved};

/// Lists the texts of a drawing from top to bottom, and then what a screen reader says.
fn transcript(drawing: &Drawing) -> String {
    let place = |text: &Element| [coordinate(text, "y"), coordinate(text, "x")];
    let mut texts: Vec<&Element> = text_elements(drawing).collect();
    texts.sort_by(|one, other| place(one).partial_cmp(&place(other)).unwrap());

    let mut lines = String::new();
    for text in texts {
        lines += &format!("{:.0?} {} | {}\n", place(text), text.text, attribute(text, "class"));
    }
    lines + &drawing.description
}

#[test]
fn figures_match_the_approved_ones() {
    for name in [
        "stale_read",
        "raft_diverged_logs",
        "chosen_value_survives",
        "two_siblings",
        "growing_pains",
        "nobody_on_call",
        "twice_the_servers",
        "ack_before_sync",
    ] {
        let schedule = saved(name);
        let drawing = draw_medium(schedule.header.figure.unwrap(), &played(&schedule));

        insta::assert_snapshot!(name, transcript(&drawing));
    }
}
