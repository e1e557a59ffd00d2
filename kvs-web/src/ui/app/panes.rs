//! The tabs of a scene's frame. `styles/panes.css` hides those of panes that have room beside each other.

use kvs_lesson::playthrough::{Pane, Playthrough};
use yew::prelude::*;

use super::{App, Msg};

/// Returns the name of a pane in `data-front`.
pub(super) fn name(pane: Pane) -> &'static str {
    match pane {
        Pane::Stage => "stage",
        Pane::Figure(_) => "figure",
        Pane::Code => "code",
        Pane::Failure => "failure",
    }
}

/// Returns a tab for each pane, if there are several.
pub(super) fn tabs(ctx: &Context<App>, reading: &Playthrough, panes: &[Pane], front: Pane) -> Html {
    let tab = |&pane: &Pane| {
        let label = match pane {
            Pane::Stage if reading.sheet().is_some() => "The puzzle",
            Pane::Stage => "The cluster",
            Pane::Figure(figure) => figure.title(),
            Pane::Code => "The code",
            Pane::Failure => "The failure",
        };
        html! {
            <button aria-pressed={(pane == front).to_string()} data-pane={name(pane)}
                onclick={ctx.link().callback(move |_: MouseEvent| Msg::Pane(pane))}>{ label }</button>
        }
    };
    html! { if panes.len() > 1 { <div class="scene-tabs">{ for panes.iter().map(tab) }</div> } }
}
