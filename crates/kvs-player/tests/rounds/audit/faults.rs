//! The sentences about what clients can do after a fault.

use kvs_process::model::Outcome;
use kvs_process::process::NodeId;
use kvs_process::status::{Need, ServerRole};
use kvs_sim::Runner;

use super::evidence::Trial;
use super::{Audit, Template, items, parts};
use crate::rounds::facts::absence;

pub(super) const TEMPLATES: &[Template] = &[
    ("* can read and write*.", |audit, parts| {
        audit.has_access(parts, true, true)
    }),
    ("* can read but not write*.", |audit, parts| {
        audit.has_access(parts, true, false)
    }),
    ("* can write but not read*.", |audit, parts| {
        audit.has_access(parts, false, true)
    }),
    ("* can't get a reply*.", |audit, parts| {
        audit.has_access(parts, false, false)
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
    fn fails_over(&self) -> bool {
        self.second_write
            .as_ref()
            .is_some_and(|second| second.outcome.is_success())
    }

    fn can_write(&self) -> bool {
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

    /// Checks what some clients can do with the keys that follow, and then any further clause about them.
    fn has_access(&mut self, found: &[&str], can_read: bool, can_write: bool) -> Option<bool> {
        let (clients, rest) = (found[0], found[1]);
        if let Some(&[keys, clause]) = parts("*, but can*", rest).or(parts("*, and can*", rest)).as_deref() {
            let holds = self.has_access(&[clients, keys], can_read, can_write)?;
            return Some(holds && self.holds(&format!("{clients} can{clause}.")));
        }
        let keys: Vec<&str> = items(rest.trim_start_matches(" for").trim())
            .flat_map(|keys| keys.split(" or "))
            .collect();

        let is_named = |trial: &&Trial| rest.is_empty() || keys.contains(&&*format!("`{}`", trial.key));
        let is_as_told = |trial: &Trial| trial.read.outcome.is_success() == can_read && trial.can_write() == can_write;
        let mut clients = self.nodes(clients)?.into_iter();
        Some(clients.all(|client| self.trials_of(client).filter(is_named).all(is_as_told)))
    }
}
