//! Compares the verdicts on generated histories with brute force, or with what is known by construction.

use kvs_check::causal::CausalNotion::{Consistency, Convergence, Memory};
use kvs_check::causal::SessionGuarantee::{MonotonicReads, MonotonicWrites, ReadYourWrites, WritesFollowReads};
use kvs_check::causal::{BadPatternKind, CausalHistory, CausalOp};
use kvs_check::{Budget, Verdict};
use proptest::collection::vec;
use proptest::prelude::*;

use super::brute_force::{Operation, SmallHistory, has_matching};
use super::{history, pattern, r, w};
use crate::random::{Random, fixed_cases, seeds};

/// Generates sessions in which every value is written once and every read returns a written value or nothing.
fn sessions() -> impl Strategy<Value = Vec<Vec<(u32, CausalOp)>>> {
    vec((0..3_usize, 0..2_u32, any::<bool>(), 0..100_u32), 1..9).prop_map(|drawn| {
        let mut sessions = vec![Vec::new(), Vec::new(), Vec::new()];
        let mut written = [0, 0];
        for (_, key, is_write, _) in &drawn {
            written[*key as usize] += u32::from(*is_write);
        }
        let mut next = [0, 0];
        for (session, key, is_write, choice) in drawn {
            sessions[session].push(if is_write {
                next[key as usize] += 1;
                w(key, next[key as usize])
            } else {
                r(key, choice % (written[key as usize] + 1))
            });
        }
        sessions
    })
}

/// Returns a history, its operations, and whether values repeat. One in so many writes is a delete.
fn random_history(random: &mut Random, deletes: u32) -> (CausalHistory, Vec<Operation>, bool) {
    let mut history = CausalHistory::default();
    let mut operations = Vec::new();
    let mut written = [vec![None], vec![None]];
    let sessions = 2 + random.below(2);
    let repeats = random.one_in(8);
    for number in 1..6 + random.below(5) {
        let session = random.below(sessions);
        let key = random.below(2);
        let written = &mut written[key as usize];
        let op = if random.one_in(2) {
            let values: Vec<u32> = written[random.index(written.len())].into_iter().collect();
            history.read(session, key, values.clone());
            CausalOp::Read(values)
        } else {
            let value = if repeats { 1 + number % 2 } else { number };
            let value = if random.one_in(deletes) { None } else { Some(value) };
            written.push(value);
            history.write(session, key, value);
            CausalOp::Write(value)
        };
        operations.push(Operation {
            session: session as usize,
            key,
            op,
        });
    }
    (history, operations, repeats)
}

#[test]
fn session_guarantees_agree_with_brute_force() {
    // How often each guarantee held, and how often it was broken.
    let mut counts = [[0; 2]; 4];
    for seed in seeds() {
        let random = &mut Random::new(seed);
        let (history, operations, repeats) = random_history(random, if seed % 2 == 0 { 3 } else { u32::MAX });
        let guarantee = [ReadYourWrites, MonotonicReads, MonotonicWrites, WritesFollowReads][random.index(4)];
        let verdict = history.judge_sessions(guarantee);
        if let Verdict::Undecided(why) = verdict {
            assert!(repeats, "seed {seed}: {why}");
            continue;
        }

        let holds = has_matching(&operations, &mut Vec::new(), &|small| small.keeps(guarantee));
        // A read of nothing can have seen a delete, or can have missed all writes. If its session knows of a write, the
        // checker may assume the former, and then blames another guarantee than the latter would break.
        let has_deletes = operations.iter().any(|operation| operation.op == CausalOp::Write(None));
        let is_certain = |small: &SmallHistory| small.keeps(guarantee) && (!has_deletes || !small.misses_all_writes());
        let must_hold = holds && has_matching(&operations, &mut Vec::new(), &is_certain);
        let is_right = if verdict == Verdict::Holds { holds } else { !must_hold };
        assert!(is_right, "seed {seed}, {guarantee:?}, {verdict:?}: {operations:?}");
        counts[guarantee as usize][usize::from(!holds)] += 1;
    }
    // About one history in 10,000 breaks the last guarantee.
    assert!(
        counts.as_flattened().iter().all(|count| *count > 10),
        "too few of one verdict: {counts:?}"
    );
}

#[test]
fn histories_with_deletes_and_repeated_values_agree_with_brute_force() {
    // How often the verdict was "holds", "broken", and "broken" only by matching deletes.
    let mut counts = [0; 3];
    for seed in seeds() {
        let random = &mut Random::new(seed);
        let (history, operations, repeats) = random_history(random, 3);
        let notion = [Consistency, Convergence, Memory][random.index(3)];
        let verdict = history.judge(notion, Budget::LIVE);
        if let Verdict::Undecided(why) = verdict {
            assert!(repeats, "seed {seed}: {why}");
            continue;
        }

        let holds = has_matching(&operations, &mut Vec::new(), &|small| match notion {
            Consistency => small.is_consistent(),
            Convergence => small.is_convergent(&mut Vec::new()),
            Memory => small.is_memory(),
        });
        assert_eq!(
            verdict == Verdict::Holds,
            holds,
            "seed {seed}, {notion:?}: {operations:?}"
        );
        counts[usize::from(!holds)] += 1;
        counts[2] += u32::from(!holds && !history.find_patterns(notion, Budget::LIVE).is_broken());
    }
    assert!(
        counts.iter().all(|count| *count > 10),
        "too few of one verdict: {counts:?}"
    );
}

/// Returns two sessions that break causal memory by a chain of orders. The last read orders the writes of the last key.
/// That tells an earlier read of another write, so it orders the writes of the key before, and so on. A checker that
/// goes through the reads in their order needs one round for each key.
fn chain(keys: u32) -> [Vec<(u32, CausalOp)>; 2] {
    let mut writer = vec![w(0, 2), w(0, 1)];
    let mut reader = Vec::new();
    for key in 1..keys {
        writer.push(w(key, 1));
        reader.extend([w(key, 2), r(key - 1, 2)]);
    }
    writer.push(w(keys, 1));
    reader.extend([r(keys, 1), r(keys - 1, 2)]);
    [writer, reader]
}

#[test]
fn chains_of_orders_break_causal_memory() {
    for keys in 2..=5 {
        assert_eq!(pattern(&chain(keys), Consistency), None, "{keys} keys");
        assert_eq!(
            pattern(&chain(keys), Memory),
            Some(BadPatternKind::CyclicHb),
            "{keys} keys"
        );
    }
}

#[test]
fn chains_of_orders_agree_with_brute_force() {
    // How often a variant was broken, and how often it held.
    let mut counts = [0; 2];
    for seed in 0..seeds().end / 100 {
        let random = &mut Random::new(seed);
        let mut sessions = chain(2 + random.below(3));
        if random.one_in(2) {
            // The chain ends in a read that finds nothing.
            sessions[0].remove(0);
            sessions[1][1] = r(0, 0);
        }
        for _ in 0..random.below(4) {
            let session = &mut sessions[random.index(2)];
            let place = random.index(session.len() - 1);
            session.swap(place, place + 1);
        }
        let Some(small) = SmallHistory::new(&sessions) else {
            continue;
        };
        let holds = small.is_memory();
        assert_eq!(pattern(&sessions, Memory).is_none(), holds, "seed {seed}: {sessions:?}");
        counts[usize::from(holds)] += 1;
    }

    assert!(
        counts.iter().all(|count| *count > 20),
        "too few of one verdict: {counts:?}"
    );
}

proptest! {
    #![proptest_config(fixed_cases(40_000))]

    #[test]
    fn bad_patterns_match_the_definitions(sessions in sessions()) {
        let Some(small) = SmallHistory::new(&sessions) else {
            prop_assert!(history(&sessions).is_none());
            return Ok(());
        };
        prop_assert_eq!(pattern(&sessions, Consistency).is_none(), small.is_consistent());
        prop_assert_eq!(pattern(&sessions, Convergence).is_none(), small.is_convergent(&mut Vec::new()));
        prop_assert_eq!(pattern(&sessions, Memory).is_none(), small.is_memory());
    }

    /// A history of a single copy breaks no guarantee.
    #[test]
    fn single_copy_breaks_no_guarantee(steps in vec((0..3_u32, 0..2_u32, 0..3_u8), 0..60)) {
        let mut history = CausalHistory::default();
        let mut kept = [None, None];
        for (number, (session, key, what)) in (1..).zip(steps) {
            match what {
                0 => { history.write(session, key, Some(number)); kept[key as usize] = Some(number); }
                1 if number % 4 == 0 => { history.write(session, key, None); kept[key as usize] = None; }
                _ => { history.read(session, key, kept[key as usize].into_iter().collect()); }
            }
        }
        for notion in [Consistency, Convergence, Memory] {
            prop_assert_eq!(history.judge(notion, Budget::PATIENT), Verdict::Holds);
        }
    }
}
