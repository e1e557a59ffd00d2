//! Draws the buttons with which a reader who is the network makes a timer expire.

use kvs_layout::cluster::Button;
use kvs_layout::{Block, Icon};
use kvs_process::message::Label;
use kvs_sim::Timeout;

use super::frame::Frame;
use super::labels::{Labels, Reach, area_of, fill_with_handle};
use super::layout::Layout;
use super::shapes::{TabStop, button};
use super::style::{Class, Styled};
use crate::colors::Hue;
use crate::geometry::{Area, Point, point};
use crate::markup::{Element, element};

/// The distance between a button and its card.
const GAP: f64 = 2.0;

/// Draws a button at the corner of each card whose node has a timer that is worth a move.
pub(super) fn draw(frame: &Frame<'_>, labels: &mut Labels<'_>) -> Vec<Element> {
    let Frame { view, layout, .. } = frame;
    let timeouts = view.player.position().map_or(&[][..], |position| &position.timeouts);
    let mut buttons = Vec::new();
    for timeout in timeouts {
        let has_card = layout.has_cards() || !view.config.is_server(timeout.node);
        let Some(card) = layout.area_of(timeout.node).filter(|_| has_card) else {
            continue;
        };
        let label = label(timeout);
        let (handle, middle) = place(&label, card, layout, labels);
        let name = view.name(timeout.node);
        let group = element("g")
            .key(format!("timeout {name}"))
            .class(Class::Timeout)
            .with("data-timeout", timeout.node.0.to_string());
        buttons.push(button(
            fill_with_handle(group, handle, middle),
            TabStop::Yes,
            format!("{name}: {label}"),
        ));
    }
    buttons
}

/// Puts a button below a card. Without room for its label, it is only a stopwatch, which may stand on the card's corner.
fn place(label: &str, card: Area, layout: &Layout, labels: &mut Labels<'_>) -> (Block, Point) {
    let corner = point(card.right, card.bottom);
    let labeled = labels.handle(label, Hue::None);
    let below = corner + point(-labeled.size.width / 2.0, labeled.size.height / 2.0 + GAP);
    if let Some(middle) = labels.place(area_of(&labeled, below), Reach::Near) {
        return (labeled, middle);
    }

    let stopwatch = layout.places.handle(&Button {
        icon: Some(Icon::Stopwatch),
        ..Button::default()
    });
    let size = stopwatch.size;
    let middle = layout.whole().keep_inside(
        corner + point(-size.width / 4.0, size.height / 4.0),
        size.width,
        size.height,
    );
    labels.reserve(area_of(&stopwatch, middle));
    (stopwatch, middle)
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
