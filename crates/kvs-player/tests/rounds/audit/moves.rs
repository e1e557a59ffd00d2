//! The answers to moves by hand, each compared with the events of its instant.
//!
//! An answer also quotes a store's own rules, which have no template. So this checks each claim that it recognizes, and
//! demands that each kind of claim comes up.

use std::collections::BTreeSet;

use kvs_explain::Absence;
use kvs_player::Player;
use kvs_process::message::Message;
use kvs_process::model::Outcome;
use kvs_process::process::NodeId;
use kvs_process::status::Wait;
use kvs_process::time::Time;
use kvs_sim::schedule::Schedule;
use kvs_sim::world::{MessageStatus, World};
use kvs_sim::{Operation, Runner, TraceEvent};

use super::evidence::Evidence;
use super::reach::{helpers, is_count};
use super::requests::is_span;
use super::stretch::{Claim, Step, Stretch, has_pill};
use super::{Audit, items};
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
            let contents = |world: &World, node| world.node(node).as_server().map(|server| server.lines());
            Some(own.any(|(_, to, _)| contents(it.before(), to) == contents(it.after(), to)))
        },
    ),
    ("*'s request has to wait.", |it, _| {
        Some(it.sent().all(|(from, ..)| Some(from) != it.subject))
    }),
    ("*'s write is confirmed*", |it, _| {
        let (operation, outcome) = it.ending()?;
        Some(outcome.is_success() && !operation.op().puts().is_empty())
    }),
    ("* reads `*`*", |it, parts| {
        let (_, Outcome::Ok(response)) = it.ending()? else {
            return None;
        };
        let found = response.values()?.iter().map(|value| value.as_str());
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
        let contents = |world: &World| world.node(node).as_server().map(|server| server.lines());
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
        let asker = match words.split_once(" can't ") {
            Some((before, _)) => self.audit.node(before.rsplit(' ').next()?)?,
            None => self.subject?,
        };
        Some(named.all(|node| absence(self.after(), asker, node) == Some(why)))
    }
}

/// Checks the latest move. `runner` is at the end of the move before.
fn false_sentences(player: &Player, runner: &mut Runner, used: &mut BTreeSet<&'static str>) -> Vec<String> {
    assert!(runner.follow(player.recording()));
    runner.advance_to(Time::from_us(player.now().as_us() - 1), &mut ());
    let steps = Step::record(runner, |runner| runner.has_step_by(player.now()));

    let text = player.narration().unwrap().caption();
    let text = format!("{} {}", text.headline, text.reason);
    let mut last_move = Stretch {
        audit: Audit {
            player,
            text: &text,
            evidence: Evidence::default(),
            asker: None,
            used,
        },
        steps: &steps,
        flights: &[],
        subject: None,
    };

    let mut wrong = Vec::new();
    for sentence in text.split_inclusive(". ").map(str::trim) {
        for claim in last_move.false_claims(sentence, CLAIMS) {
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
            let mut runner = None;
            play_by_hand(store, seed, |player| match &mut runner {
                Some(runner) => wrong.extend(false_sentences(player, runner, &mut used)),
                None => runner = Some(Runner::until(player.recording().clone(), player.now())),
            });
        }
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    let claims = CLAIMS.iter().chain(super::stretch::CLAIMS).map(|(text, _)| text);
    let unused: Vec<_> = claims.filter(|text| !used.contains(*text)).collect();
    assert!(unused.is_empty(), "these claims never came up: {unused:#?}");
}
