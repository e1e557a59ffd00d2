//! The stage: the interactive picture of the cluster, which all layouts share.
//!
//! This module has the methods with which the [`App`] renders the stage's element and its pop-up menu, and paints the
//! run into it. The element turns DOM events into [`Gesture`]s, which [`gestures`] handles.

mod gestures;

use kvs_draw::Selection;
use kvs_draw::player::Player;
use kvs_draw::player::statements::Highlight;
use kvs_draw::stage::{Interaction, Segment, Stage, StagePart};
use kvs_process::process::NodeId;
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

/// The gap between a node or a message and its menu.
const MENU_GAP_PX: i32 = 8;

/// The stage's element, and what the reader is doing there.
#[derive(Default)]
pub(super) struct StageState {
    pub(super) canvas: DomCanvas,
    /// The node, link or messages that the embedding page wants highlighted. This overrides the scene's own highlight.
    pub(super) highlight: Highlight,
    /// Whether the pop-up menu of the selected node or message is open.
    pub(super) is_menu_open: bool,
    /// The node that the Tab key moves to, which is the last one that had the focus.
    node_tab_stop: Option<NodeId>,
    /// The network link that the Tab key moves to, which is the last one that had the focus.
    link_tab_stop: Option<(NodeId, NodeId)>,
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
    fn partition_line(&self) -> Option<Segment> {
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
            node_tab_stop: self.node_tab_stop,
            link_tab_stop: self.link_tab_stop,
            inspects,
            stroke: self.partition_line(),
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
                // This hint is hidden from screen readers, because the picture's own description already explains the
                // keyboard controls.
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
            Some(Msg::Gesture(Gesture::Activate(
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

    /// Whether a click on a server shows its state instead of crashing it.
    pub(super) fn is_inspecting(&self) -> bool {
        self.drawers.contains(&Drawer::Servers)
    }

    /// Changes the selection, and closes the menu.
    pub(super) fn select(&mut self, selection: Selection) {
        self.selection = selection;
        self.stage.is_menu_open = false;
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
            .callback(|(id, device)| Msg::Gesture(Gesture::Activate(StagePart::Message(id), device)));
        messages_in_flight(&self.player, self.selection, &on_pick)
    }

    /// Renders the explanation of a broken guarantee.
    pub(super) fn anomaly_card(&self, ctx: &Context<Self>) -> Html {
        let send = ctx.link().callback(Msg::Command);
        let on_event = ctx.link().callback(Msg::Guide);
        let on_point = ctx.link().callback(Msg::ShowEvidence);
        let is_embedded = ctx.props().embedding().is_some();
        html! { <AnomalyCard player={self.player.clone()} {send} {on_event} {on_point} {is_embedded} /> }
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
