//! Whole protocols.

use std::collections::BTreeMap;

use kvs_process::store::ClusterConfig;
use kvs_sim::explore;
use kvs_zoo::backend::Raft;
use kvs_zoo::prelude::*;
use kvs_zoo::time::Time;
use kvs_zoo::{Hunt, Summary};

use crate::machines::{ONE, Queue};
use crate::{fails, passes};

const RIGHT: u8 = 0;
const NO_SYNC: u8 = 1;
const NO_DEDUPE: u8 = 2;
const SILENT: u8 = 3;
const FRAGILE_BOOT: u8 = 4;
const BUSY: u8 = 5;
const ECHOES: u8 = 6;
const RETIRES: u8 = 7;
const TWO_LEADERS: u8 = 8;
const FORGETS_IDS: u8 = 9;
const READS_EARLY: u8 = 10;

/// The first server executes all commands of any machine. The others forward them.
#[derive(Clone, Debug)]
struct Central<M, const BUG: u8> {
    machine: M,
    last: BTreeMap<NodeId, RequestId>,
    leads: bool,
}

impl<M: StateMachine, const BUG: u8> Process<M> for Central<M, BUG> {
    type Message = Request<M::Command>;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self, M>) -> Self {
        let saved = cx.load();
        assert!(BUG != FRAGILE_BOOT || saved.is_none(), "can't recover");
        if BUG == BUSY {
            cx.set_timer((), Duration::ZERO);
        }
        let leads = cx.me() == NodeId(0) && (BUG != RETIRES || saved.is_none());
        let (machine, last) = saved.unwrap_or_default();
        Self {
            machine,
            last: if BUG == FORGETS_IDS { BTreeMap::new() } else { last },
            leads,
        }
    }

    fn on_request(&mut self, request: Request<M::Command>, cx: &mut Context<'_, Self, M>) {
        let (id, command) = (request.id, request.op.clone());
        self.leads |= BUG == TWO_LEADERS;
        if BUG == ECHOES {
            return cx.broadcast(request);
        }
        if !self.leads {
            return if cx.me() == NodeId(0) {
                cx.refuse(id);
            } else {
                cx.send(NodeId(0), request);
            };
        }
        if BUG == SILENT || (BUG != NO_DEDUPE && self.last.get(&id.client.node) >= Some(&id)) {
            return;
        }
        self.last.insert(id.client.node, id);
        let response = self.machine.apply_command(&command);
        cx.save(&(&self.machine, &self.last));
        let is_early = BUG == NO_SYNC || (BUG == READS_EARLY && M::is_read(&command));
        if is_early {
            cx.reply(id, response);
        } else {
            cx.durably().reply(id, response);
        }
    }

    fn on_message(&mut self, _from: NodeId, request: Self::Message, cx: &mut Context<'_, Self, M>) {
        self.on_request(request, cx);
    }

    fn on_timer(&mut self, (): (), cx: &mut Context<'_, Self, M>) {
        cx.set_timer((), Duration::ZERO);
    }
}

impl<M: StateMachine, const BUG: u8> Central<M, BUG> {
    fn invariant(servers: &[&Self]) -> Result<(), String> {
        if servers.iter().filter(|server| server.leads).count() > 1 {
            Err("two leaders".into())
        } else {
            Ok(())
        }
    }
}

fn central<M: StateMachine, const BUG: u8>() -> Hunt {
    hunt(&Servers::<Central<M, BUG>, M>::new(3).invariant("one leader", Central::invariant))
}

fn surviving<M: StateMachine, const BUG: u8>(survives: Survives) -> Hunt {
    hunt(&Servers::<Central<M, BUG>, M>::new(3).surviving(survives)).runs(100)
}

fn check<const BUG: u8>() -> Result<Summary, Error> {
    central::<KeyValue, BUG>().check(Guarantee::Linearizability)
}

#[test]
fn right_protocol_passes() {
    passes(surviving::<KeyValue, RIGHT>(Survives::TransientFaults).check(Guarantee::Linearizability));
    passes(central::<KeyValue, RIGHT>().runs(50).check(Guarantee::Convergence));
    passes(
        surviving::<Queue<ONE>, RIGHT>(Survives::TransientFaults)
            .runs(50)
            .check(Guarantee::Linearizability),
    );
    let torn = Servers::<Central<KeyValue, RIGHT>>::new(3).option("crash-fate", "torn");
    passes(hunt(&torn).runs(100).check(Guarantee::Linearizability));
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn request_reaches_a_server_at_most_once_even_across_crashes() {
    let alone = Servers::<Central<Queue<ONE>, NO_DEDUPE>, _>::new(1);
    passes(hunt(&alone).runs(200).check(Guarantee::Linearizability));
    fails(
        hunt(&alone.option("retries", 3)).check(Guarantee::Linearizability),
        "not linearizable",
        5,
    );
}

#[test]
fn mistakes_of_protocols_are_found() {
    fails(check::<NO_SYNC>(), "not linearizable", 4);
    fails(
        central::<Queue<ONE>, NO_DEDUPE>().check(Guarantee::Linearizability),
        "not linearizable",
        5,
    );
    fails(check::<FRAGILE_BOOT>(), "S1: panicked at tests", 3);
    fails(
        check::<TWO_LEADERS>(),
        "the invariant \"one leader\" is broken: two leaders",
        1,
    );
    let retires = surviving::<KeyValue, RETIRES>(Survives::TransientFaults);
    fails(retires.check(Guarantee::Linearizability), "All servers are up", 4);
}

#[test]
fn a_store_on_one_server_does_not_survive_a_minority() {
    let hunt = surviving::<KeyValue, RIGHT>(Survives::AnyMinority).runs(20);
    let cut = hunt.clone().without(Fault::Crash).check(Guarantee::Linearizability);
    fails(cut, "S1 is cut off, but S2 and S3 should be enough", 2);
    let stall = fails(
        hunt.clone().without(Fault::Partition).check(Guarantee::Linearizability),
        "S1 is down",
        2,
    );
    insta::assert_snapshot!(stall.reason());
    fails(
        hunt.replay(stall.saved_run().unwrap())
            .check(Guarantee::Linearizability),
        "S1 is down",
        3,
    );
}

#[test]
fn a_pass_says_which_progress_was_checked() {
    let minority = surviving::<KeyValue, RIGHT>(Survives::AnyMinority);
    for (hunt, words) in [
        (central::<KeyValue, RIGHT>(), "not tested: progress"),
        (minority.clone().without_progress(), "not tested: progress"),
        (minority.without_faults(), "progress with all servers up"),
        (
            hunt(&KVSServer::<KeyValue, _, _>::new(Raft, Leader).replicas(5)),
            "progress with 2 servers lost",
        ),
    ] {
        let summary = hunt.runs(10).check(Guarantee::Linearizability).unwrap().to_string();
        assert!(summary.contains(words), "{summary}");
    }
}

#[test]
fn the_search_of_the_command_and_the_page_finds_a_stall_that_is_no_list_of_moves() {
    let servers = Servers::<Central<KeyValue, RIGHT>>::new(3).surviving(Survives::AnyMinority);
    let hunt = explore::RandomRuns::new(ClusterConfig::try_from(servers).unwrap());
    let stall = explore::shrink(&(1..=20).find_map(|seed| hunt.run(seed)).unwrap(), &mut |_| true);
    assert_eq!(
        (stall.violation.name(), stall.recording.inputs().len()),
        ("Progress", 2)
    );
    assert!(kvs_sim::moves::reduce(&stall).is_none());
}

#[test]
fn invariants_add_up_and_a_failure_names_the_one_that_breaks() {
    let broken = |first: usize, second: usize| {
        let at_least = |least| {
            move |up: &[&_]| {
                if up.len() >= least {
                    Ok(())
                } else {
                    Err("too few are up".into())
                }
            }
        };
        let store = Servers::<Central<KeyValue, RIGHT>>::new(3)
            .invariant("first", at_least(first))
            .invariant("second", at_least(second));
        let mut cluster = Cluster::new(&store, Seed(1)).unwrap();
        let result = cluster
            .crash(NodeId(2))
            .and_then(|()| cluster.run_for(Duration::from_secs(1)));
        result.err().map(|error| error.failure().unwrap().name())
    };
    assert_eq!(
        [broken(3, 0), broken(0, 3), broken(2, 2)],
        [Some("first"), Some("second"), None]
    );
}

#[test]
fn the_search_of_the_command_and_the_page_checks_the_invariant_of_a_process() {
    fn violation<const BUG: u8>() -> Option<&'static str> {
        let servers = Servers::<Central<KeyValue, BUG>>::new(3).invariant("one leader", Central::invariant);
        let store = ClusterConfig::try_from(servers).unwrap();
        let hunt = explore::RandomRuns::new(store);
        (1..=5)
            .find_map(|seed| hunt.run(seed))
            .map(|counterexample| counterexample.violation.name())
    }
    assert_eq!(violation::<TWO_LEADERS>(), Some("one leader"));
    assert_ne!(violation::<RIGHT>(), Some("one leader"));
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_restart_right_after_a_reply_shows_what_a_single_server_forgets() {
    fn check<const BUG: u8>() -> Result<Summary, Error> {
        let store = Servers::<Central<KeyValue, BUG>>::new(1).invariant("one leader", Central::invariant);
        hunt(&store.option("retries", 3).option("retry-after", "300ms"))
            .runs(200)
            .check(Guarantee::Linearizability)
    }
    passes(check::<RIGHT>());
    fails(check::<READS_EARLY>(), "not linearizable", 8);
    fails(check::<FORGETS_IDS>(), "not linearizable", 10);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn silent_and_endless_protocols_do_not_pass() {
    assert_eq!(
        check::<SILENT>(),
        Err(Error::Invalid(
            "no read was answered in any run, so nothing was tested".into()
        ))
    );
    let once = |hunt: Hunt| {
        hunt.runs(1)
            .requests(3)
            .without_faults()
            .check(Guarantee::Linearizability)
    };
    fails(once(central::<KeyValue, BUSY>()), "is the delay of S1's timer", 0);
    fails(once(central::<KeyValue, ECHOES>()), "messages are in flight", 1);
}

/// Servers that send 3,000 heartbeats a second to each other one.
#[derive(Clone, Debug)]
struct Chatty;

impl Process for Chatty {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        cx.set_timer((), Duration::ZERO);
        Self
    }

    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        (0..150).for_each(|_| cx.broadcast(()));
        cx.set_timer((), Duration::from_millis(50));
    }
}

#[test]
fn the_backlog_of_a_paused_server_is_no_flood() {
    let mut cluster = Cluster::new(&Servers::<Chatty>::new(3), Seed(1)).unwrap();
    cluster.pause(NodeId(0)).unwrap();
    cluster.run_for(Duration::from_secs(10)).unwrap();
    cluster.resume(NodeId(0)).unwrap();
    cluster.run_for(Duration::from_millis(100)).unwrap();
}

#[test]
fn a_short_pause_excuses_no_flood() {
    let store = Servers::<Central<KeyValue, ECHOES>>::new(3);
    let mut cluster = Cluster::new(&store, Seed(1)).unwrap();
    cluster.pause(NodeId(0)).unwrap();
    cluster.resume(NodeId(0)).unwrap();
    let error = cluster.client("Alice").put("x", "1").unwrap_err();
    assert!(
        error.to_string().contains("more than 2000 messages are in flight"),
        "{error}"
    );
}

/// The write with the latest timestamp wins. Servers send a write once, or all their data again and again.
#[derive(Clone, Debug)]
struct Spreading<const REPEATS: bool> {
    data: BTreeMap<Key, (Time, Value)>,
    rounds: u32,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Spread {
    Data { entries: BTreeMap<Key, (Time, Value)> },
    Round(u32),
    Hello,
}

impl<const REPEATS: bool> Process for Spreading<REPEATS> {
    type Message = Spread;
    type Timer = &'static str;
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        if REPEATS {
            cx.set_timer("round", Duration::from_millis(500));
            cx.set_timer("never", Duration::from_millis(100));
            cx.cancel_timer("never");
        }
        Self {
            data: BTreeMap::new(),
            rounds: 0,
        }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        match op {
            KVSOperation::Get(key) => cx.reply(id, KVSResponse::found(self.data.get(&key).map(|it| it.1.clone()))),
            KVSOperation::Put(key, value) => {
                let message = Spread::Data {
                    entries: [(key, (cx.wall_clock(), value))].into(),
                };
                self.on_message(cx.me(), message.clone(), cx);
                cx.broadcast(message);
                cx.reply(id, KVSResponse::PutOk);
            }
            _ => cx.refuse(id),
        }
    }

    fn on_message(&mut self, _from: NodeId, message: Spread, _cx: &mut Context<'_, Self>) {
        match message {
            Spread::Data { entries } => entries.into_iter().for_each(|(key, entry)| {
                let mine = self.data.entry(key).or_default();
                *mine = entry.max(mine.clone());
            }),
            Spread::Round(_) | Spread::Hello => self.rounds += 1,
        }
    }

    fn on_timer(&mut self, timer: &'static str, cx: &mut Context<'_, Self>) {
        assert_eq!(timer, "round");
        cx.broadcast(Spread::Data {
            entries: self.data.clone(),
        });
        cx.broadcast(if self.rounds == 0 {
            Spread::Hello
        } else {
            Spread::Round(self.rounds)
        });
        cx.set_timer(timer, Duration::from_millis(500));
    }
}

#[test]
fn convergence_of_a_protocol_is_checked_by_reads() {
    fn check<const REPEATS: bool>() -> Result<Summary, Error> {
        hunt(&Servers::<Spreading<REPEATS>>::new(3))
            .runs(40)
            .check(Guarantee::Convergence)
    }
    passes(check::<true>());
    fails(check::<false>(), "not eventually consistent", 5);
}
