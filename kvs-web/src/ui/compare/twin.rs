//! Compares a run in which a guarantee broke with one that differs by a fault, an option or its store.

use std::rc::Rc;

use kvs_lesson::share;
use kvs_process::time::Span;
use web_sys::{HtmlDialogElement, HtmlElement};
use yew::prelude::*;

use super::view::{Compare, SharedComparison, moment};
use crate::model::anomaly::{AnomalyExplanation, RunWithFix};
use crate::model::compare::Comparison;
use crate::ui::library;

const TITLE: &str = "The same requests, with one change";

/// How long both runs continue after the anomaly.
const AHEAD: Span = Span::from_secs(3);

/// Properties of [`TwinDialog`].
#[derive(Clone, PartialEq, Properties)]
pub struct TwinProps {
    /// The anomaly.
    pub explained: Rc<AnomalyExplanation>,
    /// Its run, as a link.
    pub actual: String,
    /// The other run.
    pub twin: RunWithFix,
    /// Closes the dialog.
    pub on_close: Callback<()>,
    /// Whether each run can be opened on its own. In a chapter, the address belongs to the book.
    pub may_open: bool,
}

/// Shows both runs, at first when the guarantee broke. Each sentence has a button that leads to the moment it is about.
///
/// The dialog is modal: the browser keeps the focus inside, and closes it with Escape.
#[component]
pub fn TwinDialog(props: &TwinProps) -> Html {
    let explained = props.explained.clone();
    let comparison = use_memo((props.actual.clone(), props.twin.clone()), |(actual, twin)| {
        let (actual, at) = share::decode(actual, library().catalog()).ok()?;
        let (other, _) = share::decode(&twin.run, library().catalog()).ok()?;
        let runs = [("This run".into(), actual), (twin.title.clone(), other)];
        Some(SharedComparison::new(Comparison::new(runs, at, at.max(twin.at) + AHEAD)))
    });
    let (dialog, heading) = (use_node_ref(), use_node_ref());
    let shown = (dialog.clone(), heading.clone());
    use_effect_with((), move |()| {
        let (dialog, heading) = shown;
        if let (Some(dialog), Some(heading)) = (dialog.cast::<HtmlDialogElement>(), heading.cast::<HtmlElement>()) {
            // Both can only fail for elements outside of the page.
            let _is_open = dialog.show_modal().and_then(|()| heading.focus());
        }
    });
    let revision = use_state(|| 0_u32);
    let on_change = Callback::from(move |()| revision.set(revision.wrapping_add(1)));
    let RunWithFix { title, outcome: says, at, .. } = &props.twin;
    let Some(comparison) = (*comparison).clone() else { return Html::default() };
    let back = props.on_close.reform(|_: MouseEvent| ());
    html! {
        <dialog ref={dialog} class="twin" aria-label={TITLE} data-testid="twin"
            onclose={props.on_close.reform(|_: Event| ())}>
            <header>
                <h2 ref={heading} tabindex="-1">{ TITLE }</h2>
                <div class="verbs">
                    <button class="primary" data-testid="twin-close" onclick={back}>{ "Back to the run" }</button>
                </div>
            </header>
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
        </dialog>
    }
}
