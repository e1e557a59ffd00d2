//! The "What if…" dialog: a run and its alternative side by side, their first difference, and the choice which one to
//! keep.

use std::rc::Rc;

use yew::prelude::*;

use super::modal::Modal;
use super::view::{Compare, SharedComparison, moment};
use crate::model::compare::what_if::{Divergence, divergence};
use crate::model::compare::{Comparison, WhatIf};
use crate::ui::panels::transport::clock;

/// Properties of [`WhatIfDialog`].
#[derive(Clone, PartialEq, Properties)]
pub struct WhatIfProps {
    /// The question, with both runs.
    pub what_if: Rc<WhatIf>,
    /// Continues with the alternative run, or (false) keeps the run as it is.
    pub on_decide: Callback<bool>,
}

/// Shows a run and its alternative.
#[component]
pub fn WhatIfDialog(props: &WhatIfProps) -> Html {
    let what_if = props.what_if.clone();
    let comparison = use_memo(what_if.clone(), |what_if| {
        SharedComparison::new(Comparison::new(what_if.runs(), what_if.at, what_if.horizon))
    });
    let revision = use_state(|| 0_u32);
    let on_change = {
        let revision = revision.clone();
        Callback::from(move |()| revision.set(revision.wrapping_add(1)))
    };
    let is_ready = comparison.read(Comparison::is_ready);
    let divergence = if is_ready { comparison.read(|comparison| divergence(&what_if, comparison)) } else { None };
    let decide = |keeps: bool| props.on_decide.reform(move |_: MouseEvent| keeps);
    let verbs = html! { <>
        <button class="primary" data-testid="what-if-keep" onclick={decide(true)}>{ "Keep this" }</button>
        <button data-testid="what-if-drop" onclick={decide(false)}>{ "Drop it" }</button>
    </> };
    html! {
        <Modal title={what_if.question.clone()} testid="what-if" {verbs} on_close={props.on_decide.reform(|()| false)}>
            <p class="hint">{ "“Keep this” continues the run that way. Undo brings the old one back." }</p>
            <div class="divergence" role="status" data-testid="divergence"
                data-us={divergence.as_ref().map(|divergence| divergence.time.as_us().to_string())}>
                { said(&what_if, is_ready, divergence.as_ref(), &comparison, &on_change) }
            </div>
            <Compare comparison={(*comparison).clone()} divergence={divergence.map(|it| it.time)} {on_change} />
        </Modal>
    }
}

fn said(
    what_if: &WhatIf,
    is_ready: bool,
    divergence: Option<&Divergence>,
    comparison: &SharedComparison,
    on_change: &Callback<()>,
) -> Html {
    let Some(divergence) = divergence else {
        let says = if is_ready {
            format!("No difference up to {}: this fault had no visible effect.", clock(what_if.horizon))
        } else {
            "Computing both runs…".into()
        };
        return html! { <p>{ says }</p> };
    };
    html! {
        <>
            <p>{ "First difference at " }{ moment(divergence.time, "go-to-divergence", comparison, on_change) }</p>
            <dl>
                <div><dt>{ "Actual run" }</dt><dd>{ &divergence.actual }</dd></div>
                <div><dt>{ what_if.title().to_owned() }</dt><dd>{ &divergence.alternative }</dd></div>
            </dl>
        </>
    }
}
