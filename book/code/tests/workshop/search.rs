//! What the search for bugs finds in the Workshop's templates. The page interprets a template, and `hunt` tests the
//! same file compiled.

#![allow(unreachable_pub, dead_code, reason = "a template is the root of a reader's crate")]

#[path = "../../../../kvs-lesson/templates/gossip.rs"]
mod gossip;
#[path = "../../../../kvs-lesson/templates/lattice.rs"]
mod lattice;
#[path = "../../../../kvs-lesson/templates/primary.rs"]
mod primary;
#[path = "../../../../kvs-lesson/templates/store.rs"]
mod store;

use kvs_lesson::workbench::{TaskReply, TestPhase};
use kvs_zoo::backend::Gossip;
use kvs_zoo::prelude::{Error, Guarantee, KVSServer, Seed, Sticky, hunt};

use super::{PICTURE_SIZE, ask_worker, template, test_file};

#[test]
fn page_shows_the_same_failing_run_that_hunt_finds() {
    for (name, compiled) in [("store", hunt(&store::server())), ("gossip", hunt(&gossip::server()))] {
        let bench = test_file(&template(name).text, None).expect_failure();
        let error = compiled.check_all().expect_err(name);

        // Seeds count from 1, so the number of a run is its seed.
        let passed_runs = bench.test().unwrap().runs_of(TestPhase::Search).unwrap();
        assert_eq!(error.failure().expect(name).seed(), Seed(u64::from(passed_runs) + 1), "{name}");

        // The page shows a run as values beside the code, and as a picture.
        let lines = bench.values();
        assert!(lines.iter().any(|line| !line.values.is_empty()), "{name}: no line has a value: {lines:?}");
        let reply = ask_worker(bench.draw_task(PICTURE_SIZE).unwrap());
        let TaskReply::Drawn(picture) = reply else { panic!("{name}: {reply:?}") };
        assert!(picture.svg.contains("Berlin"), "{name}: {}", picture.svg);
    }
}

#[test]
fn fixed_store_passes_with_a_summary_of_what_was_tested() {
    let redirect = "if cx.me() != NodeId(0) { return cx.redirect(request.id, Some(NodeId(0))); } let response";
    let fixed = template("store").text.replace("let response", redirect);

    let summary = test_file(&fixed, None).expect_pass();

    assert!(summary.contains("500 random runs"), "{summary}");
    assert!(summary.contains("Not tested: progress"), "{summary}");
}

#[test]
fn compiled_primary_keeps_its_claims() {
    hunt(&primary::server()).runs(50).check_all().unwrap();
}

#[test]
fn primary_fails_if_it_claims_to_survive_the_loss_of_any_minority() {
    let text = template("primary").text.replace("Survives::TransientFaults", "Survives::AnyMinority");

    let bench = test_file(&text, None).expect_failure();

    let stall = bench.test().unwrap().traced_run().unwrap();
    assert_eq!(stall.run.mistake, None, "no single step is to blame for a stall");
}

#[test]
fn page_finds_that_the_merge_of_the_lattice_is_not_commutative() {
    let bench = test_file(&template("lattice").text, None).expect_failure();

    let headline = &bench.test().unwrap().traced_run().unwrap().headline;
    assert!(headline.starts_with("**Merge is not commutative.**"), "{headline}");
}

#[test]
fn fixed_lattice_passes_with_a_summary_of_its_unit_tests() {
    let fixed = template("lattice").text.replace("other.items.len() > before", "true");
    // The interpreter doesn't cover the floating-point number in `b`.
    let unit_tests = "
        #[test]
        fn a() {}
        #[test]
        fn b() { 1.5; }
    ";

    let summary = test_file(&(fixed + unit_tests), None).expect_pass();

    assert!(summary.contains("1 test of the file passed. Not tested: the test `b`"), "{summary}");
}

#[test]
fn compiled_lattice_does_not_converge() {
    let store = KVSServer::<lattice::List, _, _>::new(Gossip::default(), Sticky);

    let result = hunt(&store).check(Guarantee::Convergence);

    assert!(matches!(result, Err(Error::Failed(_))), "{result:?}");
}
