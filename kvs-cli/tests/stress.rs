//! Stress runs with their configuration.

use kvs_check::foreign::{CheckOptions, ModelName, Reader};
use kvs_check::{Budget, Verdict};
use kvs_cli::stress::{StressConfig, StressRunner};
use kvs_process::model::Key;
use kvs_process::time::{Span, Time};
use kvs_sim::check::play;
use kvs_sim::explore::shrink;
use kvs_sim::schedule::Statement;
use kvs_sim::{History, Replay, export};

const CONFIG: &str = include_str!("../stress.json");

#[test]
fn stress_runs_are_linearizable_and_reproducible_on_every_engine() {
    let mut config = StressConfig::parse(CONFIG).expect("it is right");
    config.duration = Span::from_secs(5);
    for engine in ["memory", "flat-file", "embedded"] {
        let run = || StressRunner::new(&config, engine, 7).expect("an engine").run(|_| {});
        let report = run();
        assert_eq!(report.linearizable, Verdict::Holds, "{engine}");
        assert!(report.final_values.iter().all(|(_, kept)| kept.is_some()));
        for client in &report.clients {
            assert!(
                client.reads > 20 && client.puts > 20 && client.refused > 0,
                "{engine}: {client:?}"
            );
        }
        assert_eq!(report.clients, run().clients, "equal seeds give equal runs");
        // The run's export in Jepsen's format gets the same verdict when it is read back.
        let mut history = History::default();
        let mut replay = Replay::new(&report.recording, &mut history);
        replay.advance_to(Time::ZERO + Span::from_secs(60), &report.recording, &mut history);
        let mut text = String::new();
        export::jepsen(&mut text, &report.recording.config, &history).expect("writing to a string succeeds");
        let mut reader = Reader::default();
        reader.read(text.as_bytes()).expect("it is a history");
        let foreign = reader.finish().expect("a complete history");
        let judged = foreign.judge(&CheckOptions::default(), Budget::PATIENT);
        assert_eq!(judged, Ok((ModelName::Versioned, Verdict::Holds)), "{engine}");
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
    assert!(
        requests < 10 && play(&schedule, &mut ()).failure.is_none(),
        "{schedule}"
    );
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
    let rate = "expected a rate in percent, from 0 to 100, with at most 4 decimals, not";
    let fields = "name, keys, client_packet_loss_rate, success_sleep_ms, error_sleep_ms";
    let all = "test_duration_seconds, server_packet_loss_rate, max_retries_server_packet_loss, clients";
    assert_eq!(
        mistakes,
        [
            format!("max_retries: unknown field: expected one of {all}"),
            "test_duration_seconds: expected a whole number from 1 to 86400, not 0".into(),
            format!("server_packet_loss_rate: {rate} 101"),
            "max_retries_server_packet_loss: this field is missing".into(),
            "clients[0].keys[1]: expected a key, not 7".into(),
            "clients[0].keys[2]: \"x\" is listed twice".into(),
            format!("clients[0].client_packet_loss_rate: {rate} \"1\""),
            "clients[0].success_sleep_ms: expected a whole number from 0 to 60000, not -1".into(),
            "clients[0].error_sleep_ms: expected a whole number from 0 to 60000, not 1.5".into(),
            "clients[1].keys: expected 1 to 1000 items, not 0".into(),
            format!("clients[1].client_packet_loss_rate: {rate} 0.00001"),
            "clients[1].error_sleep_ms: this field is missing".into(),
            "clients[1].name: another client already has the name \"a\"".into(),
            format!("clients[2]: expected an object with {fields}, not 3"),
        ]
    );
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
    let broken = StressConfig::parse("{ \"clients\": [").expect_err("it is no JSON");
    assert!(broken.len() == 1 && broken[0].message.contains("line 1"), "{broken:?}");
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
