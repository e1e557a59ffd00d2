//! The figure beside the stage.

use std::cell::RefCell;
use std::rc::Rc;

use kvs_draw::command::Command;
use kvs_draw::figure::{Axis, FigureOptions, draw};
use kvs_draw::{Selection, markup};
use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::Time;
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use super::turns::PanelGroup;
use super::{App, Msg, Place};
use crate::model::anomaly::Evidence;
use crate::model::guide::GuidedPlayer;
use crate::ui::canvas::Canvas;
use crate::ui::panels::shards::shards;
use crate::ui::panels::{open_list, value_of};

/// How many pixels a pointer may move during a click. If it moves further, it drags.
const SLIP: i32 = 4;

#[derive(Default)]
pub(super) struct FigureCanvas {
    pub(super) canvas: Canvas,
    pointer: Rc<RefCell<Pointer>>,
}

/// What a pointer needs to find a time on an axis, and to drag a server.
#[derive(Default)]
struct Pointer {
    /// The axis of the drawing. It stays the same during a drag.
    axis: Option<Axis>,
    /// The position at which the pointer is pressed.
    pressed: Option<(i32, i32)>,
    /// The spare server that it is pressed on, and how far it has moved since.
    spare: Option<(NodeId, (f64, f64))>,
    has_dragged: bool,
}

impl FigureCanvas {
    /// Draws the figure of a run for the canvas to show. `pointed` are the events to highlight.
    pub(super) fn prepare(&mut self, run: &GuidedPlayer, pointed: &Evidence) {
        self.canvas.prepare(|width, height| {
            let mut pointer = self.pointer.borrow_mut();
            let direction = run.stage_options();
            let spare = (!direction.is_locked).then(|| pointer.spare.map(|(_, way)| way).unwrap_or_default());
            let view = FigureOptions {
                hidden: run.hidden(),
                card: &direction.card,
                spare,
                ..FigureOptions::new(width, height)
            };
            let mut drawing = draw(run.shown_figure(), &run.player, &view);
            if pointer.pressed.is_none() {
                pointer.axis = drawing.axis;
            }
            let operations = pointed.operations.iter().map(|operation| ("data-operation", *operation as u64));
            let instants = pointed.instants.iter().map(|instant| ("data-go", instant.as_us()));
            for (name, value) in operations.chain(instants) {
                point_at(&mut drawing.root, &(name, value.to_string()));
            }
            drawing.root
        });
    }

    /// Returns the element. It scrolls if the drawing is higher. On a time axis, a drag or a click goes to a time; a
    /// click on an arrow selects its message.
    fn view(&self, ctx: &Context<App>, name: &'static str, title: &'static str) -> Html {
        let (sheet, state) = (self.canvas.node.clone(), &self.pointer);
        // In a chapter, the scene decides about time.
        let is_free = matches!(ctx.props().place, Place::Page(_));
        let seek = move |pointer: &Pointer, x: i32| {
            let left = sheet.cast::<Element>()?.get_bounding_client_rect().left();
            Some(Msg::Command(Command::Seek(pointer.axis.as_ref().filter(|_| is_free)?.time_at(f64::from(x) - left))))
        };
        let pointer = state.clone();
        let onpointerdown = Callback::from(move |event: PointerEvent| {
            let pointer = &mut *pointer.borrow_mut();
            pointer.pressed = (event.button() == 0).then(|| (event.client_x(), event.client_y()));
            pointer.spare = spare_of(&event).map(|server| (server, (0.0, 0.0)));
            pointer.has_dragged = false;
        });
        let (pointer, drag_to) = (state.clone(), seek.clone());
        let onpointermove = ctx.link().batch_callback(move |event: PointerEvent| {
            let pointer = &mut *pointer.borrow_mut();
            let (x, y) = pointer.pressed?;
            if let Some((_, way)) = &mut pointer.spare {
                *way = ((event.client_x() - x).into(), (event.client_y() - y).into());
                return Some(Msg::Redraw);
            }
            pointer.has_dragged |= (event.client_x() - x).abs() > SLIP;
            drag_to(pointer, event.client_x()).filter(|_| pointer.has_dragged)
        });
        let pointer = state.clone();
        let release = ctx.link().batch_callback(move |event: PointerEvent| {
            let pointer = &mut *pointer.borrow_mut();
            pointer.pressed = None;
            // Its hash decides where a server goes on the ring, so any drop will do, and so does a tap.
            let (server, _) = pointer.spare.take()?;
            Some(if event.type_() == "pointerup" { Msg::Join(server) } else { Msg::Redraw })
        });
        let pointer = state.clone();
        let onclick = ctx.link().batch_callback(move |event: MouseEvent| {
            let pointer = &mut *pointer.borrow_mut();
            match clicked(&event).filter(|_| is_free && !core::mem::take(&mut pointer.has_dragged)) {
                Some((time, selection)) => {
                    vec![Msg::Command(Command::Pause), Msg::Command(Command::Seek(time)), Msg::Select(selection)]
                }
                None => seek(pointer, event.client_x()).into_iter().collect(),
            }
        });
        html! {
            <div class="sheet" ref={self.canvas.node.clone()} tabindex="0" role="group" aria-label={title}
                data-figure={name} {onpointerdown} {onpointermove} {onclick} onpointerup={release.clone()}
                onpointercancel={release.clone()} onpointerleave={release}></div>
        }
    }
}

fn spare_of(event: &PointerEvent) -> Option<NodeId> {
    event.target()?.dyn_into::<Element>().ok()?.get_attribute("data-spare")?.parse().ok().map(NodeId)
}

fn point_at(element: &mut markup::Element, attribute: &(&'static str, String)) {
    let pointed = ("data-pointed".into(), String::new());
    // Messages and operations have instants, too, but an instant of the evidence is that of a fault.
    let is_other =
        |(name, _): &(markup::Name, String)| *name != attribute.0 && ["data-id", "data-operation"].contains(&&**name);
    let is_wanted = |(name, value): &(markup::Name, String)| *name == attribute.0 && *value == attribute.1;
    let is_it = element.attributes.iter().any(is_wanted) && !element.attributes.iter().any(is_other);
    if is_it && !element.attributes.contains(&pointed) {
        element.attributes.push(pointed);
    }
    element.children.iter_mut().for_each(|child| point_at(child, attribute));
}

impl App {
    /// Returns the figure of the scene or the store. On the page of a store, the user can choose another one.
    pub(super) fn figure_frame(&self, ctx: &Context<Self>) -> Html {
        let shown = self.store.guided(GuidedPlayer::shown_figure);
        let is_free = self.store.guided(|run| run.is_zoo);
        let (own, has_shards) =
            self.store.read(|player| (Figure::of(player.config()), player.config().sharding.is_some()));
        let fits = |figure: &Figure| match figure {
            Figure::Ring => has_shards,
            Figure::Lineage if own == Figure::Versions => true,
            Figure::Time | Figure::Disk | Figure::Load => true,
            _ => [own, shown].contains(figure),
        };
        let onchange = ctx.link().callback(|event: Event| Msg::Figure(Figure::named(&value_of(&event))));
        html! {
            <section class="frame own" data-testid="figure">
                if is_free {
                    <header>
                        <select class="title" aria-label="Figure" data-testid="choose-figure" onkeydown={open_list}
                            {onchange}>
                            { for Figure::ALL.into_iter().filter(fits).map(|figure| html! {
                                <option key={figure.name()} value={figure.name()} selected={figure == shown}>
                                    { figure.title() }
                                </option>
                            }) }
                        </select>
                        if shown == Figure::Ring { { self.turns.show(PanelGroup::Shards, || {
                            shards(&self.store, &ctx.link().callback(Msg::Command))
                        }) } }
                    </header>
                }
                { self.figure.view(ctx, shown.name(), shown.title()) }
            </section>
        }
    }
}

/// Returns the time of the clicked part of the diagram, and its message if it is one.
fn clicked(event: &MouseEvent) -> Option<(Time, Selection)> {
    let target = event.target()?.dyn_into::<Element>().ok()?.closest("[data-go]").ok()??;
    let number = |name: &str| target.get_attribute(name)?.parse::<u64>().ok();
    let selection = number("data-id").map_or(Selection::Nothing, |id| Selection::Message(Sequence(id)));
    Some((Time::from_us(number("data-go")?), selection))
}
