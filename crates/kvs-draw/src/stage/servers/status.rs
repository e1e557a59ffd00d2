//! Selects the bottom of a server's card: its part in the protocol, what it waits for, and its fault.

use kvs_explain::rounds::{Cell, Tally};
use kvs_layout::Style;
use kvs_layout::cluster::{Chip, Piece, Row};
use kvs_process::process::NodeId;
use kvs_process::store::Role;
use kvs_sim::schedule::CardChoices;

use super::contents::Contents;
use super::rumor;
use crate::colors::{BAD_HUE, GOOD_HUE, Hue, hue_of_term};
use crate::stage::detail::Detail;
use crate::stage::topology::is_chain;
use crate::stage::view::ClusterView;

/// A brief tally of more answers is only counted.
const BRIEF_SEATS_MAX: usize = 3;

pub(super) fn of_running(view: &ClusterView<'_>, id: NodeId, contents: &Contents<'_>, detail: Detail) -> Vec<Row> {
    let cards = &view.options.cards;
    let tally = contents.tallies(1).pop().filter(|_| cards.shows_field("tally"));
    let fault = fault_row(view, id, contents);
    let mut rows = Vec::new();
    // On a small card, the more urgent takes the place of the role.
    if detail == Detail::Full || cards.has_field("term") || (tally.is_none() && fault.is_none()) {
        rows.push(facts(view, id, contents, detail));
    }

    let activity = contents.activity();
    match tally {
        Some(tally) => rows.extend(tally_rows(view, id, &tally, detail)),
        None if detail == Detail::Full => rows.extend(activity.into_iter().take(1).map(remark_row)),
        None if detail == Detail::Brief && rows.iter().all(Vec::is_empty) => {
            rows.extend(activity.into_iter().next_back().map(remark_row));
        }
        None => {}
    }
    if detail == Detail::Full
        && !cards.has_field(CardChoices::RUMORS)
        && let Some(state) = contents.rumor_state()
        && let Some(sign) = rumor::sign_of(view, id)
    {
        rows.push(vec![sign, remark_piece(rumor::words(state).into())]);
    }
    rows.extend(fault);
    rows
}

/// `has_data` says that the card shows what the server has on its disk.
pub(super) fn of_crashed(
    view: &ClusterView<'_>,
    id: NodeId,
    contents: &Contents<'_>,
    has_data: bool,
    detail: Detail,
) -> Vec<Row> {
    let whereabouts = match view.config.role(id) {
        Role::Proxy | Role::TimestampServer | Role::ViewService => None,
        _ if has_data && detail == Detail::Essential => return vec![vec![fault_piece("on disk")]],
        _ if has_data && detail == Detail::Brief => {
            return vec![vec![fault_piece("crashed,"), remark_piece("on disk".into())]];
        }
        _ if has_data => Some("this is on its disk"),
        _ if detail == Detail::Essential => None,
        _ if view.world.disk(id).files().next().is_some() => Some("only its disk is left"),
        _ => Some("its data is gone"),
    };
    let mut remarks = Vec::from_iter(whereabouts.map(String::from));
    if !has_data && detail == Detail::Full {
        remarks.extend(contents.ownership_words().into_iter().take(1));
    }
    let mut rows: Vec<Row> = remarks.into_iter().map(remark_row).collect();
    let mut last = Row::new();
    if detail > Detail::Essential {
        last.extend(contents.kind_with_name().map(|kind| remark_piece(kind + ",")));
    }
    last.push(fault_piece("crashed"));
    rows.push(last);
    rows
}

/// Returns the server's kind, its role and its term.
fn facts(view: &ClusterView<'_>, id: NodeId, contents: &Contents<'_>, detail: Detail) -> Row {
    let is_small = detail == Detail::Essential;
    let term = contents.term_words().into_iter().next();
    let mut facts = Row::new();
    if !is_small {
        facts.extend(contents.kind_with_name().map(remark_piece));
    }
    // On a small card with a term, the crown is enough to say who leads.
    if !is_small || term.is_none() || is_chain(view.config) {
        facts.extend(contents.vote().or(contents.role().map(String::from)).map(remark_piece));
    }

    let style = match contents.status.as_ref().and_then(|status| status.term) {
        Some(term) if view.options.cards.has_field("term") => Style::LABEL.in_hue(hue_of_term(term)),
        _ => Style::SMALL,
    };
    facts.extend(term.map(|words| Piece::Words(words, style.marked_if(view.has_changed(id, &Cell::Term)))));
    if let Some((_, before_last)) = facts.split_last_mut() {
        for piece in before_last {
            if let Piece::Words(words, _) = piece {
                words.push(',');
            }
        }
    }
    facts
}

/// Returns a seat for each answer that the server needs, with the initials of those that have answered.
fn tally_rows(view: &ClusterView<'_>, id: NodeId, tally: &Tally, detail: Detail) -> Vec<Row> {
    let Tally { answered, needed, .. } = tally;
    let reachable = reachable_count(view, id, tally);
    let seat = |seat: usize| {
        let (piece, hue) = match answered.get(seat) {
            Some(voter) => (Some(Piece::Words(view.initials(*voter), Style::LABEL)), GOOD_HUE),
            None if seat >= reachable => (Some(Piece::Words("×".into(), Style::LABEL)), BAD_HUE),
            None => (None, Hue::None),
        };
        Piece::Chip(Chip {
            row: piece.into_iter().collect(),
            hue,
            is_firm: hue == GOOD_HUE,
            column: None,
        })
    };
    let hue = if tally.is_full() {
        GOOD_HUE
    } else if reachable < *needed {
        BAD_HUE
    } else {
        Hue::None
    };
    let count = format!("{}\u{a0}of\u{a0}{needed}", answered.len().min(*needed));
    let count = Piece::Words(count, Style::LABEL.in_hue(hue));
    let with_seats = || (0..*needed).map(seat).chain([count.clone()]).collect();

    let options = view.options;
    if detail == Detail::Full && (!options.is_scene || options.is_still || options.cards.has_field("tally")) {
        let label = if tally.label.is_empty() {
            tally.words()
        } else {
            tally.label.clone()
        };
        vec![with_seats(), remark_row(view.player.names().replace_ids(&label))]
    } else if detail >= Detail::Brief && *needed <= BRIEF_SEATS_MAX {
        vec![with_seats()]
    } else {
        let noun = tally.label.split_whitespace().next().map(String::from);
        vec![[count].into_iter().chain(noun.map(remark_piece)).collect()]
    }
}

/// Returns how many servers have answered, or still can.
pub(in crate::stage) fn reachable_count(view: &ClusterView<'_>, server: NodeId, tally: &Tally) -> usize {
    let world = view.world;
    let can_answer = |other: NodeId| {
        // A user's store may name any ID in a wait.
        let exists = other.index() < world.node_ids().len();
        exists && world.is_up(other) && !world.is_cut(other, server) && !world.is_cut(server, other)
    };
    let is_counted = |other: &&NodeId| tally.answered.contains(other) || can_answer(**other);
    tally.among.iter().filter(is_counted).count()
}

/// Returns the server's fault, with the face of its clock if that is wrong or the options ask for it.
fn fault_row(view: &ClusterView<'_>, id: NodeId, contents: &Contents<'_>) -> Option<Row> {
    let has_dial = view.options.shows_clocks || view.world.clock_offset_us(id) != 0;
    let words = match contents.fault() {
        Some(fault) => fault_piece(&fault),
        None if has_dial => remark_piece("on time".into()),
        None => return None,
    };
    Some(has_dial.then_some(Piece::Dial).into_iter().chain([words]).collect())
}

pub(super) fn remark_piece(words: String) -> Piece {
    Piece::Words(words, Style::SMALL)
}

fn remark_row(words: String) -> Row {
    vec![remark_piece(words)]
}

fn fault_piece(words: &str) -> Piece {
    Piece::Words(words.into(), Style::LABEL.in_hue(BAD_HUE))
}
