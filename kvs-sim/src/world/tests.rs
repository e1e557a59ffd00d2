//! Tests of disks, timers, crashes and FIFO links, with minimal processes in place of real stores.

use kvs_process::message::Fill;
use kvs_process::model::Request;
use kvs_process::process::{Context, Process, Server, SyncContext};
use kvs_process::time::Instant;
use kvs_process::time::Span;

use super::*;

/// Creates this many servers that run `P`.
pub(super) fn servers<P: Process<Message: kvs_process::data::Data> + Clone>(
    options: P::Options,
    count: u32,
) -> Vec<Node> {
    let server = Server::new::<P, _>(Arc::new(options), (0..count).map(NodeId).collect());
    vec![server.into(); count as usize]
}

/// Sets a timer at the start, and a longer one after each message.
#[derive(Clone, Debug, Default)]
struct Sleeper {
    fired: u32,
}

impl Process for Sleeper {
    type Message = ();
    type Timer = u8;
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        if cx.me() == NodeId(0) {
            cx.send(NodeId(1), ());
        } else {
            cx.set_timer(1, Span::from_ms(100));
        }
        Self::default()
    }

    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _from: NodeId, _message: (), cx: &mut Context<'_, Self>) {
        cx.set_timer(1, Span::from_secs(10));
    }

    fn on_timer(&mut self, _timer: u8, _cx: &mut Context<'_, Self>) {
        self.fired += 1;
    }
}

fn timers_fired(world: &World, node: NodeId) -> u32 {
    world.node(node).get::<Sleeper>().map_or(0, |sleeper| sleeper.fired)
}

/// Writes three files and syncs only the second. Sends one message before that sync and one after it.
#[derive(Clone, Debug, Default)]
struct Writer;

impl Process for Writer {
    type Message = String;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        if cx.me() == NodeId(0) && cx.incarnation() == 0 {
            cx.disk().append("forgotten", b"it was never synced");
            cx.when_synced().send(NodeId(1), "forgotten".into());
            cx.disk().append("synced", b"it was");
            cx.disk().sync("synced");
            cx.disk().append("later", b"nor was this");
            cx.when_synced().send(NodeId(1), "synced".into());
        }
        Self
    }

    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _from: NodeId, _message: String, _cx: &mut Context<'_, Self>) {}
}

#[test]
fn messages_wait_only_for_synced_writes() {
    let disks = DiskOptions {
        sync_latency: Span::from_ms(5),
        write_back: Span::from_secs(1),
        ..DiskOptions::default()
    };
    let mut world = World::new(servers::<Writer>((), 2), 1, LinkOptions::default(), disks, &mut ());
    let waiting = |world: &World| {
        let envelopes = world.in_flight();
        let parked = envelopes
            .iter()
            .filter(|(_, status, _)| *status == MessageStatus::Parked);
        parked
            .map(|(_, _, envelope)| envelope.message.get::<String>().unwrap().clone())
            .collect::<Vec<_>>()
    };
    assert_eq!(waiting(&world), ["synced"]);
    world.advance_to(Time::from_us(5_000), &mut ());
    assert_eq!(waiting(&world), [""; 0]);
    assert!(world.crash(NodeId(0), &mut ()));
    let disk = world.disk(NodeId(0));
    assert_eq!(disk.read("synced"), Some(&b"it was"[..]));
    assert_eq!(disk.read("later"), None);
}

/// A world in which node 1 is paused while its timer fires, and then gets a message injected by hand.
fn paused_with_a_reset_timer() -> World {
    let mut world = World::new(
        servers::<Sleeper>((), 2),
        1,
        LinkOptions::default(),
        DiskOptions::default(),
        &mut (),
    );
    let (id, ..) = world.in_flight()[0];
    assert!(world.pause(NodeId(1)));
    assert!(world.hold_message(id));
    world.advance_to(Time::from_us(200_000), &mut ());
    assert!(world.deliver_message(id, &mut ()));
    world
}

#[test]
fn timer_reset_during_a_pause_fires_once() {
    let mut world = paused_with_a_reset_timer();
    assert!(world.resume(NodeId(1)));
    world.advance_to(Time::from_us(1_000_000), &mut ());
    assert_eq!(timers_fired(&world, NodeId(1)), 0);
    world.advance_to(Time::from_us(20_000_000), &mut ());
    assert_eq!(timers_fired(&world, NodeId(1)), 1);
}

#[test]
fn crash_cancels_all_timers() {
    let mut world = paused_with_a_reset_timer();
    assert!(world.resume(NodeId(1)));
    assert!(world.crash(NodeId(1), &mut ()));
    assert!(world.timers(NodeId(1)).is_empty());
    world.advance_to(Time::from_us(20_000_000), &mut ());
    assert_eq!(timers_fired(&world, NodeId(1)), 0);
}

#[test]
fn timers_depend_on_clock_speed_and_not_on_the_wall_clock() {
    let mut world = World::new(
        servers::<Sleeper>((), 3),
        1,
        LinkOptions::default(),
        DiskOptions::default(),
        &mut (),
    );
    let due = |world: &World| world.timers(NodeId(2))[0].1;
    assert_eq!(due(&world), Time::from_us(100_000));
    world.set_clock(NodeId(2), -3_600_000_000);
    assert_eq!(due(&world), Time::from_us(100_000));
    world.advance_to(Time::from_us(60_000), &mut ());
    world.set_clock_speed(NodeId(2), 400);
    assert_eq!(due(&world), Time::from_us(70_001));
    world.advance_to(Time::from_us(70_001), &mut ());
    assert_eq!(timers_fired(&world, NodeId(2)), 1);
}

/// Notes the time of its start, and counts its timers. On its first boot, it waits for a sync.
#[derive(Clone, Debug)]
struct Syncer {
    booted: Instant,
    fired: u32,
}

impl Process for Syncer {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        cx.disk().append("log", b"a record");
        if cx.incarnation() == 0 {
            cx.sync_then(());
        }
        Self {
            booted: cx.now(),
            fired: 0,
        }
    }

    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _from: NodeId, _message: (), _cx: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, _timer: (), _cx: &mut Context<'_, Self>) {
        self.fired += 1;
    }
}

#[test]
fn a_crash_ends_the_wait_for_a_sync_and_resets_the_monotonic_clock() {
    let disks = DiskOptions {
        sync_latency: Span::from_ms(5),
        ..DiskOptions::default()
    };
    let mut world = World::new(servers::<Syncer>((), 2), 1, LinkOptions::default(), disks, &mut ());
    world.advance_to(Time::from_us(1_000), &mut ());
    assert!(world.crash(NodeId(1), &mut ()));
    assert!(world.restart(NodeId(1), &mut ()));
    world.advance_to(Time::from_us(100_000_000), &mut ());
    let steady = world.node(NodeId(0)).get::<Syncer>().unwrap();
    let restarted = world.node(NodeId(1)).get::<Syncer>().unwrap();
    assert_eq!(steady.fired, 1);
    assert_eq!(restarted.fired, 0);
    assert_eq!(restarted.booted, Instant::START);
}

#[test]
fn options_for_all_links_replace_those_of_a_single_one() {
    let usual = LinkOptions::default();
    let slow = LinkOptions {
        latency_max: Span::from_secs(1),
        ..usual
    };
    let mut world = World::new(servers::<Sleeper>((), 2), 1, usual, DiskOptions::default(), &mut ());
    world.set_link(NodeId(0), NodeId(1), slow);
    assert_eq!(world.link_options(NodeId(0), NodeId(1)), &slow);
    assert_eq!(world.link_options(NodeId(1), NodeId(0)), &usual);
    world.set_links(usual);
    assert_eq!(world.link_options(NodeId(0), NodeId(1)), &usual);
}

/// Node 0 sends each number that it is given to node 1, which notes them.
#[derive(Clone, Debug, Default)]
struct Relay(Vec<u32>);

impl Process for Relay {
    type Message = u32;
    type Timer = ();
    type Options = ();

    fn boot(_cx: &mut Context<'_, Self>) -> Self {
        Self::default()
    }

    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _from: NodeId, message: u32, _cx: &mut Context<'_, Self>) {
        self.0.push(message);
    }

    fn on_common_message(&mut self, _from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        if let Message::Fill(fill) = message {
            cx.send(NodeId(1), fill.keys);
        }
    }
}

/// Returns the message that makes a [`Relay`] send `number`.
fn relay_request(number: u32) -> Message {
    Message::Fill(Fill {
        keys: number,
        clients: 1,
        index: 0,
    })
}

#[test]
fn work_from_before_a_crash_does_not_shorten_later_work() {
    let sender = NodeId(0);
    let receiver = NodeId(1);
    let links = LinkOptions {
        latency_min: Span::ZERO,
        latency_max: Span::ZERO,
        ..LinkOptions::default()
    };
    let mut world = World::new(servers::<Relay>((), 2), 1, links, DiskOptions::default(), &mut ());
    let noted_at = |world: &mut World, ms: u64| {
        world.advance_to(Time::from_us(ms * 1_000), &mut ());
        world.node(receiver).get::<Relay>().unwrap().0.clone()
    };
    world.set_delay(receiver, Span::from_ms(100));
    world.send_from_outside(sender, relay_request(1), &mut ());
    assert!(noted_at(&mut world, 60).is_empty());
    assert!(world.crash(receiver, &mut ()));
    assert!(world.restart(receiver, &mut ()));
    world.send_from_outside(sender, relay_request(2), &mut ());
    assert!(noted_at(&mut world, 159).is_empty());
    assert_eq!(noted_at(&mut world, 160), [2]);
}

#[test]
fn fifo_link_keeps_the_order_whatever_is_done_to_it() {
    use kvs_process::random::Choose;

    let sender = NodeId(0);
    let receiver = NodeId(1);
    let links = LinkOptions {
        fifo: true,
        ..LinkOptions::default()
    };
    for seed in 0..300 {
        let mut world = World::new(servers::<Relay>((), 2), seed, links, DiskOptions::default(), &mut ());
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        let noted = |world: &World| world.node(receiver).get::<Relay>().unwrap().0.clone();
        let is_sorted = |world: &World| noted(world).is_sorted();
        for number in 0..100 {
            world.send_from_outside(sender, relay_request(number), &mut ());
            let ids: Vec<_> = world.in_flight().iter().map(|(id, ..)| *id).collect();
            let id = ids.get(random.choose(8) as usize).copied().unwrap_or(Sequence(0));
            let span = Span::from_ms(random.choose(80).into());
            match random.choose(14) {
                0 => _ = world.hold_message(id),
                1 | 2 => _ = world.release_message(id, &mut ()),
                3 => _ = world.deliver_message(id, &mut ()),
                4 => _ = world.duplicate_message(id, &mut ()),
                5 => _ = world.drop_message(id, &mut ()),
                6 => _ = world.pause(receiver),
                7 => _ = world.resume(receiver),
                8 => world.set_links(LinkOptions {
                    latency_min: span,
                    latency_max: span,
                    ..links
                }),
                9 => world.set_delay(receiver, span),
                10 => {
                    let node = NodeId(random.choose(2));
                    assert!(world.crash(node, &mut ()));
                    assert!(world.restart(node, &mut ()));
                }
                _ => world.advance_to(world.now() + span, &mut ()),
            }
            assert!(is_sorted(&world), "seed {seed}: {:?}", noted(&world));
        }

        // Once the receiver runs and all messages are released, a new message must get through.
        world.resume(receiver);
        world.send_from_outside(sender, relay_request(100), &mut ());
        for id in world.in_flight().iter().map(|(id, ..)| *id).collect::<Vec<_>>() {
            world.release_message(id, &mut ());
        }
        world.advance_to(world.now() + Span::from_secs(60), &mut ());
        assert!(is_sorted(&world) && noted(&world).last() == Some(&100), "seed {seed}");
    }
}
