//! A flood, which is an endless stream of timers or messages, fails the run.

use kvs_zoo::prelude::*;

use super::{Central, ECHOES, ZERO_DELAY_TIMER, hunt_central};
use crate::fixtures::caching_server::{SPINS, SPINS_AFTER_RESTART, caching_server};
use crate::fixtures::memory_server::{SENDS_FOREVER_AFTER_A_DELETE, claiming_until_a_crash};
use crate::{assert_contains, assert_inputs_at_most, failure_of};

#[test]
fn repeating_timer_without_a_delay_fails_the_run() {
    let search = hunt_central::<KeyValue, ZERO_DELAY_TIMER>()
        .runs(1)
        .requests(3)
        .without_faults();

    let failure = failure_of(search.check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "is the delay of S1's timer");
    assert_inputs_at_most(&failure, 0);
}

#[test]
fn repeating_timer_with_a_tiny_delay_fails_the_run() {
    let failure = failure_of(hunt(&caching_server::<SPINS>()).check_all());

    assert_contains(failure.reason(), "S1's timer `Poll`");
    assert_inputs_at_most(&failure, 0);
}

#[test]
fn timer_that_spins_only_after_a_restart_fails_the_run() {
    let failure = failure_of(hunt(&caching_server::<SPINS_AFTER_RESTART>()).check_all());

    assert_contains(failure.reason(), "S1's timer `Poll`");
    assert_inputs_at_most(&failure, 2);
}

#[test]
fn messages_that_multiply_fail_the_run() {
    let search = hunt_central::<KeyValue, ECHOES>().runs(1).requests(3).without_faults();

    let failure = failure_of(search.check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "messages are in flight");
    assert_inputs_at_most(&failure, 1);
}

#[test]
fn endless_chain_of_messages_after_a_request_fails_the_run() {
    let store = claiming_until_a_crash::<SENDS_FOREVER_AFTER_A_DELETE>(Guarantee::Linearizability)
        .surviving(Survives::TransientFaults);

    let failure = failure_of(hunt(&store).runs(3).check_all());

    assert_contains(failure.reason(), "the network never goes quiet after `delete k1`");
    assert_inputs_at_most(&failure, 1);
}

/// Servers that send 3,000 heartbeats a second to each other one.
#[derive(Clone, Debug)]
struct Chatty;

impl Process for Chatty {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        cx.set_timer((), Duration::ZERO);
        Self
    }

    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        (0..150).for_each(|_| cx.broadcast(()));
        cx.set_timer((), Duration::from_millis(50));
    }
}

#[test]
fn the_backlog_of_a_paused_server_is_not_a_flood() {
    let mut cluster = Cluster::new(&Servers::<Chatty>::new(3), Seed(1)).unwrap();
    cluster.pause(NodeId(0)).unwrap();
    cluster.run_for(Duration::from_secs(10)).unwrap();

    cluster.resume(NodeId(0)).unwrap();

    assert_eq!(cluster.run_for(Duration::from_millis(100)), Ok(()));
}

#[test]
fn flood_after_a_short_pause_still_fails_the_run() {
    let store = Servers::<Central<KeyValue, ECHOES>>::new(3);
    let mut cluster = Cluster::new(&store, Seed(1)).unwrap();
    cluster.pause(NodeId(0)).unwrap();
    cluster.resume(NodeId(0)).unwrap();

    let error = cluster.client("Alice").put("x", "1").unwrap_err();

    assert!(
        error.to_string().contains("more than 2000 messages are in flight"),
        "{error}"
    );
}
