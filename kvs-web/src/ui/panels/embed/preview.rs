//! The pictures of a scene, which follow its text as it changes, and the buttons that copy or save it.

use gloo_timers::callback::Timeout;
use kvs_lesson::share::encode_schedule;
use yew::prelude::*;

use crate::model::{scene_draft, snippet};
use crate::ui::address::page_url;
use crate::ui::library;
use crate::ui::panels::clipboard::use_clipboard;
use crate::ui::panels::picture_files::{save_picture_buttons, svg_data_url};

/// The preview is drawn when the text has not changed for this long.
const DRAW_AFTER_MS: u32 = 300;

#[derive(Properties, PartialEq)]
pub struct ScenePreviewProps {
    /// The scene, in the schedule language.
    pub text: String,
    /// Whether the text can't be copied until the author has answered a question.
    #[prop_or_default]
    pub is_held: bool,
}

/// Checks a scene as the build of a book does, and shows its pictures or its first mistake. A scene with a
/// mistake can't be copied.
#[component]
pub fn ScenePreview(ScenePreviewProps { text, is_held }: &ScenePreviewProps) -> Html {
    // The last valid picture stays visible while the text has a mistake.
    let svg = use_state(|| None::<String>);
    let mistake = use_state(|| None::<String>);
    let check: Callback<String, bool> = Callback::from({
        let svg = svg.setter();
        let mistake = mistake.setter();
        move |text: String| {
            let drawn = scene_draft::preview(&text, library());
            mistake.set(drawn.as_ref().err().map(ToString::to_string));
            drawn.map(|picture| svg.set(Some(picture))).is_ok()
        }
    });
    use_effect_with(text.clone(), {
        let check = check.clone();
        move |text: &String| {
            let text = text.clone();
            let timer = Timeout::new(DRAW_AFTER_MS, move || {
                check.emit(text);
            });
            move || drop(timer)
        }
    });

    let (copy_status, copy_text) = use_clipboard();
    let copy = |snippet: String, confirmation| {
        let check = check.clone();
        let copy_text = copy_text.clone();
        let text = text.clone();
        // The click may come before the preview has seen the latest keystroke.
        Callback::from(move |_: MouseEvent| {
            if check.emit(text.clone()) {
                copy_text.emit((snippet.clone(), confirmation));
            }
        })
    };
    let disabled = mistake.is_some() || *is_held;
    let fragment = encode_schedule(text);
    let copy_block = copy(
        snippet::block(text),
        "Copied. Paste it into your chapter, in mdBook or MDX.",
    );
    let copy_tag = copy(
        snippet::scene(text),
        "Copied. Your page also needs the folder kvs: see the guide.",
    );
    let copy_frame = copy(
        snippet::frame(&page_url(), &fragment),
        "Copied. It loads the scene from this site.",
    );

    html! {
        <div class="preview">
            <div class="verbs small">
                <button class="primary" data-testid="copy-block" {disabled} onclick={copy_block}>
                    { "Copy as Markdown" }
                </button>
                <button data-testid="copy-element" {disabled} onclick={copy_tag}>{ "Copy as HTML" }</button>
                <button data-testid="copy-frame" {disabled} onclick={copy_frame}>{ "Copy an iframe" }</button>
                <a class="button" data-testid="play-scene" href={format!("#{fragment}")} target="_blank">
                    { "Play it ↗" }
                </a>
                <a href="book/reference/embedding.html" target="_blank">{ "Guide" }</a>
            </div>
            { copy_status }
            <div role="status">
                if let Some(mistake) = &*mistake { <p class="trouble" data-testid="scene-mistake">{ mistake }</p> }
            </div>
            if let Some(svg) = (*svg).clone() {
                <img class={mistake.is_some().then_some("stale")} src={svg_data_url(&svg)} data-testid="scene-picture"
                    alt="The pictures of the scene" />
                if !disabled { <div class="verbs small">{ save_picture_buttons(svg) }</div> }
            }
        </div>
    }
}
