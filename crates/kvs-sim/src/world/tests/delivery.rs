//! What determines when a message reaches its receiver.

use alloc::vec::Vec;

use kvs_process::message::{Fill, Message};
use kvs_process::model::Request;
use kvs_process::process::{Context, NodeId, Process};
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::store::invariant::Sequence;
use kvs_process::store::{DiskOptions, LinkOptions};
use kvs_process::time::Span;

use super::{SEED, at_ms, servers};
use crate::world::World;

const SENDER: NodeId = NodeId(0);
const RECEIVER: NodeId = NodeId(1);

/// Sends each number that it gets from outside to [`RECEIVER`], which records them.
#[derive(Clone, Debug, Default)]
struct Relay {
    received: Vec<u32>,
}

impl Process for Relay {
    type Message = u32;
    type Timer = ();
    type Options = ();

    fn boot(_cx: &mut Context<'_, Self>) -> Self {
        Self::default()
    }

    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _from: NodeId, message: u32, _cx: &mut Context<'_, Self>) {
        self.received.push(message);
    }

    fn on_common_message(&mut self, _from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        if let Message::Fill(fill) = message {
            cx.send(RECEIVER, fill.keys);
        }
    }
}

fn two_relays(seed: u64, links: LinkOptions) -> World {
    World::new(servers::<Relay>((), 2), seed, links, DiskOptions::default(), &mut ())
}

/// Makes the sender send `number`. `Fill` merely serves as a message from outside that carries a number.
fn send(world: &mut World, number: u32) {
    let fill = Fill {
        keys: number,
        clients: 1,
        index: 0,
    };
    world.send_from_outside(SENDER, Message::Fill(fill), &mut ());
}

fn received(world: &World) -> &[u32] {
    &world.node(RECEIVER).get::<Relay>().unwrap().received
}

fn messages_in_flight(world: &World) -> Vec<Sequence> {
    world.in_flight().iter().map(|(id, ..)| *id).collect()
}

fn crash_and_restart(world: &mut World, node: NodeId) {
    assert!(world.crash(node, &mut ()));
    assert!(world.restart(node, &mut ()));
}

fn slow_link() -> LinkOptions {
    LinkOptions {
        latency_max: Span::from_secs(1),
        ..LinkOptions::default()
    }
}

fn fifo_link() -> LinkOptions {
    LinkOptions {
        fifo: true,
        ..LinkOptions::default()
    }
}

fn with_latency(link: LinkOptions, latency: Span) -> LinkOptions {
    LinkOptions {
        latency_min: latency,
        latency_max: latency,
        ..link
    }
}

#[test]
fn latency_of_a_single_link_applies_in_one_direction() {
    let mut world = two_relays(SEED, LinkOptions::default());

    world.set_link(SENDER, RECEIVER, slow_link());

    assert_eq!(world.link_options(SENDER, RECEIVER), &slow_link());
    assert_eq!(world.link_options(RECEIVER, SENDER), &LinkOptions::default());
}

#[test]
fn latency_for_all_links_replaces_that_of_a_single_one() {
    let mut world = two_relays(SEED, LinkOptions::default());
    world.set_link(SENDER, RECEIVER, slow_link());

    world.set_links(LinkOptions::default());

    assert_eq!(world.link_options(SENDER, RECEIVER), &LinkOptions::default());
}

#[test]
fn slow_receiver_takes_its_full_delay_after_a_crash_in_the_middle_of_a_message() {
    let mut world = two_relays(SEED, with_latency(LinkOptions::default(), Span::ZERO));
    world.set_delay(RECEIVER, Span::from_ms(100));
    send(&mut world, 1);
    world.advance_to(at_ms(60), &mut ());
    assert_eq!(received(&world).first(), None);

    crash_and_restart(&mut world, RECEIVER);
    send(&mut world, 2);

    world.advance_to(at_ms(159), &mut ());
    assert_eq!(received(&world).first(), None);
    world.advance_to(at_ms(160), &mut ());
    assert_eq!(received(&world), [2]);
}

/// Applies a random fault to one of the oldest messages, to the link or to a node, or lets some time pass. A fault that
/// isn't possible has no effect.
fn disturb(world: &mut World, random: &mut Stream) {
    const OLDEST_MESSAGES: u32 = 8;
    const SPAN_LIMIT_MS: u32 = 80;

    let index = random.choose(OLDEST_MESSAGES) as usize;
    let id = messages_in_flight(world).get(index).copied().unwrap_or(Sequence(0));
    let span = Span::from_ms(random.choose(SPAN_LIMIT_MS).into());
    match random.choose(14) {
        0 => _ = world.hold_message(id),
        1 | 2 => _ = world.release_message(id, &mut ()),
        3 => _ = world.deliver_message(id, &mut ()),
        4 => _ = world.duplicate_message(id, &mut ()),
        5 => _ = world.drop_message(id, &mut ()),
        6 => _ = world.pause(RECEIVER),
        7 => _ = world.resume(RECEIVER),
        8 => world.set_links(with_latency(fifo_link(), span)),
        9 => world.set_delay(RECEIVER, span),
        10 => crash_and_restart(world, NodeId(random.choose(2))),
        _ => world.advance_to(world.now() + span, &mut ()),
    }
}

fn release_all_messages(world: &mut World) {
    for id in messages_in_flight(world) {
        world.release_message(id, &mut ());
    }
}

#[test]
fn fifo_link_keeps_delivering_in_order_under_random_faults() {
    const LAST: u32 = 100;

    for seed in 0..300 {
        let mut world = two_relays(seed, fifo_link());
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        for number in 0..LAST {
            send(&mut world, number);
            disturb(&mut world, &mut random);

            assert!(received(&world).is_sorted(), "seed {seed}: {:?}", received(&world));
        }

        // A link that is stuck would also keep the order, so one more message must get through after the faults.
        world.resume(RECEIVER);
        send(&mut world, LAST);
        release_all_messages(&mut world);
        world.advance_to(world.now() + Span::from_secs(60), &mut ());

        assert!(received(&world).is_sorted(), "seed {seed}: {:?}", received(&world));
        assert_eq!(received(&world).last(), Some(&LAST), "seed {seed}");
    }
}
