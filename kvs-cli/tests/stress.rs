//! Stress runs: simulated clients compete for the keys of one server, while packets are lost.

use kvs_check::foreign::{CheckOptions, ModelName, Reader};
use kvs_check::{Budget, Verdict};
use kvs_cli::stress::{StressConfig, StressReport, StressRunner};
use kvs_process::time::{Span, Time};
use kvs_search::explore::shrink;
use kvs_sim::check::play;
use kvs_sim::schedule::Statement;
use kvs_sim::{History, Recording, Replay, export};

use crate::program::{CommandExt, ERROR, SUCCESS, assert_contains, kvs};

const CONFIG: &str = include_str!("../stress.json");
const SEED: u64 = 7;

fn run_five_seconds(engine: &str) -> StressReport {
    let mut config = StressConfig::parse(CONFIG).unwrap();
    config.duration = Span::from_secs(5);
    StressRunner::new(&config, engine, SEED).unwrap().run(|_| {})
}

/// A run without conflicts would be linearizable too easily.
fn assert_clients_have_competed(report: &StressReport, engine: &str) {
    assert_eq!(report.clients.len(), 3, "{engine}");
    for client in &report.clients {
        assert!(client.reads > 20, "{engine}: {client:?}");
        assert!(client.puts > 20, "{engine}: {client:?}");
        assert!(client.refused > 0, "{engine}: {client:?}");
    }
}

fn assert_final_reads_are_answered(report: &StressReport, engine: &str) {
    for (key, value) in &report.final_values {
        assert!(value.is_some(), "{engine}: no reply for {key:?}");
    }
}

fn assert_jepsen_export_is_linearizable(recording: &Recording, engine: &str) {
    let mut history = History::default();
    let mut replay = Replay::new(recording, &mut history);
    replay.advance_to(Time::ZERO + Span::from_secs(60), recording, &mut history);
    let mut text = String::new();
    export::jepsen(&mut text, &recording.config, &history).unwrap();

    let mut reader = Reader::default();
    reader.read(text.as_bytes()).unwrap();
    let verdict = reader
        .finish()
        .unwrap()
        .judge(&CheckOptions::default(), Budget::PATIENT);
    assert_eq!(verdict, Ok((ModelName::Versioned, Verdict::Holds)), "{engine}");
}

#[test]
fn every_engine_gives_a_reproducible_linearizable_run() {
    for engine in ["memory", "flat-file", "embedded"] {
        let report = run_five_seconds(engine);
        let repetition = run_five_seconds(engine);

        assert_eq!(report.clients, repetition.clients, "{engine}");
        assert_clients_have_competed(&report, engine);
        assert_final_reads_are_answered(&report, engine);
        assert_eq!(report.linearizable, Verdict::Holds, "{engine}");
        assert_jepsen_export_is_linearizable(&report.recording, engine);
    }
}

/// With `false-recovery`, a client whose retry gets a version conflict assumes that its own write has succeeded.
#[test]
fn violation_in_a_stress_run_shrinks_to_a_short_schedule() {
    let lossy = CONFIG.replace(
        r#""server_packet_loss_rate": 2.0"#,
        r#""server_packet_loss_rate": 20.0"#,
    );
    let config = StressConfig::parse(&lossy).unwrap();
    let seed = 1;
    let runner = StressRunner::new(&config, "memory", seed).unwrap();
    let report = runner.with_option("recovery", "false-recovery").unwrap().run(|_| {});
    let counterexample = report.counterexample().expect("false recovery breaks linearizability");

    let schedule = shrink(&counterexample, &mut |_| true).schedule();

    let requests = schedule
        .lines
        .iter()
        .filter(|line| matches!(line.statement, Statement::Call { .. }));
    assert!(requests.count() < 10, "{schedule}");
    assert_eq!(play(&schedule, &mut ()).failure, None, "{schedule}");
}

#[test]
fn command_passes_all_three_engines_with_stress_json_as_its_default() {
    let report = kvs("stress --engine all stress.json").exits_with(SUCCESS).stdout;
    let default_report = kvs("stress --engine all").printed().stdout;

    assert_eq!(report.matches("linearizable: one order").count(), 3, "{report}");
    assert_contains(&report, "client_3");
    assert_eq!(default_report, report);
}

#[test]
fn command_refuses_an_unknown_engine() {
    let errors = kvs("stress --engine tape stress.json").exits_with(ERROR).stderr;

    assert_contains(&errors, "invalid value 'tape'");
}
