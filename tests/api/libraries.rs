//! Code that was not written for the simulator: without `Clone` and serde, with a storage of its own, or with
//! randomness of its own.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};

use kvs_process::store::ClusterConfig;
use kvs_sim::{Input, Recording, Runner};
use kvs_zoo::disk::{SharedDisk, SyncContext};
use kvs_zoo::prelude::*;

use crate::{assert_starts_with, fails, passes};

const RIGHT: u8 = 0;
const NO_SYNC: u8 = 1;
const OWN_RANDOMNESS: u8 = 2;

/// The first server executes all commands. It owns its storage, and isn't `Clone`.
#[derive(Debug)]
struct Library<const BUG: u8> {
    data: KeyValue,
    storage: SharedDisk,
    seen: BTreeSet<RequestId>,
    draws: Vec<u32>,
}

#[derive(Clone, Debug)]
struct Forward(Request);

impl<const BUG: u8> Process for Library<BUG> {
    type Message = Forward;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        static CALLS: AtomicU64 = AtomicU64::new(0);
        if BUG == OWN_RANDOMNESS {
            cx.set_timer((), Duration::from_millis(1 + CALLS.fetch_add(1, Ordering::Relaxed)));
        }
        let storage = cx.shared_disk();
        let (data, seen) = storage.load().unwrap().unwrap_or_default();
        Self {
            data,
            storage,
            seen,
            draws: Vec::new(),
        }
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        self.draws.push(cx.random_below(1_000));
        if cx.me() != NodeId(0) {
            cx.send(NodeId(0), Forward(request));
        } else if self.seen.insert(request.id) {
            let response = self.data.apply_command(&request.op);
            self.storage.save(&(&self.data, &self.seen)).unwrap();
            cx.durably_if(BUG != NO_SYNC).reply(request.id, response);
        }
    }

    fn on_message(&mut self, _from: NodeId, Forward(request): Forward, cx: &mut Context<'_, Self>) {
        self.on_request(request, cx);
    }
}

fn library<const BUG: u8>() -> Servers<Library<BUG>> {
    Servers::minimal(3)
}

#[test]
fn a_process_needs_neither_clone_nor_serde_and_can_keep_its_disk() {
    passes(hunt(&library::<RIGHT>()).runs(60).check(Guarantee::Linearizability));
    let reordered = library::<RIGHT>().option("crash-fate", "reordered");
    passes(hunt(&reordered).runs(60).check(Guarantee::Linearizability));
    fails(
        hunt(&library::<NO_SYNC>()).check(Guarantee::Linearizability),
        "not linearizable",
        4,
    );
}

/// Writes when a request arrives, and replies in a later step. A get returns whether the file exists.
#[derive(Debug)]
struct Files<const SYNCS: bool>(SharedDisk);

impl<const SYNCS: bool> Process for Files<SYNCS> {
    type Message = ();
    type Timer = RequestId;
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        Self(cx.shared_disk())
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        if op.is_write() {
            self.0.with(|disk| disk.append("file", b"1"));
            cx.set_timer(id, Duration::from_millis(1));
        } else {
            let value = self.0.with(|disk| disk.read("file").map(|_| Value::abridged("1")));
            cx.reply(id, KVSResponse::found(value));
        }
    }

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, id: RequestId, cx: &mut Context<'_, Self>) {
        if SYNCS {
            self.0.with(|disk| disk.sync("file"));
        }
        cx.when_synced().reply(id, KVSResponse::PutOk);
    }
}

#[test]
fn a_sync_through_a_shared_disk_covers_the_writes_of_earlier_steps() {
    fn survives<const SYNCS: bool>() -> bool {
        let store = Servers::<Files<SYNCS>>::minimal(1);
        let mut cluster = Cluster::new(&store, Seed(1)).unwrap();
        cluster.client("Alice").put("x", "1").unwrap();
        cluster.crash(NodeId(0)).unwrap();
        cluster.restart(NodeId(0)).unwrap();
        cluster.client("Alice").get("x").unwrap().is_some()
    }

    assert!(survives::<true>());
    assert!(!survives::<false>());
}

fn put(run: &mut Runner, client: NodeId, value: &str) {
    let op = KVSOperation::Put(Key::abridged("x"), Value::abridged(value));
    run.call(client, op, Span::from_secs(2), &mut ()).unwrap();
}

/// Returns the memory and the disk of the first server.
fn state(run: &Runner) -> String {
    format!("{:?} {:?}", run.world().node(NodeId(0)), run.world().disk(NodeId(0)))
}

#[test]
fn a_copy_of_a_world_repeats_the_steps_of_such_a_process() {
    let store = ClusterConfig::try_from(library::<RIGHT>()).unwrap();
    let client = store.client_ids().next().unwrap();
    let mut run = Runner::new(Recording::new(store, 1), &mut ());
    put(&mut run, client, "1");
    run.act(Input::Crash(NodeId(0)), &mut ()).unwrap();
    run.act(Input::Restart(NodeId(0)), &mut ()).unwrap();
    put(&mut run, client, "2");

    let mut earlier = run.clone();
    let before = state(&run);
    put(&mut run, client, "3");
    assert_eq!(state(&earlier), before);

    put(&mut earlier, client, "3");
    assert_eq!(state(&earlier), state(&run));
}

#[test]
fn a_process_that_is_not_deterministic_gets_one_sentence() {
    let error = hunt(&library::<OWN_RANDOMNESS>())
        .check(Guarantee::Linearizability)
        .unwrap_err()
        .to_string();

    assert_starts_with(&error, "your code isn't deterministic (S1 times out");
    assert!(!error.contains('\n'), "{error}");
}

#[test]
fn a_cluster_notices_that_a_process_is_not_deterministic() {
    let mut cluster = Cluster::new(&library::<OWN_RANDOMNESS>(), Seed(1)).unwrap();
    cluster.run_for(Duration::from_secs(60)).unwrap();

    let error = cluster.check(Guarantee::Linearizability).unwrap_err().to_string();

    assert!(error.starts_with("your code isn't deterministic"), "{error}");
}

#[test]
fn a_cluster_holds_drops_and_repeats_messages() {
    let mut cluster = Cluster::new(&library::<RIGHT>(), Seed(1)).unwrap();
    assert!(cluster.messages().drop().is_err(), "there is no message yet");
    assert_eq!(cluster.leader(), None);

    cluster.messages().to(NodeId(0)).kind("Forward").hold().unwrap();
    for value in ["1", "2"] {
        assert_eq!(
            cluster.client("Alice").at(NodeId(1)).put("x", value),
            Err(Error::Unknown)
        );
    }

    cluster.messages().from(NodeId(1)).drop().unwrap();
    cluster.messages().from(NodeId(1)).repeat().unwrap();
    assert_eq!(cluster.messages().list().unwrap().len(), 2);
    assert_eq!(cluster.client("Bob").at(NodeId(0)).get("x"), Ok(None));

    cluster.messages().from(NodeId(1)).deliver().unwrap();
    assert_eq!(cluster.client("Bob").at(NodeId(0)).get("x"), Ok(Some("2".into())));
}
