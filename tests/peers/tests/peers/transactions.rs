//! Compares our verdicts with those of the crate `adya`, on long histories of its simulated databases.

use adya::r#gen::{GenOpts, Kind};
use adya::sim::{self, Isolation, SimOpts};
use adya::{Opts, Valid, Workload};
use kvs_check::foreign::{CheckOptions, Reader};
use kvs_check::transactions::IsolationLevel;
use kvs_check::{Budget, Verdict};

/// The simulated databases, each with the level that it has by construction.
const DATABASES: [(Isolation, Option<IsolationLevel>); 5] = [
    (Isolation::Serializable, Some(IsolationLevel::StrictSerializable)),
    (Isolation::SnapshotIsolation, Some(IsolationLevel::StrongSnapshot)),
    (Isolation::ReadCommitted, Some(IsolationLevel::ReadCommitted)),
    (Isolation::ReadUncommitted, None),
    (Isolation::LostUpdate, None),
];

/// Calls `compare` with our verdict and theirs, for each level from read committed on.
fn for_each_verdict(kind: Kind, workload: Workload, compare: impl Fn(Verdict<()>, Valid) -> bool) {
    for (isolation, built_for) in DATABASES {
        for (seed, (txns, processes)) in (0..).zip([(30, 5), (60, 3), (300, 5), (2_000, 25)].repeat(4)) {
            let r#gen = GenOpts {
                kind,
                ..GenOpts::default()
            };
            let text = sim::run(&SimOpts {
                isolation,
                txns,
                processes,
                seed,
                r#gen,
                ..SimOpts::default()
            });
            let mut reader = Reader::default();
            let ours = reader
                .read(text.as_bytes())
                .and_then(|()| reader.finish())
                .expect("it is a history");
            let theirs = adya::History::from_json(&text).expect("it is its own");
            for level in &IsolationLevel::ALL[1..] {
                let options = CheckOptions {
                    level: Some(*level),
                    ..CheckOptions::default()
                };
                let report = ours
                    .report(&options, Budget::PATIENT, &mut |_| {})
                    .expect("it has only transactions");
                let options = Opts {
                    models: vec![level.name().into()],
                    ..Opts::default()
                };
                let valid = adya::check(&theirs, workload, &options).valid;
                let case = format!("{isolation:?}, seed {seed}, {}: {valid:?}, but {report}", level.name());
                assert!(
                    report.verdict == Verdict::Holds || !built_for.is_some_and(|it| it.implies(*level)),
                    "{case}"
                );
                assert!(compare(report.verdict.map(drop), valid), "{case}");
            }
        }
    }
}

#[test]
fn verdicts_on_lists_are_equal() {
    for_each_verdict(Kind::ListAppend, Workload::ListAppend, |ours, theirs| {
        matches!(
            (ours, theirs),
            (Verdict::Holds, Valid::True) | (Verdict::Broken(()), Valid::False)
        )
    });
}

/// `adya` looks only for cycles, so with registers it misses anomalies that our search finds.
#[test]
fn every_anomaly_of_registers_is_found() {
    for_each_verdict(Kind::RwRegister, Workload::RwRegister, |ours, theirs| {
        ours.is_broken() || (ours, theirs) == (Verdict::Holds, Valid::True)
    });
}
