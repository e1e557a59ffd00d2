//! Stores with several claims: a pass names each one, and says how often it was tested.

use kvs_zoo::Summary;
use kvs_zoo::catalog::StoreInfo;
use kvs_zoo::prelude::*;

/// A single server that replies once its data is on disk.
#[derive(Clone, Debug)]
struct Careful(KeyValue);

impl Process for Careful {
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

fn store(claims: &[Claim]) -> Servers<Careful> {
    claims.iter().cloned().fold(Servers::new(1), Servers::claiming)
}

fn summary(claims: &[Claim]) -> Summary {
    hunt(&store(claims)).runs(RUNS).check_all().unwrap()
}

fn tested_claims(summary: &Summary) -> Vec<Claim> {
    summary.guarantees.iter().map(|(claim, _)| claim.clone()).collect()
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
    assert!(summary.guarantees[0].1 < RUNS, "no run had a crash: {summary}");
    assert_eq!(summary.guarantees[1].1, RUNS, "{summary}");
    assert_eq!(summary.unclaimed, 0, "{summary}");
}

#[test]
fn claim_that_adds_nothing_is_not_listed() {
    let causal = Claim::new(Guarantee::CausalConsistency, &[Fault::Wipe, Fault::Crash]);

    let summary = summary(&[causal, linearizable_until(Fault::Wipe), linearizable_until(Fault::Wipe)]);

    assert_eq!(tested_claims(&summary), [linearizable_until(Fault::Wipe)]);
}

#[test]
fn two_claims_to_one_guarantee_are_counted_separately() {
    let claims = [linearizable_until(Fault::Crash), linearizable_until(Fault::Wipe)];

    let summary = summary(&claims);

    assert_eq!(tested_claims(&summary), claims);
    assert!(summary.guarantees[0].1 < RUNS, "no run had a crash: {summary}");
    assert_eq!(summary.guarantees[1].1, RUNS, "{summary}");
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

    let mut claims = store.into_store(StoreInfo::named("careful")).unwrap().config().claims();

    claims.retain(|claim| claim.guarantee == Guarantee::ReadYourWrites);
    assert_eq!(claims, [Claim::new(Guarantee::ReadYourWrites, &[])]);
}

#[test]
fn run_with_a_listed_network_fault_does_not_count_for_the_claim() {
    for fault in [Fault::Loss, Fault::Duplicate, Fault::Pause] {
        let search = hunt(&store(&[linearizable_until(fault)])).without_faults().with(fault);

        let summary = search.runs(100).check_all().unwrap();

        assert_ne!(summary.unclaimed, 0, "{fault:?}: {summary}");
    }
}

#[test]
fn claim_that_covers_lost_disks_is_not_passed_in_silence() {
    let bold = summary(&[Claim::new(Guarantee::Linearizability, &[])]);

    assert!(bold.to_string().contains("not tested: lost disks"), "{bold}");
}

#[test]
fn claim_that_excludes_lost_disks_gets_no_remark_on_them() {
    let modest = summary(&[linearizable_until(Fault::Wipe)]);

    assert!(!modest.to_string().contains("lost disks"), "{modest}");
}
