//! Runs one search through the API, the command and the page's workers.

use std::env;
use std::process::Command;

use kvs_lesson::share;
use kvs_lesson::work::{Dispatcher, Job, JobReport, SearchJob};
use kvs_sim::Recording;
use kvs_zoo::Hunt;
use kvs_zoo::prelude::*;
use kvs_zoo::time::Time;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;

use crate::{AS_COMMAND, library};

/// From seed 101 on, runs vary their options, so these runs include both kinds.
const SEED: u32 = 81;
const RUNS: u32 = 45;

#[derive(Debug, PartialEq)]
enum Verdict {
    /// With the servers, the faults, and what was checked.
    Passed(String),
    /// With the smallest failing run.
    Failed { seed: Json, input_times: Vec<Json> },
}

struct Finding {
    verdict: Verdict,
    broken_property: Option<String>,
}

impl Verdict {
    fn passed(setting: &str, checked: &str) -> Self {
        Self::Passed(format!("{RUNS} random runs ({setting}). Checked: {checked}."))
    }

    fn failed(run: &Recording) -> Self {
        let times = run.inputs().iter().map(|(moment, _)| moment.time);
        Self::Failed {
            seed: run.seed.into(),
            input_times: times.map(|time| serde_json::to_value(time).unwrap()).collect(),
        }
    }

    /// Takes a run whose inputs are pairs of a moment and an input.
    fn failed_from_json(seed: &Json, inputs: &[Json]) -> Self {
        Self::Failed {
            seed: seed.clone(),
            input_times: inputs.iter().map(|pair| pair[0]["time"].clone()).collect(),
        }
    }
}

/// Searches in all three ways, which must agree, and returns the name of the broken property. `words` has the name and
/// the options by which the command and the page know the store of `hunt`.
pub(super) fn agreed_violation(hunt: &Hunt, words: &str, goal: Option<Guarantee>) -> Option<String> {
    let words: Vec<&str> = words.split(' ').collect();
    let (store, options) = words.split_first().unwrap();
    let mut config = library().catalog().get(store).config();
    for option in options {
        let (name, value) = option.split_once('=').unwrap();
        config.set(name, value).unwrap();
    }

    let api = search_with_api(hunt, goal);
    let command = search_with_command(&words, goal);
    let page = search_with_workers(&Recording::new(config, 1), goal);

    assert_eq!(command.verdict, api, "the command and the API");
    assert_eq!(page.verdict, api, "the page and the API");
    assert_eq!(page.broken_property, command.broken_property);
    page.broken_property
}

fn search_with_api(hunt: &Hunt, goal: Option<Guarantee>) -> Verdict {
    let hunt = hunt.clone().seed(Seed(SEED.into())).runs(RUNS).threads(1);
    match goal.map_or_else(|| hunt.check_all(), |goal| hunt.check(goal)) {
        Ok(summary) => Verdict::passed(&summary.setting(), &summary.checked()),
        Err(Error::Failed(report)) => {
            let mut lines = report.saved_run().unwrap().lines();
            let _script = lines.next_back();
            let values: Vec<Json> = lines.map(|line| serde_json::from_str(line).unwrap()).collect();
            let (header, inputs) = values.split_first().unwrap();
            Verdict::failed_from_json(&header["seed"], inputs)
        }
        Err(error) => panic!("{error}"),
    }
}

fn search_with_command(words: &[&str], goal: Option<Guarantee>) -> Finding {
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

    let json: Json = serde_json::from_slice(&output.stdout).unwrap();
    let text = |value: &Json| value.as_str().unwrap_or_else(|| panic!("{output:?}")).to_owned();
    if output.status.success() {
        return Finding {
            verdict: Verdict::passed(&text(&json["setting"]), &text(&json["checked"])),
            broken_property: None,
        };
    }
    let run = &json["violation"]["run"];
    Finding {
        verdict: Verdict::failed_from_json(&run["seed"], run["inputs"].as_array().unwrap()),
        broken_property: Some(text(&json["violation"]["name"])),
    }
}

/// Plays three workers, of which the last one that has got a job always finishes first.
fn search_with_workers(run: &Recording, goal: Option<Guarantee>) -> Finding {
    let run = share::encode(run, Time::ZERO);
    let order = SearchJob {
        run,
        seed: SEED,
        runs: RUNS,
        goal,
        checks_invariants: true,
        ..SearchJob::default()
    };
    let mut dispatcher = Dispatcher::new(order, library().catalog()).unwrap();
    let mut jobs: Vec<Job> = (0..3).filter_map(|_| dispatcher.next_job(Vec::new())).collect();
    loop {
        let mut last = None;
        round_trip(&jobs.pop().expect("the last job gives a verdict"))
            .execute(library(), &mut |report| last = Some(report));
        match round_trip(&last.unwrap()) {
            JobReport::Simulated(results) => jobs.extend(dispatcher.next_job(results)),
            JobReport::NoViolation(_, text) => {
                let summary = text.split(" Not tested").next().unwrap();
                return Finding {
                    verdict: Verdict::Passed(summary.into()),
                    broken_property: None,
                };
            }
            JobReport::Found(found) => {
                let (recording, _) = share::decode(&found.run, library().catalog()).unwrap();
                return Finding {
                    verdict: Verdict::failed(&recording),
                    broken_property: Some(found.name),
                };
            }
            other => panic!("{other:?}"),
        }
    }
}

/// Returns a message as it arrives at a worker, or at the page.
fn round_trip<M: Serialize + DeserializeOwned>(message: &M) -> M {
    postcard::from_bytes(&postcard::to_allocvec(message).unwrap()).unwrap()
}
