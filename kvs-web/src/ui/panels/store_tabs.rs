//! The controls with which the reader picks a named store.

use kvs_lesson::sentences::split_first_sentence;
use kvs_process::store::{ClusterConfig, Store};
use yew::prelude::*;

use super::menu::menu;
use crate::model::compare::openings::PAGE_NAME;
use crate::model::zoo::{PRESETS, next_preset};
use crate::ui::library;

/// Opens the store with a name. If there is no such callback, stores are plain links, so that the browser's Back button
/// returns to the previous one.
pub type OpenStore = Option<Callback<&'static str>>;

/// Renders a tab for each of the five presets, and a menu of all other stores.
pub fn store_tabs(config: &ClusterConfig, on_open: &OpenStore) -> Html {
    let current = current_name(config);
    let (presets, more): (Vec<_>, Vec<_>) = built_in_stores().partition(|store| PRESETS.contains(&store.name));
    let tab = |store: &&Store| opener(store, "tab", current, store.title.into(), on_open);
    let item = |store: &Store| opener(store, "button", current, label(store), on_open);

    let mut others = library()
        .catalog()
        .stores()
        .iter()
        .filter(|store| store.opening.is_empty())
        .peekable();
    let items = html! { <>
        { for more.into_iter().map(item) }
        if others.peek().is_some() && on_open.is_none() {
            <details><summary>{ "Other stores on this site" }</summary>{ for others.map(item) }</details>
        }
    </> };
    let (class, title) = match current {
        Some(name) if PRESETS.contains(&name) => ("tab opens", "More"),
        Some(_) => ("tab opens current", config.info().title),
        None => ("tab opens current", "Your store"),
    };
    html! {
        <nav class="presets" aria-label="Stores" data-testid="store" data-shown={config.name()}>
            { for presets.iter().map(tab) }
            { menu("stores", class, title.into(), items) }
        </nav>
    }
}

/// Renders a menu of all built-in stores, for one side of a comparison.
pub fn store_menu(config: &ClusterConfig, on_open: &OpenStore) -> Html {
    let item = |store: &Store| opener(store, "button", current_name(config), label(store), on_open);
    menu(
        "stores",
        "opens",
        "Another store".into(),
        built_in_stores().map(item).collect(),
    )
}

/// Renders the way from a preset to the next one. After the last, and after any other store, it leads to a comparison.
pub fn onward(config: &ClusterConfig, on_open: &OpenStore) -> Html {
    let catalog = library().catalog();
    match next_preset(config.name()).and_then(|name| catalog.find(name)) {
        Some(next) => {
            let label = html! { <span data-testid="onward">{ "Next: " }{ next.title }</span> };
            opener(&next, "button primary", None, label, on_open)
        }
        None if on_open.is_none() => html! {
            <a class="button primary" href={format!("#{PAGE_NAME}")} data-testid="onward">{ "Next: Compare" }</a>
        },
        None => Html::default(),
    }
}

/// Renders the list of the stores that can be put beside the one in `config`, beginning with a copy of it.
pub fn versus_list(config: &ClusterConfig, on_choose: &Callback<ClusterConfig>) -> Html {
    let item = |store: ClusterConfig, label: Html| {
        let name = store.name();
        let onclick = on_choose.reform(move |_| store.clone());
        html! { <button data-versus={name} {onclick}>{ label }</button> }
    };
    let copy = html! { <>
        <b>{ "The same store, with one change" }</b>
        <small>{ "Then choose other values, such as last write wins, or another option." }</small>
    </> };
    let others = built_in_stores().filter(|store| store.name != config.name());
    html! {
        <section class="panel versus">
            <h2>{ "Compare with…" }</h2>
            { item(config.clone(), copy) }
            { for others.map(|store| item(store.config(), label(store))) }
        </section>
    }
}

/// Returns the name of the store, unless the reader has replaced its protocol: the shards of "Sharded Raft" may no
/// longer run Raft.
fn current_name(config: &ClusterConfig) -> Option<&'static str> {
    let fits_title =
        config.info().protocols.is_none() || config.protocol.part() == config.store_defaults().protocol.part();
    fits_title.then(|| config.name())
}

/// Iterates over the stores that have an opening, with the presets first.
fn built_in_stores() -> impl Iterator<Item = &'static Store> {
    let mut stores: Vec<&Store> = library().catalog().stores().iter().collect();
    stores.sort_by_key(|store| PRESETS.iter().take_while(|preset| **preset != store.name).count());
    stores.into_iter().filter(|store| !store.opening.is_empty())
}

/// Renders a store's title, and the first sentence of its summary.
fn label(store: &Store) -> Html {
    let (gist, _) = split_first_sentence(store.summary);
    html! { <><b>{ store.title }</b><small>{ gist }</small></> }
}

fn opener(store: &Store, class: &'static str, current: Option<&str>, label: Html, on_open: &OpenStore) -> Html {
    let name = store.name;
    let current = (current == Some(name)).then_some("true");
    match on_open {
        Some(on_open) => html! {
            <button {class} aria-current={current} data-store={name} onclick={on_open.reform(move |_| name)}>
                { label }
            </button>
        },
        None => html! { <a {class} href={format!("#{name}")} aria-current={current} data-store={name}>{ label }</a> },
    }
}
