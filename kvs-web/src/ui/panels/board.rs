//! The board: the interactive diagram of a puzzle, or of a failure that a search has found.
//!
//! The diagram is painted outside of Yew, so its container listens to all events, and recognizes the controls by their
//! `data-` attributes. The reader can press buttons in the diagram, and move through the run with the arrow keys.
//! Each such action is reported as a [`Turn`].

use kvs_draw::board::Board;
use kvs_lesson::puzzle::Turn;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement, SvgElement};
use yew::prelude::*;

use crate::ui::canvas::DomCanvas;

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
}

/// Paints a [`Board`], and reports the reader's clicks and keys to the parent as `Turn`s.
pub struct BoardView {
    canvas: DomCanvas,
    /// A local copy of the board. The reader can page through the messages that wait at a node, and this copy tracks
    /// the current pages.
    board: Board,
    /// Whether to restore the focus after the next paint. Set when a button is pressed with the keyboard, because the
    /// paint may remove that button.
    needs_focus: bool,
}

impl Component for BoardView {
    type Message = BoardEvent;
    type Properties = BoardProps;

    fn create(ctx: &Context<Self>) -> Self {
        let board = ctx.props().board.clone();
        Self {
            canvas: DomCanvas::default(),
            board,
            needs_focus: false,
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

        html! {
            <div class="board" data-testid="board" ref={self.canvas.node.clone()} role="group" aria-label="Diagram"
                tabindex="0" {onclick} {onkeydown}></div>
        }
    }

    fn rendered(&mut self, _ctx: &Context<Self>, _first_render: bool) {
        // Subtract one pixel, since the browser may have rounded the height up.
        let painted = self
            .canvas
            .paint(|width, height| self.board.draw(width, height - 1.0).root);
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
}

/// If `target` is a button in the diagram, returns the name of the attribute that says which kind of button it is, and
/// the index stored in that attribute.
pub(super) fn diagram_button(target: &Element) -> Option<(&'static str, usize)> {
    Turn::BUTTONS
        .into_iter()
        .find_map(|name| Some((name, target.get_attribute(name)?.parse().ok()?)))
}

/// If the focused button has been removed from the diagram, focuses another control, or else the diagram.
pub(super) fn keep_focus(canvas: &DomCanvas) {
    let Some(board) = canvas.node.cast::<HtmlElement>() else {
        return;
    };
    let find = |selector| board.query_selector(selector).ok()?;
    let next = [":focus", "[data-deliver]", "[data-offer]"].into_iter().find_map(find);
    // All of them have a `tabindex`, so they accept the focus.
    let _ = match next.and_then(|next| next.dyn_into::<SvgElement>().ok()) {
        Some(next) => next.focus(),
        None => board.focus(),
    };
}

pub(super) fn target(event: &Event) -> Option<Element> {
    event.target()?.dyn_into().ok()
}
