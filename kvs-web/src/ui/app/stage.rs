//! The stage's element, with its caption, its button for walls and its pop-up menu.
//!
//! It passes the browser's events on to [`Gestures`](kvs_draw::stage::Gestures), which knows what they mean.

use std::ops::{Index, IndexMut};

use kvs_draw::Selection;
use kvs_draw::stage::{Intent, Interaction, Places, Point, Scenery, Stage, StageOptions, StagePart};
use kvs_player::Player;
use kvs_player::statements::Highlight;
use kvs_process::process::NodeId;
use kvs_sim::Input;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Element, HtmlElement};
use yew::html::Scope;
use yew::prelude::*;

use super::{App, Drawer, Msg, Parts, seek_status};
use crate::model::compare::{Runs, Side};
use crate::model::guide::GuidedPlayer;
use crate::model::keymap::KeyAction;
use crate::ui::canvas::DomCanvas;
use crate::ui::focus::focus_on;
use crate::ui::frame::elapsed_ms;
use crate::ui::gesture::{Gesture, InputDevice, PRIMARY_BUTTON, key_on_stage, part_of};
use crate::ui::panels::popover::{Popover, PopoverAnchor};
use crate::ui::pointer::position_in_picture;

/// The length of a [`Period::Tick`].
const TICK_MS: f64 = 200.0;

/// The stage of each side. Without a comparison, only the first is shown.
#[derive(Default)]
pub(super) struct Stages([StageCanvas; 2]);

impl Index<Side> for Stages {
    type Output = StageCanvas;

    fn index(&self, side: Side) -> &StageCanvas {
        &self.0[side as usize]
    }
}

impl IndexMut<Side> for Stages {
    fn index_mut(&mut self, side: Side) -> &mut StageCanvas {
        &mut self.0[side as usize]
    }
}

impl Stages {
    /// Clears the selections, and abandons any gesture. Returns whether there was either.
    pub(super) fn reset(&mut self) -> bool {
        self.0.each_mut().map(StageCanvas::reset).contains(&true)
    }

    pub(super) fn freezes_time(&self) -> bool {
        self.0.iter().any(StageCanvas::freezes_time)
    }

    /// Paints the stages. A gesture on the `active` one also has its preview on the other.
    pub(super) fn paint(&mut self, runs: &Runs, active: Side) -> Result<(), JsValue> {
        self[active].interaction.mirrored = None;
        self[active].paint(runs.side(active))?;
        if !runs.is_comparison() {
            return Ok(());
        }

        let pending = self[active].pending_inputs(runs.side(active));
        let other = &mut self[active.other()];
        other.interaction.mirrored = pending.map(|inputs| runs.counterparts(active, &inputs));
        other.paint(runs.side(active.other()))
    }

    /// Paints the next frame of a run that plays, when nothing but time has changed.
    pub(super) fn animate(&mut self, runs: &Runs) -> Result<(), JsValue> {
        self[Side::First].animate(runs.side(Side::First))?;
        if runs.is_comparison() {
            self[Side::Second].animate(runs.side(Side::Second))?;
        }
        Ok(())
    }
}

/// The stage's element, and what the reader is doing there.
#[derive(Default)]
pub(super) struct StageCanvas {
    pub(super) canvas: DomCanvas,
    /// The node, link or messages that the embedding page wants highlighted.
    pub(super) highlight: Highlight,
    interaction: Interaction,
    /// Whether the menu of the selected part is open.
    is_menu_open: bool,
    pointer: Pointer,
    places: Places,
    /// The moment that the cards show.
    backdrop: Option<Backdrop>,
    /// The options and the scenery of that moment.
    options: StageOptions,
    scenery: Scenery,
}

/// The state that the cards were drawn for. While it stays the same, only messages move.
#[derive(Clone, Copy, PartialEq)]
struct Backdrop {
    steps: u64,
    period: Period,
}

/// A stretch of time in which the cards stay as they are, unless the run takes a step.
#[derive(Clone, Copy, PartialEq)]
enum Period {
    Round(usize),
    /// Outside of rounds, glows end and timers run down. That is slow, so the cards only follow at each tick.
    Tick(f64),
}

impl Backdrop {
    /// Returns `None` if more than messages move: a stopwatch, or the stacks of a run by hand.
    fn of(player: &Player) -> Option<Self> {
        let period = match player.retimed() {
            Some(followed) if followed.timeout().is_some() => return None,
            Some(followed) if followed.round().is_some() => Period::Round(followed.round_index),
            _ if player.sim().is_by_hand() => return None,
            _ => Period::Tick((elapsed_ms() / TICK_MS).floor()),
        };
        Some(Self {
            steps: player.progress(),
            period,
        })
    }
}

#[derive(Clone, Copy, Default, PartialEq)]
enum Pointer {
    #[default]
    Up,
    OverMessage,
    Down,
    /// The browser is about to send a click. It counts for the part that was pressed, even if that has moved away, and
    /// for no part after a drag.
    Released(Option<StagePart>),
}

impl StageCanvas {
    pub(super) fn selection(&self) -> Selection {
        self.interaction.selection
    }

    /// Changes the selection, and closes the menu.
    pub(super) fn select(&mut self, selection: Selection) {
        self.interaction.selection = selection;
        self.is_menu_open = false;
    }

    /// Opens the menu of a part, or closes it if it is open.
    pub(super) fn toggle_menu(&mut self, selection: Selection) {
        let is_closing = selection == Selection::Nothing || (self.is_menu_open && self.selection() == selection);
        self.interaction.selection = if is_closing { Selection::Nothing } else { selection };
        self.is_menu_open = !is_closing;
    }

    /// Returns whether the menu was open.
    pub(super) fn close_menu(&mut self) -> bool {
        let was_open = self.is_menu_open;
        if was_open {
            self.select(Selection::Nothing);
        }
        was_open
    }

    /// Clears the selection, and abandons any gesture. Returns whether there was either.
    pub(super) fn reset(&mut self) -> bool {
        let was_in_use = self.selection() != Selection::Nothing || self.interaction.gestures.is_active();
        self.select(Selection::Nothing);
        self.interaction.gestures.cancel();
        was_in_use
    }

    /// Whether the run should stand still, because the reader is using a menu, aiming at a message, or drawing.
    fn freezes_time(&self) -> bool {
        self.is_menu_open || self.pointer == Pointer::OverMessage || self.interaction.gestures.is_active()
    }

    /// Follows a pointer that isn't pressed. Returns whether that is all that the gesture does.
    pub(super) fn hover(&mut self, gesture: Gesture) -> bool {
        match gesture {
            _ if self.pointer == Pointer::Down => return false,
            Gesture::Move(StagePart::Message(_), _) => self.pointer = Pointer::OverMessage,
            Gesture::Move(..) | Gesture::Release if self.pointer == Pointer::OverMessage => self.pointer = Pointer::Up,
            Gesture::Move(..) | Gesture::Release => {}
            _ => return false,
        }
        true
    }

    /// Returns what the reader wants, if the gesture completes a wish.
    pub(super) fn handle(&mut self, run: &GuidedPlayer, gesture: Gesture) -> Option<Intent> {
        let options = run.stage_options();
        let stage = Stage::resume(&self.places, &run.player, &options)?;
        let gestures = &mut self.interaction.gestures;
        match gesture {
            Gesture::Focus(StagePart::Node(node)) => self.interaction.node_tab_stop = Some(node),
            Gesture::Focus(StagePart::Link(a, b)) => self.interaction.link_tab_stop = Some((a, b)),
            Gesture::Focus(_) => {}
            Gesture::Cancel => {
                self.pointer = Pointer::Up;
                gestures.cancel();
            }
            Gesture::Release => {
                self.pointer = Pointer::Released(gestures.pressed_part());
                return gestures.release(&stage);
            }
            _ if options.is_locked => {}
            Gesture::Press(part, at) => {
                self.pointer = Pointer::Down;
                gestures.press(&stage, part, at);
            }
            Gesture::Move(_, to) => return gestures.move_to(&stage, to),
            Gesture::Activate(part, device) => return self.click(&stage, &run.player, part, device),
            Gesture::TogglePicking if gestures.picked().is_some() => return gestures.finish_picking(&stage),
            Gesture::TogglePicking => {
                gestures.start_picking();
                self.select(Selection::Nothing);
            }
        }
        None
    }

    /// Whether a gesture that has just been [handled](Self::handle) leaves the picture as it is. A tap consists of
    /// several such gestures before its click, and drawing for each would delay its answer.
    pub(super) fn shows_nothing_of(&self, gesture: Gesture) -> bool {
        match gesture {
            Gesture::Press(..) => true,
            Gesture::Release => matches!(self.pointer, Pointer::Released(Some(_))),
            Gesture::Focus(part) => !matches!(part, StagePart::Node(_) | StagePart::Link(..)),
            _ => false,
        }
    }

    fn click(&mut self, stage: &Stage<'_>, player: &Player, target: StagePart, device: InputDevice) -> Option<Intent> {
        let part = match std::mem::take(&mut self.pointer) {
            Pointer::Released(pressed) if device == InputDevice::Pointer => pressed?,
            _ => target,
        };
        // A click beside an open menu only closes it, even if a link happens to run there.
        if part == StagePart::Ground || (self.is_menu_open && matches!(part, StagePart::Link(..))) {
            self.select(Selection::Nothing);
            return None;
        }
        let part = self.highlighted_link_below(part, player).unwrap_or(part);
        self.interaction.gestures.click(stage, part)
    }

    /// Returns the highlighted link if `part` is a message on it. On a phone, a message covers most of a short link.
    fn highlighted_link_below(&self, part: StagePart, player: &Player) -> Option<StagePart> {
        let StagePart::Message(id) = part else { return None };
        let (from, to, _) = player.message(id)?;
        let (one, other) = (from.min(to), from.max(to));
        (self.highlight == Highlight::Link(one, other)).then_some(StagePart::Link(one, other))
    }

    /// Selects a server by its number on the keyboard, or picks it for a wall.
    pub(super) fn choose_server(&mut self, run: &GuidedPlayer, server: NodeId) {
        if run.player.config().is_server(server) {
            let click = Gesture::Activate(StagePart::Node(server), InputDevice::Key);
            if let Some(Intent::OpenMenu(selection)) = self.handle(run, click) {
                self.select(selection);
            }
        }
    }

    fn pending_inputs(&self, run: &GuidedPlayer) -> Option<Vec<Input>> {
        let gestures = &self.interaction.gestures;
        if !gestures.is_active() {
            return None;
        }
        gestures.pending_inputs(&Stage::resume(&self.places, &run.player, &run.stage_options())?)
    }

    /// Paints the cluster at the current instant. During a seek, the previous picture stays.
    fn paint(&mut self, run: &GuidedPlayer) -> Result<(), JsValue> {
        if run.player.is_seeking() {
            return Ok(());
        }
        self.interaction.highlight = self.highlight.clone();
        self.interaction.anomaly = run.explanation().and_then(|explanation| explanation.highlight.clone());
        self.backdrop = None;
        self.scenery = Scenery::default();
        let Some((width, height)) = self.canvas.size() else {
            return Ok(());
        };
        self.options = run.stage_options();
        let stage = Stage::within(&self.places, &run.player, &self.options, width, height);
        self.backdrop = Backdrop::of(&run.player);
        let picture = stage.draw(&self.interaction);
        self.make_room(stage.least_height().ceil(), height)?;
        self.canvas.paint_picture(picture)
    }

    /// Tells the style sheet how much height the stage `needs`, and whether that takes all the room that it `has`.
    fn make_room(&self, needs: f64, has: f64) -> Result<(), JsValue> {
        let Some(canvas) = self.canvas.node.cast::<Element>() else {
            return Ok(());
        };
        canvas.toggle_attribute_with_force("data-tall", needs >= has)?;
        // A page's content security policy may forbid the attribute `style`, but not this way to set it.
        let frame = canvas.closest(".scene")?.unwrap_or(canvas);
        let style = frame.unchecked_ref::<HtmlElement>().style();
        // Setting it makes the browser compute the styles of the whole frame again.
        let needs = format!("{needs}px");
        if style.get_property_value("--stage")? != needs {
            style.set_property("--stage", &needs)?;
        }
        Ok(())
    }

    /// Like [`paint`](Self::paint), but keeps the cards if only messages have moved, which is several times faster.
    fn animate(&mut self, run: &GuidedPlayer) -> Result<(), JsValue> {
        if self.backdrop.is_none() || self.backdrop != Backdrop::of(&run.player) {
            return self.paint(run);
        }
        match Stage::resume(&self.places, &run.player, &self.options) {
            Some(stage) => self
                .canvas
                .paint_layers(stage.draw_messages(&self.interaction, &self.scenery)),
            None => self.paint(run),
        }
    }

    /// Renders everything but the picture, which [`paint`](Self::paint) fills in.
    pub(super) fn view(&self, parts: &Parts<'_>) -> Html {
        let is_zoo = parts.player.guided(GuidedPlayer::is_zoo);
        let is_picking = self.interaction.gestures.picked().is_some();
        html! {
            <div class={classes!("stage", is_picking.then_some("picking"))} data-testid="stage">
                if is_zoo { { parts.caption() } }
                { self.canvas_element(parts.ctx.link(), parts.player.side) }
                // This hint is hidden from screen readers, because the picture's own description already explains the
                // keyboard controls.
                <p class="stage-keys" aria-hidden="true">{ "Press ↑ or ↓ to choose, and Enter to click." }</p>
                if is_picking && !is_zoo && !parts.is_comparison() {
                    <div class="stage-tools">{ self.wall_button(parts) }<p>{ self.picking_hint() }</p></div>
                }
                // A scene shows this above whichever of its pictures is in front.
                if !parts.player.has_scene() { { seek_status::view(parts) } }
                if self.is_menu_open { { self.menu(parts) } }
            </div>
        }
    }

    fn canvas_element(&self, link: &Scope<App>, side: Side) -> Html {
        let send = link.batch_callback(move |gesture: Option<Gesture>| Some(Msg::Gesture(side, gesture?)));
        let canvas = self.canvas.node.clone();
        let onpointerdown = send.reform(move |event: PointerEvent| {
            if event.button() != PRIMARY_BUTTON || !event.is_primary() {
                return None;
            }
            // A wall may leave the stage. Capturing only fails if the pointer is already up, and then there is no drag.
            let _ = canvas.cast::<Element>()?.set_pointer_capture(event.pointer_id());
            Some(Gesture::Press(
                part_of(&event)?,
                position_in_picture(&canvas.cast()?, &event)?,
            ))
        });
        let canvas = self.canvas.node.clone();
        let onpointermove = send.reform(move |event: PointerEvent| {
            let gesture = Gesture::Move(part_of(&event)?, position_in_picture(&canvas.cast()?, &event)?);
            event.is_primary().then_some(gesture)
        });
        let onpointerup = send.reform(|_: PointerEvent| Some(Gesture::Release));
        // A stroke that starts in the margin around the picture "leaves" as soon as the pointer is captured.
        let onpointerleave = send.reform(|event: PointerEvent| (event.buttons() == 0).then_some(Gesture::Release));
        let onpointercancel = send.reform(|_: PointerEvent| Some(Gesture::Cancel));
        let canvas = self.canvas.node.clone();
        let onclick = send.reform(move |event: MouseEvent| {
            let device = InputDevice::from_click(&event);
            if device == InputDevice::Pointer {
                // If the clicked part kept the focus, Space would press it again instead of pausing.
                focus_on(&canvas.cast()?);
            }
            Some(Gesture::Activate(part_of(&event)?, device))
        });
        let onkeydown = send.reform(|event: KeyboardEvent| key_on_stage(&event));
        let onfocusin = send.reform(|event: FocusEvent| part_of(&event).map(Gesture::Focus));
        html! {
            <div class="canvas" tabindex="-1" ref={self.canvas.node.clone()} {onclick} {onpointerdown} {onpointermove}
                {onpointerup} {onpointerleave} {onpointercancel} {onkeydown} {onfocusin} translate="no">
            </div>
        }
    }

    /// Renders the button that begins a wall, and then ends it.
    pub(super) fn wall_button(&self, parts: &Parts<'_>) -> Html {
        let label = match self.interaction.gestures.picked() {
            Some([]) => "Cancel",
            Some(_) => "Cut them off",
            None => "Draw a wall",
        };
        let onclick = parts.ctx.link().callback(|_| Msg::Key(KeyAction::Wall));
        html! { <button class="wall-button" data-testid="wall" {onclick}>{ label }</button> }
    }

    /// Says how to go on with a wall that the reader has begun with the button.
    pub(super) fn picking_hint(&self) -> Option<&'static str> {
        Some(match self.interaction.gestures.picked()? {
            [] => "Draw a line or a loop, or pick each node to cut off.",
            _ => "Pick more nodes, or cut these off.",
        })
    }

    fn menu(&self, parts: &Parts<'_>) -> Option<Html> {
        let selected = self.selection();
        let (width, height) = self.canvas.size()?;
        let (center, half_width_px) = parts
            .player
            .guided(|run| Stage::resume(&self.places, &run.player, &run.stage_options())?.place_of(selected))?;
        let percent = Point {
            x: 100.0 * center.x / width,
            y: (100.0 * center.y / height).min(100.0),
        };
        let anchor = PopoverAnchor { percent, half_width_px };

        let link = parts.ctx.link();
        let show_in = |drawer, testid: &'static str, label: &'static str| {
            let onclick = link.callback(move |_| Msg::Inspect(selected, drawer));
            html! { <button class="quiet" data-testid={testid} {onclick}>{ label }</button> }
        };
        Some(html! {
            <Popover player={parts.player.clone()} {selected} {anchor} send={link.callback(Msg::Command)}
                on_select={link.callback(Msg::OpenMenu)}>
                if parts.is_full_playground() && !matches!(selected, Selection::Link(..)) {
                    { show_in(Drawer::Servers, "look-inside", "Look inside") }
                    if let Selection::Message(_) = selected { { show_in(Drawer::Code, "show-code", "Show the code") } }
                }
            </Popover>
        })
    }
}
