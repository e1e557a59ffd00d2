//! The [`App`]'s figure: a second picture of the run, such as a timeline or the hash ring.
//!
//! Figures are interactive. Clicking or dragging along a time axis seeks, and clicking an arrow selects its message. A
//! *spare* server, which holds no keys yet, can be dragged onto the ring to add its shard. [`FigurePointer`] turns
//! these pointer events into [`Msg`]s for the app.

use std::cell::RefCell;
use std::rc::Rc;

use kvs_draw::figure::{Axis, FigureOptions, draw, draw_enlarged};
use kvs_draw::stage::Point;
use kvs_draw::{Selection, markup};
use kvs_lesson::playthrough::Playthrough;
use kvs_player::Command;
use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::Time;
use web_sys::Element;
use yew::prelude::*;

use super::panel_cache::PanelGroup;
use super::{App, AppLocation, Msg, Parts};
use crate::model::anomaly::Evidence;
use crate::model::guide::GuidedPlayer;
use crate::ui::canvas::DomCanvas;
use crate::ui::gesture::PRIMARY_BUTTON;
use crate::ui::panels::shards::shards;
use crate::ui::panels::{field_value, open_list};
use crate::ui::pointer::position_in;

/// A pressed pointer that moves farther than this is dragging, not clicking.
const DRAG_THRESHOLD_PX: f64 = 4.0;

/// The SVG attribute with the time of a message, an operation or a fault, in microseconds.
const TIME_ATTRIBUTE: &str = "data-go";
/// The SVG attribute with the ID of a message.
const MESSAGE_ATTRIBUTE: &str = "data-id";
/// The SVG attribute with an operation's index in the history.
const OPERATION_ATTRIBUTE: &str = "data-operation";

/// Renders the section that contains the figure. In the zoo, where the user can choose the store, the section also
/// has a menu for choosing the figure.
pub(super) fn frame(parts: &Parts<'_>) -> Html {
    let shown = parts.player.guided(GuidedPlayer::shown_figure);
    let has_menu = parts.player.guided(GuidedPlayer::is_zoo);
    html! {
        <section class="frame own" data-testid="figure">
            if has_menu { { header(parts, shown) } }
            { parts.figure.view(parts.ctx, shown) }
        </section>
    }
}

fn header(parts: &Parts<'_>, shown: Figure) -> Html {
    let offered = parts.player.read(|player| Figure::offered_for(player.config()));
    let is_available = |figure: &Figure| offered.contains(figure) || *figure == shown;
    let options = Figure::ALL.into_iter().filter(is_available).map(|figure| {
        html! {
            <option key={figure.name()} value={figure.name()} selected={figure == shown}>{ figure.title() }</option>
        }
    });

    let onchange = parts
        .ctx
        .link()
        .callback(|event: Event| Msg::ShowFigure(Figure::named(&field_value(&event))));
    let on_close = parts.ctx.link().callback(|_: MouseEvent| Msg::ShowFigure(None));
    html! {
        <header>
            <select class="title" aria-label="Figure" data-testid="choose-figure" onkeydown={open_list} {onchange}>
                { for options }
            </select>
            if shown == Figure::Ring { { shard_buttons(parts) } }
            <button class="quiet" aria-label="Close: Figure" onclick={on_close}>{ "✕" }</button>
        </header>
    }
}

fn shard_buttons(parts: &Parts<'_>) -> Html {
    parts.panels.render(PanelGroup::Shards, || {
        shards(parts.player, &parts.ctx.link().callback(Msg::Command))
    })
}

/// The element that shows the figure.
#[derive(Default)]
pub(super) struct FigureCanvas {
    pub(super) canvas: DomCanvas,
    /// The operations and faults that are highlighted.
    pub(super) evidence: Evidence,
    /// The state of the pointer on the figure, shared with the element's event listeners.
    pointer: Rc<RefCell<FigurePointer>>,
}

impl FigureCanvas {
    /// Draws the next picture, without showing it yet. Also stores the picture's time axis in `self.pointer`, which
    /// uses it to convert positions to times.
    pub(super) fn prepare(&mut self, run: &GuidedPlayer) {
        if run.player.is_seeking() {
            return;
        }
        self.canvas.prepare(|width, height| {
            let mut pointer = self.pointer.borrow_mut();
            let stage_options = run.stage_options();
            let scene = run.playthrough();
            let spare_drag = pointer.spare.as_ref().map(|spare| spare.offset).unwrap_or_default();
            let notes = scene
                .map(|scene| scene.figure_notes(run.player.now()))
                .unwrap_or_default();
            let options = FigureOptions {
                expected_clients: scene.map_or(&[], Playthrough::requesting_clients),
                has_stage: scene.is_none(),
                setup_end: scene.map_or(Time::ZERO, Playthrough::setup_end),
                notes: &notes,
                stated_guarantees: scene.map_or(&[], |playthrough| &playthrough.scene().guarantees),
                hidden: &run.display.hidden,
                cards: &stage_options.cards,
                spare_drag: (!stage_options.is_locked).then_some(spare_drag),
                ..FigureOptions::new(width, height)
            };

            let draw = if scene.is_some() { draw_enlarged } else { draw };
            let mut drawing = draw(run.shown_figure(), &run.player, &options);
            if pointer.pressed_at.is_none() {
                pointer.axis = drawing.axis;
            }

            for operation in &self.evidence.operations {
                highlight(&mut drawing.root, OPERATION_ATTRIBUTE, &operation.to_string());
            }
            for instant in &self.evidence.instants {
                highlight(&mut drawing.root, TIME_ATTRIBUTE, &instant.as_us().to_string());
            }
            drawing.root
        });
    }

    /// Renders the empty element that the figure is painted into.
    fn view(&self, ctx: &Context<App>, figure: Figure) -> Html {
        // An embedded figure doesn't seek, because there the scene controls the time.
        let may_seek = matches!(ctx.props().location, AppLocation::Page(_));

        let onpointerdown = Callback::from({
            let pointer = self.pointer.clone();
            let node = self.canvas.node.clone();
            move |event: PointerEvent| pointer.borrow_mut().press(&event, &node)
        });
        let onpointermove = ctx.link().batch_callback({
            let pointer = self.pointer.clone();
            let node = self.canvas.node.clone();
            move |event: PointerEvent| pointer.borrow_mut().drag(&event, &node, may_seek)
        });
        let on_release = ctx.link().batch_callback({
            let pointer = self.pointer.clone();
            move |event: PointerEvent| pointer.borrow_mut().release(&event)
        });
        let onclick = ctx.link().batch_callback({
            let pointer = self.pointer.clone();
            let node = self.canvas.node.clone();
            move |event: MouseEvent| {
                if may_seek {
                    pointer.borrow_mut().click(&event, &node)
                } else {
                    Vec::new()
                }
            }
        });

        html! {
            <div class="figure-box" ref={self.canvas.node.clone()} tabindex="0" role="group" aria-label={figure.title()}
                data-figure={figure.name()} {onpointerdown} {onpointermove} {onclick} onpointerup={on_release.clone()}
                onpointercancel={on_release.clone()} onpointerleave={on_release}></div>
        }
    }
}

/// The state of the pointer on the figure.
#[derive(Default)]
struct FigurePointer {
    /// The figure's time axis, if it has one. It isn't updated during a drag, so that the same position always maps to
    /// the same time.
    axis: Option<Axis>,
    /// Where the pointer went down on the figure. `None` while it is up.
    pressed_at: Option<Point>,
    spare: Option<DraggedServer>,
    has_dragged: bool,
}

/// A spare server that the user is dragging onto the ring.
struct DraggedServer {
    server: NodeId,
    /// How far the pointer has moved since it went down, in pixels.
    offset: (f64, f64),
}

impl FigurePointer {
    fn press(&mut self, event: &PointerEvent, canvas: &NodeRef) {
        self.pressed_at = match canvas.cast() {
            Some(canvas) if event.button() == PRIMARY_BUTTON => position_in(&canvas, event),
            _ => None,
        };
        self.spare = spare_server_at(event).map(|server| DraggedServer {
            server,
            offset: (0.0, 0.0),
        });
        self.has_dragged = false;
    }

    fn drag(&mut self, event: &PointerEvent, canvas: &NodeRef, may_seek: bool) -> Option<Msg> {
        let start = self.pressed_at?;
        let offset = position_in(&canvas.cast()?, event)? - start;
        if let Some(spare) = &mut self.spare {
            spare.offset = (offset.x, offset.y);
            return Some(Msg::Redraw);
        }

        self.has_dragged |= offset.distance(Point::default()) > DRAG_THRESHOLD_PX;
        if self.has_dragged && may_seek {
            self.seek_to(event, canvas)
        } else {
            None
        }
    }

    fn release(&mut self, event: &PointerEvent) -> Option<Msg> {
        self.pressed_at = None;
        let spare = self.spare.take()?;
        // A server's hash decides its position on the ring, so it can be dropped anywhere. Even a tap is enough.
        let is_dropped = event.type_() == "pointerup";
        Some(if is_dropped {
            Msg::AddShard(spare.server)
        } else {
            Msg::Redraw
        })
    }

    fn click(&mut self, event: &MouseEvent, canvas: &NodeRef) -> Vec<Msg> {
        if let Some((time, selection)) = clicked_part(event) {
            // The browser also sends a click at the end of a drag, which must not select anything.
            let ends_drag = core::mem::take(&mut self.has_dragged);
            if !ends_drag {
                return vec![
                    Msg::Command(Command::Pause),
                    Msg::Command(Command::Seek(time)),
                    Msg::Select(selection),
                ];
            }
        }
        self.seek_to(event, canvas).into_iter().collect()
    }

    /// Returns the message that seeks to the time under the pointer.
    fn seek_to(&self, event: &MouseEvent, canvas: &NodeRef) -> Option<Msg> {
        let position = position_in(&canvas.cast()?, event)?;
        let axis = self.axis.as_ref()?;
        let time = axis.time_at(if axis.runs_down { position.y } else { position.x });
        Some(Msg::Command(Command::Seek(time)))
    }
}

fn spare_server_at(event: &PointerEvent) -> Option<NodeId> {
    let id = event.target_dyn_into::<Element>()?.get_attribute("data-spare")?;
    id.parse().ok().map(NodeId)
}

/// Returns the time of the clicked message, operation or fault, and what the click selects.
fn clicked_part(event: &MouseEvent) -> Option<(Time, Selection)> {
    let target = event.target_dyn_into::<Element>()?.closest("[data-go]").ok()??;
    let number = |name: &str| target.get_attribute(name)?.parse::<u64>().ok();
    let selection = number(MESSAGE_ATTRIBUTE).map_or(Selection::Nothing, |id| Selection::Message(Sequence(id)));
    Some((Time::from_us(number(TIME_ATTRIBUTE)?), selection))
}

/// Sets `data-pointed` on every element of the tree whose `attribute` has the value `wanted`.
fn highlight(element: &mut markup::Element, attribute: &str, wanted: &str) {
    let attributes = &mut element.attributes;
    if attributes
        .iter()
        .any(|(name, value)| name == attribute && value == wanted)
    {
        // Faults are looked up by their time, so skip any message or operation that happens to have the same time.
        let is_other_kind = attributes
            .iter()
            .any(|(name, _)| name != attribute && (name == MESSAGE_ATTRIBUTE || name == OPERATION_ATTRIBUTE));
        let marker = ("data-pointed".into(), String::new());
        if !is_other_kind && !attributes.contains(&marker) {
            attributes.push(marker);
        }
    }

    for child in &mut element.children {
        highlight(child, attribute, wanted);
    }
}
