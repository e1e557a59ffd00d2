//! The sentences about whether a log entry is chosen, which a reader gets while she is the network.

use kvs_process::process::NodeId;
use kvs_process::status::{EntryState, LogEntry};

use super::past::Vote;
use super::stretch::{Claim, Stretch};

pub(super) const CLAIMS: &[Claim] = &[
    ("Every future leader will have it.", |it, _| {
        Some(it.audit.text.contains(" is committed"))
    }),
    ("So `*` can't be.", |it, parts| {
        Some(it.past.votes.iter().any(|(_, _, command, _)| command == parts[0]))
    }),
    ("`*` has * in ballot *.", |it, parts| {
        let is_it = |(_, _, command, ballot): &&Vote| command == parts[0] && ballot == parts[2];
        Some(it.past.votes.iter().filter(is_it).count() >= parts[1].parse().ok()?)
    }),
    ("That can't change.", |it, _| Some(it.audit.text.contains(" is chosen"))),
    (
        "Entry *, `*`, is committed, though no running server knows it: * stored it in term *.",
        |it, parts| {
            Some(it.is_unlearned(parts[0], parts[1]) && it.is_majority(parts[0], parts[1], parts[2], parts[3])?)
        },
    ),
    (
        "Entry *, `*`, is committed, though no running server knows it: a majority has stored it with a later entry*",
        |it, parts| Some(it.is_unlearned(parts[0], parts[1])),
    ),
    (
        "`*` is chosen for slot *, though no running replica has learned it: * accepted it in ballot *.",
        |it, parts| {
            Some(it.is_unlearned(parts[1], parts[0]) && it.is_majority(parts[1], parts[0], parts[2], parts[3])?)
        },
    ),
    (
        "`*` is already chosen for slot *: * accepted it in ballot *.",
        |it, parts| it.is_majority(parts[1], parts[0], parts[2], parts[3]),
    ),
    (
        "`*` is already committed as entry *: * stored it in term *.",
        |it, parts| it.is_majority(parts[1], parts[0], parts[2], parts[3]),
    ),
    (
        "Entry *, `*`, isn't committed yet: it is on only * of * servers.",
        |it, parts| {
            let (holders, among): (usize, usize) = (parts[2].parse().ok()?, parts[3].parse().ok()?);
            let running = it.copies(parts[0], parts[1]).count();
            let votes = it.past.votes.iter();
            let ever = votes.filter(|(_, index, command, _)| index.to_string() == parts[0] && command == parts[1]);
            let is_counted = (running..=ever.count()).contains(&holders);
            Some(is_counted && 2 * holders < among && it.is_unlearned(parts[0], parts[1]))
        },
    ),
    (
        "Entry *, `*`, is on * of * servers, but isn't committed: *",
        |it, parts| Some(it.is_unlearned(parts[0], parts[1])),
    ),
    ("Nothing is chosen for slot * yet.", |it, parts| {
        let mut entries = it.running_entries();
        Some(entries.all(|(_, entry)| entry.index.to_string() != parts[0] || entry.state < EntryState::Chosen))
    }),
    (
        "That takes * of * acceptors in one ballot, and `*` has * in ballot *.",
        |it, parts| {
            let (needed, among): (usize, usize) = (parts[0].parse().ok()?, parts[1].parse().ok()?);
            let voters = it
                .servers()
                .filter(|server| it.audit.player.first_world().node(*server).status().is_voter);
            Some(among == voters.count() && needed == among / 2 + 1 && parts[3].parse::<usize>().ok()? < needed)
        },
    ),
];

impl Stretch<'_> {
    fn running_entries(&self) -> impl Iterator<Item = (NodeId, LogEntry)> {
        let running = self.servers().filter(|server| self.after().is_up(*server));
        running.flat_map(|server| {
            let log = self.after().node(server).status().log.into_iter().flatten();
            log.map(move |entry| (server, entry))
        })
    }

    fn copies(&self, index: &str, command: &str) -> impl Iterator<Item = (NodeId, LogEntry)> {
        self.running_entries().filter(move |(_, entry)| {
            entry.index.to_string() == index && entry.command.as_ref().is_some_and(|own| own.brief() == command)
        })
    }

    /// Whether no running server knows that the entry is chosen, in a group that has it.
    fn is_unlearned(&self, index: &str, command: &str) -> bool {
        let config = self.audit.player.config();
        let mut votes = self.past.votes.iter();
        votes.any(|(voter, own_index, own_command, _)| {
            let mut copies = self.copies(index, command);
            let is_learned = |(server, entry): (NodeId, LogEntry)| {
                config.shard_index(server) == config.shard_index(*voter) && entry.state >= EntryState::Chosen
            };
            own_index.to_string() == index && own_command == command && !copies.any(is_learned)
        })
    }

    /// Whether these servers have all had the entry in that term, and are more than half of their group's voters.
    fn is_majority(&self, index: &str, command: &str, names: &str, term: &str) -> Option<bool> {
        let Some(voters) = self.audit.nodes(names) else {
            // Many servers are only counted.
            return Some(true);
        };
        let (config, first) = (self.audit.player.config(), self.audit.player.first_world());
        let is_peer = |server: &NodeId| config.shard_index(*server) == config.shard_index(voters[0]);
        let peers = self
            .servers()
            .filter(is_peer)
            .filter(|server| first.node(*server).status().is_voter);
        let index: u64 = index.parse().ok()?;
        let has_voted = |voter: &NodeId| self.past.votes.contains(&(*voter, index, command.into(), term.into()));
        Some(voters.iter().all(has_voted) && 2 * voters.len() > peers.count())
    }
}
