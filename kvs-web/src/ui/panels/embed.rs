//! The panel for authors who want to put the playground (“the zoo”) into their own page.

use kvs_lesson::scene::Still;
use yew::prelude::*;

use super::clipboard::use_clipboard;
use super::file::download;
use crate::model::compare::Side;
use crate::model::snippet;
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct EmbedPanelProps {
    pub player: SharedPlayer,
}

/// Offers an HTML tag that embeds the current run. If a request is being shown message by message, also offers an SVG
/// picture of its path.
#[component]
pub fn EmbedPanel(props: &EmbedPanelProps) -> Html {
    let (copy_status, copy) = use_clipboard();
    let tag = props.player.runs(|runs| {
        let run = runs.side(Side::First);
        // If the reader hasn't changed the store's opening run, the tag only needs the store's name, and no link to the
        // run.
        let link = (runs.is_comparison() || !run.is_opening()).then(|| runs.link());
        snippet::zoo(run.player.config().name(), link.as_deref())
    });
    let copy_tag = copy.reform({
        let tag = tag.clone();
        move |_: MouseEvent| (tag.clone(), "Tag copied.")
    });

    let has_path = props.player.read(|player| player.followed().is_some());
    let player = props.player.clone();
    let save_path = move |_: MouseEvent| {
        if let Some(svg) = player.guided(|run| Still::draw_request_path(&run.player, &run.stage_options())) {
            download("request.svg", &svg);
        }
    };

    html! {
        <section class="panel share" aria-labelledby="embed-title">
            <h2 id="embed-title">{ "Embed the zoo" }</h2>
            <p class="hint">
                { "This HTML tag embeds the zoo in your page, with the current run and the bar for choosing a store's \
                   type. The guide says " }
                <a href="book/reference/embedding.html#the-files-of-the-element">{ "where to get the script" }</a>
                { ". In " }<a href="book/reference/embedding.html#mdx-in-three-steps">{ "MDX" }</a>
                { ", you need only the second line." }
            </p>
            <pre data-testid="zoo-tag">{ tag }</pre>
            <div class="verbs">
                <button class="primary" data-testid="copy-zoo-tag" onclick={copy_tag}>{ "Copy the tag" }</button>
                <button data-testid="save-path" disabled={!has_path} onclick={save_path}>
                    { "Save the path as SVG" }
                </button>
            </div>
            { copy_status }
            if !has_path { <p class="hint">{ "Send a request first, to get a picture of its path." }</p> }
        </section>
    }
}
