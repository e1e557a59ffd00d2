//! Renders the [words](SceneWords) at the top of a frame, with the answers to a question.

use std::rc::Rc;

use kvs_lesson::scene::Scene;
use kvs_lesson::scene_words::{Mood, SceneWords};
use kvs_process::store::Names;
use yew::prelude::*;

use crate::ui::focus::focus_near;
use crate::ui::panels::emphasis::rich_text_with_clients;

/// A headline with more bytes than this gets smaller type.
const SHORT_HEADLINE_MAX: usize = 64;

#[derive(Default)]
pub struct Words<'a> {
    pub current: SceneWords,
    /// The names that are shown in the clients' colors.
    pub clients: &'a [String],
    /// Gets the index of the answer that the reader chooses.
    pub on_answer: Callback<usize>,
    /// Follows the label, in plainer type.
    pub aside: Html,
    /// The buttons and links that the words offer, other than answers.
    pub offers: Html,
    /// A [`ReservedSpace`], if the words change as the scene plays.
    pub reserved: Html,
}

impl Words<'_> {
    pub(super) fn render(self) -> Html {
        let (mood, testid) = match self.current.mood {
            Mood::Plain => ("plain", None),
            Mood::Hint => ("hint", None),
            Mood::OnTrack => ("on-track", Some("scene-next-step")),
            Mood::Missed => ("missed", Some("scene-miss")),
            Mood::Won => ("won", Some("scene-done")),
            Mood::Repelled => ("won", Some("scene-repelled")),
            Mood::Right => ("right", Some("scene-reasons")),
            Mood::Wrong => ("wrong", Some("scene-reasons")),
        };
        html! {
            <header class="scene-words" data-mood={mood}>
                <div class="scene-said" aria-live="polite" tabindex="-1" data-testid="scene-head">
                    <div data-testid={testid}>{ paragraphs(&self.current, self.clients, self.aside) }</div>
                    { answers(&self.current, self.clients, Some(&self.on_answer)) }
                    { self.offers }
                </div>
                { self.reserved }
            </header>
        }
    }
}

fn paragraphs(words: &SceneWords, clients: &[String], aside: Html) -> Html {
    let text = |text| rich_text_with_clients(text, clients);
    let length = (words.headline.len() > SHORT_HEADLINE_MAX).then_some("long");
    html! { <>
        <p class="scene-label">{ &words.label }{ aside }</p>
        <p class={classes!("scene-headline", length)}>{ text(&words.headline) }</p>
        <p class="scene-reason">{ text(&words.reason) }</p>
        if !words.note.is_empty() { <p class="scene-note">{ text(&words.note) }</p> }
        if !words.conclusion.is_empty() { <p class="scene-rule">{ text(&words.conclusion) }</p> }
    </> }
}

/// `on_answer` is `None` for the invisible copies that only reserve space.
fn answers(words: &SceneWords, clients: &[String], on_answer: Option<&Callback<usize>>) -> Html {
    let button = |(index, answer): (usize, &String)| {
        let onclick = on_answer.map(|on_answer| {
            on_answer.reform(move |click: MouseEvent| {
                // The button is about to disappear, so move the focus to its container.
                focus_near(&click, ".scene-said");
                index
            })
        });
        html! {
            <button disabled={words.chosen.is_some()} aria-pressed={(words.chosen == Some(index)).to_string()} {onclick}
                data-testid={on_answer.map(|_| "scene-answer")}>
                { rich_text_with_clients(answer, clients) }
            </button>
        }
    };
    html! {
        if !words.answers.is_empty() {
            <div class="scene-answers">{ for words.answers.iter().enumerate().map(button) }</div>
        }
    }
}

#[derive(Properties)]
pub struct ReservedSpaceProps {
    pub scene: Rc<Scene>,
}

impl PartialEq for ReservedSpaceProps {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.scene, &other.scene)
    }
}

/// Makes the words as high as the longest that a scene can show. It does so by rendering invisible copies of all of
/// them in the same grid cell as the visible ones.
#[component]
pub fn ReservedSpace(props: &ReservedSpaceProps) -> Html {
    let names = Names::new(props.scene.config());
    let clients: Vec<String> = props
        .scene
        .config()
        .client_ids()
        .map(|id| names.name(id).into())
        .collect();
    let copy = |words: &SceneWords| {
        html! {
            <div class="reserved" aria-hidden="true">
                <div>{ paragraphs(words, &clients, Html::default()) }</div>
                { answers(words, &clients, None) }
            </div>
        }
    };
    SceneWords::all_of(&props.scene).iter().map(copy).collect()
}
