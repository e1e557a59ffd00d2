//! The panel that offers a link to the run at its current moment.

use yew::prelude::*;

use super::clipboard::use_clipboard;
use crate::model::compare::Runs;
use crate::ui::address::page_url;
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct SharePanelProps {
    pub player: SharedPlayer,
}

/// Shows the link to the run.
#[component]
pub fn SharePanel(props: &SharePanelProps) -> Html {
    let (copy_status, copy_text) = use_clipboard();
    let link = format!("{}#{}", page_url(), props.player.runs(Runs::link));
    let copy_link = copy_text.reform({
        let link = link.clone();
        move |_: MouseEvent| (link.clone(), "Link copied.")
    });

    html! {
        <section class="panel share" aria-labelledby="share-title">
            <h2 id="share-title">{ "Share this run" }</h2>
            <label>{ "This link opens the run at this moment." }
                <input data-testid="link" readonly=true value={link} />
            </label>
            <div class="verbs">
                <button class="primary" data-testid="copy-link" onclick={copy_link}>{ "Copy the link" }</button>
            </div>
            { copy_status }
            <p class="hint">{ "For a picture, or a scene for your own page, click Embed." }</p>
        </section>
    }
}
