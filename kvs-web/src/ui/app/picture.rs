//! The picture of a run, shared by all layouts: its elements, the view to draw, and which part of it was clicked.

use std::cell::Cell;
use std::rc::Rc;

use kvs_core::process::NodeId;
use kvs_sim::world::Sequence;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Element, Event};
use yew::prelude::*;

use super::turns::PanelGroup;
use super::{App, Drawer, Msg, Place, Touched, what_if};
use crate::model::guide::GuidedPlayer;
use crate::ui::canvas::Canvas;
use crate::ui::focus::{InputDevice, focus_on};
use crate::ui::panels::anomaly::AnomalyCard;
use crate::ui::panels::popover;
use crate::ui::panels::strip::strip;
use crate::ui::panels::transport::clock;
use kvs_draw::Selection;
use kvs_draw::figure::Figure;
use kvs_draw::picture::layout::Layout;
use kvs_draw::picture::scene::{SceneState, message_position, messages_max, scene};
use kvs_draw::player::Player;
use kvs_draw::player::script::Lit;

/// The picture's element, how it is drawn, and where the keyboard is in it.
pub(super) struct Picture {
    pub(super) canvas: Canvas,
    layout: Layout,
    /// The part that the text refers to.
    pub(super) lit: Lit,
    /// The node and the link that Tab moves to.
    node_stop: Option<NodeId>,
    link_stop: Option<(NodeId, NodeId)>,
    /// The part where the pointer was pressed last.
    pressed: Rc<Cell<Option<Touched>>>,
}

impl Picture {
    pub(super) fn new(player: &Player) -> Self {
        Self {
            canvas: Canvas::default(),
            layout: Layout::new(player.architecture(), 800.0, 500.0),
            lit: Lit::Nothing,
            node_stop: None,
            link_stop: None,
            pressed: Rc::default(),
        }
    }

    /// Remembers which node or link has the focus, so that Tab returns to it.
    pub(super) fn focused(&mut self, touched: Touched) {
        match touched {
            Touched::Node(node) => self.node_stop = Some(node),
            Touched::Link(a, b) => self.link_stop = Some((a, b)),
            Touched::Message(_) | Touched::Ground => {}
        }
    }

    fn view(&self, run: &GuidedPlayer, selection: Selection) -> SceneState {
        SceneState {
            selection,
            lit: self.lit.clone(),
            still: run.is_still,
            node_stop: self.node_stop,
            link_stop: self.link_stop,
            hidden: run.hidden().to_vec(),
            spotlight: run.explained.as_ref().and_then(|explained| explained.spotlight.clone()),
        }
    }

    fn paint(&mut self, run: &GuidedPlayer, selection: Selection) -> Result<(), JsValue> {
        let (view, architecture) = (self.view(run, selection), run.player.architecture());
        self.canvas.paint(|width, height| {
            if !self.layout.suits(architecture, width, height) {
                self.layout = Layout::new(architecture, width, height);
            }
            scene(&run.player, &self.layout, view)
        })
    }

    /// Returns the position of the selected part's popover, and how far that part extends above and below its center,
    /// in pixels.
    fn popover_position(&self, run: &GuidedPlayer, selection: Selection) -> Option<((i32, i32), i32)> {
        let (position, reach) = match selection {
            Selection::Node(node) => (self.layout.position_of(node), self.layout.area_of(node).half.1 + 8.0),
            Selection::Message(id) => {
                (message_position(&run.player, &self.layout, self.view(run, selection), id)?, 18.0)
            }
            Selection::Link(..) | Selection::Nothing => return None,
        };
        #[expect(clippy::cast_possible_truncation, reason = "some pixels")]
        let reach = reach as i32;
        Some((popover::percentages(position, self.layout.width, self.layout.height), reach))
    }
}

impl App {
    /// Returns the picture with its popover.
    pub(super) fn stage(&self, ctx: &Context<Self>) -> Html {
        let (is_dare, is_reading) = (ctx.props().place == Place::Front, self.is_reading());
        // A message may move on between the press and the release, so the press counts.
        let pressed = self.picture.pressed.clone();
        let onclick = ctx.link().batch_callback(move |event: MouseEvent| {
            let message = pressed.take().filter(|touched| matches!(touched, Touched::Message(_)));
            Some(Msg::Touched(message.or_else(|| touched(&event))?, InputDevice::Pointer))
        });
        let pressed = self.picture.pressed.clone();
        let onpointerdown = ctx.link().batch_callback(move |event: PointerEvent| {
            pressed.set(touched(&event));
            match pressed.get()? {
                // A finger may only want to scroll. Then there will be no click.
                message @ Touched::Message(_) if !is_dare && event.pointer_type() == "mouse" => {
                    Some(Msg::Touched(message, InputDevice::Pointer))
                }
                _ => None,
            }
        });
        let onkeydown = ctx.link().batch_callback(|event: KeyboardEvent| key_in_picture(&event));
        let onfocusin = ctx.link().batch_callback(|event: FocusEvent| touched(&event).map(Msg::Focused));
        let is_on_page = matches!(ctx.props().place, Place::Page(_));
        let note = match self.store.read(Player::is_idle) {
            true => "No message in flight: time runs faster.",
            false => "Click a client to send, a line to cut, a server to crash.",
        };
        let class = classes!("stage", self.store.guided(GuidedPlayer::is_asking).then_some("asking"));
        html! {
            <div {class} data-testid="stage">
                <div class="canvas" ref={self.picture.canvas.node.clone()} {onclick} {onpointerdown} {onkeydown}
                    {onfocusin}></div>
                if is_on_page && !is_reading { <p class="note">{ note }</p> }
                if let Some(time) = self.store.read(Player::destination) {
                    <p class="travelling" role="status">{ format!("Going to {}…", clock(time)) }</p>
                }
                { self.popover(ctx).unwrap_or_default() }
            </div>
        }
    }

    /// Returns the actions for the selected node or message. While the drawer for requests is open, that is the form of
    /// the selected client.
    fn popover(&self, ctx: &Context<Self>) -> Option<Html> {
        let (at, reach) = self.store.guided(|run| self.picture.popover_position(run, self.selection))?;
        let has_form = ctx.props().place == Place::Front || self.drawers.contains(&Drawer::Requests);
        let on_request = (!has_form).then(|| ctx.link().callback(Msg::Request));
        let on_what_if = matches!(ctx.props().place, Place::Page(_)).then(|| what_if(ctx));
        let on_close = ctx.link().callback(|()| Msg::Select(Selection::Nothing));
        Some(html! {
            <popover::Popover store={self.store.clone()} send={ctx.link().callback(Msg::Command)}
                selected={self.selection} {on_close} {at} {reach} {on_request} {on_what_if} />
        })
    }

    /// Returns the list of the messages in flight.
    pub(super) fn strip(&self, ctx: &Context<Self>) -> Html {
        let on_pick = ctx.link().callback(|(id, by)| Msg::Touched(Touched::Message(id), by));
        let drawn_max = messages_max(&self.picture.layout);
        strip(&self.store, self.selection, drawn_max, &on_pick)
    }

    /// Returns the explanation of a broken guarantee.
    pub(super) fn anomaly_card(&self, ctx: &Context<Self>) -> Html {
        let (send, on_step) = (ctx.link().callback(Msg::Command), ctx.link().callback(Msg::Step));
        let (on_point, is_embedded) = (ctx.link().callback(Msg::Mark), ctx.props().embedded().is_some());
        html! {
            <AnomalyCard store={self.store.clone()} {send} {on_step} {on_point} {is_embedded} />
        }
    }

    /// On the front page, returns the link under a clicked message: the user cuts only links there, and on a small
    /// screen, messages cover them.
    pub(super) fn link_under(&self, ctx: &Context<Self>, touched: Touched) -> Option<Touched> {
        let Touched::Message(id) = touched else { return None };
        if ctx.props().place != Place::Front {
            return None;
        }
        self.store.read(|player| {
            let envelopes = player.world().in_flight();
            let (_, _, envelope) = envelopes.iter().find(|(other, ..)| *other == id)?;
            Some(Touched::Link(envelope.from.min(envelope.to), envelope.from.max(envelope.to)))
        })
    }

    pub(super) fn paint(&mut self) {
        if !self.store.read(Player::is_seeking) {
            let painted = self.store.guided(|run| self.picture.paint(run, self.selection));
            self.report(painted);
        }
    }

    /// Draws the figures of some groups, without showing them yet.
    pub(super) fn prepare_figures(&mut self, groups: &dyn Fn(PanelGroup) -> bool) {
        self.store.guided(|run| {
            let own = (PanelGroup::Figure, &mut self.figure, run.shown_figure());
            for (group, canvas, figure) in [own, (PanelGroup::Diagram, &mut self.time, Figure::Time)] {
                if groups(group) && !run.player.is_seeking() {
                    canvas.prepare(figure, run, &self.pointed);
                }
            }
        });
    }

    /// Shows the figures of some groups, if they are prepared.
    pub(super) fn show_figures(&mut self, groups: &dyn Fn(PanelGroup) -> bool) {
        let both = [(PanelGroup::Figure, &mut self.figure), (PanelGroup::Diagram, &mut self.time)].into_iter();
        let shown = both.filter(|(group, _)| groups(*group)).try_for_each(|(_, figure)| figure.canvas.show());
        self.report(shown);
    }

    fn report(&mut self, painted: Result<(), JsValue>) {
        if let Err(error) = painted {
            self.notice = Some(AttrValue::from(format!("The picture cannot be drawn: {error:?}.")));
        }
    }
}

/// Returns the part of the picture that an event belongs to.
fn touched(event: &Event) -> Option<Touched> {
    let target = event.target()?.dyn_into::<Element>().ok()?;
    let found = target.closest("[data-message], [data-node], [data-link]").ok().flatten();
    let Some(found) = found else { return Some(Touched::Ground) };
    let number = |name: &str| found.get_attribute(name)?.parse::<u32>().ok().map(NodeId);
    if let Some(id) = found.get_attribute("data-message") {
        return id.parse().ok().map(|id| Touched::Message(Sequence(id)));
    }
    if let Some(node) = number("data-id") {
        return Some(Touched::Node(node));
    }
    Some(Touched::Link(number("data-a")?, number("data-b")?))
}

/// Handles a key in the picture: Enter and Space activate the focused element, Up and Down move the focus among its
/// siblings.
fn key_in_picture(event: &KeyboardEvent) -> Option<Msg> {
    let msg = match event.key().as_str() {
        "Enter" | " " => match touched(event)? {
            Touched::Ground => return None,
            touched => Some(Msg::Touched(touched, InputDevice::Key)),
        },
        key @ ("ArrowDown" | "ArrowUp") => {
            let target = event.target()?.dyn_into::<Element>().ok()?.closest("[role=button]").ok()??;
            let siblings = target.parent_element()?.children();
            let next =
                if key == "ArrowDown" { target.next_element_sibling() } else { target.previous_element_sibling() };
            let around = if key == "ArrowDown" { siblings.item(0) } else { siblings.item(siblings.length() - 1) };
            focus_on(&next.or(around)?);
            None
        }
        _ => return None,
    };
    event.prevent_default();
    event.stop_propagation();
    msg
}
