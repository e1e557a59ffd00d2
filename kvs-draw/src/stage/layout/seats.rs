//! Places the clients, who are drawn as people: beside the servers on a wide stage, and below them on a narrow one.

use kvs_process::process::NodeId;

use super::CLUSTER_MARGIN;
use crate::geometry::{Area, Point, point};
use crate::stage::view::ClusterView;

/// The narrowest stage on which people sit beside the servers.
const BESIDE_STAGE_WIDTH_MIN: f64 = 590.0;
const BESIDE_SEAT_WIDTH: f64 = 124.0;
/// The narrowest seat below the servers that has its speech bubble beside its figure.
const ABREAST_SEAT_WIDTH_MIN: f64 = 150.0;
const BELOW_SEAT_WIDTH_MAX: f64 = 280.0;
/// The size of an icon with a name below it.
const LARGE_FIGURE: Point = point(56.0, 62.0);
const SMALL_FIGURE: Point = point(42.0, 42.0);
const SPEECH_HEIGHT: f64 = 42.0;
const BUTTON_HEIGHT: f64 = 34.0;
/// Buttons are stacked if they would be narrower than this side by side.
const BUTTON_WIDTH_MIN: f64 = 72.0;
/// The title of the first shard needs this much more room than a crown.
const TITLE_MARGIN: f64 = 2.0;
const GAP: f64 = 6.0;

/// The areas that belong to one client.
pub(crate) struct Seat {
    pub(crate) client: NodeId,
    /// The icon and the name.
    pub(crate) figure: Area,
    /// The room for the speech bubble.
    pub(crate) speech: Area,
    pub(crate) buttons: Vec<Area>,
}

/// The sides of the servers on which people sit. The value is the number of sides.
#[derive(Clone, Copy)]
pub(super) enum Sides {
    Left = 1,
    /// People alternate between left and right.
    Both = 2,
}

/// The seats of all people.
pub(super) struct Seating {
    pub(super) seats: Vec<Seat>,
    /// The area that the seats leave free.
    remaining: Area,
    pub(super) is_below: bool,
}

impl Seating {
    /// Seats the people along the edges of `area`: on the `preferred` sides if they fit there, else on both sides, and
    /// as a last resort along the bottom.
    pub(super) fn new(view: &ClusterView<'_>, preferred: Sides, area: Area) -> Self {
        if view.people.is_empty() {
            return Self {
                seats: Vec::new(),
                remaining: area,
                is_below: false,
            };
        }
        Self::beside(view, preferred, area)
            .or_else(|| Self::beside(view, Sides::Both, area))
            .unwrap_or_else(|| Self::below(view, area))
    }

    /// Returns the room for the servers, which keeps an extra `aisle` free in front of the people.
    pub(super) fn room(&self, aisle: f64) -> Area {
        let mut room = self.remaining.shrunk(CLUSTER_MARGIN);
        room.top += TITLE_MARGIN;
        if self.is_below {
            room.bottom -= aisle;
        }
        if self.seats.iter().any(|seat| seat.figure.right < self.remaining.left) {
            room.left += aisle;
        }
        if self.seats.iter().any(|seat| seat.figure.left > self.remaining.right) {
            room.right -= aisle;
        }
        room
    }

    fn beside(view: &ClusterView<'_>, sides: Sides, area: Area) -> Option<Self> {
        let columns = (sides as usize).min(view.people.len());
        let row_height = area.height() / view.people.len().div_ceil(columns) as f64;
        let height = SPEECH_HEIGHT + GAP + LARGE_FIGURE.y + buttons_height(view, BESIDE_SEAT_WIDTH);
        if area.width() < BESIDE_STAGE_WIDTH_MIN || height > row_height {
            return None;
        }

        let mut seats = Vec::new();
        for (index, &client) in view.people.iter().enumerate() {
            let left = if index % columns == 0 {
                area.left
            } else {
                area.right - BESIDE_SEAT_WIDTH
            };
            let top = area.top + row_height * ((index / columns) as f64 + 0.5) - height / 2.0;
            let speech = Area::from_corner(point(left, top), BESIDE_SEAT_WIDTH, SPEECH_HEIGHT);
            let figure = under(speech, LARGE_FIGURE);
            let buttons = buttons(
                view,
                client,
                Area {
                    bottom: figure.bottom,
                    ..speech
                },
            );
            seats.push(Seat {
                client,
                figure,
                speech,
                buttons,
            });
        }

        let taken = BESIDE_SEAT_WIDTH + 2.0 * GAP;
        let remaining = area.widened(-taken, -taken * (columns - 1) as f64);
        Some(Self {
            seats,
            remaining,
            is_below: false,
        })
    }

    fn below(view: &ClusterView<'_>, area: Area) -> Self {
        let count = view.people.len();
        let column_width = area.width() / count as f64;
        let width = column_width.min(BELOW_SEAT_WIDTH_MAX) - GAP;
        let is_abreast = width >= ABREAST_SEAT_WIDTH_MIN;
        let height = if is_abreast {
            SPEECH_HEIGHT
        } else {
            SMALL_FIGURE.y + GAP + SPEECH_HEIGHT
        };
        let top = area.bottom - buttons_height(view, width) - height;

        let mut seats = Vec::new();
        for (index, &client) in view.people.iter().enumerate() {
            // The second person sits at the right end, like the second site.
            let column = (count - index) % count;
            let middle = point(area.left + column_width * (column as f64 + 0.5), top + height / 2.0);
            let both = Area::around(middle, width, height);

            let (figure, speech) = if !is_abreast {
                let figure = Area::around(
                    point(middle.x, top + SMALL_FIGURE.y / 2.0),
                    SMALL_FIGURE.x.min(width),
                    SMALL_FIGURE.y,
                );
                (figure, under(figure, point(width, SPEECH_HEIGHT)))
            } else if index == 1 {
                (
                    both.widened(SMALL_FIGURE.x - width, 0.0),
                    both.widened(0.0, -SMALL_FIGURE.x - GAP),
                )
            } else {
                (
                    both.widened(0.0, SMALL_FIGURE.x - width),
                    both.widened(-SMALL_FIGURE.x - GAP, 0.0),
                )
            };
            seats.push(Seat {
                client,
                figure,
                speech,
                buttons: buttons(view, client, both),
            });
        }
        Self {
            seats,
            remaining: Area {
                bottom: top - 2.0 * GAP,
                ..area
            },
            is_below: true,
        }
    }
}

/// Returns an area of this size that is centered under `above`.
fn under(above: Area, size: Point) -> Area {
    Area::around(
        point(above.middle().x, above.bottom + GAP + size.y / 2.0),
        size.x,
        size.y,
    )
}

/// Returns the areas of a client's buttons, under `above`. Two share a row if there is room.
fn buttons(view: &ClusterView<'_>, client: NodeId, above: Area) -> Vec<Area> {
    let count = view.options.buttons_of(client).count();
    let columns = if count > 1 && above.width() >= 2.0 * BUTTON_WIDTH_MIN + GAP {
        2
    } else {
        1
    };
    let column_width = (above.width() + GAP) / columns as f64;
    (0..count)
        .map(|index| {
            let left = above.left + (index % columns) as f64 * column_width;
            let top = above.bottom + GAP + (index / columns) as f64 * (BUTTON_HEIGHT + GAP);
            Area::from_corner(point(left, top), column_width - GAP, BUTTON_HEIGHT)
        })
        .collect()
}

/// Returns the height that the person with the most buttons needs for them.
fn buttons_height(view: &ClusterView<'_>, width: f64) -> f64 {
    let above = Area::from_corner(Point::ORIGIN, width, 0.0);
    let last_buttons = view
        .people
        .iter()
        .filter_map(|client| buttons(view, *client, above).pop());
    last_buttons.map(|button| button.bottom).fold(0.0, f64::max)
}
