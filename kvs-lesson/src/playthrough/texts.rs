//! Selects the texts that apply at a moment of a scene. [`SceneWords`](crate::scene_words::SceneWords) arranges them.

use super::{Feedback, PassageState, Playthrough, Success};
use crate::scene::{FIRST_PASSAGE, PassageText, Question, Scene};

/// The texts with which a passage begins.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct TextAbove<'a> {
    /// Whether the reader has reached the scene's second run, which shows a fix or an alternative ending.
    pub is_second_part: bool,
    /// Whether the scene's second run shows an alternative ending rather than a fix.
    pub is_other_ending: bool,
    /// The caption of the current passage. A question or a task keeps the caption of the passage before it, and a
    /// scene without any text has its title here.
    pub caption: Option<&'a str>,
    /// The question that the passage asks.
    pub question: Option<&'a str>,
    /// The instruction of the passage's task.
    pub task: Option<&'a str>,
}

/// The texts that follow from a passage, or from the reader's actions.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct TextBelow<'a> {
    /// Who has completed the task, and the author's success message.
    pub done: Option<(Success, &'a str)>,
    /// The answer to the reader's actions, as long as they haven't completed the task.
    pub feedback: Option<&'a Feedback>,
    /// Whether the task had been completed before the reader changed a setting. If so, a miss describes the effect of
    /// that change rather than a failure.
    pub was_won: bool,
    /// Whether the success message or the explanations are about the run before the reader's last change.
    pub is_outdated: bool,
    /// The question whose answers are shown. It may follow a task.
    pub question: Option<&'a Question>,
    /// Whether the question is about the author's solution, while the picture shows another way to win.
    pub is_about_other_run: bool,
    /// The index of the reader's answer.
    pub chosen: Option<usize>,
    /// Whether the explanations of the answers are shown in place of their buttons.
    pub shows_explanations: bool,
    /// The scene's conclusion, which appears at the very end.
    pub conclusion: Option<&'a str>,
}

/// Identifies a passage by its indices in the scene.
#[derive(Clone, Copy, PartialEq)]
struct PassageId {
    part: usize,
    index: usize,
}

impl Playthrough {
    /// Returns the texts with which the current passage begins.
    pub fn text_above(&self) -> TextAbove<'_> {
        TextAbove::new(&self.scene, self.passage_id())
    }

    /// Returns the texts that have followed so far.
    pub fn text_below(&self) -> TextBelow<'_> {
        let is_over = matches!(self.state, PassageState::Waiting | PassageState::End) || self.success.is_some();
        let mut below = if is_over {
            let success = self.success.unwrap_or(Success::Author);
            TextBelow::after_passage(&self.scene, self.passage_id(), self.chosen_answer, success)
        } else {
            TextBelow::during_passage(&self.current_passage().text, self.chosen_answer)
        };
        if let Some((_, done)) = &mut below.done
            && let Some(result) = &self.result
        {
            *done = result;
        }
        TextBelow {
            feedback: self.feedback.as_ref(),
            was_won: self.was_won,
            is_about_other_run: self.has_won_another_way && self.success == Some(Success::Reader),
            is_outdated: self.has_played_on && is_over,
            ..below
        }
    }

    /// Returns the number of the current passage, counted from 1, and how many the scene has.
    pub fn step_number(&self) -> (usize, usize) {
        let passages = visible_passages(&self.scene);
        let earlier = passages.iter().take_while(|id| **id != self.passage_id());
        (earlier.count() + 1, passages.len())
    }

    fn passage_id(&self) -> PassageId {
        PassageId {
            part: self.part,
            index: self.passage,
        }
    }
}

/// Returns the texts during and after each passage.
///
/// This leaves out the explanations of answers and the question after a task. Both appear in response to the reader's
/// action, so the layout may grow for them.
pub(crate) fn foreseeable_texts(scene: &Scene) -> Vec<(TextAbove<'_>, TextBelow<'_>)> {
    let mut texts = Vec::new();
    for id in visible_passages(scene) {
        let opening = TextAbove::new(scene, id);
        let during = TextBelow::during_passage(&scene.parts[id.part].passages[id.index].text, None);
        let mut after = TextBelow::after_passage(scene, id, None, Success::Reader);
        if after.done.is_some() {
            after.question = None;
        }
        texts.push((opening, during));
        if after != during {
            texts.push((opening, after));
        }
        if let PassageText::Task(task) = &scene.parts[id.part].passages[id.index].text {
            for (_, result) in &task.conditional_done {
                after.done = Some((Success::Reader, result));
                texts.push((opening, after));
            }
        }
    }
    texts
}

/// Returns the passages that the reader sees. That excludes passage 0 of each run, which only sets the run up.
fn visible_passages(scene: &Scene) -> Vec<PassageId> {
    let mut ids = Vec::new();
    for (part_index, part) in scene.parts.iter().enumerate() {
        for index in FIRST_PASSAGE..part.passages.len() {
            ids.push(PassageId {
                part: part_index,
                index,
            });
        }
    }
    ids
}

impl<'a> TextAbove<'a> {
    fn new(scene: &'a Scene, id: PassageId) -> Self {
        let passages = &scene.parts[id.part].passages;
        let mut above = Self {
            is_second_part: id.part > 0,
            is_other_ending: scene.has_other_ending(),
            ..Self::default()
        };
        if let PassageText::Say(caption) = &passages[id.index - 1].text {
            above.caption = Some(caption);
        }
        match &passages[id.index].text {
            PassageText::None => above.caption = scene.header.title.as_deref(),
            PassageText::Say(caption) => above.caption = Some(caption),
            PassageText::Ask(question) => above.question = Some(&question.text),
            PassageText::Task(task) => above.task = Some(&task.text),
        }
        above
    }
}

impl<'a> TextBelow<'a> {
    fn during_passage(text: &'a PassageText, chosen: Option<usize>) -> Self {
        let question = match text {
            PassageText::Ask(question) => Some(question),
            _ => None,
        };
        Self {
            question,
            chosen,
            ..Self::default()
        }
    }

    /// Returns the texts once a passage has played, or once its task is completed.
    fn after_passage(scene: &'a Scene, id: PassageId, chosen: Option<usize>, success: Success) -> Self {
        let part = &scene.parts[id.part];
        let text = &part.passages[id.index].text;
        let mut below = Self {
            shows_explanations: chosen.is_some(),
            ..Self::during_passage(text, chosen)
        };
        if let PassageText::Task(task) = text {
            below.done = Some((success, task.done.as_deref().unwrap_or_default()));
            below.question = part.last_question.as_ref();
        }

        let ends_scene = id.part + 1 == scene.parts.len() && id.index == part.last_index();
        let awaits_answer = below.question.is_some() && chosen.is_none();
        if ends_scene && !awaits_answer {
            below.conclusion = scene.header.rule.as_deref();
        }
        below
    }
}
