//! `kvs load`: sends random requests to a cluster of real processes.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{io, thread};

use clap::value_parser;
use kvs_lesson::library::Library;
use kvs_process::message::OpenTraffic;
use serde_json::json;
use signal_hook::consts::SIGINT;
use signal_hook::flag;

use super::output::{OutputFormat, Status, progress, say};
use super::request::ConnectionOptions;
use crate::client::{BlockingClient, connect, discover};
use crate::load::{Load, LoadMeasurement, Percentiles};
use crate::{Result, error, log, print};

/// The number of clients that send random requests.
const CLIENTS: usize = 20;
/// How long to wait for each reply when all keys are read one last time at the end of the test.
const READ_TIMEOUT: Duration = Duration::from_secs(30);

const AFTER_HELP: &str = "\
Twenty clients put and get. Kill processes while they run, and check whether the store kept its guarantees.
In the store `transactions`, the clients move money between accounts, and the sum must stay the same.
All their keys begin with kvs-load/. Ctrl-C ends the test early, and prints its results.

Examples:
  kvs load 10 | kvs check -
  kvs load 10 --rate 500";

/// Send random requests to a running cluster, and print their history for `kvs check`
#[derive(clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Arguments {
    /// How long to send requests
    #[arg(default_value_t = 5, value_parser = value_parser!(u64).range(1..=86_400))]
    seconds: u64,
    /// Send this many requests a second, whether or not earlier ones were answered, and print the latency instead
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..=i64::from(OpenTraffic::RATE_MAX)))]
    rate: Option<u32>,
    #[command(flatten)]
    connection: ConnectionOptions,
}

impl Arguments {
    pub(super) fn execute(
        self,
        global_options: ConnectionOptions,
        format: OutputFormat,
        library: &Library,
    ) -> Result<Status> {
        let (servers, secret) = self.connection.resolve(global_options)?;
        let (cluster, _) = discover(&servers, &secret, library.catalog())?;
        if !cluster.config.workload().has_keys() {
            return Err(error(
                "load sends puts and gets, but this store keeps a counter or a set",
            ));
        }

        let load = Load::default();
        let period = &Period::until_interrupted(self.seconds).map_err(|why| error(why.to_string()))?;
        let mut clients = connect(&servers, Some(secret), CLIENTS, &load.history_hook(), library.catalog())?;

        let has_transactions = cluster.config.timestamp_server().is_some();
        match self.rate {
            Some(_) if has_transactions => Err(error(
                "clients of this store send one request at a time: leave out --rate",
            )),
            Some(rate) => measure(&load, clients, rate, period, format),
            None if has_transactions => transfer(&load, clients, period, format),
            None => record(&load, &mut clients, period, format),
        }
    }
}

/// The time for which a test sends requests.
struct Period {
    seconds: u64,
    is_interrupted: Arc<AtomicBool>,
}

impl Period {
    /// Lets the first Ctrl-C end the period, so that the results so far are printed. A second one ends the process.
    fn until_interrupted(seconds: u64) -> io::Result<Self> {
        let is_interrupted = Arc::new(AtomicBool::new(false));
        flag::register_conditional_default(SIGINT, is_interrupted.clone())?;
        flag::register(SIGINT, is_interrupted.clone())?;
        Ok(Self {
            seconds,
            is_interrupted,
        })
    }

    /// Sleeps while showing a progress bar.
    fn wait(&self) {
        let bar = progress(self.seconds, "{wide_bar} {pos} of {len} seconds");
        for elapsed in 0..self.seconds {
            if self.is_interrupted.load(Ordering::Relaxed) {
                return log(format_args!("interrupted after {elapsed} of {} seconds", self.seconds));
            }
            thread::sleep(Duration::from_secs(1));
            bar.inc(1);
        }
    }
}

/// Sends `rate` requests per second, and prints the throughput and the latency.
fn measure(
    load: &Load,
    clients: Vec<BlockingClient>,
    rate: u32,
    period: &Period,
    format: OutputFormat,
) -> Result<Status> {
    let LoadMeasurement {
        replies_per_second: replies,
        latency,
    } = load.measure(clients, rate, || period.wait());
    match (format, latency) {
        (OutputFormat::Json, _) => {
            let latency = latency.map(
                |Percentiles { p50, p95, p99 }| json!({ "p50": p50.as_us(), "p95": p95.as_us(), "p99": p99.as_us() }),
            );
            say!("{}", json!({ "replies_per_second": replies, "latency_us": latency }))?;
        }
        (OutputFormat::Text, Some(Percentiles { p50, p95, p99 })) => {
            say!("{replies} replies a second; half took at most {p50}, 95% at most {p95}, and 99% at most {p99}")?;
        }
        (OutputFormat::Text, None) => say!("no request was answered")?,
    }
    Ok(Status::success_if(latency.is_some()))
}

/// Runs bank transfers. Succeeds if every transaction that read all accounts saw the same total.
fn transfer(load: &Load, clients: Vec<BlockingClient>, period: &Period, format: OutputFormat) -> Result<Status> {
    let transfers: Vec<_> = clients.into_iter().map(Load::start_transfers).collect();
    period.wait();
    drop(transfers);

    let sums = load.total_balances();
    let distinct_sums: BTreeSet<u32> = sums.iter().copied().collect();
    if distinct_sums.is_empty() {
        return Err(error("no transaction could read all accounts"));
    }

    let found = distinct_sums
        .iter()
        .map(u32::to_string)
        .collect::<Vec<_>>()
        .join(" or ");
    match format {
        OutputFormat::Text => say!("{} transactions read all accounts, and found {found} there", sums.len())?,
        OutputFormat::Json => say!("{}", json!({ "reads": sums.len(), "sums": distinct_sums }))?,
    }
    Ok(Status::success_if(distinct_sums.len() == 1))
}

/// Runs puts and gets, reads every key once more, and prints the history.
fn record(load: &Load, clients: &mut [BlockingClient], period: &Period, format: OutputFormat) -> Result<Status> {
    thread::scope(|scope| {
        for (number, client) in clients.iter_mut().enumerate() {
            scope.spawn(move || load.send(client, number));
        }
        period.wait();
        load.stop();
    });

    // Print the history even if the final reads fail, and report their error afterward.
    let final_reads = clients
        .first()
        .map_or(Ok(()), |client| load.read_all(client, READ_TIMEOUT));
    match format {
        OutputFormat::Text => print(load.to_jepsen())?,
        OutputFormat::Json => say!(
            "{}",
            json!({ "succeeded": load.replies(), "history": load.to_jepsen() })
        )?,
    }
    log(format_args!("{} operations succeeded", load.replies()));
    final_reads.map(|()| Status::Success)
}
