//! The switches of the small Paxos, and the mistakes that the chapter tries in place of its rules.

use kvs_zoo::prelude::*;
use kvs_zoo::status::Ballot;

use super::{Acceptor, Cx, Entry, Proposal, Saved};

rules! {
    /// The rules that make Paxos safe, in the order in which the chapter finds them.
    pub enum Rule {
        /// On: a proposer first asks a majority what it has accepted. Off: it overwrites a chosen value.
        AskFirst = ("ask-first", "Ask first", "proposed a value without asking first"),
        /// On: an acceptor refuses ballots below its promise. Off: its report can be out of date when it arrives.
        KeepPromises = ("keep-promises", "Keep promises", "accepted a late proposal")
            .saying("refuses, because it has promised a higher ballot"),
        /// On: a proposer takes the reported value with the highest ballot. Off: it takes its own.
        TakeHighest = ("take-highest", "Take the highest ballot's value", "picked a risky value")
            .saying("takes the value of the highest reported ballot"),
        /// On: a ballot includes its proposer's ID. Off: two proposers can use one ballot for two values.
        UniqueBallots = ("unique-ballots", "Ballots are unique", "used a ballot that others can use"),
        /// On: an acceptor that accepts a ballot also promises it. Off: an older proposal can replace a newer one.
        AcceptingPromises = ("accepting-promises", "To accept is to promise", "stayed open to older proposals"),
        /// On: a proposer counts only replies to its present ballot. Off: it counts promises that weren't given to it.
        IgnoreOldReplies = ("ignore-old-replies", "Ignore old replies", "trusted a late reply")
            .saying("ignores the reply, because it is for another ballot"),
        /// On: an acceptor remembers its accepted value after a crash. Off: a chosen value can vanish.
        SaveAccepted = ("save-accepted", "Accepted values survive crashes", "forgot the value that it had accepted"),
        /// On: an acceptor remembers its promise after a crash. Off: it accepts what it has promised to refuse.
        SavePromises = ("save-promises", "Promises survive crashes", "forgot its promise"),
        /// On: a proposer remembers its ballots after a crash. Off: it can use one again, for another value.
        SaveBallots = ("save-ballots", "Used ballots survive crashes", "forgot which ballots it had used"),
        /// On: a message leaves when its sender's state is on disk. Off: a crash can undo a promise or a vote.
        SyncFirst = ("sync-first", "Sync before sending", "sent a message without waiting for its disk"),
        /// On: a read gets a slot. Off: a server answers from the slots that it has learned, which may not be all.
        ReadsInLog = ("reads-in-log", "Reads go through the log", "answered a read without asking the others"),
    }
}

options! {
    /// The options of the small Paxos.
    pub struct Options {
        /// How long a proposer waits for a majority, before it tries again with a new ballot.
        #[option(option("timeout", "Proposer's timeout").between(10, 600_000))]
        pub timeout: Span = Span::from_ms(400),
        /// On: a proposer that is refused waits for a random time. Off: it tries again at once, and duels can last.
        #[option(option("backoff", "Random backoff"))]
        pub backoff: bool = true,
        /// A mistake: an acceptor never gives up its first value. Then a split vote lasts forever.
        #[option(option("first-value-stays", "Mistake: the first value stays"))]
        pub first_value_stays: bool = false,
        /// An acceptor refuses ballots below the one that it has accepted, as in ABD. That doesn't replace promises.
        #[option(option("newest-stays", "Mistake: the newest value stays"))]
        pub newest_stays: bool = false,
        /// A mistake, if `take-highest` is off: a proposer takes the value that is reported most often. The highest
        /// ballot only breaks ties.
        #[option(option("take-frequent", "Mistake: take the most frequent report"))]
        pub take_frequent: bool = false,
        /// The safety rules.
        #[options(RuleSet<Rule>)]
        pub rules: RuleSet<Rule> = RuleSet::default(),
    }
}

/// Whether an acceptor refuses a proposal for one of the wrong reasons. False by default.
pub(super) fn refuses_by_mistake(acceptor: &Acceptor, proposal: &Proposal, cx: &Cx<'_>) -> bool {
    let Some(accepted) = &acceptor.accepted else { return false };
    (cx.options().first_value_stays && proposal.entry != accepted.entry)
        || (cx.options().newest_stays && proposal.ballot < accepted.ballot)
}

/// Picks a value in one of the wrong ways.
pub(super) fn pick_by_mistake(reports: &[Proposal], own: Entry, cx: &Cx<'_>) -> Entry {
    if !cx.options().take_frequent {
        return own;
    }
    let count = |entry: &Entry| reports.iter().filter(|report| report.entry == *entry).count();
    let report = reports.iter().max_by_key(|report| (count(&report.entry), report.ballot));
    report.map_or(own, |report| report.entry.clone())
}

/// Erases the parts of the saved state whose rules are off. Does nothing by default.
pub(super) fn forget_by_mistake(saved: &mut Saved, cx: &mut Cx<'_>) {
    for acceptor in saved.slots.values_mut() {
        if !cx.rule(Rule::SaveAccepted, acceptor.accepted.is_some()) {
            acceptor.accepted = None;
        }
        let accepted = acceptor.accepted.as_ref().map_or_else(Ballot::default, |proposal| proposal.ballot);
        if acceptor.promised > accepted && !cx.rule(Rule::SavePromises, true) {
            acceptor.promised = accepted;
        }
    }
    if !cx.rule(Rule::SaveBallots, saved.highest_num > 0) {
        saved.highest_num = 0;
    }
}
