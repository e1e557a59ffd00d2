//! A search that passes reports its coverage.

use kvs_zoo::Hunt;
use kvs_zoo::backend::Abd;
use kvs_zoo::prelude::*;
use kvs_zoo::status::{LogEntry, ServerRole, ServerStatus};

use crate::{assert_contains, fails};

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

    // Each of the two runs has three elections, one replaced entry and one that is cut off.
    let expected = "the runs had 6 elections and 4 dropped entries\n  rules that never applied: unused\n";
    assert!(summary.contains(expected), "{summary}");
}

#[test]
fn coverage_counts_actions_but_no_elections_without_a_status() {
    let store = Servers::<Compacting>::new(1);

    let coverage = hunt(&store)
        .without_faults()
        .runs(10)
        .check_assertions()
        .unwrap()
        .coverage;

    assert!(coverage.actions() > Some(0), "no action was counted: {coverage:?}");
    assert_eq!(coverage.elections(), None);
}

fn abd_without_faults() -> Hunt {
    hunt(&KVSServer::<KeyValue, _, _>::new(Abd, Sticky).replicas(5)).without_faults()
}

#[test]
fn summary_names_what_was_tested() {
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
