//! `kvs stress`: a stress test of the versioned store, in which clients write to the same keys while requests and
//! replies get lost.

use std::thread;
use std::time::Duration;

use clap::builder::PossibleValuesParser;
use kvs_check::Verdict;
use kvs_core::stores::versioned;
use kvs_process::options::OptionKind;
use kvs_process::random::Probability;
use kvs_process::time::Span;
use kvs_search::explore::shrink;
use kvs_search::search::describe_setting;
use serde_json::{Value, json};

use super::input;
use super::output::{BAD, BOLD, DIM, GOOD, OutputFormat, Status, UNSURE, paint, print_error, progress, say};
use crate::stress::{ClientReport, StressConfig, StressReport, StressRunner};
use crate::{Result, error, print};

const DEFAULT_CONFIG: &str = include_str!("../../stress.json");
const REPLAY_HINT: &str =
    "# The smallest run with such a reply. Save it as FILE.kvs, and open it in the playground or with `kvs run`:";
const MICROS_PER_MILLI: u64 = 1_000;

/// Stress the versioned store with lost requests and replies, and check the history
#[derive(clap::Args)]
#[command(after_help = "Examples:\n  kvs stress --engine all\n  kvs stress --print-config > mine.json")]
pub(super) struct Arguments {
    /// A JSON file with the duration, the rates of loss and the clients [default: see --print-config]
    #[arg(value_hint = clap::ValueHint::FilePath)]
    config: Option<String>,
    /// The storage engine; all: one run for each
    #[arg(long, default_value = "memory", value_parser = PossibleValuesParser::new(engines().chain(["all"])))]
    engine: String,
    /// The random seed; each seed gives a different run
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Slow the simulation down to real time
    #[arg(long)]
    real_time: bool,
    /// Print the default configuration, and don't run it
    #[arg(long, exclusive = true)]
    print_config: bool,
}

/// Returns the names of the storage engines that the versioned store offers.
fn engines() -> impl Iterator<Item = &'static str> {
    let config = versioned::store().config();
    let option = config
        .options()
        .map(|(option, _)| option)
        .find(|option| option.name == "engine");
    let choices = match option.map(|option| &option.kind) {
        Some(OptionKind::Choice(choices)) => *choices,
        _ => &[],
    };
    choices.iter().map(|(name, _)| *name)
}

impl Arguments {
    pub(super) fn execute(self, format: OutputFormat) -> Result<Status> {
        if self.print_config {
            return print(DEFAULT_CONFIG).map(|()| Status::Success);
        }

        let text = match &self.config {
            Some(file) => input::read(file)?,
            None => DEFAULT_CONFIG.to_owned(),
        };
        let config = match StressConfig::parse(&text) {
            Ok(config) => config,
            Err(mistakes) => {
                for mistake in mistakes {
                    print_error(format_args!(
                        "{}: {mistake}",
                        self.config.as_deref().unwrap_or_default()
                    ));
                }
                return Ok(Status::Error);
            }
        };

        let mut worst = Status::Success;
        for engine in engines().filter(|engine| self.engine == "all" || self.engine == *engine) {
            worst = worst.max(self.test_engine(&config, engine, format)?);
        }
        Ok(worst)
    }

    /// Runs the stress test with one storage engine, and prints its report.
    fn test_engine(&self, config: &StressConfig, engine: &str, format: OutputFormat) -> Result<Status> {
        let report = self.simulate(config, engine)?;
        if report.linearizable == Verdict::Holds && report.clients.iter().all(|client| client.puts == 0) {
            return Err(error(
                "no put was confirmed, so nothing was tested: lower the loss, or run for longer",
            ));
        }

        let setting = describe(config, &report);
        let counterexample = report
            .counterexample()
            .map(|found| shrink(&found, &mut |_| true).schedule().to_string());
        match format {
            OutputFormat::Text => print_text(engine, &setting, &report, counterexample.as_deref())?,
            OutputFormat::Json => print_json(engine, &setting, &report, counterexample.as_deref())?,
        }
        Ok(match report.linearizable {
            Verdict::Holds => Status::Success,
            Verdict::Broken(_) => Status::Failure,
            Verdict::Undecided(_) => Status::Error,
        })
    }

    fn simulate(&self, config: &StressConfig, engine: &str) -> Result<StressReport> {
        let runner = StressRunner::new(config, engine, self.seed).map_err(|why| error(why.to_string()))?;
        let bar = progress(
            config.duration.as_us() / MICROS_PER_MILLI,
            "{wide_bar} {human_pos} of {human_len} ms",
        );
        Ok(runner.run(|simulated: Span| {
            if self.real_time {
                // Wait until real time has caught up with simulated time.
                thread::sleep(Duration::from_micros(simulated.as_us()).saturating_sub(bar.elapsed()));
            }
            bar.set_position(simulated.as_us() / MICROS_PER_MILLI);
        }))
    }
}

/// Says which servers and faults a run had.
fn describe(config: &StressConfig, report: &StressReport) -> String {
    let mut faults = Vec::new();
    if config
        .clients
        .iter()
        .any(|client| client.packet_loss != Probability::NEVER)
    {
        faults.push("lost requests");
    }
    if config.server_packet_loss != Probability::NEVER {
        faults.push("lost replies");
    }
    describe_setting(report.recording.config.servers, &faults)
}

fn mean_latency(client: &ClientReport) -> Span {
    let total_us = client.total_latency.as_us();
    Span::from_us(total_us.checked_div(client.operations()).unwrap_or(0))
}

fn print_text(engine: &str, setting: &str, report: &StressReport, counterexample: Option<&str>) -> Result<()> {
    let heading = "client             reads    puts  refused  unknown unknown, final  unanswered  mean latency";
    say!(
        "{}\n{}",
        paint(BOLD, format_args!("engine {engine}: one run with {setting}")),
        paint(DIM, heading)
    )?;
    for client in &report.clients {
        let ClientReport {
            name,
            reads,
            puts,
            refused,
            unknown,
            unknown_closed: closed,
            unanswered,
            ..
        } = client;
        let latency = mean_latency(client).to_string();
        say!("{name:<16} {reads:>7} {puts:>7} {refused:>8} {unknown:>8} {closed:>14} {unanswered:>11} {latency:>13}")?;
    }

    for (key, response) in &report.final_values {
        match response {
            Some(response) => say!("{key} = {response}")?,
            None => say!("{key} = no reply")?,
        }
    }

    match &report.linearizable {
        Verdict::Holds => say!(
            "{}: one order of all operations explains every reply\n",
            paint(GOOD, "linearizable")
        )?,
        Verdict::Broken(proof) => say!("{}: {}\n", paint(BAD, "not linearizable"), proof.what)?,
        Verdict::Undecided(why) => say!("{}: {why}\n", paint(UNSURE, "undecided"))?,
    }
    if let Some(schedule) = counterexample {
        say!("{REPLAY_HINT}\n{schedule}")?;
    }
    Ok(())
}

fn print_json(engine: &str, setting: &str, report: &StressReport, counterexample: Option<&str>) -> Result<()> {
    let verdict = match report.linearizable {
        Verdict::Holds => "holds",
        Verdict::Broken(_) => "broken",
        Verdict::Undecided(_) => "undecided",
    };
    let object = json!({
        "engine": engine,
        "setting": setting,
        "clients": report.clients.iter().map(client_json).collect::<Vec<_>>(),
        "verdict": verdict,
        "schedule": counterexample,
    });
    say!("{object}")
}

fn client_json(client: &ClientReport) -> Value {
    json!({
        "name": client.name,
        "reads": client.reads,
        "puts": client.puts,
        "refused": client.refused,
        "unknown": client.unknown,
        "unknown_final": client.unknown_closed,
        "unanswered": client.unanswered,
        "mean_latency_us": mean_latency(client).as_us(),
    })
}
