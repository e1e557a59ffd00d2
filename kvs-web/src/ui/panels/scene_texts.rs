//! The texts above and below the stage of a scene.

use std::rc::Rc;

use kvs_lesson::playthrough::{Success, TextAbove, TextBelow, feet, heads};
use kvs_lesson::scene::{Question, Scene};
use kvs_sim::schedule::QuizAnswer;
use yew::prelude::*;

use super::emphasis::with_people;
use crate::ui::focus::focus_near;

/// Renders the caption, and the question or the task.
pub fn head(head: TextAbove<'_>, clients: &[String]) -> Html {
    let text = |text| with_people(text, clients);
    html! { <>
        if head.is_fixed {
            <p class="scene-part">{ if head.is_other_ending { "Another ending" } else { "With the fix" } }</p>
        }
        if let Some(caption) = head.caption { <p class="scene-caption">{ text(caption) }</p> }
        if let Some(question) = head.question { <p class="scene-question">{ text(question) }</p> }
        if let Some(task) = head.task { <p class="scene-task"><b>{ "Your turn. " }</b>{ text(task) }</p> }
    </> }
}

/// Renders the green line or why the task isn't done, the answers or their reasons, and the conclusion. Without
/// `on_answer`, it only reserves their room.
pub fn foot(foot: TextBelow<'_>, clients: &[String], on_answer: Option<&Callback<usize>>) -> Html {
    let testid = |name: &'static str| on_answer.map(|_| name);
    html! { <>
        if let Some((by, text)) = foot.done {
            <p class="scene-done" data-testid={testid("scene-done")}>
                <b>{ if by == Success::Reader { "✓ You did it. " } else { "✓ " } }</b>{ with_people(text, clients) }
            </p>
        }
        if let Some(miss) = foot.miss {
            <p class={if foot.was_won { "scene-rule" } else { "scene-miss" }} data-testid="scene-miss">
                <b>{ if foot.was_won { "That setting changes the outcome. " } else { "Not yet. " } }</b>
                { with_people(miss, clients) }
            </p>
        }
        if let Some(question) = foot.question {
            if foot.done.is_some() { <p class="scene-question">{ with_people(&question.text, clients) }</p> }
            if foot.has_reasons {
                <div class="scene-reasons" data-testid={testid("scene-reasons")}>
                    { reasons(question, foot.chosen, clients) }
                </div>
            } else {
                <div class="scene-answers">{ answers(question, foot.chosen, clients, on_answer) }</div>
            }
        }
        if let Some(rule) = foot.rule {
            <p class="scene-rule" data-testid={testid("scene-rule")}>{ with_people(rule, clients) }</p>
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
                // The button vanishes.
                focus_near(&click, ".scene-foot");
                index
            })
        });
        html! {
            <button disabled={chosen.is_some()} aria-pressed={(chosen == Some(index)).to_string()} {onclick}
                data-testid={on_answer.map(|_| "scene-answer")}>{ with_people(&answer.text, clients) }</button>
        }
    };
    question.answers.iter().enumerate().map(button).collect()
}

/// Renders the reader's answer if it is wrong, and the right one, each with its reason.
fn reasons(question: &Question, chosen: Option<usize>, clients: &[String]) -> Html {
    let chosen = chosen.and_then(|index| question.answers.get(index));
    let wrong = chosen.filter(|answer| !answer.is_right);
    let line = |answer: &QuizAnswer| {
        let (class, sign) = match (answer.is_right, wrong) {
            (true, None) => ("yes chosen", "✓ Right: "),
            (true, Some(_)) => ("yes", "✓ The answer: "),
            (false, _) => ("no", "✕ You said: "),
        };
        html! {
            <p {class}>
                <b class="answer">{ sign }{ with_people(&answer.text, &[]) }</b>
                { " — " }{ with_people(&answer.why, clients) }
            </p>
        }
    };
    wrong.into_iter().chain(question.answers.iter().find(|answer| answer.is_right)).map(line).collect()
}

#[derive(Properties)]
pub struct ReservedProps {
    pub scene: Rc<Scene>,
    pub clients: Vec<String>,
    /// Whether it reserves the room of the texts above the stage, or of those below it.
    pub is_head: bool,
}

impl PartialEq for ReservedProps {
    fn eq(&self, other: &Self) -> bool {
        // The names and the place belong to the scene.
        Rc::ptr_eq(&self.scene, &other.scene)
    }
}

/// Renders all texts of a scene invisibly, each in the grid cell of the present one. So the frame keeps its height.
#[component]
pub fn Reserved(ReservedProps { scene, clients, is_head }: &ReservedProps) -> Html {
    let texts: Vec<Html> = if *is_head {
        heads(scene).into_iter().map(|each| head(each, clients)).collect()
    } else {
        feet(scene).into_iter().map(|each| foot(each, clients, None)).collect()
    };
    texts.into_iter().map(|text| html! { <div class="reserved" aria-hidden="true">{ text }</div> }).collect()
}
