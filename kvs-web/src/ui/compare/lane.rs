//! The card of a *lane*, which is one run of a comparison. It shows a small picture of the cluster, and statistics.

use kvs_draw::stage::{Interaction, Stage, StageOptions};
use kvs_process::time::Time;
use wasm_bindgen::JsValue;
use yew::prelude::*;

use crate::model::compare::Lane;
use crate::model::compare::summary::{Rating, rows};
use crate::ui::canvas::DomCanvas;
use crate::ui::panels::term::term;

/// The small picture of a run.
#[derive(Default)]
pub struct LanePicture {
    canvas: DomCanvas,
}

impl LanePicture {
    /// Paints the run at its current time.
    pub fn paint(&mut self, lane: &Lane) -> Result<(), JsValue> {
        let options = StageOptions {
            is_locked: true,
            ..StageOptions::default()
        };
        self.canvas
            .paint(|width, height| Stage::new(lane.player(), &options, width, height).draw(&Interaction::default()))
    }
}

/// The click handlers for the buttons on a run's card. A button whose handler is `None` isn't shown.
pub struct LaneActions {
    /// Opens the run on its own page.
    pub on_open: Option<Callback<MouseEvent>>,
    /// Removes the run from the comparison.
    pub on_remove: Option<Callback<MouseEvent>>,
}

/// Shows a run's title, picture and statistics.
pub fn card(lane: &Lane, picture: &LanePicture, now: Time, actions: LaneActions) -> Html {
    let title = lane.title().to_owned();
    html! {
        <article class="lane" aria-label={title.clone()} data-lane={title.clone()}>
            <header>
                <h2>{ title.clone() }</h2>
                if let Some(onclick) = actions.on_open {
                    <button class="quiet" data-testid="open-lane"
                        aria-label={format!("Open {title} alone, at this moment")} {onclick}>
                        { "Open" }
                    </button>
                }
                if let Some(onclick) = actions.on_remove {
                    <button class="quiet" data-testid="remove-lane" aria-label={format!("Remove {title}")} {onclick}>
                        { "✕" }
                    </button>
                }
            </header>
            <div class="small-picture" role="img" aria-label={format!("{title} at {now}")}>
                <div class="canvas" inert=true ref={picture.canvas.node.clone()}></div>
            </div>
            { statistics(lane) }
        </article>
    }
}

fn statistics(lane: &Lane) -> Html {
    let Some(measurements) = lane.measurements() else {
        return html! { <p class="hint" data-testid="living">{ "Running to the end…" }</p> };
    };

    let entries = rows(measurements).into_iter().map(|row| {
        let class = match row.rating {
            Rating::Neutral => "",
            Rating::Good => "fine",
            Rating::Bad => "trouble",
        };
        html! {
            <div data-figure={row.name}>
                <dt>{ term(row.label, row.help) }</dt>
                <dd {class}>{ row.value }</dd>
            </div>
        }
    });
    html! { <dl class="figures" data-testid="figures">{ for entries }</dl> }
}
