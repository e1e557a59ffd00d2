//! A verdict always comes, doesn't depend on threads, and says what it rests on.

use std::collections::HashSet;

use kvs_zoo::Summary;
use kvs_zoo::prelude::*;
use kvs_zoo::status::{LogEntry, ServerRole, ServerStatus};

use crate::{assert_contains, assert_starts_with, fails};

const RIGHT: u8 = 0;
const LOSES_ALL_IN_COMPACTION: u8 = 1;
const IGNORES_DELETES: u8 = 2;
const IGNORES_RETRIES: u8 = 3;
const IGNORES_RETRIES_OF_WRITES: u8 = 4;
const SPINS: u8 = 5;
const SPINS_AFTER_RESTART: u8 = 6;
const ITERATES_HASH_SET: u8 = 7;
const NEVER_COMMITS: u8 = 8;
const NEVER_ELECTS: u8 = 9;

const WRITES_BEFORE_COMPACTION: u32 = 128;

#[derive(Clone, Debug, PartialEq)]
struct Poll;

/// Answers from its own memory. Alone and without crashes, it is linearizable.
#[derive(Clone, Debug, Default)]
struct Single<const BUG: u8> {
    data: KeyValue,
    replies: BTreeMap<RequestId, KVSResponse>,
    writes: u32,
}

impl<const BUG: u8> Process for Single<BUG> {
    type Message = ();
    type Timer = Poll;
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        if BUG == SPINS || (BUG == SPINS_AFTER_RESTART && cx.incarnation() > 0) {
            cx.set_timer(Poll, Span::from_us(1));
        }
        Self::default()
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        match (BUG, self.replies.get(&id)) {
            (NEVER_ELECTS, _) | (IGNORES_RETRIES, Some(_)) => return,
            (IGNORES_RETRIES_OF_WRITES, Some(_)) if op.is_write() => return,
            (IGNORES_DELETES, _) if matches!(op, KVSOperation::Delete(_)) => {
                return cx.reply(id, KVSResponse::DeleteOk);
            }
            (_, Some(reply)) => return cx.reply(id, reply.clone()),
            (ITERATES_HASH_SET, None) =>
            {
                #[expect(clippy::iter_over_hash_type, reason = "this is the bug")]
                for server in cx.servers().iter().copied().collect::<HashSet<_>>() {
                    cx.send(server, ());
                }
            }
            _ => {}
        }
        let reply = self.data.apply_command(&op);
        self.replies.insert(id, reply.clone());
        cx.reply(id, reply);
        self.writes += u32::from(op.is_write());
        if BUG == LOSES_ALL_IN_COMPACTION && op.is_write() && self.writes == WRITES_BEFORE_COMPACTION {
            self.data = KeyValue::default();
        }
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, _: Poll, cx: &mut Context<'_, Self>) {
        cx.set_timer(Poll, Span::from_us(if BUG == SPINS { 1 } else { 20 }));
    }

    fn status(&self) -> ServerStatus<'_> {
        let log = (0..self.writes).map(|_| LogEntry::no_op().in_term(1_u32));
        match BUG {
            NEVER_COMMITS => ServerStatus::new(ServerRole::Leader).in_term(1_u32).with_log(log, 0),
            NEVER_ELECTS => ServerStatus::new(ServerRole::Candidate).in_term(1_u32),
            _ => ServerStatus::default(),
        }
    }
}

fn servers<const BUG: u8>() -> Servers<Single<BUG>> {
    Servers::new(3).claiming(Claim::new(Guarantee::Linearizability, &[Fault::Crash]))
}

fn alone<const BUG: u8>(servers: Servers<Single<BUG>>) -> Servers<Single<BUG>> {
    servers.replicas(1)
}

#[test]
fn any_number_of_threads_gives_the_same_verdict() {
    let search = hunt(&alone(servers::<RIGHT>())).runs(60);
    let serial = search.clone().threads(1);
    let parallel = search.threads(7);

    assert_eq!(serial.check_all().unwrap(), parallel.check_all().unwrap());
    assert_eq!(
        serial.check(Guarantee::Linearizability).unwrap_err(),
        parallel.check(Guarantee::Linearizability).unwrap_err()
    );
}

#[test]
fn the_search_ends_at_its_limit_of_time_or_of_runs() {
    let search = hunt(&alone(servers::<RIGHT>())).without_faults().threads(1);
    assert_eq!(search.clone().time(Duration::ZERO).check_all().unwrap().runs, 1);
    assert_eq!(search.time(Duration::MAX).runs(3).check_all().unwrap().runs, 3);
}

#[test]
fn a_bug_that_needs_a_long_run_gets_a_short_report() {
    let result = hunt(&alone(servers::<LOSES_ALL_IN_COMPACTION>())).runs(250).check_all();
    let report = fails(result, "not linearizable", 170).to_string();
    assert!(report.lines().count() < 50, "too many lines: {report}");
}

#[test]
fn a_pass_names_what_was_not_tested() {
    let summary = hunt(&alone(servers::<IGNORES_DELETES>())).runs(30).check_all().unwrap();

    assert!(summary.to_string().contains("with_deletes()"), "{summary}");
    let untested: Vec<_> = summary.untested.into_iter().map(|untested| untested.what).collect();
    assert_eq!(untested, ["progress", "deletes", "retries"]);
}

#[test]
fn ignored_delete_is_found_once_clients_send_deletes() {
    fails(
        hunt(&alone(servers::<IGNORES_DELETES>().with_deletes())).check_all(),
        "not linearizable",
        3,
    );
}

#[test]
fn a_search_with_progress_deletes_and_retries_leaves_nothing_untested() {
    let complete = alone(servers::<RIGHT>().with_deletes().surviving(Survives::TransientFaults)).retries(3);

    let summary = hunt(&complete).runs(30).check_all().unwrap();

    assert!(summary.untested.is_empty(), "{summary}");
}

#[test]
fn a_retry_must_be_answered() {
    fn check<const BUG: u8>() -> Result<Summary, Error> {
        hunt(&alone(servers::<BUG>().surviving(Survives::TransientFaults)).retries(1))
            .runs(5)
            .check_all()
    }

    for (result, request) in [
        (check::<IGNORES_RETRIES>(), "`get"),
        (check::<IGNORES_RETRIES_OF_WRITES>(), "`put"),
    ] {
        let failure = fails(result, "no retry succeeds", 6);
        assert!(failure.reason().contains(&format!("C1's {request}")), "{failure}");
    }
}

#[test]
fn a_timer_that_keeps_the_run_busy_is_named() {
    fails(hunt(&alone(servers::<SPINS>())).check_all(), "S1's timer `Poll`", 0);
    fails(
        hunt(&alone(servers::<SPINS_AFTER_RESTART>())).check_all(),
        "S1's timer `Poll`",
        2,
    );
}

#[test]
fn a_failure_that_does_not_repeat_is_still_reported() {
    let store = servers::<ITERATES_HASH_SET>();
    let mut cluster = Cluster::new(&store, Seed(1)).unwrap();
    cluster.client("Alice").at(NodeId(0)).put("x", "1").unwrap();
    cluster.client("Bob").at(NodeId(1)).get("x").unwrap();

    for error in [
        hunt(&store).check_all().unwrap_err(),
        cluster.check(Guarantee::Linearizability).unwrap_err(),
    ] {
        let report = error.failure().unwrap_or_else(|| panic!("{error}")).to_string();
        let (failure, cause) = report
            .split_once("isn't deterministic")
            .unwrap_or_else(|| panic!("{report}"));
        assert_starts_with(failure, "not linearizable");
        assert_contains(failure, "sends `get");
        assert_contains(cause, "in two replays");
        assert_contains(cause, "`HashSet`");
    }
}

#[test]
fn invariants_that_never_apply_do_not_pass() {
    let error = hunt(&alone(servers::<NEVER_COMMITS>()))
        .runs(5)
        .without_faults()
        .check_invariants()
        .unwrap_err();
    assert!(error.to_string().starts_with("no entry was ever committed"), "{error}");

    let error = hunt(&alone(servers::<NEVER_ELECTS>()))
        .runs(5)
        .check_invariants()
        .unwrap_err();
    assert!(error.to_string().starts_with("no server ever led"), "{error}");
}
