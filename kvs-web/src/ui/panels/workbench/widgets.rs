//! Small controls that the workbench and the Workshop have in common, and their ways to export code.

use base64ct::{Base64, Encoding};
use kvs_lesson::workshop::WorkshopFile;
use kvs_sim::words::counted;
use yew::prelude::*;

use crate::ui::panels::clipboard::use_clipboard;
use crate::ui::panels::emphasis::rich_text_with_clients;
use crate::ui::panels::file::{download_from, warn_unless_saved};

/// Renders a button, which is disabled if `onclick` is `None`.
pub fn button(label: &str, testid: &'static str, onclick: Option<Callback<MouseEvent>>) -> Html {
    html! { <button data-testid={testid} disabled={onclick.is_none()} {onclick}>{ label }</button> }
}

/// Renders the caption below a picture. Screen readers announce it whenever it changes.
pub fn caption(text: &str, clients: &[String]) -> Html {
    html! {
        <p class="bench-caption" role="status" tabindex="0" data-testid="caption">
            { rich_text_with_clients(text, clients) }
        </p>
    }
}

/// Renders the progress of a search through random runs.
pub fn progress_bar(passed_runs: u32, total_runs: u32) -> Html {
    html! {
        <label class="bench-progress">
            <progress max={total_runs.to_string()} value={passed_runs.to_string()} />
            { counted(passed_runs as usize, "run") }
        </label>
    }
}

#[derive(PartialEq, Properties)]
pub struct ShareButtonProps {
    pub link: String,
}

/// A button that copies a link to the clipboard, with a status line that confirms the copy.
#[component]
pub fn ShareButton(props: &ShareButtonProps) -> Html {
    let (copy_status, copy) = use_clipboard();
    let link = props.link.clone();
    let onclick = copy.reform(move |_: MouseEvent| (link.clone(), "Link copied."));
    html! { <>
        <button data-testid="share-code" {onclick}>{ "Copy a link" }</button>
        { copy_status }
    </> }
}

/// Makes the browser download a tar archive of a Cargo crate that contains `file`.
pub fn download_crate(file: &WorkshopFile) {
    let (name, archive) = file.to_crate();
    let url = format!("data:application/x-tar;base64,{}", Base64::encode_string(&archive));
    warn_unless_saved(download_from(&name, &url));
}
