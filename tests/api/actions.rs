//! A process can offer actions: timers that it never sets itself, but that a search may fire at any time.

use kvs_zoo::prelude::*;

use crate::{assert_contains, assert_inputs_at_most, failure_of};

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
fn search_finds_a_bug_that_only_an_action_triggers() {
    let search = hunt(&Servers::<Compacting>::new(1)).without_faults().runs(10);

    let failure = failure_of(search.check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "not linearizable");
    assert_inputs_at_most(&failure, 3);
    assert_contains(&failure.to_string(), "takes the action Compact");
}

#[test]
fn coverage_of_a_process_without_a_status_counts_only_its_actions() {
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
