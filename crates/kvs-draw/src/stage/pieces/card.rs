//! Fills the rows of a server's card.

use kvs_explain::rounds::Cell;
use kvs_sim::schedule::CardChoices;

use super::pen::{Pen, Rows};
use super::shape::CROWN_EMS;
use super::text::{Anchor, FONT_SIZE_MIN, Phrase, text_width};
use super::{log, rumor, tally};
use crate::colors::{BAD_HUE, Hue, MUTED_HUE, hue_of_term};
use crate::geometry::{Area, Point, point};
use crate::markup::{Element, element};
use crate::stage::servers::contents::Contents;
use crate::stage::servers::moves::MovingKeys;
use crate::stage::servers::rumor::{hue, words};
use crate::stage::servers::values::{Line, Values};
use crate::stage::shapes::{group, path};
use crate::stage::style::{Class, Styled};
use crate::stage::topology::is_chain;
use crate::stage::view::ClusterView;

/// A crown around the origin.
const CROWN_PATH: &str = "M-8 6L-10-5-4.5-1 0-8 4.5-1 10-5 8 6Z";
/// The width of [`CROWN_PATH`], with some room on both sides.
const CROWN_WIDTH: f64 = 27.0;
/// The least room between a value and its note.
const NOTE_GAP: f64 = 5.0;
/// How much larger than the name a value is written, if it fits.
const VALUE_FACTOR: f64 = 1.08;

/// Draws what is inside a server's card, around the origin.
pub(super) fn draw(pen: Pen<'_>, contents: &Contents<'_>) -> Vec<Element> {
    let mut card = Card::new(pen, contents);
    let beside_name = card.add_name();
    if pen.view.world.is_up(pen.server) {
        let free_room = card.add_rank(beside_name);
        card.add_state();
        if let Some(room) = free_room {
            let room = card.add_rumor_sign(room);
            card.add_leftovers(room);
        }
    } else if !pen.shape.is_bare && !card.add_disk(beside_name) {
        card.add_crash();
    }
    card.elements
}

struct Card<'a> {
    pen: Pen<'a>,
    contents: &'a Contents<'a>,
    rows: Rows,
    elements: Vec<Element>,
    /// The words for the server's fault, until they have found a place.
    fault: Option<String>,
    /// The ways to say what the server is busy with, until one has found a place.
    activity: Vec<String>,
    /// The ways to say what the sign of a rumor means, if the card has one without a field.
    rumor_words: Vec<String>,
    /// A row for values that has stayed empty.
    free_row: Option<Area>,
}

impl<'a> Card<'a> {
    fn new(pen: Pen<'a>, contents: &'a Contents<'a>) -> Self {
        Self {
            pen,
            contents,
            rows: Rows::new(&pen.shape),
            elements: Vec::new(),
            fault: contents.fault(),
            activity: contents.activity(),
            rumor_words: Vec::new(),
            free_row: None,
        }
    }

    fn add(&mut self, topic: &'static str, drawn: Element) {
        self.elements
            .push(element("g").key(topic).with("data-topic", topic).child(drawn));
    }

    fn title_anchor(&self) -> Anchor {
        if self.pen.shape.is_bare {
            Anchor::Middle
        } else {
            Anchor::Start
        }
    }

    /// Returns the room beside the name.
    fn add_name(&mut self) -> Area {
        let Pen { view, server, shape } = self.pen;
        let mut row = self.rows.next(shape.title_height);
        row.top += 0.25 * shape.font_size;
        let anchor = self.title_anchor();
        let name = Phrase::new().strong(view.name(server));
        let title = name.draw(anchor.place_in(row), shape.font_size, anchor);
        self.elements.push(title.class(Class::Name));

        // The power button sits on the corner.
        let mut beside = row.widened(-text_width(view.name(server), shape.font_size), -2.0);
        if shape.is_bare {
            beside.left = beside.right;
        }
        beside
    }

    /// Adds the crown and the term. Returns the room `beside` the name that is left, unless the term is there.
    fn add_rank(&mut self, mut beside: Area) -> Option<Area> {
        let shape = self.pen.shape;
        if self.contents.leads() {
            beside.left += self.add_crown(beside);
        }
        if shape.term_height > 0.0 {
            let line = self.rows.next(shape.term_height);
            self.add_term(line.lifted(0.15 * shape.font_size), self.title_anchor());
        } else if self.add_term(beside, Anchor::End) {
            return None;
        }
        Some(beside)
    }

    /// Adds the sign for the server's part in a rumor. Returns the room `beside` the name that is left.
    fn add_rumor_sign(&mut self, mut beside: Area) -> Area {
        let Pen { view, server, shape } = self.pen;
        if !view.options.cards.shows_field(CardChoices::RUMORS) {
            return beside;
        }
        let Some(news) = view.rumor() else { return beside };
        let Some(state) = news.state_of(server) else {
            return beside;
        };

        // A remark such as "concurrent" that has found no row needs the same room, and matters more.
        let remarks = self.fault.iter().chain(&self.activity);
        let widths = remarks.map(|remark| Phrase::new().muted(remark).width(shape.small_font_size()));
        let room = beside.widened(0.0, -widths.reduce(f64::min).unwrap_or(0.0));
        let (at, taken) = self.place_of_sign(room, rumor::SIGN_EMS * shape.font_size);
        let sign = rumor::sign(state, hue(view, news), at, shape.font_size);
        self.elements.push(sign.key("rumor sign"));
        if view.options.cards.fields.is_empty() {
            self.rumor_words = vec![words(state).into()];
        }
        beside.left += taken;
        beside
    }

    /// Puts a remark that has found no row `beside` the name, or else the server's kind. The words for a rumor take
    /// whatever room is left.
    fn add_leftovers(&mut self, beside: Area) {
        let has_remark = self.pen.shape.footer_lines == 0 && self.add_remark(beside, Anchor::End);
        let is_taken = has_remark || self.add_kind(beside);

        let mut rooms = (!is_taken).then_some(beside).into_iter().chain(self.free_row);
        let words = rooms.find_map(|room| self.pen.small_print(&self.rumor_words, MUTED_HUE, room, Anchor::Start));
        if let Some(words) = words {
            self.add("rumor", words);
        }
    }

    /// Returns whether the server has a kind, and it fits.
    fn add_kind(&mut self, room: Area) -> bool {
        let kind = self.contents.kind();
        let Some(drawn) = self.pen.small_print(kind.as_slice(), MUTED_HUE, room, Anchor::End) else {
            return false;
        };
        self.add("kind", drawn);
        true
    }

    /// Shows what a crashed server of a scene would recover from its disk. Returns whether there is anything to show.
    fn add_disk(&mut self, beside_name: Area) -> bool {
        let Pen { view, server, shape } = self.pen;
        if !view.options.is_scene {
            return false;
        }
        let world = view.player.world_after_restart(server);
        let recovered = ClusterView::new(view.player, view.options).in_world(&world);
        let contents = Contents::new(&recovered, server);
        let pen = Pen {
            view: &recovered,
            ..self.pen
        };
        let mut disk = Card::new(pen, &contents);
        disk.rows.next(shape.title_height + shape.term_height);
        disk.activity.clear();
        if !disk.add_saved_state() {
            return false;
        }

        let wordings = if shape.footer_lines > 0 {
            let bottom = shape.size().y / 2.0 - shape.padding() / 2.0;
            let row = Area {
                top: bottom - shape.footer_line_height(),
                bottom,
                ..disk.rows.next(0.0)
            };
            let words = ["on its disk".into(), "on disk".into()];
            disk.elements
                .extend(pen.small_print(&words, MUTED_HUE, row, Anchor::Start));
            ["crashed", "down"].map(String::from).to_vec()
        } else {
            ["crashed. On its disk:", "down. On disk:", "on disk:"]
                .map(String::from)
                .to_vec()
        };
        let Some(fault) = self.pen.small_print(&wordings, BAD_HUE, beside_name, Anchor::End) else {
            return false;
        };
        self.add("fault", fault);
        self.add("disk", element("g").children(disk.elements));
        true
    }

    /// Adds those of the log, the fields and the values that aren't empty. Returns whether there are any.
    fn add_saved_state(&mut self) -> bool {
        let Pen { view, server, shape } = self.pen;
        let Some(values) = self.contents.values() else {
            return false;
        };
        let log_row = self.rows.next(shape.log_height);
        if shape.log_height > 0.0 && view.log_ends().iter().any(|(other, _)| *other == server) {
            self.elements.push(log::draw(&self.pen, log_row));
        }
        let mut fields = values.field_lines();
        fields.retain(Line::is_set);
        fields.truncate(shape.field_lines);
        if !fields.is_empty() {
            self.add_lines("field", &fields, 0, fields.len());
        }
        if shape.value_lines > 0 && !values.keys().is_empty() {
            self.add_values(&values);
        }
        !self.elements.is_empty()
    }

    /// Says that the server is down. Its data is hidden, so a shard also says if it has the key that was asked for.
    fn add_crash(&mut self) {
        let shape = self.pen.shape;
        let mut rest = self.rows.next(shape.size().y - 1.5 * shape.title_height);
        let last_line = Area {
            top: rest.bottom - shape.line_height() / 2.0,
            bottom: rest.bottom + shape.line_height() / 2.0,
            ..rest
        };
        let wordings = self.contents.ownership_words();
        if shape.value_lines > 1
            && let Some(note) = self.pen.small_print(&wordings, MUTED_HUE, last_line, Anchor::Middle)
        {
            self.add("owner", note);
            rest.bottom = last_line.top;
        }
        let crashed = Phrase::new().value("crashed", BAD_HUE);
        self.add("fault", crashed.draw_within(rest, shape.font_size, Anchor::Middle));
    }

    /// Places a sign at the start of the `room`, or else on top of the card. Also returns the width that it takes of
    /// the room.
    fn place_of_sign(&self, room: Area, width: f64) -> (Point, f64) {
        if width <= room.width() {
            (point(room.left + width / 2.0, room.middle().y), width)
        } else {
            (point(0.0, -self.pen.shape.size().y / 2.0 - width / 4.0), 0.0)
        }
    }

    /// Adds a crown, and returns the width that it takes of the `room`.
    fn add_crown(&mut self, room: Area) -> f64 {
        let width = CROWN_EMS * self.pen.shape.font_size;
        let (at, taken) = self.place_of_sign(room, width);
        let scale = format!("scale({:.2})", width / CROWN_WIDTH);
        let crown = path(Class::Shape, CROWN_PATH).with("transform", scale);
        self.elements.push(group(Class::Crown, at).key("crown").child(crown));
        taken
    }

    /// Returns whether the server has a term, and it fits.
    fn add_term(&mut self, room: Area, anchor: Anchor) -> bool {
        // A chain can't be read without its head and its tail, so they come first if they have no row.
        let is_roleless = is_chain(self.pen.view.config) && self.pen.shape.footer_lines == 0 && !self.pen.shape.is_bare;
        let wordings = match self.contents.role() {
            Some(role) if is_roleless => vec![role.into()],
            _ => self.contents.term_words(),
        };
        let size = self.pen.shape.small_font_size();
        // If a scene is about terms, they stand out.
        let is_chosen = self.pen.view.options.cards.has_field("term");
        let term = self.contents.status.as_ref().and_then(|status| status.term);
        let mut phrases = wordings.iter().map(|words| match term {
            Some(term) if is_chosen => Phrase::new().value(words, hue_of_term(term)),
            _ => Phrase::new().plain(words, MUTED_HUE),
        });
        let Some(phrase) = phrases.find(|phrase| phrase.width(size) <= room.width()) else {
            return false;
        };
        let at = anchor.place_in(room);
        let area = anchor.area_at(at, phrase.width(size), size).shrunk(-2.0);
        let term = element("g").children(self.pen.glow(&Cell::Term, area, MUTED_HUE));
        self.add("term", term.child(phrase.draw(at, size, anchor)));
        true
    }

    /// Adds the fault or else the activity, if it still needs a place and fits. Returns whether it does.
    fn add_remark(&mut self, room: Area, anchor: Anchor) -> bool {
        if let Some(fault) = &self.fault {
            let Some(drawn) = self.pen.small_print(std::slice::from_ref(fault), BAD_HUE, room, anchor) else {
                return false;
            };
            self.fault = None;
            self.add("fault", drawn);
            return true;
        }
        let Some(drawn) = self.pen.small_print(&self.activity, MUTED_HUE, room, anchor) else {
            return false;
        };
        self.activity.clear();
        self.add("activity", drawn);
        true
    }

    fn add_state(&mut self) {
        let shape = self.pen.shape;
        if shape.log_height > 0.0 {
            let row = self.rows.next(shape.log_height);
            self.elements.push(log::draw(&self.pen, row));
        }
        if self.add_tally_for_value() {
            return;
        }
        if let Some(values) = self.contents.values() {
            if shape.field_lines > 0 {
                let mut fields = values.field_lines();
                fields.truncate(shape.field_lines);
                // Servers of one kind may have different fields. Rows that this one doesn't need stay at the bottom.
                self.add_lines("field", &fields, 0, fields.len());
            }
            if shape.value_lines > 0 {
                self.add_values(&values);
            }
        }
        if shape.footer_lines > 0 {
            self.add_footer();
        }
    }

    fn add_values(&mut self, values: &Values<'_>) {
        let row_count = self.pen.shape.value_lines;
        let moving = MovingKeys::of(values).and_then(|moving| moving.lines(row_count));
        let (lines, left_out) = moving.map_or_else(|| values.lines(row_count), |lines| (lines, 0));
        self.add_lines("values", &lines, left_out, row_count);
    }

    /// On a card with a single line, puts a tally in the place of the value while rounds play. Returns whether it does.
    fn add_tally_for_value(&mut self) -> bool {
        let Pen { view, shape, .. } = self.pen;
        let has_single_line = shape.value_lines == 1 && shape.field_lines + shape.footer_lines == 0;
        if !has_single_line || !view.is_in_round() {
            return false;
        }
        let tallies = self.contents.tallies(1);
        if !tallies.is_empty() {
            let line = self.rows.next(shape.line_height());
            self.elements.push(tally::draw(&self.pen, &tallies, &[line]));
        }
        !tallies.is_empty()
    }

    /// Beside such a field, an accepted value for example, the words "no data" would read like a contradiction.
    fn shows_chosen_field(&self) -> bool {
        let has_field = self
            .contents
            .values()
            .is_some_and(|values| !values.field_lines().is_empty());
        has_field && self.pen.shape.field_lines > 0 && !self.pen.view.options.cards.fields.is_empty()
    }

    /// Fills `row_count` rows with lines. Their notes get rows of their own if there are enough for all of them.
    fn add_lines(&mut self, topic: &'static str, lines: &[Line], left_out: usize, row_count: usize) {
        let shape = self.pen.shape;
        let mut rows: Vec<Area> = (0..row_count).map(|_| self.rows.next(shape.line_height())).collect();
        rows.reverse();
        let more = [format!("+{left_out} more"), format!("+{left_out}")];
        // Without a row of its own, the count takes the place of the last note.
        let more_row = (left_out > 0 && lines.len() < row_count).then(|| rows.remove(0));
        let has_note_rows = rows_with_notes(lines) <= rows.len();
        let size = if topic == "values" {
            VALUE_FACTOR * shape.font_size
        } else {
            shape.font_size - 1.0
        };

        let mut drawn = element("g");
        for (index, line) in lines.iter().enumerate() {
            let Some(row) = rows.pop() else { break };
            let has_more = left_out > 0 && more_row.is_none() && index + 1 == lines.len();
            let note_row =
                rows.pop_if(|_| has_note_rows && !line.notes.is_empty() && !self.fits_inline(line, row, size));
            let notes = if has_more { &more[..] } else { &line.notes };
            drawn = drawn.child(self.draw_line(line, notes, row, note_row, size));
        }
        drawn = drawn.children(more_row.and_then(|row| self.pen.small_print(&more, MUTED_HUE, row, Anchor::Start)));
        if lines.is_empty()
            && topic == "values"
            && !self.shows_chosen_field()
            && let Some(row) = rows.pop()
        {
            let nothing = self.pen.small_print(&["no data".into()], MUTED_HUE, row, Anchor::Start);
            self.elements.extend(nothing.map(|text| text.key("no data")));
        }
        self.add(topic, drawn);

        if let Some(&last) = rows.first()
            && shape.footer_lines == 0
            && !self.add_remark(last, Anchor::Start)
        {
            self.free_row = Some(last);
        }
    }

    /// Whether the most detailed note of a line fits beside it.
    fn fits_inline(&self, line: &Line, row: Area, size: f64) -> bool {
        let note = Phrase::new().plain(line.notes.first().map_or("", String::as_str), MUTED_HUE);
        phrase_of(line).width(size) + NOTE_GAP + note.width(self.pen.shape.small_font_size()) <= row.width()
    }

    fn draw_line(&self, line: &Line, notes: &[String], row: Area, note_row: Option<Area>, size: f64) -> Element {
        let small = self.pen.shape.small_font_size();
        let mut phrase = phrase_of(line);
        // A long value is cut off behind its key, unless that would leave little of it.
        let is_label_long = Phrase::new().muted(&line.label).width(small) > row.width() / 3.0;
        if is_label_long && phrase.width(small) > row.width() {
            phrase = with_value(Phrase::new(), line);
        }
        // Only the last part of a phrase can be cut off, so a long set must be a single part.
        if !line.elements.is_empty() && phrase.width(FONT_SIZE_MIN) > row.width() {
            phrase = Phrase::new().strong(&line.value);
        }

        // The note says what a merge decides by, so the value rather shrinks than leaves no room for it.
        let needed = match notes.last() {
            Some(shortest) if note_row.is_none() => Phrase::new().muted(shortest).width(small) + NOTE_GAP,
            _ => 0.0,
        };
        let has_room = phrase.width(small) + needed <= row.width();
        let room = if has_room { row.widened(0.0, -needed) } else { row };
        let rest = row.widened(-phrase.width(size).min(room.width()) - NOTE_GAP + 0.01, 0.0);
        let note = match note_row {
            Some(note_row) => self
                .pen
                .small_print(notes, MUTED_HUE, note_row.lifted(0.2 * size), Anchor::Start),
            None => self.pen.small_print(notes, MUTED_HUE, rest, Anchor::End),
        };

        let hue = if line.hue == Hue::None { MUTED_HUE } else { line.hue };
        element("g")
            .children(self.pen.glow(&line.cell, row.widened(3.0, 3.0), hue))
            .child(phrase.draw_within(room, size, Anchor::Start))
            .children(note.map(|note| note.class(Class::Note)))
    }

    /// Adds the tallies, or else the role and a remark. A fault takes the place of tallies that are full.
    fn add_footer(&mut self) {
        let shape = self.pen.shape;
        let lines: Vec<Area> = (0..shape.footer_lines)
            .map(|_| self.rows.next(shape.footer_line_height()))
            .collect();
        let tallies = self.contents.tallies(lines.len());
        if tallies
            .last()
            .is_some_and(|tally| !tally.is_full() || self.fault.is_none())
        {
            return self.elements.push(tally::draw(&self.pen, &tallies, &lines));
        }

        // A vote says more than the role of a follower.
        let roles: Vec<String> = self
            .contents
            .vote()
            .into_iter()
            .chain(self.contents.role().map(String::from))
            .collect();
        let mut free = &lines[..];
        let has_urgent_remark = lines.len() == 1 && self.fault.is_some();
        if !has_urgent_remark && let Some(role) = self.pen.small_print(&roles, MUTED_HUE, lines[0], Anchor::Start) {
            self.add("role", role);
            free = &lines[1..];
        }
        if let Some(&line) = free.first() {
            self.add_remark(line, Anchor::Start);
        }
    }
}

/// Returns how many rows these lines take if each note has its own.
fn rows_with_notes(lines: &[Line]) -> usize {
    lines.len() + lines.iter().filter(|line| !line.notes.is_empty()).count()
}

fn phrase_of(line: &Line) -> Phrase {
    with_value(Phrase::new().plain(&line.label, Hue::None), line)
}

/// Appends the value of a line. Each element of a set has its own color.
fn with_value(mut phrase: Phrase, line: &Line) -> Phrase {
    if line.elements.is_empty() {
        return phrase.value(&line.value, line.hue);
    }
    for (index, (element, hue)) in line.elements.iter().enumerate() {
        let before = if index == 0 { "{" } else { ", " };
        phrase = phrase.plain(before, Hue::None).value(element, *hue);
    }
    phrase.plain("}", Hue::None)
}
