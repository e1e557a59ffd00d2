//! The survey's results: each store under each fault scenario.

use kvs_core::catalog;
use kvs_core::zoo::Store;
use kvs_sim::explore::FaultScenario;
use kvs_sim::explore::survey::{SURVEYED, meaning};
use yew::prelude::*;

use crate::model::compare::figures::served;
use crate::model::embed::REPLAY;
use crate::model::front::uses;
use crate::model::work::load::known_limit;
use crate::model::work::{Measured, load};
use crate::ui::panels::emphasis::with_terms;
use crate::ui::panels::term::term;

/// The stores in the table: those that the survey has measured. Its clients send single requests, which says nothing
/// about transactions. Followers and Dynamo are left out, too: its few runs miss their anomalies.
fn surveyed_stores(measured: &[Measured]) -> impl Iterator<Item = &'static Store> {
    let is_measured = |store: &Store| measured.iter().any(|known| known.store == store.name);
    catalog::stores().iter().filter(move |store| is_measured(store) && !store.architecture().has_transactions())
}

/// Shows one row per store, and one column per fault scenario.
pub(super) fn matrix(measured: &[Measured]) -> Html {
    let of = |info: &Store, scenario: FaultScenario| {
        let is_it = |known: &&Measured| known.store == info.name && known.scenario() == Some(scenario);
        measured.iter().find(is_it)
    };
    html! {
        <div class="table-place">
            <table class="wide matrix" data-testid="matrix">
                <thead><tr>
                    <th scope="col">{ "Store" }</th>
                    { for SURVEYED.iter().map(|scenario| html! {
                        <th scope="col">{ term(scenario.title(), meaning(*scenario)) }</th>
                    }) }
                    <th scope="col">{ term("Most requests a second", load::MEANING) }</th>
                    <th scope="col">{ "Limited by" }</th>
                </tr></thead>
                <tbody>{ for surveyed_stores(measured).map(|info| html! {
                    <tr data-store={info.name}>
                        <th scope="row">
                            <a href={format!("#{}", info.name)}>{ info.title }</a>
                            <details><summary>{ "Uses" }</summary>{ with_terms(uses(info.name)) }</details>
                        </th>
                        { for SURVEYED.iter().map(|scenario| field(of(info, *scenario), *scenario)) }
                        <td class="number" data-testid="limit">{ known_limit(info.name).map(|(rate, _)| rate) }</td>
                        <td class="number">{ known_limit(info.name).map(|(_, by)| by) }</td>
                    </tr>
                }) }</tbody>
            </table>
        </div>
    }
}

fn field(measured: Option<&Measured>, scenario: FaultScenario) -> Html {
    let Some(measured) = measured else {
        return html! { <td class="yet"><span aria-label="not measured yet">{ "…" }</span></td> };
    };
    let served = served(&Vec::from_iter(measured.shares()));
    html! {
        <td data-scenario={scenario.title()}>
            <a href={format!("#{}{REPLAY}", measured.run)}>
                <b class={format!("rung rung-{}", measured.level)} title={measured.level().meaning()}>
                    { measured.level().title() }{ if measured.is_sure { "" } else { "?" } }
                </b>
                <span class="served">{ "served " }{ served }</span>
                if measured.durable == Some(false) {
                    <span class="lost">{ "✕ writes lost" }</span>
                }
            </a>
        </td>
    }
}
