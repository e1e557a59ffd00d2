//! The root component of a run: on its own page, in a chapter or on the front page.
//! It owns the player and the selection, sends commands to the player and reports changes.
//!
//! Hooks for tests and scripts: `[data-node=Lima]`, `[data-link=Tokyo-Lima]`, `[data-message="17"]` in the picture;
//! `[data-guarantee=…]` has `data-verdict`; controls and panels have a `data-testid`.

mod address;
mod chapter;
mod code;
mod drawers;
mod figures;
mod keys;
mod listeners;
mod memory;
mod message;
mod page;
mod panes;
mod scene;
mod solved;
mod stage;
mod turns;
mod zoo;

use std::rc::Rc;

pub use address::Arrival;
pub(crate) use address::name_page;
pub use drawers::Drawer;
use figures::FigureCanvas;
use gloo_events::EventListener;
use gloo_timers::callback::Timeout;
use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_draw::keyspace::standing_by;
use kvs_draw::player::{Changes, CommandError, Player};
use kvs_lesson::playthrough::{Pane, Success};
use kvs_lesson::words::sentence;
use kvs_lesson::work::JobReport;
use kvs_process::store::Figure;
use listeners::listeners;
use memory::MemoryMonitor;
pub use message::Msg;
pub use stage::Gesture;
use stage::StageState;
pub(crate) use stage::{key_on_stage, part_of};
use turns::{PanelGroup, TURNS, Turns};
use web_sys::{Element, ScrollLogicalPosition};
use yew::prelude::*;
pub use zoo::Tab;

use crate::model::anomaly::Evidence;
use crate::model::front;
use crate::model::guide::{GuideStep, GuidedPlayer};
use crate::model::work::Verdicts;
use crate::ui::frame::{FrameLoop, prefers_reduced_motion};
use crate::ui::nav::nav;
use crate::ui::panels::anomaly::recall_stops;
use crate::ui::shared_player::SharedPlayer;
use crate::ui::{focus, frame, library};

/// Minimum time between two updates of a panel while the run plays. The picture is redrawn in every frame.
const PANELS_EVERY_MS: f64 = 120.0;
/// Minimum time between two updates of a panel while the run plays faster than real time: panels change too fast to
/// read them.
const FAST_PANELS_EVERY_MS: f64 = 300.0;

/// Time in which a frame may simulate. The rest of the frame is for drawing.
const FRAME_MS: f64 = 12.0;
/// Maximum number of events and inputs simulated at once after a click.
const STEP_LIMIT: u64 = 2_000;

/// Where a run is shown, and how it starts.
#[derive(Clone, PartialEq)]
pub enum Place {
    /// On its own page; the address says how it starts.
    Page(Arrival),
    /// Embedded in a chapter.
    Chapter(Box<Embedded>),
    /// On the front page, as the dare.
    Front,
}

/// The properties of an embedded playground.
#[derive(Clone, PartialEq)]
pub struct Embedded {
    /// The player, shared with the script that created it.
    pub store: SharedPlayer,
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
    pub place: Place,
}

/// A new run on its own page.
impl Default for AppProps {
    fn default() -> Self {
        Self { place: Place::Page(Arrival::default()) }
    }
}

impl AppProps {
    fn embedded(&self) -> Option<&Embedded> {
        match &self.place {
            Place::Page(_) | Place::Front => None,
            Place::Chapter(embedded) => Some(embedded),
        }
    }
}

/// The root component of a run.
pub struct App {
    store: SharedPlayer,
    selection: Selection,
    pointed: Evidence,
    /// The open drawers, the newest first.
    drawers: Vec<Drawer>,
    judged: Option<Rc<Verdicts>>,
    notice: Option<AttrValue>,
    /// The pane of a scene that the reader has chosen.
    pane: Option<Pane>,
    /// The tab beside the stage that the reader has chosen last.
    tab: Option<Tab>,
    stage: StageState,
    figure: FigureCanvas,
    /// Whether all pictures have to be painted after the next render, which may change their sizes.
    needs_paint: bool,
    frames: FrameLoop,
    panels_drawn_ms: f64,
    turns: Turns,
    address_timer: Option<Timeout>,
    is_in_sight: bool,
    /// The element to show and focus after the next render, as a selector.
    next_focus: Option<&'static str>,
    /// The last report to the page around a scene.
    solved_by: Option<Success>,
    memory: MemoryMonitor,
    _listeners: Vec<EventListener>,
}

impl Component for App {
    type Message = Msg;
    type Properties = AppProps;

    fn create(ctx: &Context<Self>) -> Self {
        let place = &ctx.props().place;
        let store = match place {
            Place::Chapter(embedded) => embedded.store.clone(),
            Place::Page(arrival) => {
                SharedPlayer::new(GuidedPlayer::new(Player::new(arrival.start.recording.clone()), library().catalog()))
            }
            Place::Front => SharedPlayer::new(GuidedPlayer::of(&front::puzzle(library()), library().catalog())),
        };
        store.guided_mut(|run| {
            run.reduces_motion = prefers_reduced_motion();
            run.stops_at_anomalies = recall_stops();
            // A new player refuses no run.
            let _changes = match place {
                Place::Chapter(_) | Place::Front => run.arrive([]),
                Place::Page(arrival) => run.visit(&arrival.start),
            };
            run.player.set_step_limit(STEP_LIMIT);
        });
        let notice = if let Place::Page(arrival) = place { arrival.trouble.clone() } else { None };
        let searches = matches!(place, Place::Page(arrival) if arrival.start.searches);
        Self {
            pane: None,
            tab: None,
            stage: StageState::default(),
            store,
            selection: Selection::Nothing,
            pointed: Evidence::default(),
            drawers: if searches { vec![Drawer::Search, Drawer::Options] } else { Vec::new() },
            judged: None,
            figure: FigureCanvas::default(),
            needs_paint: true,
            notice,
            frames: FrameLoop::default(),
            panels_drawn_ms: 0.0,
            turns: Turns::default(),
            address_timer: None,
            is_in_sight: true,
            next_focus: None,
            solved_by: None,
            memory: MemoryMonitor::default(),
            _listeners: listeners(ctx),
        }
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        // A judgement comes regularly while the run plays.
        let is_frame = matches!(msg, Msg::Frame(_)) || matches!(msg, Msg::Judged(_)) && self.store.read(is_moving);
        let has_changed = self.receive(ctx, msg);
        if has_changed && !is_frame {
            self.render_all();
        }
        if has_changed {
            self.frames.wait_for_render();
        }
        has_changed
    }

    /// Called when the address names another run, or the same one again.
    fn changed(&mut self, ctx: &Context<Self>, _old: &AppProps) -> bool {
        let Place::Page(arrival) = &ctx.props().place else { return false };
        self.render_all();
        self.arrive(ctx, arrival);
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let html = match &ctx.props().place {
            Place::Front => self.front(ctx),
            Place::Chapter(_) if self.has_scene() => {
                html! { <div class="page compact" data-testid="embedded">{ self.scene(ctx) }</div> }
            }
            Place::Chapter(_) if self.store.guided(|run| run.is_zoo) => self.zoo_in_chapter(ctx),
            Place::Chapter(embedded) => self.chapter(ctx, embedded),
            Place::Page(_) if self.has_scene() => {
                html! { <div class="page">{ nav("") }<main class="scene-page">{ self.scene(ctx) }</main></div> }
            }
            Place::Page(_) => self.page(ctx),
        };
        self.turns.rendered();
        html
    }

    fn rendered(&mut self, ctx: &Context<Self>, first_render: bool) {
        self.follow_with_frames(ctx);
        if first_render && let Place::Page(_) = ctx.props().place {
            self.name_page();
        }
        if core::mem::take(&mut self.needs_paint) {
            let size = self.stage.canvas.size();
            self.prepare_figure();
            self.paint();
            self.show_figure();
            // On a phone, the height of a scene's stage depends on the servers and buttons in it.
            if self.has_scene() && self.stage.canvas.size() != size {
                ctx.link().send_message(Msg::Redraw);
            }
        }
        if let Some(selector) = self.next_focus.take() {
            self.bring_into_view(selector);
            self.focus(selector);
        }
        self.report_scene(ctx);
    }
}

impl App {
    fn has_scene(&self) -> bool {
        self.store.guided(|run| run.playthrough.is_some())
    }

    fn render_all(&mut self) {
        self.turns.render_all();
        self.needs_paint = true;
    }

    /// Handles a message. Returns whether the page must render again.
    fn receive(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        match msg {
            Msg::Command(command) => self.command(ctx, command),
            Msg::Step(step) => {
                match step {
                    GuideStep::ShowExample(_) | GuideStep::RunExperiment(_) => self.bring_into_view(".stage"),
                    GuideStep::Searched(JobReport::Found(_)) => self.pane = None,
                    _ => {}
                }
                self.change(ctx, |run| run.step(step))
            }
            Msg::Frame(now_ms) => self.frame(ctx, now_ms),
            Msg::Select(selection) => self.select(selection, false),
            Msg::Gesture(gesture) => self.gesture(ctx, gesture),
            Msg::Join(server) => self.change(ctx, |run| {
                let shard = standing_by(&run.player).into_values().find(|servers| servers.contains(&server));
                let join = run.player.sim().change_of_members(&shard.unwrap_or_default(), true)?;
                run.apply(Command::Input(join))
            }),
            Msg::Pane(pane) => self.pane.replace(pane) != Some(pane),
            Msg::Redraw => true,
            Msg::Changed(changes) => {
                self.store.guided_mut(|run| run.on_external_change(changes));
                self.notice = None;
                self.follow(ctx, changes);
                true
            }
            Msg::Light(lit) => {
                self.stage.lit = lit;
                self.paint();
                false
            }
            Msg::InSight(is_in_sight) => {
                self.is_in_sight = is_in_sight;
                self.follow_with_frames(ctx);
                false
            }
            Msg::Point(operations) => {
                if !operations.is_empty() {
                    self.store.guided_mut(|run| run.figure = Some(Figure::Time));
                    self.bring_into_view(".own");
                }
                self.pointed = Evidence { operations, ..Evidence::default() };
                true
            }
            Msg::Mark(evidence) => {
                self.pointed = evidence;
                true
            }
            Msg::Key(action) => self.key(ctx, action),
            Msg::Toggle(drawer) => {
                self.toggle(drawer);
                // The moment that is shared must not move on.
                let is_shared = matches!(drawer, Drawer::Share | Drawer::Embed) && self.drawers.contains(&drawer);
                if is_shared && self.store.read(Player::is_playing) {
                    self.command(ctx, Command::Pause);
                }
                true
            }
            Msg::Figure(figure) => {
                self.store.guided_mut(|run| run.figure = figure);
                self.follow_with_address(ctx);
                self.store.touch();
                true
            }
            Msg::Tab(tab) => {
                self.tab = Some(tab);
                let figure = (tab == Tab::Figures).then(|| self.store.guided(GuidedPlayer::shown_figure));
                self.receive(ctx, Msg::Figure(figure))
            }
            Msg::Judged(judged) => {
                self.judged = Some(judged);
                true
            }
            Msg::Solved(by) => {
                self.report_solved(ctx, by);
                false
            }
            Msg::Resized => {
                self.store.guided_mut(|run| run.reduces_motion = prefers_reduced_motion());
                true
            }
            Msg::Hidden => {
                // Time in a hidden tab doesn't count.
                self.frames.rest();
                false
            }
            Msg::Notice(notice) => {
                self.notice = notice;
                true
            }
        }
    }

    fn command(&mut self, ctx: &Context<Self>, command: Command) -> bool {
        self.stage.has_menu = false;
        if matches!(command, Command::ShowStep(_)) {
            self.bring_into_view(".stage");
        }
        self.change(ctx, |run| run.apply(command))
    }

    /// Changes the run, and shows the result or why it was refused.
    fn change(
        &mut self,
        ctx: &Context<Self>,
        change: impl FnOnce(&mut GuidedPlayer) -> Result<Changes, CommandError>,
    ) -> bool {
        match self.store.guided_mut(change) {
            Ok(changes) => {
                if changes.any() {
                    self.notice = None;
                }
                self.follow(ctx, changes);
            }
            Err(error) => self.notice = Some(sentence(&error.to_string()).into()),
        }
        true
    }

    fn follow(&mut self, ctx: &Context<Self>, changes: Changes) {
        if changes.run {
            self.select(Selection::Nothing, false);
        }
        if changes.recording {
            self.pointed = Evidence::default();
        }
        self.follow_with_frames(ctx);
        let is_playing = self.store.read(Player::is_playing);
        if changes.recording || (changes.any() && !is_playing) {
            self.follow_with_address(ctx);
        }
        // While the player travels to a distant moment, panels don't show the moments in between.
        if !self.store.read(Player::is_seeking) {
            self.store.touch();
        }
        report_changes(ctx, changes);
    }

    /// Requests animation frames while the run moves and is visible.
    fn follow_with_frames(&mut self, ctx: &Context<Self>) {
        match (self.store.read(is_moving), self.is_in_sight) {
            (true, true) => self.request_frame(ctx),
            (true, false) => self.frames.stop(),
            (false, _) => self.frames.rest(),
        }
    }

    fn request_frame(&mut self, ctx: &Context<Self>) {
        if self.store.guided_mut(GuidedPlayer::is_dormant) {
            return self.frames.stop();
        }
        let rest_ms = self.store.guided_mut(GuidedPlayer::rest_ms).unwrap_or_default();
        self.frames.request_after(rest_ms, ctx.link().callback(Msg::Frame));
    }

    fn frame(&mut self, ctx: &Context<Self>, now_ms: f64) -> bool {
        let elapsed_ms = self.frames.arrived(now_ms);
        let elapsed_ms = if self.stage.holds_time() { 0.0 } else { elapsed_ms };
        let is_fast = self.store.read(|player| player.speed().factor() > 1.0);
        let every_ms = if is_fast { FAST_PANELS_EVERY_MS } else { PANELS_EVERY_MS };
        let draws_panels = now_ms - self.panels_drawn_ms >= every_ms / f64::from(TURNS);
        if draws_panels {
            self.turns.next();
        }
        // A frame that draws the panels has little time left for the run.
        let until_ms = frame::elapsed_ms() + if draws_panels { FRAME_MS / 6.0 } else { FRAME_MS };
        let passed = self.store.guided_mut(|run| run.advance(elapsed_ms, || frame::elapsed_ms() < until_ms));
        let Ok(changes) = passed else { return self.change(ctx, |_| passed) };
        if self.store.read(is_moving) && self.is_in_sight {
            self.request_frame(ctx);
        }
        if self.store.read(Player::is_seeking) && !changes.playback {
            // While the player travels to a distant moment, nothing is drawn.
            return false;
        }
        // When the run pauses, panels change at once, such as the text of a scene.
        let has_paused = !self.store.read(Player::is_playing);
        if has_paused || changes.playback {
            self.render_all();
        }
        if changes.playback || (changes.any() && has_paused) {
            // A guarantee broke, the player has reached its destination, or a scene has moved on.
            self.follow(ctx, changes);
            return true;
        }
        if changes.any() {
            // A figure is drawn in one frame and shown in the next, so that neither takes long.
            if draws_panels && self.turns.is_due(PanelGroup::Figure) {
                self.prepare_figure();
            } else {
                self.show_figure();
            }
            self.paint();
            report_changes(ctx, changes);
        }
        let is_time = draws_panels || has_paused;
        if is_time {
            self.panels_drawn_ms = now_ms;
            if self.turns.is_due(PanelGroup::Time)
                && let Some(words) = self.store.write(|player| self.memory.check(player))
            {
                self.notice = Some(words.into());
            }
            self.store.touch();
        }
        is_time
    }

    /// Finds an element inside this component. The page may contain several.
    fn find(&self, selector: &str) -> Option<Element> {
        focus::near(&self.stage.canvas.node.cast()?, selector)
    }

    /// Scrolls to an element if it is out of sight.
    fn bring_into_view(&self, selector: &str) {
        if let Some(element) = self.find(selector) {
            focus::scroll_to(&element, ScrollLogicalPosition::Nearest);
        }
    }
}

/// Whether the run needs another frame.
fn is_moving(player: &Player) -> bool {
    player.is_playing() || player.is_seeking()
}

/// Reports changes to the page that embeds the run.
fn report_changes(ctx: &Context<App>, changes: Changes) {
    if let Some(embedded) = ctx.props().embedded() {
        embedded.on_change.emit(changes);
    }
}
