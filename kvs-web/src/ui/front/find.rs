//! The search field of the navigation bar.

use yew::prelude::*;

use crate::model::front::find::{entries, find};
use crate::ui::library;
use crate::ui::panels::value_of;

/// A field, and below it what was found.
#[component]
pub fn Find() -> Html {
    let query = use_state(AttrValue::default);
    let (typed, chosen) = (query.setter(), query.setter());
    let oninput = move |event: InputEvent| typed.set(value_of(&event).into());
    let onclick = move |_: MouseEvent| chosen.set(AttrValue::default());
    html! {
        <div class="find" role="search">
            <input type="search" data-testid="find" aria-label="Find a store, a guarantee or a term" autocomplete="off"
                placeholder="Search: quorum, CAP" value={(*query).clone()} {oninput} />
            <div class="results" aria-live="polite" data-testid="found-entries" {onclick}>
                if !query.trim().is_empty() { <Found query={(*query).clone()} /> }
            </div>
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct FoundProps {
    query: AttrValue,
}

#[component]
fn Found(props: &FoundProps) -> Html {
    let all = use_memo((), |()| entries(library().catalog()));
    let found = find(&all, &props.query);
    let in_book = format!("book/index.html?search={}", js_sys::encode_uri_component(&props.query));
    html! { <>
        <p><a href={in_book} data-testid="search-book"><b>{ format!("Search the book for “{}”", props.query) }</b></a></p>
        if found.is_empty() {
            <p class="hint">{ "Nothing found among the stores and guarantees." }</p>
        } else {
            <ul>{ for found.iter().map(|entry| html! {
                <li><a href={entry.address.clone()}>
                    <b>{ &entry.title }</b>{ " " }<span>{ entry.kind }{ ": " }{ &entry.about }</span>
                </a></li>
            }) }</ul>
        }
    </> }
}
