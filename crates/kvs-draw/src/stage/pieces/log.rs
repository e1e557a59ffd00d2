//! Draws the end of a server's log as a row of cells, with their indices beneath them.

use kvs_explain::rounds::Cell;
use kvs_process::replication::LogCommand;
use kvs_process::status::{EntryState, LogEntry, Term};

use super::pen::Pen;
use super::text::{Anchor, FONT_SIZE_MIN, Phrase};
use super::token::CELL_RADIUS;
use crate::colors::MUTED_HUE;
use crate::geometry::{Area, point};
use crate::markup::{Element, element};
use crate::stage::servers::log::{last_index_of_peers, window};
use crate::stage::shapes::rect;
use crate::stage::style::{Class, Styled};

/// A log has three cells if each can be this many ems wide.
const CELL_EMS_MIN: f64 = 3.7;
/// The same for a log whose labels have terms.
const CELL_WITH_TERM_EMS_MIN: f64 = 4.4;
/// Otherwise, it has two cells if each can be this wide, which is enough for `no-op`.
const NARROW_CELL_EMS_MIN: f64 = 3.2;
const CELL_HEIGHT_EMS: f64 = 1.55;
const GAP: f64 = 3.0;

/// Draws the cells into a row.
pub(super) fn draw(pen: &Pen<'_>, row: Area) -> Element {
    let em = pen.shape.font_size;
    let cell_ems = if first_term(pen).is_some_and(Term::identifies_entries) {
        CELL_WITH_TERM_EMS_MIN
    } else {
        CELL_EMS_MIN
    };
    let count: u32 = if row.width() >= 3.0 * cell_ems * em {
        3
    } else if row.width() >= 2.0 * NARROW_CELL_EMS_MIN * em {
        2
    } else {
        1
    };
    let pitch = (row.width() + GAP) / f64::from(count);
    let has_index_line = row.height() - CELL_HEIGHT_EMS * em >= pen.shape.small_font_size();

    let status = pen.view.world.node(pen.server).status();
    let own_term = status.term;
    let next_to_apply = status.next_to_apply;
    let indices = window(pen.view, pen.server, count.into());
    let newest_first = status.log.into_iter().flatten().rev();
    let entries: Vec<LogEntry> = newest_first
        .take_while(|entry| entry.index >= *indices.start())
        .collect();

    let mut log = element("g").with("data-topic", "log");
    for (column, index) in indices.enumerate() {
        if pen.view.options.is_scene && Some(index) > last_index_of_peers(pen.view, pen.server) {
            break;
        }
        let corner = point(row.left + column as f64 * pitch, row.top);
        let cell = Area::from_corner(corner, pitch - GAP, row.height().min(CELL_HEIGHT_EMS * em));
        let entry = entries
            .iter()
            .find(|entry| entry.index == index && entry.command.is_some());
        // The server's own term needn't be repeated.
        let earlier_term = entry
            .and_then(|entry| entry.term)
            .filter(|term| Some(*term) != own_term);
        // Without any index, a log that scrolls would seem to lose or change its entries.
        let inner_index = (!has_index_line).then(|| format!("#{index}"));
        let mut group = match entry {
            Some(entry) => draw_entry(pen, entry, earlier_term, inner_index, cell),
            // The server has the effect of this entry, from a snapshot or a transfer of state.
            None if index < next_to_apply => element("g")
                .child(rect(Class::Empty, cell, CELL_RADIUS))
                .children(pen.small_print(&["applied".into(), "✓".into()], MUTED_HUE, cell, Anchor::Middle)),
            None => element("g")
                .child(rect(Class::Empty, cell, CELL_RADIUS))
                .children(pen.small_print(inner_index.as_slice(), MUTED_HUE, cell, Anchor::Middle)),
        };

        if has_index_line {
            let below = Area {
                top: cell.bottom,
                bottom: row.bottom,
                ..cell
            };
            let wordings = index_words(pen, index, earlier_term);
            let label = pen.small_print(&wordings, MUTED_HUE, below, Anchor::Middle);
            group = group.children(label.map(|label| label.class(Class::Index)));
        }
        log = log.child(group.key(index.to_string()));
    }
    log
}

/// Draws a cell that has an entry. `index` goes inside it, if there is room.
fn draw_entry(
    pen: &Pen<'_>,
    entry: &LogEntry,
    earlier_term: Option<Term>,
    index: Option<String>,
    area: Area,
) -> Element {
    let (words, hue) = pen.view.entry_words(entry);
    let doubt = if entry.state == EntryState::Proposed { "?" } else { "" };
    let words = words + doubt;
    let is_final = entry.state >= EntryState::Chosen;
    let room = area.widened(-2.0, -2.0);
    let size = pen.shape.font_size - 1.0;

    let dated = match earlier_term {
        Some(Term::Ballot(ballot)) => Some(Phrase::new().value(&words, hue).muted(&format!(" {ballot}"))),
        _ => None,
    };
    let numbered = index.map(|index| Phrase::new().muted(&format!("{index} ")).value(&words, hue));
    let mut detailed = dated.into_iter().chain(numbered);

    // The tint also says that an entry is final, so the check mark is the first thing to go, and then the key.
    let checked = Phrase::new().value(&format!("{words} ✓"), hue);
    let unchecked = Phrase::new().value(&words, hue);
    let phrase = match entry.command.as_ref().and_then(LogCommand::put_value) {
        _ if let Some(phrase) = detailed.find(|phrase| phrase.width(FONT_SIZE_MIN) <= room.width()) => phrase,
        _ if is_final && checked.width(pen.shape.small_font_size()) <= room.width() => checked,
        Some(value) if unchecked.width(FONT_SIZE_MIN) > room.width() => {
            Phrase::new().value(&format!("{value}{doubt}"), hue)
        }
        _ => unchecked,
    };
    element("g")
        .children(pen.glow(&Cell::Entry(entry.index), area.shrunk(-3.0), hue))
        .child(
            rect(Class::Cell, area, CELL_RADIUS)
                .class_if(is_final, Class::Final)
                .hue(hue),
        )
        .child(phrase.draw_within(room, size, Anchor::Middle))
}

/// Returns the server's term before the run begins, which says what kind of log it has.
fn first_term(pen: &Pen<'_>) -> Option<Term> {
    pen.view.player.first_world().node(pen.server).status().term
}

/// Returns the ways to label a cell, from the most detailed to the shortest.
fn index_words(pen: &Pen<'_>, index: u64, term: Option<Term>) -> Vec<String> {
    let noun = match first_term(pen) {
        None | Some(Term::Ballot(_)) => "slot",
        Some(Term::Election(_) | Term::Ranked(..) | Term::View(_)) => "entry",
    };
    let mut wordings = match term {
        Some(term) if term.identifies_entries() => vec![format!("{noun} {index}, {term}"), format!("#{index} {term}")],
        _ => Vec::new(),
    };
    wordings.extend([format!("{noun} {index}"), format!("#{index}")]);
    wordings
}
