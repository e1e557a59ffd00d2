//! Places the nodes' lines, the servers' [`cards`] and the time [`Axis`] of a space-time diagram in real time.
//!
//! Horizontal lines share the available height. In a narrow figure, the lines are vertical, and as long as their labels
//! need. If the author has chosen fields for the cards, they stand at the heads of the servers' lines. All lengths are
//! in pixels.

use kvs_player::Stamp;
use kvs_process::process::NodeId;

use super::arrows::Traffic;
use super::rooms::LabelRooms;
use super::selection::Selection;
use crate::figure::canvas::{Canvas, LINE, MARGIN};
use crate::figure::diagram::axis::Spacing;
use crate::figure::diagram::cards::{self, Cards};
use crate::figure::diagram::circle::CIRCLE_RADIUS;
use crate::figure::diagram::cursor::card_row_height;
use crate::figure::diagram::grid::{Grid, HEADER_HEIGHT, names_width};
use crate::figure::diagram::{Axis, CursorStop};
use crate::figure::{DisplayMode, RunView, culprit};
use crate::geometry::{Area, Extent, Point, point};

/// The least distance between horizontal lines on a screen.
const SCREEN_PITCH_MIN: f64 = 24.0;
/// The least distance between horizontal lines in an exported file, which can be tall enough for labels between them.
const FILE_PITCH_MIN: f64 = 68.0;
const PITCH_MAX: f64 = 160.0;
const ROOM_ABOVE_LINES: f64 = 30.0;
const ROOM_BELOW_LINES: f64 = 51.0;
/// The narrowest figure that has room for cards beside its lines.
const WIDTH_WITH_CARDS_MIN: f64 = 640.0;
/// The height that a card should keep to.
const CARD_HEIGHT: f64 = 92.0;

/// With less room for each line, time runs to the right even in a narrow figure.
const VERTICAL_PITCH_MIN: f64 = 48.0;
/// The least distance between vertical lines that have cards above them.
const VERTICAL_PITCH_WITH_CARDS_MIN: f64 = 70.0;
/// The room for the times to the left of vertical lines.
const TIME_GUTTER: f64 = 22.0;
/// The room for a label before the first event on a vertical line, and after the last.
const VERTICAL_INSET: f64 = LINE + MARGIN;
/// The factor by which labels may be squeezed together, so that the diagram needn't scroll.
const SQUEEZE_MAX: f64 = 1.15;
/// The longest vertical axis.
const VERTICAL_LENGTH_MAX: f64 = 900.0;

pub(super) struct RealTimeLayout {
    pub(super) grid: Grid,
    pub(super) cards: Cards,
    pub(super) card_areas: CardAreas,
}

/// The size of the cards, and the position of their middles along the axis.
pub(super) struct CardAreas {
    size: Point,
    along: f64,
}

impl CardAreas {
    pub(super) fn of(&self, grid: &Grid, server: NodeId) -> Area {
        let middle = grid.point_at(self.along, grid.across(server).unwrap_or_default());
        Area::around(middle, self.size.x, self.size.y)
    }
}

impl RealTimeLayout {
    pub(super) fn new(run: RunView<'_>, canvas: &Canvas, selection: &Selection<'_>, traffic: &Traffic<'_>) -> Self {
        let vertical_pitch = (canvas.width - TIME_GUTTER) / selection.contents.nodes.len().max(1) as f64;
        let planner = Planner {
            run,
            selection,
            traffic,
            width: canvas.width,
            runs_down: canvas.is_narrow() && vertical_pitch >= VERTICAL_PITCH_MIN && !run.options.mode.is_debugger(),
        };
        if planner.runs_down {
            planner.vertical(vertical_pitch)
        } else {
            planner.horizontal()
        }
    }
}

struct Planner<'a> {
    run: RunView<'a>,
    selection: &'a Selection<'a>,
    traffic: &'a Traffic<'a>,
    width: f64,
    runs_down: bool,
}

impl Planner<'_> {
    fn horizontal(&self) -> RealTimeLayout {
        let Self { run, width, .. } = *self;
        let contents = &self.selection.contents;
        let cards = self.cards(cards::WIDTH, width >= WIDTH_WITH_CARDS_MIN);
        let (room, pitch_min) = match run.options.mode {
            DisplayMode::Screen => (run.options.height, SCREEN_PITCH_MIN),
            DisplayMode::File => (run.options.height, FILE_PITCH_MIN),
            DisplayMode::Debugger(_) => {
                let row = card_row_height(run, &contents.servers, width);
                (run.options.height - row, SCREEN_PITCH_MIN)
            }
        };

        // A card is centered on its line, and the first and the last line may have one.
        let above = ROOM_ABOVE_LINES.max(cards.height() / 2.0 + 1.0);
        let below = ROOM_BELOW_LINES.max(cards.height() / 2.0 + 1.0);
        let gaps = contents.nodes.len().saturating_sub(1) as f64;
        let pitch = ((room - above - below) / gaps.max(1.0)).clamp(pitch_min, PITCH_MAX);
        let pitch = pitch.max(cards.height() + MARGIN);
        let height = above + pitch * gaps + below;

        let start = if cards.is_empty() {
            names_width(run, &contents.nodes)
        } else {
            cards::WIDTH + 2.0 * MARGIN
        };
        let lines = Extent {
            start,
            end: width - MARGIN,
        };
        let extent = Extent {
            end: lines.end - 2.0 * MARGIN,
            ..lines
        };
        let axis = self.axis(self.spacing(extent.length()), extent);
        RealTimeLayout {
            grid: Grid {
                now: run.now(),
                now_along: axis.position(run.now()),
                axis,
                lines,
                first_line: above,
                pitch,
                label_limit: point(lines.end, height - MARGIN),
                height,
            },
            card_areas: CardAreas {
                size: point(cards::WIDTH, cards.height()),
                along: 1.0 + cards::WIDTH / 2.0,
            },
            cards,
        }
    }

    fn vertical(&self, pitch: f64) -> RealTimeLayout {
        let run = self.run;
        let card_width = pitch - MARGIN;
        let cards = self.cards(card_width, pitch >= VERTICAL_PITCH_WITH_CARDS_MIN);
        let verdict_height = if culprit::anomaly(run).is_some() {
            2.0 * LINE
        } else {
            0.0
        };
        let tail = VERTICAL_INSET + verdict_height;
        let head = HEADER_HEIGHT.max(cards.height() + MARGIN);

        let start = head + VERTICAL_INSET;
        let available = (run.options.height - start - tail - MARGIN).max(VERTICAL_INSET);
        let is_file = run.options.mode.is_file();
        let spacing = self.spacing(if is_file { VERTICAL_LENGTH_MAX } else { available });
        let needed = spacing.length_needed().min(VERTICAL_LENGTH_MAX);
        let length = match needed {
            _ if is_file => available.max(SQUEEZE_MAX * needed),
            _ if needed <= SQUEEZE_MAX * available => available,
            _ => needed,
        };

        let end = start + length;
        let axis = self.axis(spacing, Extent { start, end });
        let lines = Extent {
            start: head,
            end: end + tail,
        };
        RealTimeLayout {
            grid: Grid {
                now: run.now(),
                now_along: axis.position(run.now()),
                axis,
                lines,
                first_line: TIME_GUTTER + pitch / 2.0,
                pitch,
                label_limit: point(self.width, lines.end),
                height: lines.end + MARGIN,
            },
            card_areas: CardAreas {
                size: point(card_width, cards.height()),
                along: 1.0 + cards.height() / 2.0,
            },
            cards,
        }
    }

    /// Returns the cards, if there is room for them and nothing else shows the fields that the author has chosen.
    fn cards(&self, width: f64, has_room: bool) -> Cards {
        let options = self.run.options;
        // The lines themselves show the values.
        let has_fields = options.cards.fields.iter().any(|field| field != "values");
        // The debugger draws the cards as a separate figure.
        if !has_room || !has_fields || options.has_stage || options.mode.is_debugger() {
            return Cards::default();
        }
        Cards::new(self.run, &self.selection.contents.servers, point(width, CARD_HEIGHT))
    }

    /// Spaces the events. The pills only get room of their own if an axis of this length has enough for all labels.
    fn spacing(&self, length: f64) -> Spacing {
        let labels = LabelRooms {
            run: self.run,
            contents: &self.selection.contents,
            runs_down: self.runs_down,
            end: latest_simulated_moment(self.run),
        };
        let since = self.selection.contents.events.since;
        let mut stamps = self.notable_moments();
        let start = match self.run.options.mode {
            // Start at time zero, so that the reader can go back to the beginning of the run.
            DisplayMode::Screen => Stamp::default(),
            DisplayMode::File | DisplayMode::Debugger(_) => since,
        };
        stamps.push(since);

        let mut rooms = labels.on_lines();
        let without_pills = Spacing::new(start, &stamps, &rooms);
        rooms.extend(labels.of_pills(self.traffic));
        let with_pills = Spacing::new(start, &stamps, &rooms);
        if with_pills.length_needed() <= SQUEEZE_MAX * length {
            with_pills
        } else {
            without_pills
        }
    }

    fn axis(&self, spacing: Spacing, extent: Extent) -> Axis {
        let mut axis = Axis {
            runs_down: self.runs_down,
            nodes: self.selection.contents.nodes.clone(),
            ..spacing.into_axis(extent)
        };
        match self.run.options.mode {
            // On a screen, the run can still grow, so don't stretch a short run to the full length.
            DisplayMode::Screen => {}
            DisplayMode::File => axis.stretch_to(extent.end),
            DisplayMode::Debugger(_) => axis.stretch_to(extent.end - CIRCLE_RADIUS),
        }
        axis
    }

    /// Returns the moments that need a position of their own on the axis, in no particular order.
    fn notable_moments(&self) -> Vec<Stamp> {
        let events = &self.selection.contents.events;
        let mut stamps = vec![latest_simulated_moment(self.run)];
        for bar in &events.bars {
            stamps.extend([bar.called, bar.ended.unwrap_or(bar.called)]);
        }
        for flight in &events.flights {
            stamps.extend([flight.sent, flight.ended.unwrap_or(flight.sent)]);
        }
        stamps.extend(self.selection.faults.iter().map(|fault| fault.from.max(events.since)));
        if let DisplayMode::Debugger(cursor) = self.run.options.mode {
            stamps.extend(cursor.stops.iter().map(CursorStop::stamp));
        }
        stamps
    }
}

fn latest_simulated_moment(run: RunView<'_>) -> Stamp {
    let time = run.player.horizon();
    let inputs = run.player.recording().inputs();
    Stamp {
        time,
        inputs: inputs.partition_point(|(at, _)| at.time <= time),
    }
}
