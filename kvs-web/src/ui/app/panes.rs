//! The tabs that switch between the panes of a scene, such as its stage and its code. Where there is room to show
//! panes side by side, `styles/panes.css` hides their tabs.

use kvs_lesson::playthrough::{Pane, Playthrough};
use yew::prelude::*;

use super::{App, Msg};

/// Returns the name of a pane in the attributes `data-pane` and `data-front`.
pub(super) fn name(pane: Pane) -> &'static str {
    match pane {
        Pane::Stage => "stage",
        Pane::Figure(_) => "figure",
        Pane::Code => "code",
        Pane::Failure => "failure",
    }
}

/// Renders a tab for each pane, if there are several. `front` is the active pane.
pub(super) fn tabs(ctx: &Context<App>, playthrough: &Playthrough, panes: &[Pane], front: Pane) -> Html {
    let tab = |&pane: &Pane| {
        let label = match pane {
            Pane::Stage if playthrough.puzzle_diagram().is_some() => "The puzzle",
            Pane::Stage => "The cluster",
            Pane::Figure(figure) => figure.title(),
            Pane::Code => "The code",
            Pane::Failure => "The failure",
        };
        html! {
            <button aria-pressed={(pane == front).to_string()} data-pane={name(pane)}
                onclick={ctx.link().callback(move |_: MouseEvent| Msg::ShowPane(pane))}>{ label }</button>
        }
    };
    html! {
        if panes.len() > 1 {
            <div class="scene-tabs">{ for panes.iter().map(tab) }</div>
        }
    }
}
