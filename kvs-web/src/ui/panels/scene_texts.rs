//! The texts above and below the stage of a scene: captions, tasks, quiz questions, and feedback.
//!
//! These texts change as the scene plays. To keep the rest of the chapter from jumping, [`ReservedSpace`] makes each
//! area as tall as its longest text. The `clients` parameters list the names to show in the clients' colors.

use std::rc::Rc;

use kvs_lesson::playthrough::{Feedback, Success, TextAbove, TextBelow, reserved_texts_above, reserved_texts_below};
use kvs_lesson::scene::{Question, Scene};
use kvs_lesson::sentences::split_first_sentence;
use kvs_sim::schedule::QuizAnswer;
use yew::prelude::*;

use super::emphasis::{rich_text, rich_text_with_clients};
use crate::ui::focus::focus_near;

/// Renders the caption, and the question or the task.
pub fn text_above(above: TextAbove<'_>, clients: &[String]) -> Html {
    let text = |text| rich_text_with_clients(text, clients);
    html! { <>
        if above.is_second_part {
            <p class="scene-part">{ if above.is_other_ending { "Another ending" } else { "With the fix" } }</p>
        }
        if let Some((headline, rest)) = above.caption.map(split_first_sentence) {
            <p class="scene-caption"><span class="scene-headline">{ text(headline) }</span>{ text(rest) }</p>
        }
        if let Some(question) = above.question { <p class="scene-question">{ text(question) }</p> }
        if let Some(task) = above.task { <p class="scene-task"><b>{ "Your turn. " }</b>{ text(task) }</p> }
    </> }
}

/// Renders the feedback on a task, the quiz, and the conclusion. `on_answer` is `None` for the invisible copies that
/// only reserve space.
pub fn text_below(below: TextBelow<'_>, clients: &[String], on_answer: Option<&Callback<usize>>) -> Html {
    // Only the visible text gets test IDs, so that tests don't match the invisible copies that reserve space.
    let testid = |name: &'static str| on_answer.map(|_| name);
    html! { <>
        if let Some((success, text)) = below.done {
            <p class="scene-done" data-testid={testid("scene-done")}>
                <b>{ if success == Success::Reader { "✓ You did it. " } else { "✓ " } }</b>
                { rich_text_with_clients(text, clients) }
            </p>
        }
        if let Some(Feedback::NextStep(instruction)) = below.feedback {
            <p class="scene-miss on-track" data-testid="scene-next-step">
                <b>{ "✓ Good. " }</b>{ rich_text_with_clients(&format!("Now {instruction}."), clients) }
            </p>
        }
        if let Some(Feedback::Miss(miss)) = below.feedback {
            <p class={if below.was_won { "scene-rule" } else { "scene-miss" }} data-testid="scene-miss">
                <b>{ if below.was_won { "That setting changes the outcome. " } else { "Not yet. " } }</b>
                { rich_text_with_clients(miss, clients) }
            </p>
        }
        if let Some(question) = below.question {
            if below.done.is_some() {
                <p class="scene-question">{ rich_text_with_clients(&question.text, clients) }</p>
            }
            if below.shows_explanations {
                <div class="scene-reasons" data-testid={testid("scene-reasons")}>
                    { explanations(question, below.chosen, clients) }
                </div>
            } else {
                <div class="scene-answers">{ answers(question, below.chosen, clients, on_answer) }</div>
            }
        }
        if let Some(conclusion) = below.conclusion {
            <p class="scene-rule" data-testid={testid("scene-rule")}>
                { rich_text_with_clients(conclusion, clients) }
            </p>
        }
    </> }
}

fn answers(
    question: &Question,
    chosen: Option<usize>,
    clients: &[String],
    on_answer: Option<&Callback<usize>>,
) -> Html {
    let button = |(index, answer): (usize, &QuizAnswer)| {
        let onclick = on_answer.map(|on_answer| {
            on_answer.reform(move |click: MouseEvent| {
                // The button is about to disappear, so move the focus to its container.
                focus_near(&click, ".scene-foot");
                index
            })
        });
        html! {
            <button disabled={chosen.is_some()} aria-pressed={(chosen == Some(index)).to_string()} {onclick}
                data-testid={on_answer.map(|_| "scene-answer")}>
                { rich_text_with_clients(&answer.text, clients) }
            </button>
        }
    };
    question.answers.iter().enumerate().map(button).collect()
}

/// Renders the correct answer to a quiz with its explanation. If the reader chose a wrong answer, that one is shown and
/// explained first.
fn explanations(question: &Question, chosen: Option<usize>, clients: &[String]) -> Html {
    let chosen = chosen.and_then(|index| question.answers.get(index));
    let wrong = chosen.filter(|answer| !answer.is_right);
    let right = question.answers.iter().find(|answer| answer.is_right);
    let line = |answer: &QuizAnswer| {
        let (class, prefix) = match (answer.is_right, wrong) {
            (true, None) => ("yes chosen", "✓ Right: "),
            (true, Some(_)) => ("yes", "✓ The answer: "),
            (false, _) => ("no", "✕ You said: "),
        };
        html! {
            <p {class}>
                <b class="answer">{ prefix }{ rich_text(&answer.text) }</b>
                { " — " }{ rich_text_with_clients(&answer.why, clients) }
            </p>
        }
    };
    wrong.into_iter().chain(right).map(line).collect()
}

/// Where a text is, relative to the stage.
#[derive(Clone, Copy)]
pub enum TextPosition {
    Above,
    Below,
}

#[derive(Properties)]
pub struct ReservedSpaceProps {
    pub scene: Rc<Scene>,
    pub clients: Vec<String>,
    pub position: TextPosition,
}

impl PartialEq for ReservedSpaceProps {
    fn eq(&self, other: &Self) -> bool {
        // The other properties don't change as long as the scene stays the same.
        Rc::ptr_eq(&self.scene, &other.scene)
    }
}

/// Reserves room for the longest text that a scene can show above or below its stage. It does so by rendering invisible
/// copies of all those texts in the same grid cell as the visible one.
#[component]
pub fn ReservedSpace(props: &ReservedSpaceProps) -> Html {
    let ReservedSpaceProps {
        scene,
        clients,
        position,
    } = props;
    let texts: Vec<Html> = match position {
        TextPosition::Above => reserved_texts_above(scene)
            .into_iter()
            .map(|text| text_above(text, clients))
            .collect(),
        TextPosition::Below => reserved_texts_below(scene)
            .into_iter()
            .map(|text| text_below(text, clients, None))
            .collect(),
    };
    texts
        .into_iter()
        .map(|text| html! { <div class="reserved" aria-hidden="true">{ text }</div> })
        .collect()
}
