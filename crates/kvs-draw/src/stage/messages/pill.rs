//! The label under which a message travels. Its words and its shape depend only on the message and the layout.

use kvs_explain::rounds::pill_of;
use kvs_process::message::{Grouping, Message, Tone};
use kvs_process::process::NodeId;

use crate::colors::{GOOD_HUE, Hue, MUTED_HUE};
use crate::geometry::{Area, Point, Segment, point};
use crate::markup::{Element, element};
use crate::stage::layout::{Layout, Route};
use crate::stage::shapes::{ems_in, line_height, rect, text, text_block, text_width, widest_line};
use crate::stage::style::{Class, Styled};
use crate::stage::view::ClusterView;
use crate::text::{ems, wrapped};

/// How many of the latest operations are searched for the one that a response belongs to.
const OPERATIONS_MAX: usize = 60;
const FONT_SIZE_MIN: f64 = 11.0;
const FONT_SIZE_MAX: f64 = 14.0;
const FOOTNOTE_SIZE: f64 = 11.0;
/// A line may be at least this wide, however narrow the lanes are, because a shortened pill would say too little.
const LINE_EMS_MIN: f64 = 9.0;
/// The room around the text, in ems.
const PADDING_EMS: Point = point(0.55, 0.33);
/// The largest share of its route that a pill skips at each end, so that it covers neither card. It is below one half,
/// or a long pill wouldn't move at all.
const INSET_SHARE_MAX: f64 = 0.42;
/// A part of a route counts as upright if the sine of its angle is above this.
const UPRIGHT_MIN: f64 = 0.99;

/// A message's pill, around the origin.
#[derive(Clone)]
pub(super) struct PillShape {
    lines: Vec<String>,
    /// A line in smaller type below the others.
    footnote: Option<String>,
    font_size: f64,
    pub(super) hue: Hue,
    is_hollow: bool,
    /// Whether the message keeps to the right, because others like it come the opposite way.
    has_oncoming: bool,
}

impl PillShape {
    pub(super) fn new(view: &ClusterView<'_>, layout: &Layout, message: &Message) -> Self {
        let pill = pill_of(message);
        let font_size = layout.scale.map_or(FONT_SIZE_MIN, |scale| scale.font_size - 1.0);
        let font_size = font_size.clamp(FONT_SIZE_MIN, FONT_SIZE_MAX);

        let mut lines = wrapped(
            &pill.text,
            ems_in(layout.pill_width_max(), font_size) - 2.0 * PADDING_EMS.x,
        );
        if lines.join(" ") != pill.text {
            lines = wrapped(&pill.text, LINE_EMS_MIN);
        }
        Self {
            lines,
            footnote: None,
            font_size,
            hue: match pill.tone {
                Tone::Yes => GOOD_HUE,
                Tone::No => MUTED_HUE,
                Tone::Neutral => hue_of_contents(view, message),
            },
            is_hollow: pill.tone == Tone::No,
            has_oncoming: matches!(pill.grouping, Grouping::Exchange(_)),
        }
    }

    pub(super) fn with_footnote(self, footnote: String) -> Self {
        Self {
            footnote: Some(footnote),
            ..self
        }
    }

    /// Returns the width and the height of the footnote.
    fn footnote_size(&self) -> Point {
        let size = |words: &String| point(text_width(words, FOOTNOTE_SIZE), FOOTNOTE_SIZE);
        self.footnote.as_ref().map_or(Point::ORIGIN, size)
    }

    /// Returns the route of the message, or `None` if one of its ends is hidden.
    pub(super) fn route(&self, layout: &Layout, from: NodeId, to: NodeId) -> Option<Route> {
        if self.has_oncoming {
            layout.right_lane(from, to)
        } else {
            layout.route(from, to)
        }
    }

    /// Breaks the text into two lines if the pill would otherwise cover a card that it passes.
    pub(super) fn fit_to(&mut self, route: &Route, layout: &Layout) {
        let [text] = &self.lines[..] else { return };
        let half_width = self.area().width() / 2.0 - PADDING_EMS.x * self.font_size;
        let is_brushed = |card: &Area| {
            let mut upright = route.segments().filter(|lane| lane.direction().y.abs() > UPRIGHT_MIN);
            upright.any(|lane| lane.crosses(card.shrunk(1.0).widened(half_width, half_width)))
        };
        if layout.shares_lanes() && text.contains(' ') && layout.reserved_areas().iter().any(is_brushed) {
            self.lines = wrapped(text, ems(text) - ems(" "));
        }
    }

    pub(super) fn area(&self) -> Area {
        let width = widest_line(&self.lines, self.font_size)
            .max(1.2 * self.font_size)
            .max(self.footnote_size().x);
        let height = self.lines.len() as f64 * line_height(self.font_size) + self.footnote_size().y;
        let padding = PADDING_EMS * (2.0 * self.font_size);
        Area::around(Point::ORIGIN, width + padding.x, height + padding.y)
    }

    /// Returns the area of the pill while its middle is at a place on its route.
    pub(super) fn area_on(&self, route: &Route, place: f64) -> Area {
        let size = self.area();
        Area::around(route.at(place), size.width(), size.height())
    }

    /// Returns how far the middle of the pill must be from a place on its route, so that the pill only touches it.
    pub(super) fn reach(&self, route: &Route, place: f64) -> f64 {
        let direction = route.direction_at(place);
        let reach = self.area().edge_toward(direction).distance(Point::ORIGIN);
        reach.min(INSET_SHARE_MAX * route.length())
    }

    /// Like [`reach`](Self::reach), for the door of a card. A route may meet the card at a slant, and then the pill has
    /// to stay farther from the door.
    pub(super) fn reach_from_card(&self, route: &Route, door: f64, card: Area) -> f64 {
        let size = self.area();
        let direction = route.direction_at(door) * if door > 0.0 { -1.0 } else { 1.0 };
        let way_out = Segment {
            from: route.at(door),
            to: route.at(door) + direction * route.length(),
        };
        let covering = Area::around(
            card.middle(),
            card.width() + size.width(),
            card.height() + size.height(),
        );
        let reach = way_out.clipped_to(covering).map_or(0.0, Segment::length);
        reach.min(INSET_SHARE_MAX * route.length())
    }

    pub(super) fn draw(&self) -> Element {
        let area = self.area();
        let footnote = |words: &String| {
            let y = area.bottom - PADDING_EMS.y * self.font_size - FOOTNOTE_SIZE / 2.0;
            text(point(0.0, y), FOOTNOTE_SIZE, words).class(Class::Regular)
        };
        element("g")
            .class(Class::Pill)
            .class(if self.is_hollow { Class::Hollow } else { Class::Solid })
            .child(rect(Class::Body, area, (area.height() / 2.0).min(self.font_size)))
            .children(text_block(
                point(0.0, -self.footnote_size().y / 2.0),
                self.font_size,
                &self.lines,
            ))
            .children(self.footnote.as_ref().map(footnote))
    }
}

/// Returns the color of the client whose request or value a message has.
pub(super) fn hue_of_contents(view: &ClusterView<'_>, message: &Message) -> Hue {
    if let Some(request) = message.as_request() {
        return view.hue_of(request.id.client.node);
    }
    if let Some(response) = message.as_response() {
        let mut recent = view.player.history().latest(view.player.now()).take(OPERATIONS_MAX);
        let key = recent
            .find(|operation| operation.id == response.id)
            .and_then(|operation| operation.op().key());
        return match (key, response.result.values()) {
            (Some(key), Some([value])) => view.hue_of_value(key, value),
            _ => MUTED_HUE,
        };
    }
    let write = view.recent_writes.write_in(message);
    write.map_or(MUTED_HUE, |write| view.hue_of(write.client))
}
