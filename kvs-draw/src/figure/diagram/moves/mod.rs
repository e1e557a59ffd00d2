//! The space-time diagram of a run that consists of moves, such as a puzzle.
//!
//! In such a run, the reader decides which message arrives next and which timer fires, so only the order of events
//! matters. [`columns`] gives each move a position on a logical time axis, and [`layout`] divides up the figure.
//! Delivered messages are drawn as [`arrows`], while the others wait in an [`inbox`] at the end of their receiver's
//! line. The [`ruler`] numbers the moves, and [`remarks`] explain what the servers do.
//!
//! This module builds the [`Diagram`], and draws those parts in order. It also collects the [signs](super::signs): the
//! icons and short labels on a server's line that stand for events such as a timeout or a crash.

mod arrows;
mod columns;
mod inbox;
mod layout;
mod remarks;
mod ruler;

use kvs_player::{RecordedState, Stamp};
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::Input;

use self::columns::MoveColumns;
pub use self::inbox::{Controls, TurnedPages};
use self::layout::{ButtonPlacement, FOOTER_HEIGHT, LEGEND_LOOK, LineEnd, MoveLayout};
use self::ruler::HANDLE_RADIUS;
use super::events::{Events, TimerEvent, TracedFlight};
use super::signs::{SIGN_RADIUS, Sign, SignKind, TokenLabel, state_change_signs};
use super::{Diagram, cards, servers_among};
use crate::figure::canvas::{Canvas, MARGIN};
use crate::figure::faults::describe_clock;
use crate::figure::{FigureGeometry, RunView};
use crate::geometry::{Area, Point};

/// The distance from the latest move to the line that shows the current moment. It keeps the line clear of that move's
/// icon.
const NOW_OFFSET: f64 = 1.4 * SIGN_RADIUS;

/// How to draw a run that consists of moves.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MoveOptions {
    /// The time of each move in the whole run.
    pub instants: Vec<Time>,
    /// The number of moves at the start of the run that set up the puzzle. Only the later moves get numbers in the
    /// diagram.
    pub setup_moves: usize,
    /// Whether the clients, who appear as people, have lines of their own.
    pub shows_people: bool,
    /// The moves that the reader can make, or `None` if the diagram offers no further moves.
    pub controls: Option<Controls>,
}

pub(super) fn draw(
    run: RunView<'_>,
    canvas: &mut Canvas,
    states: &[RecordedState],
    moves: &MoveOptions,
) -> FigureGeometry {
    let contents = MoveContents::new(run, states, moves);
    let mut columns = MoveColumns::horizontal(run, &contents);
    if layout::should_run_down(run, canvas.width, columns.length()) {
        columns = MoveColumns::vertical(run, &contents);
    }
    let layout = MoveLayout::new(run, canvas.width, &contents, &columns);
    let axis = columns.to_axis(run, layout.lines);

    let now = run.now();
    let lines_end = layout.lines.end;
    let now_along = if columns.continue_after(now) {
        (axis.position(now) + NOW_OFFSET).min(lines_end)
    } else {
        lines_end
    };
    let diagram = Diagram {
        run,
        axis,
        now,
        now_along,
        nodes: contents.nodes.clone(),
        first_line: layout.first_line,
        pitch: layout.pitch,
        height: layout.height,
        faults: Vec::new(),
        is_crowded: false,
    };

    diagram.draw_lines(canvas, layout.lines);
    diagram.describe_requests(canvas, &contents.events.bars);
    diagram.draw_ruler(canvas, moves);
    if !run.options.mode.is_debugger() {
        diagram.draw_line_ends(canvas, &contents, &layout.line_end);
    }
    diagram.draw_moves(canvas, &contents, &layout, states);
    FigureGeometry {
        height: layout.height,
        axis: Some(diagram.into_axis()),
    }
}

/// Everything that a diagram of moves shows, before it is laid out.
struct MoveContents<'a> {
    moves: &'a MoveOptions,
    events: Events<'a>,
    states: Vec<&'a RecordedState>,
    /// The nodes that have a line, in order.
    nodes: Vec<NodeId>,
    /// The servers among `nodes`.
    servers: Vec<NodeId>,
    signs: Vec<Sign>,
}

impl<'a> MoveContents<'a> {
    fn new(run: RunView<'a>, states: &'a [RecordedState], moves: &'a MoveOptions) -> Self {
        let mut events = Events::collect(run, 0..run.player.whole_trace().len());
        events
            .flights
            .retain(|flight| flight.loss.is_none() && !flight.is_hidden(run));
        // Several timers can fire on a node within one move, if they have no delay. One icon is enough for all of them.
        events.timers.dedup();

        let nodes = nodes_with_lines(run, &events, moves);
        let servers = servers_among(run, &nodes);

        let mut signs: Vec<Sign> = servers
            .iter()
            .flat_map(|server| state_change_signs(run, *server, states))
            .collect();
        signs.extend(
            events
                .timers
                .iter()
                .filter(|timer| servers.contains(&timer.node))
                .map(timer_sign),
        );
        signs.extend(fault_signs(run));
        let without_sender_line = events.flights.iter().filter(|flight| !nodes.contains(&flight.from));
        signs.extend(without_sender_line.filter_map(|flight| request_sign(run, flight)));

        Self {
            moves,
            events,
            states: states.iter().collect(),
            nodes,
            servers,
            signs,
        }
    }

    /// Returns the messages that are delivered from one line to another, at any time in the run.
    fn deliveries(&self) -> impl Iterator<Item = &TracedFlight<'a>> {
        self.events.flights.iter().filter(|flight| {
            let has_lines = self.nodes.contains(&flight.from) && self.nodes.contains(&flight.to);
            has_lines && flight.from != flight.to && flight.ended.is_some()
        })
    }
}

/// Returns the nodes that get a line: the first client, the servers, and then the other clients. Never empty.
fn nodes_with_lines(run: RunView<'_>, events: &Events<'_>, moves: &MoveOptions) -> Vec<NodeId> {
    let has_request = |client: NodeId| events.bars.iter().any(|bar| bar.operation.client() == client);
    let mut clients = run
        .config
        .client_ids()
        .filter(|client| moves.shows_people && has_request(*client));
    let first_client = clients.next();
    let servers = run.config.server_ids().filter(|server| !run.hides(*server));

    let nodes: Vec<NodeId> = first_client.into_iter().chain(servers).chain(clients).collect();
    if nodes.is_empty() { vec![NodeId(0)] } else { nodes }
}

fn timer_sign(timer: &TimerEvent) -> Sign {
    let kind = if timer.is_heartbeat {
        SignKind::Heartbeat
    } else {
        SignKind::Timeout
    };
    Sign {
        at: timer.at,
        node: timer.node,
        kind,
    }
}

fn fault_signs(run: RunView<'_>) -> Vec<Sign> {
    let inputs = run.player.recording().inputs();
    let mut signs = Vec::new();
    for (index, (at, input)) in inputs.iter().enumerate() {
        let next_input = inputs.get(index + 1).map(|(_, input)| input);
        let (node, text) = match *input {
            Input::Crash(node) if next_input == Some(&Input::Restart(node)) => (node, "reboot".into()),
            Input::Crash(node) => (node, "crash".into()),
            Input::Wipe(node) => (node, "disk wiped".into()),
            Input::Clock { node, offset_us } => (node, describe_clock(offset_us)),
            _ => continue,
        };
        signs.push(Sign {
            at: Stamp {
                time: at.time,
                inputs: index + 1,
            },
            node,
            kind: SignKind::Fault(text),
        });
    }
    signs
}

/// Returns a sign such as `Alice writes` for the arrival of a request, or None for any other message.
fn request_sign(run: RunView<'_>, flight: &TracedFlight<'_>) -> Option<Sign> {
    let request = flight.message.as_request()?;
    let at = flight.ended?;
    let verb = match &request.op {
        KVSOperation::Delete(_) => "deletes",
        op if op.is_write() => "writes",
        _ => "reads",
    };
    let label = TokenLabel {
        text: format!("{} {verb}", run.name(flight.from)),
        hue: run.hue_of(flight.from),
    };
    Some(Sign {
        at,
        node: flight.to,
        kind: SignKind::Request(label),
    })
}

impl Diagram<'_> {
    /// Draws the inbox, the card and the buttons at the end of each line.
    fn draw_line_ends(&self, canvas: &mut Canvas, contents: &MoveContents<'_>, first: &LineEnd) {
        let controls = contents.moves.controls.as_ref();
        for (index, &node) in self.nodes.iter().enumerate() {
            let shift = self.point_at(0.0, index as f64 * self.pitch);
            let shifted = |area: Area| Area::around(area.middle() + shift, area.width(), area.height());
            if let Some(controls) = controls {
                self.draw_inbox(canvas, controls, node, shifted(first.inbox), &contents.events);
            }
            if !self.run.config.is_server(node) {
                continue;
            }

            let card = shifted(first.card);
            let buttons = shifted(first.buttons);
            let fields = if first.button_placement == ButtonPlacement::BesideFields {
                Area {
                    right: buttons.left,
                    ..card
                }
            } else {
                card
            };
            cards::draw_frame(self.run, canvas, node, card);
            cards::draw_contents(self.run, canvas, node, fields);
            if let Some(controls) = controls {
                self.draw_buttons(canvas, controls, node, buttons, first.button_placement);
            }
        }
    }

    /// Draws everything on and between the lines.
    fn draw_moves(
        &self,
        canvas: &mut Canvas,
        contents: &MoveContents<'_>,
        layout: &MoveLayout,
        states: &[RecordedState],
    ) {
        let MoveContents {
            moves,
            events,
            servers,
            signs,
            ..
        } = contents;
        let bands: Vec<_> = servers
            .iter()
            .map(|server| self.draw_status_bands(canvas, *server, states))
            .collect();
        let mut arrows = self.draw_deliveries(canvas, contents);
        // Without controls, there are no inboxes to show the undelivered messages, so draw the relevant ones as
        // crossed-out lines.
        if moves.controls.is_none() && self.run.options.circle.is_some() {
            arrows.extend(self.draw_undelivered_updates(canvas, events));
        }

        let circle_center = self.draw_circle(canvas, &events.marks);
        if let Some(cursor) = self.run.options.mode.cursor() {
            self.draw_signs(canvas, signs, circle_center);
            let far_edge = if self.axis.runs_down {
                canvas.width - HANDLE_RADIUS
            } else {
                layout.height - FOOTER_HEIGHT - MARGIN
            };
            self.draw_cursor(canvas, cursor, far_edge);
        } else {
            self.draw_signs(canvas, signs, None);
        }

        // Place the labels in order of importance, because the first ones get the best spots.
        self.explain_circle(canvas, moves, layout, circle_center);
        self.label_replies(canvas, events);
        for arrow in arrows.extract_if(.., |arrow| arrow.is_circled) {
            self.label_move_arrow(canvas, &arrow);
        }
        self.draw_requests(canvas, &events.bars);
        for server_bands in &bands {
            self.label_status_bands(canvas, server_bands);
        }
        self.quote_marks(canvas, contents);

        // Long labels go first, because they say the most and fit in the fewest spots.
        arrows.sort_by_key(|arrow| arrow.label.len());
        for arrow in arrows.iter().rev() {
            self.label_move_arrow(canvas, arrow);
        }
    }

    /// Says what happens in the circled step, either in a legend below the lines or next to the circle.
    fn explain_circle(&self, canvas: &mut Canvas, moves: &MoveOptions, layout: &MoveLayout, center: Option<Point>) {
        if self.axis.runs_down
            && let Some(legend) = layout::legend(self.run, moves)
        {
            if self.run.options.circle.is_some_and(|circle| circle.at <= self.now.time) {
                canvas.note(LEGEND_LOOK, layout.line_end.inbox.top - MARGIN / 2.0, &legend);
            }
        } else if let Some(center) = center {
            self.label_circle(canvas, center);
        }
    }
}
