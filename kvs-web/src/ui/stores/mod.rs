//! The page with the table of all stores.

mod matrix;

use matrix::matrix;
use yew::prelude::*;

use crate::model::work::survey;
use crate::ui::nav::nav;
use crate::ui::panels::emphasis::with_terms;
use crate::ui::panels::with_texts::WithTexts;

const THEOREMS: [&str; 2] = [
    "**CAP theorem:** during a partition, a store can't be both linearizable and available on both sides. Compare the \
     columns for partitions: Raft stops serving the minority side. Gossip serves both sides, but returns stale values.",
    "**CALM theorem:** a program can run without coordination exactly if it is monotonic, so that new input never \
     makes an earlier result wrong. Merging sets is monotonic, so gossip stores do it without waiting. Granting a lock \
     isn't, so it needs an agreement such as Raft.",
];

/// The page of all stores. Each name opens that store in the zoo.
#[component]
pub fn Stores() -> Html {
    html! {
        <div class="page front">
            { nav("Zoo") }
            <main><WithTexts><Table /></WithTexts></main>
        </div>
    }
}

/// Shows the results of the survey.
#[component]
fn Table() -> Html {
    let measured = survey::all_known();
    html! {
        <div class="tables">
            <h2>{ "Consistency and availability under faults" }</h2>
            { for THEOREMS.map(|text| html! { <p class="hint">{ with_terms(text) }</p> }) }
            <p class="hint" data-testid="surveyed">{ format!(
                "Each cell shows the worst of {} runs: the strongest consistency level that clients saw, for how much \
                 of the time they got replies within a second, and whether an acknowledged write was lost. \
                 Click a cell to replay the run.",
                survey::SEEDS.count()
            ) }</p>
            { matrix(&measured) }
        </div>
    }
}
