//! When the timer of a node fires, after a pause, a crash or a change of its clocks.

use alloc::vec::Vec;

use kvs_process::model::Request;
use kvs_process::process::{Context, NodeId, Process};
use kvs_process::store::{DiskOptions, LinkOptions};
use kvs_process::time::{Span, Time};

use super::{SEED, at_ms, servers};
use crate::world::World;

const SENDER: NodeId = NodeId(0);
const RECEIVER: NodeId = NodeId(1);
/// This node gets no message.
const BYSTANDER: NodeId = NodeId(2);

const ALARM: u8 = 1;
const HOUR_US: i64 = 3_600_000_000;

/// At the start, [`SENDER`] sends a message to [`RECEIVER`], and all other nodes set their timer to 100 ms. A message
/// resets the timer to 10 s.
#[derive(Clone, Debug, Default)]
struct Sleeper {
    fired: u32,
}

impl Process for Sleeper {
    type Message = ();
    type Timer = u8;
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        if cx.me() == SENDER {
            cx.send(RECEIVER, ());
        } else {
            cx.set_timer(ALARM, Span::from_ms(100));
        }
        Self::default()
    }

    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _from: NodeId, _message: (), cx: &mut Context<'_, Self>) {
        cx.set_timer(ALARM, Span::from_secs(10));
    }

    fn on_timer(&mut self, _timer: u8, _cx: &mut Context<'_, Self>) {
        self.fired += 1;
    }
}

fn timers_fired(world: &World, node: NodeId) -> u32 {
    world.node(node).get::<Sleeper>().map_or(0, |sleeper| sleeper.fired)
}

fn deadlines(world: &World, node: NodeId) -> Vec<Time> {
    world.timers(node).into_iter().map(|(_, deadline)| deadline).collect()
}

fn sleepers() -> World {
    let nodes = servers::<Sleeper>((), 3);
    World::new(nodes, SEED, LinkOptions::default(), DiskOptions::default(), &mut ())
}

/// Returns a world in which the receiver's timer came due during a pause, and its message was then delivered by hand.
fn paused_with_a_reset_timer() -> World {
    let mut world = sleepers();
    let (message, ..) = world.in_flight().pop().expect("the sender's message");
    assert!(world.pause(RECEIVER));
    assert!(world.hold_message(message));
    world.advance_to(at_ms(200), &mut ());
    assert!(world.deliver_message(message, &mut ()));
    world
}

#[test]
fn timer_that_is_reset_during_a_pause_fires_only_at_its_new_deadline() {
    let mut world = paused_with_a_reset_timer();

    assert!(world.resume(RECEIVER));

    world.advance_to(at_ms(1_000), &mut ());
    assert_eq!(timers_fired(&world, RECEIVER), 0);
    world.advance_to(at_ms(20_000), &mut ());
    assert_eq!(timers_fired(&world, RECEIVER), 1);
}

#[test]
fn crash_cancels_all_timers() {
    let mut world = paused_with_a_reset_timer();
    assert!(world.resume(RECEIVER));

    assert!(world.crash(RECEIVER, &mut ()));

    assert_eq!(deadlines(&world, RECEIVER), []);
    world.advance_to(at_ms(20_000), &mut ());
    assert_eq!(timers_fired(&world, RECEIVER), 0);
}

#[test]
fn setting_the_wall_clock_does_not_move_a_timer() {
    let mut world = sleepers();
    assert_eq!(deadlines(&world, BYSTANDER), [at_ms(100)]);

    world.set_clock(BYSTANDER, -HOUR_US);

    assert_eq!(deadlines(&world, BYSTANDER), [at_ms(100)]);
}

#[test]
fn faster_clock_makes_a_timer_fire_sooner_regardless_of_the_wall_clock() {
    let mut world = sleepers();
    world.set_clock(BYSTANDER, -HOUR_US);
    world.advance_to(at_ms(60), &mut ());

    world.set_clock_speed(BYSTANDER, 400);

    // At 400%, the remaining 40 ms take 10 ms. One microsecond is added, so that rounding never makes a timer early.
    let deadline = Time::from_us(70_001);
    assert_eq!(deadlines(&world, BYSTANDER), [deadline]);
    world.advance_to(deadline, &mut ());
    assert_eq!(timers_fired(&world, BYSTANDER), 1);
}
