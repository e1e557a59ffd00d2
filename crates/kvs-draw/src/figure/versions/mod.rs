//! The versions figure: how the value of one key spreads among its replicas.
//!
//! Each replica has a lane, with a card for each version that it has held. Arrows show which replica sent which
//! version, and red bands show where a partition kept writes apart. [`history`] finds the versions and their columns,
//! [`grid`] places them, and [`card`] draws one of them. All lengths are in pixels.

mod card;
mod grid;
mod history;

use kvs_player::{StoredValue, writes_at};
use kvs_process::process::NodeId;

use self::card::VersionMetadata;
use self::grid::{Grid, Needs};
pub(super) use self::history::latest_key;
use self::history::{VersionCard, VersionConflict, collect_cards, stack_copies};
use super::RunView;
use super::canvas::{Canvas, LINE, MARGIN, MIDDLE, START, spot, text_width};
use super::faults::{FaultSpan, FaultTarget, recent_faults};
use crate::figure::look::{ASIDE, BAD, BAND, FAULT, FIRM, MUTED, PLAIN, RULE, STROKE, STRONG};
use crate::geometry::{Area, point};

const TITLE_Y: f64 = 10.0;
const NAME_WIDTH_MIN: f64 = 44.0;
const LANES_MAX: usize = 6;
const ARROW_GAP: f64 = 1.0;
const PARTITION_THICKNESS: f64 = 7.0;

/// Draws the figure, and returns its height.
pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas) -> f64 {
    let states = run.player.past_server_states();
    let Some(key) = latest_key(run, &states) else {
        return canvas.placeholder("No server has a value yet.");
    };
    let figure = VersionsFigure::new(run, canvas, &key, collect_cards(run, &states, &key));

    figure.draw_title(canvas);
    figure.draw_lanes(canvas);
    figure.draw_arrows(canvas);
    for index in 0..figure.cards.len() {
        if let Some(area) = figure.card_area(index) {
            figure.draw_card(canvas, index, point(area.left, area.middle().y));
        }
    }
    for fault in recent_faults(run) {
        figure.draw_partition(canvas, &fault);
    }

    let bottom = figure.grid.bottom();
    match figure.latest_conflict() {
        Some(conflict) => canvas.note(PLAIN, bottom, &figure.describe_conflict(&conflict)),
        None => bottom + MARGIN,
    }
}

struct VersionsFigure<'a> {
    run: RunView<'a>,
    key: &'a str,
    cards: Vec<VersionCard<'a>>,
    /// The replica of each lane.
    replicas: Vec<NodeId>,
    metadata: VersionMetadata,
    grid: Grid,
}

impl<'a> VersionsFigure<'a> {
    fn new(run: RunView<'a>, canvas: &Canvas, key: &'a str, mut cards: Vec<VersionCard<'a>>) -> Self {
        let shard = cards.last().and_then(|card| run.config.home_shard(card.node));
        let replicas: Vec<NodeId> = run
            .arranged(run.config.server_ids())
            .into_iter()
            .filter(|&node| run.config.home_shard(node) == shard && run.config.takes_requests(node) && !run.hides(node))
            .take(LANES_MAX)
            .collect();
        let name_widths = replicas.iter().map(|node| text_width(STRONG, run.name(*node)));
        let metadata = VersionMetadata::detect(&cards);
        let grid_for = |cards: &[VersionCard<'_>]| {
            Grid::new(Needs {
                size: point(canvas.width, run.options.height),
                names_width: name_widths.clone().fold(NAME_WIDTH_MIN, f64::max) + 2.0 * MARGIN,
                metadata_width: metadata.width(replicas.len()),
                lanes: replicas.len(),
                columns: cards.iter().map(|card| card.column + 1).max().unwrap_or(1),
            })
        };

        let mut grid = grid_for(&cards);
        if grid.first_column > 0 {
            stack_copies(run, &mut cards);
            grid = grid_for(&cards);
        }
        Self {
            run,
            key,
            cards,
            replicas,
            metadata,
            grid,
        }
    }

    /// Returns where a card is, or None if it is not shown.
    fn card_area(&self, index: usize) -> Option<Area> {
        let card = &self.cards[index];
        let first_column = self.grid.first_column;
        // A card that would scroll out of view stays in the first column, until a newer card of the same replica
        // reaches that column.
        let is_displaced = self.cards[index + 1..]
            .iter()
            .any(|later| later.node == card.node && later.column <= first_column);
        if card.column < first_column && is_displaced {
            return None;
        }

        let lane = self.replicas.iter().position(|node| *node == card.node)?;
        Some(self.grid.card(lane, card.column))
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

    fn draw_lanes(&self, canvas: &mut Canvas) {
        for (lane, &node) in self.replicas.iter().enumerate() {
            let line @ [start, _] = self.grid.lane(lane);
            let name = self.run.name(node);
            let fault = self.run.current_fault(node, &self.replicas);
            canvas.line(STROKE + RULE, &line);
            if self.grid.runs_down {
                let heading = fault.map_or_else(|| name.into(), |fault| format!("{name}: {fault}"));
                let look = if fault.is_some() { STRONG + BAD } else { STRONG };
                canvas.text(look, start - point(0.0, LINE / 2.0), MIDDLE, &heading);
            } else {
                canvas.text(STRONG, point(MARGIN, start.y), START, name);
                canvas.text(BAD, point(MARGIN, start.y + LINE), START, fault.unwrap_or_default());
            }

            let latest = self.cards.iter().rfind(|card| card.node == node);
            if latest.is_none() {
                canvas.text(MUTED + ASIDE, self.grid.card(lane, 0).middle(), MIDDLE, "nothing yet");
            }
            let value = latest.map_or("nothing", |card| &card.stored.value);
            canvas.describe(&format!("{name} has {} = {value}", self.key));
        }
    }

    /// Draws an arrow to each version from the one that it replaces, and from the one that its replica has received.
    fn draw_arrows(&self, canvas: &mut Canvas) {
        for (index, card) in self.cards.iter().enumerate() {
            let Some(to) = self.card_area(index) else { continue };
            let parents = card.previous.into_iter().chain(card.source);
            for from in parents.filter_map(|parent| self.card_area(parent)) {
                if let [corners @ .., tip] = &self.grid.way(from, to)[..]
                    && let Some(last_corner) = corners.last()
                {
                    canvas.line(STROKE + FIRM + MUTED, corners);
                    canvas.arrow(FIRM + MUTED, *last_corner, *tip, ARROW_GAP);
                }
            }
        }
    }

    /// If `fault` is a partition, draws a red band between the lanes of the replicas that it separated. The band spans
    /// the writes that were made during the partition.
    fn draw_partition(&self, canvas: &mut Canvas, fault: &FaultSpan<'_>) {
        let FaultTarget::Links(links) = fault.target else {
            return;
        };
        let columns = self
            .cards
            .iter()
            .filter(|card| card.writer(self.run).is_some() && (fault.from..=fault.until).contains(&card.since))
            .map(|card| card.column)
            .filter(|column| *column >= self.grid.first_column);
        let Some(first) = columns.clone().min() else { return };
        let last = columns.max().unwrap_or(first);

        let cut_links = links.directions();
        for (lane, neighbors) in self.replicas.windows(2).enumerate() {
            if !cut_links.contains(&(neighbors[0], neighbors[1])) {
                continue;
            }
            let (start, end) = (self.grid.card(lane, first), self.grid.card(lane + 1, last));
            let middle = start.middle().towards(end.middle(), 0.5);
            let band = if self.grid.runs_down {
                Area::around(middle, PARTITION_THICKNESS, end.bottom - start.top)
            } else {
                Area::around(middle, end.right - start.left, PARTITION_THICKNESS)
            };
            canvas.rounded(BAND + FAULT + BAD, band, PARTITION_THICKNESS / 4.0);
            canvas.label(BAD, "cut", &[spot(middle.x, middle.y, MIDDLE)]);
        }
    }

    /// Returns the latest conflict among the cards that are shown.
    fn latest_conflict(&self) -> Option<VersionConflict<'a>> {
        (0..self.cards.len()).rev().find_map(|index| {
            let conflict = self.cards[index].conflict(&self.cards)?;
            self.card_area(index).is_some().then_some(conflict)
        })
    }

    fn describe_conflict(&self, conflict: &VersionConflict<'_>) -> String {
        let own = self.describe_version(conflict.own);
        let received = self.describe_version(conflict.received);
        let replaces_both = |card: &&VersionCard<'_>| {
            let has_seen = |earlier: &StoredValue| earlier.clock.happened_before(&card.stored.clock);
            let is_new_write = card.writer(self.run).is_some() && card.stored.siblings.is_empty();
            is_new_write && has_seen(conflict.own) && has_seen(conflict.received)
        };
        match self.cards.iter().find(replaces_both) {
            Some(card) => {
                let merged = self.describe_version(card.stored);
                format!("{own} and {received} were concurrent. {merged} has seen both, and replaces them.")
            }
            None => format!("{own} and {received} are concurrent: each clock has a write that the other lacks."),
        }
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
