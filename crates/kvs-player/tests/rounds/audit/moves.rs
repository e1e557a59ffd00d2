//! The answers to moves by hand, each compared with the events of its instant.
//!
//! Each sentence must make a known claim, or be in the store's own words.

use std::collections::BTreeSet;

use kvs_explain::Absence;
use kvs_player::Player;
use kvs_process::message::Message;
use kvs_process::model::{KVSOperation, Outcome, Value};
use kvs_process::process::{NodeId, Server};
use kvs_process::status::Wait;
use kvs_process::time::Time;
use kvs_sim::schedule::Schedule;
use kvs_sim::world::{MessageStatus, World};
use kvs_sim::{Operation, Runner, Trace, TraceEvent};

use super::evidence::Evidence;
use super::past::Past;
use super::reach::{helpers, is_count};
use super::requests::is_span;
use super::stretch::{Claim, Step, Stretch, has_pill};
use super::{Audit, choices, items};
use crate::effort::effort;
use crate::rounds::facts::{absence, waits};
use crate::rounds::random_play::{play_by_hand, stores};

const CLAIMS: &[Claim] = &[
    ("After *, *", |it, parts| {
        let now = it.audit.player.now();
        let mut times = it.audit.player.past_inputs().iter().map(|(at, _)| at.time);
        Some(is_span(parts[0], now.since(times.rfind(|time| *time < now)?)))
    }),
    ("The messages for * stay in the network.", |it, parts| {
        let (server, mut messages) = (it.audit.node(parts[0])?, it.after().in_flight().into_iter());
        Some(messages.any(|(_, status, envelope)| status == MessageStatus::Held && envelope.to == server))
    }),
    ("* gets “*” from *", |it, parts| {
        let (receiver, pill) = (it.subject?, parts[1].split('”').next()?);
        let own = it
            .delivered()
            .filter(|(_, to, message)| *to == receiver && has_pill(message, pill));
        it.has_ends(parts[2], own.map(|(from, ..)| from))
    }),
    ("* sends “*” to *", |it, parts| {
        let (sender, pill) = (it.subject?, parts[1].split('”').next()?);
        let is_own = |(from, _, message): &(_, _, &Message)| *from == sender && has_pill(message, pill);
        let receivers: Vec<NodeId> = it.sent().filter(is_own).map(|(_, to, _)| to).collect();
        // An answer may leave out the copies that don't wait for the reader: lost ones, and idle heartbeats.
        let in_flight = it.after().in_flight();
        let is_told = |to: &NodeId| {
            let envelopes = in_flight.iter().map(|(.., envelope)| envelope);
            let mut new = envelopes.filter(|envelope| envelope.sent == it.after().now());
            new.any(|envelope| envelope.to == *to && is_own(&(envelope.from, envelope.to, &envelope.message)))
                || parts[2].contains(it.audit.player.names().name(*to))
        };
        let told = receivers.iter().copied().filter(is_told);
        Some(it.has_ends(parts[2], receivers.iter().copied())? || it.has_ends(parts[2], told)?)
    }),
    ("* answers “*”.", |it, parts| {
        let server = it.subject?;
        let has_asked = |node| it.delivered().any(|(from, to, _)| from == node && to == server);
        let mut sent = it.sent();
        Some(sent.any(|(from, to, message)| from == server && has_asked(to) && has_pill(message, parts[1])))
    }),
    ("* times out*", |it, _| {
        let mut events = it.events();
        Some(events.any(|event| matches!(event, TraceEvent::Fired { node, .. } if Some(*node) == it.subject)))
    }),
    (
        "“*” didn't wait for you, because it is routine and changes nothing there.",
        |it, parts| {
            let mut own = it.delivered().filter(|(.., message)| has_pill(message, parts[0]));
            let contents = |world: &World, node| world.node(node).as_server().map(Server::lines);
            Some(own.any(|(_, to, _)| contents(it.before(), to) == contents(it.after(), to)))
        },
    ),
    (
        "* sends one request at a time, and the last has no reply yet.",
        |it, _| Some(!it.after().node(it.subject?).as_client()?.is_idle()),
    ),
    ("* get “*” from *", |it, parts| {
        let (sender, pill) = (it.first_node(parts[2]), parts[1].split('”').next()?);
        let gets_it = |name| {
            let mut delivered = it.delivered();
            delivered.any(|(from, to, message)| {
                sender.is_none_or(|sender| sender == from) && Some(to) == it.audit.node(name) && has_pill(message, pill)
            })
        };
        Some(
            items(parts[0])
                .filter(|name| it.audit.node(name).is_some())
                .all(gets_it),
        )
    }),
    ("To *, * needs *.", |it, parts| {
        // The ending of a read tells of a wait at the moment of the reply.
        Some(it.has_goal(parts)? || it.audit.text.contains(" reads `"))
    }),
    ("The message from * to * is held back.", |it, parts| {
        let ends = (it.audit.node(parts[0])?, it.audit.node(parts[1])?);
        let mut in_flight = it.after().in_flight().into_iter();
        Some(in_flight.any(|(_, _, envelope)| (envelope.from, envelope.to) == ends))
    }),
    ("The answer is lost.", |it, _| {
        let in_flight = it.after().in_flight();
        let mut envelopes = in_flight.iter().map(|(.., envelope)| envelope);
        Some(envelopes.all(|envelope| Some(envelope.from) != it.subject || envelope.sent < it.after().now()))
    }),
    ("*'s request has to wait.", |it, _| {
        Some(it.sent().all(|(from, ..)| Some(from) != it.subject))
    }),
    ("*'s write is confirmed*", |it, _| {
        let (operation, outcome) = it.ending()?;
        Some(outcome.is_success() && !operation.op().puts().is_empty())
    }),
    ("*'s delete is confirmed*", |it, _| {
        let (operation, outcome) = it.ending()?;
        Some(outcome.is_success() && matches!(operation.op(), KVSOperation::Delete(_)))
    }),
    ("* finds no value*", |it, _| {
        Some(matches!(it.ending()?.1, Outcome::Ok(response) if response.values() == Some(&[])))
    }),
    ("* gives up.", |it, _| Some(*it.ending()?.1 == Outcome::Unavailable)),
    ("* gives up: the outcome of the write is unknown.", |it, _| {
        Some(*it.ending()?.1 == Outcome::Maybe)
    }),
    ("* sends “*” and * other messages.", |it, parts| {
        let own = it.sent().filter(|(from, ..)| Some(*from) == it.subject);
        Some(own.count() > parts[2].rsplit(' ').next()?.parse().ok()?)
    }),
    ("* get* “*” and * other messages*", |it, parts| {
        let own = it.delivered().filter(|(_, to, _)| Some(*to) == it.subject);
        // The stars may also span a clause about what the node sends.
        let is_one_list = !parts[2].contains('”') && !parts[3].contains('”');
        Some(!is_one_list || own.count() > parts[3].parse().ok()?)
    }),
    ("* reads `*`*", |it, parts| {
        let (_, Outcome::Ok(response)) = it.ending()? else {
            return None;
        };
        let found = response.values()?.iter().map(Value::as_str);
        Some(items(parts[1].trim_matches(['{', '}'])).eq(found))
    }),
    ("To *, * needs *, but * can answer.", |it, parts| {
        it.has_wait(parts, helpers)
    }),
    ("To *, * needs *, and so far has *.", |it, parts| {
        it.has_wait(parts, |wait, _, _| wait.answered.clone())
    }),
    ("This answer doesn't count toward what * needs now.", |it, parts| {
        let (sender, waits) = it.last_answer_for(parts[0])?;
        let is_concerned = waits.iter().any(|wait| wait.among.contains(&sender));
        Some(is_concerned && waits.iter().all(|wait| !wait.answered.contains(&sender)))
    }),
    ("* isn't waiting for this answer, *", |it, parts| {
        let (sender, waits) = it.last_answer_for(parts[0])?;
        Some(waits.iter().all(|wait| !wait.missing().contains(&sender)))
    }),
    ("* has no visible effect.", |it, _| {
        let node = it.subject?;
        let contents = |world: &World| world.node(node).as_server().map(Server::lines);
        Some(contents(it.before()) == contents(it.after()))
    }),
    ("* is down.", |it, parts| it.are_absent(parts[0], Absence::Down)),
    ("* are down.", |it, parts| it.are_absent(parts[0], Absence::Down)),
    ("* is beyond the wall.", |it, parts| {
        it.are_absent(parts[0], Absence::BehindWall)
    }),
    ("* are beyond the wall.", |it, parts| {
        it.are_absent(parts[0], Absence::BehindWall)
    }),
];

impl Stretch<'_> {
    /// Checks the nodes at the beginning of `words` against the other ends of some messages.
    fn has_ends(&self, words: &str, ends: impl Iterator<Item = NodeId>) -> Option<bool> {
        let ends: Vec<NodeId> = ends.filter(|end| Some(*end) != self.subject).collect();
        let group = [", and ", " and “", ", “", "."].iter().fold(words, |words, end| {
            words.split_once(end).map_or(words, |(before, _)| before)
        });
        Some(self.is_group(group, &ends))
    }

    /// Returns the subject's operation that the move has ended.
    fn ending(&self) -> Option<(&Operation, &Outcome)> {
        let now = self.audit.player.now();
        let mut operations = self.audit.player.history().latest(now);
        operations.find_map(|operation| {
            let ended = operation.ended.as_ref()?;
            (ended.at == now && Some(operation.client()) == self.subject).then_some((operation, &ended.outcome))
        })
    }

    /// Checks the goal, the server, the need and the count of a sentence about a wait.
    fn has_wait(&self, parts: &[&str], counted: fn(&Wait, NodeId, &World) -> Vec<NodeId>) -> Option<bool> {
        let server = self.audit.node(parts[1])?;
        Some(waits(self.after(), server).iter().any(|wait| {
            self.audit.is_goal(parts[0], wait)
                && self.audit.is_need(parts[2], server, wait)
                && is_count(parts[3], &counted(wait, server, self.after()), server)
        }))
    }

    /// Returns the sender of the last message for a node, and the waits that the node has afterward.
    fn last_answer_for(&self, name: &str) -> Option<(NodeId, Vec<Wait>)> {
        let node = self.audit.node(name)?;
        let (sender, ..) = self
            .delivered()
            .filter(|(from, to, _)| *to == node && *from != node)
            .last()?;
        Some((sender, waits(self.after(), node)))
    }

    /// Checks the names at the end of `words`, as the node sees them that can't do something, or else the subject.
    fn are_absent(&self, words: &str, why: Absence) -> Option<bool> {
        let names = words.rsplit("because ").next()?;
        let mut named = items(names).filter_map(|name| self.audit.node(name));
        // A disagreement is about no node in particular.
        if self.audit.text.contains("replicas disagree") {
            let is_absent = |node| {
                self.servers()
                    .any(|asker| absence(self.after(), asker, node) == Some(why))
            };
            let is_absent_for_subject = |node| {
                self.subject
                    .is_some_and(|asker| absence(self.after(), asker, node) == Some(why))
            };
            return Some(named.all(|node| is_absent(node) || is_absent_for_subject(node)));
        }
        let asker = match words.split_once(" can't ") {
            Some((before, _)) => self.audit.node(before.rsplit(' ').next()?)?,
            None => self.subject?,
        };
        Some(named.all(|node| absence(self.after(), asker, node) == Some(why)))
    }
}

/// Checks the latest move. `runner` is at the end of the move before.
fn false_sentences(
    player: &Player,
    runner: &mut Runner,
    past: &mut Past,
    used: &mut BTreeSet<&'static str>,
) -> Vec<String> {
    assert!(runner.follow(player.recording()));
    let mut pause = Trace::default();
    runner.advance_to(Time::from_us(player.now().as_us() - 1), &mut pause);
    let steps = Step::record(runner, |runner| runner.has_step_by(player.now()));
    for entry in pause.entries() {
        past.add_event(&entry.event, player.names());
    }
    past.add_steps(&steps, player.names());

    let narration = player.narration().unwrap();
    let insight = narration.insight().map_or("", |(insight, _)| insight);
    let text = format!("{narration} {insight}");
    let mut last_move = Stretch {
        audit: Audit {
            player,
            text: &text,
            evidence: Evidence::default(),
            asker: None,
            used,
        },
        steps: &steps,
        past,
        flights: &[],
        subject: None,
    };

    let mut wrong = Vec::new();
    for sentence in text.trim().split_inclusive(". ").map(str::trim) {
        for claim in last_move.false_claims(sentence, &[CLAIMS, choices::CLAIMS]) {
            let schedule = Schedule::from_recording(player.recording());
            wrong.push(format!("FALSE: {claim}\nin: {text}\n{schedule}"));
        }
    }
    wrong
}

#[test]
fn each_claim_in_the_answer_to_a_move_is_true() {
    let mut used = BTreeSet::new();
    let mut wrong = Vec::new();
    for store in stores() {
        for seed in 0..effort(4, 20) {
            let (mut runner, mut past) = (None, Past::default());
            play_by_hand(store, seed, |player| match &mut runner {
                Some(runner) => wrong.extend(false_sentences(player, runner, &mut past, &mut used)),
                None => {
                    let first = runner.insert(Runner::new(player.recording().clone(), &mut ()));
                    let steps = Step::record(first, |first| first.has_step_by(player.now()));
                    past.add_steps(&steps, player.names());
                }
            });
        }
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    let claims = CLAIMS.iter().chain(super::stretch::CLAIMS).map(|(text, _)| text);
    let unused: Vec<_> = claims.filter(|text| !used.contains(*text)).collect();
    assert!(unused.is_empty(), "these claims never came up: {unused:#?}");
}
