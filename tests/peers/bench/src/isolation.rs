//! Checks a history of `adya`'s simulated database for strict serializability, from the text to the verdict.

use adya::r#gen::{GenOpts, Kind};
use adya::sim::{self, Isolation, SimOpts};
use adya::{History, Opts, Valid, Workload};
use kvs_check::foreign::{CheckOptions, Reader};
use kvs_check::transactions::IsolationLevel;
use kvs_check::{Budget, Verdict};

use crate::table::{Figures, Row};
use crate::timing::{compare, processor_time};

const LEVEL: IsolationLevel = IsolationLevel::StrictSerializable;

pub fn rows() -> Vec<Row> {
    vec![
        Row::new(
            "check 20,000 transactions on lists",
            "adya",
            check(Isolation::Serializable, true),
        ),
        Row::new(
            "find an anomaly in 20,000 transactions",
            "adya",
            check(Isolation::SnapshotIsolation, false),
        ),
    ]
}

fn check(isolation: Isolation, holds: bool) -> Figures {
    let r#gen = GenOpts {
        kind: Kind::ListAppend,
        ..GenOpts::default()
    };
    let text = sim::run(&SimOpts {
        isolation,
        txns: 20_000,
        processes: 25,
        r#gen,
        ..SimOpts::default()
    });
    let (verdict, valid) = if holds {
        (Verdict::Holds, Valid::True)
    } else {
        (Verdict::Broken(()), Valid::False)
    };
    compare(
        1,
        || processor_time(|| assert_eq!(ours(&text), verdict)),
        || processor_time(|| assert_eq!(theirs(&text), valid)),
    )
}

fn ours(text: &str) -> Verdict<()> {
    let mut reader = Reader::default();
    let history = reader
        .read(text.as_bytes())
        .and_then(|()| reader.finish())
        .expect("the text is a history");
    let options = CheckOptions {
        level: Some(LEVEL),
        ..CheckOptions::default()
    };
    history
        .report(&options, Budget::PATIENT, &mut |_| {})
        .expect("it has only transactions")
        .verdict
        .map(drop)
}

fn theirs(text: &str) -> Valid {
    let history = History::from_json(text).expect("the text is a history");
    adya::check(
        &history,
        Workload::ListAppend,
        &Opts {
            models: vec![LEVEL.name().into()],
            ..Opts::default()
        },
    )
    .valid
}
