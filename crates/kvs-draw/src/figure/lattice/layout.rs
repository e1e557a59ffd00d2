//! Lays out a Hasse diagram: arranges its states in rows, and routes lines around them.
//!
//! Each state goes in the lowest row that is above all smaller states. States are identified by their index in
//! [`LatticeFigure::states`]. All lengths are in pixels.

use super::{LatticeFigure, LatticeNode, TAG_HEIGHT};
use crate::figure::WIDTH_MIN;
use crate::figure::canvas::{MARGIN, text_width};
use crate::figure::look::{BOLD, SMALL};
use crate::geometry::{Area, Point, point};

const ONE_LINE_HEIGHT: f64 = 24.0;
const TWO_LINES_HEIGHT: f64 = 36.0;
/// How much wider a state's box is than its text.
const STATE_PADDING: f64 = 16.0;
const ROW_GAP_MIN: f64 = 21.0;
const ROW_GAP_MAX: f64 = 64.0;
const COLUMN_GAP_MAX: f64 = 110.0;

const ZOOM_MAX: f64 = 1.35;
/// The height that each row is assumed to need when computing how much a small diagram can be enlarged.
const ZOOMED_ROW_HEIGHT: f64 = 70.0;
/// The extra width that the widest row is assumed to need, beyond its states' boxes, when computing how much a small
/// diagram can be enlarged.
const ZOOMED_SIDE_ROOM: f64 = 60.0;

/// The sideways offsets to try for the middle of a line that must curve around other states, in order of preference.
const BENDS: [f64; 13] = [
    0.0, 14.0, -14.0, 32.0, -32.0, 60.0, -60.0, 85.0, -85.0, 115.0, -115.0, 150.0, -150.0,
];
const SEGMENTS_PER_LINE: u32 = 48;
/// The width of the corridor that a line needs between states.
const CORRIDOR_WIDTH: f64 = 4.0;

/// The positions of all states, in coordinates that are later scaled by `zoom`.
pub(super) struct LatticeLayout {
    /// The box of each state.
    pub(super) areas: Vec<Area>,
    pub(super) width: f64,
    pub(super) height: f64,
    pub(super) zoom: f64,
}

impl LatticeLayout {
    /// Centers the diagram in an area of this size. The layout is taller if the rows don't fit.
    pub(super) fn new(figure: &LatticeFigure, width: f64, height: f64) -> Self {
        let rows = arrange_in_rows(figure);
        let zoom = zoom_factor(figure, &rows, width, height);
        let width = width / zoom;
        let available_height = height / zoom;

        let has_two_lines = figure.states.iter().any(|state| !state.contents.is_empty());
        let state_height = if has_two_lines {
            TWO_LINES_HEIGHT
        } else {
            ONE_LINE_HEIGHT
        };
        // Tags may stand above the highest state, and below the lowest.
        let single_row_height = state_height + 2.0 * TAG_HEIGHT;
        let further_rows = rows.len().saturating_sub(1) as f64;
        let room_per_row = (available_height - single_row_height) / further_rows.max(1.0);
        let row_height = room_per_row.clamp(state_height + ROW_GAP_MIN, state_height + ROW_GAP_MAX);
        let height = available_height.max(single_row_height + further_rows * row_height);
        let bottom_row_y = (height + further_rows * row_height) / 2.0;

        let most_columns = rows.iter().map(Vec::len).fold(1, usize::max);
        let usual_column_width = (width / most_columns as f64).min(widest(figure, &rows.concat()) + COLUMN_GAP_MAX);

        let mut areas = vec![Area::default(); figure.states.len()];
        for (level, row) in rows.iter().enumerate() {
            let y = bottom_row_y - level as f64 * row_height;
            // A row with long labels gets wider columns, as far as they fit.
            let columns = row.len() as f64;
            let column_width = usual_column_width
                .max(widest(figure, row) + MARGIN)
                .min(width / columns);
            for (column, &state) in row.iter().enumerate() {
                let x = width / 2.0 + (column as f64 + 0.5 - columns / 2.0) * column_width;
                let state_width = preferred_width(&figure.states[state]).min(column_width - MARGIN);
                areas[state] = Area::around(point(x, y), state_width, state_height);
            }
        }
        Self {
            areas,
            width,
            height,
            zoom,
        }
    }
}

fn zoom_factor(figure: &LatticeFigure, rows: &[Vec<usize>], width: f64, height: f64) -> f64 {
    let widest_row = rows
        .iter()
        .map(|row| row.len() as f64 * widest(figure, row))
        .fold(WIDTH_MIN, f64::max);
    let horizontal = width / (widest_row + ZOOMED_SIDE_ROOM);
    let vertical = height / (rows.len() as f64 * ZOOMED_ROW_HEIGHT);
    vertical.min(horizontal).clamp(1.0, ZOOM_MAX)
}

fn widest(figure: &LatticeFigure, states: &[usize]) -> f64 {
    states
        .iter()
        .map(|&state| preferred_width(&figure.states[state]))
        .fold(0.0, f64::max)
}

fn preferred_width(state: &LatticeNode) -> f64 {
    text_width(BOLD, &state.label).max(text_width(SMALL, &state.contents)) + STATE_PADDING
}

/// Returns the rows of states, from the bottom up.
fn arrange_in_rows(figure: &LatticeFigure) -> Vec<Vec<usize>> {
    let is_above = vertical_order(figure);
    let mut rows: Vec<Vec<usize>> = Vec::new();
    let mut remaining: Vec<usize> = (0..figure.states.len()).collect();
    while !remaining.is_empty() {
        let is_minimal = |&state: &usize| remaining.iter().all(|&other| !is_above[state][other]);
        let mut row: Vec<usize> = remaining.iter().copied().filter(is_minimal).collect();

        // To reduce crossings, sort the states of each row by the average column of the smaller states in the row below
        // (the barycenter heuristic).
        let row_below = rows.last().map(Vec::as_slice).unwrap_or_default();
        row.sort_by_key(|&state| barycenter(row_below, &is_above[state]));

        remaining.retain(|state| !row.contains(state));
        rows.push(row);
    }
    rows
}

/// Returns the average column of the states in `row` for which `is_selected[state]` is true, in hundredths of a column.
fn barycenter(row: &[usize], is_selected: &[bool]) -> usize {
    let mut sum = 0;
    let mut count = 0;
    for (column, &state) in row.iter().enumerate() {
        if is_selected[state] {
            sum += column;
            count += 1;
        }
    }
    100 * sum / count.max(1)
}

/// Returns a matrix in which `[high][low]` says whether `high` must be drawn above `low`.
///
/// The matrix is the transitive closure of the pairs in `figure.order` and `figure.origins`, skipping any pair that
/// would create a cycle.
fn vertical_order(figure: &LatticeFigure) -> Vec<Vec<bool>> {
    let mut is_above = vec![vec![false; figure.states.len()]; figure.states.len()];
    // A state normally goes above the state that it was made from. Ignore pairs in which each state was made from the
    // other.
    let one_way_origins = figure
        .origins
        .iter()
        .filter(|(low, high)| !figure.origins.contains(&(*high, *low)));
    for &(low, high) in figure.order.iter().chain(one_way_origins) {
        let is_decided = low == high || is_above[low][high] || is_above[high][low];
        if is_decided {
            continue;
        }

        // Keep the relation transitive: `high` and all states above it are now above `low` and all states below it.
        let mut low_and_below = is_above[low].clone();
        low_and_below[low] = true;
        for (state, row) in is_above.iter_mut().enumerate() {
            if state == high || row[high] {
                for (cell, is_lower) in row.iter_mut().zip(&low_and_below) {
                    *cell |= is_lower;
                }
            }
        }
    }
    is_above
}

/// Returns the points of a line between two states, which curves around all other states if possible. `earlier_lines`
/// is the number of lines that already connect these two states. The new line tries to take a different route than they
/// do.
pub(super) fn route(areas: &[Area], from: usize, to: usize, earlier_lines: usize) -> Vec<Point> {
    if from == to {
        return Vec::new();
    }
    BENDS
        .into_iter()
        .map(|bend| bent_line(areas, from, to, bend))
        .filter(|line| is_clear(areas, line))
        .nth(earlier_lines)
        .unwrap_or_else(|| bent_line(areas, from, to, 0.0))
}

/// Returns the straight line between two states, unless another state is in its way.
pub(super) fn straight_route(areas: &[Area], from: usize, to: usize) -> Option<Vec<Point>> {
    Some(bent_line(areas, from, to, 0.0)).filter(|line| is_clear(areas, line))
}

fn is_clear(areas: &[Area], line: &[Point]) -> bool {
    line.iter().all(|at| areas.iter().all(|area| !touches(*area, *at)))
}

/// Returns points on a parabola from the edge of one state to the edge of another. Its middle is displaced by `bend`.
fn bent_line(areas: &[Area], from: usize, to: usize, bend: f64) -> Vec<Point> {
    let start = areas[from].middle();
    let end = areas[to].middle();
    // A given `bend` must curve to the same side whichever way the line runs. Otherwise, a line from A to B could
    // coincide with a line from B to A that has the opposite bend.
    let sideways = areas[from.min(to)]
        .middle()
        .direction_to(areas[from.max(to)].middle())
        .perpendicular();
    (0..=SEGMENTS_PER_LINE)
        .map(|index| f64::from(index) / f64::from(SEGMENTS_PER_LINE))
        .map(|fraction| start.towards(end, fraction) + sideways * (4.0 * bend * fraction * (1.0 - fraction)))
        .filter(|at| !touches(areas[from], *at) && !touches(areas[to], *at))
        .collect()
}

fn touches(area: Area, at: Point) -> bool {
    area.overlaps(Area::around(at, CORRIDOR_WIDTH, CORRIDOR_WIDTH))
}
