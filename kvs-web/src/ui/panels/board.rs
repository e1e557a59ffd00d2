//! The picture of a puzzle or a failure: it turns clicks, keys and drags of “now” into turns.

use gloo_events::{EventListener, EventListenerOptions};
use kvs_draw::board::Board;
use kvs_draw::figure::Axis;
use kvs_lesson::puzzle::Turn;
use wasm_bindgen::JsCast;
use web_sys::{Element, SvgElement};
use yew::prelude::*;

use crate::ui::canvas::DomCanvas;

/// `on_turn` is new in every render, so the picture is painted again when the window changes its size.
#[derive(PartialEq, Properties)]
pub struct BoardProps {
    pub board: Board,
    pub on_turn: Callback<Turn>,
}

pub enum BoardEvent {
    Click(Element),
    Key(Element, String),
    /// A pointer is pressed on the handle of “now”.
    Grab {
        pointer: i32,
    },
    /// A pointer has moved to a point of the window.
    Drag {
        x: f64,
        y: f64,
    },
    Release,
}

pub struct BoardView {
    canvas: DomCanvas,
    /// The board of the properties, with the inbox that the reader has turned.
    board: Board,
    /// The axis of the picture. It stays the same during a drag.
    axis: Option<Axis>,
    is_dragging: bool,
    /// Whether a key has pressed a button, which may vanish with the focus.
    needs_focus: bool,
    on_touch: Option<EventListener>,
}

impl Component for BoardView {
    type Message = BoardEvent;
    type Properties = BoardProps;

    fn create(ctx: &Context<Self>) -> Self {
        let board = ctx.props().board.clone();
        Self { canvas: DomCanvas::default(), board, axis: None, is_dragging: false, needs_focus: false, on_touch: None }
    }

    fn changed(&mut self, ctx: &Context<Self>, old: &BoardProps) -> bool {
        if ctx.props().board != old.board {
            self.board = ctx.props().board.clone();
        }
        true
    }

    fn update(&mut self, ctx: &Context<Self>, event: BoardEvent) -> bool {
        let turn = match event {
            BoardEvent::Click(target) => self.press(&target),
            BoardEvent::Key(target, key) => self.key(&target, &key),
            BoardEvent::Grab { pointer } => {
                // This fails only if the pointer is up again.
                let board = self.canvas.node.cast::<Element>();
                self.is_dragging = board.is_some_and(|board| board.set_pointer_capture(pointer).is_ok());
                return false;
            }
            BoardEvent::Drag { x, y } => {
                if let Some(turn) = self.drag(x, y) {
                    ctx.props().on_turn.emit(turn);
                }
                return false;
            }
            BoardEvent::Release => return core::mem::take(&mut self.is_dragging),
        };
        turn.map(|turn| ctx.props().on_turn.emit(turn)).is_none()
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let link = ctx.link();
        let onclick = link.batch_callback(|event: MouseEvent| target(&event).map(BoardEvent::Click));
        let onkeydown = link.batch_callback(|event: KeyboardEvent| {
            let (target, key) = (target(&event)?, event.key());
            let is_own = matches!(key.as_str(), "Enter" | " " | "Home" | "End") || key.starts_with("Arrow");
            is_own.then(|| {
                event.prevent_default();
                event.stop_propagation();
                BoardEvent::Key(target, key)
            })
        });
        let onpointerdown = link.batch_callback(|event: PointerEvent| {
            is_on_handle(&event).then(|| BoardEvent::Grab { pointer: event.pointer_id() })
        });
        let onpointermove = link.callback(|event: PointerEvent| BoardEvent::Drag {
            x: event.client_x().into(),
            y: event.client_y().into(),
        });
        let release = link.callback(|_| BoardEvent::Release);
        html! {
            <div class="board" data-testid="board" ref={self.canvas.node.clone()} {onclick} {onkeydown}
                {onpointerdown} {onpointermove} onpointerup={release.clone()} onpointercancel={release}></div>
        }
    }

    fn rendered(&mut self, _ctx: &Context<Self>, _first_render: bool) {
        if self.on_touch.is_none() {
            self.on_touch = self.canvas.node.cast::<Element>().as_ref().map(keep_from_scrolling);
        }
        let painted = self.canvas.paint(|width, height| {
            // The height may have been rounded up.
            let drawing = self.board.draw(width, height - 1.0);
            if !self.is_dragging {
                self.axis = drawing.axis;
            }
            drawing.root
        });
        debug_assert!(painted.is_ok(), "the board has only valid names");
        if core::mem::take(&mut self.needs_focus) {
            keep_focus(&self.canvas);
        }
    }
}

impl BoardView {
    fn press(&mut self, target: &Element) -> Option<Turn> {
        let (attribute, index) = button_of(target)?;
        Turn::press(&mut self.board, attribute, index)
    }

    fn key(&mut self, target: &Element, key: &str) -> Option<Turn> {
        let (shown, all) = self.board.progress();
        match key {
            "Enter" | " " => {
                self.needs_focus = true;
                self.press(target)
            }
            "ArrowLeft" | "ArrowUp" => Some(Turn::Show(shown.saturating_sub(1))),
            "ArrowRight" | "ArrowDown" => Some(Turn::Show(shown + 1)),
            "Home" => Some(Turn::Show(0)),
            _ => Some(Turn::Show(all)),
        }
    }

    fn drag(&self, x: f64, y: f64) -> Option<Turn> {
        let axis = self.axis.as_ref().filter(|_| self.is_dragging)?;
        let bounds = self.canvas.node.cast::<Element>()?.first_element_child()?.get_bounding_client_rect();
        let position = if axis.runs_down { y - bounds.top() } else { x - bounds.left() };
        let steps = self.board.steps_by(axis.nearest(position));
        (steps != self.board.progress().0).then_some(Turn::Show(steps))
    }
}

/// Returns the attribute and the index of a button in the picture.
pub(super) fn button_of(target: &Element) -> Option<(&'static str, usize)> {
    Turn::BUTTONS.into_iter().find_map(|name| Some((name, target.get_attribute(name)?.parse().ok()?)))
}

/// Moves the focus to another control of the picture, if it has vanished with its button.
pub(super) fn keep_focus(canvas: &DomCanvas) {
    let find = |selector| canvas.node.cast::<Element>()?.query_selector(selector).ok()?;
    let next = [":focus", "[data-deliver]", "[data-now]"].into_iter().find_map(find);
    // Any element with a `tabindex` takes the focus.
    let _focused = next.and_then(|next| next.dyn_into::<SvgElement>().ok()).map(|next| next.focus());
}

/// Lets a finger on the handle drag it, and not the page. Browsers ignore `touch-action` on a shape of a picture.
fn keep_from_scrolling(board: &Element) -> EventListener {
    EventListener::new_with_options(board, "touchstart", EventListenerOptions::enable_prevent_default(), |event| {
        if is_on_handle(event) {
            event.prevent_default();
        }
    })
}

pub(super) fn is_on_handle(event: &Event) -> bool {
    target(event).is_some_and(|target| target.has_attribute("data-now"))
}

pub(super) fn target(event: &Event) -> Option<Element> {
    event.target()?.dyn_into().ok()
}
