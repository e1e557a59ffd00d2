//! Stores under load: the limits and curves that the page shows.

use kvs_lesson::share;
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::explore::load_curve::{capacity, with_service_times};
use kvs_web::model::work::WorkerReport;
use kvs_web::model::work::load::load_curve;

#[test]
#[ignore = "slow: the second tier runs it"]
fn each_store_has_a_limit_unless_its_clients_send_one_request_at_a_time() {
    for store in crate::library().catalog().stores() {
        let found = capacity(&with_service_times(&store.config()));
        assert_eq!(found.is_some(), store.name != "transactions", "{}", store.name);
    }
}

#[test]
fn load_curve_rises_until_the_server_is_overloaded() {
    let local = crate::library().catalog().find("local").expect("a store").config();
    let link = share::encode(&Recording::new(local, 1), Time::ZERO);
    let report = load_curve(&link, crate::library().catalog());
    let WorkerReport::Load(curve) = &report else {
        panic!("{report:?}")
    };
    assert_eq!((curve.limit, &*curve.limited_by), (200, "the server"));
    let (first, last) = (&curve.points[0], &curve.points[curve.points.len() - 1]);
    assert!(!first.is_overloaded() && last.is_overloaded());
    let median = |point: &kvs_web::model::work::load::CurvePoint| point.latency_ms.map(|latency| latency.p50);
    assert!(median(first) < Some(150), "{first:?}");
    // The point leads to its run.
    let (recording, at) = share::decode(&first.run, crate::library().catalog()).expect("a link");
    assert_eq!((recording.inputs().len(), at), (1, Time::from_us(14_000_000)));
}
