//! The sentences about what clients can do after a fault.

use kvs_process::model::Outcome;
use kvs_process::process::NodeId;
use kvs_process::status::{Need, ServerRole};
use kvs_sim::Runner;

use super::evidence::Trial;
use super::{Audit, Listing, Template};
use crate::rounds::facts::absence;

/// The words for what a client can do, with whether it can read, and whether it can write.
const ABILITIES: [(&str, bool, bool); 4] = [
    ("can read and write", true, true),
    ("can read but not write", true, false),
    ("can write but not read", false, true),
    ("can't get a reply", false, false),
];

pub(super) const TEMPLATES: &[Template] = &[
    ("* can read and write*.", |audit, _| audit.has_access()),
    ("* can read but not write*.", |audit, _| audit.has_access()),
    ("* can write but not read*.", |audit, _| audit.has_access()),
    ("* can't get a reply*.", |audit, _| audit.has_access()),
    // The omissions check that this excuses nothing in a run of ordinary size.
    ("Not all requests of * were tried.", |audit, parts| {
        Some(!audit.nodes(parts[0])?.is_empty())
    }),
    ("But * next write may time out.", |audit, parts| {
        let clients = audit.nodes(&parts[0].replace("'s", ""))?;
        Some(
            clients
                .into_iter()
                .all(|client| audit.trials_of(client).any(Trial::fails_over)),
        )
    }),
    ("After a timeout, * switches to another replica.", |audit, parts| {
        Some(audit.trials_of(audit.node(parts[0])?).any(Trial::fails_over))
    }),
    ("A write that times out has an unknown outcome.", |audit, _| {
        Some(
            audit
                .evidence
                .failures()
                .any(|failure| failure.outcome == Outcome::Maybe),
        )
    }),
    ("* has taken over.", |audit, parts| {
        let (server, player) = (audit.node(parts[0])?, audit.player);
        let (fault, _) = player.past_inputs().last()?;
        let mut before = Runner::new(player.recording().clone(), &mut ());
        while before.next_input().is_none_or(|(at, _)| at.time < fault.time) {
            before.step(&mut ());
        }
        let has_led = before.world().is_up(server) && before.world().node(server).status().leads;
        Some(player.world().node(server).status().leads && !has_led)
    }),
    ("For now, requests don't need *.", |audit, parts| {
        let are_served = audit
            .evidence
            .trials
            .iter()
            .all(|trial| trial.can_write() && trial.read.outcome.is_success());
        Some(are_served && audit.clause_holds(&format!("{} are down", parts[0])))
    }),
    ("While * is down, the view can't change.", |audit, parts| {
        let service = audit.node(parts[0])?;
        let role = audit.player.first_world().node(service).status().role;
        Some(role == Some(ServerRole::ViewService) && !audit.player.world().is_up(service))
    }),
    (
        "To complete a write, * needs *, so it can do without *.",
        |audit, parts| {
            let (server, absent) = (audit.node(parts[0])?, audit.nodes(parts[2])?);
            let are_absent = absent
                .iter()
                .all(|other| absence(audit.player.world(), server, *other).is_some());
            let is_enough = audit.stated_waits(server).any(|(_, wait)| {
                let are_spare = matches!(wait.need, Need::Answers(needed) if needed + absent.len() <= wait.among.len());
                audit.is_need(parts[1], server, &wait)
                    && are_spare
                    && absent.iter().all(|other| wait.among.contains(other))
            });
            Some(are_absent && is_enough)
        },
    ),
    (
        "* confirms a write without waiting for other replicas.",
        |audit, parts| {
            let server = audit.ask_as(parts[0])?;
            let mut writes = audit.evidence.trials.iter().map(|trial| &trial.write);
            Some(writes.any(|write| write.outcome.is_success() && write.is_answered_at_once_by(server) == Some(true)))
        },
    ),
    ("*, so the replicas can drift apart.", |audit, parts| {
        Some(audit.clause_holds(parts[0]))
    }),
];

impl Trial {
    pub(super) fn fails_over(&self) -> bool {
        self.second_write
            .as_ref()
            .is_some_and(|second| second.outcome.is_success())
    }

    pub(super) fn can_write(&self) -> bool {
        self.write.outcome.is_success() || self.fails_over()
    }
}

impl Audit<'_> {
    fn trials_of(&self, client: NodeId) -> impl Iterator<Item = &Trial> {
        self.evidence
            .trials
            .iter()
            .filter(move |trial| trial.read.client == client)
    }

    /// Checks all sentences about what clients can do. Each must account for every key.
    fn has_access(&self) -> Option<bool> {
        for (clients, predicate) in self.accesses() {
            for client in self.nodes(clients)? {
                if !self.can_do(client, predicate)? {
                    return Some(false);
                }
            }
        }
        Some(true)
    }

    /// Iterates over the subject and the predicate of each sentence about what clients can do.
    pub(super) fn accesses(&self) -> impl Iterator<Item = (&str, &str)> {
        self.text.split(". ").filter_map(|sentence| {
            let (clients, predicate) = sentence.split_at(sentence.find(" can")?);
            let predicate = predicate.trim().trim_end_matches('.');
            let is_access = ABILITIES.iter().any(|(words, ..)| predicate.starts_with(words));
            is_access.then_some((clients, predicate))
        })
    }

    fn can_do(&self, client: NodeId, predicate: &str) -> Option<bool> {
        let is_complete = !self.text.contains(" were tried.");
        let clauses = predicate.replace(", but can", "; can").replace(", and can", "; can");
        let mut covered = 0;
        for clause in clauses.split("; ") {
            let (words, can_read, can_write) = ABILITIES.iter().find(|(words, ..)| clause.starts_with(words))?;
            let is_as_told =
                |trial: &&Trial| trial.read.outcome.is_success() == *can_read && trial.can_write() == *can_write;
            let alike = self.trials_of(client).filter(is_as_told);
            let keys: Vec<String> = alike.map(|trial| format!("`{}`", trial.key)).collect();
            covered += keys.len();

            let is_true = match clause[words.len()..].trim_start_matches(" for").trim() {
                "" | "other keys" => !keys.is_empty(),
                all if all == format!("all {} keys", keys.len()) => true,
                all if all == format!("any of the {} keys", keys.len()) => true,
                list if is_complete => Listing::parse(list).is_exactly(&keys),
                list => Listing::parse(list).named.iter().all(|key| keys.contains(key)),
            };
            if !is_true {
                return Some(false);
            }
        }
        Some(!is_complete || covered == self.trials_of(client).count())
    }
}
