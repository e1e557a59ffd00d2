//! The game of orders in the frame of a scene: its task, its board, and what the checker says.

use kvs_draw::figure::order::{draw_with_sliders, fraction_at};
use kvs_draw::order::{OrderGame, OrderMove, OrderStatus};
use kvs_lesson::playthrough::SceneStep;
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use super::emphasis::with_people;
use crate::ui::canvas::DomCanvas;

/// Renders the frame. After the last game of a scene comes its stage.
pub fn frame(game: &OrderGame, is_last: bool, clients: &[String], on_step: &Callback<SceneStep>) -> Html {
    let button = |step: SceneStep, testid: &'static str, label: String, is_pressed: Option<bool>, disabled: bool| {
        html! {
            <button class={(step == SceneStep::Next && !disabled).then_some("primary")} data-testid={testid} {disabled}
                aria-pressed={is_pressed.map(|is_pressed| is_pressed.to_string())}
                onclick={on_step.reform(move |_: MouseEvent| step.clone())}>{ label }</button>
        }
    };
    let mut readers = Vec::new();
    for (index, (name, is_right)) in game.readers().into_iter().enumerate() {
        let label = format!("{} {name}'s order", if is_right { '✓' } else { '✕' });
        readers.push(button(
            SceneStep::Order(OrderMove::Turn(index)),
            "reader",
            label,
            Some(index == game.shown()),
            false,
        ));
    }
    let (class, state) = match game.complaint() {
        Some(complaint) => ("trouble", complaint),
        None if game.is_legal() => ("fine", "Every read is right.".into()),
        None => ("", "This order is right. Now try the next one.".into()),
    };
    let verdict = match (game.outcome(), game.has_order()) {
        (OrderStatus::Open, _) => "",
        (OrderStatus::Refuted, _) => "✕ The checker found an order. Keep looking.",
        (OrderStatus::Solved, true) => "✓ You did it. ",
        (OrderStatus::Solved, false) => "✓ The checker agrees: no order exists. ",
        (OrderStatus::Shown, true) => "✓ ",
        (OrderStatus::Shown, false) => "✓ No order exists. ",
    };
    let (next, is_over) = (if is_last { "Look inside" } else { "Next" }, game.is_over());
    html! {
        <div class="scene-box scene-order">
            <header>
                <div class="scene-texts"><p aria-live="polite">{ with_people(&game.task().text, clients) }</p></div>
                <div class="scene-verbs">
                    { button(SceneStep::Order(OrderMove::Deny), "order-deny", "No order exists".into(), None, is_over) }
                    { button(SceneStep::Order(OrderMove::Show), "scene-show", "Show me".into(), None, false) }
                    { button(SceneStep::Next, "scene-next", next.into(), None, !is_over) }
                </div>
            </header>
            <div class="scene-choice">{ for readers }</div>
            <Board game={game.clone()} on_move={on_step.reform(SceneStep::Order)} />
            <div class="state" role="status" data-testid="order-state"><p {class}>{ state }</p></div>
            <div role="status" data-testid="order-verdict">
                <p class={if is_over { "scene-done" } else { "trouble" }}>
                    <b>{ verdict }</b>{ with_people(if is_over { &game.task().done } else { "" }, clients) }
                </p>
            </div>
        </div>
    }
}

/// `on_move` is new in every render, so the board is painted again when the window changes its size.
#[derive(PartialEq, Properties)]
struct BoardProps {
    game: OrderGame,
    on_move: Callback<OrderMove>,
}

#[derive(Default)]
struct Board {
    canvas: DomCanvas,
    /// The bar whose point is being dragged.
    dragged: Option<usize>,
}

impl Component for Board {
    type Message = PointerEvent;
    type Properties = BoardProps;

    fn create(_ctx: &Context<Self>) -> Self {
        Self::default()
    }

    fn update(&mut self, ctx: &Context<Self>, event: PointerEvent) -> bool {
        match (event.type_().as_str(), self.dragged, self.canvas.node.cast::<Element>()) {
            ("pointermove", Some(bar), Some(board)) => {
                let bounds = board.get_bounding_client_rect();
                let fraction = fraction_at(f64::from(event.client_x()) - bounds.left(), bounds.width());
                ctx.props().on_move.emit(OrderMove::Drag(bar, fraction));
            }
            ("pointermove", ..) => {}
            ("pointerdown", ..) if let Some((point, bar)) = point_of(&event) => {
                // This fails only if the pointer is up again.
                self.dragged = point.set_pointer_capture(event.pointer_id()).is_ok().then_some(bar);
            }
            _ => self.dragged = None,
        }
        false
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let (pointer, on_move) = (ctx.link().callback(|event: PointerEvent| event), ctx.props().on_move.clone());
        let onkeydown = move |event: KeyboardEvent| {
            let action = match (event.key().as_str(), point_of(&event)) {
                ("ArrowLeft" | "ArrowDown", Some((_, bar))) => OrderMove::Earlier(bar),
                ("ArrowRight" | "ArrowUp", Some((_, bar))) => OrderMove::Later(bar),
                _ => return,
            };
            event.prevent_default();
            on_move.emit(action);
        };
        html! {
            <div class="board" data-testid="order" ref={self.canvas.node.clone()} {onkeydown}
                onpointerdown={pointer.clone()} onpointermove={pointer.clone()} onpointerup={pointer.clone()}
                onpointercancel={pointer}></div>
        }
    }

    fn rendered(&mut self, ctx: &Context<Self>, _first_render: bool) {
        let painted = self.canvas.paint(|width, _| draw_with_sliders(&ctx.props().game, width));
        debug_assert!(painted.is_ok(), "the board has only valid names");
    }
}

/// Returns the point that an event comes from, and the index of its bar.
fn point_of(event: &Event) -> Option<(Element, usize)> {
    let point = event.target()?.dyn_into::<Element>().ok()?;
    let bar = point.get_attribute("data-point")?.parse().ok()?;
    Some((point, bar))
}
