//! The label under which a message travels. Its words and its shape depend only on the message and the layout.

use std::cell::RefCell;
use std::collections::BTreeMap;

use kvs_explain::rounds::pill_of;
use kvs_layout::cluster::{Message, MessageState};
use kvs_layout::{Block, PanelKind};
use kvs_player::RoutedMessage;
use kvs_process::message::Tone;
use kvs_process::store::invariant::Sequence;

use crate::colors::Hue;
use crate::geometry::{Area, Point, Segment};
use crate::markup::{Element, element};
use crate::stage::frame::Frame;
use crate::stage::labels::{area_of, fill_with};
use crate::stage::message_words::{hue_of, label_of};
use crate::stage::route::Route;
use crate::stage::style::{Class, Styled};

/// The largest share of its route that a pill skips at each end, so that it covers neither card. It is below one half,
/// or a long pill wouldn't move at all.
const INSET_SHARE_MAX: f64 = 0.42;
/// The room of a pill that waits, and may stand beside its route.
const WAITING_WIDTH_MAX: f64 = 150.0;

/// A message's pill, around the origin.
#[derive(Clone)]
pub(super) struct PillShape {
    block: Block,
    pub(super) hue: Hue,
    /// The place that the layout keeps for the message once it has arrived.
    pub(super) rest: Option<Point>,
}

/// The pills that have been set, by their messages. They stay valid until the next whole picture.
#[derive(Default)]
pub(in crate::stage) struct Pills(RefCell<BTreeMap<Sequence, PillShape>>);

impl Pills {
    pub(super) fn get(&self, frame: &Frame<'_>, routed: RoutedMessage<'_>) -> PillShape {
        let mut pills = self.0.borrow_mut();
        let pill = pills.entry(routed.id).or_insert_with(|| PillShape::new(frame, routed));
        pill.clone()
    }
}

impl PillShape {
    pub(super) fn new(frame: &Frame<'_>, routed: RoutedMessage<'_>) -> Self {
        let layout = frame.layout;
        let arrived = layout.roster.pair_of(routed.from, routed.to).map(|[from, to]| Message {
            from,
            to,
            label: String::new(),
            hue: Hue::None,
            state: MessageState::Arrived,
        });
        let room = arrived
            .as_ref()
            .map_or(WAITING_WIDTH_MAX, |message| layout.places.room_of(message));
        Self {
            rest: arrived
                .and_then(|message| layout.places.rest_of(&message))
                .map(Point::from),
            ..Self::set(frame, routed, &label_of(frame.view, routed.message), room)
        }
    }

    /// Returns the pill of a message that waits. It has the protocol's own words, which the reader's controls use too.
    pub(super) fn waiting(frame: &Frame<'_>, routed: RoutedMessage<'_>, footnote: &str) -> Self {
        let words = format!("{}\n{footnote}", pill_of(routed.message).text);
        Self::set(frame, routed, &words, WAITING_WIDTH_MAX)
    }

    fn set(frame: &Frame<'_>, routed: RoutedMessage<'_>, words: &str, room: f64) -> Self {
        let hue = hue_of(frame.view, routed.message);
        let kind = match pill_of(routed.message).tone {
            Tone::No => PanelKind::Pill,
            Tone::Yes | Tone::Neutral => PanelKind::FlyingPill,
        };
        Self {
            block: frame.layout.places.pill(words, kind, hue, room),
            hue,
            rest: None,
        }
    }

    pub(super) fn area(&self) -> Area {
        area_of(&self.block, Point::ORIGIN)
    }

    /// Returns the area of the pill while its middle is at a place on its route.
    pub(super) fn area_on(&self, route: &Route, place: f64) -> Area {
        area_of(&self.block, route.at(place))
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
        fill_with(element("g").class(Class::Pill), self.block.clone(), Point::ORIGIN)
    }
}
