//! One line that says whether the run keeps its guarantees, and what its clients are doing.

use std::rc::Rc;

use kvs_core::zoo::Guarantee;
use yew::prelude::*;

use super::checking::use_judgement;
use crate::model::sentence;
use crate::model::work::{Checked, Verdicts};
use crate::ui::shared_player::SharedPlayer;
use kvs_draw::player::Player;

#[derive(Properties, PartialEq)]
pub struct VerdictProps {
    pub store: SharedPlayer,
    /// Called with each new judgement.
    pub on_judged: Callback<Rc<Verdicts>>,
}

/// Judges the run, and shows the result.
#[component]
pub fn Verdict(props: &VerdictProps) -> Html {
    let judged = use_judgement(&props.store);
    let on_judged = props.on_judged.clone();
    use_effect_with(judged.clone(), move |judged| judged.iter().cloned().for_each(|judged| on_judged.emit(judged)));
    props.store.guided(|run| {
        let player = &run.player;
        let checked = judged.as_ref().filter(|judged| judged.is_about(player)).map(|judged| &judged.checked);
        let is_linearizable = |checked: &Checked| {
            checked.of(Guarantee::Linearizability).is_some_and(|it| it.is_claimed && it.holds == Some(true))
        };
        let (class, sign, words) = match checked.map(|checked| (trouble(checked), is_linearizable(checked))) {
            None => ("", "", "Checking this run…".into()),
            Some((Some(words), _)) => ("trouble", "✕ ", sentence(&words)),
            Some((None, true)) => ("fine", "✓ ", "Linearizable so far.".into()),
            Some((None, false)) => ("fine", "✓ ", "No guarantee is broken so far.".into()),
        };
        html! {
            <p class="verdict">
                <b {class}><span aria-hidden="true">{ sign }</span><span data-testid="breaches">{ words }</span></b>
                { " " }<bdi data-testid="latest">{ run.caption().map_or_else(|| latest(player), String::from) }</bdi>
            </p>
        }
    })
}

/// Says what has become of the latest request. Before the first one, it may suggest an experiment.
fn latest(player: &Player) -> String {
    let Some(operation) = player.history().latest(player.now()).next() else {
        let experiment = player.architecture().introduction().1;
        return experiment.map(|text| format!("Try it: {text}")).unwrap_or_default();
    };
    let (client, op) = (player.names().name(operation.client()), operation.op());
    match operation.ended.as_ref().filter(|ended| ended.at <= player.now()) {
        Some(ended) => format!("{client}: {op} → {}", ended.outcome),
        None => format!("{client} waits for the reply to {op}."),
    }
}

/// Sums up what is broken, beginning with what matters most to clients. None if nothing is.
fn trouble(checked: &Checked) -> Option<String> {
    let is_broken = |guarantee| checked.of(guarantee).is_some_and(|standing| standing.holds == Some(false));
    if is_broken(Guarantee::Durability) {
        return Some("an acknowledged write is lost".into());
    }
    match checked.guarantees.iter().filter(|standing| standing.is_breach()).count() {
        0 => is_broken(Guarantee::Linearizability).then(|| "a client got a wrong answer".into()),
        1 => Some("a guarantee is broken".into()),
        count => Some(format!("{count} guarantees are broken")),
    }
}
