//! One line that says whether the run keeps its guarantees, and what its clients are doing.

use std::rc::Rc;

use kvs_draw::stage::has_siblings;
use kvs_lesson::words::sentence;
use kvs_player::Player;
use kvs_process::store::Guarantee;
use kvs_sim::check::AnomalyKind;
use yew::prelude::*;

use super::checking::use_verdicts;
use crate::model::work::{CheckResults, Verdicts};
use crate::model::zoo::guarantees::{availability, given};
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct VerdictLineProps {
    pub player: SharedPlayer,
    /// Called with the results of each check, so that other panels can show them too.
    pub on_verdicts: Callback<Rc<Verdicts>>,
    /// Called when the reader asks for the explanation of an anomaly that the store allows.
    pub on_why: Callback<MouseEvent>,
}

/// Keeps checking the run, and shows the result.
#[component]
pub fn VerdictLine(props: &VerdictLineProps) -> Html {
    let verdicts = use_verdicts(&props.player);
    let on_verdicts = props.on_verdicts.clone();
    use_effect_with(verdicts.clone(), move |verdicts| {
        if let Some(verdicts) = verdicts {
            on_verdicts.emit(verdicts.clone());
        }
    });

    props.player.read(|player| {
        let results = verdicts
            .as_ref()
            .filter(|verdicts| verdicts.applies_to(player))
            .map(|verdicts| &verdicts.results);
        html! {
            <p class="verdict">
                { summary(results, player) }
                { " " }<bdi data-testid="latest">{ describe_latest_request(player) }</bdi>
                if let Some(remark) = remark(player) {
                    <span data-testid="remark">
                        { remark }
                        <button class="quiet" data-testid="why" onclick={props.on_why.clone()}>{ "Why?" }</button>
                    </span>
                }
            </p>
        }
    })
}

fn summary(results: Option<&CheckResults>, player: &Player) -> Html {
    let line = |class: &'static str, icon: &str, text: &str| {
        html! { <b {class}><span aria-hidden="true">{ icon }</span><span data-testid="breaches">{ text }</span></b> }
    };
    let Some(results) = results else {
        return line("", "", "Checking this run…");
    };

    if let Some(breach) = describe_breach(results, player) {
        line("trouble", "✕ ", &sentence(&breach))
    } else if let Some(voided) = describe_voided(results, player) {
        line("ended", "– ", &sentence(&voided))
    } else if is_linearizable(results) {
        line("fine", "✓ ", "Linearizable so far.")
    } else {
        line("fine", "✓ ", "Its guarantees hold so far.")
    }
}

fn is_linearizable(results: &CheckResults) -> bool {
    results
        .get(Guarantee::Linearizability)
        .is_some_and(|result| result.is_claimed && result.holds == Some(true))
}

/// If a fault that the store doesn't tolerate has voided guarantees, names the fault and says how many are affected.
fn describe_voided(results: &CheckResults, player: &Player) -> Option<String> {
    let claims = given(player.config());
    let faults: Vec<_> = claims
        .iter()
        .filter_map(|claim| results.get(claim.guarantee)?.ended_by.first())
        .collect();
    // The overview panel also lists availability as a guarantee, although it isn't in `claims`. No fault voids
    // availability, so a store that offers it never loses all of its guarantees.
    let has_remaining = faults.len() < claims.len() || availability(player.config()).is_some();
    let which = if has_remaining {
        "some of its guarantees"
    } else if faults.len() == 1 {
        "its only guarantee"
    } else {
        "all its guarantees"
    };
    Some(format!("{} voided {which}", faults.first()?))
}

/// Says what has become of the latest request. Before the first request, suggests an experiment if the store has one.
fn describe_latest_request(player: &Player) -> String {
    let Some(operation) = player.history().latest(player.now()).next() else {
        let experiment = player.config().introduction().experiment;
        return experiment.map(|text| format!("Try it: {text}")).unwrap_or_default();
    };

    let client = player.names().name(operation.client());
    let op = operation.op();
    match operation.ended.as_ref().filter(|ended| ended.at <= player.now()) {
        Some(ended) => format!("{client}: {op} → {}", ended.outcome),
        None => format!("{client} is waiting for the reply to {op}."),
    }
}

/// Points out the latest anomaly if the store allows it. A read that returns several concurrent values (siblings) gets
/// no remark, because the store keeps them on purpose.
fn remark(player: &Player) -> Option<String> {
    // An anomaly that the store doesn't allow is already reported as a breach.
    if player.anomaly().is_some() {
        return None;
    }

    let anomaly = player.latest_anomaly()?;
    let subject = player.history().operation(anomaly.subject)?;
    let is_latest = player.history().latest(player.now()).next()?.id == subject.id;
    match anomaly.kind {
        AnomalyKind::LostWrite => Some("A write is lost, which this store allows.".into()),
        AnomalyKind::WrongAnswer if is_latest && !has_siblings(&subject.ended.as_ref()?.outcome) => {
            let guarantee = anomaly.guarantee.term();
            Some(format!("This store allows that, though it breaks {guarantee}."))
        }
        AnomalyKind::WrongAnswer | AnomalyKind::Divergence => None,
    }
}

/// Summarizes which guarantees are broken, if any. A lost write takes priority, since it matters most to clients.
fn describe_breach(results: &CheckResults, player: &Player) -> Option<String> {
    let breaches = results.guarantees.iter().filter(|result| result.is_breach()).count();
    match (player.anomaly().map(|anomaly| anomaly.kind), breaches) {
        (Some(AnomalyKind::LostWrite), _) => Some("an acknowledged write is lost".into()),
        (None, 0) => None,
        (Some(_), 0) => Some("a client got a wrong answer".into()),
        (_, 1) => Some("a guarantee is broken".into()),
        (_, count) => Some(format!("{count} guarantees are broken")),
    }
}
