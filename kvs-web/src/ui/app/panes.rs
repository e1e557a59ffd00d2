//! The switch between the panes of a scene, such as its stage and its timeline. Where there is room for the code beside
//! the picture, `styles/panes.css` hides its button.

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
            Pane::Stage if playthrough.puzzle_diagram().is_some() => "Puzzle",
            Pane::Stage => "Stage",
            Pane::Figure(figure) => figure.label(),
            Pane::Code => "Code",
            Pane::Failure => "Failure",
        };
        html! {
            <button aria-pressed={(pane == front).to_string()} data-pane={name(pane)}
                onclick={ctx.link().callback(move |_: MouseEvent| Msg::ShowPane(pane))}>{ label }</button>
        }
    };
    html! {
        if panes.len() > 1 {
            <div class="scene-tabs" role="group" aria-label="View">{ for panes.iter().map(tab) }</div>
        }
    }
}
