//! The chart of the stores: what each guarantees, and which clients it serves during a partition.

use yew::prelude::*;

use crate::model::front::chart::{ChartCell, ROWS, cell_of};
use crate::ui::library;

#[component]
pub fn Chart() -> Html {
    // The catalog of a page also has the stores of its book, and may lack some of the built-in ones.
    let built_in = kvs_core::catalog::built_in();
    let listed = built_in.stores().iter().filter_map(|store| library().catalog().find(store.name));
    let cells: Vec<_> = listed.map(|store| (cell_of(&store), store)).collect();
    let cell = |row: &'static str, serves_all: bool| {
        let stores = cells.iter().filter(|(cell, _)| *cell == Some(ChartCell { row, serves_both_sides: serves_all }));
        html! {
            <td>
                if (row, serves_all) == ("Linearizable", true) { <i>{ "The CAP theorem rules this out." }</i> }
                { for stores.map(|(_, store)| html! {
                    <a class="chip" href={format!("#{}", store.name)} title={store.summary} data-store={store.name}>
                        { store.title }
                    </a>
                }) }
            </td>
        }
    };
    html! {
        <section>
            <header>
                <h2>{ "The zoo" }</h2>
                <p>{ "One type, " }<code>{ "KVSServer<V, Storage, Router>" }</code>{ ", and many stores." }</p>
                <a href="#zoo" data-testid="compose">{ "Compose your own" }</a>
            </header>
            <table class="stores" data-testid="stores">
                <thead><tr>
                    <td></td>
                    <th scope="col">{ "During a partition, every client gets a reply" }</th>
                    <th scope="col">{ "Clients that can't reach a majority, or their key's server, wait" }</th>
                </tr></thead>
                <tbody>{ for ROWS.map(|(row, _)| html! {
                    <tr><th scope="row">{ row }</th>{ cell(row, true) }{ cell(row, false) }</tr>
                }) }</tbody>
            </table>
        </section>
    }
}
