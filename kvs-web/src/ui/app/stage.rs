//! The stage of a run, shared by all layouts: its elements, and what pointers and keys do on it.

use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_draw::player::statements::Highlight;
use kvs_draw::stage::{Interaction, Point, Segment, Stage, StagePart};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_sim::Input;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Element, Event};
use yew::prelude::*;

use super::{App, Drawer, Msg};
use crate::model::guide::GuidedPlayer;
use crate::ui::canvas::Canvas;
use crate::ui::focus::{InputDevice, focus_on};
use crate::ui::panels::anomaly::AnomalyCard;
use crate::ui::panels::popover;
use crate::ui::panels::strip::strip;
use crate::ui::panels::time_controls::clock;

/// How many pixels a pointer may move during a click. If it moves further, it drags.
const SLIP: f64 = 9.0;

/// What a pointer or the keyboard does on the stage. Positions are relative to the stage.
#[derive(Clone, Copy, Debug)]
pub enum Gesture {
    /// A pointer is pressed on a part.
    Press(StagePart, Point),
    /// A pointer has moved to a part.
    Move(StagePart, Point),
    /// The pointer is released, or has left the stage.
    Release,
    /// The browser has taken the pointer over, to scroll.
    Cancel,
    /// A part is clicked, or Enter is pressed on it.
    Click(StagePart, InputDevice),
    /// A part has got the keyboard focus.
    Focus(StagePart),
}

/// The stage's element, and what the reader is doing there.
#[derive(Default)]
pub(super) struct StageState {
    pub(super) canvas: Canvas,
    /// The part that the text refers to.
    pub(super) lit: Highlight,
    /// Whether the menu of the selected part is open.
    pub(super) has_menu: bool,
    /// The node and the link that Tab moves to.
    node_stop: Option<NodeId>,
    link_stop: Option<(NodeId, NodeId)>,
    press: Option<Press>,
    is_pointing_at_message: bool,
}

/// The last press of a pointer, until its click.
struct Press {
    /// A message may move on before the click, so this part counts.
    part: StagePart,
    /// From the press to the pointer.
    way: Segment,
    is_down: bool,
    has_dragged: bool,
}

impl StageState {
    /// Whether time waits for the reader, who chooses from a menu, points at a message, or draws.
    pub(super) fn holds_time(&self) -> bool {
        self.has_menu || self.is_pointing_at_message || self.press.as_ref().is_some_and(|press| press.is_down)
    }

    fn stroke(&self) -> Option<Segment> {
        let press = self.press.as_ref().filter(|press| press.is_down && press.has_dragged)?;
        (!matches!(press.part, StagePart::Clock(_))).then_some(press.way)
    }

    /// Looks at the stage in its present size. None while it isn't shown.
    fn look<T>(&self, run: &GuidedPlayer, look: impl FnOnce(&Stage<'_>) -> T) -> Option<T> {
        let (width, height) = self.canvas.size()?;
        Some(look(&Stage::new(&run.player, &run.stage_options(), width, height)))
    }

    fn paint(&mut self, run: &GuidedPlayer, selection: Selection, inspects: bool) -> Result<(), JsValue> {
        let of_author = run.playthrough.as_ref().and_then(|reading| reading.highlight(run.player.now()));
        let interaction = Interaction {
            selection,
            lit: of_author.filter(|_| self.lit == Highlight::Nothing).unwrap_or(&self.lit).clone(),
            node_stop: self.node_stop,
            link_stop: self.link_stop,
            inspects,
            stroke: self.stroke(),
            spotlight: run.explanation.as_ref().and_then(|explained| explained.highlight.clone()),
        };
        self.canvas
            .paint(|width, height| Stage::new(&run.player, &run.stage_options(), width, height).draw(&interaction))
    }
}

impl App {
    /// Returns the stage with its menu.
    pub(super) fn stage(&self, ctx: &Context<Self>) -> Html {
        let canvas = self.stage.canvas.node.clone();
        let position = move |event: &PointerEvent| {
            let corner = canvas.cast::<Element>()?.get_bounding_client_rect();
            Some(Point {
                x: f64::from(event.client_x()) - corner.left(),
                y: f64::from(event.client_y()) - corner.top(),
            })
        };
        let (link, moved_to) = (ctx.link(), position.clone());
        let onpointerdown = link.batch_callback(move |event: PointerEvent| {
            (event.button() == 0).then_some(Msg::Gesture(Gesture::Press(part_of(&event)?, position(&event)?)))
        });
        let onpointermove = link.batch_callback(move |event: PointerEvent| {
            Some(Msg::Gesture(Gesture::Move(part_of(&event)?, moved_to(&event)?)))
        });
        let release = link.callback(|_: PointerEvent| Msg::Gesture(Gesture::Release));
        let onpointercancel = link.callback(|_: PointerEvent| Msg::Gesture(Gesture::Cancel));
        let onclick = link.batch_callback(|event: MouseEvent| {
            Some(Msg::Gesture(Gesture::Click(part_of(&event)?, InputDevice::of(&event))))
        });
        let onkeydown = link.batch_callback(|event: KeyboardEvent| key_on_stage(&event).map(Msg::Gesture));
        let onfocusin = link.batch_callback(|event: FocusEvent| Some(Msg::Gesture(Gesture::Focus(part_of(&event)?))));
        html! {
            <div class="stage" data-testid="stage">
                if self.store.guided(|run| run.is_zoo) { { self.caption(ctx) } }
                <div class="canvas" ref={self.stage.canvas.node.clone()} {onclick} {onpointerdown} {onpointermove}
                    onpointerup={release.clone()} onpointerleave={release} {onpointercancel} {onkeydown} {onfocusin}>
                </div>
                // Screen readers get these keys from the picture.
                <p class="stage-keys" aria-hidden="true">{ "Press ↑ or ↓ to choose, and Enter to click." }</p>
                if let Some(time) = self.store.read(Player::destination) {
                    <p class="travelling" role="status">{ format!("Going to {}…", clock(time)) }</p>
                }
                { self.menu(ctx).unwrap_or_default() }
            </div>
        }
    }

    /// Handles a gesture. Returns whether the page must render again.
    pub(super) fn gesture(&mut self, ctx: &Context<Self>, gesture: Gesture) -> bool {
        match gesture {
            Gesture::Press(part, at) => {
                let press = Press { part, way: Segment { from: at, to: at }, is_down: true, has_dragged: false };
                self.stage.press = self.takes_clicks().then_some(press);
                false
            }
            Gesture::Move(part, to) => self.pointer_moved(ctx, part, to),
            Gesture::Release => {
                let stroke = self.stage.stroke();
                self.stage.is_pointing_at_message = false;
                self.stage.press.iter_mut().for_each(|press| press.is_down = false);
                let Some(stroke) = stroke else { return false };
                let inputs = self.store.guided(|run| self.stage.look(run, |stage| stage.partition_by(stroke)));
                self.act(ctx, inputs.unwrap_or_default())
            }
            Gesture::Cancel => {
                self.stage.press = None;
                self.paint();
                false
            }
            Gesture::Click(part, by) => match self.stage.press.take().filter(|_| by == InputDevice::Pointer) {
                Some(press) if press.has_dragged => false,
                press => self.takes_clicks() && self.click(ctx, press.map_or(part, |press| press.part), by),
            },
            Gesture::Focus(part) => {
                match part {
                    StagePart::Node(node) => self.stage.node_stop = Some(node),
                    StagePart::Link(a, b) => self.stage.link_stop = Some((a, b)),
                    _ => return false,
                }
                self.paint();
                false
            }
        }
    }

    /// Whether a click on a server shows its state, and doesn't crash it.
    pub(super) fn inspects(&self) -> bool {
        self.drawers.contains(&Drawer::Servers)
    }

    fn takes_clicks(&self) -> bool {
        !self.store.guided(GuidedPlayer::stage_options).is_locked
    }

    fn pointer_moved(&mut self, ctx: &Context<Self>, part: StagePart, to: Point) -> bool {
        self.stage.is_pointing_at_message = matches!(part, StagePart::Message(_));
        let Some(press) = self.stage.press.as_mut().filter(|press| press.is_down) else { return false };
        press.way.to = to;
        press.has_dragged |= press.way.length() > SLIP;
        if let (StagePart::Clock(node), true) = (press.part, press.has_dragged) {
            let offset_us = self.store.guided(|run| {
                let offset_us = self.stage.look(run, |stage| stage.clock_offset_us(node, to))??;
                (offset_us != run.player.world().clock_offset_us(node)).then_some(offset_us)
            });
            return offset_us.is_some_and(|offset_us| self.act(ctx, [Input::Clock { node, offset_us }]));
        }
        self.paint();
        false
    }

    /// Does what a click on a part does. While a menu is open, a click beside it only closes it.
    pub(super) fn click(&mut self, ctx: &Context<Self>, part: StagePart, by: InputDevice) -> bool {
        let is_server = |node: NodeId| self.store.read(|player| player.config().is_server(node));
        let selection = match part {
            StagePart::Menu(node) => Selection::Node(node),
            StagePart::Node(node) if !is_server(node) => Selection::Node(node),
            StagePart::Node(server) if self.inspects() => return self.select(Selection::Node(server), false),
            StagePart::Message(id) => Selection::Message(id),
            StagePart::Button(_) => Selection::Nothing,
            _ if self.stage.has_menu => return self.select(Selection::Nothing, false),
            _ => Selection::Nothing,
        };
        if matches!(part, StagePart::Button(_)) && self.store.guided(|run| run.is_zoo) {
            // On a phone, the sentence of each step may be above the window.
            self.bring_into_view(".stage");
        }
        if selection == Selection::Nothing {
            let input = self.store.guided(|run| part.input(&run.player, &run.stage_options()));
            return self.act(ctx, input);
        }
        self.next_focus = (by == InputDevice::Key).then_some(".popover :is(.actions button:enabled, input)");
        let is_open = self.stage.has_menu && self.selection == selection;
        self.select(if is_open { Selection::Nothing } else { selection }, !is_open)
    }

    /// Selects a part, with or without its menu.
    pub(super) fn select(&mut self, selection: Selection, has_menu: bool) -> bool {
        (self.selection, self.stage.has_menu) = (selection, has_menu && selection != Selection::Nothing);
        true
    }

    /// Closes the menu, and applies inputs.
    fn act(&mut self, ctx: &Context<Self>, inputs: impl IntoIterator<Item = Input>) -> bool {
        self.select(Selection::Nothing, false);
        for input in inputs {
            self.command(ctx, Command::Input(input));
        }
        true
    }

    /// Returns the menu of the selected node or message.
    fn menu(&self, ctx: &Context<Self>) -> Option<Html> {
        let (width, height) = self.stage.canvas.size().filter(|_| self.stage.has_menu)?;
        let (at, reach) = self.store.guided(|run| self.stage.look(run, |stage| stage.place_of(self.selection)))??;
        #[expect(clippy::cast_possible_truncation, reason = "some pixels")]
        let (at, reach) = (popover::percentages(at, width, height), reach as i32 + 8);
        let on_close = ctx.link().callback(|()| Msg::Select(Selection::Nothing));
        let send = ctx.link().batch_callback(|command| vec![Msg::Select(Selection::Nothing), Msg::Command(command)]);
        let can_inspect = ctx.props().embedded().is_none() && !self.has_scene() && !self.inspects();
        let selected = self.selection;
        let inspect = move |_| vec![Msg::Toggle(Drawer::Servers), Msg::Select(selected)];
        let on_inspect = can_inspect.then(|| ctx.link().batch_callback(inspect));
        Some(html! {
            <popover::Popover store={self.store.clone()} {send} {selected} {on_close} {on_inspect} {at} {reach} />
        })
    }

    /// Returns the list of the messages in flight.
    pub(super) fn strip(&self, ctx: &Context<Self>) -> Html {
        let on_pick = ctx.link().callback(|(id, by)| Msg::Gesture(Gesture::Click(StagePart::Message(id), by)));
        strip(&self.store, self.selection, &on_pick)
    }

    /// Returns the explanation of a broken guarantee.
    pub(super) fn anomaly_card(&self, ctx: &Context<Self>) -> Html {
        let (send, on_step) = (ctx.link().callback(Msg::Command), ctx.link().callback(Msg::Step));
        let (on_point, is_embedded) = (ctx.link().callback(Msg::Mark), ctx.props().embedded().is_some());
        html! {
            <AnomalyCard store={self.store.clone()} {send} {on_step} {on_point} {is_embedded} />
        }
    }

    pub(super) fn paint(&mut self) {
        if !self.store.read(Player::is_seeking) {
            let inspects = self.inspects();
            let painted = self.store.guided(|run| self.stage.paint(run, self.selection, inspects));
            self.report(painted);
        }
    }

    /// Draws the figure, without showing it yet.
    pub(super) fn prepare_figure(&mut self) {
        if !self.store.read(Player::is_seeking) {
            self.store.guided(|run| self.figure.prepare(run, &self.pointed));
        }
    }

    /// Shows the figure, if it is prepared.
    pub(super) fn show_figure(&mut self) {
        let shown = self.figure.canvas.show();
        self.report(shown);
    }

    fn report(&mut self, painted: Result<(), JsValue>) {
        if let Err(error) = painted {
            self.notice = Some(AttrValue::from(format!("The picture cannot be drawn: {error:?}.")));
        }
    }
}

/// Returns the part of the stage that an event belongs to.
pub(crate) fn part_of(event: &Event) -> Option<StagePart> {
    let target = event.target()?.dyn_into::<Element>().ok()?;
    let Some(found) = target.closest("svg [role=button]").ok()? else { return Some(StagePart::Ground) };
    let number = |name: &str| found.get_attribute(name)?.parse::<u64>().ok();
    let node = |name: &str| Some(NodeId(number(name)?.try_into().ok()?));
    Some(if let Some(id) = number("data-message") {
        StagePart::Message(Sequence(id))
    } else if let Some(index) = number("data-button") {
        StagePart::Button(index.try_into().ok()?)
    } else if let Some(node) = node("data-id") {
        StagePart::Node(node)
    } else if let Some(server) = node("data-menu") {
        StagePart::Menu(server)
    } else if let Some(server) = node("data-clock") {
        StagePart::Clock(server)
    } else if found.has_attribute("data-wall") {
        StagePart::Wall
    } else {
        StagePart::Link(node("data-a")?, node("data-b")?)
    })
}

/// Handles a key on the stage: Enter and Space click the focused part, and arrows move the focus among its siblings.
pub(crate) fn key_on_stage(event: &KeyboardEvent) -> Option<Gesture> {
    let target = event.target()?.dyn_into::<Element>().ok()?.closest("[role=button]").ok()??;
    let layer = target.parent_element()?;
    let gesture = match event.key().as_str() {
        "Enter" | " " => {
            Some(Gesture::Click(part_of(event).filter(|part| *part != StagePart::Ground)?, InputDevice::Key))
        }
        // Outside of scenes, these two step through time. With Alt or Command, they go through the browser's history.
        "ArrowLeft" | "ArrowRight"
            if event.alt_key() || event.meta_key() || target.closest(".scene").ok()?.is_none() =>
        {
            return None;
        }
        "ArrowDown" | "ArrowRight" => {
            focus_on(&target.next_element_sibling().or_else(|| layer.first_element_child())?);
            None
        }
        "ArrowUp" | "ArrowLeft" => {
            focus_on(&target.previous_element_sibling().or_else(|| layer.last_element_child())?);
            None
        }
        _ => return None,
    };
    event.prevent_default();
    event.stop_propagation();
    gesture
}
