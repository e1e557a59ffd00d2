//! The one thing that the zoo suggests to do next.

use kvs_explain::{Narration, Topic, describe_pattern};
use kvs_lesson::task::instruction;
use kvs_sim::words::counted;
use kvs_sim::{Input, Pattern};

use super::GuidedPlayer;
use super::mode::{Mode, ZooMode};
use crate::model::zoo::opening::TaskState;

/// The hint for a reader who has nothing else to try.
pub(super) const EXPLORE: &str = "Draw a wall, or click a server, a link or a person to see what it can do.";

const DELIVER: &str = "Tap a message to deliver it, or its ⋯ to drop or duplicate it. Play starts the clock again.";
const NOTHING_WAITS: &str = "Send a request, make a server time out, or let time pass. Play starts the clock again.";

/// The reader's likely next step.
#[derive(Clone, Debug, PartialEq)]
pub enum Suggestion {
    /// Watch the rounds, or skip them.
    Watch,
    /// Return from an example to the reader's own run.
    LeaveExample,
    /// Take the next step of the opening's task.
    Step {
        /// The question that the task answers.
        question: String,
        /// The step as an instruction, in lower case.
        instruction: String,
        /// The step.
        input: Input,
    },
    /// Go on to the next store. The text is about this one, such as what it gains, and what it gives up.
    GoOn(String),
    /// Begin to be the network, maybe without the run's past.
    StartEmpty,
    /// Read a fact that no single server knows.
    Insight(String),
    /// End a rule that holds messages. The text says which.
    Release(String, Pattern),
    /// Read this remark.
    Remark(String),
}

impl GuidedPlayer {
    /// Returns the next step of the opening's task, or else why the store works the way it has just been seen to.
    pub fn suggestion(&self) -> Suggestion {
        if self.example().is_some() {
            return Suggestion::LeaveExample;
        }
        if let Mode::Zoo(ZooMode::Shortened(recording, omitted)) = &self.mode
            && **recording == *self.player.recording()
        {
            let moves = counted(*omitted, "move");
            return Suggestion::Remark(format!(
                "This store has no counterpart for {moves} of yours. Undo goes back."
            ));
        }
        if self.player.position().is_some() {
            return self.suggest_move();
        }
        if self.player.round().is_some() {
            return Suggestion::Watch;
        }
        if let Some(pattern) = self.player.sim().hold_rules().next() {
            let messages = describe_pattern(pattern, self.player.names());
            return Suggestion::Release(format!("The network holds back each {messages}."), pattern.clone());
        }
        // In a comparison, it wouldn't be clear which store a remark is about.
        let narration = if self.is_zoo() { self.player.narration() } else { None };
        let remark = remark(&narration.unwrap_or_default(), EXPLORE);
        let task = self
            .opening
            .as_ref()
            .and_then(|opening| opening.task_state(&self.player));
        match (task, remark) {
            (Some(TaskState::Open { question, step }), remark) => self.suggest_step(question, step).unwrap_or(remark),
            (Some(TaskState::Done(moral)), _) => Suggestion::GoOn(moral.into()),
            (Some(TaskState::Past), Suggestion::Remark(text)) => Suggestion::GoOn(text),
            (_, remark) => remark,
        }
    }

    fn suggest_move(&self) -> Suggestion {
        let inputs = self.player.past_inputs();
        let first_move = inputs.iter().position(|(_, input)| *input == Input::ByHand(true));
        if inputs.len() > 1 && first_move == Some(inputs.len() - 1) {
            return Suggestion::StartEmpty;
        }
        let is_idle = self.player.sim().waiting_messages().is_empty();
        let hint = if is_idle { NOTHING_WAITS } else { DELIVER };
        remark(&self.player.narration().unwrap_or_default(), hint)
    }

    fn suggest_step(&self, question: &str, step: &Input) -> Option<Suggestion> {
        Some(Suggestion::Step {
            question: question.into(),
            instruction: instruction(step, self.player.names())?,
            input: step.clone(),
        })
    }
}

/// Chooses an insight, or else why the store works as it does, or else the `hint`.
fn remark(narration: &Narration, hint: &str) -> Suggestion {
    if let Some((insight, _)) = narration.insight() {
        return Suggestion::Insight(insight.into());
    }
    let principle = narration.about(&[Topic::Principle]);
    Suggestion::Remark(if principle.is_empty() { hint.into() } else { principle })
}
