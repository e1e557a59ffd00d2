//! The ordering game, in which the reader checks a history of operations by hand.
//!
//! Each operation is drawn as a bar from its call to its reply, with a point where it takes effect. The reader drags
//! the points until every read returns the right value, or claims that no such order exists. The rules are in
//! [`OrderGame`]; this module renders the game and reports the reader's moves.

use kvs_draw::figure::order::{draw_with_sliders, fraction_at};
use kvs_lesson::playthrough::SceneAction;
use kvs_lesson::scene_words::{Mood, SceneWords};
use kvs_player::order::{ClientOrder, OrderGame, OrderMove, OrderStatus};
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use super::scene_frame::{Controls, SceneFrame, Words};
use crate::ui::canvas::DomCanvas;
use crate::ui::pointer::position_in;

/// Renders an ordering game. A scene can have several in a row, and "Next" leads from the last to the servers.
pub fn frame(game: &OrderGame, clients: &[String], on_action: &Callback<SceneAction>) -> Html {
    let is_over = game.is_over();
    let on_move = on_action.reform(SceneAction::Order);
    let claim_no_order = on_move.reform(|_| OrderMove::ClaimNoOrder);
    let picture = html! { <>
        <div class="scene-choice">{ for client_buttons(game, &on_move) }</div>
        <OrderBoard game={game.clone()} on_move={on_move.clone()} />
        <div class="state">
            <div role="status" data-testid="order-state">{ feedback(game) }</div>
            <button data-testid="order-deny" disabled={is_over} onclick={claim_no_order}>{ "No order exists" }</button>
        </div>
    </> };
    let frame = SceneFrame {
        class: classes!("scene-order"),
        words: Words {
            current: words(game),
            clients,
            ..Words::default()
        },
        picture,
        controls: Controls {
            next: is_over.then(|| on_action.reform(|_| SceneAction::Next)),
            leads_on: true,
            show_me: Some(on_move.reform(|_| OrderMove::ShowSolution)),
            ..Controls::default()
        },
    };
    frame.render()
}

/// Renders one button per client, which shows the operations in the order that this client sees. Returns no buttons if
/// the game's guarantee requires all clients to see the same order.
fn client_buttons(game: &OrderGame, on_move: &Callback<OrderMove>) -> Vec<Html> {
    let mut buttons = Vec::new();
    for (index, ClientOrder { name, is_valid }) in game.client_orders().into_iter().enumerate() {
        let icon = if is_valid { '✓' } else { '✕' };
        let is_selected = index == game.selected();
        let onclick = on_move.reform(move |_| OrderMove::SelectClient(index));
        buttons.push(html! {
            <button data-testid="reader" aria-pressed={is_selected.to_string()} {onclick}>
                { format!("{icon} {name}'s order") }
            </button>
        });
    }
    buttons
}

/// Says whether the reads are right in the order that is currently shown.
fn feedback(game: &OrderGame) -> Html {
    let (class, text) = match game.describe_wrong_read() {
        Some(description) => ("trouble", description),
        None if game.is_valid() => ("fine", "Every read is right.".into()),
        None => ("", "This order is right. Now try the next one.".into()),
    };
    html! { <p {class}>{ text }</p> }
}

/// Returns the task, or says how the reader has done.
fn words(game: &OrderGame) -> SceneWords {
    let task = game.task();
    let mut words = match game.status() {
        OrderStatus::Open => return SceneWords::of_task(&task.text),
        OrderStatus::Refuted => {
            let reason = "The checker found an order. Keep looking.";
            return SceneWords::of_task(&task.text).with_feedback(Mood::Missed, "Not yet.", reason);
        }
        OrderStatus::Solved => SceneWords::of_success(&task.text, &task.done, true),
        OrderStatus::SolutionShown => SceneWords::of_success(&task.text, &task.done, false),
    };
    if !game.has_order() {
        words.label += " No order exists.";
    }
    words
}

#[derive(PartialEq, Properties)]
struct OrderBoardProps {
    game: OrderGame,
    /// Called when the reader moves the point at which an operation takes effect.
    ///
    /// The parent creates a new callback in every render, so the properties never compare equal. As a result, the board
    /// is repainted whenever its parent renders, for example after the window is resized.
    on_move: Callback<OrderMove>,
}

/// Paints each operation as a bar, with a point where it takes effect. The reader can move these points with a pointer
/// or the arrow keys.
#[derive(Default)]
struct OrderBoard {
    canvas: DomCanvas,
    /// The index of the operation whose point the reader is dragging.
    dragged: Option<usize>,
}

enum PointDrag {
    /// The reader has grabbed the point of the operation with this index.
    Start(usize),
    /// The pointer is now this far from the left edge of the board.
    Move(f64),
    End,
}

impl Component for OrderBoard {
    type Message = PointDrag;
    type Properties = OrderBoardProps;

    fn create(_ctx: &Context<Self>) -> Self {
        Self::default()
    }

    fn update(&mut self, ctx: &Context<Self>, drag: PointDrag) -> bool {
        match drag {
            PointDrag::Start(bar) => self.dragged = Some(bar),
            PointDrag::Move(x) => {
                let Some(bar) = self.dragged else { return false };
                let Some((width, _)) = self.canvas.size() else {
                    return false;
                };
                let fraction = fraction_at(x, width);
                ctx.props().on_move.emit(OrderMove::Drag(bar, fraction));
            }
            PointDrag::End => self.dragged = None,
        }
        false
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let onpointerdown = ctx.link().batch_callback(|event: PointerEvent| {
            let (point, bar) = point_of(&event)?;
            // Capturing fails only if the pointer has already been released.
            point.set_pointer_capture(event.pointer_id()).ok()?;
            Some(PointDrag::Start(bar))
        });
        let board = self.canvas.node.clone();
        let onpointermove = ctx.link().batch_callback(move |event: PointerEvent| {
            let position = position_in(&board.cast()?, &event)?;
            Some(PointDrag::Move(position.x))
        });
        let on_end = ctx.link().callback(|_| PointDrag::End);
        let on_move = ctx.props().on_move.clone();
        let onkeydown = move |event: KeyboardEvent| {
            let Some((_, bar)) = point_of(&event) else { return };
            let action = match event.key().as_str() {
                "ArrowLeft" | "ArrowDown" => OrderMove::Earlier(bar),
                "ArrowRight" | "ArrowUp" => OrderMove::Later(bar),
                _ => return,
            };
            event.prevent_default();
            on_move.emit(action);
        };
        html! {
            <div class="board" data-testid="order" ref={self.canvas.node.clone()} {onkeydown}
                {onpointerdown} {onpointermove} onpointerup={on_end.clone()} onpointercancel={on_end}></div>
        }
    }

    fn rendered(&mut self, ctx: &Context<Self>, _first_render: bool) {
        let painted = self
            .canvas
            .paint(|width, _| draw_with_sliders(&ctx.props().game, width));
        debug_assert!(painted.is_ok(), "the board has only valid names");
    }
}

/// If the event's target is the draggable point on an operation's bar, returns that element and the index of the bar.
fn point_of(event: &Event) -> Option<(Element, usize)> {
    let point = event.target()?.dyn_into::<Element>().ok()?;
    let bar = point.get_attribute("data-point")?.parse().ok()?;
    Some((point, bar))
}
