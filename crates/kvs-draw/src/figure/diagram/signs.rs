//! The *signs* on the servers' lines.
//!
//! A sign marks a single event. It is either an icon, such as a crown for a won election, or a few words, such as a
//! cell with the value that the server has stored. [`state_change_signs`] finds signs by comparing a server's
//! consecutive states. All lengths are in pixels.

use std::cmp::Reverse;

use kvs_player::{RecordedState, Stamp, StoredValue};
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::replication::LogCommand;
use kvs_process::status::{LogEntry, StatusSnapshot};

use super::bands::BandState;
use super::grid::Grid;
use super::nearby::NearbyLabel;
use super::words::value_words;
use crate::colors::Hue;
use crate::figure::RunView;
use crate::figure::canvas::{Canvas, MARGIN, TOKEN_FONT_SIZE, fitted};
use crate::figure::look::{BAD, BOLD, GOLD, OUTLINE, SOLID, STROKE};
use crate::geometry::{Area, Point, point};
use crate::markup::number;
use crate::stage::{Token, entry_words};

/// The radius of a round icon on a server's line.
pub(super) const SIGN_RADIUS: f64 = 10.0;
const HEARTBEAT_RADIUS: f64 = 3.5;
/// The widest text that a sign may have.
const TEXT_WIDTH_MAX: f64 = 110.0;
/// How far a sign or label may overlap the edge of a neighboring sign.
const OVERLAP_MAX: f64 = 2.0;

const CROWN: IconPath = IconPath {
    start: point(-6.0, 4.0),
    commands: "l-1-8 4 3 3-5 3 5 4-3-1 8z",
};
const CLOCK_HANDS: IconPath = IconPath {
    start: point(0.0, -5.0),
    commands: "v5l4 2",
};
const LIGHTNING_BOLT: IconPath = IconPath {
    start: point(2.0, -7.0),
    commands: "l-6 8h3l-1 6 6-8h-3z",
};

pub(super) struct Sign {
    pub(super) at: Stamp,
    pub(super) node: NodeId,
    pub(super) kind: SignKind,
}

/// The event that a sign stands for.
///
/// The variants are in order of importance: if two signs are at the same place, only the earlier variant is drawn.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum SignKind {
    /// A fault hits the server. The text, such as `reboot`, is written beside the icon.
    Fault(String),
    /// The server stores a value, or learns that a log entry is committed.
    Final(SignLabel),
    /// The server appends an entry to its log.
    Appended(SignLabel),
    /// The server becomes the leader. `hue` is the color of its term.
    Elected { hue: Hue },
    /// A request arrives from a client that has no line in the diagram.
    Request(SignLabel),
    /// A timer other than a heartbeat fires.
    Timeout,
    /// A heartbeat timer fires.
    Heartbeat,
    /// The server loses the entry or value with this text. There is no icon, only a remark beside the line.
    Dropped(String),
    /// The reader presses the button with this text. There is only a remark here, too.
    Action(String),
}

impl SignKind {
    /// Returns half the width to reserve for the sign on the server's line.
    pub(super) fn half_width(&self) -> f64 {
        match (self, self.token()) {
            (_, Some(token)) => token.area(Point::ORIGIN, TOKEN_FONT_SIZE).width() / 2.0,
            (Self::Heartbeat | Self::Dropped(_) | Self::Action(_), None) => 0.0,
            (_, None) => SIGN_RADIUS,
        }
    }

    fn token(&self) -> Option<Token> {
        let words = |label: &SignLabel| fitted(BOLD, &label.text, TEXT_WIDTH_MAX);
        match self {
            Self::Final(label) => Some(Token::cell(words(label), label.hue, true)),
            Self::Appended(label) => Some(Token::cell(words(label), label.hue, false)),
            Self::Request(label) => Some(Token::solid(words(label), label.hue)),
            _ => None,
        }
    }
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SignLabel {
    pub(super) text: String,
    /// The color of the client that made the request.
    pub(super) hue: Hue,
}

impl SignLabel {
    /// Creates a label that summarizes log entries by their writes, as in `tea, milk` or `3 writes`.
    ///
    /// If none of the entries is a write, the label shows the last entry. A real-time diagram only considers entries
    /// that hold a client's request. Returns `None` if there is no entry to show.
    fn from_entries(run: RunView<'_>, entries: &[&LogEntry]) -> Option<Self> {
        let writes: Vec<&LogEntry> = entries
            .iter()
            .copied()
            .filter(|entry| operations(entry).any(KVSOperation::is_write))
            .collect();
        let last = entries
            .iter()
            .rfind(|entry| run.shows_moves() || operations(entry).next().is_some());
        let entry = writes.last().or(last)?;

        let (mut text, hue) = entry_words(run.player, entry);
        match writes[..] {
            [] | [_] => {}
            [first, _] => text = format!("{}, {text}", entry_words(run.player, first).0),
            _ => text = format!("{} writes", writes.len()),
        }
        Some(Self { text, hue })
    }
}

fn operations(entry: &LogEntry) -> impl Iterator<Item = &KVSOperation> {
    let requests = entry.command.iter().flat_map(LogCommand::requests);
    requests.map(|request| &request.op)
}

/// Returns the signs for the states of one server: one for each election that it wins, and one for each change to its
/// log. If the server has no log, changes to its values are used instead.
pub(super) fn state_change_signs(run: RunView<'_>, states: &[&RecordedState]) -> Vec<Sign> {
    let Some(node) = states.first().map(|state| state.node) else {
        return Vec::new();
    };
    // A server that is down reports no log, so check its earlier states, too.
    let mut statuses = states.iter().filter_map(|state| state.status.as_ref());
    let has_log = statuses.any(|status| !status.log.is_empty()) || run.world.node(node).status().log.is_some();

    let while_up: Vec<&RecordedState> = states.iter().copied().filter(|state| state.is_up).collect();
    let mut signs = Vec::new();
    for (before, after) in while_up.iter().zip(while_up.iter().skip(1)) {
        let mut kinds = match (&before.status, &after.status) {
            (Some(before), Some(after)) if has_log => log_signs(run, before, after),
            _ => value_signs(run, before, after),
        };
        if let Some(band) = BandState::of_status(run, after)
            && band.is_leader
            && BandState::of_status(run, before).as_ref() != Some(&band)
        {
            kinds.push(SignKind::Elected { hue: band.hue });
        }
        signs.extend(kinds.into_iter().map(|kind| Sign {
            at: after.stamp(),
            node,
            kind,
        }));
    }
    signs
}

fn log_signs(run: RunView<'_>, before: &StatusSnapshot, after: &StatusSnapshot) -> Vec<SignKind> {
    let mut changes = after.log_changes(before);
    // An entry that has only moved to make room for another one is no news.
    let has_moved = |entry: &LogEntry| {
        let is_same_request = |other: &&LogEntry| operations(other).next().is_some() && other.command == entry.command;
        let count = |status: &StatusSnapshot| status.log.iter().filter(is_same_request).count();
        count(before) > 0 && count(before) == count(after)
    };
    changes.added.retain(|entry| !has_moved(entry));
    changes.dropped.retain(|entry| !has_moved(entry));
    let mut kinds = Vec::new();
    // Show newly committed entries, unless this step also adds an uncommitted entry. The sign for the commit would hide
    // the sign for that new entry.
    if changes.added.iter().all(|entry| changes.committed.contains(entry))
        && let Some(mut label) = SignLabel::from_entries(run, &changes.committed)
    {
        label.text += " ✓";
        kinds.push(SignKind::Final(label));
    }

    // Don't show the no-op that a new leader appends, because its sign would hide the crown icon for the won election.
    let is_newly_elected = after.leads && !before.leads;
    if !is_newly_elected && let Some(mut label) = SignLabel::from_entries(run, &changes.added) {
        // If the entry is from an earlier term, say so in its label. Otherwise, it would seem to be from the server's
        // current term.
        if let [entry] = changes.added[..]
            && let Some(term) = entry.term
            && Some(term) < after.term
        {
            label.text = format!("{}, {term}", label.text);
        }
        kinds.push(SignKind::Appended(label));
    }

    if let Some(label) = SignLabel::from_entries(run, &changes.dropped) {
        kinds.push(SignKind::Dropped(label.text));
    }
    kinds
}

fn value_signs(run: RunView<'_>, before: &RecordedState, after: &RecordedState) -> Vec<SignKind> {
    let mut kinds = Vec::new();
    let is_shown = |stored: &&StoredValue| run.options.cards.shows_key(&stored.key);
    if let Some(new) = after
        .values
        .iter()
        .filter(is_shown)
        .find(|stored| !stored.is_among(&before.values))
    {
        let hue = run.hue_of_value(&new.key, &new.written);
        kinds.push(SignKind::Final(SignLabel {
            text: value_words(run, new),
            hue,
        }));
    }

    // Overwriting a value is normal, so it is only pointed out in the step where the run goes wrong.
    let is_culprit = run
        .options
        .circle
        .is_some_and(|circle| circle.blames(after.time, after.node));
    for gone in before
        .values
        .iter()
        .filter(is_shown)
        .filter(|stored| !stored.is_among(&after.values))
    {
        let is_overwritten = after.values.iter().any(|stored| stored.key == gone.key);
        if is_culprit || !is_overwritten {
            kinds.push(SignKind::Dropped(value_words(run, gone)));
        }
    }
    kinds
}

/// Draws the signs up to the current moment, newest first, and skips any sign that would cover another. Returns the
/// remarks that go with them, which should be written later, so that they don't take the room of a sign.
pub(super) fn draw(grid: &Grid, canvas: &mut Canvas, signs: &[Sign]) -> Vec<NearbyLabel> {
    let mut shown: Vec<&Sign> = signs.iter().filter(|sign| grid.shows(sign.at)).collect();
    shown.sort_by_key(|sign| (Reverse(sign.at.time), &sign.kind));
    let (left_edge, right_edge) = if grid.runs_down() {
        (0.0, canvas.width)
    } else {
        (grid.lines.start - MARGIN, grid.label_limit.x + MARGIN / 2.0)
    };

    let is_named = |at: Stamp, node: NodeId| {
        let mut others = signs
            .iter()
            .filter(|other| other.at.time == at.time && other.node == node);
        others.any(|other| matches!(other.kind, SignKind::Action(_)))
    };
    let mut remarks = Vec::new();
    for Sign { at, node, kind } in shown {
        let Some(on_line) = grid.point_on_line(*node, *at) else {
            continue;
        };
        let half_width = kind.half_width();
        let x = on_line.x.min(right_edge - half_width).max(left_edge + half_width);
        let area = Area::around(point(x, on_line.y), 2.0 * half_width, 2.0 * SIGN_RADIUS);

        let has_room = canvas.is_free(area.shrunk(OVERLAP_MAX));
        if has_room {
            canvas.in_foreground(|canvas| draw_sign(canvas, kind, area));
        }
        let (look, text) = match kind {
            SignKind::Dropped(text) => (BOLD + BAD, format!("drops {text}")),
            SignKind::Fault(text) => (BOLD + BAD, text.clone()),
            SignKind::Action(text) => (BOLD, text.clone()),
            SignKind::Timeout if !has_room && !is_named(*at, *node) => (BOLD, "times out".into()),
            _ => continue,
        };
        remarks.push(NearbyLabel::remark(look, text, on_line));
    }
    remarks
}

fn draw_sign(canvas: &mut Canvas, kind: &SignKind, area: Area) {
    let center = area.middle();
    match kind {
        _ if let Some(token) = kind.token() => canvas.token(&token, center),
        SignKind::Elected { hue } => {
            canvas.dot(SOLID + *hue, center, SIGN_RADIUS + 1.0);
            canvas.path(SOLID + GOLD, CROWN.centered_at(center));
        }
        SignKind::Timeout => {
            canvas.dot(OUTLINE, center, SIGN_RADIUS - 1.0);
            canvas.path(STROKE, CLOCK_HANDS.centered_at(center));
        }
        SignKind::Fault(_) => {
            canvas.dot(OUTLINE + BAD, center, SIGN_RADIUS);
            canvas.path(SOLID + BAD, LIGHTNING_BOLT.centered_at(center));
        }
        SignKind::Heartbeat => canvas.dot(OUTLINE, center, HEARTBEAT_RADIUS),
        _ => return,
    }
    canvas.reserve_area(area.shrunk(OVERLAP_MAX));
}

/// An SVG path that can be drawn at any position.
struct IconPath {
    /// The first point, relative to the icon's center.
    start: Point,
    /// Path commands in relative coordinates.
    commands: &'static str,
}

impl IconPath {
    fn centered_at(&self, center: Point) -> String {
        let start = center + self.start;
        format!("M{} {}{}", number(start.x), number(start.y), self.commands)
    }
}
