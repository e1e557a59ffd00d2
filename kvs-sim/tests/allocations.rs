//! In steady state, the simulator allocates once for each message and timer, whose type it erases. All other
//! allocations are the protocol's own.

use kvs_process::model::Request;
use kvs_process::process::{Context, NodeId, Process, Server};
use kvs_process::store::{DiskOptions, LinkOptions};
use kvs_process::time::Span;
use kvs_sim::world::World;

/// Sends a message back and forth with its partner and keeps a timer running, without any heap data.
#[derive(Clone, Debug)]
struct Player;

impl Process for Player {
    type Message = u64;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        cx.send(NodeId(cx.me().0 ^ 1), 0);
        cx.set_timer((), Span::from_ms(100));
        Self
    }

    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {}

    fn on_message(&mut self, from: NodeId, message: u64, cx: &mut Context<'_, Self>) {
        cx.send(from, message + 1);
    }

    fn on_timer(&mut self, _timer: (), cx: &mut Context<'_, Self>) {
        cx.set_timer((), Span::from_ms(100));
    }
}

#[test]
fn simulator_allocates_once_for_each_event_in_steady_state() {
    const PLAYERS: u32 = 50;
    const WARM_UP_EVENTS: u32 = 10_000;
    const EVENTS: u32 = 100_000;
    let players =
        vec![Server::new::<Player, _>(().into(), (0..PLAYERS).map(NodeId).collect()).into(); PLAYERS as usize];
    let mut world = World::new(players, 1, LinkOptions::default(), DiskOptions::default(), &mut ());
    let mut deliver = |events: u32| (0..events).for_each(|_| assert!(world.step(&mut ())));
    deliver(WARM_UP_EVENTS);

    let counted = allocation_counter::measure(|| deliver(EVENTS));

    assert_eq!(counted.count_total, u64::from(EVENTS), "{counted:?}");
}

#[test]
fn counter_counts_a_single_allocation() {
    let control = allocation_counter::measure(|| drop(std::hint::black_box(vec![1])));
    assert_eq!(control.count_total, 1);
}
