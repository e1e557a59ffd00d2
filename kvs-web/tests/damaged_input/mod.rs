//! Gives each parser valid samples, their prefixes, and random mutations of them.

mod fuzzer;
mod properties;

use self::fuzzer::fuzz;

#[test]
fn damaged_schedules_are_rejected_or_usable() {
    for folder in [
        "tests/damaged_input/samples/schedule",
        "../crates/kvs-sim/tests/schedules",
        "../book/src/scenes",
    ] {
        fuzz(folder, properties::schedule_survives_printing);
    }
}

#[test]
fn damaged_histories_are_rejected_or_usable() {
    fuzz(
        "tests/damaged_input/samples/foreign",
        properties::history_parses_the_same_in_chunks,
    );
}

#[test]
fn damaged_links_are_rejected_or_usable() {
    fuzz("tests/damaged_input/samples/link", properties::link_survives_encoding);
}

#[test]
fn damaged_options_are_rejected_or_usable() {
    fuzz(
        "tests/damaged_input/samples/options",
        properties::options_survive_printing,
    );
}
