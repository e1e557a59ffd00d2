//! The front page: an introductory puzzle, the chapters of the book, and a chart of the stores.

mod chart;

use chart::Chart;
use yew::prelude::*;

use crate::model::front::CHAPTERS;
use crate::ui::app::{App, AppLocation};
use crate::ui::nav::nav;

/// The front page.
#[component]
pub fn Front() -> Html {
    html! {
        <div class="page front" data-testid="front">
            { nav(None) }
            <main>
                // `kvs-web/memory/front.js` shows the reader's progress in this element.
                <kvs-progress />
                <App location={AppLocation::Front} />
                { Html::from_html_unchecked(CHAPTERS.into()) }
                <Chart />
            </main>
        </div>
    }
}
