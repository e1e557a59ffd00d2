//! Tests the searches: a counterexample must replay, and a shrunk one must be minimal.

use std::sync::Arc;

use kvs_check::{Budget, Verdict};
use kvs_core::stores::local::Unreplicated;
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Request, Response, Value};
use kvs_process::options::Options;
use kvs_process::process::{NodeId, Server};
use kvs_process::store::invariant::{Invariant, InvariantList, InvariantResult, check};
use kvs_process::store::{Claim, ClusterConfig, Fault, Faults, Guarantee, PartNames, StoreProtocol};
use kvs_process::time::Time;
use kvs_sim::check::{CheckedRun, Judge};
use kvs_sim::explore::exhaustive::{
    Bounds, ClusterState, SearchLimits, StateSpace, Transition, exploration_config, explore, search,
};
use kvs_sim::explore::{Counterexample, RandomRuns, first_violation, shrink};
use kvs_sim::schedule::Schedule;
use kvs_sim::{Input, Recording, Runner};

use crate::support::{catalog, parse_schedule};

fn config(name: &str, options: &[(&str, &str)]) -> ClusterConfig {
    let mut config = catalog().find(name).expect("it is in the catalog").config();
    for (name, value) in options {
        config.set(name, value).unwrap_or_else(|error| panic!("{error}"));
    }
    config
}

/// Returns a search that checks only the guarantees to clients, not the internal invariants.
fn hunt(name: &str, options: &[(&str, &str)]) -> RandomRuns {
    RandomRuns {
        checks_invariants: false,
        ..RandomRuns::new(config(name, options))
    }
}

fn find(hunt: &RandomRuns, runs: u64) -> Counterexample {
    (1..=runs)
        .find_map(|seed| hunt.run(seed))
        .unwrap_or_else(|| panic!("nothing in {runs} runs: {hunt:?}"))
}

/// A store, its changed options, and the number of random runs within which clients see a violation.
type Mutant = (&'static str, &'static [(&'static str, &'static str)], u64);

/// The safety options whose absence clients can observe.
const SEEN_BY_CLIENTS: &[Mutant] = &[
    ("local", &[("pipeline", "split")], 200),
    ("local", &[("dedupe", "off"), ("duplication", "25%")], 200),
    ("local", &[("journal", "on"), ("sync-before-reply", "off")], 200),
    ("local", &[("journal", "on"), ("disk", "lying")], 200),
    ("replicated", &[("values", "lww-wrapper")], 200),
    (
        "replicated",
        &[("values", "mv-register"), ("new-incarnation", "off")],
        2_000,
    ),
    ("replicated", &[("anti-entropy", "off"), ("counter-limit", "1")], 200),
    ("replicated", &[("replicated-into", "second-store")], 200),
    ("sharded", &[("routing", "sticky"), ("handoff", "a-few-tries")], 2_000),
];

#[test]
fn tiny_runs_have_only_the_faults_of_their_search() {
    let with = |faults| RandomRuns {
        faults: Faults::new(faults),
        ..hunt("abd", &[("ask-majority", "off")])
    };
    let (delays, crashes) = (with(&[Fault::Delay]), with(&[Fault::Crash]));
    let runs: Vec<_> = (1..=400).filter_map(|seed| delays.tiny_runs(seed)).collect();
    let faults: Faults = runs
        .iter()
        .flat_map(|run| run.recording.inputs())
        .filter_map(|(_, input)| input.fault())
        .collect();
    assert_eq!(faults, delays.faults);
    assert!((1..=400).all(|seed| crashes.tiny_runs(seed).is_none()));
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn disabled_safety_options_are_detected_and_shrunk_runs_replay() {
    for (name, options, runs) in SEEN_BY_CLIENTS {
        let found = find(&hunt(name, options), *runs);
        let small = shrink(&found, &mut |_| true);
        let inputs = |counterexample: &Counterexample| counterexample.recording.inputs().len();
        println!(
            "{name} {options:?}: {} ({} inputs, then {})",
            small.violation,
            inputs(&found),
            inputs(&small)
        );
        assert_eq!(small.violation.name(), found.violation.name());
        let whole = Schedule::from_recording(&found.recording).to_string();
        assert_eq!(parse_schedule(&whole).err(), None, "{whole}");
        assert!(inputs(&small) <= 12, "{}", Schedule::from_recording(&small.recording));

        // Printed as a schedule and parsed again, the run breaks the same guarantee.
        let text = Schedule::from_recording(&small.recording).to_string();
        let again = parse_schedule(&text)
            .unwrap_or_else(|error| panic!("{error}\n{text}"))
            .run(&mut ());
        assert_eq!(again.failure, None, "{text}");
        let again = first_violation(&again.recording, small.at, false).expect("it breaks again");
        assert_eq!(again.violation, small.violation, "{text}");

        // Each input is necessary.
        for left_out in 0..inputs(&small) {
            let mut rest = small.recording.inputs().to_vec();
            rest.remove(left_out);
            let mut recording = Recording::new(small.recording.config.clone(), small.recording.seed);
            recording.swap_tail(0, rest);
            let violation = first_violation(&recording, small.at, false).map(|found| found.violation.name());
            assert_ne!(violation, Some(small.violation.name()), "{left_out} of\n{text}");
        }
    }
}

/// Checking the guarantees after every return gives the same verdicts as checking once at the end.
#[test]
#[ignore = "slow: the second tier runs it"]
fn incremental_and_final_verdicts_agree() {
    for (name, options) in [
        ("local", &[("dedupe", "off"), ("duplication", "25%")][..]),
        ("replicated", &[]),
        ("local", &[]),
    ] {
        for seed in 0..30 {
            let config = config(name, options);
            let mut hunt = RandomRuns::new(config.clone());
            // With hundreds of requests, judging after each return takes minutes.
            hunt.faults = hunt.faults.without(&[Fault::Overload]);
            let mut observer = ();
            let mut run = kvs_sim::explore::RandomRun::new(&hunt, seed, &mut observer);
            let _breach = run.play_fault_phase();
            let recording = run.runner().recording().clone();
            let until = run.runner().now();

            let mut runner = Runner::new(recording, &mut ());
            let mut follows = Judge::new(&config);
            let mut seen = 0;
            while runner.has_step_by(until) {
                runner.step(&mut ());
                let events = runner.history().events().len();
                if events > seen {
                    seen = events;
                    let _so_far = follows.judge(&CheckedRun::so_far(&runner), Budget::LIVE);
                }
            }
            let run = CheckedRun::so_far(&runner);
            let late = Judge::new(&config).judge(&run, Budget::PATIENT);
            for (followed, late) in follows.judge(&run, Budget::LIVE).into_iter().zip(late) {
                assert_eq!(followed.guarantee, late.guarantee);
                let kind = |verdict: &Verdict<_>| match verdict {
                    Verdict::Holds => "holds",
                    Verdict::Broken(_) => "broken",
                    Verdict::Undecided(_) => "undecided",
                };
                assert_eq!(
                    kind(&followed.verdict),
                    kind(&late.verdict),
                    "{name} {seed} {:?}",
                    followed.guarantee
                );
            }
        }
    }
}

/// M46: if the checker treats operations with an unknown outcome as failed, it accuses a correct store.
#[test]
fn an_unknown_outcome_is_not_a_failure() {
    use kvs_check::linearizable::Linearizability;
    use kvs_check::model::{StoreModel, StoreOp};
    use kvs_process::model::{KVSResponse, Outcome};
    use kvs_sim::HistoryEvent;
    let hunt = RandomRuns {
        faults: Faults::INJECTABLE.without(&[Fault::Crash, Fault::Wipe, Fault::FlippedBit, Fault::DamagedFile]),
        ..RandomRuns::new(config("local", &[("retries", "1"), ("loss", "25%")]))
    };
    let mut accused = 0;
    for seed in 0..60 {
        let mut observer = ();
        let mut run = kvs_sim::explore::RandomRun::new(&hunt, seed, &mut observer);
        assert_eq!(
            run.play_fault_phase().map_err(|violation| violation.to_string()),
            Ok(()),
            "seed {seed}"
        );
        let history = run.runner().history();
        let mut mistaken = Linearizability::new(StoreModel { has_one_key: true });
        let mut numbers = vec![None; history.operations().len()];
        let name = |text: &str| {
            text.bytes()
                .fold(7, |sum: u32, byte| sum.wrapping_mul(31) + u32::from(byte))
        };
        for event in history.events() {
            let (HistoryEvent::Called(place) | HistoryEvent::Returned(place)) = *event;
            let operation = &history.operations()[place];
            let outcome = operation.ended.as_ref().map(|ended| &ended.outcome);
            let op = match (operation.op(), outcome) {
                (_, None | Some(Outcome::Maybe | Outcome::Unavailable)) => continue,
                (KVSOperation::Put(_, value), _) => StoreOp::write(0, Some(name(value.as_str()).into())),
                (KVSOperation::Delete(_), _) => StoreOp::write(0, None),
                (KVSOperation::Get(_), Some(Outcome::Ok(KVSResponse::GetResult { values, .. }))) => {
                    StoreOp::read(0, values.first().map(|value| name(value.as_str()).into()))
                }
                _ => panic!("an answer of another kind"),
            };
            match event {
                HistoryEvent::Called(_) => {
                    let part = name(operation.op().key().expect("one key").as_str()) % 100;
                    numbers[place] = Some(mistaken.call(part, op));
                }
                HistoryEvent::Returned(_) => {
                    if let Some(number) = numbers[place] {
                        mistaken.returned(number, op);
                    }
                }
            }
        }
        accused += u32::from(mistaken.judge(Budget::LIVE).is_broken());
    }
    assert!(accused > 0, "the mistake was never noticed");
}

// ---- exhaustive search

fn put(client: u32, key: &str, value: &str, to: u32) -> (NodeId, Call) {
    let op = KVSOperation::Put(Key::new(key).expect("short"), Value::new(value).expect("short"));
    (
        NodeId(client),
        Call {
            op,
            to: Some(NodeId(to)),
        },
    )
}

fn get(client: u32, key: &str, to: u32) -> (NodeId, Call) {
    (
        NodeId(client),
        Call {
            op: KVSOperation::Get(Key::new(key).expect("short")),
            to: Some(NodeId(to)),
        },
    )
}

#[test]
fn every_run_of_a_small_single_server_is_linearizable() {
    let calls = [put(1, "k", "1", 0), put(2, "k", "2", 0), get(1, "k", 0), get(2, "k", 0)];
    let bounds = Bounds {
        duplicates: 1,
        drops: 1,
        timers: 1,
        ..Bounds::default()
    };
    let explored = explore(&config("local", &[]), &calls, bounds, &mut |_| true);
    assert!(explored.is_complete && explored.found.is_none(), "{explored:?}");
    assert!(explored.states > 500, "{}", explored.states);
}

/// A single server with an invariant that forbids answering two clients in this order.
#[derive(Clone, Debug, PartialEq)]
struct ForbiddenOrder {
    clients: [NodeId; 2],
    answered: Vec<NodeId>,
}

impl Options for ForbiddenOrder {}

impl StoreProtocol for ForbiddenOrder {
    fn part(&self) -> PartNames {
        Unreplicated.part()
    }

    fn build(&self, config: &ClusterConfig, servers: &Arc<[NodeId]>) -> Vec<Server> {
        Unreplicated.build(config, servers)
    }

    fn claims(&self, config: &ClusterConfig) -> Vec<Claim> {
        Unreplicated.claims(config)
    }

    fn invariants(&self, _config: &ClusterConfig, list: &mut InvariantList) {
        list.add(self.clone());
    }
}

impl Invariant for ForbiddenOrder {
    fn on_reply(&mut self, _server: NodeId, request: &Request, _response: &Arc<Response>) -> InvariantResult {
        self.answered.push(request.id.client.node);
        check(self.answered != self.clients, "order", || {
            "the order is forbidden".into()
        })
    }
}

/// Two reads lead to the same state in either order, so one of the orders ends in a state that the search has seen.
#[test]
fn a_violation_is_found_even_if_its_step_ends_in_a_known_state() {
    let calls = [get(1, "k", 0), get(2, "k", 0)];
    for clients in [[1, 2], [2, 1]] {
        let config = ClusterConfig::new(ForbiddenOrder {
            clients: clients.map(NodeId),
            answered: Vec::new(),
        });
        let explored = explore(&config, &calls, Bounds::default(), &mut |_| true);
        assert!(explored.found.is_some(), "{clients:?}");
    }
}

/// A state that is explored in every order of steps.
#[derive(Clone)]
struct AllOrders(ClusterState);

impl StateSpace for AllOrders {
    type Choice = Transition;

    fn fingerprint(&self) -> u128 {
        self.0.fingerprint()
    }

    fn add_choices(&self, choices: &mut Vec<Transition>) {
        self.0.add_choices(choices);
    }

    fn after(self, step: &Transition) -> Self {
        Self(self.0.after(step))
    }
}

#[test]
fn leaving_out_redundant_orders_misses_no_state() {
    let calls = |first: u32| [put(first, "k", "1", 0), get(first + 1, "k", 0)];
    let clients = ("clients", "2");
    for (store, options, bounds) in [
        (
            "replicated",
            [("replicas", "2"), clients],
            Bounds {
                drops: 1,
                crashes: 1,
                ..Bounds::default()
            },
        ),
        ("primary-backup", [("replicas", "2"), clients], Bounds::default()),
        (
            "abd",
            [("replicas", "2"), clients],
            Bounds {
                duplicates: 1,
                ..Bounds::default()
            },
        ),
    ] {
        let config = exploration_config(&config(store, &options));
        let first = ClusterState::new(&config, &calls(config.servers), bounds);
        let limits = SearchLimits {
            states: 40_000,
            breadth: 1 << 10,
        };
        let all = search(AllOrders(first.clone()), limits, |_| None::<()>, &mut |_| true);
        let fewer = search(first, limits, |_| None::<()>, &mut |_| true);
        println!(
            "{store}: {} states, {} steps, {} of them needed",
            all.states, all.steps, fewer.steps
        );
        assert!(all.is_complete && fewer.is_complete, "{store}");
        assert_eq!(all.states, fewer.states, "{store}");
        assert!(fewer.steps < all.steps, "{store}");
    }
}

/// A late duplicate breaks this store: one duplicated message is enough, and without duplicates nothing breaks.
#[test]
fn without_dedupe_one_duplicate_breaks_linearizability() {
    let calls = [put(1, "k", "1", 0), put(2, "k", "2", 0), get(2, "k", 0), get(2, "k", 0)];
    let without_dedupe = config("local", &[("dedupe", "off")]);
    let found = explore(
        &without_dedupe,
        &calls,
        Bounds {
            duplicates: 1,
            ..Bounds::default()
        },
        &mut |_| true,
    );
    let found = found.found.expect("it is there");
    assert_eq!(found.violation.name(), "reference map");
    let text = Schedule::from_recording(&found.recording).to_string();
    let again = parse_schedule(&text)
        .unwrap_or_else(|error| panic!("{error}\n{text}"))
        .run(&mut ());
    assert!(first_violation(&again.recording, found.at, true).is_some(), "{text}");
    let without = explore(&without_dedupe, &calls, Bounds::default(), &mut |_| true);
    assert!(without.is_complete && without.found.is_none());
}

/// Without a journal, a crash erases the server's memory of finished requests. A late copy of a request then runs again
/// and overwrites a newer value. The guarantee has ended with the crash, so this is no violation.
#[test]
fn late_duplicate_after_a_crash_is_no_violation() {
    let text = "zoo local clients=2 latency-min=1ms latency-max=1ms
        hold Request C1->S1
        C1: put k=old
        run 1ms
        release Request C1->S1
        duplicate Request C1->S1
        hold Request C1->S1 #1
        run 1s
        crash S1
        restart S1
        C2: put k=new expect ok
        release Request C1->S1 #1
        run 1s
        expect S1 k = old";
    let outcome = parse_schedule(text)
        .unwrap_or_else(|error| panic!("{error}"))
        .run(&mut ());
    assert_eq!(outcome.failure, None);
    let found = first_violation(&outcome.recording, outcome.end, true);
    assert!(found.is_none(), "{found:?}");
}

/// M10, as seen by clients: a client reads an answer but not the question that it replies to. That breaks causal
/// consistency.
#[test]
fn missing_dependency_breaks_causal_consistency() {
    let schedule = parse_schedule(include_str!("schedules/effect_without_cause.kvs")).expect("a valid schedule");
    let broken = schedule.parts().map(|half| {
        let outcome = half.run(&mut ());
        first_violation(&outcome.recording, outcome.end, false).map(|found| found.violation)
    });
    let [Some(violation), None] = &broken.collect::<Vec<_>>()[..] else {
        panic!("must break without causal delivery, and only then")
    };
    assert!(
        matches!(violation.name(), "Causal, converging" | "Causal")
            || violation.to_string().contains("had seen something that depends on"),
        "{violation}"
    );
}

/// A call can wait behind another one of its client. Listed at that time, a stale read would come before its write.
#[test]
#[ignore = "slow: the second tier runs it"]
fn a_shrunk_run_lists_calls_in_the_order_in_which_they_begin() {
    let gossip = config("gossip", &[]);
    let hunt = RandomRuns {
        target: Some(Guarantee::Linearizability).into(),
        ..RandomRuns::new(gossip)
    };
    let mut compared = 0;
    for found in (1..=16).filter_map(|seed| hunt.run(seed)) {
        let small = shrink(&found, &mut |_| true);
        let listed = small.recording.inputs().iter().filter_map(|(_, input)| match input {
            Input::Call { client, call } => Some((*client, &call.op)),
            _ => None,
        });
        let runner = Runner::until(small.recording.clone(), small.at);
        let mut begun = runner
            .history()
            .operations()
            .iter()
            .map(|operation| (operation.client(), operation.op()));
        for call in listed {
            assert!(begun.any(|other| other == call), "{}", small.schedule());
            compared += 1;
        }
    }
    assert!(compared > 20, "{compared}");
}

/// The predicate asks only for a crash that follows a write of `y`.
#[test]
fn shrinking_keeps_what_the_predicate_needs_and_stops_at_its_budget() {
    let text = "zoo replicated\nput x=1\nrun 1s\npause R2\nput y=2\nrun 1s\nresume R2\ncrash R3\nget x\nrun 1s";
    let recording = parse_schedule(text).expect("a schedule").run(&mut ()).recording;
    let shrunk = |replays_max| {
        let mut replays = 0;
        let mut fails = |run: &Recording, _| {
            replays += 1;
            let writes_y =
                |input: &Input| matches!(input, Input::Call { call, .. } if call.op.to_string() == "put y=2");
            let mut later = run.inputs().iter().skip_while(|(_, input)| !writes_y(input));
            later
                .find(|(_, input)| input.fault() == Some(Fault::Crash))
                .map(|(at, _)| at.time)
        };
        let (small, at) = kvs_sim::shrink::shrink(recording.clone(), Time::from_us(3_000_000), replays_max, &mut fails);
        (small.inputs().len(), small.config.servers, at, replays)
    };
    let (inputs, servers, at, _) = shrunk(u64::MAX);
    assert_eq!((inputs, servers, at), (2, 1, Time::ZERO));
    assert_eq!(shrunk(1), (6, 3, Time::from_us(2_000_000), 1));
}
