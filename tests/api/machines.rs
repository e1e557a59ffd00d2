//! State machines.

use std::sync::atomic::{AtomicU32, Ordering};

use kvs_zoo::Summary;
use kvs_zoo::backend::{Backend, Chain, MultiPaxos, PrimaryBackup, Rabia, Raft, Sharded};
use kvs_zoo::prelude::*;

use crate::{fails, passes};

const RIGHT: u8 = 0;
const PANICS: u8 = 1;
const FORGETS: u8 = 2;
const USES_A_GLOBAL: u8 = 3;
const READ_WRITES: u8 = 4;
/// No bug: a single queue.
pub(crate) const ONE: u8 = 5;

/// A queue for each key.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Queue<const BUG: u8> {
    items: Vec<u32>,
    #[serde(skip)]
    cache: u32,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Command {
    Push(u32),
    Pop,
    Peek,
}

impl<const BUG: u8> StateMachine for Queue<BUG> {
    type Command = (char, Command);
    type Response = Option<u32>;

    fn apply_command(&mut self, (_, command): &(char, Command)) -> Option<u32> {
        static GLOBAL: AtomicU32 = AtomicU32::new(0);
        self.cache = u32::from(BUG == FORGETS && self.items.len() > 1);
        match command {
            Command::Push(_) if BUG == USES_A_GLOBAL => return Some(GLOBAL.fetch_add(1, Ordering::Relaxed)),
            Command::Push(item) => self.items.push(*item),
            Command::Pop if BUG == PANICS || !self.items.is_empty() => return Some(self.items.remove(0)),
            Command::Peek if BUG == READ_WRITES => return self.items.pop(),
            Command::Pop | Command::Peek => {}
        }
        self.items.first().copied()
    }

    fn random_command(random: &mut Random<'_>) -> (char, Command) {
        let push = Command::Push(random.unique());
        (
            random.pick(&['a', 'b']),
            random.pick(&[push.clone(), push, Command::Pop, Command::Peek]),
        )
    }

    fn is_read((_, command): &(char, Command)) -> bool {
        *command == Command::Peek
    }

    fn key((key, _): &(char, Command)) -> String {
        if BUG == ONE { String::new() } else { key.to_string() }
    }
}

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
    assert!(moved > 0 && kept + moved == 12, "{kept} and {moved}");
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
#[ignore = "slow: the second tier runs it"]
fn machine_is_its_own_model() {
    let store = KVSServer::<Queue<RIGHT>, _, _>::new(Raft, Sticky);
    let check = |store| hunt(&store).check(Guarantee::Linearizability);
    fails(check(store.clone().local_reads()), "not linearizable", 6);
    fails(check(store.option("dedupe", "off")), "not linearizable", 8);
}

#[test]
#[ignore = "slow: the second tier runs it"]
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
    assert!(
        error
            .failure()
            .is_some_and(|failure| failure.reason().contains("panicked at")),
        "{error}"
    );
}

/// A machine that takes the operations of the built-in stores, as `KeyValue` does.
#[test]
fn users_key_value_machine_is_judged_like_the_built_in_one() {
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
    passes(check::<Mine<false>>(Raft, 15));
    fails(check::<Mine<true>>(Raft, 100), "", 4);
}
