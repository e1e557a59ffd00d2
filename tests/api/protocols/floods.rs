//! Endless timers and messages fail a run, but a backlog does not.

use kvs_zoo::Hunt;
use kvs_zoo::prelude::*;

use super::{BUSY, Central, ECHOES, central};
use crate::fails;

#[test]
fn endless_timers_and_messages_fail_the_run() {
    let once = |hunt: Hunt| {
        hunt.runs(1)
            .requests(3)
            .without_faults()
            .check(Guarantee::Linearizability)
    };
    fails(once(central::<KeyValue, BUSY>()), "is the delay of S1's timer", 0);
    fails(once(central::<KeyValue, ECHOES>()), "messages are in flight", 1);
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
fn the_backlog_of_a_paused_server_is_no_flood() {
    let mut cluster = Cluster::new(&Servers::<Chatty>::new(3), Seed(1)).unwrap();
    cluster.pause(NodeId(0)).unwrap();
    cluster.run_for(Duration::from_secs(10)).unwrap();
    cluster.resume(NodeId(0)).unwrap();
    cluster.run_for(Duration::from_millis(100)).unwrap();
}

#[test]
fn a_short_pause_excuses_no_flood() {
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
