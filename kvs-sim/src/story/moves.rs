//! Builds the story of a run of [moves](crate::moves), with one step per move, and finds the move to blame.
//!
//! A safety rule that is switched off leaves a mark in the trace wherever it would have acted. The story points out the
//! few such moves that may have caused the failure, which we call *suspects*. If there are none, it blames the move in
//! which the violation was detected.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::process::{Mark, NodeId, SourceLine};
use kvs_process::status::Field;
use kvs_process::store::Names;
use kvs_process::time::Time;

use super::caption::MoveCaption;
use super::lines::ShortForms;
use super::{Culprit, StoryStep};
use crate::moves::{MoveInput, Play};
use crate::world::Moment;
use crate::{Input, Trace, TraceEvent};

/// The start of the sentence that points out a disabled rule.
const MISSED_RULE: &str = " Without the rule";

impl StoryStep {
    /// Returns the text of a move without any mention of disabled rules, whose names would give a puzzle away.
    pub fn text_without_rules(&self) -> &str {
        self.text.split_once(MISSED_RULE).map_or(&self.text, |(event, _)| event)
    }
}

/// The parts of a [`Story`](super::Story) of moves.
#[derive(Default)]
pub(super) struct MoveNarration {
    pub(super) steps: Vec<StoryStep>,
    /// The ways to shorten each of the steps.
    pub(super) short_forms: Vec<ShortForms>,
    pub(super) culprit: Option<Culprit>,
    /// The full text of the messages that made a server drop log entries or panic.
    pub(super) messages: Vec<String>,
}

/// A move in which a disabled rule would have acted.
struct UnguardedMove {
    /// The index of the move.
    step: usize,
    node: NodeId,
    rule_name: &'static str,
    /// Says what the server did without the rule.
    mark: Mark,
    line: SourceLine,
    /// The fields of the server's status that the move has set.
    fields: Vec<Field>,
    /// Whether the server has since lost one of these fields or an unsynced write in a crash.
    is_undone: bool,
}

/// Replays and describes the moves of a run. The first `setup_len` moves prepare a puzzle.
pub(super) fn narrate(play: &Play, setup_len: usize, fails_at: Option<Time>, names: &Names) -> MoveNarration {
    let mut narration = MoveNarration::default();
    let mut unguarded = Vec::new();
    let mut actors = Vec::new();
    let mut replay = play.restarted();
    for (step, made) in play.moves().enumerate() {
        let before = replay.clone();
        let mut trace = Trace::default();
        replay.make(made, &mut trace);

        let caption = MoveCaption {
            action: &made.action,
            before: &before,
            after: &replay,
            trace: trace.entries(),
            names,
        };
        track_unguarded_moves(&mut unguarded, step, &caption);
        actors.push(caption.actor());
        narration.add_step(&caption);
    }

    let failing_step = fails_at.and_then(|at| narration.steps.iter().rposition(|step| step.at.time <= at));
    if let Some(failing_step) = failing_step {
        unguarded.retain(|unguarded| unguarded.step <= failing_step);
    }
    let suspects = suspects(&unguarded);
    for suspect in &suspects {
        narration.point_out(suspect, names);
    }

    if let Some(failing_step) = failing_step {
        narration.keep_in_full(failing_step);
        // Without a suspect, the reader has to work backward from the failure. So the move that sent the fatal message
        // must not disappear in a summary.
        if suspects.is_empty()
            && let Some(sending_step) = sending_move(play, failing_step)
        {
            narration.short_forms[sending_step].effects = None;
        }
    }

    narration.culprit = blame_suspect(&suspects, setup_len).or_else(|| {
        let step = failing_step?;
        Some(Culprit {
            step,
            node: actors[step]?,
            action: None,
        })
    });
    narration
}

/// Blames the first suspect after a puzzle's setup, which is not meant to cause the failure, or else the first suspect.
fn blame_suspect(suspects: &[&UnguardedMove], setup_len: usize) -> Option<Culprit> {
    let after_setup = suspects.iter().find(|suspect| suspect.step >= setup_len);
    let suspect = after_setup.or(suspects.first())?;
    Some(Culprit {
        step: suspect.step,
        node: suspect.node,
        action: Some(suspect.mark.0.into()),
    })
}

impl MoveNarration {
    fn add_step(&mut self, caption: &MoveCaption<'_>) {
        if let Some(content) = caption.unusual_message() {
            self.messages
                .push(format!("In step {}: {content}", self.steps.len() + 1));
        }

        let text = caption.text();
        let at = Moment::from(caption.before.runner().now());
        let progress = caption.after.runner().replay().progress();
        self.short_forms.push(caption.short_forms(&text));
        self.steps.push(StoryStep {
            text,
            started_at: at.time,
            at,
            progress,
            missed_rule_line: None,
        });
    }

    /// Mentions the disabled rule in a suspect's step, and makes sure that the step is printed in full.
    fn point_out(&mut self, suspect: &UnguardedMove, names: &Names) {
        let step = &mut self.steps[suspect.step];
        step.text += &format!(
            "{MISSED_RULE} `{}`, {} {}.",
            suspect.rule_name,
            names.name(suspect.node),
            suspect.mark.0
        );
        step.missed_rule_line = Some(suspect.line);
        self.keep_in_full(suspect.step);
    }

    /// Keeps a step from being merged with others when the story is printed.
    fn keep_in_full(&mut self, step: usize) {
        self.short_forms[step] = ShortForms::default();
    }
}

/// Updates `unguarded` after a move. A crash may undo earlier moves, and each mark of a disabled rule adds an entry.
fn track_unguarded_moves(unguarded: &mut Vec<UnguardedMove>, step: usize, caption: &MoveCaption<'_>) {
    if let MoveInput::Reboot(node) | MoveInput::Input(Input::Crash(node)) = *caption.action {
        let lost_fields = caption.lost_fields(node);
        for earlier in unguarded.iter_mut().filter(|earlier| earlier.node == node) {
            if caption.had_unsynced_writes(node) || earlier.fields.iter().any(|field| lost_fields.contains(field)) {
                earlier.is_undone = true;
            }
        }
    }

    for entry in caption.trace {
        if let TraceEvent::Marked { node, mark, .. } = entry.event
            && let Some(rule) = caption.config().rule_of(mark)
        {
            unguarded.push(UnguardedMove {
                step,
                node,
                rule_name: rule.name,
                mark,
                line: entry.line,
                fields: caption.new_fields(node),
                is_undone: false,
            });
        }
    }
}

/// Selects the unguarded moves that may have caused the failure, in order.
///
/// If a crash has undone any of the moves, the last of those is the only suspect. Otherwise, we consider the rule that
/// was missed last. If it was missed only a few times, we can't know which time mattered, so we return them all. If it
/// was missed often, we return only the last time.
fn suspects(unguarded: &[UnguardedMove]) -> Vec<&UnguardedMove> {
    // If one move has missed two rules, blame the first, which would have stopped the server before it got to the
    // second. `max_by_key` returns the last of equal elements, hence the `rev`.
    let Some(likeliest) = unguarded
        .iter()
        .rev()
        .max_by_key(|candidate| (candidate.is_undone, candidate.step))
    else {
        return Vec::new();
    };
    let mut same_rule: Vec<_> = unguarded
        .iter()
        .filter(|candidate| candidate.mark == likeliest.mark)
        .collect();
    same_rule.dedup_by_key(|candidate| candidate.step);
    if likeliest.is_undone || same_rule.len() > Culprit::SUSPECTS_MAX {
        vec![likeliest]
    } else {
        same_rule
    }
}

/// If the move at `index` acts on a message, returns the index of the move that sent the message.
fn sending_move(play: &Play, index: usize) -> Option<usize> {
    let MoveInput::Message(_, name) = &play.moves().nth(index)?.action else {
        return None;
    };
    play.moves().position(|made| made.id == name.origin)
}
