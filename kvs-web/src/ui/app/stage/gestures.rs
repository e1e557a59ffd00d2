//! The methods with which the [`App`] reacts to [`Gesture`]s on the stage.
//!
//! Activating a part of the picture, with a click or a key, either opens the menu of a node or a message, or causes an
//! input such as a crash. Dragging a server's clock changes its offset. Any other drag draws a line, which partitions
//! the network when the pointer is released.
//!
//! Each `handle_` method returns whether the app must render again. If only the picture changes, the method paints it
//! directly, and returns false.

use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_draw::stage::{Point, Segment, StagePart};
use kvs_process::process::NodeId;
use kvs_sim::Input;
use yew::Context;

use super::Press;
use crate::model::guide::GuidedPlayer;
use crate::ui::app::App;
use crate::ui::gesture::{Gesture, InputDevice};

/// A pressed pointer that moves farther than this is dragging, not clicking.
const DRAG_THRESHOLD_PX: f64 = 9.0;

impl App {
    /// Handles a gesture. Returns whether the app must render again.
    pub(in crate::ui::app) fn handle_gesture(&mut self, ctx: &Context<Self>, gesture: Gesture) -> bool {
        match gesture {
            Gesture::Press(part, at) => {
                let press = Press {
                    part,
                    drag: Segment { from: at, to: at },
                    is_down: true,
                    has_dragged: false,
                };
                self.stage.press = self.is_stage_interactive().then_some(press);
                false
            }
            Gesture::Move(part, to) => self.handle_move(ctx, part, to),
            Gesture::Release => self.handle_release(ctx),
            Gesture::Cancel => {
                self.stage.press = None;
                self.paint_stage();
                false
            }
            Gesture::Activate(part, device) => self.handle_activation(ctx, part, device),
            Gesture::Focus(part) => {
                match part {
                    StagePart::Node(node) => self.stage.node_tab_stop = Some(node),
                    StagePart::Link(a, b) => self.stage.link_tab_stop = Some((a, b)),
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
        let partition_line = self.stage.partition_line();
        self.stage.is_pointing_at_message = false;
        if let Some(press) = &mut self.stage.press {
            press.is_down = false;
        }

        let Some(partition_line) = partition_line else {
            return false;
        };
        let inputs = self
            .player
            .guided(|run| self.stage.with_layout(run, |stage| stage.partition_by(partition_line)));
        self.apply_inputs(ctx, inputs.unwrap_or_default());
        true
    }

    fn handle_activation(&mut self, ctx: &Context<Self>, mut part: StagePart, device: InputDevice) -> bool {
        let press = self.stage.press.take();
        if device == InputDevice::Pointer
            && let Some(press) = press
        {
            // Ignore the click that the browser sends at the end of a drag.
            if press.has_dragged {
                return false;
            }
            // Use the part of the stage on which the pointer went down. If that was a message, it may have moved away
            // by the time of the click.
            part = press.part;
        }

        if !self.is_stage_interactive() {
            return false;
        }
        self.activate(ctx, part, device);
        true
    }

    /// Reacts to a click or key press on a part of the stage, such as a node, a message or a button.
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

    fn is_stage_interactive(&self) -> bool {
        !self.player.guided(GuidedPlayer::stage_options).is_locked
    }

    /// Selects a node or a message and opens its menu. If that menu is already open, closes it.
    fn toggle_menu(&mut self, selection: Selection, device: InputDevice) {
        // For a keyboard user, move the focus to the menu's first control.
        self.next_focus = (device == InputDevice::Key).then_some(".popover :is(.actions button:enabled, input)");
        if self.stage.is_menu_open && self.selection == selection {
            self.select(Selection::Nothing);
        } else {
            self.selection = selection;
            self.stage.is_menu_open = true;
        }
    }

    /// Applies the input that a click on `part` triggers, such as crashing a server or cutting a link.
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
}
