//! The bar at the top of every page.

use yew::prelude::*;

use crate::model::front::{LINKS, NavLink};

/// Renders the bar. `current` is the title of the link to mark as the current page, if any.
pub(crate) fn nav(current: Option<&str>) -> Html {
    let link = |NavLink { title, href, testid }| {
        let current = (current == Some(title)).then_some("page");
        html! { <a {href} aria-current={current} data-testid={testid}>{ title }</a> }
    };
    html! {
        <header class="top">
            <h1><a href="#" title="Front page" data-testid="home">{ "KVS Zoo" }</a></h1>
            <nav aria-label="Site">{ for LINKS.map(link) }</nav>
            // This custom element is defined in `search/element.js`.
            <kvs-search />
        </header>
    }
}
