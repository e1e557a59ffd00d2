//! The chart of the stores: what each guarantees, and which clients it serves during a partition.

use kvs_core::catalog;
use yew::prelude::*;

use crate::model::front::chart::{ROWS, cell_of};

#[component]
pub fn Chart() -> Html {
    // The catalog of a page also has the stores of its book, and may lack some of the built-in ones.
    let listed = catalog::built_in().into_iter().filter_map(|store| catalog::find(store.name));
    let cells: Vec<_> = listed.map(|store| (store, cell_of(store))).collect();
    let cell = |row: &'static str, serves_all: bool| {
        let stores = cells.iter().filter(|(_, cell)| *cell == Some((row, serves_all)));
        html! {
            <td>
                if (row, serves_all) == ("Linearizable", true) { <i>{ "No store can be here: the CAP theorem." }</i> }
                { for stores.map(|(store, _)| html! {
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
