//! Selects one moment of a run.

use kvs_layout::cluster::{Button, Card, LinkButton, Message, Moment, Piece};
use kvs_layout::{Hue, Icon, Style};
use kvs_process::process::NodeId;

use super::roster::Roster;
use super::{legend, person, quorums, traces};
use crate::stage::cuts::{Cuts, separates};
use crate::stage::detail::Detail;
use crate::stage::servers::{self, StoredKeys};
use crate::stage::topology;
use crate::stage::view::ClusterView;

/// More buttons for cutting would hide the links. A wall is then the better way.
const CUT_BUTTONS_MAX: usize = 4;

/// One moment, whose keys have yet to get their slots.
#[derive(Clone, PartialEq)]
pub(in crate::stage) struct Snapshot {
    pub(super) moment: Moment,
    /// The keys of each node.
    pub(super) keys: Vec<StoredKeys>,
    /// How many of the moment's links are there even if nothing is cut.
    usual_count: usize,
}

impl Snapshot {
    pub(in crate::stage) fn take(view: &ClusterView<'_>, roster: &Roster, detail: Detail) -> Self {
        let select = |&node: &NodeId| match detail {
            _ if !view.config.is_server(node) => (person::card(view, node, detail), StoredKeys::default()),
            Detail::Dots => (Card::default(), StoredKeys::default()),
            _ => servers::summarize(view, node, detail),
        };
        let (cards, keys) = roster.nodes().iter().map(select).unzip();
        let usual = topology::usual_links(view, detail > Detail::Dots);
        let mut snapshot = Self {
            moment: Moment {
                cards,
                remarks: quorums::remarks(view),
                ..Moment::default()
            },
            keys,
            usual_count: usual.len(),
        };
        if detail == Detail::Dots {
            snapshot.moment.remarks.extend(legend::of_dots(view));
        } else {
            snapshot.add_traces(view, roster);
        }
        snapshot.add_links(view, roster, usual, detail);
        snapshot.add_notes(view, roster, &view.options.notes, detail);
        snapshot
    }

    /// Iterates over the links that are there even if nothing is cut, each with the lower index first.
    pub(in crate::stage) fn usual_links(&self) -> impl Iterator<Item = [usize; 2]> {
        self.moment.links.iter().take(self.usual_count).copied().map(ordered)
    }

    /// The same for the links that have a message.
    pub(in crate::stage) fn traced_links(&self) -> impl Iterator<Item = [usize; 2]> {
        self.moment
            .messages
            .iter()
            .map(|message| ordered([message.from, message.to]))
    }

    /// Hangs each note from its card. A dot has none, so its note goes below the cluster.
    pub(super) fn add_notes(
        &mut self,
        view: &ClusterView<'_>,
        roster: &Roster,
        notes: &[(NodeId, String)],
        detail: Detail,
    ) {
        for (node, note) in notes {
            let Some(index) = roster.index_of(*node) else { continue };
            if detail == Detail::Dots && view.config.is_server(*node) {
                let words = format!("{}: {note}", view.name(*node));
                self.moment.remarks.push(vec![Piece::Words(words, Style::LABEL)]);
            } else {
                self.moment.cards[index].note = Some(note.clone());
            }
        }
    }

    fn add_traces(&mut self, view: &ClusterView<'_>, roster: &Roster) {
        let messages = traces::select(view).into_iter().filter_map(|trace| {
            let [from, to] = roster.pair_of(trace.from, trace.to)?;
            Some(Message {
                from,
                to,
                label: trace.label,
                hue: trace.hue,
                state: trace.state,
            })
        });
        self.moment.messages = messages.collect();
    }

    fn add_links(&mut self, view: &ClusterView<'_>, roster: &Roster, mut links: Vec<(NodeId, NodeId)>, detail: Detail) {
        let cuts = Cuts::new(view.player);
        let is_walled = |(one, other): (NodeId, NodeId)| cuts.has_wall_between(view, one, other);
        let offered: Vec<_> = links.iter().copied().filter(|link| view.offers_cut(*link)).collect();
        if offered.len() <= CUT_BUTTONS_MAX && !view.options.is_locked {
            let buttons = offered.into_iter().filter(|link| !is_walled(*link));
            self.moment.link_buttons = buttons.filter_map(|link| link_button(view, roster, link)).collect();
        }

        // Every cut between servers has to be visible. What is left of a wall between a client and a server that she
        // doesn't use appears when she turns to it.
        if detail > Detail::Dots {
            for (from, to) in view.world.cuts() {
                let link = (from.min(to), from.max(to));
                let matters = view.config.is_server(link.1) || cuts.iter().any(|cut| separates(cut, from, to));
                if matters && view.config.is_server(link.0) && !links.contains(&link) && !is_walled(link) {
                    links.push(link);
                }
            }
        }
        let pairs = links.into_iter().filter_map(|(one, other)| roster.pair_of(one, other));
        self.moment.links = pairs.collect();

        let shown = self.moment.links.iter().copied().chain(self.traced_links());
        let directions = shown.flat_map(|[one, other]| [[one, other], [other, one]]);
        let is_cut = |[from, to]: &[usize; 2]| view.world.is_cut(roster.nodes()[*from], roster.nodes()[*to]);
        self.moment.cuts = directions.filter(is_cut).collect();
    }
}

fn link_button(view: &ClusterView<'_>, roster: &Roster, (one, other): (NodeId, NodeId)) -> Option<LinkButton> {
    let is_cut = view.world.is_cut(one, other) || view.world.is_cut(other, one);
    Some(LinkButton {
        link: roster.pair_of(one, other)?,
        button: Button {
            icon: (!is_cut).then_some(Icon::Scissors),
            label: if is_cut { "Heal" } else { "Cut" }.into(),
            hue: if is_cut { Hue::Bad } else { Hue::None },
        },
    })
}

fn ordered([one, other]: [usize; 2]) -> [usize; 2] {
    [one.min(other), one.max(other)]
}
