//! Parts that fit together combine, and others get a sentence.

use kvs_zoo::backend::{Abd, Backend, Chain, FlatFile, Gossip, Local, PrimaryBackup, Rabia, Raft, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::routing::{Proxy, Route, Router, Routing};
use kvs_zoo::values::{Causal, LastWriteWins, Siblings};

use crate::{fails, passes};

fn invalid<T>(result: Result<T, Error>) -> String {
    match result {
        Err(Error::Invalid(why)) => why,
        Err(other) => panic!("{other}"),
        Ok(_) => panic!("it is accepted"),
    }
}

#[test]
fn servers_have_the_names_that_the_docs_list() {
    fn names<V>(backend: impl Backend<V>) -> String {
        let cluster = Cluster::new(&KVSServer::new(backend, Sticky), Seed(1)).unwrap();
        cluster
            .servers()
            .into_iter()
            .map(|server| cluster.name(server))
            .collect::<Vec<_>>()
            .join(" ")
    }
    assert_eq!(names(Local), "S1");
    assert_eq!(names::<Siblings>(Gossip::default()), "R1 R2 R3");
    assert_eq!(names::<KeyValue>(Raft), "S1 S2 S3");
    assert_eq!(names::<KeyValue>(PrimaryBackup), "S1 S2 S3 VS");
    assert_eq!(names::<KeyValue>(Chain), "S1 S2 S3 VS");
    assert_eq!(names::<KeyValue>(Rabia), "N1 N2 N3");
    assert_eq!(names(Abd), "R1 R2 R3");
    assert_eq!(names(FlatFile), "S1");
    assert_eq!(names(Sharded::new(2, Local)), "S1 S2 S3");
    assert_eq!(
        names::<KeyValue>(Sharded::new(2, Raft)),
        "A1 A2 A3 B1 B2 B3 CR1 CR2 CR3"
    );
}

#[test]
fn gossip_with_a_journal_survives_crashes() {
    let store = KVSServer::<Siblings, _, _>::new(Gossip::default(), Sticky);
    fails(hunt(&store).check(Guarantee::ReadYourWrites), "", 4);
    passes(hunt(&store.journal()).runs(40).check(Guarantee::ReadYourWrites));
}

#[test]
fn only_causal_gossip_is_causal() {
    let check = |gossip| {
        let store = KVSServer::<Siblings, _, _>::new(gossip, RoundRobin);
        hunt(&store)
            .runs(40)
            .without(Fault::Crash)
            .check(Guarantee::CausalConsistency)
    };
    fails(check(Gossip::default()), "", 3);
    passes(check(Gossip::causal()));
}

#[test]
fn mistakes_get_a_sentence() {
    let local = KVSServer::<KeyValue, _, _>::new(Local, Sticky);
    let new = |store| Cluster::new(&store, Seed(1));
    assert!(
        invalid(new(local.clone().replicas(3))).starts_with("this store has no option `replicas`; it has clients,")
    );
    assert!(
        invalid(new(local.clone().option("colour", "red"))).starts_with("this store has no option `colour`; it has")
    );
    assert!(invalid(hunt(&local).check(Guarantee::Convergence)).starts_with("no run of this store can break"));

    let mut cluster = new(local).unwrap();
    assert_eq!(invalid(cluster.node("C1")), "there is no server C1, only S1");
    let no_server = "there is no server NodeId(1): the last is NodeId(0)";
    assert_eq!(invalid(cluster.crash(NodeId(1))), no_server);
    assert_eq!(invalid(cluster.client("Alice").at(NodeId(1)).get("x")), no_server);
    assert_eq!(invalid(cluster.restart(NodeId(0))), "the server is already up");
    assert!(invalid(cluster.client("Alice").get(&"x".repeat(65))).starts_with("a key has at most 64 characters"));
    (2..=8).for_each(|number| cluster.client(&format!("client {number}")).put("x", "1").unwrap());
    assert_eq!(
        invalid(cluster.client("Zoe").get("x")),
        "Zoe is one client too many: a cluster has 8"
    );
}

#[test]
fn cluster_reports_divergence_and_stale_reads() {
    let store = KVSServer::<LastWriteWins, _, _>::new(Gossip::default(), Sticky);
    let mut cluster = Cluster::new(&store, Seed(1)).unwrap();
    cluster.cut([NodeId(0)], [NodeId(1), NodeId(2)]).unwrap();
    cluster.client("Alice").put("x", "1").unwrap();
    assert_eq!(cluster.settle(), Err(Error::Diverged));
    assert_eq!(cluster.check(Guarantee::Linearizability), Ok(()));
    assert_eq!(cluster.client("Bob").get("x"), Ok(None));
    assert!(
        cluster
            .check(Guarantee::Linearizability)
            .unwrap_err()
            .failure()
            .is_some()
    );
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn failure_of_a_built_in_store_is_a_schedule_that_breaks_the_guarantee() {
    let store = KVSServer::<KeyValue, _, _>::new(Raft, RoundRobin).local_reads();
    let failure = fails(hunt(&store).check(Guarantee::Linearizability), "", 6);
    let report = failure.to_string();
    let file = report
        .split([' ', '`'])
        .find(|word| word.ends_with(&format!("KeyValue-Raft-{}.kvs", failure.seed().0)));
    let text = std::fs::read_to_string(file.unwrap()).unwrap();
    assert!(text.contains("linearizable"), "{text}");
    assert_eq!(
        kvs_sim::check::play(
            &kvs_sim::schedule::Schedule::parse(&text, &kvs_core::catalog::built_in()).unwrap(),
            &mut ()
        )
        .failure,
        None
    );

    let again = hunt(&store)
        .seed(failure.seed())
        .runs(1)
        .check(Guarantee::Linearizability);
    assert_eq!(again.unwrap_err().failure(), Some(&failure));
}

#[test]
fn router_must_choose_a_server_of_the_key() {
    struct First;
    impl Router for First {
        fn route(&self, _request: &Route<'_>) -> NodeId {
            NodeId(0)
        }
    }
    let whole = KVSServer::<Siblings, _, _>::new(Gossip::default(), First);
    passes(
        hunt(&whole)
            .runs(20)
            .without(Fault::Crash)
            .check(Guarantee::MonotonicReads),
    );
    let sharded = KVSServer::<KeyValue, _, _>::new(Sharded::new(12, Local), First);
    fails(
        hunt(&sharded).without_faults().check(Guarantee::Linearizability),
        "the router chose S1, which is not",
        1,
    );
}

#[test]
fn shards_and_routers_work_or_are_refused() {
    /// Returns the reason why the store is refused. It is empty if the store keeps its guarantees in a few runs.
    fn refusal<V>(backend: impl Backend<V>, router: impl Routing) -> String {
        match hunt(&KVSServer::new(backend, router)).runs(10).check_all() {
            Ok(_) => String::new(),
            refused => invalid(refused),
        }
    }
    let gossip = Gossip::default();
    for (why, expected) in [
        (refusal(Sharded::new(2, Local), Proxy), ""),
        (refusal(Sharded::new(2, Local), RoundRobin), ""),
        (refusal::<Siblings>(Sharded::new(3, gossip), Proxy), ""),
        (refusal::<Causal>(Sharded::new(3, gossip), Proxy), ""),
        (refusal::<Siblings>(gossip, Proxy), "routing=proxy needs shards:"),
        (
            refusal::<KeyValue>(Sharded::new(2, Raft), Proxy),
            "routing=proxy needs shards of one server or",
        ),
        (
            refusal(Sharded::new(2, Abd), Proxy),
            "routing=proxy needs shards of one server or",
        ),
        (
            refusal::<Siblings>(Sharded::new(2, gossip), Leader),
            "routing=leader needs",
        ),
        (refusal(Sharded::new(0, Local), Proxy), "a store has 1 to 12 shards"),
        (
            refusal::<Siblings>(Sharded::new(2, Sharded::new(3, gossip)), Sticky),
            "shards don't nest",
        ),
        (
            refusal::<KeyValue>(Sharded::new(2, Sharded::new(3, Raft)), Leader),
            "shards don't nest",
        ),
        (
            refusal(Sharded::new(1, Sharded::new(1, Sharded::new(1, Local))), Proxy),
            "shards don't nest",
        ),
    ] {
        assert!(
            why.starts_with(expected) && why.is_empty() == expected.is_empty(),
            "`{why}`, not `{expected}`"
        );
    }
}
