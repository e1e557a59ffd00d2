//! Draws the [ordering game](kvs_player::order). All lengths are in pixels.
//!
//! Each client has a lane. On it, each operation is a bar from its call to its reply, with a point at which the reader
//! says it takes effect. Below the lanes, a row for each key shows the values that the key would then hold over time.

use kvs_player::order::{OrderBar, OrderGame, OrderPuzzle};

use super::canvas::{Canvas, LINE, MARGIN, MIDDLE, START, text_width};
use super::look::{
    AHEAD, BAD, DASHED, FAINT, GOOD, Look, MUTED, OUTLINE, PLAIN, RULE, SOLID, STROKE, STRONG, THICK, TINT,
};
use super::{Drawing, Figure, WIDTH_MIN};
use crate::colors::{Hue, MUTED_HUE, hue};
use crate::geometry::{Extent, Point, point};
use crate::markup::{Element, element};

/// The width of the column with the names of clients and keys.
const NAMES_WIDTH: f64 = 46.0;
const LANE_HEIGHT: f64 = 58.0;
const BAR_HEIGHT: f64 = 14.0;
const KEY_ROW_HEIGHT: f64 = 30.0;
const VALUE_HEIGHT: f64 = 24.0;
const POINT_RADIUS: f64 = 9.0;
/// How far from the center of a point an arrow ends.
const ARROW_GAP: f64 = POINT_RADIUS + 2.0;
/// How far above and below a point its labels are.
const LABEL_OFFSET: f64 = LINE + 3.0;
/// The radius within which the reader can grab an operation's point to drag it. It is large enough for a finger.
const GRIP_RADIUS: f64 = 22.0;

/// Returns the fraction of the axis that lies to the left of `x`, in a figure of this width.
pub fn fraction_at(x: f64, width: f64) -> f64 {
    (x - NAMES_WIDTH) / axis_length(width.max(WIDTH_MIN))
}

/// Draws a game as a static picture.
pub fn draw(game: &OrderGame, width: f64) -> Drawing {
    let figure = OrderFigure::new(game, width);
    let mut canvas = Canvas::new(figure.width);
    figure.draw(&mut canvas);

    let mut description = String::from("The order:");
    for &bar in game.order() {
        description.push_str(&format!(" {}.", figure.describe_bar(bar)));
    }

    // `finish` needs a `Figure`, but there is no variant for this game. Pass an arbitrary one, and then remove the name
    // and description that it adds.
    let height = figure.key_row_top(game.puzzle.keys.len());
    let (mut root, _) = canvas.finish(Figure::Time, height);
    root.attributes
        .retain(|(name, _)| !matches!(&**name, "data-figure" | "aria-label"));
    Drawing {
        root: root.with("aria-label", &*description),
        height,
        description,
        axis: None,
    }
}

/// Draws a game in which each operation's point is a slider that the reader can move. A slider's `data-point` attribute
/// is the index of its operation.
pub fn draw_with_sliders(game: &OrderGame, width: f64) -> Element {
    // Screen readers should announce the sliders, and skip the picture behind them.
    let mut root = draw(game, width).root;
    root.attributes.retain(|(name, _)| *name != "role");
    for layer in &mut root.children {
        layer.attributes.push(("aria-hidden".into(), "true".into()));
    }

    let figure = OrderFigure::new(game, width);
    let sliders = (0..game.puzzle.bars.len()).map(|index| figure.slider(index));
    root.children(sliders).with("role", "group")
}

struct OrderFigure<'a> {
    game: &'a OrderGame,
    puzzle: &'a OrderPuzzle,
    width: f64,
}

impl<'a> OrderFigure<'a> {
    fn new(game: &'a OrderGame, width: f64) -> Self {
        Self {
            game,
            puzzle: &game.puzzle,
            width: width.max(WIDTH_MIN),
        }
    }

    fn hue_of_lane(&self, lane: usize) -> Hue {
        hue(self.puzzle.lanes[lane].client_index.into())
    }

    fn draw(&self, canvas: &mut Canvas) {
        for (index, lane) in self.puzzle.lanes.iter().enumerate() {
            let y = lane_y(index);
            canvas.text(STRONG + self.hue_of_lane(index), point(0.0, y), START, &lane.name);
            canvas.line(
                STROKE + RULE,
                &[point(NAMES_WIDTH, y), point(self.x_of(self.puzzle.width), y)],
            );
        }
        for key in 0..self.puzzle.keys.len() {
            self.draw_key_row(canvas, key);
        }
        // Draw all bars before any points, because a point that has been dragged onto another operation's bar must stay
        // visible.
        for index in 0..self.puzzle.bars.len() {
            self.draw_bar(canvas, index);
        }
        for index in 0..self.puzzle.bars.len() {
            self.draw_point(canvas, index);
        }
    }

    /// Draws the values that a key holds over time. Each value lasts from the point where its write takes effect until
    /// the next write does.
    fn draw_key_row(&self, canvas: &mut Canvas, key: usize) {
        let top = self.key_row_top(key);
        canvas.text(
            STRONG,
            point(0.0, top + VALUE_HEIGHT / 2.0),
            START,
            &self.puzzle.keys[key],
        );

        let mut end = self.x_of(self.puzzle.width);
        for &index in self.game.order().iter().rev() {
            let bar = &self.puzzle.bars[index];
            if bar.is_write && bar.key == key {
                let start = self.point_of(index).x;
                draw_value(
                    canvas,
                    Extent { start, end },
                    top,
                    self.hue_of_lane(bar.lane),
                    bar.value(),
                );
                end = start;
            }
        }
        draw_value(
            canvas,
            Extent {
                start: NAMES_WIDTH,
                end,
            },
            top,
            MUTED_HUE,
            "nothing",
        );
    }

    fn draw_bar(&self, canvas: &mut Canvas, index: usize) {
        let bar = &self.puzzle.bars[index];
        let is_in_proof = self.game.is_over() && self.puzzle.proof.contains(&index);
        let tone = if is_in_proof {
            BAD + THICK
        } else {
            Look::from(self.hue_of_lane(bar.lane))
        };
        // Fade the bar if the guarantee ignores real time. The operation may then take effect outside of its bar, so
        // the bar matters less.
        let fill = if self.puzzle.is_in_real_time() || is_in_proof {
            TINT
        } else {
            TINT + AHEAD
        };
        let edge = if bar.is_answered { PLAIN } else { DASHED };

        let top_left = point(self.x_of(bar.from), lane_y(bar.lane) - BAR_HEIGHT / 2.0);
        let size = point(self.x_of(bar.to) - top_left.x, BAR_HEIGHT);
        canvas.rect(fill + tone + edge, top_left, size);
    }

    /// Draws the point at which an operation takes effect, with a line down to the value that the operation writes or
    /// should read.
    fn draw_point(&self, canvas: &mut Canvas, index: usize) {
        let bar = &self.puzzle.bars[index];
        let center = self.point_of(index);
        let arrangement = self.game.arrangement();
        let is_checked = arrangement.must_explain(bar);
        let is_wrong = arrangement.is_wrong_read(arrangement.position(index), self.puzzle);
        let tone = if bar.is_write {
            Look::from(self.hue_of_lane(bar.lane))
        } else if is_wrong {
            BAD
        } else if is_checked {
            GOOD
        } else {
            MUTED
        };

        if bar.is_write || is_checked {
            let stroke = if bar.is_write { STROKE + FAINT } else { STROKE + DASHED };
            canvas.line(stroke + tone, &[center, point(center.x, self.key_row_top(bar.key))]);
        }
        if self.puzzle.is_causal() && !bar.is_write {
            self.draw_dependencies(canvas, bar, center);
        }

        let fill = if bar.is_write { SOLID } else { OUTLINE + THICK };
        canvas.dot(fill + tone, center, POINT_RADIUS);
        if is_wrong {
            canvas.cross(center);
        }
        self.label_point(canvas, bar, center, tone);
    }

    /// Draws an arrow to a read from the write whose value it returned, if another client made that write.
    fn draw_dependencies(&self, canvas: &mut Canvas, read: &OrderBar, center: Point) {
        for (index, other) in self.puzzle.bars.iter().enumerate() {
            let is_source = other.is_write && other.key == read.key && other.value() == read.value();
            if is_source && other.lane != read.lane {
                canvas.arrow(MUTED, self.point_of(index), center, ARROW_GAP);
            }
        }
    }

    fn label_point(&self, canvas: &mut Canvas, bar: &OrderBar, center: Point, tone: Look) {
        // Center the labels on the bar if the operation's point must stay within it. Otherwise, they follow the point.
        let x = if self.puzzle.is_in_real_time() {
            self.x_of(bar.middle())
        } else {
            center.x
        };
        let verb = if bar.is_write { "put" } else { "get" };
        let mut words = vec![verb];
        if self.puzzle.keys.len() > 1 {
            words.push(&self.puzzle.keys[bar.key]);
        }
        if !bar.is_answered {
            words.push("(no reply)");
        }
        canvas.text(MUTED, point(x, center.y - LABEL_OFFSET), MIDDLE, &words.join(" "));
        canvas.text(STRONG + tone, point(x, center.y + LABEL_OFFSET), MIDDLE, bar.value());
    }

    fn slider(&self, index: usize) -> Element {
        let arrangement = self.game.arrangement();
        let position = arrangement.position(index);
        let mut position_text = match position.checked_sub(1) {
            Some(previous) => format!("after {}", self.describe_bar(arrangement.order[previous])),
            None => "first".into(),
        };
        if arrangement.is_wrong_read(position, self.puzzle) {
            position_text.push_str(": wrong here");
        }

        let center = self.point_of(index);
        element("circle")
            .with("class", "f-point")
            .at("cx", center.x)
            .at("cy", center.y)
            .at("r", GRIP_RADIUS)
            .with("data-point", index.to_string())
            .with("tabindex", "0")
            .with("role", "slider")
            .with("aria-label", self.describe_bar(index))
            .with("aria-valuemax", (self.puzzle.bars.len() - 1).to_string())
            .with("aria-valuenow", position.to_string())
            .with("aria-valuetext", position_text)
    }

    fn describe_bar(&self, index: usize) -> String {
        let bar = &self.puzzle.bars[index];
        let verb = if bar.is_write { "writes" } else { "reads" };
        format!(
            "{} {verb} {} = {}",
            self.puzzle.lanes[bar.lane].name,
            self.puzzle.keys[bar.key],
            bar.value()
        )
    }

    /// Converts a coordinate on the puzzle's axis to pixels.
    fn x_of(&self, place: i32) -> f64 {
        NAMES_WIDTH + axis_length(self.width) * f64::from(place) / f64::from(self.puzzle.width)
    }

    fn point_of(&self, bar: usize) -> Point {
        point(
            self.x_of(self.game.arrangement().point_xs[bar]),
            lane_y(self.puzzle.bars[bar].lane),
        )
    }

    fn key_row_top(&self, key: usize) -> f64 {
        self.puzzle.lanes.len() as f64 * LANE_HEIGHT + key as f64 * KEY_ROW_HEIGHT + 3.0 * MARGIN
    }
}

fn draw_value(canvas: &mut Canvas, extent: Extent, top: f64, hue: Hue, value: &str) {
    canvas.rect(
        TINT + hue,
        point(extent.start, top),
        point(extent.length(), VALUE_HEIGHT),
    );
    if text_width(PLAIN, value) < extent.length() {
        canvas.text(
            Look::from(hue),
            point(extent.start.midpoint(extent.end), top + VALUE_HEIGHT / 2.0),
            MIDDLE,
            value,
        );
    }
}

fn axis_length(figure_width: f64) -> f64 {
    figure_width - NAMES_WIDTH - 2.0 * MARGIN
}

fn lane_y(lane: usize) -> f64 {
    (lane as f64 + 0.5) * LANE_HEIGHT + MARGIN
}
