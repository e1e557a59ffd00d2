//! The dialog that shows a run in which a guarantee broke next to the same run with a fix, such as another option or
//! another store.

use std::rc::Rc;

use kvs_lesson::share;
use kvs_process::time::{Span, Time};
use web_sys::{HtmlDialogElement, HtmlElement};
use yew::prelude::*;

use super::view::{ComparisonView, SharedComparison};
use crate::model::anomaly::{AnomalyExplanation, RunWithFix};
use crate::model::compare::Comparison;
use crate::ui::library;
use crate::ui::panels::time_controls::clock;

const TITLE: &str = "The same requests, with one change";

/// How long both runs continue after the anomaly.
const TIME_AFTER_ANOMALY: Span = Span::from_secs(3);

/// Properties of [`FixDialog`].
#[derive(Clone, PartialEq, Properties)]
pub struct FixDialogProps {
    /// The explanation of the broken guarantee.
    pub explanation: Rc<AnomalyExplanation>,
    /// The run in which the guarantee broke, encoded as a link.
    pub actual: String,
    /// The same run with the fix applied.
    pub fixed: RunWithFix,
    /// Closes the dialog.
    pub on_close: Callback<()>,
    /// Whether each run can be opened on its own. This changes the URL, so it is not allowed in a chapter.
    pub may_open: bool,
}

/// Shows both runs, paused where the guarantee broke. Above them, a sentence describes the outcome of each run.
///
/// The dialog is modal: the browser keeps the focus inside, and closes it with Escape.
#[component]
pub fn FixDialog(props: &FixDialogProps) -> Html {
    let FixDialogProps {
        explanation,
        actual,
        fixed,
        ..
    } = props;
    let comparison = use_memo((actual.clone(), fixed.clone()), |(actual, fixed)| {
        compare(actual, fixed)
    });

    let dialog = use_node_ref();
    let heading = use_node_ref();
    use_effect_with((), {
        let dialog = dialog.clone();
        let heading = heading.clone();
        move |()| open_modal(&dialog, &heading)
    });

    // Yew can't see changes inside the shared comparison, so a counter triggers the render.
    let revision = use_state(|| 0_u32);
    let on_change = Callback::from(move |()| revision.set(revision.wrapping_add(1)));

    let Some(comparison) = (*comparison).clone() else {
        return Html::default();
    };
    let actual_time = seek_button(explanation.anomaly.at, "fix-dialog-actual", &comparison, &on_change);
    let fixed_time = seek_button(fixed.at, "fix-dialog-fixed", &comparison, &on_change);
    let back = props.on_close.reform(|_: MouseEvent| ());
    html! {
        <dialog ref={dialog} class="fix-dialog" aria-label={TITLE} data-testid="fix-dialog"
            onclose={props.on_close.reform(|_: Event| ())}>
            <header>
                <h2 ref={heading} tabindex="-1">{ TITLE }</h2>
                <div class="verbs">
                    <button class="primary" data-testid="fix-dialog-close" onclick={back}>{ "Back to the run" }</button>
                </div>
            </header>
            <div class="divergence">
                <dl>
                    <div>
                        <dt>{ "This run at " }{ actual_time }</dt>
                        <dd>{ &explanation.outcome }</dd>
                    </div>
                    <div>
                        <dt>{ &fixed.title }{ " at " }{ fixed_time }</dt>
                        <dd>{ &fixed.outcome }</dd>
                    </div>
                </dl>
            </div>
            <ComparisonView {comparison} failure={explanation.anomaly.at} {on_change} may_open={props.may_open} />
        </dialog>
    }
}

/// Decodes both runs. Returns `None` if either link is invalid.
fn compare(actual: &str, fixed: &RunWithFix) -> Option<SharedComparison> {
    let (actual_run, anomaly_time) = share::decode(actual, library().catalog()).ok()?;
    let (fixed_run, _) = share::decode(&fixed.run, library().catalog()).ok()?;
    let runs = [("This run".into(), actual_run), (fixed.title.clone(), fixed_run)];
    let end = anomaly_time.max(fixed.at) + TIME_AFTER_ANOMALY;
    Some(SharedComparison::new(Comparison::new(runs, anomaly_time, end)))
}

fn open_modal(dialog: &NodeRef, heading: &NodeRef) {
    if let Some(dialog) = dialog.cast::<HtmlDialogElement>()
        && let Some(heading) = heading.cast::<HtmlElement>()
    {
        // These calls only fail for elements that are not in the document.
        let _is_open = dialog.show_modal().and_then(|()| heading.focus());
    }
}

/// Renders a button that shows a time, and seeks to it in both runs.
fn seek_button(time: Time, testid: &'static str, comparison: &SharedComparison, on_change: &Callback<()>) -> Html {
    let comparison = comparison.clone();
    let on_change = on_change.clone();
    let onclick = Callback::from(move |_: MouseEvent| {
        comparison.write(|comparison| comparison.seek(time));
        on_change.emit(());
    });
    html! { <button class="quiet when" data-testid={testid} {onclick}>{ clock(time) }</button> }
}
