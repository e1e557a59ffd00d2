//! The lineage figure: the version history of one key, as in figure 3 of DeCandia et al., *Dynamo*, 2007.
//!
//! Each write is a card with its value and vector clock. Arrows lead down to the versions that descend from it
//! directly, so concurrent versions appear on separate branches. All lengths are in pixels.

use kvs_process::model::VectorClock;
use kvs_process::process::NodeId;

use super::canvas::{Canvas, MARGIN, START};
use super::look::{MUTED, OUTLINE, STRONG};
use super::versions::latest_key;
use super::{RunView, floor_to_usize};
use crate::geometry::point;
use crate::player::writes_at;
use crate::player::{RecordedState, StoredValue};

const TITLE_Y: f64 = 10.0;
const TITLE_HEIGHT: f64 = 24.0;
const CARD_HEIGHT: f64 = 40.0;
const CARD_WIDTH_MAX: f64 = 230.0;
const COLUMN_WIDTH_MAX: f64 = CARD_WIDTH_MAX + 40.0;
const ROW_HEIGHT_MIN: f64 = 60.0;
const ROW_HEIGHT_MAX: f64 = 90.0;
/// The distance from the top of a card to its value.
const VALUE_OFFSET: f64 = 12.0;
/// The distance from the top of a card to the line that names its writer.
const ORIGIN_OFFSET: f64 = 29.0;
/// The gap between the tip of an arrow and its card.
const ARROW_GAP: f64 = 1.0;
/// Up to this many rows are shown even if they need more than the available height.
const ROWS_MIN: usize = 5;
/// Only this many of the latest versions are considered, because each is compared with all others.
const VERSIONS_MAX: usize = 40;

/// Draws the figure, and returns its height.
pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas) -> f64 {
    let states = run.player.past_server_states();
    let key = latest_key(run, &states).unwrap_or_default();
    let mut versions = written_versions(run, &states, &key);
    link_to_parents(&mut versions);
    let Some(generations) = versions.iter().map(|version| version.generation + 1).max() else {
        return canvas.placeholder("No server has a value with a vector clock.");
    };

    let room = run.options.height - TITLE_HEIGHT;
    let rows = generations.min(floor_to_usize(room / ROW_HEIGHT_MIN).max(ROWS_MIN));
    let row_height = (room / rows as f64).clamp(ROW_HEIGHT_MIN, ROW_HEIGHT_MAX);
    let figure = LineageFigure {
        run,
        versions,
        first_generation: generations - rows,
        row_height,
        width: canvas.width,
    };

    let title = format!("The versions of “{key}”, and what they descend from");
    canvas.text(MUTED, point(MARGIN, TITLE_Y), START, &title);
    for (index, version) in figure.versions.iter().enumerate() {
        if let Some(card) = figure.place_card(index) {
            figure.draw_arrows(canvas, version, card);
            figure.draw_card(canvas, version, card);
        }
    }
    TITLE_HEIGHT + row_height * (rows - 1) as f64 + CARD_HEIGHT + MARGIN
}

/// A version of a key: the value and the vector clock that a server stored when it handled a client's write.
struct WrittenVersion<'a> {
    stored: &'a StoredValue,
    client: NodeId,
    server: NodeId,
    /// The indices of the versions that this one descends from directly.
    parents: Vec<usize>,
    /// The length of the longest chain of ancestors. Each generation gets a row.
    generation: usize,
}

/// Returns the latest versions of a key, oldest first, and not yet linked to their parents.
fn written_versions<'a>(run: RunView<'_>, states: &'a [RecordedState], key: &str) -> Vec<WrittenVersion<'a>> {
    let mut versions: Vec<WrittenVersion<'_>> = Vec::new();
    for state in states.iter().rev() {
        if let Some(client) = state.from.filter(|from| !run.config.is_server(*from))
            && let Some(stored) = state
                .values
                .iter()
                .find(|stored| stored.key == key && !stored.clock.is_empty())
        {
            // This loop goes back in time. If a later state had the same clock, the request behind it didn't change
            // this key, so keep only the earlier state.
            versions.retain(|later| later.stored.clock != stored.clock);
            versions.push(WrittenVersion {
                stored,
                client,
                server: state.node,
                parents: Vec::new(),
                generation: 0,
            });
        }
        if versions.len() == VERSIONS_MAX {
            break;
        }
    }
    versions.reverse();
    versions
}

fn link_to_parents(versions: &mut [WrittenVersion<'_>]) {
    for index in 0..versions.len() {
        let precedes = |one: usize, other: usize| {
            versions[one]
                .stored
                .clock
                .happened_before(&versions[other].stored.clock)
        };
        let ancestors: Vec<usize> = (0..index).filter(|earlier| precedes(*earlier, index)).collect();

        // The parents are the ancestors that don't precede another ancestor.
        let mut parents = ancestors.clone();
        parents.retain(|parent| !ancestors.iter().any(|other| precedes(*parent, *other)));

        versions[index].generation = parents
            .iter()
            .map(|parent| versions[*parent].generation + 1)
            .max()
            .unwrap_or(0);
        versions[index].parents = parents;
    }
}

struct LineageFigure<'a> {
    run: RunView<'a>,
    versions: Vec<WrittenVersion<'a>>,
    /// The generation of versions that is shown in the top row. Older generations are left out because they don't fit.
    first_generation: usize,
    row_height: f64,
    width: f64,
}

#[derive(Clone, Copy)]
struct CardPosition {
    center_x: f64,
    top: f64,
    width: f64,
}

impl LineageFigure<'_> {
    /// Returns where a version's card goes, or None if the version is too old to be shown. Each row is centered.
    fn place_card(&self, index: usize) -> Option<CardPosition> {
        let generation = self.versions[index].generation;
        let row = generation.checked_sub(self.first_generation)?;

        let is_in_row = |version: &&WrittenVersion<'_>| version.generation == generation;
        let columns = self.versions.iter().filter(is_in_row).count() as f64;
        let column = self.versions[..index].iter().filter(is_in_row).count() as f64;
        let column_width = (self.width / columns).min(COLUMN_WIDTH_MAX);
        Some(CardPosition {
            center_x: self.width / 2.0 + column_width * (column - (columns - 1.0) / 2.0),
            top: TITLE_HEIGHT + self.row_height * row as f64,
            width: (column_width - 2.0 * MARGIN).min(CARD_WIDTH_MAX),
        })
    }

    fn draw_arrows(&self, canvas: &mut Canvas, version: &WrittenVersion<'_>, card: CardPosition) {
        // Shift the ends of a slanted arrow toward each other, so that arrows from both sides don't meet in a point.
        let shift_max = card.width / 5.0;
        for parent in version.parents.iter().filter_map(|parent| self.place_card(*parent)) {
            let shift = (card.center_x - parent.center_x).clamp(-shift_max, shift_max);
            let from = point(parent.center_x + shift, parent.top + CARD_HEIGHT);
            let to = point(card.center_x - shift, card.top);
            canvas.arrow(MUTED, from, to, ARROW_GAP);
        }
    }

    fn draw_card(&self, canvas: &mut Canvas, version: &WrittenVersion<'_>, card: CardPosition) {
        let WrittenVersion {
            stored,
            client,
            server,
            parents,
            ..
        } = version;
        let value = if stored.siblings.is_empty() {
            stored.value.clone()
        } else {
            stored.siblings.join(", ")
        };
        let title = format!("{value} {}", format_clock(self.run, &stored.clock));
        let verb = if parents.len() > 1 { "merged" } else { "written" };
        let origin = format!("{verb} by {} at {}", self.run.name(*client), self.run.name(*server));

        let CardPosition { center_x, top, width } = card;
        let hue = self.run.hue_of(*client);
        canvas.rect(
            OUTLINE + hue,
            point(center_x - width / 2.0, top),
            point(width, CARD_HEIGHT),
        );
        canvas.text_in(STRONG + hue, point(center_x, top + VALUE_OFFSET), width, &title);
        canvas.text_in(MUTED, point(center_x, top + ORIGIN_OFFSET), width, &origin);

        let parent_values: Vec<&str> = parents
            .iter()
            .map(|parent| self.versions[*parent].stored.value.as_str())
            .collect();
        let descent = if parents.is_empty() {
            "nothing".into()
        } else {
            parent_values.join(" and ")
        };
        canvas.describe(&format!("{title}, {origin}, descends from {descent}"));
    }
}

/// Formats the nonzero entries of a clock, as in `[Sx 2, Sy 1]`.
fn format_clock(run: RunView<'_>, clock: &VectorClock) -> String {
    let mut entries = Vec::new();
    for node in run.config.server_ids() {
        let writes = writes_at(clock, node);
        if writes > 0 {
            entries.push(format!("{} {writes}", run.name(node)));
        }
    }
    format!("[{}]", entries.join(", "))
}
