//! Which of a store's claims are tested in which runs.
//!
//! A claim is a guarantee with a list of the faults that end it. By default, a search crashes servers, but doesn't wipe
//! their disks.

use kvs_zoo::Summary;
use kvs_zoo::catalog::StoreInfo;
use kvs_zoo::prelude::*;

use crate::fixtures::memory_server::{DROPS_WRITES_AFTER_A_RESTART, RIGHT, claiming_until_a_crash};
use crate::{assert_contains, assert_inputs_at_most, assert_starts_with, failure_of};

/// A single server that replies once its data is on disk.
#[derive(Clone, Debug)]
struct Durable(KeyValue);

impl Process for Durable {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        Self(cx.load().unwrap_or_default())
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        let response = self.0.apply_command(&op);
        cx.save(&self.0);
        cx.durably().reply(id, response);
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}
}

const RUNS: u32 = 40;

fn store(claims: &[Claim]) -> Servers<Durable> {
    claims.iter().cloned().fold(Servers::new(1), Servers::claiming)
}

fn summary(claims: &[Claim]) -> Summary {
    hunt(&store(claims)).runs(RUNS).check_all().unwrap()
}

fn tested_claims(summary: &Summary) -> Vec<Claim> {
    summary.guarantees.iter().map(|(claim, _)| claim.clone()).collect()
}

fn runs_that_tested(claim: &Claim, summary: &Summary) -> u32 {
    let (_, runs) = summary.guarantees.iter().find(|(tested, _)| tested == claim).unwrap();
    *runs
}

fn linearizable_until(fault: Fault) -> Claim {
    Claim::new(Guarantee::Linearizability, &[fault])
}

#[test]
fn weaker_claim_that_survives_crashes_is_tested_with_them() {
    let causal = Claim::new(Guarantee::CausalConsistency, &[]);
    let claims = [linearizable_until(Fault::Crash), causal];

    let summary = summary(&claims);

    assert_eq!(tested_claims(&summary), claims);
    let [until_crash, always] = &claims;
    assert!(
        runs_that_tested(until_crash, &summary) < RUNS,
        "no run had a crash: {summary}"
    );
    assert_eq!(runs_that_tested(always, &summary), RUNS, "{summary}");
    assert_eq!(summary.unclaimed, 0, "{summary}");
}

#[test]
fn claim_that_another_one_implies_is_not_listed() {
    let causal = Claim::new(Guarantee::CausalConsistency, &[Fault::Wipe, Fault::Crash]);

    let summary = summary(&[causal, linearizable_until(Fault::Wipe), linearizable_until(Fault::Wipe)]);

    assert_eq!(tested_claims(&summary), [linearizable_until(Fault::Wipe)]);
}

#[test]
fn two_claims_to_one_guarantee_are_counted_separately() {
    let claims = [linearizable_until(Fault::Crash), linearizable_until(Fault::Wipe)];

    let summary = summary(&claims);

    assert_eq!(tested_claims(&summary), claims);
    let [until_crash, until_wipe] = &claims;
    assert!(
        runs_that_tested(until_crash, &summary) < RUNS,
        "no run had a crash: {summary}"
    );
    assert_eq!(runs_that_tested(until_wipe, &summary), RUNS, "{summary}");
}

#[test]
fn claim_that_no_request_can_break_is_reported_as_untested() {
    for guarantee in [Guarantee::SnapshotIsolation, Guarantee::SnapshotReads] {
        let summary = summary(&[linearizable_until(Fault::Wipe), Claim::new(guarantee, &[])]);

        assert_eq!(tested_claims(&summary), [linearizable_until(Fault::Wipe)]);
        let remark = format!("not tested: {}", guarantee.title());
        assert!(summary.to_string().contains(&remark), "{summary}");
    }
}

#[test]
fn guarantee_that_two_claims_imply_is_listed_once() {
    let causal = Claim::new(Guarantee::CausalConsistency, &[]);
    let store = store(&[linearizable_until(Fault::Crash), causal]);

    let mut claims = store.into_store(StoreInfo::named("durable")).unwrap().config().claims();

    claims.retain(|claim| claim.guarantee == Guarantee::ReadYourWrites);
    assert_eq!(claims, [Claim::new(Guarantee::ReadYourWrites, &[])]);
}

#[test]
fn run_with_a_network_fault_that_ends_the_claim_does_not_count() {
    for fault in [Fault::Loss, Fault::Duplicate, Fault::Pause] {
        let search = hunt(&store(&[linearizable_until(fault)])).without_faults().with(fault);

        let summary = search.runs(100).check_all().unwrap();

        assert_ne!(summary.unclaimed, 0, "{fault:?}: {summary}");
    }
}

#[test]
fn claim_that_covers_lost_disks_gets_a_remark_that_they_were_not_tested() {
    let summary = summary(&[Claim::new(Guarantee::Linearizability, &[])]);

    assert!(summary.to_string().contains("not tested: lost disks"), "{summary}");
}

#[test]
fn claim_that_excludes_lost_disks_gets_no_remark_on_them() {
    let summary = summary(&[linearizable_until(Fault::Wipe)]);

    assert!(!summary.to_string().contains("lost disks"), "{summary}");
}

#[test]
fn summary_sets_apart_the_few_runs_in_which_a_crash_ends_the_only_claim() {
    let store = claiming_until_a_crash::<RIGHT>(Guarantee::Linearizability);

    let summary = hunt(&store).runs(100).check_all().unwrap();

    let Summary { runs, unclaimed, .. } = summary;
    assert!((1..25).contains(&unclaimed), "{summary}");
    assert_eq!(runs + unclaimed, 100, "{summary}");
    assert_eq!(summary.warning(), None);

    let text = summary.to_string();
    assert_starts_with(&text, &format!("no failure in {runs} runs"));
    assert_contains(&text, &format!("not counted: {unclaimed} runs in which a fault"));
}

#[test]
fn durability_until_a_crash_is_still_tested_for_writes_after_the_crash() {
    let store = claiming_until_a_crash::<DROPS_WRITES_AFTER_A_RESTART>(Guarantee::Durability);

    let failure = failure_of(hunt(&store).check_all());

    assert_contains(failure.reason(), "no server has it anymore");
    assert_inputs_at_most(&failure, 3);
}
