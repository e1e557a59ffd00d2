//! The board: the interactive diagram of a puzzle, or of a failure that a search has found.
//!
//! The diagram is painted outside of Yew, so its container listens to all events, and recognizes the controls by their
//! `data-` attributes. The reader can press buttons in the diagram, and move through the run with the arrow keys or by
//! dragging the handle of the “now” line. Each such action is reported as a [`Turn`].

use gloo_events::{EventListener, EventListenerOptions};
use kvs_draw::board::Board;
use kvs_draw::figure::Axis;
use kvs_draw::stage::Point;
use kvs_lesson::puzzle::Turn;
use wasm_bindgen::JsCast;
use web_sys::{Element, SvgElement};
use yew::prelude::*;

use crate::ui::canvas::DomCanvas;
use crate::ui::pointer::position_in;

#[derive(PartialEq, Properties)]
pub struct BoardProps {
    pub board: Board,
    /// Called with each action that the reader takes on the board.
    ///
    /// The parent creates a new callback in every render, so the properties never compare equal. As a result, the board
    /// is repainted whenever its parent renders, for example after the window is resized.
    pub on_turn: Callback<Turn>,
}

/// The reader's input on the board.
pub enum BoardEvent {
    Click(Element),
    Key(Element, String),
    /// A pointer was pressed on the handle of the “now” line.
    Grab {
        pointer: i32,
    },
    /// A pointer has moved to this position in the diagram.
    Drag(Point),
    Release,
}

/// Paints a [`Board`], and reports the reader's clicks, keys and drags to the parent as `Turn`s.
pub struct BoardView {
    canvas: DomCanvas,
    /// A local copy of the board. The reader can page through the messages that wait at a node, and this copy tracks
    /// the current pages.
    board: Board,
    /// The diagram's time axis. It is frozen during a drag, so that a position keeps meaning the same time.
    axis: Option<Axis>,
    is_dragging: bool,
    /// Whether to restore the focus after the next paint. Set when a button is pressed with the keyboard, because the
    /// paint may remove that button.
    needs_focus: bool,
    /// The listener from [`keep_from_scrolling`]. It is attached after the first render.
    on_touch: Option<EventListener>,
}

impl Component for BoardView {
    type Message = BoardEvent;
    type Properties = BoardProps;

    fn create(ctx: &Context<Self>) -> Self {
        let board = ctx.props().board.clone();
        Self {
            canvas: DomCanvas::default(),
            board,
            axis: None,
            is_dragging: false,
            needs_focus: false,
            on_touch: None,
        }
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
            BoardEvent::Key(target, key) => self.handle_key(&target, &key),
            BoardEvent::Grab { pointer } => {
                // Capturing fails only if the pointer has already been released.
                let board = self.canvas.node.cast::<Element>();
                self.is_dragging = board.is_some_and(|board| board.set_pointer_capture(pointer).is_ok());
                return false;
            }
            BoardEvent::Drag(pointer) => {
                if let Some(turn) = self.drag(pointer) {
                    ctx.props().on_turn.emit(turn);
                }
                return false;
            }
            // Repaint at the end of a drag, to update the axis that was frozen during it.
            BoardEvent::Release => return core::mem::take(&mut self.is_dragging),
        };

        // If the input produced a `Turn`, the parent handles it and renders the board again. Other input, such as
        // paging through a node's waiting messages, never reaches the parent, so we request the render ourselves.
        let Some(turn) = turn else { return true };
        ctx.props().on_turn.emit(turn);
        false
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let link = ctx.link();
        let onclick = link.batch_callback(|event: MouseEvent| target(&event).map(BoardEvent::Click));
        let onkeydown = link.batch_callback(|event: KeyboardEvent| {
            let target = target(&event)?;
            let key = event.key();
            let is_handled = matches!(key.as_str(), "Enter" | " " | "Home" | "End") || key.starts_with("Arrow");
            if !is_handled {
                return None;
            }
            event.prevent_default();
            event.stop_propagation();
            Some(BoardEvent::Key(target, key))
        });
        let onpointerdown = link.batch_callback(|event: PointerEvent| {
            is_on_handle(&event).then(|| BoardEvent::Grab {
                pointer: event.pointer_id(),
            })
        });
        let board = self.canvas.node.clone();
        let onpointermove = link.batch_callback(move |event: PointerEvent| {
            let diagram = board.cast::<Element>()?.first_element_child()?;
            position_in(&diagram, &event).map(BoardEvent::Drag)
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
            // Subtract one pixel, since the browser may have rounded the height up.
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
    /// Presses `target` if it is a button, and returns the action to report to the parent. Returns `None` for the
    /// button that pages through a node's waiting messages, because that only changes `self.board`.
    fn press(&mut self, target: &Element) -> Option<Turn> {
        let (attribute, index) = diagram_button(target)?;
        Turn::press(&mut self.board, attribute, index)
    }

    fn handle_key(&mut self, target: &Element, key: &str) -> Option<Turn> {
        let (_, total) = self.board.progress();
        match key {
            "Enter" | " " => {
                self.needs_focus = true;
                self.press(target)
            }
            "ArrowLeft" | "ArrowUp" => Some(Turn::Step(-1)),
            "ArrowRight" | "ArrowDown" => Some(Turn::Step(1)),
            "Home" => Some(Turn::Show(0)),
            // This must be End, the only other key that `view` forwards.
            _ => Some(Turn::Show(total)),
        }
    }

    /// Returns the action that moves the “now” line to the pointer. `None` if the line isn't being dragged, or is
    /// already there.
    fn drag(&self, pointer: Point) -> Option<Turn> {
        if !self.is_dragging {
            return None;
        }

        let axis = self.axis.as_ref()?;
        let position = if axis.runs_down { pointer.y } else { pointer.x };
        let steps = self.board.steps_ended_by(axis.nearest_time(position));
        let (shown, _) = self.board.progress();
        (steps != shown).then_some(Turn::Show(steps))
    }
}

/// If `target` is a button in the diagram, returns the name of the attribute that says which kind of button it is, and
/// the index stored in that attribute.
pub(super) fn diagram_button(target: &Element) -> Option<(&'static str, usize)> {
    Turn::BUTTONS
        .into_iter()
        .find_map(|name| Some((name, target.get_attribute(name)?.parse().ok()?)))
}

/// If the focused button has been removed from the diagram, focuses another control.
pub(super) fn keep_focus(canvas: &DomCanvas) {
    let find = |selector| canvas.node.cast::<Element>()?.query_selector(selector).ok()?;
    let next = [":focus", "[data-deliver]", "[data-now]"].into_iter().find_map(find);
    if let Some(next) = next.and_then(|next| next.dyn_into::<SvgElement>().ok()) {
        // The controls have a `tabindex`, so they accept the focus.
        let _ = next.focus();
    }
}

/// Keeps the page from scrolling while a finger drags the handle of the “now” line. CSS can't do this, because browsers
/// ignore `touch-action` on SVG shapes.
fn keep_from_scrolling(board: &Element) -> EventListener {
    EventListener::new_with_options(
        board,
        "touchstart",
        EventListenerOptions::enable_prevent_default(),
        |event| {
            if is_on_handle(event) {
                event.prevent_default();
            }
        },
    )
}

/// Whether the event happened on the handle of the “now” line.
pub(super) fn is_on_handle(event: &Event) -> bool {
    target(event).is_some_and(|target| target.has_attribute("data-now"))
}

pub(super) fn target(event: &Event) -> Option<Element> {
    event.target()?.dyn_into().ok()
}
