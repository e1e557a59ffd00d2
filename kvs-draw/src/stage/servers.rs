//! The methods of [`Stage`] that draw servers. Lengths are in pixels, or in server radii if their names end in `RADII`.
//!
//! A server is a circle with its name, up to two tokens (rounded labels such as `x=1`), and a pile of queued requests.
//! [`values`](super::values) chooses the tokens, and [`annotations`](super::annotations) draws the status around the
//! circle. In a crowded cluster, a server is only a dot, colored by its value of the key that clients used last.

use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::status::StatusSnapshot;

use super::node::{NOTE_OFFSET, NOTE_SIZE, NodeDrawing};
use super::shapes::{FONT_SIZE_MIN, circle, fitting_size, hit_circle, path, path_dot, text_width};
use super::tokens::StageToken;
use super::{Interaction, Stage, description};
use crate::colors::{QUEUE_HUE, hue_of_term};
use crate::figure::floor_to_usize;
use crate::geometry::{Area, Point, point};
use crate::markup::{Element, element};
use crate::player::queue_length;

/// The smallest base font size inside a server. The size grows with the server's radius, up to `BASE_SIZE_MAX`.
const BASE_SIZE_MIN: f64 = 10.5;
const BASE_SIZE_MAX: f64 = 15.0;
/// The space between the rows of text inside a server.
const ROW_GAP: f64 = 10.0;
/// How far a server's name is shifted down when there is another row of text below it.
const NAME_NUDGE: f64 = 1.0;
const NAME_SIZE_MIN: f64 = 10.0;
const NAME_SIZE_MAX: f64 = 14.5;
const CRASHED_SIZE_MAX: f64 = 13.0;
const CRASHED_WIDTH_RADII: f64 = 1.7;
/// The smallest font size to which a label such as `x=1` shrinks to fit inside a server's circle.
const TOKEN_SIZE_MIN: f64 = 11.5;
/// The space between a token's text and the circle, on each side.
const TOKEN_INSET: f64 = 9.0;
const TOKEN_WIDTH_MAX_RADII: f64 = 2.6;
/// How much larger the clickable area of a dot is than the dot itself.
const DOT_HIT_SCALE: f64 = 1.7;
/// The shortest request queue that is drawn. A shorter one would flicker with every request.
const QUEUE_LENGTH_MIN: usize = 2;
/// The distance between the dots that stand for a server's queued requests.
const PILE_SPACING: f64 = 9.0;

/// The color of a server that reports no election term. Other servers are colored by their term.
const DEFAULT_HUE: &str = "hue0";

/// The text proportions for a server that shows at most one label, such as `x=1`, below its name.
const ROOMY: TextProportions = TextProportions {
    font_size: 0.34,
    name_width: 1.65,
};
/// The text proportions for a server that shows two labels below its name. The labels need a smaller font, and push the
/// name up to where the circle is narrower.
const CROWDED: TextProportions = TextProportions {
    font_size: 0.29,
    name_width: 1.3,
};

/// The sizes of the texts inside a server, as multiples of its radius.
struct TextProportions {
    font_size: f64,
    name_width: f64,
}

impl Stage<'_> {
    /// Draws all visible servers, and adds the areas of their texts to `taken`, so that messages don't cover them.
    pub(super) fn draw_servers(&self, interaction: &Interaction, taken: &mut Vec<Area>) -> Vec<Element> {
        let latest_key = self
            .player
            .history()
            .latest(self.player.now())
            .find_map(|operation| operation.op().key());
        let mut elements = Vec::new();
        for &server in &self.servers {
            let Some(at) = self.layout.position_of(server) else {
                continue;
            };
            elements.push(self.draw_server(server, at, latest_key, interaction, taken));
            if let Some(handle) = self.draw_menu_handle(server) {
                elements.push(handle);
            }
        }
        if self.layout.servers_are_dots() {
            // The texts come last, so that no dot covers them.
            elements.push(self.draw_dot_texts(latest_key, taken));
        }
        elements
    }

    fn draw_server(
        &self,
        server: NodeId,
        at: Point,
        latest_key: Option<&Key>,
        interaction: &Interaction,
        taken: &mut Vec<Area>,
    ) -> Element {
        let snapshot = if self.world.is_up(server) {
            self.world.node(server).status().snapshot()
        } else {
            None
        };
        let status = snapshot.as_ref();

        let hue = status.and_then(|status| status.term).map_or(DEFAULT_HUE, hue_of_term);
        let class = format!("server {} f-{hue}", self.state_class(server, status));
        let node = self.node_button(server, at, &class, self.server_label(server, interaction), interaction);

        let radius = self.layout.server_radius;
        if self.layout.servers_are_dots() {
            let fill = self
                .hue_of_dot(server, latest_key)
                .map_or_else(String::new, |hue| format!(" filled f-{hue}"));
            return node
                .child(hit_circle(radius * DOT_HIT_SCALE))
                .child(circle(&format!("body dot{fill}"), radius));
        }

        let mut drawing = NodeDrawing {
            origin: at,
            taken,
            elements: vec![circle("body", radius)],
        };
        self.draw_details(server, status, latest_key, &mut drawing);
        node.children(drawing.elements)
    }

    /// Draws everything in and around the circle of a server that is larger than a dot.
    fn draw_details(
        &self,
        server: NodeId,
        status: Option<&StatusSnapshot>,
        latest_key: Option<&Key>,
        drawing: &mut NodeDrawing<'_>,
    ) {
        let is_up = self.world.is_up(server);
        let mut tokens = if is_up {
            self.server_tokens(server, status, latest_key)
        } else {
            Vec::new()
        };
        let mut activity = description::describe_activity(self.player, server);
        let queued = queue_length(self.world, server);
        if queued >= QUEUE_LENGTH_MIN {
            drawing.elements.push(draw_queue(queued, self.layout.server_radius));
            // The queue's length goes inside the circle if a row is free, and below the circle otherwise.
            let words = format!("{queued} waiting");
            if tokens.len() < self.token_rows() && self.layout.has_large_servers() {
                tokens.push(StageToken::hollow(words, QUEUE_HUE));
                activity = None;
            } else {
                activity = Some(words);
            }
        }

        self.draw_name_and_tokens(server, tokens, drawing);
        if is_up {
            self.draw_card(server, drawing);
        }
        if let Some(status) = status {
            self.draw_timer(server, status, drawing);
            self.draw_heading(status, drawing);
        }
        self.draw_footnote(server, status, activity, drawing);
    }

    fn state_class(&self, server: NodeId, status: Option<&StatusSnapshot>) -> &'static str {
        if !self.world.is_up(server) {
            return "down";
        }
        if self.world.is_paused(server) {
            return "up paused";
        }
        match status {
            Some(status) if status.leads && self.config.group_size() > 1 => "up leads",
            Some(status) if status.votes.is_some() => "up campaigns",
            Some(status) if !status.is_member() => "up outside",
            _ => "up",
        }
    }

    /// Returns what screen readers announce for a server.
    fn server_label(&self, server: NodeId, interaction: &Interaction) -> String {
        let verb = if interaction.inspects {
            "inspect"
        } else if self.world.is_up(server) {
            "crash"
        } else {
            "restart"
        };
        format!(
            "{} Press Enter to {verb} it.",
            description::describe_server(self.player, server)
        )
    }

    /// Draws the inside of the circle: the name, followed by the tokens or by the word `crashed`.
    fn draw_name_and_tokens(&self, server: NodeId, tokens: Vec<StageToken>, drawing: &mut NodeDrawing<'_>) {
        let radius = self.layout.server_radius;
        let is_up = self.world.is_up(server);
        let rows_below_name = if is_up { tokens.len() } else { tokens.len().max(1) };

        let proportions = if rows_below_name > 1 { CROWDED } else { ROOMY };
        let size = (radius * proportions.font_size).clamp(BASE_SIZE_MIN, BASE_SIZE_MAX);
        let row_height = size + ROW_GAP;

        let name = self.name(server);
        let name_y = if rows_below_name == 0 {
            0.0
        } else {
            -row_height * rows_below_name as f64 / 2.0 + NAME_NUDGE
        };
        let name_size = fitting_size(
            name,
            radius * proportions.name_width,
            NAME_SIZE_MIN..=size.min(NAME_SIZE_MAX),
        );
        drawing.add_text("name", point(0.0, name_y), name_size, name);

        if !is_up {
            let size = fitting_size(
                "crashed",
                radius * CRASHED_WIDTH_RADII,
                FONT_SIZE_MIN..=CRASHED_SIZE_MAX,
            );
            drawing.add_text(
                "fault",
                point(0.0, name_y + row_height - ROW_GAP / 2.0),
                size,
                "crashed",
            );
        }

        for (row, token) in (1..).zip(tokens) {
            let middle = point(0.0, name_y - NAME_NUDGE + row_height * f64::from(row));
            // If a value is too long, first shrink its font. If that isn't enough, let it stick out of the circle.
            // Shorten the text only as a last resort.
            let width = circle_width_at(radius, middle.y) - 2.0 * TOKEN_INSET;
            let size = fitting_size(&token.words, width, size.min(TOKEN_SIZE_MIN)..=size);
            let token = token.fitted(TOKEN_WIDTH_MAX_RADII * radius, size);
            drawing.taken.push(token.area_at(drawing.origin + middle));
            drawing.elements.push(token.draw(middle).key(format!("token{row}")));
        }
    }

    /// Draws the texts for a cluster whose servers are shown as dots: how many servers have a current value of
    /// `latest_key`, and the scene author's notes.
    fn draw_dot_texts(&self, latest_key: Option<&Key>, taken: &mut Vec<Area>) -> Element {
        let mut drawing = NodeDrawing {
            origin: Point::ORIGIN,
            taken,
            elements: Vec::new(),
        };

        let colored = self
            .servers
            .iter()
            .filter(|server| self.hue_of_dot(**server, latest_key).is_some())
            .count();
        if colored > 0 && !self.layout.has_shard_boxes() {
            let words = format!("{colored} of {} have it", self.servers.len());
            let area = self.layout.cluster;
            let corner = area.keep_inside(point(area.right, area.top), text_width(&words, NOTE_SIZE), NOTE_SIZE);
            drawing.add_text("remark", corner, NOTE_SIZE, &words);
        }

        for &server in &self.servers {
            if let Some(note) = self.options.note_at(server)
                && let Some(center) = self.layout.position_of(server)
            {
                let below = center + point(0.0, self.layout.server_radius + NOTE_OFFSET);
                let at = self
                    .layout
                    .whole
                    .keep_inside(below, text_width(note, NOTE_SIZE), NOTE_SIZE);
                drawing.add_text("remark", at, NOTE_SIZE, note);
            }
        }
        element("g").key("texts of dots").children(drawing.elements)
    }
}

/// Draws a dot for each queued request. The dots fill a server of this radius from the bottom, until it is full.
fn draw_queue(mut queued: usize, radius: f64) -> Element {
    let inner_radius = radius - PILE_SPACING / 2.0;
    let mut dots = String::new();
    let mut y = radius - PILE_SPACING;
    while queued > 0 && y > -inner_radius {
        let row_capacity = floor_to_usize(circle_width_at(inner_radius, y) / PILE_SPACING) + 1;
        let row_length = queued.min(row_capacity);
        for column in 0..row_length {
            let x = (column as f64 - (row_length - 1) as f64 / 2.0) * PILE_SPACING;
            dots += &path_dot(point(x, y));
        }
        queued -= row_length;
        y -= PILE_SPACING;
    }
    path(&format!("queued f-{QUEUE_HUE}"), dots).key("queued")
}

/// Returns the width of a circle at a vertical distance `y` from its center.
fn circle_width_at(radius: f64, y: f64) -> f64 {
    2.0 * (radius.powi(2) - y.powi(2)).max(0.0).sqrt()
}
