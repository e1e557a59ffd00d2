//! The pills and captions with which the stage presents the messages of Raft.

use alloc::string::String;

use kvs_process::message::{Caption, Pill, RoundContext, Wording};
use kvs_process::replication::LogCommand;

use super::{AppendResult, Entry, Message};

pub(super) const WHY_TIMEOUT: &str = "A server that hears no leader for a while tries to become one.";

/// A headline and its reason.
type Sentences = (String, &'static str);

impl Wording for Message {
    fn pill(&self) -> Pill {
        match self {
            Message::PreVote { .. } => Pill::new("could I win?"),
            Message::RequestVote { .. } => Pill::new("vote for me?"),
            Message::PreVoteReply { granted: true, .. } | Message::VoteReply { granted: true, .. } => {
                Pill::yes("yes").ranked(1)
            }
            Message::PreVoteReply { .. } | Message::VoteReply { .. } => Pill::no("no"),
            Message::AppendEntries { entries, commit, .. } => match &entries[..] {
                [] if *commit == 0 => Pill::new("heartbeat"),
                [] => Pill::new(format!("commit {commit}")),
                [only] if matches!(only.command, LogCommand::Members(_)) => Pill::new("new members").ranked(2),
                [only] => Pill::new(format!("add {}", only.command.gist()))
                    .about(&only.command)
                    .ranked(2),
                several => Pill::new(format!("add {} entries", several.len())).ranked(1),
            },
            Message::AppendReply { result, .. } => match result {
                AppendResult::UpTo(index) => Pill::yes("got it").ranked(index.saturating_add(1)),
                AppendResult::Refused { .. } => Pill::no("mismatch"),
                AppendResult::TermIsOver => Pill::no("old term"),
            },
            Message::InstallSnapshot { .. } => Pill::new("snapshot").ranked(1),
        }
    }

    fn caption(&self, round: &RoundContext<'_>) -> Option<Caption> {
        let RoundContext { sender, receiver, .. } = *round;
        let (headline, reason) = match self {
            Message::PreVote { term, .. } => (
                format!("{sender} asks whether it could win term {term}."),
                "This pre-vote keeps a server that can't win from disturbing a working leader.",
            ),
            Message::PreVoteReply { granted: true, .. } => (
                format!("{receiver} counts the servers that would vote for it."),
                "It starts a new term only if a majority would, itself included.",
            ),
            // A refusal has one of several reasons, and only the mark of its sender says which.
            Message::PreVoteReply { .. } => (format!("{sender} would not vote for {receiver}."), ""),
            Message::RequestVote { term, .. } => (
                format!("{sender} asks for votes in term {term}."),
                "A server votes once per term, and only for a log as recent as its own.",
            ),
            Message::VoteReply { term, granted: true } => (
                format!("{receiver} counts its votes for term {term}."),
                "It needs a majority, so a term has at most one leader.",
            ),
            Message::VoteReply { .. } => (format!("{sender} refuses to vote for {receiver}."), ""),
            Message::AppendEntries { entries, commit, .. } if entries.is_empty() => heartbeat(*commit, round),
            Message::AppendEntries {
                term, prev, entries, ..
            } => append(*term, prev.index + 1, entries, round),
            Message::AppendReply { term, result, .. } => append_reply(*term, *result, round),
            Message::InstallSnapshot { .. } => (
                format!("{sender} sends {receiver} a snapshot."),
                "The entries that this follower needs are no longer in the leader's log.",
            ),
        };
        Some(Caption::new(headline).because(reason))
    }
}

fn heartbeat(commit: u64, round: &RoundContext<'_>) -> Sentences {
    let sender = round.sender;
    if round.is_read {
        return (
            format!("{sender} asks its followers whether it still leads."),
            "A newer leader could have newer values, so a read has to check first.",
        );
    }
    match commit {
        0 => (
            format!("{sender} sends a heartbeat."),
            "Heartbeats tell the followers who leads.",
        ),
        _ => (
            format!("{sender} reports that entry {commit} is committed."),
            "With this heartbeat, its followers may apply the entry, too.",
        ),
    }
}

/// Words the entries that start at index `first`. Each follower may get other entries, so no sentence lists them all.
fn append(term: u64, first: u64, entries: &[Entry], round: &RoundContext<'_>) -> Sentences {
    let RoundContext { sender, receiver, .. } = *round;
    match entries {
        [only] if only.command == LogCommand::Noop && only.term == term => (
            format!("{sender} leads term {term}, and sends out a no-op."),
            "Committing it commits all earlier entries, too.",
        ),
        [only] => (
            format!(
                "{sender} sends {} to {} as entry {first}.",
                only.command.noun(),
                round.receivers
            ),
            "Followers store an entry first, and apply it only once it is committed.",
        ),
        several => (
            format!("{sender} sends {receiver} {} entries of its log.", several.len()),
            "The leader sends each follower the entries that it hasn't confirmed yet.",
        ),
    }
}

fn append_reply(term: u64, result: AppendResult, round: &RoundContext<'_>) -> Sentences {
    const WHY_RESEND: &str = "The leader goes back to where the logs match, and resends from there.";

    let RoundContext { sender, receiver, .. } = *round;
    match result {
        AppendResult::UpTo(_) if round.is_read => (
            format!("{receiver} counts the answers of its followers."),
            "With a majority behind it, no newer leader can have committed a write before this read.",
        ),
        AppendResult::UpTo(index) => (
            format!("{receiver} counts the servers that have entry {index}."),
            "An entry of the leader's term is committed once a majority has stored it.",
        ),
        AppendResult::Refused { term: None, index } => {
            (format!("{sender} refuses, because it lacks entry {index}."), WHY_RESEND)
        }
        AppendResult::Refused { .. } => (
            format!("{sender} refuses, because its log has a conflicting entry."),
            WHY_RESEND,
        ),
        AppendResult::TermIsOver => (
            format!("{sender} refuses, because term {term} has begun."),
            "A leader that learns of a newer term steps down.",
        ),
    }
}
