//! Compares the check of sequential consistency with brute force. The brute force has a store of its own, so this also
//! tests the model, and the split by keys.

use kvs_check::model::{StoreModel, StoreOp};
use kvs_check::sequential::SequentialConsistency;
use kvs_check::{Budget, Verdict};

use crate::random::{Random, seeds};

/// A request with its result. The value 0 stands for none.
#[derive(Clone, Copy, Debug)]
enum Request {
    Read(u32),
    Write(u32),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    Ok,
    Fail,
    Info,
    Never,
}

#[derive(Clone, Copy, Debug)]
struct Operation {
    process: u32,
    key: u32,
    request: Request,
    called: u32,
    end: End,
}

/// Whether the operations that are `left`, as bits, have an order that keeps `precedes`.
fn has_order(all: &[Operation], left: u32, store: [u32; 2]) -> bool {
    let needed = || (0..all.len()).filter(|index| left & (1 << index) != 0 && all[*index].end == End::Ok);
    let can_be_next = |index: usize| {
        let next = &all[index];
        let mut store = store;
        let value = &mut store[next.key as usize];
        let fits = match next.request {
            Request::Read(found) => *value == found,
            Request::Write(new) => {
                *value = new;
                true
            }
        };
        fits && next.end != End::Fail
            && !needed().any(|other| precedes(&all[other], next))
            && has_order(all, left ^ (1 << index), store)
    };
    needed().next().is_none() || (0..all.len()).any(|index| left & (1 << index) != 0 && can_be_next(index))
}

/// Draws operations in the order of their calls, with few values, so that these repeat. Most reads are right.
fn history(random: &mut Random) -> Vec<Operation> {
    let keys = 1 + random.below(2);
    let mut store = [0; 2];
    let length = 2 + random.below(7);
    let operation = |number: u32| {
        let key = random.below(keys);
        let new = random.below(4);
        let old = if random.one_in(3) {
            random.below(4)
        } else {
            store[key as usize]
        };
        let request = if random.one_in(2) {
            Request::Read(old)
        } else {
            Request::Write(new)
        };
        if !matches!(request, Request::Read(_)) && !random.one_in(4) {
            store[key as usize] = new;
        }
        // Each of these ends has a chance of 1 in 12.
        let end = [End::Fail, End::Info, End::Never]
            .get(random.index(12))
            .copied()
            .unwrap_or(End::Ok);
        Operation {
            process: random.below(3),
            key,
            request,
            called: number,
            end,
        }
    };
    (0..length).map(operation).collect()
}

/// Returns the checker's verdict. Drops failed operations, and renumbers the processes as the checker sees them.
fn judge(all: &mut Vec<Operation>) -> Verdict<()> {
    let mut check = SequentialConsistency::new(StoreModel { has_one_key: true });
    all.retain(|operation| operation.end != End::Fail);
    // After an operation without a reply, a client continues as a new process.
    let mut sessions = [0, 1, 2];
    for operation in all {
        let session = &mut sessions[operation.process as usize];
        operation.process = *session;
        let key = operation.key.into();
        let value = |value: u32| (value > 0).then_some(u64::from(value));
        let op = match operation.request {
            Request::Read(found) => StoreOp::read(key, value(found)),
            Request::Write(new) => StoreOp::write(key, value(new)),
        };
        let number = check.call(*session, operation.key, op.clone());
        if operation.end == End::Ok {
            check.returned(number, op);
        } else {
            *session += 3;
        }
    }
    check.judge(Budget::LIVE).map(drop)
}

fn precedes(one: &Operation, other: &Operation) -> bool {
    one.process == other.process && one.called < other.called
}

#[test]
fn sequential_consistency_agrees_with_brute_force() {
    // How often the guarantee was broken, and how often it held.
    let mut counts = [0; 2];
    for seed in seeds() {
        let mut all = history(&mut Random::new(seed));

        let verdict = judge(&mut all);

        let holds = has_order(&all, u32::MAX, [0; 2]);
        let expected = if holds { Verdict::Holds } else { Verdict::Broken(()) };
        assert_eq!(verdict, expected, "seed {seed}: {all:?}");
        counts[usize::from(holds)] += 1;
    }
    assert!(
        counts.iter().all(|count| *count > seeds().end / 10),
        "too few of one verdict: {counts:?}"
    );
}
