//! What a sync of a file covers: the writes that it makes durable, and the messages that wait for it.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::Request;
use kvs_process::process::{Context, NodeId, Process, SyncContext};
use kvs_process::store::{DiskOptions, LinkOptions};
use kvs_process::time::Span;

use super::{SEED, at_ms, servers};
use crate::world::{MessageStatus, World};

const WRITER: NodeId = NodeId(0);
const RECEIVER: NodeId = NodeId(1);
const SYNC_MS: u64 = 5;

/// Writes three files and syncs only the second. Sends one message before that sync and one after it.
#[derive(Clone, Debug, Default)]
struct Writer;

impl Process for Writer {
    type Message = String;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        if cx.me() == WRITER && cx.incarnation() == 0 {
            cx.disk().append("earlier", b"first");
            cx.when_synced().send(RECEIVER, "before the sync".into());
            cx.disk().append("synced", b"second");
            cx.disk().sync("synced");
            cx.disk().append("later", b"third");
            cx.when_synced().send(RECEIVER, "after the sync".into());
        }
        Self
    }

    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _from: NodeId, _message: String, _cx: &mut Context<'_, Self>) {}
}

fn world_with_a_pending_sync() -> World {
    let disks = DiskOptions {
        sync_latency: Span::from_ms(SYNC_MS),
        write_back: Span::from_secs(1),
        ..DiskOptions::default()
    };
    World::new(servers::<Writer>((), 2), SEED, LinkOptions::default(), disks, &mut ())
}

/// Returns the messages that wait for their sender's disk.
fn waiting_messages(world: &World) -> Vec<String> {
    world
        .in_flight()
        .into_iter()
        .filter(|(_, status, _)| *status == MessageStatus::Parked)
        .map(|(_, _, envelope)| envelope.message.get::<String>().unwrap().clone())
        .collect()
}

#[test]
fn message_waits_only_if_a_sync_was_requested_before_it() {
    let world = world_with_a_pending_sync();

    assert_eq!(waiting_messages(&world), ["after the sync"]);
}

#[test]
fn message_leaves_as_soon_as_the_sync_completes() {
    let mut world = world_with_a_pending_sync();

    world.advance_to(at_ms(SYNC_MS), &mut ());

    assert_eq!(waiting_messages(&world), Vec::<String>::new());
}

#[test]
fn crash_keeps_the_synced_write_but_not_a_later_one() {
    let mut world = world_with_a_pending_sync();
    world.advance_to(at_ms(SYNC_MS), &mut ());

    assert!(world.crash(WRITER, &mut ()));

    let disk = world.disk(WRITER);
    assert_eq!(disk.read("synced"), Some(&b"second"[..]));
    assert_eq!(disk.read("later"), None);
}
