//! `kvs survey`: compares stores under the same faults.

use std::ops::Range;

use kvs_lesson::library::Library;
use kvs_process::store::Store;
use kvs_sim::explore::survey::{SURVEYED, ScenarioRun, ServedTime, cost, worst};
use kvs_sim::explore::{FaultScenario, Measurements};
use serde_json::json;

use super::output::{BOLD, DIM, Format, Status, paint, progress, say};
use super::source;
use crate::Result;

/// The number of runs for each store and scenario. The worst one counts.
const RUNS: u64 = 3;

const LEGEND: &str = "\
consistency: the strongest level that clients saw; with ?, the check of a stronger one was undecided
served: the share of time in which clients got replies; in a partition, minority side | majority side
durable: whether every acknowledged write was kept
messages: per operation, including heartbeats; messages and latency come from the playground's comparison run";

/// Compare stores under the same faults: consistency, availability and cost
#[derive(clap::Args)]
#[command(after_help = "Example:\n  kvs survey gossip raft")]
pub(super) struct Arguments {
    /// The stores to compare [default: all]
    #[arg(value_name = "STORE")]
    stores: Vec<String>,
    /// The seed of the first of three runs; the worst one counts
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u32,
}

impl Arguments {
    pub(super) fn execute(self, format: Format, library: &Library) -> Result<Status> {
        let mut stores = self.stores.iter().map(|name| source::store(name, library)).collect::<Result<Vec<_>>>()?;
        if stores.is_empty() {
            stores.extend(library.catalog().stores().iter().cloned());
        }
        let seeds = u64::from(self.seed)..u64::from(self.seed) + RUNS;
        let bar = progress(stores.len() as u64, "{wide_bar} {pos} of {len} stores");
        for store in &stores {
            let measured = Measured::new(store, &seeds);
            bar.suspend(|| match format {
                Format::Text => measured.print(store),
                Format::Json => measured.print_json(store),
            })?;
            bar.inc(1);
        }
        drop(bar);
        if format == Format::Text {
            say!("{}", paint(DIM, LEGEND))?;
        }
        Ok(Status::Success)
    }
}

struct Measured {
    trials: Vec<(FaultScenario, ScenarioRun, Measurements)>,
}

impl Measured {
    fn new(store: &Store, seeds: &Range<u64>) -> Self {
        let config = store.config();
        let trial = |faults| Some((faults, worst(&config, faults, seeds.clone())?, cost(&config, faults, seeds.start)));
        Self { trials: SURVEYED.into_iter().filter_map(trial).collect() }
    }

    fn print(&self, store: &Store) -> Result<()> {
        let row = |[faults, level, served, durable, messages, latency]: [&str; 6]| {
            format!("  {faults:18}{level:15}{served:>18}{durable:>10}{messages:>12}{latency:>16}")
        };
        let heading = row(["faults", "consistency", "served", "durable", "messages", "median latency"]);
        say!("{}\n{}", paint(BOLD, format_args!("{} ({})", store.title, store.common_name())), paint(DIM, heading))?;
        for (faults, trial, cost) in &self.trials {
            let level = format!("{}{}", trial.level.title(), if trial.is_sure { "" } else { "?" });
            let served = trial.served.iter().map(ServedTime::to_string).collect::<Vec<_>>().join(" | ");
            let durable = trial.durable.map_or("?", |is_durable| if is_durable { "yes" } else { "no" });
            let tenths = cost.tenths_of_messages_an_operation();
            let messages = tenths.map_or("–".into(), |tenths| format!("{:.1}", tenths as f64 / 10.0));
            let latency = cost.latency.map_or("–".into(), |latency| latency.p50.to_string());
            say!("{}", row([faults.title(), &level, &served, durable, &messages, &latency]))?;
        }
        say!("")
    }

    fn print_json(&self, store: &Store) -> Result<()> {
        let trials = self.trials.iter().map(|(faults, trial, cost)| {
            json!({
                "faults": faults.title(),
                "consistency": trial.level.title(),
                "is_sure": trial.is_sure,
                "served_per_mille": trial.served.iter().map(|share| share.per_mille()).collect::<Vec<_>>(),
                "durable": trial.durable,
                "messages_per_operation": cost.tenths_of_messages_an_operation().map(|tenths| tenths as f64 / 10.0),
                "median_latency_us": cost.latency.map(|latency| latency.p50.as_us()),
            })
        });
        say!("{}", json!({ "store": store.name, "trials": trials.collect::<Vec<_>>() }))
    }
}
