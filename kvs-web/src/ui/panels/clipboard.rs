//! Copies text to the clipboard.
//!
//! Browsers can deny access to the clipboard, for example on pages without HTTPS. The text then appears in a field,
//! already selected, so that the user can copy it by hand.

use gloo_timers::callback::Timeout;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

/// How long the confirmation is shown.
const CONFIRMATION_MS: u32 = 2_000;

enum CopyStatus {
    Idle,
    Copied { confirmation: &'static str },
    Denied { text: String },
}

/// Returns a status line to render, and a callback that copies a text. The callback takes the text and the confirmation
/// to show afterward, such as "Link copied."
#[hook]
pub fn use_clipboard() -> (Html, Callback<(String, &'static str)>) {
    let status = use_state(|| CopyStatus::Idle);
    let hide_timer = use_mut_ref(|| None);
    let status_line = html! { <>
        <p class="hint" role="status">
            if let CopyStatus::Copied { confirmation } = *status { { confirmation } }
        </p>
        if let CopyStatus::Denied { text } = &*status { <ManualCopy text={text.clone()} /> }
    </> };

    let copy = Callback::from(move |(text, confirmation): (String, &'static str)| {
        let status = status.clone();
        let hide_timer = hide_timer.clone();
        // Dropping the timer of an earlier copy cancels it, so that it can't hide the result of this one.
        hide_timer.take();
        status.set(CopyStatus::Idle);
        spawn_local(async move {
            let is_copied = copy_text(&text).await;
            if is_copied {
                status.set(CopyStatus::Copied { confirmation });
                let timer = Timeout::new(CONFIRMATION_MS, move || status.set(CopyStatus::Idle));
                hide_timer.replace(Some(timer));
            } else {
                status.set(CopyStatus::Denied { text });
            }
        });
    });
    (status_line, copy)
}

/// Copies a text to the clipboard. Returns whether that succeeded.
async fn copy_text(text: &str) -> bool {
    let clipboard = web_sys::window().map(|window| window.navigator().clipboard());
    // `navigator.clipboard` is undefined on pages that aren't served over HTTPS.
    match clipboard.filter(|clipboard| !clipboard.is_undefined()) {
        Some(clipboard) => JsFuture::from(clipboard.write_text(text)).await.is_ok(),
        None => false,
    }
}

#[derive(Properties, PartialEq)]
struct ManualCopyProps {
    text: String,
}

/// A field with a selected text that the user can copy.
#[component]
fn ManualCopy(props: &ManualCopyProps) -> Html {
    let field = use_node_ref();
    use_effect_with(field.clone(), |field| {
        if let Some(field) = field.cast::<HtmlTextAreaElement>() {
            // The text can be selected even if focusing fails.
            let _ = field.focus();
            field.select();
        }
    });
    html! {
        <label class="hint">{ "Press Ctrl+C to copy this text (⌘C on a Mac)." }
            <textarea ref={field} data-testid="copy-by-hand" readonly=true rows="3" value={props.text.clone()} />
        </label>
    }
}
