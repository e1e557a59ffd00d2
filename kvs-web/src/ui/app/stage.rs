//! The stage: the interactive picture of the cluster, which all layouts share.
//!
//! This module renders the stage's element, paints the run into it, and reacts to [`Gesture`]s. A click either opens
//! the menu of a node or a message, or causes an input such as a crash. Dragging a server's clock changes its offset,
//! and any other drag draws a *stroke* that partitions the network.

use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_draw::player::statements::Highlight;
use kvs_draw::stage::{Interaction, Point, Segment, Stage, StagePart};
use kvs_process::process::NodeId;
use kvs_sim::Input;
use wasm_bindgen::JsValue;
use yew::prelude::*;

use super::anomaly_card::AnomalyCard;
use super::{App, Drawer, Msg};
use crate::model::guide::GuidedPlayer;
use crate::ui::canvas::DomCanvas;
use crate::ui::gesture::{Gesture, InputDevice, PRIMARY_BUTTON, key_on_stage, part_of, position_on};
use crate::ui::panels::in_flight::messages_in_flight;
use crate::ui::panels::popover::{Popover, PopoverAnchor};
use crate::ui::panels::time_controls::clock;

/// A pressed pointer that moves farther than this is dragging, not clicking.
const DRAG_THRESHOLD_PX: f64 = 9.0;
/// The gap between a node or a message and its menu.
const MENU_GAP_PX: i32 = 8;

/// The stage's element, and what the reader is doing there.
#[derive(Default)]
pub(super) struct StageState {
    pub(super) canvas: DomCanvas,
    /// The part that the embedding page wants highlighted. It overrides the scene's own highlight.
    pub(super) highlight: Highlight,
    /// Whether the menu of the selected part is open.
    pub(super) is_menu_open: bool,
    /// The node that the Tab key moves to, which is the last one that had the focus.
    node_stop: Option<NodeId>,
    /// The link that the Tab key moves to.
    link_stop: Option<(NodeId, NodeId)>,
    press: Option<Press>,
    is_pointing_at_message: bool,
}

/// A press of the pointer. It is kept after the release, until the browser sends the click.
struct Press {
    /// The part that was pressed. The click applies to this part, even if it is a message that has since moved away.
    part: StagePart,
    /// The line from where the pointer went down to where it is now.
    drag: Segment,
    is_down: bool,
    has_dragged: bool,
}

impl StageState {
    /// Whether the run should stand still, because the reader is using a menu, aiming at a message, or dragging.
    pub(super) fn freezes_time(&self) -> bool {
        self.is_menu_open || self.is_pointing_at_message || self.press.as_ref().is_some_and(|press| press.is_down)
    }

    /// Returns the line of the partition that the reader is drawing.
    fn stroke(&self) -> Option<Segment> {
        let press = self.press.as_ref()?;
        let turns_clock = matches!(press.part, StagePart::Clock(_));
        (press.is_down && press.has_dragged && !turns_clock).then_some(press.drag)
    }

    /// Lays out the stage at its current size, and passes it to `query`. Returns `None` while the stage is hidden.
    fn with_layout<T>(&self, run: &GuidedPlayer, query: impl FnOnce(&Stage<'_>) -> T) -> Option<T> {
        let (width, height) = self.canvas.size()?;
        Some(query(&Stage::new(&run.player, &run.stage_options(), width, height)))
    }

    fn paint(&mut self, run: &GuidedPlayer, selection: Selection, inspects: bool) -> Result<(), JsValue> {
        let scene_highlight = run
            .playthrough
            .as_ref()
            .and_then(|playthrough| playthrough.highlight(run.player.now()));
        let highlight = match scene_highlight {
            Some(highlight) if self.highlight == Highlight::Nothing => highlight,
            _ => &self.highlight,
        };
        let interaction = Interaction {
            selection,
            highlight: highlight.clone(),
            node_tab_stop: self.node_stop,
            link_tab_stop: self.link_stop,
            inspects,
            stroke: self.stroke(),
            anomaly: run
                .explanation
                .as_ref()
                .and_then(|explanation| explanation.highlight.clone()),
        };
        self.canvas
            .paint(|width, height| Stage::new(&run.player, &run.stage_options(), width, height).draw(&interaction))
    }
}

impl App {
    /// Renders the stage with its caption and its menu. [`paint_stage`](Self::paint_stage) fills in the picture.
    pub(super) fn stage(&self, ctx: &Context<Self>) -> Html {
        html! {
            <div class="stage" data-testid="stage">
                if self.player.guided(|run| run.is_zoo) { { self.caption(ctx) } }
                { self.stage_canvas(ctx) }
                // This hint is hidden from screen readers, because the picture already describes its keys.
                <p class="stage-keys" aria-hidden="true">{ "Press ↑ or ↓ to choose, and Enter to click." }</p>
                if let Some(time) = self.player.read(Player::destination) {
                    <p class="travelling" role="status">{ format!("Going to {}…", clock(time)) }</p>
                }
                { self.menu(ctx).unwrap_or_default() }
            </div>
        }
    }

    fn stage_canvas(&self, ctx: &Context<Self>) -> Html {
        let link = ctx.link();
        let onpointerdown = link.batch_callback({
            let canvas = self.stage.canvas.node.clone();
            move |event: PointerEvent| {
                let press = Gesture::Press(part_of(&event)?, position_on(&canvas, &event)?);
                (event.button() == PRIMARY_BUTTON).then_some(Msg::Gesture(press))
            }
        });
        let onpointermove = link.batch_callback({
            let canvas = self.stage.canvas.node.clone();
            move |event: PointerEvent| {
                let position = position_on(&canvas, &event)?;
                Some(Msg::Gesture(Gesture::Move(part_of(&event)?, position)))
            }
        });
        let on_release = link.callback(|_: PointerEvent| Msg::Gesture(Gesture::Release));
        let onpointercancel = link.callback(|_: PointerEvent| Msg::Gesture(Gesture::Cancel));
        let onclick = link.batch_callback(|event: MouseEvent| {
            Some(Msg::Gesture(Gesture::Click(
                part_of(&event)?,
                InputDevice::from_click(&event),
            )))
        });
        let onkeydown = link.batch_callback(|event: KeyboardEvent| key_on_stage(&event).map(Msg::Gesture));
        let onfocusin = link.batch_callback(|event: FocusEvent| Some(Msg::Gesture(Gesture::Focus(part_of(&event)?))));

        html! {
            <div class="canvas" ref={self.stage.canvas.node.clone()} {onclick} {onpointerdown} {onpointermove}
                onpointerup={on_release.clone()} onpointerleave={on_release} {onpointercancel} {onkeydown} {onfocusin}>
            </div>
        }
    }

    /// Handles a gesture. Returns whether the app must render again.
    pub(super) fn handle_gesture(&mut self, ctx: &Context<Self>, gesture: Gesture) -> bool {
        match gesture {
            Gesture::Press(part, at) => {
                let press = Press {
                    part,
                    drag: Segment { from: at, to: at },
                    is_down: true,
                    has_dragged: false,
                };
                self.stage.press = self.accepts_clicks().then_some(press);
                false
            }
            Gesture::Move(part, to) => self.handle_move(ctx, part, to),
            Gesture::Release => self.handle_release(ctx),
            Gesture::Cancel => {
                self.stage.press = None;
                self.paint_stage();
                false
            }
            Gesture::Click(part, device) => self.handle_click(ctx, part, device),
            Gesture::Focus(part) => {
                match part {
                    StagePart::Node(node) => self.stage.node_stop = Some(node),
                    StagePart::Link(a, b) => self.stage.link_stop = Some((a, b)),
                    _ => return false,
                }
                self.paint_stage();
                false
            }
        }
    }

    fn handle_move(&mut self, ctx: &Context<Self>, part: StagePart, to: Point) -> bool {
        self.stage.is_pointing_at_message = matches!(part, StagePart::Message(_));
        let Some(press) = self.stage.press.as_mut().filter(|press| press.is_down) else {
            return false;
        };
        press.drag.to = to;
        press.has_dragged |= press.drag.length() > DRAG_THRESHOLD_PX;

        if press.has_dragged
            && let StagePart::Clock(node) = press.part
        {
            return self.turn_clock(ctx, node, to);
        }
        self.paint_stage();
        false
    }

    /// Sets a server's clock offset from the position of the pointer. Returns whether the offset is new.
    fn turn_clock(&mut self, ctx: &Context<Self>, node: NodeId, pointer: Point) -> bool {
        let new_offset_us = self.player.guided(|run| {
            let offset_us = self
                .stage
                .with_layout(run, |stage| stage.clock_offset_us(node, pointer))??;
            (offset_us != run.player.world().clock_offset_us(node)).then_some(offset_us)
        });
        let Some(offset_us) = new_offset_us else { return false };
        self.apply_inputs(ctx, [Input::Clock { node, offset_us }]);
        true
    }

    fn handle_release(&mut self, ctx: &Context<Self>) -> bool {
        let stroke = self.stage.stroke();
        self.stage.is_pointing_at_message = false;
        if let Some(press) = &mut self.stage.press {
            press.is_down = false;
        }

        let Some(stroke) = stroke else { return false };
        let inputs = self
            .player
            .guided(|run| self.stage.with_layout(run, |stage| stage.partition_by(stroke)));
        self.apply_inputs(ctx, inputs.unwrap_or_default());
        true
    }

    fn handle_click(&mut self, ctx: &Context<Self>, mut part: StagePart, device: InputDevice) -> bool {
        let press = self.stage.press.take();
        if device == InputDevice::Pointer
            && let Some(press) = press
        {
            // The browser also sends a click at the end of a drag.
            if press.has_dragged {
                return false;
            }
            part = press.part;
        }

        if !self.accepts_clicks() {
            return false;
        }
        self.activate(ctx, part, device);
        true
    }

    /// Performs the action of a clicked part.
    fn activate(&mut self, ctx: &Context<Self>, part: StagePart, device: InputDevice) {
        let is_server = |node: NodeId| self.player.read(|player| player.config().is_server(node));
        match part {
            StagePart::Menu(node) => self.toggle_menu(Selection::Node(node), device),
            StagePart::Node(node) if !is_server(node) => self.toggle_menu(Selection::Node(node), device),
            StagePart::Node(server) if self.is_inspecting() => self.select(Selection::Node(server)),
            StagePart::Message(id) => self.toggle_menu(Selection::Message(id), device),
            StagePart::Button(_) => {
                if self.player.guided(|run| run.is_zoo) {
                    // On a phone, the caption that describes the request may have scrolled out of view.
                    self.bring_into_view(".stage");
                }
                self.apply_input_of(ctx, part);
            }
            _ => {
                if self.stage.is_menu_open {
                    // A click beside an open menu only closes the menu.
                    self.select(Selection::Nothing);
                } else {
                    self.apply_input_of(ctx, part);
                }
            }
        }
    }

    /// Whether a click on a server shows its state instead of crashing it.
    pub(super) fn is_inspecting(&self) -> bool {
        self.drawers.contains(&Drawer::Servers)
    }

    fn accepts_clicks(&self) -> bool {
        !self.player.guided(GuidedPlayer::stage_options).is_locked
    }

    /// Changes the selection, and closes the menu.
    pub(super) fn select(&mut self, selection: Selection) {
        self.selection = selection;
        self.stage.is_menu_open = false;
    }

    /// Selects a node or a message and opens its menu. If that menu is already open, closes it.
    fn toggle_menu(&mut self, selection: Selection, device: InputDevice) {
        self.next_focus = (device == InputDevice::Key).then_some(".popover :is(.actions button:enabled, input)");
        if self.stage.is_menu_open && self.selection == selection {
            self.select(Selection::Nothing);
        } else {
            self.selection = selection;
            self.stage.is_menu_open = true;
        }
    }

    fn apply_input_of(&mut self, ctx: &Context<Self>, part: StagePart) {
        let input = self.player.guided(|run| part.input(&run.player, &run.stage_options()));
        self.apply_inputs(ctx, input);
    }

    /// Clears the selection, and applies the inputs to the run.
    fn apply_inputs(&mut self, ctx: &Context<Self>, inputs: impl IntoIterator<Item = Input>) {
        self.select(Selection::Nothing);
        for input in inputs {
            self.apply_command(ctx, Command::Input(input));
        }
    }

    /// Renders the menu of the selected node or message, if it is open.
    fn menu(&self, ctx: &Context<Self>) -> Option<Html> {
        if !self.stage.is_menu_open {
            return None;
        }

        let selected = self.selection;
        let (width, height) = self.stage.canvas.size()?;
        let (center, radius) = self
            .player
            .guided(|run| self.stage.with_layout(run, |stage| stage.place_of(selected)))??;
        let anchor = PopoverAnchor::new(center, width, height);
        #[expect(clippy::cast_possible_truncation, reason = "a small number of pixels")]
        let offset_px = radius as i32 + MENU_GAP_PX;

        let link = ctx.link();
        let on_close = link.callback(|()| Msg::Select(Selection::Nothing));
        let send = link.batch_callback(|command| vec![Msg::Select(Selection::Nothing), Msg::Command(command)]);
        let can_inspect = ctx.props().embedding().is_none() && !self.has_scene() && !self.is_inspecting();
        let on_inspect = can_inspect
            .then(|| link.batch_callback(move |_| vec![Msg::ToggleDrawer(Drawer::Servers), Msg::Select(selected)]));
        Some(html! {
            <Popover player={self.player.clone()} {send} {selected} {on_close} {on_inspect} {anchor} {offset_px} />
        })
    }

    /// Renders the list of the messages in flight.
    pub(super) fn message_list(&self, ctx: &Context<Self>) -> Html {
        let on_pick = ctx
            .link()
            .callback(|(id, device)| Msg::Gesture(Gesture::Click(StagePart::Message(id), device)));
        messages_in_flight(&self.player, self.selection, &on_pick)
    }

    /// Renders the explanation of a broken guarantee.
    pub(super) fn anomaly_card(&self, ctx: &Context<Self>) -> Html {
        let send = ctx.link().callback(Msg::Command);
        let on_step = ctx.link().callback(Msg::Step);
        let on_point = ctx.link().callback(Msg::ShowEvidence);
        let is_embedded = ctx.props().embedding().is_some();
        html! { <AnomalyCard player={self.player.clone()} {send} {on_step} {on_point} {is_embedded} /> }
    }

    /// Paints the cluster at the current instant. During a seek, the previous picture stays.
    pub(super) fn paint_stage(&mut self) {
        if self.player.read(Player::is_seeking) {
            return;
        }
        let is_inspecting = self.is_inspecting();
        if let Err(error) = self
            .player
            .guided(|run| self.stage.paint(run, self.selection, is_inspecting))
        {
            self.show_paint_error(&error);
        }
    }

    pub(super) fn show_paint_error(&mut self, error: &JsValue) {
        self.notice = Some(format!("The picture cannot be drawn: {error:?}.").into());
    }
}
