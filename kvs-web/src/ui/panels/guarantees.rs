use std::rc::Rc;

use kvs_draw::player::Player;
use kvs_lesson::words::sentence;
use kvs_process::data::SortedSet;
use kvs_process::store::Fault;
use yew::prelude::*;

use super::term::term;
use super::time_controls::clock;
use crate::model::work::{CheckResults, CheckedPrefix, GuaranteeResult, Verdicts};
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct GuaranteesProps {
    pub store: SharedPlayer,
    /// Highlights operations, by their positions in the history.
    pub on_point: Callback<Vec<usize>>,
    /// The latest judgement of the run.
    pub judged: Option<Rc<Verdicts>>,
    /// Whether to say what the store guarantees.
    #[prop_or_default]
    pub is_introduced: bool,
    /// Elements below the guarantees.
    #[prop_or_default]
    pub children: Html,
}

/// Lists the guarantees that the store claims and whether the run keeps them, then all other guarantees.
#[component]
pub fn Guarantees(props: &GuaranteesProps) -> Html {
    let now = props.store.read(Player::now);
    let current = props.judged.as_ref().filter(|judged| props.store.read(|player| judged.applies_to(player)));
    let nothing = CheckResults::default();
    let checked = current.as_ref().map_or(&nothing, |judged| &judged.results);
    let (claimed, others): (Vec<_>, Vec<_>) = checked.guarantees.iter().partition(|standing| standing.is_claimed);
    let row = |standing: &&GuaranteeResult| row(standing, &props.on_point);
    let note = match (&current, checked.prefix) {
        (None, _) => Some("Checking this run…".to_owned()),
        (Some(_), Some(CheckedPrefix { operations, seconds })) => Some(format!(
            "Checked: the first {operations} operations, up to {seconds} s. After that, only wrong answers and lost \
             writes are found."
        )),
        (Some(judged), None) if judged.at < now => Some(format!("As of {}.", clock(judged.at))),
        (Some(_), None) => None,
    };
    html! {
        <section class="panel promises" aria-labelledby="promises-title" data-testid="promises">
            <h2 id="promises-title">{ "Guarantees" }</h2>
            if props.is_introduced {
                <p class="hint">{ props.store.read(|player| player.config().promise()) }</p>
            }
            <ul class="verdicts">{ for claimed.iter().map(row) }</ul>
            if let Some(note) = note { <p class="hint" data-testid="checked">{ note }</p> }
            if !others.is_empty() { <details>
                <summary>{ "What this store doesn't guarantee" }</summary>
                <ul class="verdicts">{ for others.iter().map(row) }</ul>
            </details> }
            { props.children.clone() }
        </section>
    }
}

fn row(standing: &GuaranteeResult, on_point: &Callback<Vec<usize>>) -> Html {
    let GuaranteeResult { guarantee, title, ended_by, holds, why, operations, .. } = standing;
    let (class, sign, word) = match holds {
        Some(true) => ("holds", "✓", "holds so far"),
        Some(false) if standing.is_breach() => ("breach", "✕", "broken"),
        Some(false) => ("broken", "✕", "does not hold"),
        None => ("undecided", "…", "not decided"),
    };
    let proof: Vec<usize> = operations.iter().map(|number| *number as usize).collect();
    html! {
        <li class={class} data-guarantee={guarantee.title()} data-verdict={class}>
            <span class="sign" aria-hidden="true">{ sign }</span>
            <span class="what">
                { term(html! { <><b>{ title }</b>{ " " }<small>{ word }</small></> }, guarantee.meaning()) }
                if !ended_by.is_empty() {
                    <small class="ended">{ format!(" (not guaranteed after {})", list(ended_by)) }</small>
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

fn list(faults: &SortedSet<Fault>) -> String {
    faults.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}
