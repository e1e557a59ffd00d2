//! Draws clients as people: a card with an icon in the client's color, a name, the latest result, and buttons that send
//! requests.

use kvs_player::statements::Highlight;

use super::frame::Frame;
use super::layout::Seat;
use super::shapes::{Anchor, FittedText, Phrase, TabStop, button, group, hit_rect, path, rect};
use super::speech::{Speaker, Speech};
use super::style::{Class, Styled};
use crate::geometry::{Area, Point, point};
use crate::markup::{Element, element};

/// A head and shoulders around the origin.
const ICON_PATH: &str = "M0-24a11 11 0 1 0 .01 0ZM-20 22a20 21 0 0 1 40 0Z";
const ICON_SCALE: f64 = 0.29;
/// The room for the icon in front of the name.
const ICON_WIDTH: f64 = 16.0;
/// The size of the icon that stands at a server to which its person has moved.
const VISITOR_SCALE: f64 = 0.42;
const NAME_FONT_SIZE: f64 = 14.0;
const FONT_SIZE: f64 = 13.0;
/// How much larger the type is in a small scene.
const LARGE_FONT_GAIN: f64 = 2.0;
const CARD_RADIUS: f64 = 9.0;
const CORNER_RADIUS: f64 = 6.0;
/// The room between a text and the border of its button or bubble.
const PADDING: f64 = 2.0;
/// A narrower seat has neither an icon nor a result, because hardly a word would fit.
const DETAILS_WIDTH_MIN: f64 = 56.0;

pub(super) fn draw(frame: &Frame<'_>) -> Vec<Element> {
    frame.layout.seats.iter().map(|seat| draw_person(frame, seat)).collect()
}

fn draw_person(frame: &Frame<'_>, seat: &Seat) -> Element {
    let view = frame.view;
    let name = view.name(seat.client);
    let hue = view.hue_of(seat.client);
    let speaker = Speaker {
        view,
        client: seat.client,
    };
    let speech = speaker.speech();
    let words = speech.as_ref().map_or("No request yet", |speech| &speech.words);
    let label = format!("{name}, client. {words}. Press Enter for other requests.");

    let origin = seat.card.middle();
    let relative = |area: Area| Area::around(area.middle() - origin, area.width(), area.height());
    let mut person = frame
        .node(seat.client, origin, label)
        .class(Class::Person)
        .hue(hue)
        .child(rect(Class::Body, relative(seat.card), CARD_RADIUS));

    let mut name_area = relative(seat.name);
    if seat.speech.width() >= DETAILS_WIDTH_MIN {
        person = person.child(icon(point(name_area.left + 6.0, name_area.middle().y), ICON_SCALE));
        let bubble = speech.map(|speech| draw_bubble(frame, &speech, relative(seat.speech)));
        // A scene's last picture has to tell its whole story, so no result fades there.
        let is_past = !view.options.is_scene && speaker.is_past();
        person = person.children(bubble.map(|bubble| bubble.class_if(is_past, Class::Past)));
        name_area.left += ICON_WIDTH;
    }
    let name = Phrase::new()
        .value(name, hue)
        .draw_within(name_area, NAME_FONT_SIZE + font_gain(frame), Anchor::Start);
    person = person.child(name.class(Class::Name));
    person.children(place_of_visit(frame, seat).map(|at| icon(at - origin, VISITOR_SCALE)))
}

fn font_gain(frame: &Frame<'_>) -> f64 {
    if frame.view.is_small_scene() {
        LARGE_FONT_GAIN
    } else {
        0.0
    }
}

/// Returns where the link of a person ends, if the reader has moved her to a server.
fn place_of_visit(frame: &Frame<'_>, seat: &Seat) -> Option<Point> {
    /// The distance between the icon and the server's card.
    const DOORSTEP: f64 = 13.0;
    let server = frame.view.player.sim().connection_of(seat.client)?;
    Some(frame.layout.route(server, seat.client)?.at(DOORSTEP))
}

pub(super) fn icon(at: Point, scale: f64) -> Element {
    group(Class::Icon, at).child(path(Class::Shape, ICON_PATH).with("transform", format!("scale({scale})")))
}

/// Draws the latest request or its result, on a tinted ground.
fn draw_bubble(frame: &Frame<'_>, speech: &Speech, room: Area) -> Element {
    let area = room.shrunk(1.0);
    let font_size = FONT_SIZE - 1.0 + font_gain(frame);
    let words = FittedText::new(&speech.words, area.widened(-PADDING, -PADDING), font_size);
    element("g")
        .key("bubble")
        .class(Class::Bubble)
        .class(speech.class)
        .child(rect(Class::Outline, area, CORNER_RADIUS))
        .children(words.draw(area.middle()))
}

/// Draws the request buttons of all people.
pub(super) fn draw_buttons(frame: &Frame<'_>) -> Vec<Element> {
    let view = frame.view;
    let mut elements = Vec::new();
    for seat in &frame.layout.seats {
        for ((index, request), area) in view.options.buttons_of(seat.client).zip(&seat.buttons) {
            let label = request.text(view.player, view.options);

            // Lines that run together would differ from the name by which voice control finds the button.
            let font_size = FONT_SIZE + font_gain(frame);
            let mut lines = FittedText::new(&label, area.shrunk(PADDING), font_size).draw(area.middle());
            for line in lines.iter_mut().skip(1) {
                line.text.insert(0, ' ');
            }

            // If the page points at a link, that is the one marked move.
            let is_marked =
                view.options.marked_button == Some(index) && !matches!(frame.highlight, Highlight::Link(..));
            let action = element("g")
                .key(index.to_string())
                .class(Class::Action)
                .class_if(is_marked, Class::Marked)
                .hue(view.hue_of(seat.client))
                .with("data-button", index.to_string())
                .with("aria-disabled", view.options.is_locked.to_string())
                .child(hit_rect(*area, PADDING))
                .child(rect(Class::Body, *area, CORNER_RADIUS))
                .children(lines);
            elements.push(button(
                action,
                TabStop::Yes,
                format!("{}: {label}", view.name(seat.client)),
            ));
        }
    }
    elements
}
