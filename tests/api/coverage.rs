//! The summary of a search that passes says what its runs have covered.

use kvs_zoo::Hunt;
use kvs_zoo::backend::Abd;
use kvs_zoo::prelude::*;
use kvs_zoo::status::{LogEntry, ServerRole, ServerStatus};

use crate::assert_contains;
use crate::fixtures::memory_server::{ANSWERS_ONE_WRITE, claiming_until_a_crash};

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
        let entry_of_term = |term: u32| LogEntry::no_op().in_term(term);
        let status = ServerStatus::new(ServerRole::Leader).in_term(self.term);
        match self.term {
            0 => ServerStatus::new(ServerRole::Follower),
            1 => {
                let committed = 0;
                status.with_log([1, 1, 1, 1].map(entry_of_term), committed)
            }
            _ => {
                let in_snapshot = 1;
                let committed = 2;
                status.with_log_after(in_snapshot, [1, 2].map(entry_of_term), committed)
            }
        }
    }
}

fn summary_of_two_eventful_runs() -> String {
    let search = hunt(&Servers::<Eventful>::new(1)).without_faults().runs(2);
    search.check_invariants().unwrap().to_string()
}

#[test]
fn summary_counts_the_events_of_all_runs() {
    let summary = summary_of_two_eventful_runs();

    // Each run has three elections, one replaced entry and one that is cut off.
    assert_contains(&summary, "the runs had 6 elections and 4 dropped entries\n");
}

#[test]
fn summary_names_a_safety_rule_that_never_applied() {
    let summary = summary_of_two_eventful_runs();

    assert_contains(&summary, "\n  rules that never applied: unused\n");
}

fn abd_without_faults() -> Hunt {
    hunt(&KVSServer::<KeyValue, _, _>::new(Abd, Sticky).replicas(5)).without_faults()
}

#[test]
fn summary_names_the_checks_and_the_cluster() {
    let summary = abd_without_faults().runs(3).check(Guarantee::Linearizability).unwrap();

    let expected = "Linearizable, invariants, progress with all servers up\n  5 servers; faults: none";
    assert_contains(&summary.to_string(), expected);
}

#[test]
fn summary_leaves_out_a_fault_that_does_not_apply() {
    let search = abd_without_faults().runs(20).with(Fault::Resharding).with(Fault::Pause);

    let summary = search.check(Guarantee::Linearizability).unwrap().to_string();

    assert!(summary.lines().any(|line| line.ends_with("faults: pause")), "{summary}");
}

#[test]
fn summary_mentions_requests_that_go_unanswered_without_a_fault() {
    let store = claiming_until_a_crash::<ANSWERS_ONE_WRITE>(Guarantee::Linearizability);

    let summary = hunt(&store).without_faults().runs(20).check_all().unwrap();

    assert_contains(&summary.to_string(), "got no reply in the runs without any fault");
}
