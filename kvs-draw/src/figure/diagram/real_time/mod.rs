//! The space-time diagram of a run in which durations matter. Time always runs to the right.
//!
//! [`selection`] chooses the events that fit, and this module lays out a line for each node that takes part in them.
//! Messages become [`arrows`], and [`mod@faults`] become red bands. A server's line shows its terms, or its [`values`]
//! if it has no terms. [`annotations`] adds times and notes. All lengths are in pixels.

mod annotations;
mod arrows;
mod faults;
mod selection;
mod values;

use kvs_process::process::NodeId;

use super::bands::has_bands;
use super::circle::CIRCLE_RADIUS;
use super::events::Events;
use super::signs::state_change_signs;
use super::states::visible_changes;
use super::{Axis, CursorStop, Diagram, cards, names_width, servers_among};
use crate::figure::RunView;
use crate::figure::canvas::{Canvas, MARGIN};
use crate::figure::faults::{FaultSpan, FaultTarget, recent_faults};
use crate::geometry::{Area, Extent, point};
use crate::player::{RecordedState, Stamp};

/// The least distance between lines on a screen.
const SCREEN_PITCH_MIN: f64 = 24.0;
/// The least distance between lines in an exported file, which can be tall enough for labels between the lines.
const FILE_PITCH_MIN: f64 = 68.0;
const PITCH_MAX: f64 = 110.0;
const ROOM_ABOVE_LINES: f64 = 25.0;
const ROOM_BELOW_LINES: f64 = 51.0;
/// The narrowest figure that has room for cards beside its lines.
const WIDTH_WITH_CARDS_MIN: f64 = 640.0;

/// With more nodes than this, only the most recently active ones get a line.
const LINES_MAX: usize = 14;
/// In a cluster of up to this many servers, even idle servers get a line.
const SMALL_CLUSTER_MAX: u32 = 5;

/// With fewer pixels of width per message, the diagram counts as crowded.
const CROWDED_PIXELS_PER_MESSAGE: f64 = 24.0;
/// With fewer pixels of width per message, the nodes' marks are left out.
const MARKS_PIXELS_PER_MESSAGE: f64 = 40.0;

/// Draws the diagram, and returns its time axis.
pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas, states: &[RecordedState]) -> Axis {
    let changes = visible_changes(states);
    let events = selection::select_events(run, canvas.width, &changes);
    let mut faults = recent_faults(run);
    faults.retain(|fault| fault.until >= events.since);

    let nodes = nodes_with_lines(run, &events, &faults);
    let servers = servers_among(run, &nodes);
    let layout = RealTimeLayout::new(run, canvas.width, &nodes, &servers, states);
    let axis = layout.axis(run, &events, &faults);

    let is_crowded = events.flights.len() as f64 > canvas.width / CROWDED_PIXELS_PER_MESSAGE;
    canvas.joins_paths = is_crowded && run.player.is_playing();
    let mut diagram = Diagram {
        run,
        now: run.now(),
        now_along: axis.position(run.now()),
        axis,
        nodes,
        first_line: layout.first_line,
        pitch: layout.pitch,
        faults,
        is_crowded,
    };

    diagram.draw_lines(canvas, layout.lines);
    diagram.describe_requests(canvas, &events.bars);
    if let CardPlacement::BesideLines { height } = layout.card_placement {
        for &server in &servers {
            let center = point(
                canvas.width - 1.0 - cards::WIDTH / 2.0,
                diagram.across(server).unwrap_or_default(),
            );
            cards::draw(run, canvas, server, Area::around(center, cards::WIDTH, height));
        }
    }
    diagram.draw_events(canvas, &events, states, &changes);
    if layout.card_placement == CardPlacement::BelowLines {
        diagram.axis.height += cards::draw_row(run, canvas, &servers, layout.height);
    }
    diagram.into_axis()
}

/// Returns the nodes that get a line: the first client, the servers, and then the other clients.
fn nodes_with_lines(run: RunView<'_>, events: &Events<'_>, faults: &[FaultSpan<'_>]) -> Vec<NodeId> {
    // List the candidates in order of priority.
    let mut candidates = Vec::new();
    if run.config.servers <= SMALL_CLUSTER_MAX {
        candidates.extend(run.config.server_ids());
    }
    candidates.extend(events.bars.iter().rev().map(|bar| bar.operation.client()));
    candidates.extend(events.flights.iter().rev().flat_map(|flight| [flight.from, flight.to]));
    for fault in faults {
        if let FaultTarget::Node(node) = fault.target {
            candidates.push(node);
        }
    }
    if events.bars.is_empty() {
        // Without any requests, show at least the first server and the first client.
        candidates.extend([NodeId(0), NodeId(run.config.servers)]);
    }

    let mut chosen = Vec::new();
    for node in candidates {
        if chosen.len() < LINES_MAX && !chosen.contains(&node) && !run.hides(node) {
            chosen.push(node);
        }
    }

    let mut clients = run.config.client_ids().filter(|node| chosen.contains(node));
    let first_client = clients.next();
    let servers = run.config.server_ids().filter(|node| chosen.contains(node));
    first_client.into_iter().chain(servers).chain(clients).collect()
}

struct RealTimeLayout {
    /// The left and right ends of the lines.
    lines: Extent,
    /// The y coordinate of the first line.
    first_line: f64,
    /// The distance between neighboring lines.
    pitch: f64,
    /// The height of the figure, without any cards below the lines.
    height: f64,
    card_placement: CardPlacement,
    /// Whether any server's line shows bands for its terms or for a field, instead of its values.
    has_bands: bool,
}

/// Where the cards with the servers' current state go.
#[derive(Clone, Copy, PartialEq)]
enum CardPlacement {
    Nowhere,
    BesideLines { height: f64 },
    BelowLines,
}

impl RealTimeLayout {
    fn new(run: RunView<'_>, width: f64, nodes: &[NodeId], servers: &[NodeId], states: &[RecordedState]) -> Self {
        let options = run.options;
        let is_narrow = width < WIDTH_WITH_CARDS_MIN;
        let has_bands = servers.iter().any(|server| has_bands(states, *server));

        // Cards are required if the scene has chosen more fields than the lines can show. They are useful whenever a
        // server has more state than just its values.
        let fields_on_lines = if has_bands { 1 } else { 0 };
        let are_cards_required = options.card.len() > fields_on_lines;
        let are_cards_useful = !options.card.is_empty() || (has_bands && !options.is_file);

        let mut room = options.height;
        if options.cursor.is_some() || (are_cards_required && is_narrow && !options.is_file) {
            room -= cards::row_height(run, servers, width);
        }
        let gaps = nodes.len().saturating_sub(1) as f64;
        let pitch_min = if options.is_file {
            FILE_PITCH_MIN
        } else {
            SCREEN_PITCH_MIN
        };
        let pitch = ((room - ROOM_ABOVE_LINES - ROOM_BELOW_LINES) / gaps.max(1.0)).clamp(pitch_min, PITCH_MAX);

        let card_height = cards::height(run, servers, cards::WIDTH);
        let card_placement = if options.cursor.is_some() {
            // The debugger draws the cards as a separate figure.
            CardPlacement::Nowhere
        } else if are_cards_useful && !is_narrow && card_height <= pitch {
            CardPlacement::BesideLines { height: card_height }
        } else if are_cards_required {
            CardPlacement::BelowLines
        } else {
            CardPlacement::Nowhere
        };

        let mut first_line = ROOM_ABOVE_LINES;
        let mut right_margin = MARGIN;
        if let CardPlacement::BesideLines { height } = card_placement {
            right_margin = cards::WIDTH + 3.0 * MARGIN;
            if nodes.first() == servers.first() {
                first_line = first_line.max(height / 2.0 + 1.0);
            }
        }
        Self {
            lines: Extent {
                start: names_width(run, nodes),
                end: width - right_margin,
            },
            first_line,
            pitch,
            height: first_line + pitch * gaps + ROOM_BELOW_LINES,
            card_placement,
            has_bands,
        }
    }

    /// Returns an axis with a knot wherever something begins or ends.
    fn axis(&self, run: RunView<'_>, events: &Events<'_>, faults: &[FaultSpan<'_>]) -> Axis {
        let horizon = run.player.horizon();
        let inputs = run
            .player
            .recording()
            .inputs()
            .partition_point(|(at, _)| at.time <= horizon);
        let mut stamps = vec![Stamp { time: horizon, inputs }];
        stamps.extend(
            events
                .bars
                .iter()
                .flat_map(|bar| [bar.called, bar.ended.unwrap_or(bar.called)]),
        );
        stamps.extend(
            events
                .flights
                .iter()
                .flat_map(|flight| [flight.sent, flight.ended.unwrap_or(flight.sent)]),
        );
        stamps.extend(faults.iter().map(|fault| fault.from.max(events.since)));
        if let Some(cursor) = run.options.cursor {
            stamps.extend(cursor.stops.iter().map(CursorStop::stamp));
        }

        // On a screen, the axis starts at time zero, so that the reader can go back there. An exported file starts with
        // its first event, unless that event may have a sign, which needs room on both sides.
        let may_start_with_sign = self.has_bands && events.bars.is_empty();
        let start = if run.options.cursor.is_some() {
            events.since
        } else if run.options.is_file && !may_start_with_sign {
            stamps.iter().copied().min().unwrap_or_default()
        } else {
            Stamp::default()
        };
        stamps.push(events.since);

        let extent = Extent {
            end: self.lines.end - 2.0 * MARGIN,
            ..self.lines
        };
        let mut axis = Axis::real_time(start, stamps, extent, self.height);
        // In the debugger and in a file, the run can't grow any longer, so it may fill the width.
        if run.options.cursor.is_some() {
            axis.stretch_to(extent.end - CIRCLE_RADIUS);
        } else if run.options.is_file {
            axis.stretch_to(extent.end);
        }
        axis
    }
}

impl Diagram<'_> {
    /// Draws everything on and between the lines.
    fn draw_events(
        &self,
        canvas: &mut Canvas,
        events: &Events<'_>,
        states: &[RecordedState],
        changes: &[&RecordedState],
    ) {
        let arrows = self.place_arrows(canvas, &events.flights, changes);

        // Labels that are placed first get the best spots, so the rest is in order of importance.
        self.draw_times(canvas);
        if let Some(center) = self.draw_circle(canvas, &events.marks) {
            self.label_circle(canvas, center);
        }
        self.draw_requests(canvas, &events.bars);
        self.draw_notes(canvas);
        for fault in &self.faults {
            self.draw_fault(canvas, fault);
        }
        for &node in &self.nodes {
            if has_bands(states, node) {
                let bands = self.draw_bands(canvas, node, states);
                self.draw_signs(canvas, &state_change_signs(self.run, node, states), None);
                self.label_bands(canvas, &bands);
            } else {
                self.draw_values(canvas, node, changes, events.since);
            }
        }
        self.draw_arrows(canvas, arrows, events, changes);
        if events.flights.len() as f64 <= canvas.width / MARKS_PIXELS_PER_MESSAGE {
            self.draw_marks(canvas, &events.marks);
        }
    }
}
