//! Parsing the JSON file that configures `kvs stress`.

use kvs_cli::stress::StressConfig;
use kvs_process::model::Key;

use crate::program::{CommandExt, ERROR, assert_contains, folder_with, kvs};

const CONFIG: &str = include_str!("../stress.json");

fn mistakes_in(config: &str) -> Vec<String> {
    let mistakes = StressConfig::parse(config).unwrap_err();
    mistakes.iter().map(ToString::to_string).collect()
}

#[test]
fn rates_are_parsed_as_percentages() {
    let config = StressConfig::parse(CONFIG).unwrap();

    // The file has the rates 2.0 and 5.0.
    let last_client = config.clients.last().unwrap();
    assert_eq!(config.server_packet_loss.as_ppm(), 20_000);
    assert_eq!(last_client.packet_loss.as_ppm(), 50_000);
}

#[test]
fn keys_of_a_client_are_parsed_in_order() {
    let config = StressConfig::parse(CONFIG).unwrap();

    let expected = ["key1", "key2", "key3"].map(|name| Key::new(name).unwrap());
    assert_eq!(config.clients.first().unwrap().keys, expected);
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

    let mistakes = mistakes_in(text);

    insta::assert_snapshot!(mistakes.join("\n"));
}

#[test]
fn duplicate_field_is_refused() {
    let config = CONFIG.replace(
        r#""server_packet_loss_rate": 2.0"#,
        r#""server_packet_loss_rate": 2.0, "server_packet_loss_rate": 3.0"#,
    );

    let mistakes = mistakes_in(&config);

    assert_contains(&mistakes[0], "`server_packet_loss_rate` is given twice at line 3");
}

#[test]
fn invalid_json_is_one_error_with_its_line() {
    let mistakes = mistakes_in(r#"{ "clients": ["#);

    assert_eq!(mistakes.len(), 1, "{mistakes:?}");
    assert_contains(&mistakes[0], "line 1");
}

#[test]
fn command_prints_all_configuration_errors() {
    let config = r#"{"test_duration_seconds": -1, "server_packet_loss_rate": 200, "clients": [{}]}"#;
    let folder = folder_with(&[("wrong.json", config)]);

    let errors = kvs("stress wrong.json").current_dir(&folder).exits_with(ERROR).stderr;

    assert_contains(&errors, "test_duration_seconds: ");
    assert_contains(&errors, "server_packet_loss_rate: ");
    assert_contains(&errors, "max_retries_server_packet_loss: ");
    assert_contains(&errors, "clients[0].keys: ");
}
