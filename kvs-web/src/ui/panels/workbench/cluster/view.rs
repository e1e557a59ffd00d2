//! The methods that render a [`LiveCluster`], and turn the reader's input into actions for its worker.
//!
//! Depending on the [`LiveMode`], the cluster appears as an animated stage with a text field for requests, or as a
//! diagram with buttons for each client. The worker draws both pictures, so this module only renders an empty container
//! for them, which handles the events that bubble up from the picture.

use kvs_draw::colors::hue;
use kvs_draw::stage::StagePart;
use kvs_lesson::workbench::live::{ClientControls, LiveAction, LiveMode};
use web_sys::{Element, HtmlInputElement};
use yew::prelude::*;

use super::{LiveCluster, LiveClusterProps, Msg};
use crate::ui::gesture::{Gesture, PRIMARY_BUTTON, key_on_stage, part_of};
use crate::ui::panels::board::{diagram_button, target};
use crate::ui::panels::workbench::banner::{Banner, BannerKind};
use crate::ui::panels::workbench::widgets::{button, caption};
use crate::ui::pointer::position_in_picture;

impl LiveCluster {
    pub(super) fn render(&self, ctx: &Context<Self>, mode: LiveMode) -> Html {
        let clients = &ctx.props().clients;
        let (picture, controls) = match mode {
            LiveMode::Stage => (
                self.stage(ctx),
                self.menu(ctx).unwrap_or_else(|| self.statement_form(ctx)),
            ),
            LiveMode::Puzzle => (self.diagram(ctx), self.client_controls(ctx)),
        };

        html! { <>
            { self.banner(mode, ctx.props()).view(clients) }
            { picture }
            { caption(&self.status.caption, clients) }
            { controls }
            { self.footer(ctx, mode) }
        </> }
    }

    fn banner(&self, mode: LiveMode, props: &LiveClusterProps) -> Banner {
        if let Some(error) = &self.worker_error {
            return Banner::new(BannerKind::Error, error, "");
        }
        if let Some(failure) = &self.status.failure {
            let remark = if props.is_current {
                ""
            } else {
                "This run was before your last change."
            };
            return Banner::new(BannerKind::Fails, failure, remark);
        }

        let task = match mode {
            LiveMode::Stage => "**The servers run your code.** Can you break it?",
            LiveMode::Puzzle => "**You are the network.** Send a request, and deliver messages in any order.",
        };
        let hint = match mode {
            LiveMode::Stage => "Draw a wall, or click a server, a link or a message.",
            LiveMode::Puzzle if props.code.scene.is_some() => "You can also fire timers, and reboot servers.",
            LiveMode::Puzzle => "You can also fire a timer early, though your store may not be designed for that.",
        };
        let remark = if props.is_current {
            hint
        } else {
            "The servers are still running your last version without errors."
        };
        Banner::new(BannerKind::Task, task, remark)
    }

    fn stage(&self, ctx: &Context<Self>) -> Html {
        let link = ctx.link();
        let onclick = link.batch_callback(|event: MouseEvent| stage_message(&event));
        let onkeydown = link.batch_callback(|event: KeyboardEvent| match key_on_stage(&event)? {
            Gesture::Activate(..) => stage_message(&event),
            _ => None,
        });

        let canvas = self.canvas.node.clone();
        let onpointerdown = link.batch_callback(move |event: PointerEvent| {
            let (x, y) = pixel_in(&canvas.cast()?, &event)?;
            let press = LiveAction::Press(part_of(&event)?, x, y);
            (event.button() == PRIMARY_BUTTON && event.is_primary()).then_some(Msg::Action(press))
        });
        let canvas = self.canvas.node.clone();
        let onpointermove = link.batch_callback(move |event: PointerEvent| {
            let (x, y) = pixel_in(&canvas.cast()?, &event)?;
            (event.buttons() != 0 && event.is_primary()).then_some(Msg::Action(LiveAction::Point(x, y)))
        });
        let release = link.callback(|_: PointerEvent| Msg::Action(LiveAction::Release));
        let onpointercancel = link.callback(|_: PointerEvent| Msg::Action(LiveAction::Cancel));

        html! {
            <div key="stage" class="canvas" data-testid="stage" ref={self.canvas.node.clone()} {onclick} {onkeydown}
                {onpointerdown} {onpointermove} onpointerup={&release} onpointerleave={release} {onpointercancel}></div>
        }
    }

    /// Renders the menu of the selected part of the stage, if there is one.
    fn menu(&self, ctx: &Context<Self>) -> Option<Html> {
        let (title, items) = self.status.menu.as_ref()?;
        let item = |(index, label): (usize, &String)| {
            button(label, "menu-item", Some(on_click(ctx, LiveAction::Choose(index))))
        };
        Some(html! {
            <div class="cluster-controls menu-row" role="group" aria-label={title.clone()}>
                <b>{ title }</b>
                { for items.iter().enumerate().map(item) }
                { button("Close", "close-menu", Some(on_click(ctx, LiveAction::Stage(StagePart::Ground)))) }
            </div>
        })
    }

    /// Renders the zoo's time controls, as far as they make sense without a slider.
    fn time_controls(&self, ctx: &Context<Self>) -> Html {
        let status = &self.status;
        let control = |label: &str, testid, action| {
            button(label, testid, status.failure.is_none().then(|| on_click(ctx, action)))
        };
        html! { <>
            { control(if status.is_playing { "Pause" } else { "Play" }, "toggle-play", LiveAction::TogglePlay) }
            { control("Back", "step-back", LiveAction::Step(-1)) }
            if status.is_by_hand {
                if let Some(label) = &status.next_move { { control(label, "step", LiveAction::Step(1)) } }
                { control("Let time pass", "wait", LiveAction::Wait) }
            } else {
                { control("Next", "step", LiveAction::Step(1)) }
                { control("Be the network", "by-hand", LiveAction::BeTheNetwork) }
            }
        </> }
    }

    /// Renders the field in which the reader types a request or a fault, in the language of schedules.
    fn statement_form(&self, ctx: &Context<Self>) -> Html {
        let field = self.statement_field.clone();
        let onsubmit = ctx.link().batch_callback(move |event: SubmitEvent| {
            event.prevent_default();
            let text = field.cast::<HtmlInputElement>()?.value();
            Some(Msg::Action(LiveAction::Statements(text)))
        });

        html! {
            <form class="cluster-controls" {onsubmit}>
                <input type="text" ref={self.statement_field.clone()} aria-label="A request or a fault"
                    data-testid="statements" placeholder="Bob: get y -> Tokyo" spellcheck="false" />
                <button disabled={self.status.failure.is_some()}>{ "Send" }</button>
            </form>
        }
    }

    fn diagram(&self, ctx: &Context<Self>) -> Html {
        let link = ctx.link();
        let onclick = link.batch_callback(|event: MouseEvent| button_action(&event).map(Msg::Action));
        let onkeydown = link.batch_callback(|event: KeyboardEvent| {
            let action = key_action(&event)?;
            event.prevent_default();
            Some(Msg::KeyboardAction(action))
        });

        html! {
            <div key="board" class="board" data-testid="board" ref={self.canvas.node.clone()} role="group"
                aria-label="Diagram" tabindex="0" {onclick} {onkeydown}></div>
        }
    }

    /// Renders each client with the outcome of its last request, and buttons for its next move.
    fn client_controls(&self, ctx: &Context<Self>) -> Html {
        let rows = (0..)
            .zip(&self.status.clients)
            .map(|(index, client)| client_row(ctx, index, client));
        html! { <div class="cluster-controls">{ for rows }</div> }
    }

    fn footer(&self, ctx: &Context<Self>, mode: LiveMode) -> Html {
        let has_failed = self.status.failure.is_some();
        let can_explain = has_failed && ctx.props().is_current;

        html! {
            <footer>
                if mode == LiveMode::Stage {
                    { self.time_controls(ctx) }
                } else {
                    { button("Back", "step-back", Some(on_click(ctx, LiveAction::Step(-1)))) }
                    { button("Next", "step", Some(on_click(ctx, LiveAction::Step(1)))) }
                }
                { button("Undo", "scene-undo", Some(on_click(ctx, LiveAction::Undo))) }
                { button("Restart", "scene-again", Some(on_click(ctx, LiveAction::Restart))) }
                if can_explain { { button("Step through it", "explain", Some(on_click(ctx, LiveAction::Explain))) } }
            </footer>
        }
    }
}

fn client_row(ctx: &Context<LiveCluster>, index: u64, client: &ClientControls) -> Html {
    let ClientControls { name, buttons, outcome } = client;
    let buttons = buttons.iter().map(|(label, input)| {
        let onclick = on_click(ctx, LiveAction::Move(input.clone()));
        button(label, "board-offer", Some(onclick))
    });
    html! {
        <span class="board-person" role="group" aria-label={name.clone()}>
            <b class={format!("f-{}", hue(index))}>{ name }</b>
            <span>{ outcome.clone() }</span>
            { for buttons }
        </span>
    }
}

/// Converts a click or key press on the stage into a `Msg`. A click on a client is handled by this component, and a
/// click on anything else becomes an action for the worker.
fn stage_message(event: &Event) -> Option<Msg> {
    match target(event)?.closest(".person").ok()? {
        Some(client) => client.get_attribute("data-node").map(Msg::SelectClient),
        None => Some(Msg::Action(LiveAction::Stage(part_of(event)?))),
    }
}

/// If `event` comes from a button in the diagram, returns the action that presses it.
fn button_action(event: &Event) -> Option<LiveAction> {
    let (attribute, index) = diagram_button(&target(event)?)?;
    Some(LiveAction::Board(attribute.into(), index))
}

/// Returns the action for a key that was pressed in the diagram. Home and End jump to the start and the end of the run.
fn key_action(event: &KeyboardEvent) -> Option<LiveAction> {
    match event.key().as_str() {
        "Enter" | " " => button_action(event),
        "ArrowLeft" | "ArrowUp" => Some(LiveAction::Step(-1)),
        "ArrowRight" | "ArrowDown" => Some(LiveAction::Step(1)),
        "Home" => Some(LiveAction::Step(isize::MIN)),
        "End" => Some(LiveAction::Step(isize::MAX)),
        _ => None,
    }
}

fn on_click(ctx: &Context<LiveCluster>, action: LiveAction) -> Callback<MouseEvent> {
    ctx.link().callback(move |_| Msg::Action(action.clone()))
}

#[expect(clippy::cast_possible_truncation, reason = "whole pixels are precise enough")]
fn pixel_in(picture: &Element, event: &PointerEvent) -> Option<(i32, i32)> {
    let position = position_in_picture(picture, event)?;
    Some((position.x as i32, position.y as i32))
}
