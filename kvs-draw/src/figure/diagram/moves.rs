//! The diagram of a run that is made of moves. Each move has a column, and only messages that arrive have an arrow.

use kvs_process::message::RoundId;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::status::{Field, FieldValue, Term};
use kvs_process::time::Time;
use kvs_sim::{Fate, Input};

use super::axis::SCALES;
use super::events::{self, Events, Flight};
use super::inbox::Controls;
use super::layout::{BELOW, COLUMN, LEGEND, Layout, has_buttons, legend, runs_down};
use super::lines::{self, SIGN, Shape, Sign};
use super::{Axis, BESIDE, Diagram, cards, state_at};
use crate::colors::hue_of_term;
use crate::figure::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START};
use crate::figure::faults::{Stamp, clock_words};
use crate::figure::labels::{Spot, spot};
use crate::figure::{Run, Tone};
use crate::geometry::{Area, Point, Segment};
use crate::player::ServerState;

/// The points of an arrow at which its label may stand, as parts of its length.
const PARTS: [f64; 9] = [0.5, 0.38, 0.62, 0.27, 0.73, 0.18, 0.82, 0.44, 0.56];
/// The part of the way to the next line after which a message that never arrives ends.
const LOST_AFTER: f64 = 0.65;
/// The radius of the handle of the present, and the width of the area that grabs it.
const HANDLE: f64 = 8.0;
const GRIP: f64 = 40.0;

/// How a run that is made of moves is shown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MoveOptions {
    /// The instant of each move of the whole run.
    pub instants: Vec<Time>,
    /// How many of them are the set-up. The others are numbered.
    pub set_up: usize,
    /// Whether people have lines of their own.
    pub shows_people: bool,
    /// The moves on offer. None if the reader can't take a turn from here.
    pub controls: Option<Controls>,
}

/// A message that has arrived.
struct Arrow {
    line: Segment,
    hue: &'static str,
    words: String,
    is_culprit: bool,
}

pub(super) fn draw(run: Run<'_>, canvas: &mut Canvas, states: &[ServerState], moves: &MoveOptions) -> Axis {
    let (events, controls) = (Events::new(run, canvas.width, &[]), moves.controls.as_ref());
    let rows = rows(run, &events, moves);
    let servers: Vec<NodeId> = rows.iter().copied().filter(|node| run.config.is_server(*node)).collect();
    let has_arrow = |flight: &&Flight<'_>| {
        flight.from != flight.to && flight.ended.is_some() && rows.contains(&flight.from) && rows.contains(&flight.to)
    };
    let arrows: Vec<&Flight<'_>> = events.flights.iter().filter(has_arrow).collect();
    let signs = signs(run, &events, states, &servers, &rows);
    let length_across = columns(run, moves, &arrows, &signs, false).last().map_or(0.0, |last| last.1);
    let runs_down = runs_down(run, canvas.width, length_across);
    let columns = columns(run, moves, &arrows, &signs, runs_down);
    let (cursor, length) = (run.view.cursor, columns.last().map_or(0.0, |last| last.1));
    let layout = match cursor {
        Some(_) => Layout::for_cursor(run, canvas.width, &rows, &servers, length, runs_down),
        None if runs_down => Layout::down(run, canvas.width, &rows, &servers, controls, length),
        None => Layout::across(run, canvas.width, &rows, &servers, controls),
    };

    let now = (run.world.now(), run.player.inputs_done());
    let (start, end) = layout.span;
    let tail = if runs_down { 1.1 * COLUMN.1 } else { 1.5 * COLUMN.0 };
    let axis = Axis::logical(&columns, now, (start, end - tail), run.view.is_file || cursor.is_some());
    let is_last = columns.last().is_none_or(|(last, _)| *last <= now);
    let now_at = if is_last { end } else { (axis.x(now) + 1.4 * SIGN).min(end) };
    let axis = Axis { height: layout.height, runs_down, ..axis };
    let (top, pitch) = (layout.first, layout.pitch);
    let diagram = Diagram { run, axis, now, now_at, rows, top, pitch, faults: Vec::new(), is_crowded: false };

    diagram.rules(canvas, layout.span, &events);
    diagram.ruler(canvas, moves);
    if cursor.is_none() {
        diagram.ends_of_lines(canvas, &layout, controls, &events);
    }
    let bands: Vec<_> = servers.iter().map(|server| diagram.bands(canvas, *server, states)).collect();
    let states: Vec<&ServerState> = states.iter().collect();
    let mut arrows: Vec<Arrow> =
        arrows.into_iter().filter_map(|flight| diagram.arrow(canvas, flight, &events, &states, &signs)).collect();
    if controls.is_none() && run.view.circle.is_some() {
        arrows.extend(diagram.missing_news(canvas, &events));
    }
    // Labels that come first get the best places.
    let circled = diagram.circle(canvas, &events);
    diagram.signs(canvas, &signs, cursor.and(circled));
    if let Some(cursor) = cursor {
        diagram.cursor(canvas, cursor, if runs_down { canvas.width - HANDLE } else { layout.height - BELOW - MARGIN });
    }
    if runs_down && let Some(words) = legend(run, controls) {
        if run.view.circle.is_some_and(|circle| circle.at <= now.0) {
            canvas.note(LEGEND, layout.inbox.top - MARGIN / 2.0, &words);
        }
    } else if let Some(middle) = circled {
        diagram.blame(canvas, middle);
    }
    diagram.replies(canvas, &events);
    for arrow in arrows.extract_if(.., |arrow| arrow.is_culprit) {
        diagram.label_on_arrow(canvas, &arrow);
    }
    diagram.requests(canvas, &events.bars);
    servers.iter().zip(&bands).for_each(|(server, bands)| diagram.label_bands(canvas, *server, bands));
    diagram.reasons(canvas, &events, moves, &states);
    // Long words say the most, and have the fewest spots.
    arrows.sort_by_key(|arrow| arrow.words.len());
    arrows.iter().rev().for_each(|arrow| diagram.label_on_arrow(canvas, arrow));
    Axis { rows: diagram.rows, ..diagram.axis }
}

/// Returns the nodes that get a line: the first person, the servers, and the other people.
fn rows(run: Run<'_>, events: &Events<'_>, moves: &MoveOptions) -> Vec<NodeId> {
    let asks = |person: &NodeId| events.bars.iter().any(|bar| bar.operation.client() == *person);
    let mut people = run.config.client_ids().filter(|person| moves.shows_people && asks(person));
    let servers = run.config.server_ids().filter(|server| !run.hides(*server));
    let rows: Vec<NodeId> = people.next().into_iter().chain(servers).chain(people).collect();
    if rows.is_empty() { vec![NodeId(0)] } else { rows }
}

fn signs(run: Run<'_>, events: &Events<'_>, states: &[ServerState], servers: &[NodeId], rows: &[NodeId]) -> Vec<Sign> {
    let mut signs: Vec<Sign> =
        servers.iter().flat_map(|server| lines::signs_of_changes(run, *server, states)).collect();
    // A timer without delay can set the next one. The first stands for all of its move.
    let mut timers = events.timers.clone();
    timers.dedup();
    for &(at, node, is_idle) in timers.iter().filter(|(_, node, _)| servers.contains(node)) {
        signs.push(Sign { at, node, shape: if is_idle { Shape::Heartbeat } else { Shape::Timeout } });
    }
    let inputs = run.player.recording().inputs();
    for (before, (at, input)) in inputs.iter().enumerate() {
        let (node, words) = match *input {
            Input::Crash(node) if inputs.get(before + 1).is_some_and(|(_, next)| *next == Input::Restart(node)) => {
                (node, "reboot".into())
            }
            Input::Crash(node) => (node, "crash".into()),
            Input::Wipe(node) => (node, "disk wiped".into()),
            Input::Clock { node, offset_us } => (node, clock_words(offset_us)),
            _ => continue,
        };
        signs.push(Sign { at: (at.time, before + 1), node, shape: Shape::Fault(words) });
    }
    for flight in events.flights.iter().filter(|flight| !rows.contains(&flight.from)) {
        if let Some((request, at)) = flight.message.as_request().zip(flight.ended) {
            let verb = match &request.op {
                KVSOperation::Delete(_) => "deletes",
                op if op.is_write() => "writes",
                _ => "reads",
            };
            let words = format!("{} {verb}", run.name(flight.from));
            signs.push(Sign { at, node: flight.to, shape: Shape::Asked(words, run.hue_of(flight.from)) });
        }
    }
    signs
}

/// Returns the moments that get a column, with their natural positions: the beginning, each move that a node notices,
/// and the arrival of each message that follows from a move by itself. Signs on one line get the room that they need.
fn columns(
    run: Run<'_>,
    moves: &MoveOptions,
    arrows: &[&Flight<'_>],
    signs: &[Sign],
    runs_down: bool,
) -> Vec<(Stamp, f64)> {
    let is_noticed = |time: &&Time| {
        let mut inputs = run.player.recording().inputs().iter().filter(|(at, _)| at.time == **time);
        inputs.any(|(_, input)| !matches!(input, Input::Message { fate: Fate::Drop | Fate::Duplicate, .. }))
    };
    let mut stamps: Vec<Stamp> = moves.instants.iter().filter(is_noticed).map(|time| (*time, 0)).collect();
    stamps.extend(arrows.iter().filter_map(|flight| flight.ended.filter(|ended| ended.0 == flight.sent.0)));
    stamps.sort();

    let mut columns = vec![(Stamp::default(), 0.0)];
    // Where the last sign on each line ends.
    let mut ends = vec![0.0_f64; run.world.node_ids().len()];
    for (index, stamp) in stamps.iter().enumerate() {
        let is_here = |at: Stamp| at >= *stamp && stamps.get(index + 1).is_none_or(|next| at < *next);
        let radius = |node: NodeId| {
            let here = signs.iter().filter(|sign| sign.node == node && is_here(sign.at)).map(|sign| &sign.shape);
            here.min().map(|shape| if runs_down { SIGN } else { shape.radius() } / SCALES.0)
        };
        let radii: Vec<_> = run.world.node_ids().filter_map(|node| Some((node.index(), radius(node)?))).collect();
        let next = columns[columns.len() - 1].1 + if runs_down { COLUMN.1 } else { COLUMN.0 };
        let position = radii.iter().map(|(line, radius)| ends[*line] + radius + 2.0).fold(next, f64::max);
        radii.iter().for_each(|(line, radius)| ends[*line] = position + radius);
        columns.push((*stamp, position));
    }
    columns
}

impl Diagram<'_> {
    /// Draws the present, the numbers of the moves, and the end of the set-up.
    fn ruler(&self, canvas: &mut Canvas, moves: &MoveOptions) {
        let (runs_down, has_handle) = (self.axis.runs_down, !self.run.view.is_file && self.run.view.cursor.is_none());
        let far = if runs_down { canvas.width - HANDLE - 2.0 } else { self.axis.height - BELOW / 2.0 };
        let (numbers, anchor) = if runs_down { (MARGIN, START) } else { (far, MIDDLE) };
        let shown = moves.instants.partition_point(|instant| *instant <= self.now.0);
        if has_handle {
            self.present(canvas, far, shown, moves.instants.len());
        }
        if self.axis.start() > Stamp::default() {
            let at = self.at(self.axis.x(self.axis.start()) + MARGIN, numbers);
            canvas.text("small muted", at, anchor, if runs_down { "▴ more" } else { "◂ earlier moves" });
        }
        for (number, instant) in (1..).zip(moves.instants.iter().take(shown).skip(moves.set_up)) {
            if (*instant, 0) > self.axis.start() {
                let at = self.at(self.axis.x((*instant, 0)), numbers);
                canvas.label("small muted", &number.to_string(), &[Spot { at, anchor }]);
            }
        }
        if let Some(&last) = moves.instants[..moves.set_up].last()
            && shown >= moves.set_up
            && (last, usize::MAX) > self.axis.start()
        {
            let first = moves.instants.get(moves.set_up).map_or(self.now_at, |first| self.axis.x((*first, 0)));
            let border = f64::midpoint(self.axis.x((last, usize::MAX)), first).min(self.now_at);
            canvas.line("stroke dashed rule", &[self.at(border, MARGIN), self.at(border, far)]);
            if !runs_down {
                canvas.label("small muted", "the setup", &[spot(border - 2.0 * MARGIN, (LINE + MARGIN) / 2.0, END)]);
            }
        }
        if has_handle && !runs_down {
            canvas.label("small muted", "drag to go back", &[spot(self.now_at - 2.0 * HANDLE, far, END)]);
        }
    }

    /// Draws the line of the present, with a slider's handle at its far end.
    fn present(&self, canvas: &mut Canvas, far: f64, shown: usize, all: usize) {
        let handle = self.at(self.now_at, far);
        canvas.line("stroke", &[self.at(self.now_at, MARGIN), handle]);
        canvas.dot("solid", handle, HANDLE);
        canvas.reserve_area(Area::around(handle, 2.0 * HANDLE, 2.0 * HANDLE));
        canvas.slider(Area::around(handle, GRIP, BELOW), shown, all);
    }

    /// Draws the inbox, the card and the buttons at the end of each line.
    fn ends_of_lines(&self, canvas: &mut Canvas, layout: &Layout, controls: Option<&Controls>, events: &Events<'_>) {
        for (index, &node) in self.rows.iter().enumerate() {
            let by = self.at(0.0, index as f64 * self.pitch);
            let moved = |area: Area| Area::around(area.middle() + by, area.width(), area.height());
            if let Some(controls) = controls {
                self.inbox(canvas, controls, node, moved(layout.inbox), events);
            }
            if self.run.config.is_server(node) {
                let (card, buttons) = (moved(layout.card), moved(layout.buttons));
                cards::frame(self.run, canvas, node, card);
                let is_beside = layout.are_buttons_stacked && has_buttons(self.run, controls);
                cards::contents(
                    self.run,
                    canvas,
                    node,
                    Area { right: if is_beside { buttons.left } else { card.right }, ..card },
                );
                if let Some(controls) = controls {
                    self.buttons(canvas, controls, node, buttons, layout.are_buttons_stacked);
                }
            }
        }
    }

    /// Draws a message in the color of its person, its ballot or its term. None if its arrival isn't shown.
    fn arrow(
        &self,
        canvas: &mut Canvas,
        flight: &Flight<'_>,
        events: &Events<'_>,
        states: &[&ServerState],
        signs: &[Sign],
    ) -> Option<Arrow> {
        let ended = flight.ended.filter(|ended| self.shows(*ended))?;
        let (from, to) = (self.y(flight.from)?, self.y(flight.to)?);
        let edge = (SIGN + 1.0).copysign(to - from);
        // A token lies across a line that runs downwards, and would hide the arrow's head.
        let is_in_the_way =
            |sign: &&Sign| self.axis.runs_down && sign.node == flight.to && self.axis.x(sign.at) == self.axis.x(ended);
        let gap = signs.iter().filter(is_in_the_way).map(|sign| &sign.shape).min().map_or(SIGN, Shape::radius);
        let tip = to - (gap.max(SIGN).min(self.pitch / 2.0) + 1.0).copysign(edge);
        let (from, to) = (self.at(self.axis.x(flight.sent), from + edge), self.at(self.axis.x(ended), tip));
        let term = match flight.message.label().round() {
            Some((RoundId::Prepare(ballot) | RoundId::Accept(ballot, _), _)) => ballot.as_term(),
            _ => state_at(states, flight.from, flight.sent).and_then(|sender| sender.status.as_ref()?.term),
        };
        let is_culprit = self.run.view.circle.is_some_and(|circle| (circle.at, circle.node) == (ended.0, flight.to));
        let is_first_attempt = |other: &Flight<'_>| other.sent < flight.sent && other.message == flight.message;
        let is_retry = flight.message.as_request().is_some() && events.flights.iter().any(is_first_attempt);
        // A person's bar says what was asked and answered.
        let (hue, mut words) = match self.hue_of_person(flight) {
            // The tokens and the logs already show the entries. Only a round of Paxos needs its values here.
            None if term.is_some() && flight.message.label().round().is_none() => {
                (term.map_or("muted", hue_of_term), flight.message.kind().into())
            }
            None => (term.map_or("muted", hue_of_term), events::words(flight.message)),
            Some(hue) if is_retry => (hue, "retry".into()),
            Some(hue) => (hue, String::new()),
        };
        if let Some(term) = term
            && !words.is_empty()
            && term_at(states, flight.to, (ended.0, 0)).is_some_and(|own| term < own)
        {
            // That it is late matters more than its contents.
            let name = words.split(": ").next().unwrap_or_default();
            words = format!("{name} ({term})");
        }
        let is_copy =
            |other: &&Flight<'_>| (other.sent, other.to, other.message) == (flight.sent, flight.to, flight.message);
        if events.flights.iter().filter(is_copy).any(|other| other.ended.is_some_and(|first| first < ended)) {
            words = format!("{words} again").trim_start().into();
        }
        let weight = if is_culprit { "thick" } else { "firm" };
        if ended.0 == self.now.0 && !self.run.view.is_file {
            canvas.arrow(&format!("{hue} {weight} fresh"), from, to, 0.0);
            canvas.tag("pathLength", 1);
            canvas.renew(format!("message {}", flight.id.0));
        } else {
            canvas.arrow(&format!("{hue} {weight}"), from, to, 0.0);
        }
        canvas.avoid(&[from, to]);
        Some(Arrow { line: Segment { from, to }, hue, words, is_culprit })
    }

    /// Draws a message that a server sends along with a reply, if no other server gets any message of that step. The
    /// person then knows something that they don't.
    fn missing_news(&self, canvas: &mut Canvas, events: &Events<'_>) -> Vec<Arrow> {
        let mut arrows = Vec::new();
        for step in events.flights.chunk_by(|one, next| (one.from, one.sent) == (next.from, next.sent)) {
            let news: Vec<_> = step.iter().filter(|it| self.run.config.is_server(it.to) && it.to != it.from).collect();
            if step.iter().any(|flight| flight.message.as_response().is_some())
                && news.iter().all(|flight| flight.ended.is_none())
                && let Some(first) = news.first().filter(|first| first.sent.0 < self.now.0 && self.shows(first.sent))
                && let Some((from, to)) = self.y(first.from).zip(self.y(first.to))
            {
                let (along, side) = (self.axis.x(first.sent), 1.0_f64.copysign(to - from));
                let end = self.at((along + COLUMN.0).min(self.now_at), from + side * LOST_AFTER * self.pitch);
                let line = Segment { from: self.at(along, from + side * SIGN), to: end };
                canvas.line("stroke dashed muted", &[line.from, line.to]);
                canvas.cross(end);
                canvas.reserve(end);
                canvas.avoid(&[line.from, line.to]);
                arrows.push(Arrow { line, hue: "muted", words: events::words(first.message), is_culprit: false });
            }
        }
        arrows
    }

    /// Writes the words of an arrow on it, but not where it passes the line of a third node.
    fn label_on_arrow(&self, canvas: &mut Canvas, Arrow { line, hue, words, .. }: &Arrow) {
        let is_between_lines = |at: &Point| {
            let beyond = (if self.axis.runs_down { at.x } else { at.y } - self.top).rem_euclid(self.pitch);
            beyond.min(self.pitch - beyond) > BESIDE
        };
        // Where the contents of a message have no room, its name may still fit.
        let name = words.split_once(": ").map(|(name, _)| name);
        for words in std::iter::once(words.as_str()).chain(name) {
            for anchor in [MIDDLE, END, START] {
                let points = PARTS.map(|part| line.at(part)).into_iter().filter(is_between_lines);
                let spots: Vec<Spot> = points.map(|at| Spot { at, anchor }).collect();
                if words.is_empty() || canvas.label_on("plate", &format!("bold {hue}"), words, &spots) {
                    return;
                }
            }
        }
    }

    /// Says beside a server what it answers to a person who has no line.
    fn replies(&self, canvas: &mut Canvas, events: &Events<'_>) {
        for flight in events.flights.iter().rev().filter(|it| !self.rows.contains(&it.to) && self.shows(it.sent)) {
            if let Some(response) = flight.message.as_response()
                && let Some(bar) = events.bars.iter().find(|bar| bar.operation.id == response.id)
                // The person takes the first reply, and ignores those of other servers.
                && bar.ended == flight.ended
                && let Some(at) = self.point_of(flight.from, flight.sent)
            {
                let (name, (tone, outcome)) = (self.run.name(flight.to), self.outcome(bar));
                let verb = if response.result.values().is_some() { " reads" } else { ":" };
                let tone = if tone.is_empty() { self.run.hue_of(flight.to) } else { tone };
                self.remark(canvas, &format!("strong {tone}"), &format!("{name}{verb} {outcome}"), at);
            }
        }
    }

    /// Writes what servers say: the last mark of each step, and each text once. The set-up is silent once it is over,
    /// and a phone has room only for the last move and for the culprit.
    fn reasons(&self, canvas: &mut Canvas, events: &Events<'_>, moves: &MoveOptions, states: &[&ServerState]) {
        let first = moves.instants.get(moves.set_up).copied().filter(|first| *first <= self.now.0).unwrap_or_default();
        let mut last_step = None;
        for &(at, node, mark) in events.marks.iter().rev() {
            let is_subject = at.0 == self.now.0 || self.run.view.circle.is_some_and(|circle| circle.at == at.0);
            let has_room = at.0 >= first && (self.run.view.is_file || !self.axis.runs_down);
            // The circle says what a rule that is off would have done.
            let is_culprit =
                self.run.view.circle.is_some_and(|it| (it.at, it.node) == (at.0, node) && it.tone == Tone::Bad);
            if !self.shows(at) || is_culprit || !(is_subject || has_room) || self.run.config.rule_of(mark).is_some() {
                continue;
            }
            // In the still picture of a healthy run, a change of the line speaks for itself.
            if self.run.view.is_file
                && self.run.view.circle.is_none()
                && state_at(states, node, at).is_some_and(|state| state.stamp() == at)
            {
                continue;
            }
            // Between lines that run downwards, the words may stand nearer to another server.
            let speaker = if self.axis.runs_down { format!("{}: ", self.run.name(node)) } else { String::new() };
            let words = format!("{speaker}“{}”", mark.0);
            if last_step.replace((at.0, node)) != Some((at.0, node))
                && !canvas.has(&words)
                && let Some(point) = self.point_of(node, at)
            {
                self.remark(canvas, "aside", &words, point);
            }
        }
    }
}

/// Returns the term of a server at a moment, or else the ballot in its first field.
fn term_at(states: &[&ServerState], node: NodeId, at: Stamp) -> Option<Term> {
    let state = state_at(states, node, at)?;
    match (state.status.as_ref().and_then(|status| status.term), state.fields.first()) {
        (Some(term), _) | (None, Some(&Field { value: Some(FieldValue::Term(term)), .. })) => Some(term),
        (None, _) => None,
    }
}
