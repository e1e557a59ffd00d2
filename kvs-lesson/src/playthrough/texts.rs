//! The texts above and below the stage: those of the present, and all that can appear, so that the frame can reserve
//! their room.

use super::{PassageState, Playthrough, Success};
use crate::scene::{PassageText, Question, Scene};

/// The text above the stage.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct TextAbove<'a> {
    /// Whether this is the second part.
    pub is_fixed: bool,
    /// Whether the second part is another ending, and no fix.
    pub is_other_ending: bool,
    /// The caption of the passage that plays, or that has led to the question or the task.
    pub caption: Option<&'a str>,
    /// The question.
    pub question: Option<&'a str>,
    /// The task.
    pub task: Option<&'a str>,
}

/// The texts below the stage.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct TextBelow<'a> {
    /// Who has done the task, and the text about that.
    pub done: Option<(Success, &'a str)>,
    /// Why the task is not done.
    pub miss: Option<&'a str>,
    /// Whether the task was done with another setting. A miss then shows the effect of the change, not a failure.
    pub was_won: bool,
    /// The question whose answers are shown. After a task, its own text stands here, too.
    pub question: Option<&'a Question>,
    /// The index of the reader's answer.
    pub chosen: Option<usize>,
    /// Whether the reasons are shown in place of the answers.
    pub has_reasons: bool,
    /// The conclusion.
    pub rule: Option<&'a str>,
}

fn head(scene: &Scene, part: usize, index: usize) -> TextAbove<'_> {
    let passages = &scene.parts[part].passages;
    let mut head = TextAbove { is_fixed: part > 0, is_other_ending: scene.has_other_ending(), ..TextAbove::default() };
    if let PassageText::Say(caption) = &passages[index - 1].text {
        head.caption = Some(caption);
    }
    match &passages[index].text {
        PassageText::None => {}
        PassageText::Say(caption) => head.caption = Some(caption),
        PassageText::Ask(question) => head.question = Some(&question.text),
        PassageText::Task(task) => head.task = Some(&task.text),
    }
    head
}

fn foot(
    scene: &Scene,
    (part, index): (usize, usize),
    is_over: bool,
    chosen: Option<usize>,
    by: Success,
) -> TextBelow<'_> {
    let is_last = part + 1 == scene.parts.len() && index + 1 == scene.parts[part].passages.len();
    let mut foot = TextBelow { chosen, has_reasons: is_over && chosen.is_some(), ..TextBelow::default() };
    match &scene.parts[part].passages[index].text {
        PassageText::Ask(question) => foot.question = Some(question),
        PassageText::Task(task) if is_over => {
            foot.done = Some((by, task.done.as_deref().unwrap_or_default()));
            foot.question = scene.parts[part].last_question.as_ref();
        }
        PassageText::None | PassageText::Say(_) | PassageText::Task(_) => {}
    }
    if is_last && is_over && (foot.question.is_none() || foot.has_reasons) {
        foot.rule = scene.header.rule.as_deref();
    }
    foot
}

/// Returns the part and the index of each passage that the reader sees.
fn places(scene: &Scene) -> Vec<(usize, usize)> {
    let mut places = Vec::new();
    for (part, each) in scene.parts.iter().enumerate() {
        places.extend((1..each.passages.len()).map(|index| (part, index)));
    }
    places
}

/// Returns every head that the scene can show.
pub fn heads(scene: &Scene) -> Vec<TextAbove<'_>> {
    places(scene).into_iter().map(|(part, index)| head(scene, part, index)).collect()
}

/// Returns the feet for which the frame keeps room. It grows for the reasons of an answer, and for a question after
/// a task: both follow an action of the reader.
pub fn feet(scene: &Scene) -> Vec<TextBelow<'_>> {
    let mut feet: Vec<TextBelow<'_>> =
        places(scene).into_iter().map(|place| foot(scene, place, true, None, Success::Reader)).collect();
    for foot in feet.iter_mut().filter(|foot| foot.done.is_some()) {
        foot.question = None;
    }
    feet.retain(|foot| *foot != TextBelow::default());
    feet
}

impl Playthrough {
    /// Returns the text above the stage.
    pub fn head(&self) -> TextAbove<'_> {
        head(&self.scene, self.part, self.passage)
    }

    /// Returns the texts below the stage.
    pub fn foot(&self) -> TextBelow<'_> {
        let is_over = matches!(self.phase, PassageState::Waiting | PassageState::End) || self.success.is_some();
        let by = self.success.unwrap_or(Success::Author);
        TextBelow {
            miss: self.miss.as_deref(),
            was_won: self.was_won,
            ..foot(&self.scene, (self.part, self.passage), is_over, self.chosen, by)
        }
    }
}
