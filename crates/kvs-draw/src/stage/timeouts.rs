//! Draws the buttons with which a reader who is the network makes a timer expire.

use kvs_process::message::Label;
use kvs_sim::Timeout;

use super::frame::Frame;
use super::labels::Labels;
use super::shapes::{FONT_SIZE_MIN, TabStop, button, hit_rect, rect, text, text_width};
use super::style::{Class, Styled};
use crate::geometry::{Area, point};
use crate::markup::{Element, element};

const HEIGHT: f64 = 19.0;
/// The room on each side of the text.
const PADDING: f64 = 7.0;
/// How much of a button covers its card, whose last line has to stay free.
const OVERLAP: f64 = 5.0;
const HIT_MARGIN: f64 = 4.0;

/// Draws a button on the border of each card whose node has a timer that is worth a move.
pub(super) fn draw(frame: &Frame<'_>, labels: &mut Labels) -> Vec<Element> {
    let Frame { view, layout, .. } = frame;
    let timeouts = view.player.position().map_or(&[][..], |position| &position.timeouts);
    let mut buttons = Vec::new();
    for timeout in timeouts {
        let has_card = layout.scale.is_some() || !view.config.is_server(timeout.node);
        if !has_card {
            continue;
        }
        let Some(card) = layout.area_of(timeout.node) else {
            continue;
        };
        let label = label(timeout);
        let width = text_width(&label, FONT_SIZE_MIN) + 2.0 * PADDING;
        // The bottom of a person's card has her requests.
        let y = if view.config.is_server(timeout.node) {
            card.bottom + HEIGHT / 2.0 - OVERLAP
        } else {
            card.top - HEIGHT / 2.0 + OVERLAP
        };
        let wanted = point(card.right - width / 2.0 - PADDING, y);
        let area = Area::around(layout.whole.keep_inside(wanted, width, HEIGHT), width, HEIGHT);
        labels.reserve(area);

        let name = view.name(timeout.node);
        let handle = element("g")
            .key(format!("timeout {name}"))
            .class(Class::Handle)
            .class(Class::Timeout)
            .with("data-timeout", timeout.node.0.to_string())
            .child(hit_rect(area, HIT_MARGIN))
            .child(rect(Class::Body, area, HEIGHT / 2.0))
            .child(text(area.middle(), FONT_SIZE_MIN, &label));
        buttons.push(button(handle, TabStop::Yes, format!("{name}: {label}")));
    }
    buttons
}

/// Returns `Time out`, or else the name of the timer as words, such as `Anti entropy`.
fn label(timeout: &Timeout) -> String {
    if timeout.detects_failure || timeout.timer == Label::UNNAMED_TIMER {
        return "Time out".into();
    }
    let mut words = String::new();
    for letter in timeout.timer.trim_end_matches("Tick").chars() {
        if letter.is_uppercase() && !words.is_empty() {
            words.push(' ');
            words.extend(letter.to_lowercase());
        } else {
            words.push(letter);
        }
    }
    words
}
