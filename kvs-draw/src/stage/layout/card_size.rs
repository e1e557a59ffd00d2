//! Chooses the size of the servers' cards. With less room, details go first, and names last.

use kvs_process::process::NodeId;
use kvs_process::store::Role;

use super::arrangement::Arrangement;
use crate::geometry::{Area, Point, point};
use crate::stage::shapes::{FONT_SIZE_MIN, text_width};
use crate::stage::view::ClusterView;

const ROW_HEIGHT_EMS: f64 = 1.6;
/// The room between the border of a card and its contents.
const PADDING: f64 = 4.0;
const PROXY_WIDTH: f64 = 84.0;
const ALL_ROWS: usize = usize::MAX;

/// The sizes to try, best first.
const OPTIONS: &[SizeOption] = &[
    SizeOption::new(18.0, 10.5, ALL_ROWS, point(150.0, 70.0)),
    SizeOption::new(16.0, 10.0, ALL_ROWS, point(100.0, 44.0)),
    SizeOption::new(14.0, 10.0, ALL_ROWS, point(70.0, 30.0)),
    SizeOption::new(13.0, 9.5, ALL_ROWS, point(56.0, 26.0)),
    SizeOption::new(13.0, 9.5, 3, point(56.0, 26.0)),
    SizeOption::new(12.0, 9.0, 3, point(40.0, 24.0)),
    SizeOption::new(13.0, 9.5, 2, point(56.0, 26.0)),
    SizeOption::new(12.0, 7.8, 3, point(22.0, 24.0)),
    SizeOption::new(12.0, 7.8, 2, point(22.0, 24.0)),
    SizeOption::new(11.0, 8.0, 2, point(20.0, 16.0)),
    SizeOption::new(11.0, 6.9, 3, point(7.0, 40.0)),
    SizeOption::new(11.0, 6.9, 2, point(7.0, 16.0)),
    SizeOption::new(11.0, 6.0, 3, point(7.0, 50.0)),
    SizeOption::new(10.0, 5.0, 3, point(6.0, 50.0)),
    SizeOption::new(13.0, 9.5, 1, point(40.0, 22.0)),
    SizeOption::new(12.0, 7.5, 1, point(20.0, 20.0)),
    SizeOption::new(11.0, 6.0, 1, point(12.0, 14.0)),
    SizeOption::new(10.0, 5.0, 1, point(6.0, 10.0)),
    SizeOption::new(11.0, 3.0, 0, point(10.0, 10.0)),
    SizeOption::new(FONT_SIZE_MIN, 3.0, 0, point(3.0, 8.0)),
];

struct SizeOption {
    font_size: f64,
    width_ems: f64,
    rows_max: usize,
    /// The room for messages between two cards. They need it either beside or above each other.
    gap: Point,
}

impl SizeOption {
    const fn new(font_size: f64, width_ems: f64, rows_max: usize, gap: Point) -> Self {
        Self {
            font_size,
            width_ems,
            rows_max,
            gap,
        }
    }
}

/// The size of a server's card.
#[derive(Clone, Copy)]
pub(crate) struct CardSize {
    pub(crate) font_size: f64,
    pub(crate) width: f64,
    /// The number of rows below the name.
    pub(crate) rows: usize,
    /// The room that messages need between two cards.
    pub(crate) gap: Point,
}

impl CardSize {
    /// Returns the arrangement that allows the best cards within `room`, or `None` if not even the names fit.
    pub(super) fn best<'a>(
        view: &ClusterView<'_>,
        candidates: &'a [Arrangement],
        room: Area,
    ) -> Option<(&'a Arrangement, Self)> {
        let names = view.servers.iter().map(|server| text_width(view.name(*server), 1.0));
        let name_ems = names.fold(0.0, f64::max);
        let rows_wanted = rows_wanted(view);

        for is_last_resort in [false, true] {
            for option in OPTIONS {
                let card = Self {
                    font_size: option.font_size,
                    width: (option.width_ems * option.font_size).max(name_ems * option.font_size + 2.0 * PADDING),
                    rows: rows_wanted.min(option.rows_max),
                    gap: option.gap,
                };
                let mut allowed = candidates
                    .iter()
                    .filter(|candidate| candidate.is_last_resort == is_last_resort);
                if let Some(arrangement) = allowed.find(|candidate| card.fits(candidate, room)) {
                    return Some((arrangement, card));
                }
            }
        }
        None
    }

    pub(super) fn fits(self, arrangement: &Arrangement, room: Area) -> bool {
        let size = self.size();
        if size.x > room.width() || size.y > room.height() {
            return false;
        }
        let areas = arrangement.areas(room, size);
        areas.iter().enumerate().all(|(index, (_, area))| {
            let needed = Area::around(area.middle(), size.x + 2.0 * self.gap.x, size.y + 2.0 * self.gap.y);
            !areas[..index].iter().any(|(_, other)| other.overlaps(needed))
        })
    }

    /// Returns the size of one server's card. A proxy or a view service has next to nothing to show.
    pub(crate) fn of(self, view: &ClusterView<'_>, server: NodeId) -> Self {
        if !matches!(view.config.role(server), Role::Proxy | Role::ViewService) {
            return self;
        }
        let needed = text_width(view.name(server), self.font_size) + 2.0 * PADDING;
        Self {
            width: self.width.min(needed.max(PROXY_WIDTH)),
            rows: self.rows.min(1),
            ..self
        }
    }

    pub(crate) fn size(self) -> Point {
        point(self.width, (self.rows + 1) as f64 * self.row_height() + 2.0 * PADDING)
    }

    pub(crate) fn inner_width(self) -> f64 {
        self.width - 2.0 * PADDING
    }

    /// Returns the middle of a row, relative to the middle of the card. Row 0 has the name.
    pub(crate) fn middle_of_row(self, row: usize) -> Point {
        point(0.0, (row as f64 - self.rows as f64 / 2.0) * self.row_height())
    }

    fn row_height(self) -> f64 {
        self.font_size * ROW_HEIGHT_EMS
    }
}

/// Returns how many rows the servers of this store can usually fill.
fn rows_wanted(view: &ClusterView<'_>) -> usize {
    let config = view.config;
    // Every card has its values, and a row for a wait or a fault.
    let fields = view.options.card_fields.iter().filter(|field| *field != "values");
    let mut rows = 2 + fields.count();
    if config.is_ordered() && config.group_size() > 1 {
        // The role and the log.
        rows += 2;
    } else if config.replication().gossips() || config.sharding.is_some() {
        // A clock, or more keys.
        rows += 1;
    }
    rows
}

/// Returns the size of a server that is only a dot.
pub(super) fn dot_size(servers: usize, room: Area) -> Point {
    let even_spacing = (room.width() * room.height() / servers.max(1) as f64).abs().sqrt();
    let diameter = (even_spacing * 0.3).clamp(3.0, 24.0);
    point(diameter, diameter)
}
