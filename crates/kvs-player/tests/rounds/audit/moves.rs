//! The answers to moves by hand, each compared with the events of its instant.
//!
//! An answer also quotes a store's own rules, which have no template. So this checks each claim that it recognizes, and
//! demands that each kind of claim comes up.

use std::collections::BTreeSet;

use kvs_explain::Absence;
use kvs_explain::rounds::pill_of;
use kvs_player::Player;
use kvs_process::process::NodeId;
use kvs_process::status::{EntryState, LogEntry, Need, Wait};
use kvs_process::time::{Span, Time};
use kvs_sim::schedule::Schedule;
use kvs_sim::world::{MessageStatus, World};
use kvs_sim::{Input, Runner, Trace, TraceEvent};

use super::evidence::Evidence;
use super::reach::{helpers, is_count};
use super::requests::is_span;
use super::{Audit, items, parts};
use crate::effort::effort;
use crate::rounds::facts::{absence, waits};
use crate::rounds::random_play::{play_by_hand, stores};

/// Like a [`Template`](super::Template), but a sentence may make several claims.
type Claim = (&'static str, fn(&Move<'_>, &[&str]) -> Option<bool>);

const CLAIMS: &[Claim] = &[
    ("After *, *", |it, parts| Some(is_span(parts[0], it.pause))),
    ("* crashes.", |it, _| {
        Some(it.before().is_up(it.subject?) && !it.after().is_up(it.subject?))
    }),
    ("* restarts.", |it, parts| {
        let server = it.audit.node(parts[0]);
        Some(server.is_none_or(|server| !it.before().is_up(server) && it.after().is_up(server)))
    }),
    ("It lets the messages of clients through.", |it, _| {
        Some(!it.cuts_off_client()?)
    }),
    ("No message gets across.", |it, _| it.cuts_off_client()),
    ("The messages for * stay in the network.", |it, parts| {
        let (server, mut messages) = (it.audit.node(parts[0])?, it.after().in_flight().into_iter());
        Some(messages.any(|(_, status, envelope)| status == MessageStatus::Held && envelope.to == server))
    }),
    ("* gets “*” from *", |it, parts| {
        let (sender, receiver) = (first_node(&it.audit, parts[2]), it.subject?);
        let pill = parts[1].split('”').next()?;
        Some(it.events.iter().any(|event| match event {
            TraceEvent::Delivered { from, to, message, .. } => {
                sender.is_none_or(|sender| sender == *from) && *to == receiver && pill_of(message).text == pill
            }
            _ => false,
        }))
    }),
    ("* sends “*” to *", |it, parts| {
        let (sender, receiver) = (it.subject?, first_node(&it.audit, parts[2]));
        let pill = parts[1].split('”').next()?;
        Some(it.events.iter().any(|event| match event {
            TraceEvent::Sent { from, to, message, .. } | TraceEvent::Lost { from, to, message, .. } => {
                *from == sender && receiver.is_none_or(|receiver| receiver == *to) && pill_of(message).text == pill
            }
            _ => false,
        }))
    }),
    ("* appends * as entry *", |it, parts| it.has_stored(parts[1], parts[2])),
    ("* stores * in slot *", |it, parts| it.has_stored(parts[1], parts[2])),
    ("* commits `*`*", |it, parts| {
        let is_it = |entry: &LogEntry| entry.state >= EntryState::Chosen && has_command(entry, parts[1]);
        Some(it.logs()?.concat().iter().any(is_it))
    }),
    ("* becomes * in term *", |it, parts| it.is_in_term(parts[2])),
    ("* moves on to term *", |it, parts| it.is_in_term(parts[1])),
    ("* doesn't lead.", |it, _| {
        Some(!it.after().node(it.subject?).status().leads)
    }),
    ("* has now heard from *", |it, parts| {
        let (server, words) = (it.subject?, parts[1].split([',', '.']).next()?);
        let need = words.strip_suffix(" (counting itself)");
        let mut stated = it.states.iter().flat_map(|world| waits(world, server));
        Some(stated.any(|wait| {
            wait.need == Need::Answers(wait.answered.len() + 1)
                && it.audit.is_need(need.unwrap_or(words), server, &wait)
                && wait.answered.contains(&server) == need.is_some()
        }))
    }),
    ("To *, * needs *, but * can answer.", |it, parts| {
        it.has_wait(parts, helpers)
    }),
    ("To *, * needs *, and so far has *.", |it, parts| {
        it.has_wait(parts, |wait, _, _| wait.answered.clone())
    }),
    ("This answer doesn't count toward what * needs now.", |it, parts| {
        let (sender, waits) = it.last_answer_for(parts[0])?;
        Some(waits.iter().all(|wait| !wait.answered.contains(&sender)))
    }),
    ("* isn't waiting for this answer, *", |it, parts| {
        let (sender, waits) = it.last_answer_for(parts[0])?;
        Some(waits.iter().all(|wait| !wait.missing().contains(&sender)))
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

/// A plain replay of the latest move.
struct Move<'a> {
    audit: Audit<'a>,
    /// The world before the move, and after each of its steps.
    states: Vec<World>,
    events: Vec<TraceEvent>,
    /// The time since the move before.
    pause: Span,
    /// The node that the current sentence is about.
    subject: Option<NodeId>,
}

impl<'a> Move<'a> {
    /// Takes `runner` from the end of the move before to that of the latest one.
    fn replay(audit: Audit<'a>, runner: &mut Runner) -> Self {
        let (previous, now) = (runner.now(), audit.player.now());
        assert!(runner.follow(audit.player.recording()));
        runner.advance_to(Time::from_us(now.as_us() - 1), &mut ());

        let mut states = vec![runner.world().clone()];
        let mut trace = Trace::default();
        while runner.has_step_by(now) && runner.step(&mut trace) {
            states.push(runner.world().clone());
        }
        Self {
            audit,
            states,
            events: trace.entries().iter().map(|entry| entry.event.clone()).collect(),
            pause: now.since(previous),
            subject: None,
        }
    }

    fn before(&self) -> &World {
        &self.states[0]
    }

    fn after(&self) -> &World {
        self.audit.player.world()
    }

    fn cuts_off_client(&self) -> Option<bool> {
        let (_, Input::Cut(links)) = self.audit.player.past_inputs().last()? else {
            return None;
        };
        let is_client = |(from, _): &(NodeId, NodeId)| !self.audit.player.config().is_server(*from);
        Some(links.directions().iter().any(is_client))
    }

    /// Returns the subject's log in each of the states.
    fn logs(&self) -> Option<Vec<Vec<LogEntry>>> {
        let server = self.subject?;
        let log_in = |world: &World| world.node(server).status().log.into_iter().flatten().collect();
        Some(self.states.iter().map(log_in).collect())
    }

    fn has_stored(&self, command: &str, position: &str) -> Option<bool> {
        let (index, logs) = (leading_number(position)?, self.logs()?);
        let quoted = command.strip_prefix('`').and_then(|rest| rest.split('`').next());
        let is_it = |entry: &LogEntry| entry.index == index && quoted.is_none_or(|text| has_command(entry, text));
        Some(
            logs.concat()
                .iter()
                .any(|entry| is_it(entry) && !logs[0].contains(entry)),
        )
    }

    fn is_in_term(&self, words: &str) -> Option<bool> {
        let (server, term) = (self.subject?, format!("term {}", leading_number(words)?));
        let is_in_it = |world: &World| {
            world
                .node(server)
                .status()
                .term
                .is_some_and(|own| own.to_string() == term)
        };
        Some(self.states[1..].iter().any(is_in_it))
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
        let sender = self.events.iter().rev().find_map(|event| match event {
            TraceEvent::Delivered { from, to, .. } if *to == node && *from != node => Some(*from),
            _ => None,
        })?;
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

    /// Returns the false claims of a sentence.
    fn false_claims(&mut self, sentence: &str) -> Vec<&'static str> {
        let is_about_absence = [" down.", " beyond the wall."]
            .iter()
            .any(|end| sentence.ends_with(end));
        let has_subject = !sentence.starts_with("It ") && !is_about_absence;
        if has_subject && let Some(node) = subject_of(&self.audit, sentence) {
            self.subject = Some(node);
        }

        let mut wrong = Vec::new();
        for (template, check) in CLAIMS {
            if let Some(parts) = parts(template, sentence) {
                self.audit.used.insert(template);
                if check(self, &parts) != Some(true) {
                    wrong.push(*template);
                }
            }
        }
        wrong
    }
}

/// Returns the node with which a sentence begins, maybe after a phrase such as "After 20 ms".
fn subject_of(audit: &Audit<'_>, sentence: &str) -> Option<NodeId> {
    first_node(audit, sentence).or_else(|| first_node(audit, sentence.split_once(", ")?.1))
}

fn first_node(audit: &Audit<'_>, words: &str) -> Option<NodeId> {
    audit.node(words.split(|letter: char| !letter.is_alphanumeric()).next()?)
}

fn leading_number(words: &str) -> Option<u64> {
    words
        .split(|letter: char| !letter.is_ascii_digit())
        .next()?
        .parse()
        .ok()
}

fn has_command(entry: &LogEntry, text: &str) -> bool {
    entry.command.as_ref().is_some_and(|command| command.brief() == text)
}

fn false_sentences(player: &Player, runner: &mut Runner, used: &mut BTreeSet<&'static str>) -> Vec<String> {
    let text = player.narration().unwrap().caption();
    let text = format!("{} {}", text.headline, text.reason);
    let audit = Audit {
        player,
        text: &text,
        evidence: Evidence::default(),
        asker: None,
        used,
    };
    let mut last_move = Move::replay(audit, runner);

    let mut wrong = Vec::new();
    for sentence in text.split_inclusive(". ").map(str::trim) {
        for claim in last_move.false_claims(sentence) {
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
    let unused: Vec<_> = CLAIMS
        .iter()
        .map(|(text, _)| text)
        .filter(|text| !used.contains(*text))
        .collect();
    assert!(unused.is_empty(), "these claims never came up: {unused:#?}");
}
