//! The votes of Paxos and ABD: a row for each voter, a column for each round, and the majority outlined. Two outlines
//! that share a row are two quorums that overlap.

use kvs_core::process::NodeId;
use kvs_core::server::Message;
use kvs_core::status::Term;
use kvs_core::stores::abd;
use kvs_core::stores::paxos::{self, Ballot, P2a};
use kvs_core::zoo::Role;
use kvs_sim::TraceEvent;
use kvs_sim::world::Loss;

use super::canvas::{Canvas, LINE, MARGIN, START, breadth};
use super::{Figure, Run, count, culprit, hue, outcome_words, short};
use crate::picture::hue_of_term;

/// How many of the latest trace entries are read.
const ENTRIES_MAX: usize = 8_000;
/// The height of the headings.
const HEAD: f64 = 52.0;

/// Identifies a round among those of its leader.
#[derive(Clone, Copy, PartialEq)]
enum RoundId {
    Prepare(Ballot),
    Accept(Ballot, u64),
    Abd(abd::Round),
}

/// A question to all voters, and their replies.
struct Round {
    leader: NodeId,
    id: RoundId,
    /// What the leader asks for.
    question: String,
    /// The value to store; empty if the round only asks.
    value: String,
    votes: Vec<(NodeId, Vote)>,
    /// In phase 1 of Paxos: the first slot that the leader asks about, and the acceptors that have forgotten a vote.
    first_slot: u64,
    forgetful: Vec<NodeId>,
}

#[derive(Clone, PartialEq)]
enum Vote {
    OnItsWay,
    /// The question was lost, for this reason.
    Lost(&'static str),
    /// The voter has promised this higher ballot.
    No(Ballot),
    /// With what the voter reports to have stored.
    Yes(String),
}

impl Round {
    fn vote(&self, voter: NodeId) -> Option<&Vote> {
        self.votes.iter().rfind(|(node, _)| *node == voter).map(|(_, vote)| vote)
    }

    fn has_yes(&self, voter: NodeId) -> bool {
        matches!(self.vote(voter), Some(Vote::Yes(_)))
    }
}

/// Returns the round that a message opens, with its question and value.
fn question(message: &Message) -> Option<(RoundId, String, String)> {
    Some(match message {
        _ if let Some(paxos::Message::P1a { ballot, .. }) = message.get() => {
            (RoundId::Prepare(*ballot), "promise?".into(), String::new())
        }
        _ if let Some(paxos::Message::P2a(P2a { ballot, slot, command })) = message.get() => {
            (RoundId::Accept(*ballot, *slot), format!("slot {slot}: {}?", short(command)), short(command))
        }
        _ if let Some(query @ abd::Message::Query { round, .. }) = message.get() => {
            (RoundId::Abd(*round), query.to_string(), String::new())
        }
        _ if let Some(update @ abd::Message::Update { round, .. }) = message.get() => {
            (RoundId::Abd(*round), "store".into(), update.to_string())
        }
        _ => return None,
    })
}

/// Returns the round that a message answers, and the vote.
fn reply(message: &Message) -> Option<(RoundId, Vote)> {
    let vote = |promised: &Ballot, ballot, has| if promised > ballot { Vote::No(*promised) } else { Vote::Yes(has) };
    Some(match message {
        _ if let Some(paxos::Message::P1b { promised, ballot, accepted, .. }) = message.get() => {
            let has = accepted
                .iter()
                .rfind(|(_, accepted)| !accepted.value.requests().is_empty())
                .map(|(_, accepted)| short(&accepted.value));
            (RoundId::Prepare(*ballot), vote(promised, ballot, has.unwrap_or_default()))
        }
        _ if let Some(paxos::Message::P2b { promised, ballot, slot, .. }) = message.get() => {
            (RoundId::Accept(*ballot, *slot), vote(promised, ballot, String::new()))
        }
        _ if let Some(has @ abd::Message::QueryReply { round, .. }) = message.get() => {
            (RoundId::Abd(*round), Vote::Yes(has.to_string()))
        }
        _ if let Some(abd::Message::UpdateAck { round }) = message.get() => {
            (RoundId::Abd(*round), Vote::Yes(String::new()))
        }
        _ => return None,
    })
}

/// Whether a message is a promise that lacks a slot which the acceptor has accepted in one of these rounds. A promise
/// need not report slots before `first_slot`, or those that were deleted because they are chosen.
fn omits_a_vote(rounds: &[Round], first_slot: u64, acceptor: NodeId, message: &Message) -> bool {
    let Some(paxos::Message::P1b { accepted, truncated, .. }) = message.get() else { return false };
    rounds.iter().any(|round| {
        let RoundId::Accept(_, slot) = round.id else { return false };
        let is_reported = accepted.iter().any(|(reported, _)| *reported == slot);
        round.has_yes(acceptor) && slot >= first_slot.max(*truncated) && !is_reported
    })
}

/// Returns how many voters must agree in a round.
fn quorum(run: Run<'_>, round: &Round, majority: usize) -> usize {
    let Some(options) = run.store.protocol.downcast_ref::<abd::Options>() else { return majority };
    let (read, write) = options.quorums(run.store.servers);
    (if round.value.is_empty() { read } else { write }) as usize
}

/// Whether a proposer has led with this ballot. A majority of promises isn't enough: they may not have arrived.
fn has_led(run: Run<'_>, proposer: NodeId, ballot: Ballot) -> bool {
    let states = run.player.server_states();
    let own = states.iter().filter(|state| state.node == proposer && state.step <= run.player.progress());
    own.filter_map(|state| state.status.as_ref()).any(|it| it.leads && it.term == Some(Term::Ballot(ballot)))
}

/// Returns the latest rounds, at most `most`.
fn rounds(run: Run<'_>, most: usize) -> Vec<Round> {
    let trace = run.player.trace();
    let mut rounds: Vec<Round> = Vec::new();
    for entry in &trace[trace.len().saturating_sub(ENTRIES_MAX)..] {
        let (from, to, message, sent) = match &entry.what {
            TraceEvent::Sent { from, to, message, .. } => (*from, *to, message, Vote::OnItsWay),
            TraceEvent::Lost { from, to, message, why, .. } => {
                (*from, *to, message, Vote::Lost(if *why == Loss::Cut { "cut off" } else { "lost" }))
            }
            _ => continue,
        };
        let (leader, voter, id, vote) = if let Some((id, question, value)) = question(message) {
            if !rounds.iter().any(|round| (round.leader, round.id) == (from, id)) {
                rounds.drain(..(rounds.len() + 1).saturating_sub(most));
                let first_slot = if let Some(paxos::Message::P1a { from, .. }) = message.get() { *from } else { 0 };
                let (votes, forgetful) = (Vec::new(), Vec::new());
                rounds.push(Round { leader: from, id, question, value, votes, first_slot, forgetful });
            }
            (from, to, id, sent)
        } else if let Some((id, vote)) = reply(message) {
            if let Some(index) = rounds.iter().position(|round| (round.leader, round.id) == (to, id))
                && omits_a_vote(&rounds, rounds[index].first_slot, from, message)
            {
                rounds[index].forgetful.push(from);
            }
            (to, from, id, vote)
        } else {
            continue;
        };
        // A resent question changes no vote, and a later refusal doesn't take one back.
        let round = rounds.iter_mut().find(|round| (round.leader, round.id) == (leader, id));
        if let Some(round) = round.filter(|round| !round.has_yes(voter))
            && (matches!(vote, Vote::Yes(_)) || !matches!(round.vote(voter), Some(Vote::No(_))))
        {
            round.votes.push((voter, vote));
        }
    }
    // An ABD replica votes in its own rounds without a message.
    for round in rounds.iter_mut().filter(|round| matches!(round.id, RoundId::Abd(_))) {
        if round.vote(round.leader).is_none() {
            round.votes.push((round.leader, Vote::Yes("own copy".into())));
        }
    }
    rounds
}

pub(super) fn draw(run: Run<'_>, canvas: &mut Canvas) -> f64 {
    let left = if canvas.is_narrow() { 34.0 } else { 64.0 };
    let most = count((canvas.width - left) / if canvas.is_narrow() { 74.0 } else { 88.0 }).max(1);
    let mut rounds = rounds(run, 3 * most);
    let Some(last) = rounds.last().map(|round| round.leader.0) else {
        return canvas.empty("No server has asked for votes yet.");
    };
    let group = run.store.groups().find(|group| group.contains(&last)).unwrap_or_default();
    rounds.retain(|round| group.contains(&round.leader.0));
    let is_abd = run.store.protocol.downcast_ref::<abd::Options>().is_some();
    let votes = |node: &NodeId| is_abd || run.store.role(*node) == Role::Acceptor;
    let voters: Vec<NodeId> = group.map(NodeId).filter(votes).collect();
    let majority = voters.len() / 2 + 1;
    // A no-op that was chosen tells nothing.
    let is_chosen = |round: &Round| voters.iter().filter(|voter| round.has_yes(**voter)).count() >= majority;
    rounds.retain(|round| round.value != "no-op" || !is_chosen(round));
    rounds.drain(..rounds.len().saturating_sub(most));
    let width = ((canvas.width - left - MARGIN) / rounds.len().max(1) as f64).min(150.0);
    let pitch = ((run.view.height - HEAD - 56.0) / voters.len().max(1) as f64).clamp(26.0, 56.0);
    let bottom = HEAD + pitch * voters.len() as f64;
    let row = |index: usize| HEAD + pitch * (index as f64 + 0.5);

    for (index, voter) in voters.iter().enumerate() {
        let look = if run.world.is_up(*voter) { "strong" } else { "strong bad struck" };
        canvas.text(look, (MARGIN, row(index)), START, run.name(*voter));
    }
    if !canvas.is_narrow() {
        canvas.text("muted", (MARGIN, HEAD - 10.0), START, if is_abd { "replicas" } else { "acceptors" });
    }
    for (column, round) in rounds.iter().enumerate() {
        let x = left + width * (column as f64 + 0.5);
        let (ballot, color) = match round.id {
            RoundId::Prepare(ballot) | RoundId::Accept(ballot, _) => {
                (format!("ballot {ballot}"), hue_of_term(Term::Ballot(ballot)))
            }
            RoundId::Abd(_) if round.value.is_empty() => ("read quorum".into(), hue(0)),
            RoundId::Abd(_) => ("write quorum".into(), hue(2)),
        };
        let (leader, is_last) =
            (run.name(round.leader), rounds.iter().rposition(|it| it.leader == round.leader) == Some(column));
        match is_last && !run.world.is_up(round.leader) {
            true => canvas.text_in("strong bad", (x, 10.0), width, &format!("{leader} crashed")),
            false => canvas.text_in(&format!("strong {color}"), (x, 10.0), width, &format!("{leader} asks")),
        }
        canvas.text_in(color, (x, 10.0 + LINE), width, &ballot);
        let parts: [&str; 2] =
            [&round.question, round.question.split_once(": ").map_or(&round.question, |(slot, _value)| slot)];
        canvas.text_in("", (x, 10.0 + 2.0 * LINE), width, parts[usize::from(breadth("", parts[0]) > width - 2.0)]);

        for (index, voter) in voters.iter().enumerate() {
            let (y, size) = (row(index), (width - 10.0, pitch - 10.0));
            let (shape, tone, main, detail) = match round.vote(*voter) {
                Some(Vote::Yes(_)) if !round.value.is_empty() => {
                    ("solid", color, round.value.clone(), "accepted".into())
                }
                Some(Vote::Yes(has)) if has.is_empty() && round.forgetful.contains(voter) => {
                    ("tint", "bad", "forgot".into(), "its vote".into())
                }
                Some(Vote::Yes(has)) if has.is_empty() => ("tint", color, String::new(), "promises".into()),
                Some(Vote::Yes(has)) if is_abd => ("tint", color, has.clone(), String::new()),
                Some(Vote::Yes(has)) => ("tint thick", color, format!("has {has}"), "promises".into()),
                Some(Vote::No(higher)) => ("stroke", "muted", "no".into(), format!("promised {higher}")),
                Some(Vote::Lost(why)) => ("stroke dashed", "bad", String::new(), (*why).into()),
                Some(Vote::OnItsWay) => ("stroke dashed", "muted", String::new(), "on its way".into()),
                None => ("stroke dashed", "rule", String::new(), String::new()),
            };
            canvas.rect(&format!("{shape} {tone}"), (x - size.0 / 2.0, y - size.1 / 2.0), size);
            let ink = if shape == "solid" { "inverse" } else { tone };
            let apart = if main.is_empty() || detail.is_empty() || size.1 < 30.0 { 0.0 } else { LINE / 2.0 };
            canvas.text_in(&format!("strong {ink}"), (x, y - apart), size.0, &main);
            if main.is_empty() || apart > 0.0 {
                canvas.text_in(ink, (x, y + apart), size.0 + 6.0, &detail);
            }
        }

        let yes = voters.iter().filter(|voter| round.has_yes(**voter)).count();
        let no = voters.iter().filter(|voter| matches!(round.vote(**voter), Some(Vote::No(_)))).count();
        let needed = quorum(run, round, majority);
        let name = if needed == majority { "majority" } else { "quorum" };
        let (look, result) = match round.id {
            _ if no >= majority => ("strong muted", "rejected".into()),
            _ if yes < needed => ("muted", format!("no {name}")),
            RoundId::Prepare(ballot) if has_led(run, round.leader, ballot) => ("", format!("{leader} leads")),
            RoundId::Prepare(_) => ("", name.into()),
            RoundId::Accept(..) if breadth("", &round.value) > width - 48.0 => ("strong good", "chosen".into()),
            RoundId::Accept(..) => ("strong good", format!("{} chosen", round.value)),
            RoundId::Abd(_) => (if round.value.is_empty() { "" } else { "strong good" }, name.into()),
        };
        if yes >= needed {
            let mut top = HEAD;
            for part in voters.chunk_by(|one, next| round.has_yes(*one) == round.has_yes(*next)) {
                let height = pitch * part.len() as f64;
                if round.has_yes(part[0]) {
                    let outline = if round.value.is_empty() { "stroke" } else { "stroke thick good" };
                    canvas.rect(outline, (x - width / 2.0 + 2.0, top + 2.0), (width - 4.0, height - 4.0));
                }
                top += height;
            }
        }
        canvas.text_in("muted", (x, bottom + 9.0), width, &format!("{yes} of {}", voters.len()));
        canvas.text_in(look, (x, bottom + 9.0 + LINE), width, &result);
        canvas.say(&format!("{leader}, {ballot}, {} {yes} of {} agree: {result}", round.question, voters.len()));
    }
    let last = run.player.history().latest(run.world.now()).next();
    let Some(operation) = last.filter(|_| !culprit::is_noted(run, Figure::Votes)) else { return bottom + 36.0 };
    let (tone, outcome) = outcome_words(operation, run.outcome(operation));
    canvas.note(tone, bottom + 35.0, &format!("{}: {} → {outcome}", run.name(operation.client()), operation.op()))
}
