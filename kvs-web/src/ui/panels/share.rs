//! The panel that exports the run up to its current moment, as a link or as a Jepsen history.

use std::borrow::Cow;

use kvs_draw::player::Player;
use kvs_sim::{History, Runner, export};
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

/// Shows the link to the run, and the button for its history.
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
            { jepsen_section(props.player.clone()) }
        </section>
    }
}

fn jepsen_section(player: SharedPlayer) -> Html {
    let export = move |_: MouseEvent| download("history.edn", &player.read(jepsen));
    html! {
        <details class="exports"><summary>{ "For other tools" }</summary>
            <div class="verbs small">
                <button data-testid="export-jepsen" onclick={export}>{ "Save a Jepsen history" }</button>
            </div>
            <p class="hint">{ "The clients' requests and replies up to this moment, for history checkers." }</p>
        </details>
    }
}

/// Returns the operations of the run as a Jepsen history.
fn jepsen(player: &Player) -> String {
    let mut text = String::new();
    // Writing to a string can't fail, but the exporter itself can. In that case, keep what it has written.
    match export::jepsen(&mut text, player.config(), &history(player)) {
        Ok(()) => text,
        Err(std::fmt::Error) => text + "\n",
    }
}

/// Returns all operations of the run. The player discards the oldest operations of a long run, so such a run has to be
/// replayed.
fn history(player: &Player) -> Cow<'_, History> {
    if let Some(history) = player.history().whole() {
        return Cow::Borrowed(history);
    }
    let (_, history) = Runner::until(player.recording().clone(), player.now()).finish();
    Cow::Owned(history)
}
