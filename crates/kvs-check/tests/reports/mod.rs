//! The reports that users get for their history files. This module has the helpers of the tests.

mod advice;
mod anomalies;
mod coverage;
mod slips;
mod times;
mod transaction_formats;
mod unsupported;
mod untested;

use kvs_check::Budget;
use kvs_check::foreign::{CheckOptions, Error, HistoryReport, Reader};

fn report(text: &str) -> String {
    report_with(text, &CheckOptions::default())
}

/// Returns the report or the error, as the user sees it.
fn report_with(text: &str, options: &CheckOptions) -> String {
    match try_report(text, options) {
        Ok(report) => report.to_string(),
        Err(error) => error.to_string(),
    }
}

/// Reads the text both at once and in small chunks, which must make no difference.
fn try_report(text: &str, options: &CheckOptions) -> Result<HistoryReport, Error> {
    let at_once = report_in_chunks(text, options, text.len());
    assert_eq!(report_in_chunks(text, options, 3), at_once, "chunks change the report");
    at_once
}

fn report_in_chunks(text: &str, options: &CheckOptions, chunk_size: usize) -> Result<HistoryReport, Error> {
    let mut reader = Reader::default();
    for chunk in text.as_bytes().chunks(chunk_size) {
        reader.read(chunk)?;
    }
    reader.finish()?.report(options, Budget::LIVE, &mut |_| {})
}

fn with_level(level: &str) -> CheckOptions {
    CheckOptions {
        level: Some(level.parse().expect("a level")),
        ..CheckOptions::default()
    }
}

fn with_initial(initial: &str) -> CheckOptions {
    CheckOptions {
        initial: Some(CheckOptions::parse_initial(initial).expect("a value")),
        ..CheckOptions::default()
    }
}

/// Writes operations of one process, such as `read nil → 1`, as two lines each. Without an arrow, an operation returns
/// its argument.
fn in_sequence(operations: &[&str]) -> String {
    let mut text = String::new();
    for operation in operations {
        let (function, values) = operation.split_once(' ').expect("a value");
        let (argument, answer) = values.split_once(" → ").unwrap_or((values, values));
        text += &format!("{{:process 0 :type :invoke :f :{function} :value {argument}}}\n");
        text += &format!("{{:process 0 :type :ok :f :{function} :value {answer}}}\n");
    }
    text
}
