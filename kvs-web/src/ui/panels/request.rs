//! The tab of the request that is followed: its steps, and its price beside that in other stores.

use std::cell::OnceCell;

use kvs_draw::command::Command;
use kvs_draw::player::Followed;
use kvs_draw::stage::Stage;
use kvs_sim::path::{RequestPath, Urgency};
use kvs_sim::words::counted;
use yew::prelude::*;

use super::emphasis::with_terms;
use crate::model::guide::{GuideStep, GuidedPlayer};
use crate::model::zoo::cost::{RequestCost, RequestKind};
use crate::ui::library;
use crate::ui::shared_player::SharedPlayer;

/// The width and the height of the stage whose words the list has. They are the same in all sizes.
const ANY_SIZE: f64 = 600.0;
/// The most squares in a row. The number beside them is always right.
const SQUARES_MAX: usize = 12;

thread_local! {
    /// The costs of a put and of a get in the well-known stores. They take some simulations, and never change.
    static COSTS: [OnceCell<Vec<(&'static str, RequestCost)>>; 2] = const { [OnceCell::new(), OnceCell::new()] };
}

#[derive(Properties, PartialEq)]
pub struct RequestPanelProps {
    pub store: SharedPlayer,
    pub send: Callback<Command>,
    pub on_step: Callback<GuideStep>,
}

/// Shows the steps of the request that is followed. A click on one plays it.
#[component]
pub fn RequestPanel(props: &RequestPanelProps) -> Html {
    let headline = props.store.guided_mut(GuidedPlayer::headline);
    props.store.guided(|run| {
        let follows = run.player.follows();
        let followed = run.player.followed();
        html! {
            <div class="overview request-panel" data-testid="request">
                if let Some(followed) = followed {
                    { steps(run, followed, &props.send) }
                    { explanation(followed, &headline) }
                } else if follows {
                    <p>{ "Press a button below Alice or Bob, and follow that request through the store." }</p>
                }
                { comparison(followed.map(|followed| followed.path)) }
                <button class="switch" role="switch" aria-checked={follows.to_string()} data-testid="follow"
                    onclick={props.on_step.reform(move |_: MouseEvent| GuideStep::FollowRequests(!follows))}>
                    <i aria-hidden="true"></i>{ "Follow each request step by step" }
                </button>
            </div>
        }
    })
}

fn steps(run: &GuidedPlayer, followed: Followed<'_>, send: &Callback<Command>) -> Html {
    let names = run.player.names();
    let words = Stage::new(&run.player, &run.stage_options(), ANY_SIZE, ANY_SIZE).words_of_steps();
    let before_reply = followed.path.steps_before_reply().count();
    let rows = followed.path.steps.iter().zip(words).enumerate().map(|(index, (step, words))| {
        let class = classes!(
            (index > followed.position).then_some("ahead"),
            step.loss.map(|_| "failed"),
            (step.urgency == Urgency::Background).then_some("background"),
        );
        let onclick = send.reform(move |_: MouseEvent| Command::ShowStep(index));
        let others = match step.other_receivers[..] {
            _ if step.other_receivers.is_empty() || step.urgency == Urgency::Background => String::new(),
            [other] => format!(" and {}", names.name(other)),
            ref others => format!(" and {} more", others.len()),
        };
        html! {
            <li {class}>
                if index == before_reply { <small>{ "After the reply" }</small> }
                <button aria-current={(index == followed.position).then_some("step")} {onclick}>
                    <i>{ index + 1 }</i>
                    <span>
                        { names.name(step.from) }{ " → " }{ names.name(step.to) }
                        { others }
                        { ": " }<b>{ words }</b>
                        if step.loss.is_some() { { ", lost" } }
                        if let Some(count) = step.answers { { format!(" ({} of {})", count.got, count.of) } }
                    </span>
                </button>
            </li>
        }
    });
    html! { <ol class="hops" data-testid="hops">{ for rows }</ol> }
}

/// Returns the purpose of the step that is shown, or at the end why the request has waited. That follows the
/// conclusion, unless the line above the stage has it.
fn explanation(followed: Followed<'_>, headline: &str) -> Html {
    let RequestPath { conclusion, reason, .. } = followed.path;
    html! {
        <p class="explanation" data-testid="explanation">
            if let Some(step) = followed.step() {
                { with_terms(&step.detail) }
            } else {
                if conclusion != headline { { with_terms(conclusion) }{ " " } }
                if !reason.is_empty() { <b>{ "Why? " }</b>{ with_terms(reason) } }
            }
        </p>
    }
}

/// Returns a row of squares for this request, and for the same kind of request in each well-known store.
fn comparison(path: Option<&RequestPath>) -> Html {
    let is_read = path.is_some_and(|path| !path.op.is_write());
    let (kind, title) =
        if is_read { (RequestKind::Get, "A read in each store") } else { (RequestKind::Put, "A put in each store") };
    let measure = || RequestCost::measure_well_known(kind, library().catalog());
    let costs = COSTS.with(|costs| costs[usize::from(is_read)].get_or_init(measure).clone());
    let own = path.filter(|path| path.latency().is_some()).map(RequestCost::from_path);
    html! { <>
        <h2>{ title }<small>{ "message hops before the reply" }</small></h2>
        <dl class="costs" data-testid="costs">
            if let Some(cost) = own { { cost_row("This request", cost, Some("own")) } }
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
