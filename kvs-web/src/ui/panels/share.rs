//! The panel that offers a link to the run at its current moment.

use kvs_lesson::share::Oversize;
use yew::prelude::*;

use super::clipboard::use_clipboard;
use super::file::download;
use crate::model::compare::Runs;
use crate::ui::address::page_url;
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct SharePanelProps {
    pub player: SharedPlayer,
}

/// Shows the link to the run, or offers a file if the run is too long for a link.
#[component]
pub fn SharePanel(SharePanelProps { player }: &SharePanelProps) -> Html {
    let (copy_status, copy_text) = use_clipboard();
    let contents = match player.runs(Runs::checked_link) {
        Ok(fragment) => {
            let link = format!("{}#{fragment}", page_url());
            let copy_link = copy_text.reform({
                let link = link.clone();
                move |_: MouseEvent| (link.clone(), "Link copied.")
            });
            html! { <>
                <label>{ "This link opens the run at this moment." }
                    <input data-testid="link" readonly=true value={link} />
                </label>
                <div class="verbs">
                    <button class="primary" data-testid="copy-link" onclick={copy_link}>{ "Copy the link" }</button>
                </div>
                { copy_status }
                <p class="hint">{ "For a picture, or a scene for your own page, click Embed." }</p>
            </> }
        }
        Err(reason) => offer_file(player, reason),
    };

    html! {
        <section class="panel share" aria-labelledby="share-title">
            <h2 id="share-title">{ "Share this run" }</h2>
            { contents }
        </section>
    }
}

/// Says why a run has no link, and offers to save it as a schedule.
pub(super) fn offer_file(player: &SharedPlayer, reason: Oversize) -> Html {
    let player = player.clone();
    let onclick = move |_| download("run.kvs", &player.guided(|run| run.schedule().to_string()));
    html! {
        <div>
            <p data-testid="no-link">{ format!("This run is too long to share: {reason}.") }</p>
            <div class="verbs">
                <button class="primary" data-testid="save-run" {onclick}>{ "Save it as a schedule" }</button>
            </div>
        </div>
    }
}
