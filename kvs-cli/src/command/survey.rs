//! `kvs survey`: compares stores under the same faults. Each store gets a table with one row per fault scenario.

use std::ops::Range;

use kvs_lesson::library::Library;
use kvs_process::store::Store;
use kvs_sim::explore::survey::{ScenarioRun, ServedTime, measure_cost, worst_run};
use kvs_sim::explore::{FaultScenario, Measurements};
use serde_json::{Value, json};

use super::output::{BOLD, DIM, OutputFormat, Status, paint, progress, say};
use super::source;
use crate::Result;

/// The number of runs for each store and scenario. The survey reports the worst of them.
const RUNS: u64 = 3;

const LEGEND: &str = "\
consistency: the strongest level that clients saw; with ?, the check of a stronger one was undecided
served: the share of time in which clients got replies; in a partition, minority side | majority side
durable: whether every acknowledged write was kept
messages: per operation, including heartbeats; messages and latency come from a run with fixed requests";

/// Compare stores under the same faults: consistency, availability and cost
#[derive(clap::Args)]
#[command(after_help = "Example:\n  kvs survey replicated raft")]
pub(super) struct Arguments {
    /// The stores to compare [default: all]
    #[arg(value_name = "STORE")]
    stores: Vec<String>,
    /// The seed of the first of three runs; the worst one counts
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u32,
}

impl Arguments {
    pub(super) fn execute(self, format: OutputFormat, library: &Library) -> Result<Status> {
        let mut stores = self
            .stores
            .iter()
            .map(|name| source::store(name, library))
            .collect::<Result<Vec<_>>>()?;
        if stores.is_empty() {
            stores.extend(library.catalog().stores().iter().cloned());
        }

        let seeds = u64::from(self.seed)..u64::from(self.seed) + RUNS;
        let bar = progress(stores.len() as u64, "{wide_bar} {pos} of {len} stores");
        for store in &stores {
            let rows = survey(store, &seeds);
            bar.suspend(|| match format {
                OutputFormat::Text => print_table(store, &rows),
                OutputFormat::Json => print_json(store, &rows),
            })?;
            bar.inc(1);
        }
        drop(bar);

        if format == OutputFormat::Text {
            say!("{}", paint(DIM, LEGEND))?;
        }
        Ok(Status::Success)
    }
}

/// Runs a store through each fault scenario.
fn survey(store: &Store, seeds: &Range<u64>) -> Vec<SurveyRow> {
    let config = store.config();
    let mut rows = Vec::new();
    for scenario in FaultScenario::ALL {
        if let Some(run) = worst_run(&config, scenario, seeds.clone()) {
            rows.push(SurveyRow {
                scenario,
                run,
                cost: measure_cost(&config, scenario, seeds.start),
            });
        }
    }
    rows
}

fn print_table(store: &Store, rows: &[SurveyRow]) -> Result<()> {
    let heading = align_columns([
        "faults",
        "consistency",
        "served",
        "durable",
        "messages",
        "median latency",
    ]);
    say!(
        "{}\n{}",
        paint(BOLD, format_args!("{} ({})", store.title, store.name)),
        paint(DIM, heading)
    )?;
    for row in rows {
        say!("{}", row.to_text())?;
    }
    say!("")
}

fn print_json(store: &Store, rows: &[SurveyRow]) -> Result<()> {
    let trials: Vec<_> = rows.iter().map(SurveyRow::to_json).collect();
    say!("{}", json!({ "store": store.name, "trials": trials }))
}

fn align_columns([faults, level, served, durable, messages, latency]: [&str; 6]) -> String {
    format!("  {faults:18}{level:15}{served:>18}{durable:>10}{messages:>12}{latency:>16}")
}

/// How a store fared in one fault scenario.
struct SurveyRow {
    scenario: FaultScenario,
    /// The worst result over all seeds.
    run: ScenarioRun,
    /// The message count and latency, measured in a separate run with the first seed.
    cost: Measurements,
}

impl SurveyRow {
    fn to_text(&self) -> String {
        let level = format!("{}{}", self.run.level.title(), if self.run.is_sure { "" } else { "?" });
        let served = self
            .run
            .served
            .iter()
            .map(ServedTime::to_string)
            .collect::<Vec<_>>()
            .join(" | ");
        let durable = match self.run.durable {
            Some(true) => "yes",
            Some(false) => "no",
            None => "?",
        };
        let messages = self
            .messages_per_operation()
            .map_or("–".into(), |messages| format!("{messages:.1}"));
        let latency = self.cost.latency.map_or("–".into(), |latency| latency.p50.to_string());
        align_columns([self.scenario.title(), &level, &served, durable, &messages, &latency])
    }

    fn to_json(&self) -> Value {
        json!({
            "faults": self.scenario.title(),
            "consistency": self.run.level.title(),
            "is_sure": self.run.is_sure,
            "served_per_mille": self.run.served.iter().map(|served| served.per_mille()).collect::<Vec<_>>(),
            "durable": self.run.durable,
            "messages_per_operation": self.messages_per_operation(),
            "median_latency_us": self.cost.latency.map(|latency| latency.p50.as_us()),
        })
    }

    fn messages_per_operation(&self) -> Option<f64> {
        self.cost
            .messages_per_ten_operations()
            .map(|tenths| tenths as f64 / 10.0)
    }
}
