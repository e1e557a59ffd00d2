//! The methods of [`Stage`] that draw the status of a server around its circle. All lengths are in pixels.
//!
//! - The *heading* above the server shows its part in the protocol: a leader's crown, a candidate's votes, or a role.
//! - A ring around the server counts down its election timer.
//! - The *footnote* below the server shows the author's note, a fault, or what the server is busy with.

use std::f64::consts::TAU;

use kvs_process::process::NodeId;
use kvs_process::status::{ServerRole, StatusSnapshot, Term};

use super::Stage;
use super::node::{NOTE_SIZE, NodeDrawing};
use super::shapes::{FONT_SIZE_MIN, circle, ems_in, fitting_size, group, path, rotated, text_width};
use crate::disk_view;
use crate::geometry::{Area, Point, point};
use crate::markup::{Element, element, number};
use crate::text::shortened;

/// The distance from the edge of a server to its timer ring.
const TIMER_OFFSET: f64 = 4.5;
/// The distance from the edge of a server to the middle of its heading or footnote.
const TEXT_OFFSET: f64 = 13.0;
const TEXT_OFFSET_WITH_TIMER: f64 = 17.0;
/// Extra width that keeps a text clear of the crown and of the stage's edges.
const TEXT_PADDING: f64 = 4.0;
/// A heading that is wider than this many server radii gets a smaller font.
const HEADING_WIDTH_RADII: f64 = 2.7;

const CROWN_PATH: &str = "M-11 7L-13-6-6-1 0-9 6-1 13-6 11 7Z";
const CROWN_WIDTH: f64 = 26.0;
const CROWN_HEIGHT: f64 = 16.0;
/// How far a leader's term is moved from the middle of the heading, to make room for the crown.
const TERM_SHIFT: Point = point(16.0, 1.0);
/// The smallest server radius at which a leader's term is shown beside its crown.
const TERM_RADIUS_MIN: f64 = 28.0;

/// A short text above or below a server, with its CSS class.
struct StatusText {
    class: &'static str,
    words: String,
}

impl Stage<'_> {
    /// Draws a ring for the time that is left until the server suspects its leader, if that timer is running.
    pub(super) fn draw_timer(&self, server: NodeId, status: &StatusSnapshot, drawing: &mut NodeDrawing<'_>) {
        let Some((name, longest)) = status.timer else { return };
        let timers = self.world.timers(server);
        let Some((_, due)) = timers.into_iter().find(|(timer, _)| timer.name() == name) else {
            return;
        };
        let fraction_left = due.since(self.player.now()).as_us() as f64 / longest.as_us().max(1) as f64;
        drawing.elements.push(timer_ring(
            self.layout.server_radius + TIMER_OFFSET,
            fraction_left.min(1.0),
        ));
    }

    pub(super) fn draw_heading(&self, status: &StatusSnapshot, drawing: &mut NodeDrawing<'_>) {
        if status.leads {
            // A lone server has no followers, so it gets no crown.
            if self.config.group_size() > 1 {
                self.draw_crown(status, drawing);
            }
        } else if let Some(StatusText { class, words }) = self.heading(status) {
            let radius = self.layout.server_radius;
            let size = fitting_size(&words, radius * HEADING_WIDTH_RADII, FONT_SIZE_MIN..=NOTE_SIZE);
            drawing.add_text(class, point(0.0, -radius - text_offset(status)), size, &words);
        }
    }

    /// Draws a crown and, if there is room, the leader's term beside it.
    fn draw_crown(&self, status: &StatusSnapshot, drawing: &mut NodeDrawing<'_>) {
        let has_room = self.layout.server_radius >= TERM_RADIUS_MIN;
        let term = if has_room { status.term.map(describe_term) } else { None };
        let term_width = term
            .as_ref()
            .map_or(0.0, |term| text_width(term, NOTE_SIZE) + TEXT_PADDING);

        let y = -self.layout.server_radius - TEXT_OFFSET;
        let crown_at = point(-term_width / 2.0, y);
        drawing
            .taken
            .push(Area::around(drawing.origin + crown_at, CROWN_WIDTH, CROWN_HEIGHT));
        drawing
            .elements
            .push(group("", crown_at).key("crown").child(path("crown", CROWN_PATH)));
        if let Some(term) = &term {
            drawing.add_text("heading", point(0.0, y) + TERM_SHIFT, NOTE_SIZE, term);
        }
    }

    /// Returns the text to show above a server that isn't the leader: the number of votes that it has, or else its role
    /// if that is worth showing.
    fn heading(&self, status: &StatusSnapshot) -> Option<StatusText> {
        if let Some((votes, _)) = status.votes {
            let noun = if votes == 1 { "vote" } else { "votes" };
            // Show a candidate's term too. Otherwise, a candidate that loses one election after another would seem to
            // do nothing.
            let shows_term = status.role == ServerRole::Candidate && self.layout.has_large_servers();
            let words = match status.term {
                Some(term @ Term::Election(_)) if shows_term => format!("{term}: {votes} {noun}"),
                _ => format!("{votes} {noun}"),
            };
            return Some(StatusText {
                class: "heading",
                words,
            });
        }

        let is_ordinary = matches!(status.role, ServerRole::Follower | ServerRole::Replica);
        // Leave out the role if a card with the server's state would cover it. Such a card sits above the server, and
        // only leaves room for this text if the server has a term.
        let is_covered_by_card = status.term.is_none() && !self.options.card_fields.is_empty();
        let is_in_box_title = self.layout.has_role_columns();
        if is_ordinary || is_covered_by_card || is_in_box_title {
            return None;
        }
        Some(StatusText {
            class: "role",
            words: status.role.name().into(),
        })
    }

    /// Draws the text below a server. It shows `activity`, such as `3 waiting`, unless there is something more
    /// important to say, such as a fault.
    pub(super) fn draw_footnote(
        &self,
        server: NodeId,
        status: Option<&StatusSnapshot>,
        activity: Option<String>,
        drawing: &mut NodeDrawing<'_>,
    ) {
        let Some(StatusText { class, words }) = self.footnote(server, activity) else {
            return;
        };
        let words = shortened(&words, ems_in(self.layout.cluster.width(), NOTE_SIZE));
        let width = text_width(&words, NOTE_SIZE) + TEXT_PADDING;
        let below = point(0.0, self.layout.server_radius + status.map_or(TEXT_OFFSET, text_offset));
        let middle = self.layout.whole.keep_inside(drawing.origin + below, width, NOTE_SIZE);
        drawing.add_text(class, middle - drawing.origin, NOTE_SIZE, &words);
    }

    fn footnote(&self, server: NodeId, activity: Option<String>) -> Option<StatusText> {
        if let Some(note) = self.options.note_at(server) {
            return Some(StatusText {
                class: "remark",
                words: note.into(),
            });
        }
        if !self.world.is_up(server) {
            return None;
        }
        if let Some(words) = self.describe_fault(server) {
            return Some(StatusText { class: "fault", words });
        }
        // Only mention unsynced writes if there is a single server, because runs with several servers are rarely about
        // the disk.
        if self.config.servers == 1 && self.has_unsynced_values(server) {
            return Some(StatusText {
                class: "role",
                words: "not on disk yet".into(),
            });
        }
        let words = activity.or_else(|| self.describe_rumors(server))?;
        Some(StatusText { class: "role", words })
    }

    fn describe_fault(&self, server: NodeId) -> Option<String> {
        if self.world.is_paused(server) {
            return Some("paused".into());
        }
        let offset_ms = self.world.clock_offset_us(server) / 1_000;
        if offset_ms != 0 {
            let direction = if offset_ms < 0 { "slow" } else { "fast" };
            return Some(format!("{} s {direction}", offset_ms.abs() as f64 / 1_000.0));
        }
        let speed_percent = self.world.clock_speed(server);
        (speed_percent != 100).then(|| format!("clock at {speed_percent}%"))
    }

    fn has_unsynced_values(&self, node: NodeId) -> bool {
        disk_view::describe_unsynced(self.world.disk(node)).is_some()
            && self
                .world
                .node(node)
                .as_server()
                .is_some_and(|server| !server.storage().keys().is_empty())
    }

    /// Says how many updates ("hot rumors") a server is still spreading by gossip, if the options ask for that.
    fn describe_rumors(&self, server: NodeId) -> Option<String> {
        if !self.options.shows_rumors || !self.config.replication().gossips() {
            return None;
        }
        match self.world.node(server).status().spreading {
            0 => None,
            1 => Some("1 hot rumor".into()),
            count => Some(format!("{count} hot rumors")),
        }
    }
}

fn describe_term(term: Term) -> String {
    match term {
        Term::Ballot(ballot) => format!("ballot {ballot}"),
        _ => term.to_string(),
    }
}

fn text_offset(status: &StatusSnapshot) -> f64 {
    if status.timer.is_some() {
        TEXT_OFFSET_WITH_TIMER
    } else {
        TEXT_OFFSET
    }
}

fn timer_ring(radius: f64, fraction_left: f64) -> Element {
    // The arc is a circle with a single dash, rotated so that the dash starts at the top.
    let dashes = format!("{} {}", number(fraction_left * TAU * radius), number(TAU * radius));
    let arc = rotated(circle("left", radius).with("stroke-dasharray", dashes), -90.0);
    element("g")
        .key("timer")
        .with("class", "timer")
        .child(circle("whole", radius))
        .child(arc)
}
