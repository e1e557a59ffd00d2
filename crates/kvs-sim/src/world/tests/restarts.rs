//! A node starts afresh after a crash.

use kvs_process::model::Request;
use kvs_process::process::{Context, NodeId, Process, SyncContext};
use kvs_process::store::{DiskOptions, LinkOptions};
use kvs_process::time::{Instant, Span};

use super::{SEED, at_ms, servers};
use crate::world::World;

const STEADY: NodeId = NodeId(0);
const RESTARTED: NodeId = NodeId(1);

/// Notes the time of its start. On its first boot, it asks for a timer that fires when its disk has synced.
#[derive(Clone, Debug)]
struct Syncer {
    booted: Instant,
    completed_syncs: u32,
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
            completed_syncs: 0,
        }
    }

    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _from: NodeId, _message: (), _cx: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, _timer: (), _cx: &mut Context<'_, Self>) {
        self.completed_syncs += 1;
    }
}

/// Returns a world long after one of its two nodes has crashed and restarted in the middle of its sync.
fn after_a_restart_during_a_sync() -> World {
    let disks = DiskOptions {
        sync_latency: Span::from_ms(5),
        ..DiskOptions::default()
    };
    let mut world = World::new(servers::<Syncer>((), 2), SEED, LinkOptions::default(), disks, &mut ());
    world.advance_to(at_ms(1), &mut ());
    assert!(world.crash(RESTARTED, &mut ()));
    assert!(world.restart(RESTARTED, &mut ()));
    world.advance_to(at_ms(100_000), &mut ());
    world
}

fn syncer(world: &World, node: NodeId) -> &Syncer {
    world.node(node).get::<Syncer>().unwrap()
}

#[test]
fn restarted_node_is_not_notified_of_a_sync_from_before_its_crash() {
    let world = after_a_restart_during_a_sync();

    assert_eq!(syncer(&world, STEADY).completed_syncs, 1);
    assert_eq!(syncer(&world, RESTARTED).completed_syncs, 0);
}

#[test]
fn restart_resets_the_monotonic_clock() {
    let world = after_a_restart_during_a_sync();

    assert_eq!(syncer(&world, RESTARTED).booted, Instant::START);
}
