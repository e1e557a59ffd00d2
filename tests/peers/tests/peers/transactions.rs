//! Compares our verdicts on isolation levels with those of the crate `adya`, on histories of its simulated databases.

use adya::r#gen::{GenOpts, Kind};
use adya::sim::{self, Isolation, SimOpts};
use adya::{Opts, Valid, Workload};
use kvs_check::foreign::{CheckOptions, ForeignHistory, HistoryReport, Reader};
use kvs_check::transactions::IsolationLevel;
use kvs_check::{Budget, Verdict};

#[test]
fn verdicts_on_lists_equal_those_of_adya() {
    for simulation in simulations(Kind::ListAppend) {
        let history = History::record(&simulation, Workload::ListAppend);
        for level in LEVELS {
            let ours = history.our_report(level);
            let theirs = history.their_verdict(level);

            let case = format!("{level:?} in {simulation:?}: {ours}");
            match ours.verdict {
                Verdict::Holds => assert_eq!(theirs, Valid::True, "{case}"),
                Verdict::Broken(_) => {
                    assert_eq!(theirs, Valid::False, "{case}");
                    assert!(!guarantees(simulation.isolation, level), "false alarm: {case}");
                }
                Verdict::Undecided(_) => panic!("no verdict: {case}"),
            }
        }
    }
}

/// The converse is false: `adya` looks only for cycles, so with registers it misses anomalies that our search finds.
#[test]
fn registers_that_pass_our_check_also_pass_that_of_adya() {
    for simulation in simulations(Kind::RwRegister) {
        let history = History::record(&simulation, Workload::RwRegister);
        for level in LEVELS {
            let ours = history.our_report(level);

            let case = format!("{level:?} in {simulation:?}: {ours}");
            match ours.verdict {
                Verdict::Holds => assert_eq!(history.their_verdict(level), Valid::True, "{case}"),
                Verdict::Broken(_) => assert!(!guarantees(simulation.isolation, level), "false alarm: {case}"),
                Verdict::Undecided(_) => panic!("no verdict: {case}"),
            }
        }
    }
}

const LEVELS: [IsolationLevel; 5] = [
    IsolationLevel::ReadCommitted,
    IsolationLevel::Snapshot,
    IsolationLevel::Serializable,
    IsolationLevel::StrongSnapshot,
    IsolationLevel::StrictSerializable,
];

const DATABASES: [Isolation; 5] = [
    Isolation::Serializable,
    Isolation::SnapshotIsolation,
    Isolation::ReadCommitted,
    Isolation::ReadUncommitted,
    Isolation::LostUpdate,
];

/// Whether a simulated database has this level by construction.
fn guarantees(database: Isolation, level: IsolationLevel) -> bool {
    match database {
        Isolation::Serializable => IsolationLevel::StrictSerializable.implies(level),
        Isolation::SnapshotIsolation => IsolationLevel::StrongSnapshot.implies(level),
        Isolation::ReadCommitted => IsolationLevel::ReadCommitted.implies(level),
        Isolation::ReadUncommitted | Isolation::LostUpdate => false,
    }
}

/// Returns simulations of each database, in several sizes.
fn simulations(kind: Kind) -> Vec<SimOpts> {
    let seeds_per_size = 4;
    let txns_and_processes = [(30, 5), (60, 3), (300, 5), (2_000, 25)].repeat(seeds_per_size);

    let mut simulations = Vec::new();
    for isolation in DATABASES {
        for (seed, &(txns, processes)) in (0..).zip(&txns_and_processes) {
            simulations.push(SimOpts {
                isolation,
                txns,
                processes,
                seed,
                r#gen: GenOpts {
                    kind,
                    ..GenOpts::default()
                },
                ..SimOpts::default()
            });
        }
    }
    simulations
}

/// One history, as each of the two checkers has parsed it.
struct History {
    ours: ForeignHistory,
    theirs: adya::History,
    workload: Workload,
}

impl History {
    fn record(simulation: &SimOpts, workload: Workload) -> Self {
        let json = sim::run(simulation);
        let mut reader = Reader::default();
        reader.read(json.as_bytes()).unwrap();
        Self {
            ours: reader.finish().unwrap(),
            theirs: adya::History::from_json(&json).unwrap(),
            workload,
        }
    }

    fn our_report(&self, level: IsolationLevel) -> HistoryReport {
        let options = CheckOptions {
            level: Some(level),
            ..CheckOptions::default()
        };
        self.ours.report(&options, Budget::PATIENT, &mut |_| {}).unwrap()
    }

    fn their_verdict(&self, level: IsolationLevel) -> Valid {
        let options = Opts {
            models: vec![level.name().into()],
            ..Opts::default()
        };
        adya::check(&self.theirs, self.workload, &options).valid
    }
}
