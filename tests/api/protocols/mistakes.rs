//! The search passes a correct protocol, and finds each typical mistake.

use kvs_zoo::Summary;
use kvs_zoo::prelude::*;

use super::{
    Central, FORGETS_IDS, FRAGILE_BOOT, NO_DEDUPE, NO_SYNC, READS_EARLY, RETIRES, RIGHT, SILENT, TWO_LEADERS, central,
    surviving,
};
use crate::queue::{ONE, Queue};
use crate::{fails, passes};

fn check<const BUG: u8>() -> Result<Summary, Error> {
    central::<KeyValue, BUG>().check(Guarantee::Linearizability)
}

#[test]
fn right_protocol_passes() {
    passes(surviving::<KeyValue, RIGHT>(Survives::TransientFaults).check(Guarantee::Linearizability));
    passes(central::<KeyValue, RIGHT>().runs(50).check(Guarantee::Convergence));
    passes(
        surviving::<Queue<ONE>, RIGHT>(Survives::TransientFaults)
            .runs(50)
            .check(Guarantee::Linearizability),
    );

    let torn = Servers::<Central<KeyValue, RIGHT>>::new(3).option("crash-fate", "torn");
    passes(hunt(&torn).runs(100).check(Guarantee::Linearizability));
}

#[test]
fn request_reaches_a_server_at_most_once_even_across_crashes() {
    let alone = Servers::<Central<Queue<ONE>, NO_DEDUPE>, _>::new(1);
    passes(hunt(&alone).runs(200).check(Guarantee::Linearizability));
}

#[test]
fn retries_expose_a_server_that_does_not_deduplicate() {
    let alone = Servers::<Central<Queue<ONE>, NO_DEDUPE>, _>::new(1);
    fails(
        hunt(&alone.option("retries", 3)).check(Guarantee::Linearizability),
        "not linearizable",
        5,
    );
}

#[test]
fn mistakes_of_protocols_are_found() {
    fails(check::<NO_SYNC>(), "not linearizable", 4);
    fails(
        central::<Queue<ONE>, NO_DEDUPE>().check(Guarantee::Linearizability),
        "not linearizable",
        5,
    );
    fails(check::<FRAGILE_BOOT>(), "S1: panicked at tests", 3);
    fails(
        check::<TWO_LEADERS>(),
        "the invariant \"one leader\" is broken: two leaders",
        1,
    );

    let retires = surviving::<KeyValue, RETIRES>(Survives::TransientFaults);
    fails(retires.check(Guarantee::Linearizability), "All servers are up", 4);
}

#[test]
fn a_restart_right_after_a_reply_shows_what_a_single_server_forgets() {
    fn check<const BUG: u8>() -> Result<Summary, Error> {
        let store = Servers::<Central<KeyValue, BUG>>::new(1).invariant("one leader", Central::invariant);
        hunt(&store.option("retries", 3).option("retry-after", "300ms"))
            .runs(200)
            .check(Guarantee::Linearizability)
    }
    passes(check::<RIGHT>());
    fails(check::<READS_EARLY>(), "not linearizable", 8);
    fails(check::<FORGETS_IDS>(), "not linearizable", 10);
}

#[test]
fn silent_protocol_does_not_pass() {
    assert_eq!(
        check::<SILENT>(),
        Err(Error::Invalid(
            "no read was answered in any run, so nothing was tested".into()
        ))
    );
}
