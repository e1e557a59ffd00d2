//! The search gives each template the verdict of its compiled store.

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
use kvs_zoo::prelude::{Error, Guarantee, KVSServer, Sticky, hunt};

use super::{ROOM, ask, template, test};

#[test]
fn the_page_and_cargo_find_a_bug_in_the_same_run() {
    let pages = ["store", "gossip"].map(|name| test(&template(name).text, None).unwrap());
    for (bench, compiled) in pages.iter().zip([hunt(&store::server()), hunt(&gossip::server())]) {
        let Err(Error::Failed(failure)) = compiled.check_all() else { panic!("the template has a bug") };
        let passed = bench.test().unwrap().runs_of(TestPhase::Search).unwrap();
        assert_eq!(failure.seed().0, u64::from(passed) + 1);
        let lines = bench.values();
        assert!(lines.iter().any(|line| !line.values.is_empty()), "no line has a value: {lines:?}");
        let reply = ask(bench.draw_task(ROOM).unwrap());
        assert!(matches!(&reply, TaskReply::Drawn(picture) if picture.svg.contains("Berlin")), "{reply:?}");
    }
}

#[test]
fn a_mended_store_passes_and_the_verdict_says_what_was_tested() {
    let redirect = "if cx.me() != NodeId(0) { return cx.redirect(request.id, Some(NodeId(0))); } let response";

    let tested = test(&template("store").text.replace("let response", redirect), None).err().unwrap();
    assert!(tested.contains("500 random runs"), "{tested}");
    assert!(tested.contains("Not tested: progress"), "{tested}");
}

#[test]
fn the_primary_is_right_until_it_claims_too_much() {
    let text = template("primary").text.replace("Survives::TransientFaults", "Survives::AnyMinority");
    hunt(&primary::server()).runs(50).check_all().unwrap();

    let bench = test(&text, None).unwrap();
    assert_eq!(bench.test().unwrap().traced_run().unwrap().run.mistake, None, "a stall has no circle");
}

#[test]
fn the_lattice_breaks_a_law() {
    let text = template("lattice").text;

    let bench = test(&text, None).unwrap();
    let replay = bench.test().unwrap().traced_run().unwrap();
    assert!(replay.headline.starts_with("**Merge is not commutative.**"), "{}", replay.headline);
}

#[test]
fn a_fixed_lattice_passes_and_the_verdict_names_its_tests() {
    let text = template("lattice").text;
    // The interpreter doesn't cover the floating-point number in `b`.
    let with_test =
        text.replace("other.items.len() > before", "true") + "#[test]\nfn a() {}\n#[test]\nfn b() { 1.5; }\n";
    let tested = test(&with_test, None).err().unwrap();
    assert!(tested.contains("1 test of the file passed. Not tested: the test `b`"), "{tested}");
}

#[test]
fn the_compiled_lattice_does_not_converge() {
    let compiled = hunt(&KVSServer::<lattice::List, _, _>::new(Gossip::default(), Sticky));
    let verdict = compiled.check(Guarantee::Convergence);
    assert!(matches!(verdict, Err(Error::Failed(_))), "{verdict:?}");
}
