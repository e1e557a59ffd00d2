//! The page's load curve shows a store's latency at rising request rates, up to and beyond its capacity.

use kvs_lesson::share;
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::explore::load_curve::{capacity, with_service_times};
use kvs_web::model::work::WorkerReport;
use kvs_web::model::work::load::load_curve;

use crate::players::seconds;

#[test]
fn each_store_has_a_capacity_unless_its_clients_send_one_request_at_a_time() {
    let stores = crate::library().catalog().stores().iter();

    let without_capacity: Vec<&str> = stores
        .filter(|store| capacity(&with_service_times(&store.config())).is_none())
        .map(|store| store.name)
        .collect();

    assert_eq!(without_capacity, ["transactions"]);
}

#[test]
fn the_curve_of_a_single_server_leads_from_light_load_to_overload() {
    let catalog = crate::library().catalog();
    let link = share::encode(&Recording::new(catalog.get("local").config(), 1), Time::ZERO);

    let report = load_curve(&link, catalog);

    let WorkerReport::Load(curve) = &report else {
        panic!("{report:?}")
    };
    assert_eq!(curve.limit, 200, "a request takes 5 ms");
    assert_eq!(&*curve.limited_by, "the server");

    let lightest = curve.points.first().unwrap();
    assert!(!lightest.is_overloaded(), "{lightest:?}");
    assert!(lightest.latency_ms.unwrap().p50 < 150, "{lightest:?}");
    assert_links_to_a_whole_measurement(&lightest.run);

    let heaviest = curve.points.last().unwrap();
    assert!(heaviest.is_overloaded(), "{heaviest:?}");
}

/// Such a run has 2 s without requests, 2 s of warm-up, and 10 s of measurement.
fn assert_links_to_a_whole_measurement(link: &str) {
    let (recording, end) = share::decode(link, crate::library().catalog()).unwrap();
    assert_eq!(recording.inputs().len(), 1, "one input starts the traffic");
    assert_eq!(end, seconds(2 + 2 + 10));
}
