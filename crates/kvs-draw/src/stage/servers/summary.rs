//! Selects a server's card for a picture that is as large as its content.

use kvs_explain::rounds::Tally;
use kvs_layout::cluster::{Card, Chip, Piece, Row};
use kvs_layout::{Icon, Style};
use kvs_process::process::NodeId;
use kvs_process::status::{EntryState, LogEntry};
use kvs_process::store::Role;
use kvs_sim::schedule::CardChoices;

use super::contents::Contents;
use super::moves::{MovingKeys, moves_of};
use super::values::{Line, Values, label_of};
use super::{log, rumor};
use crate::colors::{BAD_HUE, GOOD_HUE, Hue, MUTED_HUE, hue_of_term};
use crate::stage::layout::{FIELDS_MAX, KEYS_MAX};
use crate::stage::view::ClusterView;
use crate::vocabulary::plain;

/// The most lines of values. A key with siblings has several.
const VALUE_LINES_MAX: usize = 2 * KEYS_MAX;
/// How many of the last entries of a log are shown.
const LOG_ENTRIES: u64 = 3;

/// A server's card, whose keys have yet to get their slots.
pub(in crate::stage) struct ServerSummary {
    pub(in crate::stage) card: Card,
    /// The label and the rows of each key, or no rows for a key that the server lacks although the story is about it.
    pub(in crate::stage) keys: Vec<(String, Vec<Row>)>,
}

pub(in crate::stage) fn summarize(view: &ClusterView<'_>, id: NodeId) -> ServerSummary {
    let contents = Contents::new(view, id);
    let mut summary = if view.world.is_up(id) {
        let mut summary = stored_state(view, id, &contents);
        summary.card.slots.push(tally_rows(view, &contents));
        summary.card.status = status_rows(view, &contents);
        summary
    } else {
        crashed(view, id, &contents)
    };
    summary.card.title = vec![Piece::Words(view.name(id).into(), Style::NAME)];
    if contents.leads() {
        summary.card.title.push(Piece::Icon(Icon::Crown, Hue::None));
    }
    summary
}

/// A crashed server shows what it would recover from its disk.
fn crashed(view: &ClusterView<'_>, id: NodeId, contents: &Contents<'_>) -> ServerSummary {
    let world = view.player.world_after_restart(id);
    let recovered = ClusterView::new(view.player, view.options).in_world(&world);
    let mut summary = stored_state(&recovered, id, &Contents::new(&recovered, id));
    summary.keys.retain(|(_, rows)| !rows.is_empty());
    let keys = summary.keys.iter_mut().flat_map(|(_, rows)| rows);
    let mut has_data = false;
    for piece in keys.chain(summary.card.slots.iter_mut().flatten()).flatten() {
        has_data = true;
        if let Piece::Words(_, style) = piece {
            style.hue = MUTED_HUE;
        }
    }

    let whereabouts = match view.config.role(id) {
        Role::Proxy | Role::TimestampServer | Role::ViewService => None,
        _ if has_data => Some("this is on its disk"),
        _ if view.world.disk(id).files().next().is_some() => Some("only its disk is left"),
        _ => Some("its data is gone"),
    };
    let remarks = contents
        .kind_with_name()
        .into_iter()
        .chain(whereabouts.map(String::from));
    summary.card.status = remarks.map(|remark| vec![remark_piece(remark)]).collect();
    if !has_data {
        let owner = contents.ownership_words().into_iter().take(1);
        summary
            .card
            .status
            .extend(owner.map(|remark| vec![remark_piece(remark)]));
    }
    summary.card.status.push(vec![fault_piece("crashed")]);
    summary.card.is_down = true;
    summary
}

/// Selects the keys, and a slot each for the rest of the keys, the log and the fields.
fn stored_state(view: &ClusterView<'_>, id: NodeId, contents: &Contents<'_>) -> ServerSummary {
    let mut summary = ServerSummary {
        card: Card::default(),
        keys: Vec::new(),
    };
    let Some(values) = contents.values() else {
        return summary;
    };
    let mut other_keys = Vec::new();
    if shows_values(view, &values) {
        let (lines, counts) = value_lines(&values);
        for line in &lines {
            match summary.keys.last_mut() {
                Some((_, rows)) if line.is_sibling() => rows.extend(value_rows(line)),
                _ => summary.keys.push((line.label.clone(), value_rows(line))),
            }
        }
        other_keys.extend(counts.into_iter().map(|count| vec![remark_piece(count)]));

        match view.options.key.as_ref().or(view.latest_key) {
            _ if !lines.is_empty() => {}
            Some(key) if view.config.sharding.is_none() => summary.keys.push((label_of(key), Vec::new())),
            _ if view.player.world().is_up(id) => other_keys.push(vec![remark_piece("no data".into())]),
            _ => {}
        }
    }
    summary.card.slots = vec![other_keys, log_rows(view, id), field_rows(view, &values, contents)];
    summary
}

fn shows_values(view: &ClusterView<'_>, values: &Values<'_>) -> bool {
    let stores_data = matches!(view.config.role(values.id), Role::Server | Role::Replica);
    stores_data && !values.server.hides_values() && view.options.cards.shows_field("values")
}

/// Returns the lines of the values, and phrases that count those that are left out.
fn value_lines(values: &Values<'_>) -> (Vec<Line>, Vec<String>) {
    if let Some(lines) = MovingKeys::of(values).and_then(|moving| moving.lines(VALUE_LINES_MAX)) {
        return (lines, Vec::new());
    }
    let (lines, left_out) = values.lines(VALUE_LINES_MAX);
    let more = (left_out > 0).then(|| format!("+{left_out} more"));
    let moves = moves_of(values.view, values.id).into_iter();
    let moved = moves.map(|moved| format!("{} {}", moved.keys.len(), moved.route()));
    (lines, more.into_iter().chain(moved).collect())
}

fn value_rows(line: &Line) -> Vec<Row> {
    let strong = |hue| Style::VALUE.in_hue(if hue == MUTED_HUE { Hue::None } else { hue });
    let mut row = vec![Piece::Words(line.label.clone(), Style::BODY)];
    if line.elements.is_empty() {
        row.push(Piece::Words(line.value.clone(), strong(line.hue)));
    }
    for (index, (element, hue)) in line.elements.iter().enumerate() {
        let comma = if index + 1 < line.elements.len() { "," } else { "" };
        row.push(Piece::Words(format!("{element}{comma}"), strong(*hue)));
    }
    let note = line.notes.first().map(|note| vec![remark_piece(note.clone())]);
    [row].into_iter().chain(note).collect()
}

fn field_rows(view: &ClusterView<'_>, values: &Values<'_>, contents: &Contents<'_>) -> Vec<Row> {
    let mut lines = values.field_lines();
    if view.options.cards.fields.is_empty() {
        // Such a server's vote is part of its status.
        let has_term = contents.status.as_ref().is_some_and(|status| status.term.is_some());
        lines.truncate(if has_term { 0 } else { FIELDS_MAX });
    }
    if !view.player.world().is_up(values.id) {
        lines.retain(Line::is_set);
    }
    let row_of = |line: &Line| {
        let hue = if line.is_set() && line.hue == MUTED_HUE {
            Hue::None
        } else {
            line.hue
        };
        let mut row = vec![
            Piece::Words(line.label.clone(), Style::BODY),
            Piece::Words(line.value.clone(), Style::BODY.bold().in_hue(hue)),
        ];
        row.extend(line.notes.first().cloned().map(remark_piece));
        row
    };
    lines.iter().map(row_of).collect()
}

/// Returns the end of the log, at the same indices as on the cards of the server's peers.
fn log_rows(view: &ClusterView<'_>, id: NodeId) -> Vec<Row> {
    let status = view.world.node(id).status();
    let (Some(log), Some(last)) = (status.log, log::last_index_of_peers(view, id)) else {
        return Vec::new();
    };
    if !view.options.cards.shows_field("log") {
        return Vec::new();
    }
    let indices = log::window(view, id, LOG_ENTRIES);
    let entries: Vec<LogEntry> = log.rev().take_while(|entry| entry.index >= *indices.start()).collect();
    if entries.is_empty() && !view.player.world().is_up(id) {
        return Vec::new();
    }

    let chip_at = |index: u64| {
        let number = remark_piece(format!("#{index}"));
        let mut chip = Chip {
            hue: MUTED_HUE,
            column: Some(index),
            ..Chip::default()
        };
        match entries
            .iter()
            .find(|entry| entry.index == index && entry.command.is_some())
        {
            Some(entry) => {
                let (words, hue) = view.entry_words(entry);
                let doubt = if entry.state == EntryState::Proposed { "?" } else { "" };
                let earlier_term = entry
                    .term
                    .filter(|term| Some(*term) != status.term && term.identifies_entries());
                chip.row = vec![number, Piece::Words(plain(&words) + doubt, Style::LABEL.in_hue(hue))];
                chip.row.extend(
                    earlier_term.map(|term| Piece::Words(term.to_string(), Style::SMALL.in_hue(hue_of_term(term)))),
                );
                chip.hue = hue;
                chip.is_firm = entry.state >= EntryState::Chosen;
            }
            // The server has the effect of this entry, from a snapshot or a transfer of state.
            None if index < status.next_to_apply => chip.row = vec![number, remark_piece("applied".into())],
            None => chip.row = vec![number, remark_piece("–".into())],
        }
        Piece::Chip(chip)
    };
    vec![indices.take_while(|index| *index <= last).map(chip_at).collect()]
}

/// Returns a seat for each answer that the server needs, with the initials of those that have answered.
fn tally_rows(view: &ClusterView<'_>, contents: &Contents<'_>) -> Vec<Row> {
    let tallies = contents.tallies(1);
    let Some(tally) = tallies.first() else {
        return Vec::new();
    };
    if !view.options.cards.shows_field("tally") {
        return Vec::new();
    }
    let Tally { answered, needed, .. } = tally;
    let seat = |seat: usize| {
        let initials = answered
            .get(seat)
            .map(|voter| Piece::Words(view.initials(*voter), Style::LABEL));
        Piece::Chip(Chip {
            row: initials.into_iter().collect(),
            hue: GOOD_HUE,
            is_firm: true,
            column: None,
        })
    };
    let mut seats: Row = (0..*needed).map(seat).collect();
    seats.push(Piece::Words(
        format!("{}\u{a0}of\u{a0}{needed}", answered.len().min(*needed)),
        Style::LABEL,
    ));
    let label = if tally.label.is_empty() {
        tally.words()
    } else {
        tally.label.clone()
    };
    vec![seats, vec![remark_piece(view.player.names().replace_ids(&label))]]
}

/// Returns the server's part in the protocol, what it is busy with, and its fault.
fn status_rows(view: &ClusterView<'_>, contents: &Contents<'_>) -> Vec<Row> {
    let role = contents.vote().or(contents.role().map(String::from));
    let term = contents.term_words().into_iter().next();
    let mut facts: Vec<Piece> = contents
        .kind_with_name()
        .into_iter()
        .chain(role)
        .map(remark_piece)
        .collect();
    facts.extend(
        term.map(|words| match contents.status.as_ref().and_then(|status| status.term) {
            Some(term) if view.options.cards.has_field("term") => {
                Piece::Words(words, Style::LABEL.in_hue(hue_of_term(term)))
            }
            _ => remark_piece(words),
        }),
    );
    if let Some((_, before_last)) = facts.split_last_mut() {
        for piece in before_last {
            if let Piece::Words(words, _) = piece {
                words.push(',');
            }
        }
    }

    let cards = &view.options.cards;
    let has_rumor_field = cards.has_field(CardChoices::RUMORS) || !cards.shows_field(CardChoices::RUMORS);
    let rumor = match contents.rumor_state() {
        Some(state) if !has_rumor_field => rumor::wordings(state).into_iter().next(),
        _ => None,
    };
    let remarks = contents.activity().into_iter().take(1).chain(rumor);
    let mut rows = vec![facts];
    rows.extend(remarks.map(|remark| vec![remark_piece(remark)]));
    match contents.fault() {
        Some(fault) => rows.push(vec![fault_piece(&fault)]),
        None if view.options.shows_clocks => rows.push(vec![remark_piece("clock on time".into())]),
        None => {}
    }
    rows
}

fn remark_piece(words: String) -> Piece {
    Piece::Words(words, Style::SMALL)
}

fn fault_piece(words: &str) -> Piece {
    Piece::Words(words.into(), Style::LABEL.in_hue(BAD_HUE))
}
