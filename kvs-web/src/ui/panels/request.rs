//! The tab that follows a request or a fault through the store, step by step.
//!
//! It lists the steps so far, and explains the current one. At the end, the reader can open what the request has cost:
//! its time, and its message hops next to those in well-known stores.

use std::cell::OnceCell;

use kvs_draw::figure::format_duration;
use kvs_draw::stage::step_labels;
use kvs_player::{Command, FollowedRequest, Player};
use kvs_process::store::Names;
use kvs_process::time::Span;
use kvs_sim::fault::FaultStory;
use kvs_sim::path::{PathStep, RequestPath, Urgency};
use kvs_sim::words::counted;
use yew::prelude::*;

use super::disclosure::Disclosure;
use super::emphasis::rich_text;
use crate::model::guide::{FollowedFault, GuideEvent, GuidedPlayer, HOW_TO_HEAL};
use crate::model::zoo::cost::{RequestCost, RequestKind};
use crate::ui::library;
use crate::ui::shared_player::SharedPlayer;

/// A request's cost is drawn as one square per message hop, but with at most this many squares. The number beside them
/// always shows the full count.
const SQUARES_MAX: usize = 12;

thread_local! {
    // The cost of a put and of a get in each well-known store, paired with the store's title. The costs are cached
    // because measuring them takes several simulations.
    static PUT_COSTS: OnceCell<Vec<(&'static str, RequestCost)>> = const { OnceCell::new() };
    static GET_COSTS: OnceCell<Vec<(&'static str, RequestCost)>> = const { OnceCell::new() };
}

#[derive(Properties, PartialEq)]
pub struct RequestPanelProps {
    pub player: SharedPlayer,
    pub send: Callback<Command>,
    pub on_event: Callback<GuideEvent>,
}

/// Shows the steps of the request being followed. Clicking a step plays it.
#[component]
pub fn RequestPanel(props: &RequestPanelProps) -> Html {
    let headline = props.player.guided_mut(GuidedPlayer::headline);
    props.player.guided(|run| {
        let follows = run.player.follows_requests();
        let followed = run.player.followed();
        html! {
            <div class="overview request-panel" data-testid="request">
                if let Some(fault) = &run.fault {
                    { fault_story(fault, &run.player, &props.send) }
                } else if let Some(followed) = followed {
                    { steps(run, followed, &props.send) }
                    { explanation(followed, &headline) }
                    if followed.step().is_none() && let Some(latency) = followed.path.latency() {
                        <Disclosure summary="What it cost">
                            <p data-testid="latency">{ describe_latency(followed.path, latency) }</p>
                            { comparison(followed.path) }
                        </Disclosure>
                    }
                } else if follows {
                    <p>{ "Press a button below Alice or Bob, and follow that request through the store." }</p>
                }
                <button class="switch" role="switch" aria-checked={follows.to_string()} data-testid="follow"
                    onclick={props.on_event.reform(move |_: MouseEvent| GuideEvent::FollowRequests(!follows))}>
                    <i aria-hidden="true"></i>{ "Follow requests and faults step by step" }
                </button>
            </div>
        }
    })
}

/// Lists what has happened since a fault. Later steps aren't shown, so that a lecturer can ask for them.
fn fault_story(fault: &FollowedFault, player: &Player, send: &Callback<Command>) -> Html {
    let FaultStory { steps, reason, .. } = &fault.story;
    let position = fault.position(player.now());

    let mut rows = Vec::new();
    for (index, step) in steps.iter().enumerate().take(position + 1) {
        let at = step.at;
        let onclick = send.reform(move |_: MouseEvent| Command::Seek(at));
        rows.push(html! {
            <li>
                <button aria-current={(index == position).then_some("step")} {onclick}>
                    <i>{ index + 1 }</i><span>{ rich_text(&step.sentence) }</span>
                </button>
            </li>
        });
    }
    html! { <>
        <ol class="hops sentences" data-testid="fault-steps">{ for rows }</ol>
        if position == steps.len() {
            <p class="explanation" data-testid="fault-reason">
                if !reason.is_empty() { <b>{ "Why? " }</b>{ rich_text(reason) } }
                if player.world().cuts().next().is_some() { { " " }{ HOW_TO_HEAL } }
            </p>
        }
    </> }
}

fn steps(run: &GuidedPlayer, followed: FollowedRequest<'_>, send: &Callback<Command>) -> Html {
    let names = run.player.names();
    let labels = step_labels(&run.player, &run.stage_options());
    let before_reply = followed.path.steps_before_reply().count();

    let mut rows = Vec::new();
    for (index, (step, label)) in followed
        .path
        .steps
        .iter()
        .zip(labels)
        .enumerate()
        .take(followed.step_index + 1)
    {
        let is_done = index < followed.steps_done();
        let is_lost = is_done && step.loss.is_some();
        let class = classes!(
            is_lost.then_some("failed"),
            (step.urgency == Urgency::Background).then_some("background"),
        );
        let onclick = send.reform(move |_: MouseEvent| Command::ShowPathStep(index));
        rows.push(html! {
            <li {class}>
                if index == before_reply { <small>{ "After the reply" }</small> }
                <button aria-current={(index == followed.step_index).then_some("step")} {onclick}>
                    <i>{ index + 1 }</i>
                    <span>
                        { names.name(step.from) }{ " → " }{ names.name(step.to) }
                        { other_receivers(step, names) }
                        { ": " }<b>{ label }</b>
                        if is_lost { { ", lost" } }
                        if is_done && let Some(count) = step.answers {
                            { format!(" ({} of {})", count.received, count.total) }
                        }
                    </span>
                </button>
            </li>
        });
    }
    html! { <ol class="hops" data-testid="hops">{ for rows }</ol> }
}

/// Describes who else receives the message of a step, such as " and 2 more". Empty for background messages.
fn other_receivers(step: &PathStep, names: &Names) -> String {
    if step.urgency == Urgency::Background {
        return String::new();
    }
    match &step.other_receivers[..] {
        [] => String::new(),
        [other] => format!(" and {}", names.name(*other)),
        others => format!(" and {} more", others.len()),
    }
}

/// Explains the current step. After the last step, gives the conclusion and the reason why the request had to wait.
/// The conclusion is left out if it would repeat the `headline` above the stage.
fn explanation(followed: FollowedRequest<'_>, headline: &str) -> Html {
    let RequestPath { conclusion, reason, .. } = followed.path;
    html! {
        <p class="explanation" data-testid="explanation">
            if let Some(step) = followed.step() {
                if followed.steps_done() > followed.step_index { { rich_text(&step.detail) } }
            } else {
                if conclusion != headline { { rich_text(conclusion) }{ " " } }
                if !reason.is_empty() { <b>{ "Why? " }</b>{ rich_text(reason) } }
            }
        </p>
    }
}

/// Says where the time until the reply went.
fn describe_latency(path: &RequestPath, latency: Span) -> String {
    let total =
        |part: fn(&PathStep) -> Span| format_duration(path.steps_before_reply().map(|step| part(step).as_us()).sum());
    format!(
        "The reply took {}: {} on the network, {} on disks, and {} of waiting.",
        format_duration(latency.as_us()),
        total(|step| step.end.since(step.sent)),
        total(PathStep::disk_wait),
        total(|step| step.ready.since(step.start))
    )
}

/// Renders a chart that compares the message hops of this request with those of the same kind of request in each
/// well-known store.
fn comparison(path: &RequestPath) -> Html {
    let is_read = !path.op.is_write();
    let (kind, title) = if is_read {
        (RequestKind::Get, "A read in each store")
    } else {
        (RequestKind::Put, "A put in each store")
    };
    let cache = if is_read { &GET_COSTS } else { &PUT_COSTS };
    let costs = cache.with(|costs| {
        costs
            .get_or_init(|| RequestCost::measure_well_known(kind, library().catalog()))
            .clone()
    });

    html! { <>
        <h2>{ title }<small>{ "message hops before the reply" }</small></h2>
        <dl class="costs" data-testid="costs">
            { cost_row("This request", RequestCost::from_path(path), Some("own")) }
            { for costs.into_iter().map(|(title, cost)| cost_row(title, cost, None)) }
        </dl>
    </> }
}

fn cost_row(title: &'static str, cost: RequestCost, class: Option<&'static str>) -> Html {
    html! {
        <div {class}>
            <dt>{ title }</dt>
            <dd title={counted(cost.messages, "message")}>
                { for (0..cost.messages.min(SQUARES_MAX)).map(|_| html! { <i></i> }) }
                <span>{ cost.messages }</span>
                if cost.spreads_later { <small>{ "copies follow later" }</small> }
            </dd>
        </div>
    }
}
