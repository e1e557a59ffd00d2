//! A server that boots from a disk with the snapshot of another type of state machine.

use std::sync::Arc;

use kvs_core::consensus::FOREIGN_SNAPSHOT;
use kvs_core::storage::smr::KVStoreConfig;
use kvs_process::disk::Disk;
use kvs_process::model::{KeyValue, OperationKind};
use kvs_process::process::{ClockReadings, Effect, Event, Host, NodeId};
use kvs_process::random::{Stream, StreamPurpose};
use kvs_process::store::{ClusterConfig, Role};
use kvs_sim::Runner;

use crate::helpers::run;

/// Boots a server from `disk`. Returns its effects, without the notes on applied rules.
fn boot(config: &ClusterConfig, me: NodeId, disk: &mut Arc<Disk>) -> Vec<Effect> {
    let mut effects = Vec::new();
    let host = Host {
        me,
        incarnation: 1,
        clocks: ClockReadings::default(),
        effects: &mut effects,
        disk,
        choices: &mut Stream::new(1, StreamPurpose::Workload),
    };
    config.build()[me.index()].step(Event::Boot, host);
    effects.retain(|effect| !matches!(effect, Effect::RuleApplied(_)));
    effects
}

/// Makes enough writes, over enough time, for each store to put a snapshot on its disks.
fn run_until_a_snapshot(store: &str) -> Runner {
    let puts = "C1: put x=1 expect ok\nrun 1s\n".repeat(8);
    let outcome = run(&format!("zoo {store}\n{puts}"));
    Runner::until(outcome.recording, outcome.end)
}

fn with_another_state_machine(config: ClusterConfig) -> ClusterConfig {
    if config.supports(OperationKind::Command) {
        config.with_values(KeyValue::default())
    } else {
        config.with_values(KVStoreConfig::default())
    }
}

fn first_server_with_data(config: &ClusterConfig) -> NodeId {
    config
        .server_ids()
        .find(|server| matches!(config.role(*server), Role::Server | Role::Replica))
        .expect("a server with data")
}

#[test]
fn server_halts_without_changing_a_disk_that_has_a_foreign_snapshot() {
    for store in [
        "raft snapshot-every=4",
        "paxos checkpoint-frequency=2",
        "rabia",
        "primary-backup journal=on",
    ] {
        let runner = run_until_a_snapshot(store);
        let config = with_another_state_machine(runner.config().clone());
        let server = first_server_with_data(&config);
        let original = runner.world().disk(server);
        let mut disk = original.clone();

        let effects = boot(&config, server, &mut disk);

        let Some(Effect::Mark { mark: reason, .. }) = effects.first() else {
            panic!("{store} gives no reason: {effects:?}")
        };
        assert_eq!(*reason, FOREIGN_SNAPSHOT, "{store}");
        let halts = effects.iter().any(|effect| matches!(effect, Effect::Halt(_)));
        assert!(halts, "{store}: {effects:?}");
        assert_eq!(disk.last_write(), original.last_write(), "{store}");
    }
}
