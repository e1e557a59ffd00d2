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

/// The description of a run of moves, from which a [`Story`](super::Story) is built.
#[derive(Default)]
pub(super) struct MoveNarration {
    pub(super) steps: Vec<StoryStep>,
    /// For each of `steps`, the shorter versions of its text that are used to merge steps when the story is printed.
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
    /// Whether a later crash of the server has lost one of `fields`, or an unsynced write.
    is_undone: bool,
}

/// Replays and describes the moves of a run. In a puzzle, the first `setup_len` moves are made before the reader takes
/// over.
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
        // If no disabled rule is to blame, the reader has to work backward from the failure. So don't let a summary
        // hide the move that sent the message on which the run fails.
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

/// Picks the move to blame: the first of `suspects` after the `setup_len` moves that prepare a puzzle, since those
/// aren't meant to cause the failure. If all suspects are in the setup, picks the first.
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

    /// Appends a sentence about the disabled rule to the step in which that rule would have acted, and makes sure that
    /// the step is printed in full.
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

/// Updates `unguarded`, the list of moves in which a disabled safety rule would have acted, after the move at index
/// `step`. Adds an entry for each such rule in this move. If the move is a crash, marks the earlier entries whose
/// effects it loses as undone.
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

/// Out of the moves in which a disabled safety rule would have acted, returns those that may have caused the failure,
/// in order.
///
/// If a crash has undone some of these moves, returns only the last undone move. Otherwise, looks at the rule that
/// would have acted most recently. If that rule comes up in only a few moves, returns them all, because we can't know
/// which one mattered. If it comes up often, returns only the last.
fn suspects(unguarded: &[UnguardedMove]) -> Vec<&UnguardedMove> {
    // If two disabled rules would have acted in one move, blame the first, which would have stopped the server before
    // it got to the second. `max_by_key` returns the last of equal elements, hence the `rev`.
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
