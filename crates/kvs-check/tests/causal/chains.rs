//! Violations of causal memory that take a chain of deductions to find.
//!
//! In causal memory, each client must see all writes in one order. Here, the last read orders the writes of the last
//! key. That puts another write before an earlier read, which thus orders the writes of the key before, and so on. A
//! checker that goes through the reads in their order needs one round for each key.

use kvs_check::causal::BadPatternKind;
use kvs_check::causal::CausalNotion::{Consistency, Memory};

use super::brute_force::SmallHistory;
use super::{Session, pattern, read, read_nothing, write};
use crate::random::{Random, seeds};
use crate::tally::Tally;

/// Returns a writer and a reader. The chain ends at key 0, where the reader finds 2, which the writer has overwritten.
fn chain(keys: u32) -> [Session; 2] {
    let mut writer = vec![write(0, 2), write(0, 1)];
    let mut reader = Vec::new();
    for key in 1..keys {
        writer.push(write(key, 1));
        reader.extend([write(key, 2), read(key - 1, 2)]);
    }
    writer.push(write(keys, 1));
    reader.extend([read(keys, 1), read(keys - 1, 2)]);
    [writer, reader]
}

#[test]
fn chain_breaks_causal_memory_but_not_causal_consistency() {
    for keys in 2..=5 {
        let sessions = chain(keys);

        assert_eq!(pattern(&sessions, Consistency), None, "{keys} keys");
        assert_eq!(
            pattern(&sessions, Memory),
            Some(BadPatternKind::CyclicHb),
            "{keys} keys"
        );
    }
}

/// Returns a chain of two to four keys, after up to three swaps of neighboring operations.
fn shuffled_chain(random: &mut Random) -> [Session; 2] {
    let [mut writer, mut reader] = chain(2 + random.below(3));
    if random.one_in(2) {
        // The chain ends in a read that finds nothing.
        writer.retain(|access| *access != write(0, 2));
        let stale_read = reader.iter_mut().find(|access| **access == read(0, 2)).unwrap();
        *stale_read = read_nothing(0);
    }

    for _ in 0..random.below(4) {
        let session = if random.one_in(2) { &mut writer } else { &mut reader };
        let index = random.index(session.len() - 1);
        session.swap(index, index + 1);
    }
    [writer, reader]
}

#[test]
fn shuffled_chains_agree_with_brute_force() {
    let mut tally = Tally::default();
    for seed in 0..seeds().end / 100 {
        let sessions = shuffled_chain(&mut Random::new(seed));
        // A swap can move a read before the write that it saw.
        let Some(brute_force) = SmallHistory::new(&sessions) else {
            continue;
        };

        let found = pattern(&sessions, Memory);

        let holds = brute_force.satisfies(Memory);
        assert_eq!(found.is_none(), holds, "seed {seed}: {found:?} in {sessions:?}");
        tally.record(holds);
    }

    assert!(tally.rarer_count() > 20, "one verdict is rare: {tally:?}");
}
