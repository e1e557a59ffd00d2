//! The checker for histories from other systems reads the export of every store with the right *model*: the data type
//! against which it checks the operations.

use std::collections::BTreeSet;

use kvs_core::crdt::CRDTS;

use super::report_on_export;
use crate::support::{catalog, parse_schedule};

const MODELS: [&str; 7] = ["cache", "counter", "map", "rw-register", "set", "store", "versioned"];

/// All kinds of requests. A store also gets those that it refuses.
const REQUESTS: [&str; 13] = [
    "put k=1",
    "put k=2 @1",
    "put j=3 ttl=1s",
    "get k",
    "exists k",
    "mget k j",
    "getall",
    "size",
    "delete k",
    "cas k=1 to 2",
    "add 2",
    "add pear",
    "read",
];

fn expected_model(store: &str, options: &str) -> &'static str {
    match (store, options) {
        (_, "values=set") => "set",
        (_, "values=counter") => "counter",
        ("transactions", _) => "rw-register",
        ("versioned", _) => "versioned",
        ("smr", "") => "store",
        ("smr", _) => "cache",
        _ => "map",
    }
}

/// A store with particular options.
struct Variant {
    /// The first lines of a schedule, which start the store.
    start: String,
    model: &'static str,
}

/// Returns each store with its defaults, and with each option that it has and that may change its model.
fn variants() -> Vec<Variant> {
    let mut all_options = vec![String::new(), "eviction=lru max-entries=1".to_owned()];
    all_options.extend(CRDTS.iter().map(|crdt| format!("values={}", crdt.name)));

    let mut variants = Vec::new();
    for store in catalog().stores() {
        for options in &all_options {
            let start = format!(
                "zoo {} {options}
                 run 1s",
                store.name
            );
            if parse_schedule(&start).is_ok() {
                let model = expected_model(store.name, options);
                variants.push(Variant { start, model });
            }
        }
    }
    variants
}

/// Returns the requests that a schedule for this store may contain.
fn valid_requests(start: &str) -> Vec<String> {
    REQUESTS
        .iter()
        .map(|request| format!("C1: {request}"))
        .filter(|request| parse_schedule(&format!("{start}\n{request}")).is_ok())
        .collect()
}

#[test]
fn stores_cover_all_models() {
    let models: BTreeSet<_> = variants().iter().map(|variant| variant.model).collect();

    assert_eq!(models, BTreeSet::from(MODELS));
}

#[test]
fn export_of_answered_requests_is_read_with_the_model_of_its_store() {
    for Variant { start, model } in variants() {
        let requests = valid_requests(&start).join("\nrun 500ms\n");
        let schedule = format!(
            "{start}
             {requests}
             run 1s"
        );

        let report = report_on_export(&schedule);

        assert_eq!(report.model.name(), model, "{schedule}");
    }
}

#[test]
fn export_of_a_pending_request_is_read_with_the_model_of_its_store() {
    for Variant { start, model } in variants() {
        for request in valid_requests(&start) {
            let schedule = format!(
                "{start}
                 {request}
                 step 1"
            );

            let report = report_on_export(&schedule);

            assert_eq!(report.model.name(), model, "{schedule}");
        }
    }
}
