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
        // Nodes 0 and 1 are partners, as are 2 and 3, and so on.
        let NodeId(me) = cx.me();
        cx.send(NodeId(me ^ 1), 0);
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

fn run_events(world: &mut World, count: u32) {
    for _ in 0..count {
        assert!(world.step(&mut ()), "no event is left");
    }
}

#[test]
fn simulator_allocates_once_for_each_event_in_steady_state() {
    const PLAYERS: u32 = 50;
    const WARM_UP_EVENTS: u32 = 10_000;
    const EVENTS: u32 = 100_000;
    const SEED: u64 = 1;
    let player = Server::new::<Player, _>(().into(), (0..PLAYERS).map(NodeId).collect());
    let players = vec![player.into(); PLAYERS as usize];
    let mut world = World::new(players, SEED, LinkOptions::default(), DiskOptions::default(), &mut ());
    run_events(&mut world, WARM_UP_EVENTS);

    let counted = allocation_counter::measure(|| run_events(&mut world, EVENTS));

    assert_eq!(counted.count_total, u64::from(EVENTS), "{counted:?}");
}

/// A control for the measurement above.
#[test]
fn counter_counts_a_single_allocation() {
    let control = allocation_counter::measure(|| drop(std::hint::black_box(vec![1])));

    assert_eq!(control.count_total, 1);
}
