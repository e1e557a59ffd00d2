//! Figures: pictures of one aspect of a run, such as its logs, its votes or its hash ring.
//!
//! A figure depends only on a run, a moment and its [`FigureOptions`], so the same code serves the playground, the book
//! and exported SVG files. [`draw`] dispatches to one module per [`Figure`]. Each of them reads the run through a
//! `RunView`, and draws on a `Canvas`, which also collects a description for screen readers. [`lattice`] and [`order`]
//! draw their own data instead of a run.
//!
//! Colors mean the same in all figures: red is a fault or a wrong answer, and green is a confirmation. Each client,
//! term and shard has its own [color](crate::colors).
//!
//! A new figure also needs a variant in `crates/kvs-process/src/store/figure.rs`.

mod canvas;
mod culprit;
mod diagram;
mod disk;
mod faults;
mod lanes;
pub mod lattice;
mod load;
mod logs;
mod look;
mod offer;
pub mod order;
mod ring;
mod run_view;
mod versions;
mod votes;

use kvs_player::Player;
use kvs_process::process::NodeId;
use kvs_process::store::{Figure, Guarantee};
use kvs_process::time::Time;
use kvs_sim::schedule::CardChoices;

use self::canvas::{Canvas, MARGIN, NOTE_HEIGHT};
pub use self::diagram::{
    Axis, Circle, CircleTone, Controls, CursorStop, MoveOptions, StepCursor, TurnedPages, draw_margins,
    is_redundant_mark,
};
use self::look::{BAD, STRONG};
pub use self::offer::{Offer, WaitingMessage};
use self::run_view::{OutcomeLabel, RunView, SEARCH_LIMIT, Tone, restarted};
use crate::markup::Element;

/// Figures are never drawn narrower than this, in pixels.
const WIDTH_MIN: f64 = 300.0;
/// A figure that is enlarged by this factor has no type below 13 pixels.
const ZOOM_MAX: f64 = 1.24;
/// A figure is only enlarged as far as it stays this wide in its own units.
const ZOOMED_WIDTH_MIN: f64 = 330.0;

/// The size of a figure, and what it should show.
#[derive(Clone, Copy)]
pub struct FigureOptions<'a> {
    /// The width in pixels.
    pub width: f64,
    /// The available height in pixels. A figure with many rows exceeds it.
    pub height: f64,
    /// The names of the nodes and of the kinds of messages to leave out.
    pub hidden: &'a [String],
    /// Whether the stage is shown, too. The space-time diagram then leaves the servers' cards to it.
    pub has_stage: bool,
    /// The clients that get a line or a lane before their first request, so that the picture doesn't jump.
    pub expected_clients: &'a [NodeId],
    /// When a scene's setup ends. Until then, the space-time diagram draws the servers' messages faintly.
    pub setup_end: Time,
    /// The author's notes. Only the space-time diagram shows them.
    pub notes: &'a [FigureNote<'a>],
    /// How far the reader has dragged a spare server toward the hash ring, in pixels to the right and down. None if
    /// the reader may not add servers.
    pub spare_drag: Option<(f64, f64)>,
    /// Where the figure will be shown.
    pub mode: DisplayMode<'a>,
    /// The order of the servers, and the parts of their state to show.
    pub cards: &'a CardChoices,
    /// The guarantees that the scene is about. A figure calls no others broken, except for those of the store.
    pub stated_guarantees: &'a [Guarantee],
    /// The step that the space-time diagram circles.
    pub circle: Option<&'a Circle>,
    /// Makes the space-time diagram show the run as a series of moves, such as deliveries, instead of in real time.
    pub moves: Option<&'a MoveOptions>,
}

impl FigureOptions<'_> {
    /// Creates the options for a figure of this size that hides nothing.
    pub fn new(width: f64, height: f64) -> Self {
        Self {
            width,
            height,
            hidden: &[],
            has_stage: false,
            expected_clients: &[],
            setup_end: Time::ZERO,
            notes: &[],
            spare_drag: None,
            mode: DisplayMode::Screen,
            cards: CardChoices::NONE,
            stated_guarantees: &[],
            circle: None,
            moves: None,
        }
    }
}

/// Where a figure will be shown.
#[derive(Clone, Copy)]
pub enum DisplayMode<'a> {
    /// On a page where the reader can play and rewind the run.
    Screen,
    /// In an exported file. The figure needn't fit a screen, and has no animations.
    File,
    /// In the debugger, where the space-time diagram shows a finished run with a cursor on one of its steps.
    Debugger(&'a StepCursor<'a>),
}

impl<'a> DisplayMode<'a> {
    fn is_file(self) -> bool {
        matches!(self, Self::File)
    }

    fn is_debugger(self) -> bool {
        matches!(self, Self::Debugger(_))
    }

    fn cursor(self) -> Option<&'a StepCursor<'a>> {
        match self {
            Self::Debugger(cursor) => Some(cursor),
            Self::Screen | Self::File => None,
        }
    }
}

/// An author's remark about a node at one moment.
#[derive(Clone, Copy, Debug)]
pub struct FigureNote<'a> {
    /// When the note applies.
    pub time: Time,
    /// The node that the note is about.
    pub node: NodeId,
    /// The remark.
    pub text: &'a str,
}

/// A figure at one moment.
#[derive(Clone, Debug, PartialEq)]
pub struct Drawing {
    /// The `svg` element.
    pub root: Element,
    /// The height in pixels.
    pub height: f64,
    /// What the figure shows, in sentences for screen readers.
    pub description: String,
    /// The time axis of [`Figure::Time`].
    pub axis: Option<Axis>,
}

impl Drawing {
    /// Returns the drawing as an SVG file with its styles.
    pub fn into_svg(self) -> String {
        self.root.into_svg_file(crate::STYLES)
    }
}

/// If a figure has nothing to show at the player's current moment, returns the sentence that it shows instead.
pub fn why_empty(figure: Figure, player: &Player) -> Option<&'static str> {
    let options = FigureOptions::new(WIDTH_MIN, WIDTH_MIN);
    let mut canvas = Canvas::new(options.width);
    draw_contents(figure, RunView::new(player, &options), &mut canvas);
    canvas.placeholder
}

/// Returns a figure that shows something of the run for which the stage has no room: a card has only the end of its
/// log, so an entry that is overwritten needs the logs.
pub fn suggest(player: &Player) -> Option<Figure> {
    let options = FigureOptions::new(WIDTH_MIN, WIDTH_MIN);
    logs::shows_overwritten_entry(RunView::new(player, &options)).then_some(Figure::Logs)
}

/// Draws a figure of the player's run at its current moment.
pub fn draw(figure: Figure, player: &Player, options: &FigureOptions<'_>) -> Drawing {
    let run = RunView::new(player, options);
    let anomaly = culprit::describe_anomaly(run);
    let has_note = anomaly.is_some() && culprit::needs_note(run, figure);

    // A note about the anomaly will go below the figure. Shrink the figure, so that both fit into the available height.
    let mut options = *options;
    if has_note {
        options.height -= NOTE_HEIGHT;
    }
    let run = RunView::new(player, &options);

    let mut canvas = Canvas::new(options.width.max(WIDTH_MIN));
    let FigureGeometry { mut height, axis } = draw_contents(figure, run, &mut canvas);

    if let Some(anomaly) = anomaly {
        if has_note {
            height = canvas.note(BAD + STRONG, height, &anomaly);
        } else {
            canvas.describe(&anomaly);
        }
    }
    let (root, description) = canvas.finish(figure, height);
    Drawing {
        root,
        height,
        description,
        axis,
    }
}

/// Like [`draw`], but in larger type, as far as the room allows. The drawing has no [axis](Drawing::axis).
pub fn draw_enlarged(figure: Figure, player: &Player, options: &FigureOptions<'_>) -> Drawing {
    let mut zoom = (options.width / ZOOMED_WIDTH_MIN).clamp(1.0, ZOOM_MAX);
    // Some figures stretch their rows to the height, so a second attempt must not get more of it.
    let height_in_units = options.height / zoom;
    let draw_at = |zoom: f64| {
        let in_units = FigureOptions {
            width: options.width / zoom,
            height: height_in_units,
            spare_drag: options.spare_drag.map(|(right, down)| (right / zoom, down / zoom)),
            ..*options
        };
        draw(figure, player, &in_units)
    };
    let mut drawing = draw_at(zoom);

    // A figure that grows with time has to scroll anyway.
    let grows = matches!(figure, Figure::Time | Figure::Lanes) && options.moves.is_none();
    if zoom * drawing.height > options.height + 1.0 && zoom > 1.0 && !grows {
        zoom = (options.height / drawing.height).max(1.0);
        drawing = draw_at(zoom);
    }

    let height = zoom * drawing.height;
    let attributes = &mut drawing.root.attributes;
    attributes.retain(|(name, _)| name != "width" && name != "height");
    Drawing {
        root: drawing
            .root
            .at("width", options.width.max(WIDTH_MIN))
            .at("height", height),
        height,
        axis: None,
        ..drawing
    }
}

/// The height and the time axis of a figure that has been drawn. Both are copied into the resulting [`Drawing`].
struct FigureGeometry {
    height: f64,
    axis: Option<Axis>,
}

fn draw_contents(figure: Figure, run: RunView<'_>, canvas: &mut Canvas) -> FigureGeometry {
    let without_axis = |height| FigureGeometry { height, axis: None };
    match figure {
        Figure::Time => diagram::draw(run, canvas),
        Figure::Disk => without_axis(disk::draw(run, canvas)),
        Figure::Logs => without_axis(logs::draw(run, canvas)),
        Figure::Votes => without_axis(votes::draw(run, canvas)),
        Figure::Versions => without_axis(versions::draw(run, canvas)),
        Figure::Ring => without_axis(ring::draw(run, canvas)),
        Figure::Lanes => without_axis(lanes::draw(run, canvas)),
        Figure::Load => without_axis(load::draw(run, canvas)),
    }
}

/// Draws a centered text, wrapped to `width` pixels.
pub fn draw_caption(text: &str, width: f64) -> Drawing {
    let mut canvas = Canvas::new(width);
    let height = canvas.note(STRONG, MARGIN, text);
    let (mut root, _) = canvas.finish(Figure::Time, height);
    // A caption is plain text, so remove the attributes that would mark it as a figure.
    root.attributes
        .retain(|(name, _)| !matches!(&**name, "data-figure" | "role" | "aria-label"));
    Drawing {
        root,
        height,
        description: text.into(),
        axis: None,
    }
}

/// Returns a figure as an SVG file with its styles.
pub fn to_svg(figure: Figure, player: &Player, options: &FigureOptions<'_>) -> String {
    draw(figure, player, options).into_svg()
}

/// Formats microseconds for a label: `35 ms`, `2.45 s`.
pub fn format_duration(us: u64) -> String {
    let ms = us / 1_000;
    if ms < 1_000 {
        return format!("{ms} ms");
    }
    let hundredths = ms / 10;
    format!("{} s", hundredths as f64 / 100.0)
}
