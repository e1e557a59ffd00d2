use std::rc::Rc;

use kvs_draw::command::Command;
use kvs_draw::stage::AnomalyHighlight;
use kvs_lesson::share;
use kvs_sim::check::Anomaly;
use kvs_sim::check::explain::HopRole;
use web_sys::{Element, ScrollLogicalPosition};
use yew::prelude::*;

use super::emphasis::with_people;
use crate::model::anomaly::{AnomalyExplanation, Evidence, ExplainedStep, RunWithFix};
use crate::model::guide::{GuideStep, GuidedPlayer};
use crate::model::work::{ExplainJob, WorkerJob};
use crate::ui::compare::fix_dialog::FixDialog;
use crate::ui::focus::{focus_near, scroll_to};
use crate::ui::saved::{load_setting, save_setting};
use crate::ui::shared_player::SharedPlayer;
use crate::ui::worker::Worker;

const STOPS: &str = "stops";

/// Returns the stored setting whether runs stop when a guarantee breaks. By default, they do.
pub fn recall_stops() -> bool {
    load_setting(STOPS).unwrap_or(true)
}

#[derive(Properties, PartialEq)]
pub struct AnomalyCardProps {
    pub store: SharedPlayer,
    pub send: Callback<Command>,
    pub on_step: Callback<GuideStep>,
    /// Marks the evidence of a step in the figures.
    pub on_point: Callback<Evidence>,
    /// Whether the run is in a chapter. There the card doesn't scroll before the reader has done anything, and has no
    /// links to other runs.
    pub is_embedded: bool,
}

/// Explains a broken guarantee, and offers ways to go on. Its element always exists, so that screen readers announce
/// the headline.
#[component]
pub fn AnomalyCard(props: &AnomalyCardProps) -> Html {
    let explained = props.store.guided(|run| run.explanation.clone());
    use_worker(&props.store, explained.clone(), &props.on_step);
    // In a chapter, the page doesn't scroll before the reader has done anything.
    let scrolls = !(props.is_embedded && props.store.guided(|run| run.is_explained_on_arrival));
    let card = use_view_of(explained.as_deref(), scrolls);
    // The comparison that is open, with its anomaly.
    let compared = use_state(|| None::<(Anomaly, RunWithFix)>);
    let open = explained.clone().zip((*compared).clone()).filter(|(explained, (of, _))| *of == explained.anomaly);
    let twin = open.map(|(explained, (anomaly, twin))| {
        let compared = compared.clone();
        let on_close = Callback::from(move |()| compared.set(None));
        let actual = props.store.read(|player| share::encode(player.recording(), anomaly.at));
        html! { <FixDialog explanation={explained} {actual} fixed={twin} {on_close} may_open={!props.is_embedded} /> }
    });
    let anomaly = explained.as_ref().map(|explained| explained.anomaly.clone());
    let on_compare = Callback::from(move |twin: Option<RunWithFix>| compared.set(anomaly.clone().zip(twin)));
    let explained = explained.as_deref();
    props.store.guided(|run| {
        let headline = explained.map(|explained| explained.outcome.clone());
        html! { <>
            <div ref={card}
                class={classes!("anomaly",
                explained.map(|explained| if explained.is_long { "panel long" } else { "panel" }))}
                data-testid={explained.map(|_| "anomaly")}
                role={explained.map(|_| "region")} aria-label={explained.map(|_| "A guarantee broke")}>
                <div role="status" class="headline">{ headline }</div>
                if let Some(explained) = explained {
                    if explained.is_long || !explained.legs.is_empty() {
                        <ol class="way">{ for (1..).zip(&explained.legs).map(leg) }</ol>
                    }
                    { verbs(explained, run, props, &on_compare) }
                    <div class="reasons" data-testid="reasons" tabindex="0" role="group" aria-label="The steps">
                        <ol>{ for explained.steps.iter().map(|it| step(it, &props.on_point)) }</ol>
                        if let Some(background) = &explained.background {
                            <p>{ background }</p>
                        }
                        if let Some(link) = &explained.small_run && !props.is_embedded {
                            <p>
                                { "A few of its requests and faults are enough to break the same guarantee. " }
                                <a href={format!("#{link}")} data-testid="small-run">
                                    { "Open that run, with its explanation" }
                                </a>
                            </p>
                        }
                        <p class="prevention" data-testid={(!explained.is_partial).then_some("prevention")}>
                            { remedy(explained) }
                        </p>
                    </div>
                    <p data-testid="broken-guarantee">{ &explained.guarantee }</p>
                }
            </div>
            { twin.unwrap_or_default() }
        </> }
    })
}

/// Has a worker complete a partial explanation.
#[hook]
fn use_worker(store: &SharedPlayer, explained: Option<Rc<AnomalyExplanation>>, on_step: &Callback<GuideStep>) {
    let worker = use_mut_ref(|| None::<Worker>);
    let (store, on_step) = (store.clone(), on_step.clone());
    use_effect_with(explained, move |explained| {
        // Dropping the worker of the last explanation ends it.
        *worker.borrow_mut() = explained.as_ref().filter(|explained| explained.is_partial).and_then(|explained| {
            let order = WorkerJob::Explain(store.read(|player| ExplainJob::new(player, &explained.anomaly)));
            let on_report = on_step.reform(GuideStep::Explained);
            let report = on_report.clone();
            let worker = Worker::start(order, move |said| report.emit(said));
            worker.map_err(|error| on_report.emit(error.into())).ok()
        });
    });
}

/// Scrolls to each new explanation if `scrolls`: the picture, the headline and the buttons are then visible together.
/// Returns the card's reference.
#[hook]
fn use_view_of(explained: Option<&AnomalyExplanation>, scrolls: bool) -> NodeRef {
    let card = use_node_ref();
    let card_ref = card.clone();
    use_effect_with(explained.map(|explained| explained.anomaly.clone()), move |anomaly| {
        let part = |selector: &str| card_ref.cast::<Element>()?.query_selector(selector).ok()?;
        if anomaly.is_some() && scrolls {
            let is_above = part(".headline").is_some_and(|line| line.get_bounding_client_rect().top() < 0.0);
            let block = if is_above { ScrollLogicalPosition::End } else { ScrollLogicalPosition::Nearest };
            part(".verbs").iter().for_each(|verbs| scroll_to(verbs, block));
        }
    });
    card
}

/// Returns a message that explains the anomaly.
fn leg((number, (role, words)): (u32, &(HopRole, String))) -> Html {
    html! { <li class={AnomalyHighlight::class(*role)} data-number={number.to_string()}>{ words }</li> }
}

/// Returns a step. The figures mark its evidence while it has the pointer or the focus.
fn step(step: &ExplainedStep, on_point: &Callback<Evidence>) -> Html {
    let point = |evidence: &Evidence| {
        let evidence = evidence.clone();
        on_point.reform(move |()| evidence.clone())
    };
    let (enter, leave) = (point(&step.evidence), point(&Evidence::default()));
    html! {
        <li tabindex={(step.evidence != Evidence::default()).then_some("0")}
            onpointerenter={enter.reform(|_| ())} onpointerleave={leave.reform(|_| ())}
            onfocusin={enter.reform(|_| ())} onfocusout={leave.reform(|_| ())}>
            { with_people(&step.text, &[]) }
        </li>
    }
}

fn remedy(explained: &AnomalyExplanation) -> String {
    match &explained.fix {
        Some(RunWithFix { advice, outcome: says, .. }) => format!("{advice} {says}"),
        None if explained.is_partial => "Replaying the run to find what prevents it…".into(),
        None => "We found no option or store that prevents it.".into(),
    }
}

/// Returns the buttons.
fn verbs(
    explained: &AnomalyExplanation,
    run: &GuidedPlayer,
    props: &AnomalyCardProps,
    on_compare: &Callback<Option<RunWithFix>>,
) -> Html {
    // While the worker looks for a fix, its button and its sentence have their places already.
    let fix = explained.fix.clone();
    let (has_twin, onclick) = (fix.is_some(), on_compare.reform(move |_| fix.clone()));
    let compare = html! {
        <button data-testid={has_twin.then_some("compare-twin")} disabled={!has_twin} {onclick}>
            { "Compare with the fix" }
        </button>
    };
    let before = run.player.before_broken();
    html! {
        <div class="verbs">
            <button class="primary" data-testid="go-on" onclick={go_on(&props.send, Command::Play)}>
                { "Continue" }
            </button>
            <button data-testid="rewind" onclick={before.map(|before| go_on(&props.send, Command::Seek(before)))}>
                { "Rewind to just before" }
            </button>
            { compare }
            { switch(run.stops_at_anomalies, &props.on_step) }
        </div>
    }
}

/// Returns what a click on a button does: sends a command, and moves the focus to the time controls, because the card
/// vanishes.
fn go_on(send: &Callback<Command>, command: Command) -> Callback<MouseEvent> {
    send.reform(move |click: MouseEvent| {
        focus_near(&click, "[data-testid=play]");
        command.clone()
    })
}

/// Returns the switch that sets whether runs stop when a guarantee breaks.
pub fn switch(stops: bool, on_step: &Callback<GuideStep>) -> Html {
    let onclick = on_step.reform(move |_: MouseEvent| {
        save_setting(STOPS, !stops);
        GuideStep::StopAtAnomalies(!stops)
    });
    html! {
        <button class="switch" role="switch" aria-checked={stops.to_string()} data-testid="stops" {onclick}>
            <i aria-hidden="true"></i>{ "Stop when a guarantee breaks" }
        </button>
    }
}
