//! Histories of transactions and of unknown workloads, from the text to the report.

mod advice;
mod anomalies;
mod transaction_formats;
mod untested;

use kvs_check::Budget;
use kvs_check::foreign::{CheckOptions, Reader};

/// Returns the report or the error. It must not depend on the pieces in which the text arrives.
fn report(text: &str, level: Option<&str>) -> String {
    let options = CheckOptions {
        level: level.map(|level| level.parse().expect("a level")),
        ..CheckOptions::default()
    };
    report_with(text, &options)
}

fn report_with(text: &str, options: &CheckOptions) -> String {
    let [whole, pieces] = [text.len(), 3].map(|length| {
        let mut reader = Reader::default();
        let history = text
            .as_bytes()
            .chunks(length)
            .try_for_each(|piece| reader.read(piece))
            .and_then(|()| reader.finish());
        let report = history.and_then(|history| history.report(options, Budget::LIVE, &mut |_| {}));
        report.map_or_else(|error| error.to_string(), |report| report.to_string())
    });
    assert_eq!(whole, pieces);
    whole
}

fn with_initial(initial: &str) -> CheckOptions {
    CheckOptions {
        initial: CheckOptions::parse_initial(initial).ok(),
        ..CheckOptions::default()
    }
}
