//! The operations that prove an anomaly.

use kvs_process::model::{Outcome, Write};
use kvs_sim::Operation;
use kvs_sim::check::AnomalyKind;

use super::{Figure, Run, outcome_words};

/// An anomaly is noted below a figure until clients have called this many more operations.
const NOTED_FOR: usize = 8;

/// Whether a figure has the [`sentence`] below it.
pub(super) fn is_noted(run: Run<'_>, figure: Figure) -> bool {
    let Some(anomaly) = run.player.anomaly() else { return false };
    let later = run.player.history().operation(anomaly.subject + NOTED_FOR);
    let is_recent = later.is_none_or(|later| later.called > run.world.now());
    match figure {
        // These mark the operations themselves.
        Figure::Time | Figure::Lanes => false,
        // No single copy returns siblings, but to keep them is the idea of these figures.
        Figure::Versions | Figure::Lineage => {
            is_recent && (anomaly.kind != AnomalyKind::WrongAnswer || missed_write(run).is_some())
        }
        _ => is_recent,
    }
}

/// Whether an operation got a wrong answer. The write that it contradicts is innocent, and so is one that was lost.
pub(super) fn is_wrong(run: Run<'_>, number: usize) -> bool {
    run.player.anomaly().is_some_and(|anomaly| anomaly.kind == AnomalyKind::WrongAnswer && anomaly.subject == number)
}

/// Whether an operation is part of the proof.
pub(super) fn is_evidence(run: Run<'_>, number: usize) -> bool {
    run.player.anomaly().is_some_and(|anomaly| anomaly.operations.contains(&number))
}

/// Returns the last write that was confirmed before the wrong read began, if the read doesn't show it.
pub(super) fn missed_write<'a>(run: Run<'a>) -> Option<(usize, &'a Operation)> {
    let anomaly = run.player.anomaly().filter(|anomaly| anomaly.kind == AnomalyKind::WrongAnswer)?;
    let read = run.player.history().operation(anomaly.subject)?;
    let Outcome::Ok(response) = run.outcome(read)? else { return None };
    let (key, found) = (read.op().key()?, response.values()?);
    let is_confirmed = |write: &Operation| {
        write.ended.as_ref().is_some_and(|ended| ended.at <= read.called && ended.outcome.is_success())
    };
    let earlier = run.player.history().numbered().rev().skip_while(|(number, _)| *number >= anomaly.subject);
    let last = earlier.take(super::RECENT).find(|(_, write)| write.op().writes(key) && is_confirmed(write))?;
    (!Write::of(last.1.op(), key)?.is_in(found)).then_some(last)
}

/// Returns the read in the proof that had ended with another result before the wrong read began.
pub(super) fn earlier_read<'a>(run: Run<'a>) -> Option<(usize, &'a Operation)> {
    let anomaly = run.player.anomaly().filter(|anomaly| anomaly.kind == AnomalyKind::WrongAnswer)?;
    let wrong = run.player.history().operation(anomaly.subject)?;
    let values = |read: &'a Operation| match run.outcome(read)? {
        Outcome::Ok(response) if !read.op().is_write() => response.values(),
        _ => None,
    };
    let found = values(wrong)?;
    for number in &anomaly.operations {
        if let Some(read) = run.player.history().operation(*number)
            && read.op() == wrong.op()
            && read.ended.as_ref().is_some_and(|ended| ended.at <= wrong.called)
            && values(read).is_some_and(|earlier| earlier != found)
        {
            return Some((*number, read));
        }
    }
    None
}

/// Says in a few words what is wrong with the anomaly's operation.
pub(super) fn verdict(run: Run<'_>) -> Option<String> {
    let anomaly = run.player.anomaly()?;
    let client = run.player.history().operation(anomaly.subject)?.client();
    Some(match (anomaly.kind, missed_write(run)) {
        (AnomalyKind::LostWrite, _) => "confirmed, then lost".into(),
        (AnomalyKind::Divergence, _) => "missing on a replica".into(),
        (_, Some((_, write))) if write.client() == client => format!("misses own {}", write.op()),
        (_, Some((_, write))) => format!("misses {}'s {}", run.name(write.client()), write.op()),
        (AnomalyKind::WrongAnswer, None) => match earlier_read(run) {
            Some((_, read)) => {
                format!("but {} has already read {}", run.name(read.client()), outcome_words(read, run.outcome(read)).1)
            }
            None => format!("guarantee broken: {}", anomaly.guarantee.title().to_ascii_lowercase()),
        },
    })
}

/// Describes the anomaly in a sentence.
pub(super) fn sentence(run: Run<'_>) -> Option<String> {
    let operation = run.player.history().operation(run.player.anomaly()?.subject)?;
    let (_, outcome) = outcome_words(operation, run.outcome(operation));
    Some(format!("{}: {} → {outcome} ({})", run.name(operation.client()), operation.op(), verdict(run)?))
}
