//! Schedules for primary-backup replication, event by event.

use kvs_check::{Budget, Verdict};
use kvs_process::process::NodeId;
use kvs_process::store::{Fault, Guarantee};
use kvs_sim::check::{CheckedRun, Judge, Judgment, is_stuck, play};
use kvs_sim::schedule::{Schedule, ScheduleOutcome};
use kvs_sim::world::World;
use kvs_sim::{Input, Replay};

use crate::support::{catalog, parse_schedule};

/// Runs a schedule, in which all expectations must hold.
fn run(text: &str) -> ScheduleOutcome {
    let schedule = parse_schedule(text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    let outcome = play(&schedule, &mut ());
    assert_eq!(outcome.failure, None, "{text}");
    outcome
}

/// Returns the state of the cluster at the end of a run.
fn world_of(outcome: &ScheduleOutcome) -> World {
    let mut replay = Replay::new(&outcome.recording, &mut ());
    replay.advance_to(outcome.end, &outcome.recording, &mut ());
    replay.sim().world().clone()
}

/// Returns the view service's view: number, primary, backups, and whether the primary has acknowledged it.
fn view(world: &World) -> (u32, u32, Vec<u32>, bool) {
    let service = world
        .node_ids()
        .find_map(|node| {
            world
                .node(node)
                .get::<kvs_core::stores::primary_backup::ViewService>()
                .cloned()
        })
        .expect("there is one");
    let primary = service.view().primary.expect("there is one").node.0;
    let backups = service.view().backups.iter().map(|backup| backup.node.0).collect();
    (service.view().number, primary, backups, service.acked())
}

/// A13: the view service can't reach the primary and replaces it. The old primary forwards a read to its backup, which
/// rejects it.
#[test]
fn deposed_primary_is_rejected_and_its_client_redirected() {
    let outcome = run("zoo primary-backup\nC1: put k=1 expect ok\ncut VS | S1\nrun 2s\n\
                       C1: get k -> S1 expect 1\nexpect mark \"refuses, because the sender is in an older view\" S2\n\
                       expect mark \"redirects clients from now on, because it has been replaced\" S1\n\
                       expect linearizable holds\n");
    assert_eq!(view(&world_of(&outcome)), (2, 1, vec![2], true));
}

/// A13 with one more cut: the old primary doesn't learn of the new view. It can't answer reads, unless it reads from
/// its own memory: then the reply is stale.
#[test]
fn isolated_primary_answers_only_local_reads() {
    for (reads, expected, verdict) in [("in-order", "unavailable", "holds"), ("local", "1", "broken")] {
        run(&format!(
            "zoo primary-backup primary-reads={reads}\nC1: put k=1 expect ok\ncut S1 C1 | S2 S3 VS C2\nrun 2s\n\
             C2: put k=2 expect ok\nC1: get k -> S1 expect {expected}\nexpect linearizable {verdict}\n"
        ));
    }
}

/// A14: a new server has the lowest number and so becomes primary, but has no state.
#[test]
fn new_primary_must_have_the_state() {
    for (transfer, expected, verdict) in [("on", "v", "holds"), ("off", "none", "broken")] {
        run(&format!(
            "zoo primary-backup views=external state-transfer={transfer}\nview all = S2 S3\nrun 200ms\n\
             C1: put k=v expect ok\nview 3: all = S1 S2 S3\nrun 500ms\nC1: get k expect {expected}\n\
             expect linearizable {verdict}\n"
        ));
    }
    // Until the new server gets the state, neither it nor any other server leads.
    run(
        "zoo primary-backup views=external\nview all = S2 S3\nrun 200ms\nC1: put k=v expect ok\n\
         isolate S1\nview all = S1 S2 S3\nC1: get k expect unavailable\n\
         expect mark \"can't serve requests, because it lacks the latest data\" S1\nheal\nC1: get k expect v\n",
    );
}

/// A15: one message to one backup is lost.
#[test]
fn without_resends_a_lost_message_blocks_later_writes() {
    for (resend, first, second) in [("until-acknowledged", "ok", "ok"), ("once", "unknown", "unknown")] {
        run(&format!(
            "zoo primary-backup backups=2 resend={resend}\ndrop next Replicate S1->S3\nC1: put a=1 expect {first}\n\
             C2: put b=1 expect {second}\n"
        ));
    }
}

/// A server that learns of a view only from another server must still follow it.
#[test]
fn servers_learn_of_new_views_from_each_other() {
    run(
        "zoo primary-backup views=external replicas=3\nC1: put k=1 expect ok\nview all = S2 S3 -> S2\nrun 500ms\n\
         expect mark \"asks for the new view, because the sender is already in it\" S3\n\
         C1: put k=2 expect ok\nexpect S3 k = 2\n\
         expect S1 k = 1\nview all = S1 -> S1\nrun 500ms\nexpect S1 k = 2\nC2: get k expect 2\n\
         expect linearizable holds\n",
    );
}

/// A new backup that crashes during the state transfer is removed, although the primary has not acknowledged the view
/// yet.
#[test]
fn crashed_new_backup_does_not_block_the_primary() {
    let outcome = run(
        "zoo primary-backup replicas=3\nC1: put k=1 expect ok\nhold StateTransfer S1->S3\ncrash S2\nrun 2s\n\
                       crash S3\nrun 2s\nC1: put k=2 expect ok\nC2: get k expect 2\nexpect linearizable holds\n",
    );
    let (number, primary, backups, acked) = view(&world_of(&outcome));
    assert_eq!((number, primary, backups.len(), acked), (3, 0, 0, true));
}

/// The view service recovers its view from disk after a crash. Until then, the other servers work without it.
#[test]
fn view_service_recovers_its_view_after_a_crash() {
    let outcome = run(
        "zoo primary-backup\ncrash S1\nrun 2s\ncrash VS\nC1: put k=1 expect ok\nrestart VS\nrun 2s\n\
                       C1: get k expect 1\nexpect linearizable holds\n",
    );
    assert_eq!(view(&world_of(&outcome)).1, 1);
}

/// The checker distinguishes a store that is stuck by design from one with a bug.
#[test]
fn store_is_stuck_when_every_copy_of_the_state_is_lost() {
    for (journal, stuck) in [("off", true), ("on", false)] {
        let both_crash = format!(
            "zoo primary-backup journal={journal}\nC1: put k=1 expect ok\ncrash S1\ncrash S2\nrun 1s\nrestart S1\n\
             restart S2\nrun 2s\n"
        );
        let outcome = run(&both_crash);
        assert_eq!(
            is_stuck(&outcome.recording.config, &world_of(&outcome)),
            stuck,
            "journal={journal}"
        );
        run(&format!(
            "{both_crash}C1: get k expect {}\n",
            if stuck { "unavailable" } else { "1" }
        ));
    }
    let one_crashes = run("zoo primary-backup\ncrash S1\nrun 2s\n");
    assert!(!is_stuck(&one_crashes.recording.config, &world_of(&one_crashes)));
}

/// Durability ends when the last server with the state crashes. It does not end as long as another server still has the
/// state.
#[test]
fn durability_ends_when_the_last_server_with_the_state_crashes() {
    let durable = |text: &str| -> Judgment {
        let outcome = run(text);
        let (recording, world) = (&outcome.recording, world_of(&outcome));
        let (history, inputs) = (&outcome.history, recording.inputs());
        let run = CheckedRun::new(&recording.config, &world, history, history.events().len(), inputs);
        let judgments = Judge::new(&recording.config).judge(&run, Budget::PATIENT);
        judgments
            .into_iter()
            .find(|judgment| judgment.guarantee == Guarantee::Durability)
            .expect("it is judged")
    };
    for form in ["primary-backup", "chain"] {
        let alone = format!(
            "zoo primary-backup form={form} views=external\nview all = S1\nrun 500ms\nC1: put k=1 expect ok\ncrash S1\n\
             restart S1\nview all = S1 S2 S3\nrun 60s\n"
        );
        let lost = durable(&alone);
        assert_eq!(lost.ended_by, [Fault::LostMemory].into(), "{form}");
        let left_out = format!(
            "zoo primary-backup form={form} replicas=2\ncut VS | S2\nrun 2s\nC1: put k=1 expect ok\ncrash S1\n\
             restart S1\nheal\nrun 60s\n"
        );
        let lost_as_well = durable(&left_out);
        assert_eq!(lost_as_well.ended_by, [Fault::LostMemory].into(), "{form}");
        assert!(lost.verdict.is_broken() && lost_as_well.verdict.is_broken(), "{form}");
        let one_by_one = format!(
            "zoo primary-backup form={form}\nC1: put k=1 expect ok\ncrash S1\nrun 2s\nrestart S1\nrun 2s\ncrash S2\n\
             run 2s\nrestart S2\nrun 60s\n"
        );
        let kept = durable(&one_by_one);
        assert_eq!((kept.ended_by.len(), kept.verdict), (0, Verdict::Holds), "{form}");
    }
}

/// A late copy of the state transfer must not undo newer writes.
#[test]
fn the_state_is_installed_once() {
    run(
        "zoo primary-backup\nhold StateTransfer S1->S3\ncrash S2\nrun 2s\nrelease StateTransfer S1->S3 #1\nrun 300ms\n\
         C1: put k=1 expect ok\nexpect S3 k = 1\nrelease StateTransfer S1->S3\nrun 300ms\nexpect S3 k = 1\n",
    );
}

/// Section 3 of the chain replication paper: the head, middle or tail fails, and a new server joins at the end.
#[test]
fn chain_survives_a_crash_of_any_server() {
    for (gone, chain) in [("S1", [1, 2]), ("S2", [0, 2]), ("S3", [0, 1])] {
        let outcome = run(&format!(
            "zoo primary-backup form=chain backups=2\nC1: put k=1 expect ok\ncrash {gone}\nC1: put k=2 expect ok\n\
             C2: get k expect 2\nrun 2s\nexpect agree\nexpect linearizable holds\n"
        ));
        let (_, head, others, acked) = view(&world_of(&outcome));
        assert_eq!(
            (head, &others[..], acked),
            (chain[0], &chain[1..], true),
            "without {gone}"
        );
    }
    let outcome = run(
        "zoo primary-backup form=chain backups=2\nC1: put k=1 expect ok\ncrash S1\nrun 2s\nrestart S1\n\
                       run 2s\nexpect S1 k = 1\nC1: put k=2 expect ok\nexpect S1 k = 2\nexpect agree\n",
    );
    assert_eq!(view(&world_of(&outcome)), (3, 1, vec![2, 0], true));
}

/// Each message between the servers of a chain is lost once and must be resent.
#[test]
fn chain_resends_lost_messages() {
    for lost in [
        "Replicate S1->S2",
        "Replicate S2->S3",
        "ReplicateAck S3->S2",
        "ReplicateAck S2->S1",
        "Response S3->C1",
    ] {
        run(&format!(
            "zoo primary-backup form=chain backups=2\ndrop next {lost}\nC1: put k=1 expect ok\nrun 500ms\n\
             expect S3 k = 1\nC2: get k expect 1\nexpect linearizable holds\n"
        ));
    }
}

/// The head must not repeat a reply before the tail has the write: the write could still be lost.
#[test]
fn head_acknowledges_no_retry_before_the_tail_has_the_write() {
    run(
        "zoo primary-backup form=chain backups=2 retry-after=100ms\nhold Replicate S1->S2\nC1: put k=1\nrun 400ms\n\
         expect C1 pending\nexpect S1 k = 1\nheal\nrelease Replicate S1->S2\nrun 1s\nexpect C1 ok\n",
    );
}

/// The tail answers reads alone only while it has a lease. Without one, it redirects clients to the head.
#[test]
fn tail_answers_reads_alone_only_during_its_lease() {
    for (lease, expected) in [("5s", "old"), ("1s", "unavailable")] {
        run(&format!(
            "zoo primary-backup form=chain backups=2 primary-reads=lease lease={lease}\nrun 1s\nC1: put k=old expect \
             ok\n\
             cut S3 C1 | S1 S2 VS C2\nrun 2s\nC1: get k -> S3 expect {expected}\nexpect linearizable holds\n"
        ));
    }
}

/// Leases need a view service that hears from the servers. Views from outside can't grant any.
#[test]
fn leases_need_a_view_service() {
    let mut config = catalog().find("primary-backup").expect("it is there").config();
    config.set("primary-reads", "lease").expect("a valid option");
    assert_eq!(config.validate(), Ok(()));
    config.set("views", "external").expect("a valid option");
    assert!(config.validate().is_err());
}

/// A primary-backup store has 2 to 5 servers besides the view service.
#[test]
fn number_of_servers_is_limited() {
    let mut config = catalog().find("primary-backup").expect("it is there").config();
    for (replicas, servers) in [("2", 3), ("5", 6)] {
        config.set("replicas", replicas).expect("a valid option");
        assert_eq!((config.servers, config.validate()), (servers, Ok(())));
    }
    config.set("views", "external").expect("a valid option");
    assert_eq!((config.servers, config.has_view_service()), (5, false));
    config.set("replicas", "6").expect("it is a number");
    assert!(config.validate().is_err());
}

/// Schedules can express views from outside in the same way as shard maps.
#[test]
fn external_views_round_trip_through_schedules() {
    let outcome = run("zoo primary-backup views=external\nview 2: all = S2 S3 -> S2\nleave S2\njoin S1 S2\n");
    let again = run(&Schedule::from_recording(&outcome.recording).to_string());
    assert_eq!(again.recording, outcome.recording);
    let epochs = outcome.recording.inputs().iter().filter_map(|(_, input)| match input {
        Input::View { view, .. } => Some((view.epoch, view.nodes().collect::<Vec<NodeId>>())),
        _ => None,
    });
    let nodes = |nodes: &[u32]| nodes.iter().copied().map(NodeId).collect::<Vec<_>>();
    assert_eq!(
        epochs.collect::<Vec<_>>(),
        [(2, nodes(&[1, 2])), (3, nodes(&[2])), (4, nodes(&[0, 1, 2]))]
    );
    // Commands to join or leave are refused if there is a view service.
    let refused = parse_schedule("zoo primary-backup\njoin S1\n")
        .expect("a valid schedule")
        .run(&mut ());
    assert!(refused.failure.is_some());
}
