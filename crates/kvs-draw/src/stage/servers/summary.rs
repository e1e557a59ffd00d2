//! Selects a server's card: its title, its data, and its [`status`].

use kvs_explain::rounds::Cell;
use kvs_layout::cluster::{Button, Card, Chip, Piece, Row};
use kvs_layout::{Icon, Style};
use kvs_process::process::NodeId;
use kvs_process::status::{EntryState, LogEntry, Term};
use kvs_process::store::Role;

use super::contents::Contents;
use super::moves::{MovingKeys, moves_of};
use super::status::{self, remark_piece};
use super::values::{FIELDS_MAX, Line, Values, label_of};
use super::{log, rumor};
use crate::colors::{Hue, MUTED_HUE, hue_of_term};
use crate::stage::detail::Detail;
use crate::stage::view::ClusterView;
use crate::vocabulary::plain;

/// The most moved keys that are named, if they can't have a line each.
const NAMED_MOVES_MAX: usize = 6;
/// With more servers than this, the smallest cards have only names.
const SERVERS_WITH_DATA_MAX: usize = 10;

/// The keys of a card, before they get their slots.
#[derive(Clone, Default, PartialEq)]
pub(in crate::stage) struct StoredKeys {
    /// The label and the rows of each key, or no rows for a key that the server lacks although the story is about it.
    pub(in crate::stage) rows: Vec<(String, Vec<Row>)>,
    /// The rows that count the keys that are left out.
    pub(in crate::stage) rest: Vec<Row>,
    /// The rows for a card that has not even a blank.
    pub(in crate::stage) if_empty: Vec<Row>,
}

pub(in crate::stage) fn summarize(view: &ClusterView<'_>, id: NodeId, detail: Detail) -> (Card, StoredKeys) {
    let contents = Contents::new(view, id);
    let (mut card, keys) = match detail {
        Detail::Dots => Default::default(),
        Detail::Name => smallest(view, id, &contents),
        _ if view.world.is_up(id) => {
            let (card, keys) = Selector { view, id, detail }.stored_state(&contents);
            let status = status::of_running(view, id, &contents, detail);
            (Card { status, ..card }, keys)
        }
        _ => crashed(view, id, &contents, detail),
    };
    card.is_down = !view.world.is_up(id);
    card.handle = handle(view, id, detail);
    let style = if detail > Detail::Name {
        Style::NAME
    } else {
        Style::LABEL
    };
    card.title = vec![Piece::Words(view.name(id).into(), style)];
    if contents.leads() {
        card.title.push(Piece::Icon(Icon::Crown, Hue::None));
    }
    if detail < Detail::Full {
        card.title.extend(rumor::sign_of(view, id));
    }
    (card, keys)
}

/// Among a few servers, even the smallest card has a row for data. Shards with a log are about their leaders instead.
fn smallest(view: &ClusterView<'_>, id: NodeId, contents: &Contents<'_>) -> (Card, StoredKeys) {
    let has_data = matches!(view.config.role(id), Role::Server | Role::Replica | Role::Acceptor);
    let is_shard_with_log = view.config.sharding.is_some() && view.config.is_ordered();
    if !has_data || is_shard_with_log || view.servers.len() > SERVERS_WITH_DATA_MAX {
        return Default::default();
    }
    let detail = Detail::Name;
    if view.world.is_up(id) {
        return Selector { view, id, detail }.stored_state(contents);
    }
    let card = Card {
        status: status::of_crashed(view, id, contents, false, Detail::Essential),
        ..Card::default()
    };
    (card, StoredKeys::default())
}

/// Returns the power button in a card's title. A small card has no room for it, and gets one on its corner.
fn handle(view: &ClusterView<'_>, id: NodeId, detail: Detail) -> Option<Button> {
    let is_offered = view.offers_crashes();
    let verb = if view.world.is_up(id) { "Crash" } else { "Restart" };
    (!view.options.is_locked && (is_offered || detail >= Detail::Brief)).then(|| Button {
        icon: Some(Icon::Power),
        label: if is_offered { verb.into() } else { String::new() },
        hue: Hue::None,
    })
}

/// A crashed server shows what it would recover from its disk.
fn crashed(view: &ClusterView<'_>, id: NodeId, contents: &Contents<'_>, detail: Detail) -> (Card, StoredKeys) {
    let world = view.player.world_after_restart(id);
    let recovered = ClusterView::new(view.player, view.options).in_world(&world);
    let selector = Selector {
        view: &recovered,
        id,
        detail,
    };
    let (mut card, mut keys) = selector.stored_state(&Contents::new(&recovered, id));
    keys.rows.retain(|(_, rows)| !rows.is_empty());
    keys.if_empty.clear();
    let rows = keys.rows.iter_mut().flat_map(|(_, rows)| rows);
    let mut has_data = false;
    for piece in rows.chain(card.slots.iter_mut().flatten()).flatten() {
        has_data = true;
        if let Piece::Words(_, style) = piece {
            *style = style.in_hue(MUTED_HUE).marked_if(false);
        }
    }
    card.status = status::of_crashed(view, id, contents, has_data, detail);
    (card, keys)
}

struct Selector<'a> {
    view: &'a ClusterView<'a>,
    id: NodeId,
    detail: Detail,
}

impl Selector<'_> {
    /// Selects the keys, and a slot each for the log and the fields.
    fn stored_state(&self, contents: &Contents<'_>) -> (Card, StoredKeys) {
        let Some(values) = contents.values() else {
            return Default::default();
        };
        let cards = &self.view.options.cards;
        let stores_data = matches!(self.view.config.role(self.id), Role::Server | Role::Replica);
        let shows_values = stores_data && !values.server.hides_values() && cards.shows_field("values");
        let has_room_for_log = self.detail > Detail::Essential || !shows_values || cards.has_field("log");
        let log = if has_room_for_log && self.keeps_log() {
            self.log_rows()
        } else {
            Vec::new()
        };
        let card = Card {
            slots: vec![log, self.field_rows(&values, contents, shows_values)],
            ..Card::default()
        };
        (
            card,
            if shows_values {
                self.keys(&values)
            } else {
                StoredKeys::default()
            },
        )
    }

    /// Where there are acceptors, the log is theirs, whichever fields the author has chosen.
    fn keeps_log(&self) -> bool {
        let config = self.view.config;
        if config.has_role(Role::Acceptor) {
            config.role(self.id) == Role::Acceptor
        } else {
            self.view.options.cards.shows_field("log")
        }
    }

    fn keys(&self, values: &Values<'_>) -> StoredKeys {
        let view = self.view;
        let (lines, counts) = self.value_lines(values);
        let mut keys = StoredKeys {
            rest: counts.into_iter().map(|count| vec![remark_piece(count)]).collect(),
            ..StoredKeys::default()
        };
        for line in &lines {
            match keys.rows.last_mut() {
                Some((_, rows)) if line.is_sibling() => rows.extend(self.value_rows(line)),
                _ => keys.rows.push((line.label.clone(), self.value_rows(line))),
            }
        }
        match view.options.key.as_ref().or(view.latest_key) {
            _ if !lines.is_empty() || !keys.rest.is_empty() => {}
            Some(key) if view.config.sharding.is_none() && view.options.cards.shows_key(key.as_str()) => {
                keys.rows.push((label_of(key), Vec::new()));
            }
            _ => keys.if_empty.push(vec![remark_piece("no data".into())]),
        }
        keys
    }

    /// Returns the lines of the values, and phrases for those that are left out.
    fn value_lines(&self, values: &Values<'_>) -> (Vec<Line>, Vec<String>) {
        // A key with siblings has several lines.
        let lines_max = 2 * self.detail.key_slots_max(self.view.options);
        let Some(moving) = MovingKeys::of(values) else {
            let (lines, left_out) = values.lines(lines_max);
            return (
                lines,
                Vec::from_iter((left_out > 0).then(|| format!("+{left_out} more"))),
            );
        };
        if self.detail == Detail::Full
            && let Some(lines) = moving.lines(lines_max)
        {
            return (lines, Vec::new());
        }

        let mut phrases = Vec::new();
        for moved in moves_of(self.view, self.id) {
            let names: Vec<String> = moved
                .keys
                .iter()
                .take(NAMED_MOVES_MAX)
                .map(|key| plain(key.as_str()))
                .collect();
            phrases.push(match moved.keys.len() {
                ..=NAMED_MOVES_MAX => format!("{}: {}", moved.route(), names.join(", ")),
                count => format!("{count} {}", moved.route()),
            });
        }
        phrases.extend((moving.staying_count() > 0).then(|| format!("{} staying", moving.staying_count())));
        (Vec::new(), phrases)
    }

    fn value_rows(&self, line: &Line) -> Vec<Row> {
        let size = if self.detail > Detail::Essential {
            Style::VALUE
        } else {
            Style::BODY.bold()
        };
        let strong = |hue| {
            size.in_hue(or_text_color(hue))
                .marked_if(self.view.has_changed(self.id, &line.cell))
        };
        let mut row = vec![Piece::Words(line.label.clone(), Style::BODY)];
        if line.elements.is_empty() {
            row.push(Piece::Words(line.value.clone(), strong(line.hue)));
        }
        for (index, (element, hue)) in line.elements.iter().enumerate() {
            let comma = if index + 1 < line.elements.len() { "," } else { "" };
            row.push(Piece::Words(format!("{element}{comma}"), strong(*hue)));
        }
        if self.detail == Detail::Brief {
            row.extend(line.notes.last().cloned().map(remark_piece));
        }
        let mut rows = vec![row];
        if self.detail == Detail::Full {
            rows.extend(line.notes.first().map(|note| vec![remark_piece(note.clone())]));
        }
        rows
    }

    fn field_rows(&self, values: &Values<'_>, contents: &Contents<'_>, has_values: bool) -> Vec<Row> {
        let mut lines = values.field_lines();
        if self.view.options.cards.fields.is_empty() {
            // Such a server's vote is part of its status.
            let has_term = contents.status.as_ref().is_some_and(|status| status.term.is_some());
            let has_room =
                (self.detail > Detail::Essential || !has_values) && !self.view.config.has_role(Role::Acceptor);
            lines.truncate(if has_term || !has_room { 0 } else { FIELDS_MAX });
        }
        if !self.view.player.world().is_up(self.id) {
            lines.retain(Line::is_set);
        }
        let row_of = |line: &Line| {
            let hue = if line.is_set() {
                or_text_color(line.hue)
            } else {
                line.hue
            };
            let style = Style::BODY
                .bold()
                .in_hue(hue)
                .marked_if(self.view.has_changed(self.id, &line.cell));
            let mut row = vec![
                Piece::Words(line.label.clone(), Style::BODY),
                Piece::Words(line.value.clone(), style),
            ];
            let note = if self.detail == Detail::Full {
                line.notes.first()
            } else {
                line.notes.last()
            };
            row.extend(note.cloned().map(remark_piece));
            row
        };
        lines.iter().map(row_of).collect()
    }

    /// Returns the end of the log, at the same indices as on the cards of the server's peers.
    fn log_rows(&self) -> Vec<Row> {
        let Self { view, id, detail } = *self;
        let status = view.world.node(id).status();
        let (Some(log), Some(last)) = (status.log, log::last_index_of_peers(view, id)) else {
            return Vec::new();
        };
        let count = match detail {
            Detail::Full => 3,
            Detail::Brief => 2,
            _ => 1,
        };
        let indices = log::window(view, id, count);
        let entries: Vec<LogEntry> = log.rev().take_while(|entry| entry.index >= *indices.start()).collect();
        if entries.is_empty() && !view.player.world().is_up(id) {
            return Vec::new();
        }

        let chip_at = |index: u64| {
            let mut chip = Chip {
                row: vec![remark_piece(format!("#{index}"))],
                hue: MUTED_HUE,
                is_firm: false,
                column: Some(index),
            };
            match entries
                .iter()
                .find(|entry| entry.index == index && entry.command.is_some())
            {
                Some(entry) => {
                    let (words, hue) = view.entry_words(entry);
                    let doubt = if entry.state == EntryState::Proposed { "?" } else { "" };
                    let style = Style::LABEL
                        .in_hue(hue)
                        .marked_if(view.has_changed(id, &Cell::Entry(index)));
                    chip.row.push(Piece::Words(plain(&words) + doubt, style));
                    // The server's own term needn't be repeated.
                    let earlier_term = entry.term.filter(|term| Some(*term) != status.term);
                    chip.row.extend(earlier_term.and_then(term_piece));
                    chip.hue = hue;
                    chip.is_firm = entry.state >= EntryState::Chosen;
                }
                // The server has the effect of this entry, from a snapshot or a transfer of state.
                None if index < status.next_to_apply => chip.row.push(remark_piece("applied".into())),
                None => chip.row.push(remark_piece("–".into())),
            }
            Piece::Chip(chip)
        };
        // A card with room for one entry shows the empty place of the next, and not nothing.
        let last = last.max(*indices.start());
        vec![indices.take_while(|index| *index <= last).map(chip_at).collect()]
    }
}

/// Names the term or the ballot of an entry. A view doesn't tell entries apart.
fn term_piece(term: Term) -> Option<Piece> {
    let words = match term {
        Term::Ballot(ballot) => ballot.to_string(),
        _ if term.identifies_entries() => term.to_string(),
        _ => return None,
    };
    Some(Piece::Words(words, Style::SMALL.in_hue(hue_of_term(term))))
}

/// A value whose writer is unknown still stands out.
fn or_text_color(hue: Hue) -> Hue {
    if hue == MUTED_HUE { Hue::None } else { hue }
}
