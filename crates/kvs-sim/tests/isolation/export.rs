//! Transactions that are exported in Jepsen's format, which leaves out their timestamps, still get the right verdict.

use kvs_check::Budget;
use kvs_check::foreign::{CheckOptions, Reader};

use super::{BOTH_CREATE, TWO_RAISES};
use crate::helpers::run;

/// Runs a schedule, exports its history, and returns the checker's report on the export.
fn report_on_export(text: &str) -> String {
    let outcome = run(text);
    let mut export = String::new();
    kvs_sim::export::jepsen(&mut export, &outcome.recording.config, &outcome.history).expect("a text");

    let mut reader = Reader::default();
    reader.read(export.as_bytes()).expect(&export);
    let history = reader.finish().expect(&export);
    history
        .report(&CheckOptions::default(), Budget::LIVE, &mut |_| {})
        .expect("transactions")
        .to_string()
}

#[test]
fn write_skew_is_found_in_the_export() {
    let report = report_on_export(BOTH_CREATE);

    assert!(
        report.contains("strict serializability is broken\n  write skew (G2)"),
        "{report}"
    );
}

#[test]
fn lost_update_is_found_in_the_export() {
    let report = report_on_export(&format!(
        "zoo transactions check-conflicts=off
         {TWO_RAISES}
         C2: commit expect ok"
    ));

    assert!(report.contains("lost update"), "{report}");
}

#[test]
fn export_with_an_open_transaction_is_serializable() {
    let report = report_on_export(&format!(
        "zoo transactions
         {TWO_RAISES}
         C2: put pay=0
         C1: get pay expect 110"
    ));

    assert!(report.contains("serializability holds"), "{report}");
}

/// The random traffic moves money between accounts, and writes the same balances again and again.
#[test]
fn export_with_repeated_values_is_serializable() {
    let report = report_on_export(
        "zoo transactions isolation=serializable clients=4
         traffic every 20ms keys 4 reads 30%
         run 3s
         cut C1 | S1 S2 S3 T1
         run 5s
         heal
         run 3s",
    );

    assert!(report.contains("strict serializability holds"), "{report}");
}
