//! [`App`], the component that shows one run, or compares two: on its own page, in a chapter, or on the front page.
//!
//! The app owns the player and the state of the interface, such as the selection and the open drawers. Panels and
//! listeners send it a [`Msg`], which `input` handles. Then `changes` applies the change to the player and the URL,
//! and `painting` updates the pictures. Each of the app's concerns has a type of its own, such as `StageCanvas`,
//! `FigureCanvas`, `Drawers` and `Animation`. Rendering only reads them, through `Parts`, which `layouts`, `comparison`
//! and `scene` arrange.
//!
//! Tests and scripts can rely on these selectors: `[data-node=Lima]`, `[data-link=Tokyo-Lima]` and
//! `[data-message="17"]` on the stage, `[data-guarantee]` with its `data-verdict`, and the `data-testid` of each
//! control and panel.

mod address;
mod animation;
mod anomaly_card;
mod changes;
mod code;
mod comparison;
mod drawer;
mod drawers;
mod figures;
mod input;
mod keys;
mod layouts;
mod listeners;
mod location;
mod memory;
mod message;
mod painting;
mod panel_cache;
mod panes;
mod parts;
mod scene;
mod scene_controls;
mod scene_people;
mod seek_status;
mod solved;
mod stage;
mod tools;

use std::rc::Rc;

use gloo_events::EventListener;
use kvs_lesson::playthrough::Pane;
use web_sys::{Element, ScrollLogicalPosition};
use yew::prelude::*;

use self::address::AddressBar;
pub use self::address::PageVisit;
use self::animation::Animation;
pub use self::drawer::Drawer;
use self::drawer::Drawers;
use self::figures::FigureCanvas;
use self::listeners::listeners;
use self::location::start_player;
pub use self::location::{AppLocation, AppProps, Embedding};
use self::memory::MemoryMonitor;
pub use self::message::Msg;
use self::panel_cache::PanelCache;
use self::solved::SolvedReporter;
use self::stage::{StageCanvas, Stages};
use super::focus;
use super::nav::nav;
use super::shared_player::SharedPlayer;
use crate::model::compare::{Runs, Side};
use crate::model::front;
use crate::model::glossary::Term;
use crate::model::guide::GuidedPlayer;
use crate::model::work::Verdicts;

/// The root component of a run.
pub struct App {
    /// The run that commands, keys and drawers are about. In a comparison, that is the one that the reader used last.
    player: SharedPlayer,
    drawers: Drawers,
    /// The result of the latest check of the guarantees.
    verdicts: Option<Rc<Verdicts>>,
    /// An error or a warning that the user can dismiss.
    notice: Option<AttrValue>,
    /// The pane of a scene that the reader has chosen.
    pane: Option<Pane>,
    /// The term of the caption whose definition the reader has asked for.
    explained_term: Option<Term>,
    stages: Stages,
    figure: FigureCanvas,
    /// Whether to repaint all pictures after the next render. Painting has to wait until then, because the render may
    /// resize them.
    needs_paint: bool,
    animation: Animation,
    panels: PanelCache,
    /// `None` unless the run has the page to itself.
    address: Option<AddressBar>,
    /// The element to show and focus after the next render, as a selector.
    next_focus: Option<&'static str>,
    solved: SolvedReporter,
    memory: MemoryMonitor,
    listeners: Vec<EventListener>,
}

/// A read-only view of the app's state, for one render.
#[derive(Clone, Copy)]
struct Parts<'a> {
    ctx: &'a Context<App>,
    player: &'a SharedPlayer,
    panels: &'a PanelCache,
    stage: &'a StageCanvas,
    figure: &'a FigureCanvas,
    drawers: &'a Drawers,
    verdicts: Option<&'a Rc<Verdicts>>,
    notice: Option<&'a AttrValue>,
    explained_term: Option<Term>,
}

impl Component for App {
    type Message = Msg;
    type Properties = AppProps;

    fn create(ctx: &Context<Self>) -> Self {
        let location = &ctx.props().location;
        let mut notice = None;
        let mut drawers = Drawers::default();
        let mut address = None;
        let player = start_player(location);
        if let AppLocation::Page(visit) = location {
            notice = visit.error.clone();
            drawers.prepare_for(&visit.start);
            let mut bar = AddressBar::new(&player, ctx.link().callback(|warning| Msg::Notice(Some(warning))));
            bar.preserve(visit.error.is_some(), &player);
            address = Some(bar);
        }

        Self {
            player,
            drawers,
            verdicts: None,
            notice,
            pane: None,
            explained_term: None,
            stages: Stages::default(),
            figure: FigureCanvas::default(),
            needs_paint: true,
            animation: Animation::default(),
            panels: PanelCache::default(),
            address,
            next_focus: None,
            solved: SolvedReporter::default(),
            memory: MemoryMonitor::default(),
            listeners: listeners(ctx),
        }
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        // Frames and verdicts arrive all the time while the run plays. Rendering every panel for each of them would be
        // too slow, so they leave the panel cache valid. Any other message invalidates it.
        let is_periodic = match msg {
            Msg::Frame(_) => true,
            Msg::Judged(_) => self.player.runs(Runs::is_moving),
            _ => false,
        };

        let needs_render = self.handle_message(ctx, msg);
        if needs_render {
            if !is_periodic {
                self.invalidate_all();
            }
            self.animation.frames.wait_for_render();
        }
        needs_render
    }

    /// Called when the user navigates to another run, or opens the link to the current run again.
    fn changed(&mut self, ctx: &Context<Self>, _old: &AppProps) -> bool {
        let AppLocation::Page(visit) = &ctx.props().location else {
            return false;
        };
        self.invalidate_all();
        self.turn_to(Side::First);
        self.preserve_address(false);
        self.change_runs(ctx, |runs, _| runs.open(&visit.start));
        self.preserve_address(visit.error.is_some());
        self.notice.clone_from(&visit.error);
        self.drawers.prepare_for(&visit.start);
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let parts = &Parts {
            ctx,
            player: &self.player,
            panels: &self.panels,
            stage: &self.stages[self.player.side],
            figure: &self.figure,
            drawers: &self.drawers,
            verdicts: self.verdicts.as_ref(),
            notice: self.notice.as_ref(),
            explained_term: self.explained_term,
        };
        let scene = scene::view(parts, self.pane);
        let html = match &ctx.props().location {
            AppLocation::Front => html! {
                <div class="page front-puzzle" data-testid="front-puzzle"><h2>{ front::HEADLINE }</h2>{ scene }</div>
            },
            AppLocation::Chapter(_) if parts.is_comparison() => comparison::in_chapter(parts, &self.stages),
            AppLocation::Page(_) if parts.is_comparison() => comparison::page(parts, &self.stages),
            AppLocation::Chapter(_) if self.player.has_scene() => {
                html! { <div class="page compact" data-testid="embedded">{ scene }</div> }
            }
            AppLocation::Chapter(_) if self.player.guided(GuidedPlayer::is_zoo) => layouts::zoo_in_chapter(parts),
            AppLocation::Chapter(embedding) => layouts::chapter(parts, embedding),
            AppLocation::Page(_) if self.player.has_scene() => {
                html! { <div class="page">{ nav(None) }<main class="scene-page">{ scene }</main></div> }
            }
            AppLocation::Page(_) => layouts::page(parts),
        };
        self.panels.finish_render();
        html
    }

    fn rendered(&mut self, ctx: &Context<Self>, _first_render: bool) {
        self.update_animation(ctx);
        if self.needs_paint {
            self.needs_paint = false;
            self.paint_pictures(ctx);
        }

        if let Some(selector) = self.next_focus.take()
            && let Some(element) = self.find(selector)
        {
            focus::scroll_to(&element, ScrollLogicalPosition::Nearest);
            focus::focus_on(&element);
        }
        self.player.guided(|run| self.solved.report_if_solved(ctx, run));

        if let Some(warning) = self.player.runs_mut(Runs::take_link_warning) {
            self.preserve_address(true);
            ctx.link().send_message(Msg::Notice(Some(warning.into())));
        }
    }
}

impl App {
    /// Finds an element inside this app, ignoring any other apps in the same document.
    fn find(&self, selector: &str) -> Option<Element> {
        focus::find_near(&self.stages[self.player.side].canvas.node.cast()?, selector)
    }

    /// Scrolls to an element if it is out of sight.
    fn bring_into_view(&self, selector: &str) {
        if let Some(element) = self.find(selector) {
            focus::scroll_to(&element, ScrollLogicalPosition::Nearest);
        }
    }
}
