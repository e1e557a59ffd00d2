//! A user's state machine runs on each replication protocol, and its mistakes are found.

use kvs_zoo::Summary;
use kvs_zoo::backend::{Backend, Chain, MultiPaxos, PrimaryBackup, Rabia, Raft, Sharded};
use kvs_zoo::prelude::*;

use crate::queue::{Command, FORGETS, PANICS, Queue, READ_WRITES, RIGHT, USES_A_GLOBAL};
use crate::{assert_contains, fails, passes};

fn check<M: StateMachine>(backend: impl Backend<M>, runs: u32) -> Result<Summary, Error> {
    hunt(&KVSServer::new(backend, Sticky))
        .runs(runs)
        .check(Guarantee::Linearizability)
}

#[test]
fn machine_runs_on_every_protocol() {
    type Right = Queue<RIGHT>;
    passes(check::<Right>(Raft, 15));
    passes(check::<Right>(MultiPaxos, 15));
    passes(check::<Right>(Rabia, 15));
    passes(check::<Right>(PrimaryBackup, 15));
    passes(check::<Right>(Chain, 15));
}

#[test]
fn machine_runs_on_shards_of_every_protocol() {
    type Right = Queue<RIGHT>;
    passes(check::<Right>(Sharded::new(2, Raft), 6));
    passes(check::<Right>(Sharded::new(2, MultiPaxos), 3));
    passes(check::<Right>(Sharded::new(2, Rabia), 3));
    passes(check::<Right>(Sharded::new(2, Chain), 3));
}

#[test]
fn machines_move_with_their_keys_and_survive_snapshots() -> Result<(), Error> {
    let store = KVSServer::<Queue<RIGHT>, _, _>::new(Sharded::new(1, Raft), Leader).option("snapshot-every", 2);
    let mut cluster = Cluster::new(&store, Seed(1))?;
    for (key, item) in ('a'..='l').zip(0..) {
        cluster.client("Alice").call((key, Command::Push(item)))?;
    }

    cluster.join(cluster.node("B1")?)?;
    cluster.settle()?;
    let kept = cluster.contents(cluster.node("A1")?)?.len();
    let moved = cluster.contents(cluster.node("B1")?)?.len();
    assert!(moved > 0, "no key has moved");
    assert_eq!(kept + moved, ('a'..='l').count());

    for server in cluster.servers() {
        cluster.crash(server)?;
        cluster.restart(server)?;
    }
    for (key, item) in ('a'..='l').zip(0..) {
        assert_eq!(cluster.client("Bob").call((key, Command::Pop))?, Some(item));
    }
    cluster.check(Guarantee::Linearizability)
}

#[test]
fn protocol_bugs_are_found_with_the_machine_as_the_model() {
    let store = KVSServer::<Queue<RIGHT>, _, _>::new(Raft, Sticky);
    let check = |store| hunt(&store).check(Guarantee::Linearizability);
    fails(check(store.clone().local_reads()), "not linearizable", 6);
    fails(check(store.option("dedupe", "off")), "not linearizable", 8);
}

#[test]
fn mistakes_of_machines_are_found() {
    fails(
        check::<Queue<PANICS>>(Raft, 10),
        "removal index (is 0) should be < len (is 0)",
        1,
    );
    fails(
        check::<Queue<FORGETS>>(Rabia, 10),
        "the state doesn't survive serialization",
        3,
    );
    fails(check::<Queue<USES_A_GLOBAL>>(MultiPaxos, 10), "not deterministic", 1);
    fails(
        check::<Queue<READ_WRITES>>(Raft, 10),
        "`is_read` is true for a command that changes the state",
        2,
    );
}

#[test]
fn panic_fails_the_call_of_a_cluster() {
    let mut cluster = Cluster::new(&KVSServer::<Queue<PANICS>, _, _>::new(Raft, Leader), Seed(1)).unwrap();

    let error = cluster.client("Alice").call(('a', Command::Pop)).unwrap_err();

    assert_contains(error.failure().unwrap().reason(), "panicked at");
}

/// A machine that takes the operations of the built-in stores, as `KeyValue` does.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Mine<const IGNORES_DELETES: bool>(KeyValue);

impl<const IGNORES_DELETES: bool> StateMachine for Mine<IGNORES_DELETES> {
    type Command = KVSOperation;
    type Response = KVSResponse;

    fn apply_command(&mut self, op: &KVSOperation) -> KVSResponse {
        match op {
            KVSOperation::Delete(_) if IGNORES_DELETES => KVSResponse::DeleteOk,
            _ => self.0.apply_command(op),
        }
    }

    fn random_command(random: &mut Random<'_>) -> KVSOperation {
        KeyValue::random_command(random)
    }

    fn stored_keys(&self) -> Vec<Key> {
        self.0.stored_keys()
    }

    fn stored_value(&self, key: &Key) -> Option<Value> {
        self.0.stored_value(key)
    }
}

#[test]
fn users_correct_key_value_machine_passes() {
    passes(check::<Mine<false>>(Raft, 15));
}

#[test]
fn users_key_value_machine_that_ignores_deletes_fails() {
    fails(check::<Mine<true>>(Raft, 100), "", 4);
}
