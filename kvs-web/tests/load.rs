//! Stores under load: the limits and curves that the page shows.

use kvs_lesson::share;
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::explore::load_curve::{capacity, with_service_times};
use kvs_web::model::work::WorkerReport;
use kvs_web::model::work::load::load_curve;

#[test]
fn each_store_has_a_limit_unless_its_clients_send_one_request_at_a_time() {
    for store in crate::library().catalog().stores() {
        let found = capacity(&with_service_times(&store.config()));
        assert_eq!(found.is_some(), store.name != "transactions", "{}", store.name);
    }
}

#[test]
fn load_curve_rises_until_the_server_is_overloaded_and_links_to_its_runs() {
    let local = crate::library().catalog().find("local").expect("a store").config();
    let link = share::encode(&Recording::new(local, 1), Time::ZERO);
    let report = load_curve(&link, crate::library().catalog());
    let WorkerReport::Load(curve) = &report else {
        panic!("{report:?}")
    };

    assert_eq!(curve.limit, 200, "a request takes 5 ms");
    assert_eq!(&*curve.limited_by, "the server");

    let first = &curve.points[0];
    let last = &curve.points[curve.points.len() - 1];
    assert!(!first.is_overloaded(), "{first:?}");
    assert!(last.is_overloaded(), "{last:?}");

    let median_ms = first.latency_ms.expect("requests are answered").p50;
    assert!(median_ms < 150, "{first:?}");

    // The point leads to its run: 2 s without requests, 2 s of warm-up, and 10 s of measurement.
    let (recording, at) = share::decode(&first.run, crate::library().catalog()).expect("a link");
    assert_eq!(recording.inputs().len(), 1);
    assert_eq!(at, Time::from_us(14_000_000));
}
