//! Places the clients, who are drawn as people. All lengths are in pixels.
//!
//! From top to bottom, a person's seat has room for a speech bubble, an icon with a name, and request buttons. A wide
//! stage has its seats beside the servers, and a narrow stage has them below.

use kvs_process::process::NodeId;

use super::SeatRequest;
use crate::geometry::{Area, Point, point};

/// The height of a two-line speech bubble, including its tail.
pub(crate) const BUBBLE_HEIGHT: f64 = 50.0;
const BUTTON_HEIGHT: f64 = 34.0;
const BUTTON_GAP: f64 = 7.0;
const BUTTON_ROW_HEIGHT: f64 = BUTTON_HEIGHT + BUTTON_GAP;

/// The dimensions of a client's icon and buttons when clients are placed beside the servers.
mod beside {
    /// The narrowest stage on which clients are placed beside the servers. On a narrower one, they go below.
    pub(super) const STAGE_WIDTH_MIN: f64 = 600.0;
    /// The width of a seat, as a fraction of the stage's width.
    pub(super) const WIDTH_SHARE: f64 = 0.19;
    pub(super) const WIDTH_MIN: f64 = 132.0;
    pub(super) const WIDTH_MAX: f64 = 164.0;
    /// The height of the icon and the name below it.
    pub(super) const PERSON_HEIGHT: f64 = 64.0;
    /// The distance from the bottom of the speech bubble to the person's chin.
    pub(super) const CHIN_Y: f64 = 19.0;
    /// The distance from the bottom of the speech bubble to the center of the icon.
    pub(super) const CENTER_Y: f64 = 22.0;
    /// The greatest width of a button, including its margins.
    pub(super) const BUTTON_WIDTH_MAX: f64 = 136.0;
    pub(super) const BUTTON_MARGIN: f64 = 6.0;
}

/// The dimensions of a client's icon and buttons when clients are placed below the servers.
mod below {
    pub(super) const PERSON_HEIGHT: f64 = 36.0;
    /// Buttons are stacked if they would be narrower than this side by side.
    pub(super) const BUTTON_WIDTH_MIN: f64 = 84.0;
    /// The greatest width of a button, including its margins.
    pub(super) const BUTTON_WIDTH_MAX: f64 = 140.0;
    pub(super) const BUTTON_MARGIN: f64 = 3.0;
    /// How far the room for speech bubbles overlaps the servers' area.
    pub(super) const BUBBLE_OVERLAP: f64 = 6.0;
}

/// The position of a client's icon and buttons on the stage.
pub(crate) struct Seat {
    pub(crate) client: NodeId,
    /// The center of the person.
    pub(crate) at: Point,
    /// The width that is reserved for the person.
    pub(crate) width: f64,
    pub(crate) is_below_servers: bool,
    pub(crate) buttons: Vec<Area>,
}

/// The sides of the servers on which people sit.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Sides {
    Left,
    /// People alternate between left and right.
    Both,
}

impl Sides {
    fn count(self) -> usize {
        match self {
            Self::Left => 1,
            Self::Both => 2,
        }
    }
}

/// The seats of all people.
pub(super) struct Seating {
    pub(super) seats: Vec<Seat>,
    /// The area that the seats leave free.
    pub(super) remaining: Area,
}

impl Seating {
    /// Seats the people along the edges of `area`: on the `preferred` sides if they fit there, else on both sides, and
    /// as a last resort along the bottom.
    pub(super) fn new(people: &[SeatRequest], preferred: Sides, area: Area, stage_width: f64) -> Self {
        if people.is_empty() {
            return Self {
                seats: Vec::new(),
                remaining: area,
            };
        }
        let has_room = |sides: &Sides| {
            let rows = people.len().div_ceil(sides.count());
            stage_width >= beside::STAGE_WIDTH_MIN && rows as f64 * side_seat_height(people) <= area.height()
        };
        match [preferred, Sides::Both].into_iter().find(has_room) {
            Some(sides) => Self::beside(people, sides, area, stage_width),
            None => Self::below(people, area),
        }
    }

    fn beside(people: &[SeatRequest], sides: Sides, area: Area, stage_width: f64) -> Self {
        let columns = sides.count();
        let width = (stage_width * beside::WIDTH_SHARE).clamp(beside::WIDTH_MIN, beside::WIDTH_MAX);
        let button_width = width.min(beside::BUTTON_WIDTH_MAX) - 2.0 * beside::BUTTON_MARGIN;
        let row_height = area.height() / people.len().div_ceil(columns) as f64;

        // Center each person vertically in their row, unless that would push the buttons out of it.
        let centered_offset = row_height / 2.0 - BUBBLE_HEIGHT - beside::CHIN_Y;
        let offset = centered_offset.min(row_height - side_seat_height(people)).max(0.0);

        let mut seats = Vec::new();
        for (index, &SeatRequest { client, button_count }) in people.iter().enumerate() {
            let x = if index % columns == 0 {
                area.left + width / 2.0
            } else {
                area.right - width / 2.0
            };
            let top = area.top + row_height * (index / columns) as f64 + offset;
            let first_button_y = top + BUBBLE_HEIGHT + beside::PERSON_HEIGHT + BUTTON_GAP + BUTTON_HEIGHT / 2.0;
            let buttons = (0..button_count)
                .map(|row| point(x, first_button_y + row as f64 * BUTTON_ROW_HEIGHT))
                .map(|middle| Area::around(middle, button_width, BUTTON_HEIGHT))
                .collect();
            let at = point(x, top + BUBBLE_HEIGHT + beside::CENTER_Y);
            seats.push(Seat {
                client,
                at,
                width,
                is_below_servers: false,
                buttons,
            });
        }

        let mut remaining = area;
        remaining.left += width;
        if sides == Sides::Both && people.len() > 1 {
            remaining.right -= width;
        }
        Self { seats, remaining }
    }

    fn below(people: &[SeatRequest], area: Area) -> Self {
        let width = area.width() / people.len() as f64;
        let button_rows = people
            .iter()
            .map(|person| person.button_count.div_ceil(button_columns(person.button_count, width)))
            .max()
            .unwrap_or(0);
        let buttons_top = area.bottom - button_rows as f64 * BUTTON_ROW_HEIGHT;

        let mut seats = Vec::new();
        for (index, &SeatRequest { client, button_count }) in people.iter().enumerate() {
            let x = area.left + width * (index as f64 + 0.5);
            let at = point(x, buttons_top - below::PERSON_HEIGHT / 2.0);
            let buttons = button_grid(point(x, buttons_top), button_count, width);
            seats.push(Seat {
                client,
                at,
                width,
                is_below_servers: true,
                buttons,
            });
        }

        let bottom = buttons_top - below::PERSON_HEIGHT - BUBBLE_HEIGHT + below::BUBBLE_OVERLAP;
        Self {
            seats,
            remaining: Area { bottom, ..area },
        }
    }
}

/// Returns the height that the person with the most buttons needs for a seat beside the servers.
fn side_seat_height(people: &[SeatRequest]) -> f64 {
    let most_buttons = people.iter().map(|person| person.button_count).max().unwrap_or(0);
    BUBBLE_HEIGHT + beside::PERSON_HEIGHT + most_buttons as f64 * BUTTON_ROW_HEIGHT
}

/// Returns the areas of the buttons for a client that is placed below the servers. The buttons are centered under
/// `top`.
fn button_grid(top: Point, count: usize, seat_width: f64) -> Vec<Area> {
    let columns = button_columns(count, seat_width);
    let column_width = (seat_width / columns as f64).min(below::BUTTON_WIDTH_MAX);
    (0..count)
        .map(|index| {
            let x = ((index % columns) as f64 - (columns - 1) as f64 / 2.0) * column_width;
            let y = (index / columns + 1) as f64 * BUTTON_ROW_HEIGHT - BUTTON_HEIGHT / 2.0;
            Area::around(
                top + point(x, y),
                column_width - 2.0 * below::BUTTON_MARGIN,
                BUTTON_HEIGHT,
            )
        })
        .collect()
}

/// Returns how many buttons go side by side: all of them if they fit, and otherwise one.
fn button_columns(count: usize, seat_width: f64) -> usize {
    if count as f64 * below::BUTTON_WIDTH_MIN <= seat_width {
        count.max(1)
    } else {
        1
    }
}
