//! The sentences about what a server needs, and who is out of reach. An obstacle is also tested by experiment: once it
//! is gone, the request must get further.

use kvs_explain::Absence;
use kvs_process::process::NodeId;
use kvs_process::status::{Blocked, Need, Wait};
use kvs_process::time::Span;
use kvs_sim::world::World;
use kvs_sim::{Input, Runner, Sim};

use super::evidence::Attempt;
use super::{Audit, Template};
use crate::rounds::facts::{absence, waits};

/// Long enough for an election, and for gossip.
const RECOVERY: Span = Span::from_secs(10);

pub(super) const TEMPLATES: &[Template] = &[
    ("* can't reach any server.", |audit, parts| {
        let client = audit.ask_as(parts[0])?;
        let mut servers = audit.player.config().server_ids();
        Some(servers.all(|server| absence(audit.player.world(), client, server).is_some()))
    }),
    ("They are all beyond the wall.", |audit, _| {
        let (client, mut servers) = (audit.asker?, audit.player.config().server_ids());
        Some(servers.all(|server| absence(audit.player.world(), client, server) == Some(Absence::BehindWall)))
    }),
    ("* can't reach *, because a wall separates them.", |audit, parts| {
        let from = audit.ask_as(parts[0])?;
        let to = audit.node(parts[1])?;
        Some(audit.are_absent(parts[1], Absence::BehindWall)? && audit.gets_through_after_repair(from, to)?)
    }),
    ("* can't reach *, because *.", |audit, parts| {
        let from = audit.ask_as(parts[0])?;
        let to = audit.node(parts[1])?;
        Some(parts[2].contains(parts[1]) && audit.clause_holds(parts[2]) && audit.gets_through_after_repair(from, to)?)
    }),
    ("For a write, * only tries *, and *.", |audit, parts| {
        audit.only_tries(parts, true)
    }),
    ("* only tries *, and *.", |audit, parts| audit.only_tries(parts, false)),
    (
        "Sent elsewhere, the write could take effect twice, so only the next request moves on.",
        |audit, _| {
            let write = audit.request()?;
            let next = Attempt::of_call(&write.runner, write.client, write.op.clone());
            Some(write.op.is_write() && next.receivers().first() != write.receivers().first())
        },
    ),
    (
        "Even with all servers up and no wall, * would get no reply.",
        |audit, parts| {
            let client = audit.node(parts[0])?;
            let mut failures = audit.evidence.failures().filter(|failure| failure.client == client);
            Some(failures.any(|failure| {
                let runner = repaired(&failure.runner, &audit.player.config().server_ids().collect::<Vec<_>>());
                !Attempt::of_call(&runner, client, failure.op.clone())
                    .outcome
                    .is_success()
            }))
        },
    ),
    ("To *, * needed *.", |audit, parts| {
        let (request, server) = (audit.request()?, audit.node(parts[1])?);
        let is_it = |wait: &Wait| {
            let is_ours = match &wait.blocked {
                Blocked::Requests(ids) => ids.iter().any(|id| id.client.node == request.client),
                _ => false,
            };
            is_ours && audit.is_goal(parts[0], wait) && audit.is_need(parts[2], server, wait)
        };
        let is_over = !waits(request.runner.world(), server).iter().any(is_it);
        Some(is_over && audit.stated_waits(server).any(|(_, wait)| is_it(&wait)))
    }),
    ("To *, * needs *, but * can answer.", |audit, parts| {
        audit.lacks(parts, false)
    }),
    ("To *, * needs *, but can get *.", |audit, parts| {
        audit.lacks(parts, true)
    }),
    ("To *, * needs *, and so far has *.", |audit, parts| {
        let server = audit.ask_as(parts[1])?;
        let mut stated = audit.stated_waits(server).map(|(_, wait)| wait);
        Some(stated.any(|wait| {
            audit.is_goal(parts[0], &wait)
                && audit.is_need(parts[2], server, &wait)
                && is_count(parts[3], &wait.answered, server)
        }))
    }),
    ("To *, * needs *.", |audit, parts| {
        let server = audit.ask_as(parts[1])?;
        let stated = audit.stated_waits(server).map(|(_, wait)| wait);
        let mut stated = stated.chain(waits(audit.player.world(), server));
        Some(stated.any(|wait| audit.is_goal(parts[0], &wait) && audit.is_need(parts[2], server, &wait)))
    }),
    ("On *'s side, * can't get *.", |audit, parts| {
        let (client, server) = (audit.node(parts[0])?, audit.node(parts[1])?);
        let is_it = |(state, wait): (&Sim, Wait)| {
            let is_told = |(end, to): (usize, &str)| {
                audit.is_need(&parts[2][..end], server, &wait) && audit.is_goal(&parts[2][end + to.len()..], &wait)
            };
            parts[2].match_indices(" to ").any(is_told) && is_hopeless(&wait, server, state.world())
        };
        let config = audit.player.config();
        let owners = audit.player.sim().servers_of_key(audit.request()?.op.key()?, config);
        let has_key = owners
            .iter()
            .any(|owner| config.shard_index(*owner) == config.shard_index(server));
        Some(
            has_key && absence(audit.player.world(), client, server).is_none() && audit.stated_waits(server).any(is_it),
        )
    }),
    ("The link with * is cut.", |audit, parts| {
        audit.are_absent(parts[0], Absence::LinkCut)
    }),
    ("The links with * are cut.", |audit, parts| {
        audit.are_absent(parts[0], Absence::LinkCut)
    }),
    ("* is down.", |audit, parts| audit.are_absent(parts[0], Absence::Down)),
    ("* are down.", |audit, parts| audit.are_absent(parts[0], Absence::Down)),
    ("* is beyond the wall.", |audit, parts| audit.are_beyond_wall(parts[0])),
    ("* are beyond the wall.", |audit, parts| audit.are_beyond_wall(parts[0])),
    ("A wall separates * from *.", |audit, parts| {
        audit.ask_as(parts[1])?;
        audit.are_absent(parts[0], Absence::BehindWall)
    }),
];

/// Returns the servers that have answered a wait, or still can.
pub(super) fn helpers(wait: &Wait, server: NodeId, world: &World) -> Vec<NodeId> {
    let can_help = |other: &NodeId| wait.answered.contains(other) || absence(world, server, *other).is_none();
    wait.among.iter().copied().filter(can_help).collect()
}

pub(super) fn is_hopeless(wait: &Wait, server: NodeId, world: &World) -> bool {
    match wait.need {
        Need::Answers(needed) => helpers(wait, server, world).len() < needed,
        Need::Other(_) => helpers(wait, server, world).is_empty() && !wait.among.is_empty(),
    }
}

/// Whether words such as `only 2 (counting itself)` count these servers, as seen by `server`.
pub(super) fn is_count(words: &str, servers: &[NodeId], server: NodeId) -> bool {
    match words {
        "none" => servers.is_empty(),
        "none of the others" => servers == [server],
        _ if servers.contains(&server) => words == format!("only {} (counting itself)", servers.len()),
        _ => words == format!("only {}", servers.len()),
    }
}

/// Heals the network, restarts these nodes, and lets the store recover.
pub(super) fn repaired(runner: &Runner, nodes: &[NodeId]) -> Runner {
    let mut runner = runner.clone();
    runner.act(Input::HealAll, &mut ()).unwrap();
    for node in nodes {
        if !runner.world().is_up(*node) {
            runner.act(Input::Restart(*node), &mut ()).unwrap();
        }
    }
    runner.advance_to(runner.now() + RECOVERY, &mut ());
    runner
}

impl Audit<'_> {
    pub(super) fn ask_as(&mut self, name: &str) -> Option<NodeId> {
        self.asker = self.node(name);
        self.asker
    }

    /// Iterates over the waits that a server states during any of the attempts, each with the run at that moment.
    pub(super) fn stated_waits(&self, server: NodeId) -> impl Iterator<Item = (&Sim, Wait)> {
        let states = self.evidence.attempts().flat_map(|attempt| &attempt.states);
        states.flat_map(move |state| waits(state.world(), server).into_iter().map(move |wait| (state, wait)))
    }

    pub(super) fn is_goal(&self, words: &str, wait: &Wait) -> bool {
        let names = self.player.names();
        let is_for_request = matches!(&wait.blocked, Blocked::Requests(requests) if !requests.is_empty());
        words == names.replace_debug_ids(&names.replace_ids(&wait.goal))
            || (words == "complete a request" && is_for_request)
    }

    /// Whether words such as `2 of 3 acceptors` say what a wait of `server` needs.
    pub(super) fn is_need(&self, words: &str, server: NodeId, wait: &Wait) -> bool {
        let Wait { need, among, noun, .. } = wait;
        match (need, words.strip_prefix("an answer from ")) {
            (Need::Other(what), _) => words == what,
            (Need::Answers(_), Some("itself")) => *among == [server],
            (Need::Answers(_), Some(name)) => self.nodes(name).as_ref() == Some(among),
            (Need::Answers(2), None) if among.len() == 2 => words == format!("both {noun}s"),
            (Need::Answers(needed), None) if *needed == among.len() => words == format!("all {needed} {noun}s"),
            (Need::Answers(needed), None) => words == format!("{needed} of {} {noun}s", among.len()),
        }
    }

    /// Checks that a server can't get the answers that it needs, that it is still stuck when the client gives up, and
    /// that it no longer is after a repair.
    fn lacks(&mut self, parts: &[&str], may_have_lost_voter: bool) -> Option<bool> {
        let server = self.ask_as(parts[1])?;
        let is_it = |(state, wait): &(&Sim, Wait)| {
            let (world, helpers) = (state.world(), helpers(wait, server, state.world()));
            let can_all_answer = helpers.iter().all(|helper| absence(world, server, *helper).is_none());
            let is_counted = is_count(parts[3], &helpers, server) && (can_all_answer || may_have_lost_voter);
            self.is_goal(parts[0], wait)
                && self.is_need(parts[2], server, wait)
                && is_hopeless(wait, server, world)
                && is_counted
        };
        let (_, wait) = self.stated_waits(server).find(is_it)?;

        let is_stuck = |world: &World| waits(world, server).iter().any(|wait| is_hopeless(wait, server, world));
        let failure = self
            .evidence
            .failures()
            .find(|failure| is_stuck(failure.runner.world()))?;
        let mut blamed: Vec<NodeId> = self.player.config().server_ids().collect();
        blamed.retain(|node| wait.among.contains(node) || self.text.contains(self.player.names().name(*node)));
        let after = repaired(&failure.runner, &blamed);
        Some(waits(after.world(), server).iter().all(|later| *later != wait))
    }

    /// Checks that a message between two nodes is lost, and that none is once the receiver is back within reach.
    fn gets_through_after_repair(&self, from: NodeId, to: NodeId) -> Option<bool> {
        let failure = self.evidence.failures().find(|failure| failure.has_lost(from, to));
        let failure = failure.or_else(|| self.evidence.attempts().find(|attempt| attempt.has_lost(from, to)))?;
        let runner = repaired(&failure.runner, &[from, to]);
        Some(!Attempt::of_call(&runner, failure.client, failure.op.clone()).has_lost(from, to))
    }

    fn only_tries(&mut self, parts: &[&str], is_about_writes: bool) -> Option<bool> {
        let (client, server) = (self.ask_as(parts[0])?, self.node(parts[1])?);
        let stays = |attempt: &Attempt| attempt.receivers().iter().all(|receiver| *receiver == server);
        let is_true = {
            let mut own = self.evidence.failures().filter(|failure| failure.client == client);
            let mut reads = own
                .clone()
                .filter(|failure| !failure.op.is_write() && failure.receivers()[0] == server);
            (is_about_writes || reads.all(stays))
                && own.any(|failure| stays(failure) && (failure.op.is_write() || !is_about_writes))
        };
        Some(is_true && self.clause_holds(parts[2]) && self.gets_through_after_repair(client, server)?)
    }

    /// Checks that some servers are behind a wall from the place of the client that has asked. If the wall lets that
    /// client through, its place is that of the server that has replied.
    fn are_beyond_wall(&mut self, who: &str) -> Option<bool> {
        if let Some(request) = self.request() {
            let is_hidden = |server| absence(self.player.world(), request.client, server) == Some(Absence::BehindWall);
            if self.player.config().server_ids().any(is_hidden) {
                self.asker = Some(request.client);
            } else if request.outcome.is_success() {
                self.asker = request.replier();
            }
        }
        self.are_absent(who, Absence::BehindWall)
    }

    /// Checks a list of names, or a count such as `4 servers`.
    fn are_absent(&self, who: &str, why: Absence) -> Option<bool> {
        let world = self.player.world();
        let is_absent = |node: &NodeId| match self.asker {
            Some(asker) => absence(world, asker, *node) == Some(why),
            None => why == Absence::Down && !world.is_up(*node),
        };
        if let Some(named) = self.nodes(who) {
            return Some(named.iter().all(is_absent));
        }
        let count: usize = who.split(' ').next()?.parse().ok()?;
        Some(count <= self.player.config().server_ids().filter(is_absent).count())
    }
}
