//! How a primary and its backups get past failures. A *view* names the primary, at first S1, and its backups. Views
//! come from the view service VS, or from the schedule with `views=external`.
//!
//! `run` plays a schedule, and fails unless each `expect` in it holds.

use super::{S1, S2, S3, last_view};
use crate::helpers::run;

/// The view service can't reach the primary and replaces it. The old primary forwards a read to its backup, which
/// rejects it.
#[test]
fn deposed_primary_redirects_clients_once_its_backup_rejects_it() {
    let outcome = run("zoo primary-backup
        C1: put k=1 expect ok
        cut VS | S1
        run 2s
        C1: get k -> S1 expect 1
        expect mark \"refuses, because the sender is in an older view\" S2
        expect mark \"redirects clients from now on, because it has been replaced\" S1
        expect linearizable holds");

    let view = last_view(&outcome);
    assert_eq!(view.number, 2);
    assert_eq!(view.primary, S2);
    assert_eq!(view.backups, [S3]);
    assert!(view.is_acknowledged);
}

/// An isolated primary doesn't learn of the new view. It can't answer reads, unless it reads from
/// its own memory: then the reply is stale.
#[test]
fn isolated_primary_answers_only_local_reads() {
    for (reads, expected, verdict) in [("in-order", "unavailable", "holds"), ("local", "1", "broken")] {
        run(&format!(
            "zoo primary-backup primary-reads={reads}
             C1: put k=1 expect ok
             cut S1 C1 | S2 S3 VS C2
             run 2s
             C2: put k=2 expect ok
             C1: get k -> S1 expect {expected}
             expect linearizable {verdict}"
        ));
    }
}

/// A new server has the lowest number and so becomes primary, but has no state.
#[test]
fn new_primary_has_earlier_writes_only_with_a_state_transfer() {
    for (transfer, expected, verdict) in [("on", "v", "holds"), ("off", "none", "broken")] {
        run(&format!(
            "zoo primary-backup views=external state-transfer={transfer}
             view all = S2 S3
             run 200ms
             C1: put k=v expect ok
             view 3: all = S1 S2 S3
             run 500ms
             C1: get k expect {expected}
             expect linearizable {verdict}"
        ));
    }
}

#[test]
fn no_server_leads_until_the_new_primary_has_the_state() {
    run("zoo primary-backup views=external
         view all = S2 S3
         run 200ms
         C1: put k=v expect ok
         isolate S1
         view all = S1 S2 S3
         C1: get k expect unavailable
         expect mark \"can't serve requests, because it lacks the latest data\" S1
         heal
         C1: get k expect v");
}

/// A server that learns of a view only from another server must still follow it.
#[test]
fn servers_learn_of_new_views_from_each_other() {
    run("zoo primary-backup views=external replicas=3
         C1: put k=1 expect ok
         view all = S2 S3 -> S2
         run 500ms
         expect mark \"asks for the new view, because the sender is already in it\" S3
         C1: put k=2 expect ok
         expect S3 k = 2
         expect S1 k = 1
         view all = S1 -> S1
         run 500ms
         expect S1 k = 2
         C2: get k expect 2
         expect linearizable holds");
}

/// A new backup that crashes during the state transfer is removed, although the primary has not acknowledged the view
/// yet.
#[test]
fn crashed_new_backup_does_not_block_the_primary() {
    let outcome = run("zoo primary-backup replicas=3
        C1: put k=1 expect ok
        hold StateTransfer S1->S3
        crash S2
        run 2s
        crash S3
        run 2s
        C1: put k=2 expect ok
        C2: get k expect 2
        expect linearizable holds");

    let view = last_view(&outcome);
    assert_eq!(view.number, 3, "each crash changes the view");
    assert_eq!(view.primary, S1);
    assert!(view.backups.is_empty(), "{:?}", view.backups);
    assert!(view.is_acknowledged);
}

/// The view service recovers its view from disk after a crash. Until then, the other servers work without it.
#[test]
fn view_service_recovers_its_view_after_a_crash() {
    let outcome = run("zoo primary-backup
        crash S1
        run 2s
        crash VS
        C1: put k=1 expect ok
        restart VS
        run 2s
        C1: get k expect 1
        expect linearizable holds");

    assert_eq!(last_view(&outcome).primary, S2);
}

#[test]
fn late_copy_of_a_state_transfer_undoes_no_write() {
    run("zoo primary-backup
         hold StateTransfer S1->S3
         crash S2
         run 2s
         release StateTransfer S1->S3 #1
         run 300ms
         C1: put k=1 expect ok
         expect S3 k = 1
         release StateTransfer S1->S3
         run 300ms
         expect S3 k = 1");
}
