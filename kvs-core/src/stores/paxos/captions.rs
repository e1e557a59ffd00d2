//! The pills and captions with which the stage presents the messages of Multi-Paxos.

use kvs_process::message::{Caption, Grouping, Pill, RoundContext, Wording};
use kvs_process::replication::LogCommand;

use super::{Message, P1b, P2a, P2b};

pub(super) const WHY_TIMEOUT: &str = "A proposer that hears no leader tries to lead, with a higher ballot.";

impl Wording for Message {
    fn pill(&self) -> Pill {
        match self {
            Message::Propose { request } | Message::LocalRead { request } => {
                Pill::of_request(&request.op).grouped(Grouping::Forwarding)
            }
            Message::NotLeader { .. } => Pill::no("not leader"),
            Message::P1a { ballot, .. } => Pill::new(format!("ballot {ballot}?")),
            Message::P1b(P1b { promised, ballot, .. }) | Message::P2b(P2b { promised, ballot, .. })
                if promised > ballot =>
            {
                Pill::no("no")
            }
            Message::P1b(promise) => promise_pill(promise),
            Message::P2a(P2a { slot, command, .. }) => Pill::new(format!("accept {}?", command.gist()))
                .about(command)
                .ranked(rank_of(*slot, command)),
            Message::P2b(P2b { slot, truncated, .. }) if slot < truncated => Pill::no("too late"),
            Message::P2b(_) => Pill::yes("yes").ranked(1),
            Message::Decide { slot, command } => Pill::new(format!("apply {}", command.gist()))
                .about(command)
                .ranked(rank_of(*slot, command)),
            Message::IAmLeader { .. } => Pill::new("I lead"),
            Message::Applied { .. } => Pill::new("progress"),
            Message::Truncate { .. } => Pill::new("trim log"),
            Message::Learn { from } => Pill::new(format!("slot {from}?")),
            Message::LearnReply { snapshot: Some(_), .. } => Pill::new("snapshot"),
            Message::LearnReply { snapshot: None, .. } => Pill::new("chosen slots"),
        }
    }

    fn caption(&self, round: &RoundContext<'_>) -> Option<Caption> {
        let RoundContext {
            sender,
            receiver,
            receivers,
            ..
        } = *round;
        let (headline, reason) = match self {
            Message::Propose { .. } | Message::LocalRead { .. } | Message::Applied { .. } => return None,
            Message::NotLeader { .. } => (
                format!("{sender} doesn't lead, and refuses the request."),
                "Only a proposer with promises from a majority may give out slots.",
            ),
            Message::P1a { ballot, .. } => (
                format!("{sender} asks the acceptors to promise ballot {ballot}."),
                "An acceptor that promises a ballot refuses all lower ones.",
            ),
            Message::P1b(P1b { promised, ballot, .. }) | Message::P2b(P2b { promised, ballot, .. })
                if promised > ballot =>
            {
                (
                    format!("{sender} refuses, because it has promised ballot {promised}."),
                    "A proposer that learns of a higher ballot gives up its own.",
                )
            }
            Message::P1b(promise) => return Some(promise_caption(promise, round)),
            Message::P2a(P2a { slot, command, .. }) => (
                format!("{sender} proposes {} for slot {slot}.", command.noun()),
                if command.requests().is_empty() {
                    "A new leader fills gaps with no-ops, and adds one to announce its ballot."
                } else {
                    "A value is chosen once a majority of the acceptors has accepted it."
                },
            ),
            Message::P2b(P2b { slot, truncated, .. }) if slot < truncated => (
                format!("{sender} says that slot {slot} was chosen long ago."),
                "Acceptors delete the slots that enough replicas have in their snapshots.",
            ),
            Message::P2b(P2b { slot, .. }) => (
                format!("{receiver} counts the votes for slot {slot}."),
                "Once a majority has said yes, the slot can never change.",
            ),
            Message::Decide { slot, command } => (
                format!("{sender} announces: slot {slot} holds {}.", command.noun()),
                "It is chosen, and all replicas apply the slots in order.",
            ),
            Message::IAmLeader { ballot, .. } => (
                format!("{sender} announces that it leads with ballot {ballot}."),
                "Heartbeats hold off elections, and show replicas whether they have missed a slot.",
            ),
            Message::Truncate { upto } => (
                format!("{sender} lets the acceptors delete the slots before {upto}."),
                "Enough replicas have these slots in their snapshots.",
            ),
            Message::Learn { from } => (
                format!("{sender} asks {receivers} for the log from slot {from}."),
                "A replica applies the slots in order, so it can't skip a missing one.",
            ),
            Message::LearnReply { snapshot: Some(_), .. } => (
                format!("{sender} sends {receiver} a snapshot."),
                "The missing slots are no longer in its log.",
            ),
            Message::LearnReply { snapshot: None, .. } => (
                format!("{sender} sends {receiver} the slots that it asked for."),
                "A chosen value never changes, so any server that knows it can pass it on.",
            ),
        };
        Some(Caption::new(headline).because(reason))
    }
}

/// A new leader sends old slots and no-ops at once. The latest request says the most about such a round.
fn rank_of(slot: u64, command: &LogCommand) -> u64 {
    if command.requests().is_empty() { 0 } else { slot + 1 }
}

/// Ranks a promise by its last slot, and then by the ballot of its vote there. Earlier slots are mostly long chosen.
fn promise_pill(promise: &P1b) -> Pill {
    let Some((slot, vote)) = promise.accepted.last() else {
        return Pill::yes("promise").ranked(1);
    };
    let rank = (slot + 1) << 40 | u64::from(vote.ballot.num) << 8 | u64::from(vote.ballot.proposer_id);
    if vote.value.requests().is_empty() {
        Pill::yes("promise").ranked(rank)
    } else {
        Pill::yes(format!("has {}", vote.value.gist()))
            .about(&vote.value)
            .ranked(rank)
    }
}

fn promise_caption(promise: &P1b, round: &RoundContext<'_>) -> Caption {
    let RoundContext { sender, receiver, .. } = *round;
    let last = promise.accepted.last();
    let Some((slot, vote)) = last.filter(|(_, vote)| !vote.value.requests().is_empty()) else {
        return Caption::new(format!("{receiver} collects promises for ballot {}.", promise.ballot))
            .because("It needs a majority to lead, and each promise lists what that acceptor has accepted.");
    };

    let value = vote.value.noun();
    let reason = "That value may be chosen already.";
    if round.completes_wait && round.follows_rules {
        // This names the slot, and not the value to propose: a promise from before a resend may have a higher ballot.
        let headline = format!("{sender} has accepted {value}, so {receiver} must propose slot {slot} again.");
        Caption::new(headline).because(reason).decisive()
    } else {
        Caption::new(format!("{sender} promises, and reports {value} in slot {slot}.")).because(reason)
    }
}
