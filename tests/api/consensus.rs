//! The standard invariants of consensus, which are checked on the statuses of the servers.

use kvs_process::store::ClusterConfig;
use kvs_zoo::prelude::*;
use kvs_zoo::status::{LogEntry, ServerRole, ServerStatus, Term};

use crate::assert_starts_with;

const RIGHT: u8 = 0;
const TWO_LEADERS: u8 = 1;
const OTHER_ENTRY: u8 = 2;
const TAKES_BACK: u8 = 3;
const DROPS_ENTRY: u8 = 4;
const LEADS_WITHOUT: u8 = 5;
const LEADS_BEFORE_COMMIT: u8 = 6;
const BALLOT_WITHOUT: u8 = 7;
const MAY_DIVERGE: u8 = 8;
const COMPACTS: u8 = 9;
const OTHER_COMMAND: u8 = 10;
const OTHER_MEMBERS: u8 = 11;
const RANKED: u8 = 12;
const RANKED_WITHOUT: u8 = 13;
const RANKED_OTHER_ENTRY: u8 = 14;

/// Servers that only show statuses. S1 leads term 1, and commits two entries after a second. After two, S2 leads term
/// 2.
#[derive(Clone, Debug)]
struct Scripted<const BUG: u8> {
    me: u32,
    seconds: u32,
}

impl<const BUG: u8> Scripted<BUG> {
    fn in_term(&self, role: ServerRole, term: u32) -> ServerStatus<'_> {
        let mut status = ServerStatus::new(role).in_term(term);
        if BUG == BALLOT_WITHOUT {
            status.term = Some(Term::Ballot(kvs_zoo::status::Ballot {
                num: term,
                proposer_id: self.me,
            }));
        }
        status
    }

    /// S1 commits three entries. S2 has a snapshot in place of the first one, and follows a second later.
    fn compacted_status(&self) -> ServerStatus<'_> {
        let old = [NodeId(0)];
        let new = [NodeId(0), NodeId(1)];
        let mut log = vec![LogEntry::no_op(), LogEntry::custom(&Some(1)), LogEntry::members(new)];
        let status = ServerStatus::new(ServerRole::Follower);
        match BUG {
            _ if self.me != 1 => return status.with_log(log, 3),
            OTHER_COMMAND => log[1] = LogEntry::custom(&Some(2)),
            OTHER_MEMBERS => log[2] = LogEntry::joint_members(old, new),
            _ => {}
        }
        status.with_log_after(1, log.split_off(1), if self.seconds == 0 { 0 } else { 3 })
    }

    /// S1 leads term 1, and commits an entry. After a second, S2 leads the same term.
    fn ranked_status(&self) -> ServerStatus<'_> {
        let entry_of = |leader| LogEntry::no_op().in_term_of(1_u8, NodeId(leader));
        let leader = ServerStatus::new(ServerRole::Leader).in_term_of(1_u8, NodeId(self.me));
        match (self.me, self.seconds, BUG) {
            (0, ..) | (1, 1.., RANKED) => leader.with_log([entry_of(0)], 1),
            (1, 1.., RANKED_WITHOUT) => leader.with_log([], 0),
            (1, 1.., _) => leader.with_log([entry_of(1)], 1),
            _ => ServerStatus::new(ServerRole::Follower),
        }
    }
}

impl<const BUG: u8> Process for Scripted<BUG> {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        cx.set_timer((), Duration::from_secs(1));
        Self {
            me: cx.me().0,
            seconds: 0,
        }
    }

    fn on_request(&mut self, _: Request, _: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        self.seconds += 1;
        cx.set_timer((), Duration::from_secs(1));
    }

    #[expect(clippy::match_same_arms, reason = "the first row that fits counts")]
    fn status(&self) -> ServerStatus<'_> {
        match BUG {
            COMPACTS | OTHER_COMMAND | OTHER_MEMBERS => return self.compacted_status(),
            RANKED | RANKED_WITHOUT | RANKED_OTHER_ENTRY => return self.ranked_status(),
            _ => {}
        }
        let status = match (self.me, self.seconds, BUG) {
            (0, 0, _) | (0, 1, LEADS_BEFORE_COMMIT) => self.in_term(ServerRole::Leader, 1).with_log(no_ops(&[1, 1]), 0),
            (0, 2.., TAKES_BACK) => self.in_term(ServerRole::Leader, 1).with_log(no_ops(&[1, 1]), 1),
            (0, 2.., DROPS_ENTRY) => self.in_term(ServerRole::Leader, 1).with_log(no_ops(&[1]), 2),
            (0, ..) => self.in_term(ServerRole::Leader, 1).with_log(no_ops(&[1, 1]), 2),
            (1, _, LEADS_BEFORE_COMMIT) | (1, 2.., LEADS_WITHOUT | BALLOT_WITHOUT) => {
                self.in_term(ServerRole::Leader, 2).with_log(no_ops(&[1]), 0)
            }
            (1, 2.., TWO_LEADERS | MAY_DIVERGE) => self.in_term(ServerRole::Leader, 1).with_log(no_ops(&[1, 1]), 0),
            (1, 2.., OTHER_ENTRY) => self.in_term(ServerRole::Follower, 2).with_log(no_ops(&[1, 2]), 2),
            (1, 2.., _) => self.in_term(ServerRole::Leader, 2).with_log(no_ops(&[1, 1, 2]), 1),
            _ => self.in_term(ServerRole::Follower, 1).with_log(no_ops(&[]), 0),
        };

        ServerStatus {
            may_diverge: BUG == MAY_DIVERGE,
            ..status
        }
    }
}

/// Returns a log with an entry of each of these terms.
fn no_ops(terms: &[u32]) -> Vec<LogEntry> {
    terms.iter().map(|term| LogEntry::no_op().in_term(*term)).collect()
}

/// Returns the name of the invariant that the search of the page finds broken, with its sentence.
fn violation<const BUG: u8>() -> String {
    let store = ClusterConfig::try_from(Servers::<Scripted<BUG>>::new(3)).unwrap();
    let hunt = kvs_sim::explore::RandomRuns {
        faults: kvs_process::store::Faults::NONE,
        ..kvs_sim::explore::RandomRuns::new(store)
    };
    hunt.run(1)
        .map(|found| format!("{}: {}", found.violation.name(), found.summary()))
        .unwrap_or_default()
}

#[test]
fn two_leaders_of_one_term_break_election_safety() {
    assert_starts_with(
        &violation::<TWO_LEADERS>(),
        "election safety: S2 leads term 1, and so does S1",
    );
}

#[test]
fn different_commits_at_one_index_break_state_machine_safety() {
    assert_starts_with(
        &violation::<OTHER_ENTRY>(),
        "state machine safety: S2 commits entry 2 (no-op, of term 2), but S1 has",
    );
    assert_starts_with(
        &violation::<OTHER_COMMAND>(),
        "state machine safety: S2 commits entry 2 (Some(2)), but S",
    );
    assert_starts_with(
        &violation::<OTHER_MEMBERS>(),
        "state machine safety: S2 commits entry 3 (members S1 + members S1 S2), but S",
    );
    assert_starts_with(
        &violation::<RANKED_OTHER_ENTRY>(),
        "state machine safety: S2 commits entry 1 (no-op, of term 1.2), but S1",
    );
}

#[test]
fn committed_entry_must_stay_committed() {
    assert_starts_with(
        &violation::<TAKES_BACK>(),
        "commits stay: S1 takes back its commit of entry 2",
    );
    assert_starts_with(&violation::<DROPS_ENTRY>(), "commits stay: S1 has dropped entry 2");
}

#[test]
fn leader_without_a_committed_entry_breaks_leader_completeness() {
    let incomplete = "leader completeness: S2 leads term 2 without entry 2 (no-op, of term 1), which S1 has committed";
    assert_starts_with(&violation::<LEADS_WITHOUT>(), incomplete);
    assert_starts_with(&violation::<LEADS_BEFORE_COMMIT>(), incomplete);
    assert_starts_with(
        &violation::<RANKED_WITHOUT>(),
        "leader completeness: S2 leads term 1.2 without entry 1 (no-op, of term 1.1)",
    );
}

#[test]
fn standard_invariants_ask_for_no_more_than_a_protocol_promises() {
    assert_eq!(violation::<RIGHT>(), "");
    assert_eq!(violation::<BALLOT_WITHOUT>(), "");
    assert_eq!(violation::<MAY_DIVERGE>(), "");
    assert_eq!(violation::<COMPACTS>(), "");
    assert_eq!(violation::<RANKED>(), "");
}
