//! [`App`], the component that shows one run: on its own page, in a chapter, or on the front page.
//!
//! The app owns the player and the state of the interface, such as the selection and the open drawers. Panels and
//! listeners send it a [`Msg`], it applies the change to the player, and then it updates the panels, the pictures and
//! the URL. Its methods are spread over the submodules:
//!
//! - `message`, `keys` and `listeners` handle input, and `animation` advances the run in each frame.
//! - `page`, `chapter`, `zoo` and `scene` have the layouts.
//! - `stage`, `figures`, `code`, `drawers` and `anomaly_card` render the parts that the layouts share.
//! - `address` and `solved` keep the browser and the embedding page informed.
//!
//! Tests and scripts can rely on these selectors: `[data-node=Lima]`, `[data-link=Tokyo-Lima]` and
//! `[data-message="17"]` on the stage, `[data-guarantee]` with its `data-verdict`, and the `data-testid` of each
//! control and panel.

mod address;
mod animation;
mod anomaly_card;
mod chapter;
mod code;
mod drawers;
mod figures;
mod keys;
mod listeners;
mod memory;
mod message;
mod page;
mod panel_cache;
mod panes;
mod scene;
mod scene_controls;
mod solved;
mod stage;
mod zoo;

use std::rc::Rc;

pub use address::PageVisit;
use anomaly_card::load_stop_setting;
pub use drawers::Drawer;
use figures::FigureCanvas;
use gloo_events::EventListener;
use gloo_timers::callback::Timeout;
use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_draw::player::{Changes, CommandError, Player};
use kvs_lesson::playthrough::{Pane, Success};
use kvs_lesson::words::sentence;
use listeners::listeners;
use memory::MemoryMonitor;
pub use message::Msg;
use panel_cache::PanelCache;
use stage::StageState;
use web_sys::{Element, ScrollLogicalPosition};
use yew::prelude::*;
pub use zoo::SideTab;

use crate::model::anomaly::Evidence;
use crate::model::front;
use crate::model::guide::GuidedPlayer;
use crate::model::work::Verdicts;
use crate::ui::frame::{FrameLoop, prefers_reduced_motion};
use crate::ui::nav::nav;
use crate::ui::panels::notice::notice;
use crate::ui::shared_player::SharedPlayer;
use crate::ui::{focus, library};

/// The maximum number of events and inputs that a command simulates right away. The rest is left to later frames, so
/// that the tab doesn't freeze.
const STEP_LIMIT: u64 = 2_000;

/// Where a run is shown, and how it starts.
#[derive(Clone, PartialEq)]
pub enum AppLocation {
    /// The run has a page to itself, and the URL says how the run starts.
    Page(PageVisit),
    /// Embedded in a chapter.
    Chapter(Box<Embedding>),
    /// On the front page, as its introductory puzzle.
    Front,
}

/// The properties of an embedded playground.
#[derive(Clone, PartialEq)]
pub struct Embedding {
    /// The player, shared with the JavaScript code that embedded the playground.
    pub player: SharedPlayer,
    /// The address of the playground's own page.
    pub page: AttrValue,
    /// The element that contains the app. Key events are handled there only.
    pub root: Element,
    /// Called after every change.
    pub on_change: Callback<Changes>,
}

/// Properties of [`App`].
#[derive(Clone, PartialEq, Properties)]
pub struct AppProps {
    /// Where the run is shown.
    pub location: AppLocation,
}

/// A new run on its own page.
impl Default for AppProps {
    fn default() -> Self {
        Self {
            location: AppLocation::Page(PageVisit::default()),
        }
    }
}

impl AppProps {
    fn embedding(&self) -> Option<&Embedding> {
        match &self.location {
            AppLocation::Page(_) | AppLocation::Front => None,
            AppLocation::Chapter(embedding) => Some(embedding),
        }
    }
}

/// The root component of a run.
pub struct App {
    player: SharedPlayer,
    selection: Selection,
    /// The operations and faults that are highlighted in the figure.
    evidence: Evidence,
    /// The open drawers, the newest first.
    drawers: Vec<Drawer>,
    /// The result of the latest check of the guarantees.
    verdicts: Option<Rc<Verdicts>>,
    /// An error or a warning that the user can dismiss.
    notice: Option<AttrValue>,
    /// The pane of a scene that the reader has chosen.
    pane: Option<Pane>,
    /// The tab beside the stage that the reader has chosen last.
    tab: Option<SideTab>,
    stage: StageState,
    figure: FigureCanvas,
    /// Whether to repaint all pictures after the next render. Painting has to wait until then, because the render may
    /// resize them.
    needs_paint: bool,
    frames: FrameLoop,
    /// The timestamp of the last frame that rendered panels.
    panels_rendered_ms: f64,
    panels: PanelCache,
    /// The pending update of the URL.
    address_timer: Option<Timeout>,
    /// Whether the app is in the viewport. The run doesn't advance otherwise.
    is_in_sight: bool,
    /// The element to show and focus after the next render, as a selector.
    next_focus: Option<&'static str>,
    /// Whether the reader has solved the scene or has been shown the author's solution. `None` while it is unsolved.
    /// Stored so that the embedding page is notified only once.
    solved_by: Option<Success>,
    memory: MemoryMonitor,
    _listeners: Vec<EventListener>,
}

impl Component for App {
    type Message = Msg;
    type Properties = AppProps;

    fn create(ctx: &Context<Self>) -> Self {
        let location = &ctx.props().location;
        let mut notice = None;
        let mut drawers = Vec::new();
        if let AppLocation::Page(visit) = location {
            notice = visit.error.clone();
            if visit.start.opens_search {
                drawers = Drawer::FOR_SEARCH.to_vec();
            }
        }

        Self {
            player: start_player(location),
            selection: Selection::Nothing,
            evidence: Evidence::default(),
            drawers,
            verdicts: None,
            notice,
            pane: None,
            tab: None,
            stage: StageState::default(),
            figure: FigureCanvas::default(),
            needs_paint: true,
            frames: FrameLoop::default(),
            panels_rendered_ms: 0.0,
            panels: PanelCache::default(),
            address_timer: None,
            is_in_sight: true,
            next_focus: None,
            solved_by: None,
            memory: MemoryMonitor::default(),
            _listeners: listeners(ctx),
        }
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        // Frames and verdicts arrive all the time while the run plays. Rendering every panel for each of them would be
        // too slow, so they leave the panel cache valid. Any other message invalidates it.
        let is_periodic = match msg {
            Msg::Frame(_) => true,
            Msg::Judged(_) => self.is_moving(),
            _ => false,
        };

        let needs_render = self.handle_message(ctx, msg);
        if needs_render {
            if !is_periodic {
                self.invalidate_all();
            }
            self.frames.wait_for_render();
        }
        needs_render
    }

    /// Called when the user navigates to another run, or opens the link to the current run again.
    fn changed(&mut self, ctx: &Context<Self>, _old: &AppProps) -> bool {
        let AppLocation::Page(visit) = &ctx.props().location else {
            return false;
        };
        self.invalidate_all();
        self.load_visit(ctx, visit);
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let html = match &ctx.props().location {
            AppLocation::Front => self.front(ctx),
            AppLocation::Chapter(_) if self.has_scene() => {
                html! { <div class="page compact" data-testid="embedded">{ self.scene(ctx) }</div> }
            }
            AppLocation::Chapter(_) if self.player.guided(|run| run.is_zoo) => self.zoo_in_chapter(ctx),
            AppLocation::Chapter(embedding) => self.chapter(ctx, embedding),
            AppLocation::Page(_) if self.has_scene() => {
                html! { <div class="page">{ nav(None) }<main class="scene-page">{ self.scene(ctx) }</main></div> }
            }
            AppLocation::Page(_) => self.page(ctx),
        };
        self.panels.finish_render();
        html
    }

    fn rendered(&mut self, ctx: &Context<Self>, first_render: bool) {
        self.update_animation(ctx);
        if first_render && let AppLocation::Page(_) = ctx.props().location {
            self.update_title();
        }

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
        self.report_if_solved(ctx);
    }
}

impl App {
    fn has_scene(&self) -> bool {
        self.player.guided(|run| run.playthrough.is_some())
    }

    /// Makes the next render update all panels and pictures.
    fn invalidate_all(&mut self) {
        self.panels.invalidate_all();
        self.needs_paint = true;
    }

    /// Paints the stage and the figure.
    fn paint_pictures(&mut self, ctx: &Context<Self>) {
        let size = self.stage.canvas.size();
        self.prepare_figure();
        self.paint_stage();
        self.show_figure();

        // On a phone, the height of a scene's stage depends on the servers and buttons in it. So painting can resize
        // the stage, which then has to be painted again at its new size.
        if self.has_scene() && self.stage.canvas.size() != size {
            ctx.link().send_message(Msg::Redraw);
        }
    }

    fn apply_command(&mut self, ctx: &Context<Self>, command: Command) {
        self.stage.is_menu_open = false;
        if matches!(command, Command::ShowPathStep(_)) {
            self.bring_into_view(".stage");
        }
        self.change_run(ctx, |run| run.apply(command));
    }

    /// Changes the run, and shows either the result or the error.
    fn change_run(
        &mut self,
        ctx: &Context<Self>,
        change: impl FnOnce(&mut GuidedPlayer) -> Result<Changes, CommandError>,
    ) {
        match self.player.guided_mut(change) {
            Ok(changes) => {
                if changes.any() {
                    self.notice = None;
                }
                self.after_change(ctx, changes);
            }
            Err(error) => self.show_error(&error),
        }
    }

    /// Updates everything that depends on the run: the selection, the animation, the URL and the panels.
    fn after_change(&mut self, ctx: &Context<Self>, changes: Changes) {
        // The selection and the evidence may refer to nodes or operations that no longer exist.
        if changes.run {
            self.select(Selection::Nothing);
        }
        if changes.recording {
            self.evidence = Evidence::default();
        }

        self.update_animation(ctx);
        let is_playing = self.player.read(Player::is_playing);
        if changes.recording || (changes.any() && !is_playing) {
            self.sync_address(ctx);
        }
        // `touch` makes the panels render again. Wait with that until a long seek has reached its destination.
        if !self.player.read(Player::is_seeking) {
            self.player.touch();
        }
        report_changes(ctx, changes);
    }

    fn show_error(&mut self, error: &CommandError) {
        self.notice = Some(sentence(&error.to_string()).into());
    }

    fn notice_bar(&self, ctx: &Context<Self>) -> Html {
        notice(self.notice.as_ref(), ctx.link().callback(|()| Msg::Notice(None)))
    }

    /// Finds an element inside this app, ignoring any other apps in the same document.
    fn find(&self, selector: &str) -> Option<Element> {
        focus::find_near(&self.stage.canvas.node.cast()?, selector)
    }

    /// Scrolls to an element if it is out of sight.
    fn bring_into_view(&self, selector: &str) {
        if let Some(element) = self.find(selector) {
            focus::scroll_to(&element, ScrollLogicalPosition::Nearest);
        }
    }
}

/// Returns the player for a new app, with the user's preferences applied and its run or scene started.
fn start_player(location: &AppLocation) -> SharedPlayer {
    let catalog = library().catalog();
    let player = match location {
        AppLocation::Chapter(embedding) => embedding.player.clone(),
        AppLocation::Page(visit) => {
            let player = Player::new(visit.start.recording.clone());
            SharedPlayer::new(GuidedPlayer::new(player, catalog))
        }
        AppLocation::Front => SharedPlayer::new(GuidedPlayer::from_start(&front::puzzle(library()), catalog)),
    };

    player.guided_mut(|run| {
        run.reduces_motion = prefers_reduced_motion();
        run.stops_at_anomalies = load_stop_setting();
        // Ignore the result: opening a run in a new player can't fail.
        let _changes = match location {
            AppLocation::Chapter(_) | AppLocation::Front => run.begin([]),
            AppLocation::Page(visit) => run.open(&visit.start),
        };
        run.player.set_step_limit(STEP_LIMIT);
    });
    player
}

/// Reports changes to the page that embeds the run.
fn report_changes(ctx: &Context<App>, changes: Changes) {
    if let Some(embedding) = ctx.props().embedding() {
        embedding.on_change.emit(changes);
    }
}
