//! A server reports each of its *waits*: a goal such as "commit entry 3", and the servers that it needs for that. These
//! tests take servers away, to check that the stated number is exactly what the wait needs.

use kvs_process::process::NodeId;
use kvs_process::status::Need;
use kvs_process::store::Names;
use kvs_sim::{Input, Links, Runner};

use super::{PATIENCE, Waiting, has_leader, is_answered, play_until_wait};

#[derive(Clone, Copy, Debug)]
enum Fault {
    Crash,
    Cut,
}

/// Returns how the run goes on if these servers are out of everyone's reach.
fn without(run: &Runner, servers: &[NodeId], fault: Fault) -> Runner {
    let mut run = run.clone();
    for &server in servers {
        match fault {
            Fault::Crash => run.act(Input::Crash(server), &mut ()).expect("a running server"),
            Fault::Cut => {
                for other in run.world().node_ids().filter(|other| *other != server) {
                    run.act(Input::Cut(Links::pair(server, other)), &mut ())
                        .expect("a link");
                }
            }
        }
    }
    run.advance_to(run.now() + PATIENCE, &mut ());
    run
}

/// Checks that a wait ends with exactly the stated number of servers in reach, and doesn't with one fewer.
#[track_caller]
fn assert_quorum_is_exact(waiting: &Waiting, has_ended: fn(&Runner) -> bool) {
    let Waiting {
        schedule, run, wait, ..
    } = waiting;
    let Need::Answers(needed) = wait.need else {
        panic!("{wait:?} isn't counted")
    };
    // The servers that have answered come first, because an answer can't be taken back.
    let mut servers = [wait.answered.clone(), wait.missing()].concat();
    servers.retain(|server| run.world().is_up(*server));

    for fault in [Fault::Crash, Fault::Cut] {
        let enough = without(run, &servers[needed..], fault);
        let too_few = without(run, &servers[needed - 1..], fault);

        assert!(has_ended(&enough), "{fault:?}: too few for {wait:?}\n{schedule}");
        assert!(
            !has_ended(&too_few),
            "{fault:?}: more than enough for {wait:?}\n{schedule}"
        );
    }
}

/// Sends a request to a store that has a value, and returns the wait with this goal, which must name the request.
fn wait_of_request(store: &str, request: &str, goal: &str) -> Waiting {
    let text = format!(
        "zoo {store}
         put x=0 expect ok
         run 1s
         {request}"
    );
    let waiting = play_until_wait(&text, goal);
    let [_first_put, operation] = waiting.run.history().operations() else {
        panic!("the request has not begun: {text}")
    };
    assert!(waiting.wait.is_for(operation.id), "{:?}\n{text}", waiting.wait);
    waiting
}

#[test]
fn raft_requests_need_the_stated_servers() {
    for size in [
        "replicas=2",
        "replicas=3",
        "replicas=4",
        "replicas=5",
        "replicas=3 spares=2",
    ] {
        let store = format!("raft {size}");
        let with_read_index = format!("{store} reads=read-index");

        assert_quorum_is_exact(&wait_of_request(&store, "put x=1", "commit entry"), is_answered);
        assert_quorum_is_exact(&wait_of_request(&store, "get x", "commit entry"), is_answered);
        assert_quorum_is_exact(&wait_of_request(&with_read_index, "get x", "answer"), is_answered);
    }
}

#[test]
fn raft_elections_need_the_stated_servers() {
    for replicas in 2..=5 {
        for goal in ["start an election", "win the election"] {
            let waiting = play_until_wait(&format!("zoo raft replicas={replicas}"), goal);

            assert_quorum_is_exact(&waiting, has_leader);
        }
    }
}

#[test]
fn raft_states_the_majority_of_its_new_members() {
    for change in ["join S4", "join S4 S5", "leave S3"] {
        let text = format!(
            "zoo raft spares=2
             run 1s
             {change}
             run 2s
             put x=1"
        );
        let waiting = play_until_wait(&text, "commit entry");

        assert_quorum_is_exact(&waiting, is_answered);
    }
}

#[test]
fn sharded_logs_need_the_stated_servers_of_one_shard() {
    for replicas in [3, 5] {
        for store in ["sharded-raft", "transactions"] {
            let text = format!(
                "zoo {store} shards=2 spares=0 replicas={replicas}
                 run 2s
                 put x=1"
            );
            let waiting = play_until_wait(&text, "commit entry");

            assert_quorum_is_exact(&waiting, is_answered);
        }
    }
}

const PAXOS_CLUSTERS: [&str; 4] = [
    "paxos f=1",
    "paxos f=2",
    "paxos roles=together f=1",
    "paxos roles=together f=2",
];

#[test]
fn paxos_requests_need_the_stated_acceptors() {
    for store in PAXOS_CLUSTERS {
        assert_quorum_is_exact(&wait_of_request(store, "put x=1", "commit slot"), is_answered);
    }
}

#[test]
fn paxos_elections_need_the_stated_acceptors() {
    for store in PAXOS_CLUSTERS {
        let waiting = play_until_wait(&format!("zoo {store}"), "win the election");

        assert_quorum_is_exact(&waiting, has_leader);
    }
}

#[test]
fn primary_and_chain_need_the_stated_servers() {
    for replicas in 2..=4 {
        let store = format!("primary-backup views=external replicas={replicas}");
        for request in ["put x=1", "get x"] {
            assert_quorum_is_exact(&wait_of_request(&store, request, "commit entry"), is_answered);
            assert_quorum_is_exact(
                &wait_of_request(&format!("{store} form=chain"), request, "know that the tail"),
                is_answered,
            );
        }
    }
}

#[test]
fn new_view_needs_the_stated_servers() {
    for options in ["replicas=3", "replicas=5", "replicas=4 form=chain"] {
        let text = format!(
            "zoo primary-backup views=external {options}
             crash S1
             leave S1"
        );
        let waiting = play_until_wait(&text, "start view");

        assert_quorum_is_exact(&waiting, has_leader);
    }
}

#[test]
fn primary_needs_its_backup_only_until_the_view_changes() {
    let Waiting { run, wait, .. } = play_until_wait(
        "zoo primary-backup
         run 1s
         put x=1",
        "commit entry",
    );
    let backup = *wait.among.first().expect("a backup");
    let view_service = Names::new(run.config()).node("VS").expect("a view service");

    let with_new_view = without(&run, &wait.among, Fault::Crash);
    let with_same_view = without(&run, &[backup, view_service], Fault::Crash);

    assert!(is_answered(&with_new_view));
    assert!(!is_answered(&with_same_view));
}

#[test]
fn abd_phases_need_the_stated_replicas() {
    for size in ["replicas=3", "replicas=4", "replicas=5"] {
        let store = format!("abd {size}");

        assert_quorum_is_exact(&wait_of_request(&store, "put x=1", "choose a tag"), is_answered);
        assert_quorum_is_exact(&wait_of_request(&store, "put x=1", "confirm"), is_answered);
        assert_quorum_is_exact(&wait_of_request(&store, "get x", "choose the value"), is_answered);
    }
}

#[test]
fn abd_states_the_quorums_of_its_options() {
    let large_reads = "abd replicas=5 read-quorum=4 write-quorum=2";
    let large_writes = "abd replicas=5 read-quorum=2 write-quorum=4";

    assert_quorum_is_exact(&wait_of_request(large_reads, "get x", "choose the value"), is_answered);
    assert_quorum_is_exact(&wait_of_request(large_reads, "put x=1", "confirm"), is_answered);
    assert_quorum_is_exact(&wait_of_request(large_writes, "put x=1", "confirm"), is_answered);
    assert_quorum_is_exact(&wait_of_request(large_writes, "get x", "answer"), is_answered);
}

#[test]
fn rabia_rounds_need_the_stated_replicas() {
    for replicas in 3..=5 {
        for goal in ["compare the proposals", "vote on", "count the votes"] {
            assert_quorum_is_exact(
                &wait_of_request(&format!("rabia replicas={replicas}"), "put x=1", goal),
                is_answered,
            );
        }
    }
}
