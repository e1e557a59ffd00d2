//! A pass counts only the runs that could have failed, and a failure is told as it has happened.

use kvs_zoo::prelude::*;
use kvs_zoo::status::ServerValues;

use crate::fails;

const RIGHT: u8 = 0;
const DROPS_WRITES_AFTER_A_RESTART: u8 = 1;
const HAS_TWO_PANICS: u8 = 2;
const ANSWERS_ONE_WRITE: u8 = 3;
const NEVER_ANSWERS_DELETES: u8 = 4;
const PASSES_DELETES_AROUND: u8 = 5;

/// Answers from its memory.
#[derive(Clone, Debug, Default)]
struct Memory<const BUG: u8> {
    data: KeyValue,
    seen: Vec<RequestId>,
    writes: u32,
}

impl<const BUG: u8> Process for Memory<BUG> {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(_: &mut Context<'_, Self>) -> Self {
        Self::default()
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        if self.seen.contains(&id) {
            return;
        }
        self.seen.push(id);
        self.writes += u32::from(op.is_write());
        let is_delete = matches!(op, KVSOperation::Delete(_));
        match BUG {
            HAS_TWO_PANICS => {
                assert!(self.writes < 4, "too many writes");
                assert!(self.writes > 0, "nothing to read");
            }
            ANSWERS_ONE_WRITE if op.is_write() && self.writes > 1 => return,
            NEVER_ANSWERS_DELETES if is_delete => return,
            PASSES_DELETES_AROUND if is_delete => cx.send(cx.me(), ()),
            _ => {}
        }
        cx.reply(id, self.data.apply_command(&op));
        if BUG == DROPS_WRITES_AFTER_A_RESTART && cx.incarnation() > 0 {
            self.data = KeyValue::default();
        }
    }

    fn on_message(&mut self, _: NodeId, (): (), cx: &mut Context<'_, Self>) {
        cx.send(cx.me(), ());
    }

    fn values(&self) -> ServerValues<'_> {
        self.data.iter().collect()
    }
}

fn until_a_crash<const BUG: u8>(guarantee: Guarantee) -> Servers<Memory<BUG>> {
    Servers::new(1)
        .with_deletes()
        .claiming(Claim::new(guarantee, &[Fault::Crash]))
}

#[test]
fn runs_in_which_a_fault_ends_the_claim_are_few_and_do_not_count() {
    let summary = hunt(&until_a_crash::<RIGHT>(Guarantee::Linearizability))
        .runs(100)
        .check_all()
        .unwrap();

    assert!((1..25).contains(&summary.unclaimed), "{summary}");
    assert_eq!(summary.runs + summary.unclaimed, 100, "{summary}");
    let text = summary.to_string();
    assert!(
        text.starts_with(&format!("no failure in {} runs", summary.runs)),
        "{text}"
    );
    assert!(
        text.contains(&format!("not counted: {} runs in which a fault", summary.unclaimed)),
        "{text}"
    );
    assert_eq!(summary.warning(), None);
}

#[test]
fn a_crash_does_not_excuse_the_loss_of_a_later_write() {
    let store = until_a_crash::<DROPS_WRITES_AFTER_A_RESTART>(Guarantee::Durability);
    fails(hunt(&store).check_all(), "no server has it anymore", 3);
}

#[test]
fn shrinking_keeps_the_panic_that_the_run_had() {
    let store = until_a_crash::<HAS_TWO_PANICS>(Guarantee::Linearizability);
    let reason = |seed| {
        hunt(&store)
            .seed(Seed(seed))
            .runs(1)
            .check_all()
            .err()
            .map(|error| error.to_string())
    };

    // Without its first requests, such a run often begins with a read, and has the other panic.
    let with_four_writes = (1..30)
        .filter_map(reason)
        .filter(|reason| reason.contains("too many writes"))
        .count();
    assert!(
        with_four_writes >= 10,
        "too few runs kept their panic: {with_four_writes}"
    );
}

#[test]
fn a_pass_says_that_requests_fail_without_any_fault() {
    let store = until_a_crash::<ANSWERS_ONE_WRITE>(Guarantee::Linearizability);
    let summary = hunt(&store).without_faults().runs(20).check_all().unwrap();
    assert!(
        summary
            .to_string()
            .contains("got no reply in the runs without any fault"),
        "{summary}"
    );
}

#[test]
fn each_kind_of_request_must_be_served() {
    let store = until_a_crash::<NEVER_ANSWERS_DELETES>(Guarantee::Linearizability);
    let store = store.surviving(Survives::TransientFaults);
    fails(hunt(&store).runs(5).check_all(), "`delete k1` never succeeds", 1);
}

#[test]
fn the_messages_of_a_request_must_come_to_an_end() {
    let store = until_a_crash::<PASSES_DELETES_AROUND>(Guarantee::Linearizability);
    let store = store.surviving(Survives::TransientFaults);
    fails(
        hunt(&store).runs(3).check_all(),
        "the network never goes quiet after `delete k1`",
        1,
    );
}

#[test]
fn the_words_of_an_invariant_are_not_taken_for_the_id_of_a_node() {
    let complain = |servers: &[&Memory<RIGHT>]| match servers.first() {
        Some(server) if server.writes > 0 => Err(format!("the owner n0 is not {:?}", NodeId(0))),
        _ => Ok(()),
    };
    let store = until_a_crash::<RIGHT>(Guarantee::Linearizability).invariant("owner", complain);
    fails(hunt(&store).check_all(), "the owner n0 is not S1", 1);
}
