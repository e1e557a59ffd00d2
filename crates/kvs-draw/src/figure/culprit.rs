//! Explains a run's latest anomaly, such as a stale read, in terms of the operations involved.
//!
//! An anomaly has a *subject*, which is the operation that got a wrong answer or whose write went missing, and a list
//! of operations that prove it. Operations are identified by their number in the history.

use kvs_explain::anomaly::{MissedWrite, WriteEvidence};
use kvs_process::model::{KVSOperation, Outcome, Value};
use kvs_sim::Operation;
use kvs_sim::check::{Anomaly, AnomalyKind};

use super::{Figure, RunView, SEARCH_LIMIT};

/// A figure stops describing an anomaly once clients have called this many more operations after the affected one.
const NOTE_LIFETIME_OPERATIONS: usize = 8;

/// Returns the anomaly that figures point out. A wrong answer that only the name of a guarantee could explain is none,
/// unless the store or the scene states that guarantee.
pub(super) fn anomaly(run: RunView<'_>) -> Option<&Anomaly> {
    run.player.anomaly().filter(|anomaly| {
        let is_claimed = run
            .config
            .claims()
            .iter()
            .any(|claim| claim.guarantee == anomaly.guarantee);
        let is_stated = is_claimed || run.options.stated_guarantees.contains(&anomaly.guarantee);
        let is_evident = || missed_write(run).is_some() || earlier_read(run).is_some();
        anomaly.kind != AnomalyKind::WrongAnswer || is_stated || is_evident()
    })
}

/// Whether a figure should have a note below it that [describes the anomaly](describe_anomaly).
pub(super) fn needs_note(run: RunView<'_>, figure: Figure) -> bool {
    let Some(anomaly) = anomaly(run) else {
        return false;
    };
    let expires_with = run
        .player
        .history()
        .operation(anomaly.subject + NOTE_LIFETIME_OPERATIONS);
    if expires_with.is_some_and(|operation| operation.called <= run.world.now()) {
        return false;
    }

    match figure {
        // These figures point out the anomaly on their own, so a note would repeat it.
        Figure::Time | Figure::Lanes => false,
        // Its heading has the latest request, with the verdict on a wrong answer.
        Figure::Disk => {
            let next = run.player.history().operation(anomaly.subject + 1);
            anomaly.kind != AnomalyKind::WrongAnswer || next.is_some_and(|next| next.called <= run.world.now())
        }
        // A read that returns several concurrent values counts as a wrong answer, but showing concurrent values is the
        // point of this figure. So it only reports a wrong answer if the read has missed a write.
        Figure::Versions => anomaly.kind != AnomalyKind::WrongAnswer || missed_write(run).is_some(),
        _ => true,
    }
}

/// Describes the operation that the run's anomaly is about, followed in parentheses by what is wrong with it.
pub(super) fn describe_anomaly(run: RunView<'_>) -> Option<String> {
    let subject = run.player.history().operation(anomaly(run)?.subject)?;
    Some(format!("{} ({})", run.describe_operation(subject), verdict(run)?))
}

/// Says in a few words what is wrong with the operation that the run's anomaly is about, such as "confirmed, then
/// lost".
pub(super) fn verdict(run: RunView<'_>) -> Option<String> {
    let anomaly = anomaly(run)?;
    Some(match anomaly.kind {
        AnomalyKind::LostWrite => "confirmed, then lost".into(),
        AnomalyKind::Divergence => "missing on a replica".into(),
        AnomalyKind::WrongAnswer => explain_wrong_answer(run, anomaly),
    })
}

fn explain_wrong_answer(run: RunView<'_>, anomaly: &Anomaly) -> String {
    if let Some((_, write)) = missed_write(run) {
        let writer = run.name(write.client());
        match write.op() {
            KVSOperation::Delete(_) => format!("misses {writer}'s delete"),
            op @ KVSOperation::Put(..) => format!("misses {writer}'s write of “{}”", op.gist()),
            op => format!("misses {writer}'s {op}"),
        }
    } else if let Some((_, read)) = earlier_read(run) {
        format!(
            "but {} has already read {}",
            run.name(read.client()),
            run.outcome_label(read).text
        )
    } else {
        format!("guarantee broken: {}", anomaly.guarantee.title().to_ascii_lowercase())
    }
}

/// Whether the operation with this number is the one that got a wrong answer. A write doesn't count as wrong just
/// because it was lost or a read missed it.
pub(super) fn is_wrong(run: RunView<'_>, number: usize) -> bool {
    wrong_answer(run).is_some_and(|anomaly| anomaly.subject == number) && anomaly(run).is_some()
}

/// Whether an operation is part of the anomaly's proof.
pub(super) fn is_evidence(run: RunView<'_>, number: usize) -> bool {
    anomaly(run).is_some_and(|anomaly| anomaly.operations.contains(&number))
}

/// Returns the confirmed write that a wrong read should have seen but didn't, with its number.
pub(super) fn missed_write(run: RunView<'_>) -> Option<(usize, &Operation)> {
    let (stored, first) = run.player.history().stored();
    let read = wrong_answer(run)?.subject.checked_sub(first)?;
    let skipped = read.saturating_sub(SEARCH_LIMIT);
    let recent = stored.get(skipped..stored.len().min(read + SEARCH_LIMIT))?;

    let MissedWrite { write, known, .. } = MissedWrite::by_read(recent, read - skipped, run.config)?;
    (known == WriteEvidence::Acknowledgment).then(|| (first + skipped + write, &recent[write]))
}

/// Returns an earlier read that contradicts the wrong read, and its number in the history. The earlier read is one of
/// the operations that prove the anomaly, and it returned a different result before the wrong read began.
pub(super) fn earlier_read(run: RunView<'_>) -> Option<(usize, &Operation)> {
    let anomaly = wrong_answer(run)?;
    let wrong = run.player.history().operation(anomaly.subject)?;
    let found = values_read(run, wrong)?;
    for &number in &anomaly.operations {
        if let Some(read) = run.player.history().operation(number)
            && read.op() == wrong.op()
            && read.ended.as_ref().is_some_and(|ended| ended.at <= wrong.called)
            && values_read(run, read).is_some_and(|earlier| earlier != found)
        {
            return Some((number, read));
        }
    }
    None
}

fn wrong_answer(run: RunView<'_>) -> Option<&Anomaly> {
    run.player
        .anomaly()
        .filter(|anomaly| anomaly.kind == AnomalyKind::WrongAnswer)
}

fn values_read<'a>(run: RunView<'a>, operation: &'a Operation) -> Option<&'a [Value]> {
    match run.outcome(operation)? {
        Outcome::Ok(response) if !operation.op().is_write() => response.values(),
        _ => None,
    }
}
