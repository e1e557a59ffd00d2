//! Draws clients as people: an icon in the client's color, a name, a speech bubble, and buttons that send requests.

use kvs_process::model::KVSOperation;

use super::frame::Frame;
use super::layout::Seat;
use super::shapes::{FittedText, TabStop, button, group, hit_rect, path, polyline, rect, sign};
use super::speech::{Speaker, Speech};
use super::style::{Class, Styled};
use crate::geometry::{Area, Point};
use crate::markup::{Element, element};

/// A head and shoulders around the origin.
const ICON_PATH: &str = "M0-24a11 11 0 1 0 .01 0ZM-20 22a20 21 0 0 1 40 0Z";
/// An arrow that points right.
const GONE_PATH: &str = "M-11 0H11M4-7L11 0 4 7";
const ICON_HEIGHT: f64 = 48.0;
const NAME_HEIGHT: f64 = 16.0;
const FONT_SIZE: f64 = 14.0;
const CORNER_RADIUS: f64 = 8.0;
/// The room between a text and the border of its button or bubble.
const PADDING: f64 = 3.0;
/// A narrower seat has no speech bubble, because hardly a word would fit.
const BUBBLE_WIDTH_MIN: f64 = 70.0;
const TAIL_LENGTH: f64 = 6.0;

pub(super) fn draw(frame: &Frame<'_>) -> Vec<Element> {
    frame.layout.seats.iter().map(|seat| draw_person(frame, seat)).collect()
}

fn draw_person(frame: &Frame<'_>, seat: &Seat) -> Element {
    let view = frame.view;
    let name = view.name(seat.client);
    let speech = Speaker {
        view,
        client: seat.client,
    }
    .speech();
    let words = speech.as_ref().map_or("No request yet", |speech| &speech.words);
    let label = format!("{name}, client. {words}. Press Enter for other requests.");

    let figure = frame.layout.area_of(seat.client).unwrap_or(seat.figure);
    let relative = |area: Area| Area::around(area.middle() - figure.middle(), area.width(), area.height());
    let mut person = frame
        .node(seat.client, figure.middle(), label)
        .class(Class::Person)
        .hue(view.hue_of(seat.client))
        .children(draw_figure(relative(figure), name, None));

    if figure != seat.figure {
        // The person has gone to a server. Her name stays with her bubble and her buttons, and an arrow points to her.
        let direction = seat.figure.middle().direction_to(figure.middle());
        let signpost = draw_figure(relative(seat.figure), name, Some(direction));
        person = person.child(element("g").class(Class::Away).children(signpost));
    }
    if let Some(speech) = speech
        && seat.speech.width() >= BUBBLE_WIDTH_MIN
    {
        person = person.child(draw_bubble(
            &speech,
            relative(seat.speech),
            relative(seat.figure).middle(),
        ));
    }
    person
}

/// Draws a name below a person's icon, or below an arrow if she has `gone` in some direction.
fn draw_figure(area: Area, name: &str, gone: Option<Point>) -> Vec<Element> {
    let above = Area {
        bottom: area.bottom - NAME_HEIGHT,
        ..area
    };
    let below = Area {
        top: above.bottom,
        ..area
    };
    let name = FittedText::new(name, below.widened(PADDING, PADDING), FONT_SIZE).draw(below.middle());
    let symbol = match gone {
        Some(direction) => sign(Class::Sign, GONE_PATH, above.middle(), direction),
        None => icon(above.middle(), above.height() / ICON_HEIGHT),
    };
    vec![
        hit_rect(area, PADDING),
        symbol,
        element("g").class(Class::Name).children(name),
    ]
}

pub(super) fn icon(at: Point, scale: f64) -> Element {
    group(Class::Solid, at).child(path(Class::Body, ICON_PATH).with("transform", format!("scale({scale})")))
}

/// Draws a bubble within `room`, as near to `speaker` as it can be.
fn draw_bubble(speech: &Speech, room: Area, speaker: Point) -> Element {
    let words = FittedText::new(&speech.words, room.shrunk(PADDING), FONT_SIZE);
    let width = (words.size().x + 4.0 * PADDING).min(room.width());
    let height = (words.size().y + 4.0 * PADDING).min(room.height());
    let area = Area::around(room.keep_inside(speaker, width, height), width, height);

    // The tail starts inside the bubble, to cover its border.
    let base = area.shrunk(1.0).edge_toward(speaker);
    let outward = base.direction_to(speaker) * TAIL_LENGTH;
    let tail = [
        base + outward.perpendicular(),
        base + outward,
        base - outward.perpendicular(),
    ];
    element("g")
        .key("bubble")
        .class(Class::Bubble)
        .class(speech.class)
        .child(rect(Class::Outline, area, CORNER_RADIUS))
        .child(path(Class::Outline, &polyline(&tail)))
        .children(words.draw(area.middle()))
}

/// Draws the request buttons of all people.
pub(super) fn draw_buttons(frame: &Frame<'_>) -> Vec<Element> {
    let view = frame.view;
    let mut elements = Vec::new();
    for seat in &frame.layout.seats {
        let can_write = view
            .options
            .buttons_of(seat.client)
            .any(|(_, request)| request.call.op.is_write());
        for ((index, request), area) in view.options.buttons_of(seat.client).zip(&seat.buttons) {
            let op = request.next_op(view.player);
            let label = request.label.clone().unwrap_or_else(|| match op {
                KVSOperation::Put(..) | KVSOperation::PutIf(..) => format!("write {}", view.request_words(&op)),
                _ => view.request_words(&op),
            });

            // Writes stand out, because a client's other buttons are hollow.
            let fill = if can_write && !op.is_write() {
                Class::Hollow
            } else {
                Class::Solid
            };
            let action = element("g")
                .key(index.to_string())
                .class(Class::Action)
                .class(fill)
                .hue(view.hue_of(seat.client))
                .with("data-button", index.to_string())
                .with("aria-disabled", view.options.is_locked.to_string())
                .child(hit_rect(*area, PADDING))
                .child(rect(Class::Body, *area, CORNER_RADIUS))
                .children(FittedText::new(&label, area.shrunk(PADDING), FONT_SIZE).draw(area.middle()));
            elements.push(button(
                action,
                TabStop::Yes,
                format!("{}: {label}", view.name(seat.client)),
            ));
        }
    }
    elements
}
