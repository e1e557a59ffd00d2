//! The chart of the stores: what each guarantees, and which clients it serves during a partition.

use kvs_process::store::Store;
use yew::prelude::*;

use crate::model::front::chart::{ChartCell, ROWS, cell_of};
use crate::ui::library;

/// The cell that no store can be in, by the CAP theorem.
const IMPOSSIBLE: ChartCell = ChartCell {
    row: "Linearizable",
    serves_both_sides: true,
};

/// A table of the built-in stores, with a row for each consistency level and a column for each kind of availability.
#[component]
pub fn Chart() -> Html {
    // The library may have more stores, such as those of a book, and may lack some of the built-in ones.
    let stores: Vec<_> = kvs_core::catalog::built_in()
        .stores()
        .iter()
        .filter_map(|store| library().catalog().find(store.name))
        .filter_map(|store| Some((cell_of(&store)?, store)))
        .collect();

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
                <tbody>{ for ROWS.map(|(row, _)| table_row(row, &stores)) }</tbody>
            </table>
        </section>
    }
}

fn table_row(row: &'static str, stores: &[(ChartCell, Store)]) -> Html {
    html! {
        <tr>
            <th scope="row">{ row }</th>
            { table_cell(ChartCell { row, serves_both_sides: true }, stores) }
            { table_cell(ChartCell { row, serves_both_sides: false }, stores) }
        </tr>
    }
}

fn table_cell(cell: ChartCell, stores: &[(ChartCell, Store)]) -> Html {
    let links = stores
        .iter()
        .filter(|(store_cell, _)| *store_cell == cell)
        .map(|(_, store)| store_link(store));
    html! {
        <td>
            if cell == IMPOSSIBLE { <i>{ "The CAP theorem rules this out." }</i> }
            { for links }
        </td>
    }
}

fn store_link(store: &Store) -> Html {
    html! {
        <a class="chip" href={format!("#{}", store.name)} title={store.summary} data-store={store.name}>
            { store.title }
        </a>
    }
}
