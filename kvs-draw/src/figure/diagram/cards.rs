//! Lays out and draws the cards that show each server's current state in the space-time diagram.
//!
//! A card has a title with the server's name and role. Below it, the [fields](super::fields) flow from left to right,
//! and wrap like words. Cards are drawn either at the ends of the servers' lines, or in a row below the diagram. All
//! lengths are in pixels.

use kvs_process::process::NodeId;
use kvs_process::status::ServerRole;

use super::CircleTone;
use super::fields::{CELL_GAP, CardCell, CardField, FieldContent, card_fields};
use crate::colors::{Hue, hue_of_term};
use crate::figure::RunView;
use crate::figure::canvas::{Canvas, END, MARGIN, MIDDLE, START, fitted, text_width};
use crate::figure::look::{BAD, BOLD, DASHED, INVERSE, Look, MUTED, OUTLINE, PLAIN, SMALL, SOLID, STRONG, THICK};
use crate::geometry::{Area, Point, point};

/// The width of a card at the end of a horizontal line.
pub(super) const WIDTH: f64 = 196.0;
pub(super) const PADDING: f64 = 7.0;
const CORNER_RADIUS: f64 = 10.0;
const TITLE_HEIGHT: f64 = 23.0;

const FIELD_GAP: f64 = 9.0;
/// A field that is too wide for its card is cut off this far from the right edge.
const CLIP_MARGIN: f64 = 2.0;
const HEADING_HEIGHT: f64 = 13.0;
const TEXT_HEIGHT: f64 = 18.0;

const CELL_HEIGHT: f64 = 31.0;
const CELL_CORNER_RADIUS: f64 = 6.0;
/// Half the distance between the two lines of text in a cell.
const CELL_LINE_OFFSET: f64 = 6.5;
/// The width of two typical cells.
const TWO_CELLS_WIDTH: f64 = 76.0;

const LEGEND: &str = "A dashed entry isn't known to be committed.";
const LEGEND_HEIGHT: f64 = 13.0;

/// Returns the height that the tallest of these servers' cards needs.
pub(super) fn height(run: RunView<'_>, servers: &[NodeId], width: f64) -> f64 {
    // Always leave room for a row of cells, so that the layout doesn't jump when the first log entry appears.
    let height_min = TITLE_HEIGHT + HEADING_HEIGHT + CELL_HEIGHT + MARGIN;
    servers
        .iter()
        .map(|server| CardLayout::new(run, *server, width).height)
        .fold(height_min, f64::max)
}

/// Returns the height to reserve for [`draw_row`].
///
/// In the debugger, this doesn't depend on the selected step, so the diagram stays in place while the cursor moves.
pub(super) fn row_height(run: RunView<'_>, servers: &[NodeId], width: f64) -> f64 {
    if run.for_cards().is_none() {
        return 0.0;
    }
    let legend_height = if run.options.mode.is_debugger() {
        LEGEND_HEIGHT
    } else {
        0.0
    };
    height(run, servers, row_pitch(run, servers, width) - MARGIN) + MARGIN + legend_height
}

/// Draws the servers' cards side by side, and returns the height that they take up.
pub(super) fn draw_row(run: RunView<'_>, canvas: &mut Canvas, servers: &[NodeId], top: f64) -> f64 {
    let Some(run) = run.for_cards() else { return 0.0 };
    let pitch = row_pitch(run, servers, canvas.width);
    let height = height(run, servers, pitch - MARGIN);
    for (index, server) in servers.iter().enumerate() {
        let corner = point(index as f64 * pitch + MARGIN / 2.0, top);
        draw(run, canvas, *server, Area::from_corner(corner, pitch - MARGIN, height));
    }

    // Only the debugger needs this legend. Puzzles come with their own.
    if run.options.mode.is_debugger() && servers.iter().any(|server| has_uncommitted_cell(run, *server)) {
        let center = point(canvas.width / 2.0, top + height + (LEGEND_HEIGHT + MARGIN) / 2.0);
        canvas.text(SMALL + MUTED, center, MIDDLE, LEGEND);
        return height + MARGIN + LEGEND_HEIGHT;
    }
    height + MARGIN
}

/// Returns the distance between the left edges of neighboring cards in a row.
fn row_pitch(run: RunView<'_>, servers: &[NodeId], width: f64) -> f64 {
    let share = width / servers.len().max(1) as f64;
    if run.options.mode.is_debugger() {
        share
    } else {
        share.min(WIDTH)
    }
}

fn has_uncommitted_cell(run: RunView<'_>, server: NodeId) -> bool {
    card_fields(run, server).iter().any(|field| match &field.content {
        FieldContent::Cells { cells, .. } => cells.iter().any(|cell| !cell.is_committed),
        FieldContent::Text { .. } => false,
    })
}

pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas, node: NodeId, area: Area) {
    draw_frame(run, canvas, node, area);
    draw_contents(run, canvas, node, area);
}

/// Draws a card's outline. It turns red once the server has taken the step where the run goes wrong.
pub(super) fn draw_frame(run: RunView<'_>, canvas: &mut Canvas, node: NodeId, area: Area) {
    let is_culprit = run
        .options
        .circle
        .is_some_and(|circle| circle.node == node && circle.tone == CircleTone::Bad && circle.at <= run.world.now());
    let look = if is_culprit {
        OUTLINE + THICK + BAD
    } else {
        OUTLINE + MUTED
    };
    canvas.rounded(look, area, CORNER_RADIUS);
}

/// Draws a card's title and fields, and describes them for screen readers.
pub(super) fn draw_contents(run: RunView<'_>, canvas: &mut Canvas, node: NodeId, area: Area) {
    let name = run.name(node);
    let title_y = area.top + TITLE_HEIGHT / 2.0 + 1.0;
    canvas.text(
        STRONG,
        point(area.left + PADDING, title_y),
        START,
        &fitted(STRONG, name, area.width() - PADDING),
    );

    let (role, look) = role_and_look(run, node);
    if text_width(STRONG, name) + text_width(look, role) < area.width() - PADDING - MARGIN {
        canvas.text(look, point(area.right - MARGIN - 1.0, title_y), END, role);
    }
    if !run.world.is_up(node) {
        canvas.describe(&format!("{name} is down"));
        return;
    }

    let mut descriptions = Vec::new();
    if !role.is_empty() {
        descriptions.push(role.to_owned());
    }
    for placed in CardLayout::new(run, node, area.width()).fields {
        placed.draw(canvas, area);
        descriptions.push(placed.description());
    }
    canvas.describe(&format!("{name}: {}", descriptions.join("; ")));
}

/// Returns the role to show beside a server's name, and its style. A fault such as `crashed` replaces the role.
fn role_and_look(run: RunView<'_>, node: NodeId) -> (&'static str, Look) {
    if let Some(fault) = run.current_fault(node, &[]) {
        return (fault, BOLD + BAD);
    }
    let status = run.world.node(node).status();
    match status.role {
        Some(role) if status.leads => (role.name(), BOLD + status.term.map_or(Hue::None, hue_of_term)),
        Some(ServerRole::Replica) | None => ("", PLAIN),
        Some(role) => (role.name(), SMALL + MUTED),
    }
}

/// A server's fields, arranged in rows.
struct CardLayout {
    fields: Vec<PlacedField>,
    height: f64,
}

impl CardLayout {
    fn new(run: RunView<'_>, node: NodeId, width: f64) -> Self {
        let right = width - MARGIN;
        let mut fields = Vec::new();
        let mut offset = point(PADDING, TITLE_HEIGHT);
        let mut bottom = TITLE_HEIGHT;
        for mut field in card_fields(run, node) {
            // Work out how much width the field needs to stay in the current row. A field with cells only needs room
            // for two of them, except in the debugger, where all of them must fit.
            let has_cells = matches!(field.content, FieldContent::Cells { .. });
            let mut width_needed = field.content.width();
            if has_cells && !run.options.mode.is_debugger() {
                width_needed = width_needed.min(TWO_CELLS_WIDTH);
            }
            width_needed = width_needed.max(text_width(SMALL, field.name));
            if offset.x > PADDING && offset.x + width_needed > right {
                offset = point(PADDING, bottom);
            }

            let room = right - offset.x;
            field.content.shrink_to(room);
            let heading = field.heading(room);
            let field_right = offset.x + field.content.width().max(text_width(SMALL, &heading));
            fields.push(PlacedField { field, heading, offset });

            let content_height = if has_cells { CELL_HEIGHT } else { TEXT_HEIGHT };
            bottom = bottom.max(offset.y + HEADING_HEIGHT + content_height);
            offset.x = field_right + FIELD_GAP;
        }
        Self {
            fields,
            height: bottom + MARGIN,
        }
    }
}

struct PlacedField {
    field: CardField,
    heading: String,
    /// The field's top left corner, relative to the card's.
    offset: Point,
}

impl PlacedField {
    fn draw(&self, canvas: &mut Canvas, card: Area) {
        let Point { x, y } = point(card.left, card.top) + self.offset;
        canvas.text(
            SMALL + MUTED,
            point(x, y + HEADING_HEIGHT / 2.0 - 1.0),
            START,
            &self.heading,
        );

        let top = y + HEADING_HEIGHT;
        let room = card.right - x - CLIP_MARGIN;
        match &self.field.content {
            FieldContent::Text { text, look } => {
                canvas.text(
                    *look,
                    point(x, top + TEXT_HEIGHT / 2.0 + 1.0),
                    START,
                    &fitted(*look, text, room),
                );
                if text_width(*look, text) > room {
                    canvas.tooltip(text.clone());
                }
            }
            FieldContent::Cells { cells, .. } => {
                let mut left = x;
                for cell in cells {
                    let width = cell.width().min(room - (left - x));
                    draw_cell(
                        canvas,
                        cell,
                        Area::from_corner(point(left, top), width, CELL_HEIGHT - 1.0),
                    );
                    left += width + CELL_GAP;
                }
            }
        }
    }

    fn description(&self) -> String {
        let name = self.field.name;
        match &self.field.content {
            FieldContent::Text { text, .. } => format!("{name} {text}"),
            FieldContent::Cells { cells, .. } => {
                let cells: Vec<String> = cells.iter().map(CardCell::description).collect();
                format!("{name} {}", cells.join(", "))
            }
        }
    }
}

fn draw_cell(canvas: &mut Canvas, cell: &CardCell, area: Area) {
    let hue = cell.hue;
    let fill = if cell.is_committed { SOLID } else { OUTLINE + DASHED };
    canvas.rounded(fill + hue, area, CELL_CORNER_RADIUS);

    let Point { x, y } = area.middle();
    let ink = if cell.is_committed { INVERSE } else { PLAIN };
    let offset = if cell.term.is_empty() { 0.0 } else { CELL_LINE_OFFSET };
    canvas.text(
        BOLD + hue + ink,
        point(x, y - offset),
        MIDDLE,
        &fitted(BOLD, &cell.text, area.width()),
    );
    canvas.text(SMALL + hue + ink, point(x, y + offset), MIDDLE, &cell.term);
}
