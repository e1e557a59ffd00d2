//! Generates short histories of up to three sessions on two keys.

use kvs_check::causal::{CausalHistory, CausalOp};
use proptest::collection::vec;
use proptest::prelude::*;

use super::brute_force::Operation;
use super::{Session, read, read_nothing, write};
use crate::random::Random;

/// Generates sessions in which every value is written once and every read returns a written value or nothing.
pub(super) fn sessions() -> impl Strategy<Value = Vec<Session>> {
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
                write(key, next[key as usize])
            } else {
                match choice % (written[key as usize] + 1) {
                    0 => read_nothing(key),
                    value => read(key, value),
                }
            });
        }
        sessions
    })
}

/// One history, as the checker and as brute force take it.
pub(super) struct Case {
    pub(super) history: CausalHistory,
    pub(super) operations: Vec<Operation>,
    pub(super) may_repeat_values: bool,
}

#[derive(Clone, Copy)]
pub(super) enum Deletes {
    Never,
    Often,
}

/// Draws a history in which each read returns any earlier write of its key, or nothing.
pub(super) fn random_case(random: &mut Random, deletes: Deletes) -> Case {
    let mut history = CausalHistory::default();
    let mut operations = Vec::new();
    let mut written = [vec![None], vec![None]];
    let sessions = 2 + random.below(2);
    let may_repeat_values = random.one_in(8);
    for number in 1..6 + random.below(5) {
        let session = random.below(sessions);
        let key = random.below(2);
        let written = &mut written[key as usize];
        let op = if random.one_in(2) {
            let values: Vec<u32> = written[random.index(written.len())].into_iter().collect();
            history.read(session, key, values.clone());
            CausalOp::Read(values)
        } else {
            let value = if may_repeat_values { 1 + number % 2 } else { number };
            let is_delete = random.one_in(3) && matches!(deletes, Deletes::Often);
            let value = if is_delete { None } else { Some(value) };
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
    Case {
        history,
        operations,
        may_repeat_values,
    }
}

/// Generates histories of a single copy of the data, in which each read returns the latest write.
pub(super) fn single_copy_histories() -> impl Strategy<Value = CausalHistory> {
    vec((0..3_u32, 0..2_u32, 0..3_u8), 0..60).prop_map(|steps| {
        let mut history = CausalHistory::default();
        let mut store: [Option<u32>; 2] = [None; 2];
        for (number, (session, key, choice)) in (1_u32..).zip(steps) {
            let stored = &mut store[key as usize];
            // A third of the steps write, a twelfth delete, and the rest read.
            let is_write = choice == 0;
            let is_delete = choice == 1 && number.is_multiple_of(4);
            if is_write || is_delete {
                *stored = is_write.then_some(number);
                history.write(session, key, *stored);
            } else {
                history.read(session, key, stored.as_slice().to_vec());
            }
        }
        history
    })
}
