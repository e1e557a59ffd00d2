//! Compares the check of sequential consistency with brute force. The brute force has a store of its own, so this also
//! tests the model, and the split by keys.

use kvs_check::model::{StoreModel, StoreOp};
use kvs_check::sequential::SequentialConsistency;
use kvs_check::{Budget, Verdict};

use crate::random::{Random, seeds};
use crate::tally::Tally;

#[test]
fn sequential_consistency_agrees_with_brute_force() {
    let mut tally = Tally::default();
    for seed in seeds() {
        let history = random_history(&mut Random::new(seed));

        let verdict = judge(&history);

        let holds = has_order(&history, [None; KEYS]);
        let expected = if holds { Verdict::Holds } else { Verdict::Broken(()) };
        assert_eq!(verdict, expected, "seed {seed}: {history:?}");
        tally.record(holds);
    }

    assert!(tally.rarer_count() > seeds().end / 10, "one verdict is rare: {tally:?}");
}

const KEYS: usize = 2;
const CLIENTS: u32 = 3;

/// The value of each key.
type Store = [Option<u64>; KEYS];

/// A request with the value that it found or wrote.
#[derive(Clone, Copy, Debug)]
enum Request {
    Read(Option<u64>),
    Write(Option<u64>),
}

#[derive(Clone, Copy, Debug)]
struct Operation {
    process: u32,
    key: u32,
    request: Request,
    /// An operation without a reply may or may not have taken effect.
    has_reply: bool,
}

/// Returns the checker's verdict.
fn judge(history: &[Operation]) -> Verdict<()> {
    let mut check = SequentialConsistency::new(StoreModel { has_one_key: true });
    for operation in history {
        let op = match operation.request {
            Request::Read(found) => StoreOp::read(operation.key.into(), found),
            Request::Write(new) => StoreOp::write(operation.key.into(), new),
        };
        let number = check.call(operation.process, operation.key, op.clone());
        if operation.has_reply {
            check.returned(number, op);
        }
    }
    check.judge(Budget::LIVE).map(drop)
}

/// The brute force: whether some interleaving of the processes explains all replies.
fn has_order(remaining: &[Operation], store: Store) -> bool {
    let is_done = remaining.iter().all(|operation| !operation.has_reply);
    is_done || (0..remaining.len()).any(|index| can_come_first(index, remaining, store))
}

fn can_come_first(index: usize, remaining: &[Operation], mut store: Store) -> bool {
    let first = remaining[index];
    if remaining[..index]
        .iter()
        .any(|earlier| earlier.process == first.process)
    {
        return false;
    }
    match first.request {
        Request::Read(found) if found != store[first.key as usize] => return false,
        Request::Read(_) => {}
        Request::Write(new) => store[first.key as usize] = new,
    }

    let mut rest = remaining.to_vec();
    rest.remove(index);
    has_order(&rest, store)
}

/// Draws up to eight operations on one or two keys, in the order of their calls.
fn random_history(random: &mut Random) -> Vec<Operation> {
    let keys = 1 + random.below(2);
    let length = 2 + random.below(7);
    let mut store: Store = [None; KEYS];
    let mut process_of_client: Vec<u32> = (0..CLIENTS).collect();

    let mut history = Vec::new();
    for _ in 0..length {
        let key = random.below(keys);
        let request = random_request(random, &mut store[key as usize]);
        let outcome = random.below(12);
        let process = &mut process_of_client[random.below(CLIENTS) as usize];
        let has_reply = match outcome {
            // The store reports a failure, so the operation is no part of the history.
            0 => continue,
            1 | 2 => false,
            _ => true,
        };
        history.push(Operation {
            process: *process,
            key,
            request,
            has_reply,
        });
        // After an operation without a reply, a client continues as a new process.
        if !has_reply {
            *process += CLIENTS;
        }
    }
    history
}

/// Draws a request to a faulty register, which makes up a third of its reads and loses a quarter of its writes.
fn random_request(random: &mut Random, register: &mut Option<u64>) -> Request {
    let new = random_value(random);
    let found = if random.one_in(3) {
        random_value(random)
    } else {
        *register
    };
    if random.one_in(2) {
        return Request::Read(found);
    }
    if !random.one_in(4) {
        *register = new;
    }
    Request::Write(new)
}

/// Draws one of few values, so that they repeat.
fn random_value(random: &mut Random) -> Option<u64> {
    random.pick(&[None, Some(1), Some(2), Some(3)])
}
