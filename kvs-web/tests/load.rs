//! Stores under load: the limits and curves that the page shows.

use std::fmt::Write;

use kvs_core::catalog;
use kvs_core::time::Time;
use kvs_sim::Recording;
use kvs_sim::explore::load_curve::{Capacity, capacity, with_service_times};
use kvs_web::model::share;
use kvs_web::model::work::Report;
use kvs_web::model::work::load::{known_limit, load_curves};

const KNOWN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/model/work/load.txt");

/// Compares new measurements with the stored ones. `KVS_BLESS=1 cargo test -p kvs-web load` regenerates them.
#[test]
#[ignore = "slow: the second tier runs it"]
fn the_page_shows_the_measured_limits() {
    let mut text = String::new();
    for store in catalog::stores() {
        // Clients of the store for transactions send one request at a time, so they can't overload it.
        let found = capacity(&with_service_times(&store.page_architecture()));
        assert_eq!(found.is_some(), store.name != "transactions", "{}", store.name);
        let Some(Capacity { rate, limit }) = found else { continue };
        writeln!(text, "{} {rate} {limit}", store.name).expect("a string takes it");
    }
    if std::env::var_os("KVS_BLESS").is_some() {
        std::fs::write(KNOWN, &text).expect("it is written");
    }
    assert_eq!(std::fs::read_to_string(KNOWN).expect("a file"), text, "the runs have other results");
}

#[test]
fn limits_are_found_by_the_whole_name() {
    assert_eq!(known_limit("sharded"), Some(("523", "one shard")));
    assert_eq!(known_limit("transactions"), None);
}

#[test]
fn load_curve_rises_until_the_server_is_overloaded() {
    let local = catalog::find("local").expect("a store").architecture();
    let mut reports = Vec::new();
    load_curves(&[share::encode(&Recording::new(local, 1), Time::ZERO)], &mut |report| reports.push(report));
    let [Report::Load(curve)] = &reports[..] else { panic!("{reports:?}") };
    assert_eq!((curve.limit, &*curve.limited_by), (200, "the server"));
    let (first, last) = (&curve.points[0], &curve.points[curve.points.len() - 1]);
    assert!(!first.is_overloaded() && last.is_overloaded());
    let median = |point: &kvs_web::model::work::load::CurvePoint| point.latency_ms.map(|(median, _)| median);
    assert!(median(first) < Some(150), "{first:?}");
    // The point leads to its run.
    let (recording, at) = share::decode(&first.run).expect("a link");
    assert_eq!((recording.inputs().len(), at), (1, Time::from_us(14_000_000)));
}
