//! Fixed runs. `fingerprints.txt` has the hashes of their traces, which native and browser builds must both produce.

use std::sync::Arc;

use kvs_core::catalog;
use kvs_process::message::{Call, Traffic};
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::{Span, Time};
use kvs_sim::schedule::Schedule;
use kvs_sim::world::Moment;
use kvs_sim::{Fate, Input, Links, Pattern, Recording, Replay, TraceHash};

/// The end of each run.
pub(crate) const END: Time = Time::from_us(8_000_000);

/// A store with its options, and a seed.
const RUNS: [(&str, u64); 17] = [
    ("local journal=on loss=10% crash-fate=torn", 7),
    ("replicated replicas=5 duplication=5% direct-mail=on", 42),
    ("replicated values=lww cooling=coin contacts=blind", u64::MAX),
    ("sharded routing=sticky loss=5% misrouted=forwarded virtual-nodes=8", 11),
    ("sharded-causal duplication=5%", 12),
    ("sharded-replicated values=mv-register loss=5% duplication=5%", 13),
    ("primary-backup loss=5% duplication=5%", 14),
    ("abd loss=5% duplication=5%", 15),
    ("raft loss=5% duplication=5%", 17),
    ("sharded-raft loss=5% duplication=5%", 18),
    ("paxos loss=5% duplication=5%", 19),
    ("rabia loss=5% duplication=5%", 20),
    ("versioned loss=5% duplication=5%", 21),
    ("transactions loss=5% duplication=5%", 22),
    // Links before version 3 replay with these options.
    ("replicated routing=sticky replicas=5 duplication=5% direct-mail=on", 42),
    ("sharded-causal routing=sticky duplication=5%", 12),
    ("abd routing=sticky loss=5% duplication=5%", 15),
];

/// A run, named after its store and options.
pub(crate) struct Fixed {
    pub(crate) name: &'static str,
    pub(crate) recording: Recording,
}

/// Returns the fixed runs. Each store has at least one.
pub(crate) fn all() -> Vec<Fixed> {
    let runs = RUNS.map(|(name, seed)| Fixed {
        name,
        recording: recording(name, seed),
    });
    for store in catalog::built_in().stores() {
        assert!(
            runs.iter().any(|run| run.recording.config.name() == store.name),
            "{} has no run",
            store.name
        );
    }
    runs.into()
}

/// Returns the text that `fingerprints.txt` must have.
pub(crate) fn fingerprints() -> String {
    let lines: Vec<_> = all()
        .iter()
        .map(|run| format!("{:016x} {}\n", hash(&run.recording), run.name))
        .collect();
    lines.concat()
}

/// Computes the hash of a run's trace.
pub(crate) fn hash(recording: &Recording) -> u64 {
    let mut hash = TraceHash::default();
    let mut replay = Replay::new(recording, &mut hash);
    replay.advance_to(END, recording, &mut hash);
    hash.digest()
}

fn recording(store: &str, seed: u64) -> Recording {
    let config = Schedule::parse(&format!("zoo {store}"), &catalog::built_in())
        .expect("a store")
        .config;
    let servers = config.servers;
    let (first, last, client) = (NodeId(0), NodeId(servers - 1), NodeId(servers));
    let key = Key::new("🦓").expect("short");
    let put = KVSOperation::Put(
        key.clone(),
        Value::new("a long value, to be written twice").expect("short"),
    );
    let call = |op: KVSOperation, to| Input::Call {
        client,
        call: Arc::new(Call { op, to }),
    };
    let views = views(&config);
    let mut recording = Recording::new(config, seed);
    let traffic = Traffic {
        every: Span::from_ms(80),
        keys: 3,
        reads_percent: 40,
    };
    let inputs = [
        (0, call(put, Some(last))),
        (100, Input::Traffic(Some(traffic))),
        (
            700,
            Input::Cut(Links::OneWay {
                from: vec![first],
                to: vec![last, client],
            }),
        ),
        (
            900,
            Input::Message {
                id: Sequence(40),
                fate: Fate::Hold,
            },
        ),
        (1_500, Input::Crash(last)),
        (
            1_900,
            Input::Hold(Pattern {
                kind: Some("Response".into()),
                from: None,
                to: None,
            }),
        ),
        (2_400, Input::Restart(last)),
        (
            2_600,
            Input::Release(Pattern {
                kind: Some("Response".into()),
                from: None,
                to: None,
            }),
        ),
        (
            3_000,
            Input::Clock {
                node: first,
                offset_us: -400_000,
            },
        ),
        (3_300, Input::Pause(first)),
        (3_900, Input::Resume(first)),
        (4_500, Input::HealAll),
        (5_000, Input::Traffic(None)),
        (5_001, call(KVSOperation::Delete(key.clone()), None)),
        (5_500, call(KVSOperation::Get(key), Some(last))),
    ];
    let mut inputs = inputs.to_vec();
    inputs.extend([800, 2_700].into_iter().zip(views));
    inputs.sort_by_key(|(ms, _)| *ms);
    for (ms, input) in inputs {
        recording.record(
            Moment {
                time: Time::from_us(ms * 1_000),
                events: 0,
            },
            input,
        );
    }
    recording
}

/// In sharded stores: the last server joins, then the first one leaves.
fn views(config: &ClusterConfig) -> Vec<Input> {
    let (first, last) = (NodeId(0), NodeId(config.servers - 1));
    let Some(home) = config.home_shard(last) else {
        return Vec::new();
    };
    let joined = config.initial_shard_map().view().with(&home, last);
    let left = joined.without(first);
    [joined, left].map(|view| Input::View { view, to: Vec::new() }).into()
}
