//! A store and a seed get the same verdict from the API, from the command and from the page's workers.
#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "tests may panic")]

use std::env;
use std::process::{Command, ExitCode};
use std::sync::LazyLock;

use kvs_lesson::library::Library;
use kvs_lesson::share;
use kvs_lesson::work::{Dispatcher, Job, JobReport, SearchJob};
use kvs_sim::Recording;
use kvs_zoo::backend::{Gossip, Local, Raft};
use kvs_zoo::catalog::StoreInfo;
use kvs_zoo::prelude::*;
use kvs_zoo::time::Time;
use kvs_zoo::values::Siblings;
use kvs_zoo::{Hunt, Testable};
use libtest_mimic::{Arguments, Trial};
use serde::de::DeserializeOwned;

/// If this variable is set, the program is the command `kvs`.
const AS_COMMAND: &str = "KVS_TEST_AS_COMMAND";
/// From seed 101 on, runs vary their options.
const SEED: u32 = 81;
const RUNS: u32 = 45;

#[derive(Debug, PartialEq)]
enum Verdict {
    /// With the servers, the faults, and what was checked.
    Passed(String),
    /// With the seed of the smallest run, and the times of its inputs.
    Failed(Vec<serde_json::Value>),
}

impl Verdict {
    fn passed(setting: &str, checked: &str) -> Self {
        Self::Passed(format!("{RUNS} random runs ({setting}). Checked: {checked}."))
    }

    fn failed(run: &Recording) -> Self {
        let inputs = run
            .inputs()
            .iter()
            .map(|(moment, _)| serde_json::to_value(moment.time).unwrap());
        Self::Failed([run.seed.into()].into_iter().chain(inputs).collect())
    }
}

/// The greatest number so far. Unless it `IS_RIGHT`, the number that arrives last wins.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Record<const IS_RIGHT: bool>(u32);

impl<const IS_RIGHT: bool> Merge for Record<IS_RIGHT> {
    fn merge(&mut self, other: &Self) -> bool {
        let before = self.0;
        self.0 = if IS_RIGHT { before.max(other.0) } else { other.0 };
        self.0 != before
    }
}

impl<const IS_RIGHT: bool> Crdt for Record<IS_RIGHT> {
    type Update = u32;

    fn update(&mut self, score: &u32, _: Replica) {
        self.0 = self.0.max(*score);
    }

    fn random_update(random: &mut Random<'_>) -> u32 {
        random.below(100)
    }
}

fn records<const IS_RIGHT: bool>() -> KVSServer<Record<IS_RIGHT>, Gossip, Sticky> {
    KVSServer::new(Gossip::default(), Sticky)
}

fn raft() -> KVSServer<KeyValue, Raft, Leader> {
    KVSServer::new(Raft, Leader)
}

fn gossip() -> KVSServer<Siblings, Gossip, Sticky> {
    KVSServer::new(Gossip::default(), Sticky)
}

/// Returns the stores of the book, and two that only this test has.
fn library() -> &'static Library {
    static LIBRARY: LazyLock<Library> = LazyLock::new(|| {
        let right = records::<true>().into_store(StoreInfo::named("records")).unwrap();
        let wrong = records::<false>()
            .into_store(StoreInfo::named("wrong-records"))
            .unwrap();
        kvs_book::library().catalog().with([right, wrong]).unwrap().into()
    });
    &LIBRARY
}

fn main() -> ExitCode {
    if env::var_os(AS_COMMAND).is_some() {
        return kvs_cli::main(library().clone());
    }
    libtest_mimic::run(&Arguments::from_args(), trials()).exit_code()
}

fn trials() -> Vec<Trial> {
    const LINEARIZABLE: Option<Guarantee> = Some(Guarantee::Linearizability);
    vec![
        trial("raft_passes", || compare(&raft(), "raft", None, None)),
        trial("raft_with_local_reads_is_not_linearizable", || {
            let store = raft().local_reads();
            compare(&store, "raft reads=local", LINEARIZABLE, Some("Linearizable"));
        }),
        trial("gossip_passes", || {
            compare(&gossip(), "replicated routing=sticky", None, None);
        }),
        trial("gossip_is_not_linearizable", || {
            let store = gossip();
            compare(&store, "replicated routing=sticky", LINEARIZABLE, Some("Linearizable"));
        }),
        trial("local_without_deduplication_differs_from_a_map", || {
            let store = KVSServer::<KeyValue, _, _>::new(Local, Sticky).option("dedupe", "off");
            compare(&store, "local dedupe=off", None, Some("reference map"));
        }),
        trial("small_raft_passes", || {
            compare(&kvs_book::raft::server(), "small-raft", None, None);
        }),
        trial("small_raft_that_votes_twice_breaks_election_safety", || {
            let store = kvs_book::raft::server().without_rule(kvs_book::raft::Rule::VoteOnce);
            compare(&store, "small-raft vote-once=off", None, Some("election safety"));
        }),
        trial("small_gossip_passes", || {
            compare(&kvs_book::merge::server(), "small-gossip", None, None);
        }),
        trial("small_gossip_without_anti_entropy_does_not_converge", || {
            let store = kvs_book::merge::server().option("anti-entropy", "off");
            compare(
                &store,
                "small-gossip anti-entropy=off",
                None,
                Some("Eventually consistent"),
            );
        }),
        trial("fencing_passes", || {
            compare(&kvs_book::lock::server(), "fencing", None, None);
        }),
        trial("custom_crdt_passes", || {
            compare(&records::<true>(), "records", None, None);
        }),
        trial("custom_crdt_that_overwrites_is_not_commutative", || {
            compare(&records::<false>(), "wrong-records", None, Some("commutativity"));
        }),
    ]
}

/// Returns a trial that fails if `test` panics.
fn trial(name: &str, test: fn()) -> Trial {
    Trial::test(name, move || {
        test();
        Ok(())
    })
}

/// Compares the API's verdict on a composed store with those of the command and the page on a store of the catalog.
/// `words` has that store's name and options, and `broken` the property that it lacks.
fn compare(composed: &impl Testable, words: &str, goal: Option<Guarantee>, broken: Option<&str>) {
    let words: Vec<&str> = words.split(' ').collect();
    let mut listed = library().catalog().get(words[0]).config();
    for (name, value) in words[1..].iter().map(|option| option.split_once('=').unwrap()) {
        listed.set(name, value).unwrap();
    }

    let of_api = in_test(&hunt(composed), goal);
    let (of_command, broken_in_command) = in_command(&words, goal);
    let (of_page, broken_in_page) = in_page(&Recording::new(listed, 1), goal);

    assert_eq!(of_command, of_api, "the command and the API");
    assert_eq!(of_page, of_api, "the page and the API");
    assert_eq!(broken_in_command.as_deref(), broken, "the command");
    assert_eq!(broken_in_page.as_deref(), broken, "the page");
}

fn in_test(hunt: &Hunt, goal: Option<Guarantee>) -> Verdict {
    let hunt = hunt.clone().seed(Seed(SEED.into())).runs(RUNS).threads(1);
    match goal.map_or_else(|| hunt.check_all(), |goal| hunt.check(goal)) {
        Ok(summary) => Verdict::passed(&summary.setting(), &summary.checked()),
        Err(Error::Failed(report)) => {
            let mut lines = report.saved_run().unwrap().lines();
            let _script = lines.next_back();
            let values = lines.map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap());
            Verdict::Failed(
                values
                    .map(|line| line.get("seed").unwrap_or(&line[0]["time"]).clone())
                    .collect(),
            )
        }
        Err(error) => panic!("{error}"),
    }
}

fn in_command(words: &[&str], goal: Option<Guarantee>) -> (Verdict, Option<String>) {
    let mut command = Command::new(env::current_exe().unwrap());
    command
        .env(AS_COMMAND, "1")
        .args(["--json", "hunt", "--threads=5"])
        .args(words);
    command
        .arg(format!("--seed={SEED}"))
        .env("KVS_HUNT_RUNS", RUNS.to_string());
    let output = command
        .args(goal.map(|goal| format!("--guarantee={}", goal.name())))
        .output()
        .unwrap();
    let json: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    let text = |value: &serde_json::Value| value.as_str().unwrap_or_else(|| panic!("{output:?}")).to_owned();
    if output.status.success() {
        return (Verdict::passed(&text(&json["setting"]), &text(&json["checked"])), None);
    }
    let run = &json["violation"]["run"];
    let times = run["inputs"].as_array().unwrap().iter().map(|input| &input[0]["time"]);
    (
        Verdict::Failed([&run["seed"]].into_iter().chain(times).cloned().collect()),
        Some(text(&json["violation"]["name"])),
    )
}

/// Plays three workers, of which the last one that has got a job always finishes first.
fn in_page(run: &Recording, goal: Option<Guarantee>) -> (Verdict, Option<String>) {
    let run = share::encode(run, Time::ZERO);
    let order = SearchJob {
        run,
        seed: SEED,
        runs: RUNS,
        goal,
        checks_invariants: true,
        excluded_faults: Vec::new(),
        scene_requests: Vec::new(),
        is_for_stage: false,
        code: None,
        lab: None,
    };
    let mut dispatcher = Dispatcher::new(order, library().catalog()).unwrap();
    let mut jobs: Vec<Job> = (0..3).filter_map(|_| dispatcher.next_job(Vec::new())).collect();
    loop {
        let mut last = None;
        posted(&jobs.pop().expect("the last job gives a verdict"))
            .execute(library(), &mut |report| last = Some(report));
        match posted(&last.unwrap()) {
            JobReport::Simulated(results) => jobs.extend(dispatcher.next_job(results)),
            JobReport::NoViolation(_, text) => {
                return (Verdict::Passed(text.split(" Not tested").next().unwrap().into()), None);
            }
            JobReport::Found(found) => {
                return (
                    Verdict::failed(&share::decode(&found.run, library().catalog()).unwrap().0),
                    Some(found.name),
                );
            }
            other => panic!("{other:?}"),
        }
    }
}

/// Returns a message as it arrives at a worker, or at the page.
fn posted<M: Serialize + DeserializeOwned>(message: &M) -> M {
    postcard::from_bytes(&postcard::to_allocvec(message).unwrap()).unwrap()
}
