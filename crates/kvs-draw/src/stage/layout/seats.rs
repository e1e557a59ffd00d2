//! Places the cards of the clients, who are drawn as people: left of the servers on a wide stage, and below them on a
//! narrow one.

use kvs_process::process::NodeId;

use super::flow::Flow;
use crate::geometry::{Area, Point, point};
use crate::stage::view::ClusterView;

/// The narrowest stage on which people sit beside the servers.
const BESIDE_STAGE_WIDTH_MIN: f64 = 560.0;
/// The share of the stage's width that a seat beside the servers takes.
const BESIDE_SHARE: f64 = 0.17;
const BESIDE_WIDTH_MIN: f64 = 112.0;
const BESIDE_WIDTH_MAX: f64 = 156.0;
const BELOW_WIDTH_MAX: f64 = 240.0;
/// The narrowest seat that has its result beside its name.
const ABREAST_WIDTH_MIN: f64 = 160.0;
/// The room for the icon and the name, if the result is beside them.
const NAME_WIDTH: f64 = 56.0;
const NAME_HEIGHT: f64 = 22.0;
const SPEECH_HEIGHT: f64 = 30.0;
/// In a small scene, a result may take two lines of larger type.
const LARGE_SPEECH_HEIGHT: f64 = 37.0;
const LARGE_BESIDE_SHARE: f64 = 0.2;
const BUTTON_HEIGHT: f64 = 32.0;
/// Buttons are stacked if they would be narrower than this side by side.
const BUTTON_WIDTH_MIN: f64 = 62.0;
const PADDING: f64 = 6.0;
const GAP: f64 = 4.0;
/// The least room between two seats.
const SEAT_GAP: f64 = 10.0;

/// The areas that belong to one client.
pub(crate) struct Seat {
    pub(crate) client: NodeId,
    pub(crate) card: Area,
    /// The room for the icon and the name.
    pub(crate) name: Area,
    /// The room for the latest request or its result.
    pub(crate) speech: Area,
    pub(crate) buttons: Vec<Area>,
}

/// The size that all seats have, and the side on which they are.
#[derive(Clone, Copy)]
pub(super) struct Seating {
    pub(super) flow: Flow,
    /// The size of a seat on the screen. It is zero if there are no people.
    size: Point,
}

impl Seating {
    /// Seats the people along one edge of `area`. `whole` is the stage.
    pub(super) fn new(view: &ClusterView<'_>, area: Area, whole: Area) -> Self {
        let count = view.people.len() as f64;
        let share = if view.is_small_scene() {
            LARGE_BESIDE_SHARE
        } else {
            BESIDE_SHARE
        };
        let beside = seat_size(view, (share * area.width()).clamp(BESIDE_WIDTH_MIN, BESIDE_WIDTH_MAX));
        let fits_beside = count * (beside.y + SEAT_GAP) - SEAT_GAP <= area.height();
        // Side by side, the shards of a scene have the height to list their keys.
        let lists_keys = view.options.is_scene && view.config.shard_size() == Some(1) && view.config.servers > 3;
        let is_upward = whole.width() < BESIDE_STAGE_WIDTH_MIN || !fits_beside || lists_keys;

        let size = if view.people.is_empty() {
            Point::ORIGIN
        } else if is_upward {
            let gap = SEAT_GAP.min(area.width() / count / 8.0);
            seat_size(view, ((area.width() + gap) / count - gap).min(BELOW_WIDTH_MAX))
        } else {
            beside
        };
        let flow = Flow {
            is_upward,
            height: whole.height(),
        };
        Self { flow, size }
    }

    /// Returns how far the seats reach into the flow.
    pub(super) fn thickness(self) -> f64 {
        self.flow.size(self.size).x
    }

    /// Returns the seats along the left edge of `area`, which is in flow coordinates. If they fit there, each person
    /// sits at the `wanted` place.
    pub(super) fn seats(self, view: &ClusterView<'_>, area: Area, wanted: &[f64]) -> Vec<Seat> {
        let size = self.flow.size(self.size);
        let count = view.people.len();
        let within_area = |y: &f64| y.min(area.bottom - size.y / 2.0).max(area.top + size.y / 2.0);
        let mut places: Vec<f64> = wanted.iter().take(count).map(within_area).collect();
        if places.len() < count || places.windows(2).any(|pair| pair[1] - pair[0] < size.y + SEAT_GAP) {
            let pitch = ((area.height() - size.y) / count.saturating_sub(1).max(1) as f64).min(1.9 * size.y);
            let offset = |index: usize| (index as f64 - (count - 1) as f64 / 2.0) * pitch;
            places = (0..count).map(|index| area.middle().y + offset(index)).collect();
        }

        let room_at = |y: f64| Area::around(point(area.left + size.x / 2.0, y), size.x, size.y);
        let people = view.people.iter().zip(places);
        people
            .map(|(client, y)| self.seat(view, *client, self.flow.area_to_screen(room_at(y))))
            .collect()
    }

    /// Returns a seat in the `room`, which is lower than that if its person has fewer buttons than another.
    fn seat(self, view: &ClusterView<'_>, client: NodeId, room: Area) -> Seat {
        let height = seat_height(view, client, room.width());
        let card = if self.flow.is_upward {
            Area::from_corner(point(room.left, room.top), room.width(), height)
        } else {
            Area::around(room.middle(), room.width(), height)
        };
        Seat::new(view, client, card)
    }
}

impl Seat {
    fn new(view: &ClusterView<'_>, client: NodeId, card: Area) -> Self {
        let inner = card.widened(-PADDING, -PADDING);
        let top = point(inner.left, card.top + GAP / 2.0);
        let speech_height = speech_height(view);
        let (name, speech) = if card.width() >= ABREAST_WIDTH_MIN {
            let row = Area::from_corner(top, inner.width(), speech_height);
            (
                Area::from_corner(top, NAME_WIDTH, speech_height),
                row.widened(-NAME_WIDTH - GAP, 0.0),
            )
        } else {
            let name = Area::from_corner(top, inner.width(), NAME_HEIGHT);
            (
                name,
                Area::from_corner(point(inner.left, name.bottom), inner.width(), speech_height),
            )
        };

        let count = view.options.buttons_of(client).count();
        let columns = button_columns(count, card.width());
        let pitch = point((inner.width() + GAP) / columns as f64, BUTTON_HEIGHT + GAP);
        let mut buttons = Vec::new();
        for index in 0..count {
            let offset = point((index % columns) as f64 * pitch.x, (index / columns) as f64 * pitch.y);
            let corner = point(inner.left, speech.bottom + GAP / 2.0) + offset;
            buttons.push(Area::from_corner(corner, pitch.x - GAP, BUTTON_HEIGHT));
        }
        Self {
            client,
            card,
            name,
            speech,
            buttons,
        }
    }
}

/// Returns the size of a seat of this width that has room for the buttons of any person.
fn seat_size(view: &ClusterView<'_>, width: f64) -> Point {
    let heights = view.people.iter().map(|client| seat_height(view, *client, width));
    point(width, heights.fold(0.0, f64::max))
}

fn seat_height(view: &ClusterView<'_>, client: NodeId, width: f64) -> f64 {
    let count = view.options.buttons_of(client).count();
    let rows = count.div_ceil(button_columns(count, width));
    let name = if width >= ABREAST_WIDTH_MIN { 0.0 } else { NAME_HEIGHT };
    name + speech_height(view) + rows as f64 * (BUTTON_HEIGHT + GAP) + PADDING
}

fn speech_height(view: &ClusterView<'_>) -> f64 {
    if view.is_small_scene() {
        LARGE_SPEECH_HEIGHT
    } else {
        SPEECH_HEIGHT
    }
}

fn button_columns(count: usize, seat_width: f64) -> usize {
    let has_room_for_two = seat_width - 2.0 * PADDING >= 2.0 * BUTTON_WIDTH_MIN + GAP;
    if count > 1 && has_room_for_two { 2 } else { 1 }
}
