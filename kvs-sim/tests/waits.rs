//! Checks by experiment that the waits which stores state are true.
//!
//! A stated wait only chooses which servers to take away. Whether it has ended is judged by what a client gets, or by
//! who leads.

use kvs_process::model::Outcome;
use kvs_process::process::NodeId;
use kvs_process::status::{Need, Wait};
use kvs_process::store::{Names, Node};
use kvs_process::time::Span;
use kvs_sim::{Input, Links, Runner};

use crate::support::parse_schedule;

/// Long enough for several retries and elections.
const PATIENCE: Span = Span::from_secs(4);

/// Plays a schedule, and panics if one of its expectations fails.
fn play(text: &str) -> Runner {
    let schedule = parse_schedule(text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    let outcome = schedule.run(&mut ());
    assert_eq!(outcome.failure, None, "{text}");
    Runner::until(outcome.recording, outcome.end)
}

/// Returns the waits of all servers, each with the server that states it.
fn stated_waits(run: &Runner) -> Vec<(NodeId, Wait)> {
    let mut waits = Vec::new();
    for id in run.config().server_ids() {
        let Node::Server(server) = &**run.world().node(id) else {
            continue;
        };
        waits.extend(server.waits(id).into_iter().map(|wait| (id, wait)));
    }
    waits
}

/// Plays a schedule, and goes on until a server states a wait whose goal begins with `goal`.
fn play_until_wait(text: &str, goal: &str) -> (Runner, NodeId, Wait) {
    let mut run = play(text);
    let deadline = run.now() + PATIENCE;
    loop {
        if let Some((server, wait)) = stated_waits(&run)
            .into_iter()
            .find(|(_, wait)| wait.goal.starts_with(goal))
        {
            return (run, server, wait);
        }
        assert!(run.has_step_by(deadline), "no server waits to {goal}:\n{text}");
        run.step(&mut ());
    }
}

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

fn is_answered(run: &Runner) -> bool {
    let last = run.history().operations().last().expect("a request");
    last.ended
        .as_ref()
        .is_some_and(|end| matches!(end.outcome, Outcome::Ok(_)))
}

fn has_leader(run: &Runner) -> bool {
    run.config()
        .server_ids()
        .any(|server| run.world().node(server).status().leads)
}

/// Checks that a wait ends with exactly the stated number of servers in reach, and doesn't with one fewer.
fn assert_exact(text: &str, goal: &str, has_ended: fn(&Runner) -> bool) {
    let (run, _, wait) = play_until_wait(text, goal);
    let Need::Answers(needed) = wait.need else {
        panic!("{wait:?} isn't counted")
    };
    // The servers that have answered come first, because an answer can't be taken back.
    let mut servers = [wait.answered.clone(), wait.missing()].concat();
    servers.retain(|server| run.world().is_up(*server));

    for fault in [Fault::Crash, Fault::Cut] {
        let enough = without(&run, &servers[needed..], fault);
        let too_few = without(&run, &servers[needed - 1..], fault);

        assert!(has_ended(&enough), "{fault:?}: too few for {wait:?}\n{text}");
        assert!(!has_ended(&too_few), "{fault:?}: more than enough for {wait:?}\n{text}");
    }
}

/// Checks the number in a request's wait, and that the wait names the request.
fn assert_request_needs(store: &str, request: &str, goal: &str) {
    let text = format!("zoo {store}\nput x=0 expect ok\nrun 1s\n{request}");

    let (run, _, wait) = play_until_wait(&text, goal);

    assert!(wait.is_for(run.history().operations()[1].id), "{wait:?}\n{text}");
    assert_exact(&text, goal, is_answered);
}

/// Checks a wait that isn't counted. `text` must leave the waiting server isolated. The expectation `stuck` must hold
/// while only its sources are out of reach, and `done` once it reaches them.
fn assert_needs_sources(text: &str, goal: &str, stuck: &str, done: &str) {
    let (run, server, wait) = play_until_wait(text, goal);
    let names = Names::new(run.config());
    let sources: Vec<&str> = wait.among.iter().map(|source| names.standard(*source)).collect();
    let links = format!("{} | {}", names.standard(server), sources.join(" "));

    play(&format!("{text}\nheal\ncut {links}\nrun 4s\nexpect {stuck}"));
    play(&format!("{text}\nheal {links}\nrun 4s\nexpect {done}"));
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
        assert_request_needs(&format!("raft {size}"), "put x=1", "commit entry");
        assert_request_needs(&format!("raft {size}"), "get x", "commit entry");
        assert_request_needs(&format!("raft {size} reads=read-index"), "get x", "answer");
    }
}

#[test]
fn raft_elections_need_the_stated_servers() {
    for replicas in 2..=5 {
        for goal in ["start an election", "win the election"] {
            assert_exact(&format!("zoo raft replicas={replicas}"), goal, has_leader);
        }
    }
}

#[test]
fn raft_states_the_majority_of_its_new_members() {
    for change in ["join S4", "join S4 S5", "leave S3"] {
        let text = format!("zoo raft spares=2\nrun 1s\n{change}\nrun 2s\nput x=1");

        assert_exact(&text, "commit entry", is_answered);
    }
}

#[test]
fn sharded_logs_need_the_stated_servers_of_one_shard() {
    for replicas in [3, 5] {
        for store in ["sharded-raft", "transactions"] {
            let text = format!("zoo {store} shards=2 spares=0 replicas={replicas}\nrun 2s\nput x=1");

            assert_exact(&text, "commit entry", is_answered);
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
        assert_request_needs(store, "put x=1", "commit slot");
        assert_request_needs(&format!("{store} reads=read-index"), "get x", "let a replica answer");
    }
}

#[test]
fn paxos_elections_need_the_stated_acceptors() {
    for store in PAXOS_CLUSTERS {
        assert_exact(&format!("zoo {store}"), "win the election", has_leader);
    }
}

#[test]
fn primary_and_chain_need_the_stated_servers() {
    for replicas in 2..=4 {
        let store = format!("primary-backup views=external replicas={replicas}");
        for request in ["put x=1", "get x"] {
            assert_request_needs(&store, request, "commit entry");
            assert_request_needs(&format!("{store} form=chain"), request, "know that the tail");
        }
    }
}

#[test]
fn new_view_needs_the_stated_servers() {
    for options in ["replicas=3", "replicas=5", "replicas=4 form=chain"] {
        let text = format!("zoo primary-backup views=external {options}\ncrash S1\nleave S1");

        assert_exact(&text, "start view", has_leader);
    }
}

#[test]
fn primary_needs_its_backup_only_until_the_view_changes() {
    let (run, _, wait) = play_until_wait("zoo primary-backup\nrun 1s\nput x=1", "commit entry");
    let view_service = Names::new(run.config()).node("VS").expect("a view service");

    let with_new_view = without(&run, &wait.among, Fault::Crash);
    let with_same_view = without(&run, &[wait.among[0], view_service], Fault::Crash);

    assert!(is_answered(&with_new_view));
    assert!(!is_answered(&with_same_view));
}

#[test]
fn abd_phases_need_the_stated_replicas() {
    for size in ["replicas=3", "replicas=4", "replicas=5"] {
        assert_request_needs(&format!("abd {size}"), "put x=1", "choose a tag");
        assert_request_needs(&format!("abd {size}"), "put x=1", "confirm");
        assert_request_needs(&format!("abd {size}"), "get x", "choose the value");
    }
}

#[test]
fn abd_states_the_quorums_of_its_options() {
    let large_reads = "abd replicas=5 read-quorum=4 write-quorum=2";
    let large_writes = "abd replicas=5 read-quorum=2 write-quorum=4";

    assert_request_needs(large_reads, "get x", "choose the value");
    assert_request_needs(large_reads, "put x=1", "confirm");
    assert_request_needs(large_writes, "put x=1", "confirm");
    assert_request_needs(large_writes, "get x", "answer");
}

#[test]
fn rabia_rounds_need_the_stated_replicas() {
    for replicas in 3..=5 {
        for goal in ["compare the proposals", "vote on", "count the votes"] {
            assert_request_needs(&format!("rabia replicas={replicas}"), "put x=1", goal);
        }
    }
}

#[test]
fn raft_learner_must_be_in_reach_to_join() {
    let text = "zoo raft spares=1\nput x=1 expect ok\nisolate S4\njoin S4\nrun 100ms";

    assert_needs_sources(text, "make", "S4 x = none", "S4 x = 1");
}

#[test]
fn paxos_replica_needs_a_source_of_the_missing_slot() {
    let text = "zoo paxos\nrun 1s\nhold Decide L1->R3\nput x=1 expect ok\ndeliver IAmLeader L1->R3\nisolate R3";

    assert_needs_sources(text, "execute slot", "R3 x = none", "R3 x = 1");
}

#[test]
fn paxos_proxy_needs_its_sources() {
    let text = "zoo paxos\nrun 1s\nisolate P1\nput x=1\nrun 100ms";

    assert_needs_sources(text, "answer a request", "C1 pending", "C1 ok");
}

#[test]
fn view_service_needs_a_server_with_the_data() {
    let text = "zoo primary-backup retries=100\nrun 1s\ncrash S1\ncut VS | S2\nrun 2s\nput x=1";

    assert_needs_sources(text, "announce view", "C1 pending", "C1 ok");
}

#[test]
fn view_service_needs_only_time_for_a_lease() {
    let text = "zoo primary-backup primary-reads=lease lease=2s\nrun 1s\ncrash S1";

    let (run, _, wait) = play_until_wait(text, "announce view");

    assert_eq!(wait.among, []);
    assert!(!has_leader(&run));
    assert!(has_leader(&without(&run, &[], Fault::Cut)));
}

#[test]
fn causal_read_needs_a_replica_with_the_earlier_write() {
    for store in ["replicated delivery=causal", "replicated values=causal"] {
        let text = format!("zoo {store} retries=100\nisolate R2\nput x=1 -> R1 expect ok\nget x -> R2\nrun 100ms");

        assert_needs_sources(&text, "answer", "C1 pending", "C1 1");
    }
}

#[test]
fn causal_update_needs_a_replica_with_the_earlier_write() {
    let text = "zoo replicated delivery=causal rumors=off direct-mail=on
                isolate R2
                put x=1 -> R1 expect ok
                heal
                put y=2 -> R1
                deliver Mail R1->R2
                isolate R2";

    assert_needs_sources(text, "apply the write to `y`", "R2 y = none", "R2 y = 2");
}

#[test]
fn hidden_write_needs_the_shard_of_its_dependency() {
    let text = "zoo sharded-causal replicas=2
                cut A2 | B1 B2
                put acl=family -> B1 expect ok
                put photo=beach -> A1 expect ok
                run 2s
                isolate A2";

    assert_needs_sources(
        text,
        "show everyone the write to `photo`",
        "A2 photo = none",
        "A2 photo = beach",
    );
}

#[test]
fn moving_key_needs_its_old_and_its_new_owner() {
    for store in ["sharded routing=sticky", "sharded-raft replicas=1"] {
        let text = format!("zoo {store} retries=100\nput k2=1 expect ok\ncut S2 | S4\njoin S4\nrun 2s\nget k2");

        assert_needs_sources(&text, "take over keys", "C1 pending", "C1 1");
        assert_needs_sources(&text, "finish moving keys", "C1 pending", "C1 1");
    }
}

const STORES: [&str; 24] = [
    "local",
    "versioned",
    "replicated",
    "replicated delivery=causal",
    "sharded routing=sticky",
    "sharded-replicated",
    "sharded-replicated values=mv-register",
    "sharded-causal",
    "primary-backup",
    "primary-backup backups=0",
    "primary-backup form=chain",
    "primary-backup form=chain answered-by=head",
    "primary-backup primary-reads=lease",
    "abd",
    "abd ask-majority=off",
    "abd read-quorum=1 write-quorum=1",
    "abd read-quorum=3 write-quorum=1",
    "raft spares=1",
    "sharded-raft",
    "paxos",
    "paxos reads=lease",
    "paxos roles=together",
    "rabia",
    "transactions replicas=3",
];

#[test]
fn idle_cluster_states_no_waits() {
    for store in STORES {
        let run = play(&format!("zoo {store}\nput x=1 expect ok\nrun 2s"));

        assert_eq!(stated_waits(&run), [], "{store}");
    }
}

#[test]
fn only_stores_with_a_trade_off_confirm_writes_alone() {
    for store in STORES {
        let mut run = play(&format!("zoo {store}\nrun 2s\nput x=1"));
        let servers: Vec<NodeId> = run.config().server_ids().collect();
        let has_trade_off = servers
            .iter()
            .any(|server| run.world().node(*server).status().trade_off.is_some());

        for (index, one) in servers.iter().enumerate() {
            for other in &servers[..index] {
                run.act(Input::Cut(Links::pair(*one, *other)), &mut ()).expect("a link");
            }
        }
        run.advance_to(run.now() + PATIENCE, &mut ());

        assert_eq!(is_answered(&run), has_trade_off, "{store}");
    }
}
