//! One line that says whether the run keeps its guarantees, and what its clients are doing.

use std::rc::Rc;

use kvs_draw::player::Player;
use kvs_draw::stage::has_siblings;
use kvs_lesson::words::sentence;
use kvs_process::store::Guarantee;
use kvs_sim::check::AnomalyKind;
use yew::prelude::*;

use super::checking::use_judgement;
use crate::model::work::{CheckResults, Verdicts};
use crate::model::zoo::guarantees::{availability, given};
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct VerdictProps {
    pub store: SharedPlayer,
    /// Called with each new judgement.
    pub on_judged: Callback<Rc<Verdicts>>,
    /// Called when the reader asks for the explanation of an anomaly that the store allows.
    pub on_why: Callback<MouseEvent>,
}

/// Judges the run, and shows the result.
#[component]
pub fn Verdict(props: &VerdictProps) -> Html {
    let judged = use_judgement(&props.store);
    let on_judged = props.on_judged.clone();
    use_effect_with(judged.clone(), move |judged| judged.iter().cloned().for_each(|judged| on_judged.emit(judged)));
    props.store.read(|player| {
        let checked = judged.as_ref().filter(|judged| judged.applies_to(player)).map(|judged| &judged.results);
        let (class, sign, words) = match checked {
            None => ("", "", "Checking this run…".into()),
            Some(checked) if let Some(words) = trouble(checked, player) => ("trouble", "✕ ", sentence(&words)),
            Some(checked) if let Some(words) = ended(checked, player) => ("ended", "– ", sentence(&words)),
            Some(checked) if is_linearizable(checked) => ("fine", "✓ ", "Linearizable so far.".into()),
            Some(_) => ("fine", "✓ ", "Its guarantees hold so far.".into()),
        };
        html! {
            <p class="verdict">
                <b {class}><span aria-hidden="true">{ sign }</span><span data-testid="breaches">{ words }</span></b>
                { " " }<bdi data-testid="latest">{ latest(player) }</bdi>
                if let Some(words) = remark(player) {
                    <span data-testid="remark">
                        { words }
                        <button class="quiet" data-testid="why" onclick={props.on_why.clone()}>{ "Why?" }</button>
                    </span>
                }
            </p>
        }
    })
}

fn is_linearizable(checked: &CheckResults) -> bool {
    checked.get(Guarantee::Linearizability).is_some_and(|result| result.is_claimed && result.holds == Some(true))
}

/// Says that a fault has ended guarantees of the store. None if none has.
fn ended(checked: &CheckResults, player: &Player) -> Option<String> {
    let claims = given(player.config());
    let faults: Vec<_> = claims.iter().filter_map(|claim| checked.get(claim.guarantee)?.ended_by.first()).collect();
    let given = claims.len() + usize::from(availability(player.config()).is_some());
    let which = match faults.len() {
        ended if ended < given => "some of its guarantees",
        1 => "its only guarantee",
        _ => "all its guarantees",
    };
    Some(format!("{} voided {which}", faults.first()?))
}

/// Says what has become of the latest request. Before the first one, it may suggest an experiment.
fn latest(player: &Player) -> String {
    let Some(operation) = player.history().latest(player.now()).next() else {
        let experiment = player.config().introduction().1;
        return experiment.map(|text| format!("Try it: {text}")).unwrap_or_default();
    };
    let (client, op) = (player.names().name(operation.client()), operation.op());
    match operation.ended.as_ref().filter(|ended| ended.at <= player.now()) {
        Some(ended) => format!("{client}: {op} → {}", ended.outcome),
        None => format!("{client} is waiting for the reply to {op}."),
    }
}

/// Points out the latest anomaly if the store allows it. Siblings are kept on purpose, and need no remark.
fn remark(player: &Player) -> Option<&'static str> {
    let anomaly = player.latest_anomaly()?;
    let subject = player.history().operation(anomaly.subject)?;
    let is_latest = player.history().latest(player.now()).next()?.id == subject.id;
    match anomaly.kind {
        _ if player.anomaly().is_some() => None,
        AnomalyKind::LostWrite => Some("A write is lost, which this store allows."),
        AnomalyKind::WrongAnswer if is_latest && !has_siblings(&subject.ended.as_ref()?.outcome) => {
            Some("An anomaly, which this store allows.")
        }
        AnomalyKind::WrongAnswer | AnomalyKind::Divergence => None,
    }
}

/// Sums up what is wrong, beginning with what matters most to clients. None if nothing is.
fn trouble(checked: &CheckResults, player: &Player) -> Option<String> {
    let breaches = checked.guarantees.iter().filter(|standing| standing.is_breach()).count();
    match (player.anomaly().map(|anomaly| anomaly.kind), breaches) {
        (Some(AnomalyKind::LostWrite), _) => Some("an acknowledged write is lost".into()),
        (None, 0) => None,
        (Some(_), 0) => Some("a client got a wrong answer".into()),
        (_, 1) => Some("a guarantee is broken".into()),
        (_, count) => Some(format!("{count} guarantees are broken")),
    }
}
