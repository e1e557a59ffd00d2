//! Compares a run in which a guarantee broke with one that differs by a fault, an option or its store.

use std::rc::Rc;

use kvs_core::time::Span;
use yew::prelude::*;

use super::modal::Modal;
use super::view::{Compare, SharedComparison, moment};
use crate::model::anomaly::{Explained, Twin};
use crate::model::compare::Comparison;
use crate::model::share;

/// How long both runs continue after the anomaly.
const AHEAD: Span = Span::from_secs(3);

/// Properties of [`TwinDialog`].
#[derive(Clone, PartialEq, Properties)]
pub struct TwinProps {
    /// The anomaly.
    pub explained: Rc<Explained>,
    /// Its run, as a link.
    pub actual: String,
    /// The other run.
    pub twin: Twin,
    /// Closes the dialog.
    pub on_close: Callback<()>,
    /// Whether each run can be opened on its own. In a chapter, the address belongs to the book.
    pub may_open: bool,
}

/// Shows both runs, at first when the guarantee broke. Each sentence has a button that leads to the moment it is about.
#[component]
pub fn TwinDialog(props: &TwinProps) -> Html {
    let explained = props.explained.clone();
    let comparison = use_memo((props.actual.clone(), props.twin.clone()), |(actual, twin)| {
        let (actual, at) = share::decode(actual).ok()?;
        let (other, _) = share::decode(&twin.run).ok()?;
        let runs = [("This run".into(), actual), (twin.title.clone(), other)];
        Some(SharedComparison::new(Comparison::new(runs, at, at.max(twin.at) + AHEAD)))
    });
    let revision = use_state(|| 0_u32);
    let on_change = Callback::from(move |()| revision.set(revision.wrapping_add(1)));
    let Twin { title, says, at, .. } = &props.twin;
    let Some(comparison) = (*comparison).clone() else { return Html::default() };
    let back = props.on_close.reform(|_: MouseEvent| ());
    let verbs =
        html! { <button class="primary" data-testid="twin-close" onclick={back}>{ "Back to the run" }</button> };
    html! {
        <Modal title="The same requests, with one change" testid="twin" {verbs}
            on_close={props.on_close.clone()}>
            <div class="divergence">
                <dl>
                    <div>
                        <dt>
                            { "This run at " }{ moment(explained.anomaly.at, "twin-actual", &comparison, &on_change) }
                        </dt>
                        <dd>{ &explained.outcome }</dd>
                    </div>
                    <div>
                        <dt>{ title }{ " at " }{ moment(*at, "twin-fixed", &comparison, &on_change) }</dt>
                        <dd>{ says }</dd>
                    </div>
                </dl>
            </div>
            <Compare {comparison} divergence={explained.anomaly.at} {on_change} may_open={props.may_open} />
        </Modal>
    }
}
