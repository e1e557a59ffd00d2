//! The standard invariants, and the runs that aim at a leader.

use kvs_process::store::ClusterConfig;
use kvs_zoo::prelude::*;
use kvs_zoo::status::{LogEntry, ServerRole, ServerStatus, Term};

use crate::fails;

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
    /// S1 commits three entries. S2 has a snapshot in place of the first one, and follows a second later.
    fn compacted_status(&self) -> ServerStatus<'_> {
        let (old, new) = ([NodeId(0)], [NodeId(0), NodeId(1)]);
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
        let (leads, term, log, applied): (bool, u32, &[u32], usize) = match (self.me, self.seconds, BUG) {
            (0, 0, _) | (0, 1, LEADS_BEFORE_COMMIT) => (true, 1, &[1, 1], 0),
            (0, 2.., TAKES_BACK) => (true, 1, &[1, 1], 1),
            (0, 2.., DROPS_ENTRY) => (true, 1, &[1], 2),
            (0, ..) => (true, 1, &[1, 1], 2),
            (1, _, LEADS_BEFORE_COMMIT) | (1, 2.., LEADS_WITHOUT | BALLOT_WITHOUT) => (true, 2, &[1], 0),
            (1, 2.., TWO_LEADERS | MAY_DIVERGE) => (true, 1, &[1, 1], 0),
            (1, 2.., OTHER_ENTRY) => (false, 2, &[1, 2], 2),
            (1, 2.., _) => (true, 2, &[1, 1, 2], 1),
            _ => (false, 1, &[], 0),
        };
        let role = if leads {
            ServerRole::Leader
        } else {
            ServerRole::Follower
        };
        let log = log.iter().map(|term| LogEntry::no_op().in_term(*term));
        let mut status = ServerStatus::new(role).in_term(term).with_log(log, applied);
        if BUG == BALLOT_WITHOUT {
            status.term = Some(Term::Ballot(kvs_zoo::status::Ballot {
                num: term,
                proposer_id: self.me,
            }));
        }
        ServerStatus {
            may_diverge: BUG == MAY_DIVERGE,
            ..status
        }
    }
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
fn each_standard_invariant_can_fail() {
    let incomplete = "leader completeness: S2 leads term 2 without entry 2 (no-op, of term 1), which S1 has committed";
    for (found, expected) in [
        (
            violation::<TWO_LEADERS>(),
            "election safety: S2 leads term 1, and so does S1",
        ),
        (
            violation::<OTHER_ENTRY>(),
            "state machine safety: S2 commits entry 2 (no-op, of term 2), but S1 has",
        ),
        (
            violation::<TAKES_BACK>(),
            "commits stay: S1 takes back its commit of entry 2",
        ),
        (violation::<DROPS_ENTRY>(), "commits stay: S1 has dropped entry 2"),
        (violation::<LEADS_WITHOUT>(), incomplete),
        (violation::<LEADS_BEFORE_COMMIT>(), incomplete),
        (
            violation::<OTHER_COMMAND>(),
            "state machine safety: S2 commits entry 2 (Some(2)), but S",
        ),
        (
            violation::<OTHER_MEMBERS>(),
            "state machine safety: S2 commits entry 3 (members S1 + members S1 S2), but S",
        ),
        (
            violation::<RANKED_WITHOUT>(),
            "leader completeness: S2 leads term 1.2 without entry 1 (no-op, of term 1.1)",
        ),
        (
            violation::<RANKED_OTHER_ENTRY>(),
            "state machine safety: S2 commits entry 1 (no-op, of term 1.2), but S1",
        ),
    ] {
        assert!(found.starts_with(expected), "{found}");
    }
}

#[test]
fn standard_invariants_ask_for_no_more_than_a_protocol_promises() {
    assert_eq!(
        [
            violation::<RIGHT>(),
            violation::<BALLOT_WITHOUT>(),
            violation::<MAY_DIVERGE>()
        ],
        ["", "", ""]
    );
    assert_eq!([violation::<COMPACTS>(), violation::<RANKED>()], ["", ""]);
}

/// One server, which loses its data if it is told to compact it. It never sets a timer.
#[derive(Clone, Debug)]
struct Compacting(KeyValue);

#[derive(Clone, Debug, PartialEq)]
struct Compact;

impl Process for Compacting {
    type Message = ();
    type Timer = Compact;
    type Options = ();

    fn boot(_: &mut Context<'_, Self>) -> Self {
        Self(KeyValue::default())
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        cx.reply(request.id, self.0.apply_command(&request.op));
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, Compact: Compact, _: &mut Context<'_, Self>) {
        self.0 = KeyValue::default();
    }

    fn actions(&self) -> Vec<Compact> {
        vec![Compact]
    }
}

#[test]
fn a_search_triggers_the_actions_of_a_process() {
    let store = Servers::<Compacting>::new(1);
    let failure = fails(
        hunt(&store).without_faults().runs(10).check(Guarantee::Linearizability),
        "not linearizable",
        3,
    );
    assert!(failure.to_string().contains("Compact"), "{failure}");
}

rules! {
    enum Rule {
        /// Applies in term 3.
        Used = ("used", "Used", "broke the used rule"),
        /// Is asked, but never applies.
        Unused = ("unused", "Unused", "broke the unused rule"),
    }
}

/// One server that leads three terms. Of its first four entries, one goes into a snapshot, one is committed, one is
/// replaced and one is cut off.
#[derive(Clone, Debug)]
struct Eventful {
    term: u32,
}

impl Process for Eventful {
    type Message = ();
    type Timer = ();
    type Options = RuleSet<Rule>;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        cx.set_timer((), Duration::from_millis(100));
        Self { term: 0 }
    }

    fn on_request(&mut self, _: Request, _: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        self.term += 1;
        if !cx.rule(Rule::Used, self.term == 3) && !cx.rule(Rule::Unused, false) {
            cx.set_timer((), Duration::from_millis(100));
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        let entry = |term: u32| LogEntry::no_op().in_term(term);
        let status = ServerStatus::new(ServerRole::Leader).in_term(self.term);
        match self.term {
            0 => ServerStatus::new(ServerRole::Follower),
            1 => status.with_log([1; 4].map(entry), 0),
            _ => status.with_log_after(1, [1, 2].map(entry), 2),
        }
    }
}

#[test]
fn a_pass_says_what_has_happened_in_its_runs() {
    let store = Servers::<Eventful>::new(1);
    let summary = hunt(&store)
        .without_faults()
        .runs(2)
        .check_invariants()
        .unwrap()
        .to_string();
    let expected = "the runs had 6 elections and 4 dropped entries\n  rules that never applied: unused\n";
    assert!(summary.contains(expected), "{summary}");

    let store = Servers::<Compacting>::new(1);
    let coverage = hunt(&store)
        .without_faults()
        .runs(10)
        .check_assertions()
        .unwrap()
        .coverage;
    assert!(
        coverage.actions() > Some(0) && coverage.elections().is_none(),
        "{coverage:?}"
    );
}
