//! Stress runs with their configuration.

use kvs_check::foreign::{CheckOptions, ModelName, Reader};
use kvs_check::{Budget, Verdict};
use kvs_cli::stress::{StressConfig, StressRunner};
use kvs_process::model::Key;
use kvs_process::time::{Span, Time};
use kvs_sim::check::play;
use kvs_sim::explore::shrink;
use kvs_sim::schedule::Statement;
use kvs_sim::{History, Recording, Replay, export};

use crate::program::{CommandExt, folder_with, kvs};

const CONFIG: &str = include_str!("../stress.json");

/// Exports a run in Jepsen's format, and judges what is read back.
fn assert_export_is_linearizable(recording: &Recording, engine: &str) {
    let mut history = History::default();
    let mut replay = Replay::new(recording, &mut history);
    replay.advance_to(Time::ZERO + Span::from_secs(60), recording, &mut history);
    let mut text = String::new();
    export::jepsen(&mut text, &recording.config, &history).expect("writing to a string succeeds");

    let mut reader = Reader::default();
    reader.read(text.as_bytes()).expect("it is a history");
    let foreign = reader.finish().expect("a complete history");
    let judged = foreign.judge(&CheckOptions::default(), Budget::PATIENT);
    assert_eq!(judged, Ok((ModelName::Versioned, Verdict::Holds)), "{engine}");
}

#[test]
fn stress_runs_are_linearizable_and_reproducible_on_every_engine() {
    let mut config = StressConfig::parse(CONFIG).expect("it is right");
    config.duration = Span::from_secs(5);
    for engine in ["memory", "flat-file", "embedded"] {
        let run = || StressRunner::new(&config, engine, 7).expect("an engine").run(|_| {});
        let report = run();

        assert_eq!(report.linearizable, Verdict::Holds, "{engine}");
        assert!(report.final_values.iter().all(|(_, kept)| kept.is_some()), "{engine}");
        for client in &report.clients {
            assert!(client.reads > 20, "{engine}: {client:?}");
            assert!(client.puts > 20, "{engine}: {client:?}");
            assert!(client.refused > 0, "{engine}: {client:?}");
        }
        assert_eq!(report.clients, run().clients, "equal seeds give equal runs");
        assert_export_is_linearizable(&report.recording, engine);
    }
}

#[test]
fn stress_run_with_false_recovery_is_not_linearizable() {
    let text = CONFIG.replace("\"server_packet_loss_rate\": 2.0", "\"server_packet_loss_rate\": 20.0");
    let config = StressConfig::parse(&text).expect("it is right");
    let report = StressRunner::new(&config, "memory", 1)
        .expect("an engine")
        .with_option("recovery", "false-recovery");
    let found = report
        .expect("an option")
        .run(|_| {})
        .counterexample()
        .expect("it is broken");

    // The shrunk run is a schedule that anybody can open.
    let schedule = shrink(&found, &mut |_| true).schedule();
    let requests = schedule
        .lines
        .iter()
        .filter(|line| matches!(line.statement, Statement::Call { .. }))
        .count();
    assert!(requests < 10, "{schedule}");
    assert!(play(&schedule, &mut ()).failure.is_none(), "{schedule}");
}

#[test]
fn all_configuration_errors_are_reported_with_their_paths() {
    let text = r#"{
        "test_duration_seconds": 0,
        "server_packet_loss_rate": 101,
        "max_retries": 3,
        "clients": [
            { "name": "a", "keys": ["x", 7, "x"], "client_packet_loss_rate": "1",
              "success_sleep_ms": -1, "error_sleep_ms": 1.5 },
            { "name": "a", "keys": [], "client_packet_loss_rate": 0.00001, "success_sleep_ms": 1 },
            3
        ]
    }"#;
    let mistakes: Vec<String> = StressConfig::parse(text)
        .expect_err("it is wrong")
        .iter()
        .map(ToString::to_string)
        .collect();

    insta::assert_snapshot!(mistakes.join("\n"));
}

#[test]
fn duplicate_field_is_refused() {
    let twice = CONFIG.replace(
        "\"server_packet_loss_rate\": 2.0",
        "\"server_packet_loss_rate\": 2.0, \"server_packet_loss_rate\": 3.0",
    );
    let twice = StressConfig::parse(&twice).expect_err("it is ambiguous");
    assert!(
        twice[0]
            .to_string()
            .contains("`server_packet_loss_rate` is given twice at line 3"),
        "{twice:?}"
    );
}

#[test]
fn invalid_json_is_one_error_with_its_line() {
    let broken = StressConfig::parse("{ \"clients\": [").expect_err("it is no JSON");
    assert_eq!(broken.len(), 1, "{broken:?}");
    assert!(broken[0].message.contains("line 1"), "{broken:?}");
}

#[test]
fn rates_are_parsed_as_percentages() {
    let config = StressConfig::parse(CONFIG).expect("it is right");
    assert_eq!(config.server_packet_loss.as_ppm(), 20_000);
    assert_eq!(config.clients[2].packet_loss.as_ppm(), 50_000);
    assert_eq!(
        config.clients[0].keys,
        ["key1", "key2", "key3"].map(|name| Key::new(name).expect("short"))
    );
}

#[test]
fn command_is_linearizable_and_reproducible_on_every_engine() {
    let report = kvs("stress --engine all stress.json").exits_with(0).stdout;
    let with_default_config = kvs("stress --engine all").printed().stdout;

    assert_eq!(report.matches("linearizable: one order").count(), 3, "{report}");
    assert!(report.contains("client_3"), "{report}");
    assert_eq!(report, with_default_config, "equal seeds give equal runs");
}

#[test]
fn command_prints_all_configuration_errors() {
    let config = r#"{"test_duration_seconds": -1, "server_packet_loss_rate": 200, "clients": [{}]}"#;
    let folder = folder_with(&[("wrong.json", config)]);

    let errors = kvs("stress wrong.json").current_dir(&folder).exits_with(2).stderr;

    assert!(errors.contains("test_duration_seconds: "), "{errors}");
    assert!(errors.contains("server_packet_loss_rate: "), "{errors}");
    assert!(errors.contains("max_retries_server_packet_loss: "), "{errors}");
    assert!(errors.contains("clients[0].keys: "), "{errors}");
}

#[test]
fn command_refuses_an_unknown_engine() {
    kvs("stress --engine tape stress.json").exits_with(2);
}
