//! The versions figure: how the value of one key spreads among its replicas.
//!
//! Each replica has a row, with a card for each version that it has held. Arrows show which replica sent which version,
//! and red bands show where a partition kept writes apart. [`history`] finds the versions and their columns, and
//! [`card`] draws one of them. All lengths are in pixels.

mod card;
mod history;

use kvs_player::{StoredValue, writes_at};
use kvs_process::process::NodeId;

use self::card::VersionMetadata;
pub(super) use self::history::latest_key;
use self::history::{VersionCard, VersionConflict, collect_cards};
use super::canvas::{Canvas, LINE, MARGIN, MIDDLE, START, text_width};
use super::faults::{FaultSpan, FaultTarget, recent_faults};
use super::labels::spot;
use super::{RunView, floor_to_usize};
use crate::figure::look::{ASIDE, BAD, BAND, FAULT, MUTED, PLAIN, RULE, STROKE, STRONG};
use crate::geometry::{Point, point};

const TITLE_Y: f64 = 10.0;
const TITLE_HEIGHT: f64 = 22.0;
/// The height that is kept free for the title, and for a note below the rows.
const RESERVED_HEIGHT: f64 = 46.0;
const NAME_WIDTH_MIN: f64 = 44.0;

const ROWS_MAX: usize = 6;
const ROW_HEIGHT_MIN: f64 = 54.0;
const ROW_HEIGHT_MAX: f64 = 80.0;
const ROW_GAP: f64 = 12.0;

/// The minimum number of columns, as long as that many fit. It applies even while there are too few versions to fill
/// them.
const COLUMNS_MIN: usize = 3;
/// The minimum width of a column, not counting a clock or a timestamp.
const COLUMN_WIDTH_MIN: f64 = 100.0;
/// The minimum width of a column on a phone, including any clock or timestamp.
const NARROW_COLUMN_WIDTH_MIN: f64 = 135.0;
const COLUMN_GAP_MIN: f64 = 16.0;
const COLUMN_GAP_MAX: f64 = 40.0;

const CARD_WIDTH_MAX: f64 = 190.0;
const CARD_HEIGHT_MAX: f64 = 54.0;
/// The vertical distance from the middle of a card to the tip of an incoming arrow. The tip is shifted toward the
/// sender's row.
const ARROW_OFFSET: f64 = 8.0;
const ARROW_GAP: f64 = 1.0;
const EMPTY_ROW_INDENT: f64 = 10.0;
const PARTITION_THICKNESS: f64 = 7.0;

/// Draws the figure, and returns its height.
pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas) -> f64 {
    let states = run.player.past_server_states();
    let Some(key) = latest_key(run, &states) else {
        return canvas.placeholder("No server has a value yet. Send a write.");
    };
    let figure = VersionsFigure::new(run, canvas, &key, collect_cards(run, &states, &key));

    figure.draw_title(canvas);
    figure.draw_rows(canvas);
    figure.draw_arrows(canvas);
    for index in 0..figure.cards.len() {
        if let Some(at) = figure.card_position(index) {
            figure.draw_card(canvas, index, at);
        }
    }
    for fault in recent_faults(run) {
        figure.draw_partition(canvas, &fault);
    }

    let bottom = TITLE_HEIGHT + figure.row_height * figure.replicas.len() as f64;
    match figure.latest_conflict() {
        Some(conflict) => canvas.note(PLAIN, bottom, &figure.describe_conflict(&conflict)),
        None => bottom + MARGIN,
    }
}

struct VersionsFigure<'a> {
    run: RunView<'a>,
    key: &'a str,
    cards: Vec<VersionCard<'a>>,
    /// The replica of each row.
    replicas: Vec<NodeId>,
    metadata: VersionMetadata,
    /// Where the rows begin, to the right of their names.
    left: f64,
    /// The leftmost column that is shown. Older ones don't fit.
    first_column: usize,
    column_width: f64,
    row_height: f64,
    card_size: Point,
}

impl<'a> VersionsFigure<'a> {
    fn new(run: RunView<'a>, canvas: &Canvas, key: &'a str, cards: Vec<VersionCard<'a>>) -> Self {
        let shard = cards.last().and_then(|card| run.config.home_shard(card.node));
        let replicas: Vec<NodeId> = run
            .config
            .server_ids()
            .filter(|&node| run.config.home_shard(node) == shard && run.config.takes_requests(node) && !run.hides(node))
            .take(ROWS_MAX)
            .collect();
        let name_widths = replicas.iter().map(|node| text_width(STRONG, run.name(*node)));
        let left = name_widths.fold(NAME_WIDTH_MIN, f64::max) + 2.0 * MARGIN;

        let metadata = VersionMetadata::detect(&cards);
        let width_min = if canvas.is_narrow() {
            NARROW_COLUMN_WIDTH_MIN
        } else {
            COLUMN_WIDTH_MIN + metadata.width(replicas.len())
        };
        let columns = cards.iter().map(|card| card.column + 1).max().unwrap_or(1);
        let visible_columns = floor_to_usize((canvas.width - left) / width_min).clamp(1, columns.max(COLUMNS_MIN));
        let first_column = columns.saturating_sub(visible_columns);
        let column_width = (canvas.width - left) / visible_columns as f64;
        let column_gap = (column_width - width_min).clamp(COLUMN_GAP_MIN, COLUMN_GAP_MAX);

        let room = run.options.height - RESERVED_HEIGHT;
        let row_height = (room / replicas.len().max(1) as f64).clamp(ROW_HEIGHT_MIN, ROW_HEIGHT_MAX);

        let card_width = (column_width - column_gap).min(CARD_WIDTH_MAX);
        let card_height = (row_height - ROW_GAP).min(CARD_HEIGHT_MAX);
        let card_size = point(card_width, card_height);
        Self {
            run,
            key,
            cards,
            replicas,
            metadata,
            left,
            first_column,
            column_width,
            row_height,
            card_size,
        }
    }

    fn row_y(&self, row: usize) -> f64 {
        TITLE_HEIGHT + self.row_height * (row as f64 + 0.5)
    }

    /// Returns the middle of a card's left edge, or None if the card is not shown.
    fn card_position(&self, index: usize) -> Option<Point> {
        let card = &self.cards[index];
        // A card that would scroll out of view stays in the first column, until a newer card of the same replica
        // reaches that column.
        let is_displaced = self.cards[index + 1..]
            .iter()
            .any(|later| later.node == card.node && later.column <= self.first_column);
        if card.column < self.first_column && is_displaced {
            return None;
        }

        let row = self.replicas.iter().position(|node| *node == card.node)?;
        let column = card.column.saturating_sub(self.first_column);
        Some(point(self.left + column as f64 * self.column_width, self.row_y(row)))
    }

    fn draw_title(&self, canvas: &mut Canvas) {
        let ending = match self.metadata {
            VersionMetadata::VectorClocks => "and their vector clocks",
            VersionMetadata::Timestamps => "and their timestamps",
            VersionMetadata::None => "on each server",
        };
        canvas.text(
            MUTED,
            point(MARGIN, TITLE_Y),
            START,
            &format!("The values of “{}” {ending}", self.key),
        );
    }

    fn draw_rows(&self, canvas: &mut Canvas) {
        for (row, &node) in self.replicas.iter().enumerate() {
            let y = self.row_y(row);
            let name = self.run.name(node);
            canvas.line(STROKE + RULE, &[point(self.left, y), point(canvas.width - MARGIN, y)]);
            canvas.text(STRONG, point(MARGIN, y), START, name);
            if let Some(fault) = self.run.current_fault(node, &self.replicas) {
                canvas.text(BAD, point(MARGIN, y + LINE), START, fault);
            }

            let latest = self.cards.iter().rfind(|card| card.node == node);
            if latest.is_none() {
                canvas.text(
                    MUTED + ASIDE,
                    point(self.left + EMPTY_ROW_INDENT, y),
                    START,
                    "nothing yet",
                );
            }
            let value = latest.map_or("nothing", |card| &card.stored.value);
            canvas.describe(&format!("{name} has {} = {value}", self.key));
        }
    }

    fn draw_arrows(&self, canvas: &mut Canvas) {
        for (index, card) in self.cards.iter().enumerate() {
            if let Some(to) = self.card_position(index)
                && let Some(from) = card.source.and_then(|source| self.card_position(source))
                && from.x < to.x
            {
                let tail = point(from.x + self.card_size.x, from.y);
                let tip = point(to.x, to.y + (from.y - to.y).signum() * ARROW_OFFSET);
                canvas.arrow(MUTED, tail, tip, ARROW_GAP);
            }
        }
    }

    /// If `fault` is a partition, draws a red band between the rows of the replicas that it separated. The band spans
    /// the writes that were made during the partition.
    fn draw_partition(&self, canvas: &mut Canvas, fault: &FaultSpan<'_>) {
        let FaultTarget::Links(links) = fault.target else {
            return;
        };
        let columns = self
            .cards
            .iter()
            .filter(|card| card.writer(self.run).is_some() && (fault.from..=fault.until).contains(&card.since))
            .filter_map(|card| card.column.checked_sub(self.first_column));
        let Some(first) = columns.clone().min() else { return };
        let last = columns.max().unwrap_or(first);
        let left = self.left + first as f64 * self.column_width;
        let width = (last - first) as f64 * self.column_width + self.card_size.x;

        let cut_links = links.directions();
        for (row, neighbors) in self.replicas.windows(2).enumerate() {
            if cut_links.contains(&(neighbors[0], neighbors[1])) {
                let y = self.row_y(row) + self.row_height / 2.0;
                let top_left = point(left, y - PARTITION_THICKNESS / 2.0);
                canvas.rect(BAND + FAULT + BAD, top_left, point(width, PARTITION_THICKNESS));
                canvas.label(BAD, "cut", &[spot(left + width / 2.0, y, MIDDLE)]);
            }
        }
    }

    /// Returns the latest conflict among the cards that are shown.
    fn latest_conflict(&self) -> Option<VersionConflict<'a>> {
        (0..self.cards.len()).rev().find_map(|index| {
            let conflict = self.cards[index].conflict(&self.cards)?;
            self.card_position(index).is_some().then_some(conflict)
        })
    }

    fn describe_conflict(&self, conflict: &VersionConflict<'_>) -> String {
        let own = self.describe_version(conflict.own);
        let received = self.describe_version(conflict.received);
        format!("{own} and {received} are concurrent: each has a block that the other lacks")
    }

    /// Formats a value with its vector clock, as in `“red” [1,0,2]`.
    fn describe_version(&self, stored: &StoredValue) -> String {
        let counts: Vec<String> = self
            .replicas
            .iter()
            .map(|node| writes_at(&stored.clock, *node).to_string())
            .collect();
        format!("“{}” [{}]", stored.value, counts.join(","))
    }
}
