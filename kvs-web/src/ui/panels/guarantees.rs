//! The panel that lists every guarantee with its verdict for the current run.
//!
//! The guarantees that the store claims come first. The others are checked as well, and are listed in a collapsed
//! section. If a guarantee is broken, a button highlights the operations that prove it.

use std::rc::Rc;

use kvs_lesson::words::sentence;
use kvs_player::Player;
use kvs_process::data::SortedSet;
use kvs_process::store::Fault;
use yew::prelude::*;

use super::term::term;
use super::time_controls::clock;
use crate::model::work::{CheckLimit, CheckResults, GuaranteeResult, Verdicts};
use crate::model::zoo::guarantees::{AvailabilityClaim, availability, proxy_warning};
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct GuaranteesProps {
    pub player: SharedPlayer,
    /// Called with the operations to highlight, as indices into the history.
    pub on_point: Callback<Vec<usize>>,
    /// The results of the latest check, which may be for an earlier moment or another run.
    pub verdicts: Option<Rc<Verdicts>>,
    /// Whether to begin with a summary of what the store guarantees.
    #[prop_or_default]
    pub shows_summary: bool,
    /// Elements below the guarantees that the store claims.
    #[prop_or_default]
    pub children: Html,
}

/// Lists the guarantees, and says how much of the run has been checked.
#[component]
pub fn Guarantees(props: &GuaranteesProps) -> Html {
    let now = props.player.read(Player::now);
    let current = props
        .verdicts
        .as_ref()
        .filter(|verdicts| props.player.read(|player| verdicts.applies_to(player)));
    let no_results = CheckResults::default();
    let results = current.as_ref().map_or(&no_results, |verdicts| &verdicts.results);
    let (claimed, others): (Vec<_>, Vec<_>) = results.guarantees.iter().partition(|result| result.is_claimed);
    let row = |result: &&GuaranteeResult| row(result, results.limit, &props.on_point);

    let note = match (&current, results.limit) {
        (None, _) => Some("Checking this run…".to_owned()),
        (Some(_), Some(limit)) => Some(limit.describe()),
        (Some(verdicts), None) if verdicts.at < now => Some(format!("As of {}.", clock(verdicts.at))),
        (Some(_), None) => None,
    };

    html! {
        <section class="panel promises" aria-labelledby="promises-title" data-testid="promises">
            <h2 id="promises-title">{ "Guarantees" }</h2>
            if props.shows_summary {
                <p class="hint">{ props.player.read(|player| player.config().promise()) }</p>
            }
            if let Some(warning) = props.player.read(|player| proxy_warning(player.config())) {
                <p class="hint">{ warning }</p>
            }
            <ul class="verdicts">
                { for claimed.iter().map(row) }
                { props.player.read(|player| availability(player.config())).map(availability_row) }
            </ul>
            <p class="hint checked" data-testid="checked">{ note }</p>
            { props.children.clone() }
            if !others.is_empty() {
                <details>
                    <summary>{ "Other guarantees in this run" }</summary>
                    <ul class="verdicts">{ for others.iter().map(row) }</ul>
                </details>
            }
        </section>
    }
}

fn row(result: &GuaranteeResult, limit: Option<CheckLimit>, on_point: &Callback<Vec<usize>>) -> Html {
    let GuaranteeResult {
        guarantee,
        title,
        ended_by,
        holds,
        why,
        operations,
        ..
    } = result;
    // A violation is only a breach if the store claims the guarantee, and no fault has voided that claim.
    let (class, icon, verdict) = match (holds, limit) {
        (Some(true), None) => ("holds", "✓", "holds so far".into()),
        (Some(true), Some(limit)) => ("undecided", "–", format!("held up to {} s", limit.seconds)),
        (Some(false), _) if result.is_breach() => ("breach", "✕", "broken".into()),
        (Some(false), _) => ("broken", "✕", "does not hold".into()),
        (None, _) => ("undecided", "…", "not decided".into()),
    };
    let proof: Vec<usize> = operations.iter().map(|number| *number as usize).collect();

    html! {
        <li class={class} data-guarantee={guarantee.title()} data-verdict={class}>
            <span class="sign" aria-hidden="true">{ icon }</span>
            <span class="what">
                { term(html! { <><b>{ title }</b>{ " " }<small>{ verdict }</small></> }, guarantee.meaning()) }
                if !ended_by.is_empty() {
                    <small class="ended">{ format!(" (not guaranteed after {})", join_faults(ended_by)) }</small>
                }
                if let Some(why) = why { <span class="why">{ sentence(why) }</span> }
            </span>
            if !proof.is_empty() {
                <button class="quiet" aria-label={format!("Show the operations that prove it: {}", guarantee.title())}
                    onclick={on_point.reform(move |_: MouseEvent| proof.clone())}>{ "Show" }</button>
            }
        </li>
    }
}

fn availability_row(AvailabilityClaim { title, meaning }: AvailabilityClaim) -> Html {
    html! {
        <li>
            <span class="sign" aria-hidden="true">{ "–" }</span>
            <span class="what">
                { term(html! { <><b>{ title }</b>{ " " }<small>{ "not checked" }</small></> }, meaning) }
            </span>
        </li>
    }
}

fn join_faults(faults: &SortedSet<Fault>) -> String {
    faults.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}
