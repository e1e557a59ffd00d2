//! [`App`], the component that shows one run, or compares two: on its own page, in a chapter, or on the front page.
//!
//! The app owns the player and the state of the interface, such as the selection and the open drawers. Panels and
//! listeners send it a [`Msg`], it applies the change to the player, and then it updates the panels, the pictures and
//! the URL. Each of its concerns has a type of its own, such as `StageCanvas`, `FigureCanvas`, `Drawers` and
//! `Animation`. Rendering only reads them, through `Parts`, which `layouts`, `comparison` and `scene` arrange.
//!
//! Tests and scripts can rely on these selectors: `[data-node=Lima]`, `[data-link=Tokyo-Lima]` and
//! `[data-message="17"]` on the stage, `[data-guarantee]` with its `data-verdict`, and the `data-testid` of each
//! control and panel.

mod address;
mod animation;
mod anomaly_card;
mod code;
mod comparison;
mod drawer;
mod drawers;
mod figures;
mod keys;
mod layouts;
mod listeners;
mod memory;
mod message;
mod panel_cache;
mod panes;
mod parts;
mod scene;
mod scene_controls;
mod scene_people;
mod seek_status;
mod slow_action;
mod solved;
mod stage;
mod tools;

use std::rc::Rc;

use gloo_events::EventListener;
use kvs_draw::stage::{Intent, StagePart, menu};
use kvs_lesson::playthrough::Pane;
use kvs_lesson::words::sentence;
use kvs_lesson::work::JobReport;
use kvs_player::{Changes, Command, CommandError, Player};
use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use wasm_bindgen::JsValue;
use web_sys::{Element, ScrollLogicalPosition};
use yew::prelude::*;

use self::address::AddressBar;
pub use self::address::PageVisit;
use self::animation::Animation;
use self::anomaly_card::load_stop_setting;
pub use self::drawer::Drawer;
use self::drawer::Drawers;
use self::figures::FigureCanvas;
use self::listeners::listeners;
use self::memory::MemoryMonitor;
pub use self::message::Msg;
use self::panel_cache::{PanelCache, PanelGroup};
use self::slow_action::SlowAction;
use self::solved::SolvedReporter;
use self::stage::{StageCanvas, Stages};
use super::frame::prefers_reduced_motion;
use super::gesture::{Gesture, InputDevice};
use super::nav::nav;
use super::shared_player::SharedPlayer;
use super::{focus, library};
use crate::model::anomaly::Evidence;
use crate::model::compare::{Runs, Side};
use crate::model::front;
use crate::model::glossary::Term;
use crate::model::guide::{GuideEvent, GuidedPlayer};
use crate::model::keymap::KeyAction;
use crate::model::work::Verdicts;

/// The most work that a command does right away. The rest is left to later frames, so that the tab doesn't freeze.
const WORK_LIMIT: u64 = 2_000;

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
    slow_action: Option<SlowAction>,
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
    has_slow_action: bool,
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
            slow_action: None,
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
            has_slow_action: self.slow_action.is_some(),
        };
        let scene = scene::view(parts, self.pane);
        let html = match &ctx.props().location {
            AppLocation::Front => html! {
                <div class="page front-puzzle" data-testid="front-puzzle"><h2>{ front::HEADLINE }</h2>{ scene }</div>
            },
            AppLocation::Chapter(_) if parts.is_comparison() => comparison::in_chapter(parts, &self.stages),
            AppLocation::Page(_) if parts.is_comparison() => comparison::page(parts, &self.stages),
            AppLocation::Chapter(_) if self.has_scene() => {
                html! { <div class="page compact" data-testid="embedded">{ scene }</div> }
            }
            AppLocation::Chapter(_) if self.player.guided(GuidedPlayer::is_zoo) => layouts::zoo_in_chapter(parts),
            AppLocation::Chapter(embedding) => layouts::chapter(parts, embedding),
            AppLocation::Page(_) if self.has_scene() => {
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
    /// Handles a message. Returns whether the app must render again.
    fn handle_message(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        match msg {
            Msg::Command(command) => self.apply_command(ctx, command),
            Msg::Guide(GuideEvent::Scene(action))
                if self.player.read(|player| SlowAction::is_slow(&action, player)) =>
            {
                self.slow_action = Some(SlowAction::new(action, ctx.link().callback(|()| Msg::DoSlowAction)));
            }
            Msg::Guide(event) => self.handle_guide_event(ctx, event),
            Msg::DoSlowAction => {
                if let Some(SlowAction { action, .. }) = self.slow_action.take() {
                    self.handle_guide_event(ctx, GuideEvent::Scene(action));
                }
            }
            Msg::Key(action) => self.handle_key(ctx, action),
            Msg::Select(selection) => self.stages[self.player.side].select(selection),
            Msg::OpenMenu(selection) => self.stages[self.player.side].toggle_menu(selection),
            Msg::Inspect(selection, drawer) => {
                self.stages[self.player.side].select(selection);
                self.next_focus = self.drawers.open(drawer);
            }
            Msg::AddShard(server) => self.change_runs(ctx, |runs, side| runs.side_mut(side).add_shard(server)),
            Msg::TurnTo(side) => self.turn_to(side),
            Msg::Compare(event) => {
                self.turn_to(Side::First);
                self.drawers.close_all();
                self.change_stores(ctx, |runs, _| runs.change_comparison(event));
                self.next_focus = Some(".narration");
            }
            Msg::StopSeek => self.change_runs(ctx, |runs, _| runs.stop()),
            Msg::Redraw => {}
            Msg::ChangedByScript(changes) => {
                self.player.guided_mut(|run| run.on_external_change(changes));
                self.notice = None;
                self.after_change(ctx, changes);
            }
            Msg::ShowOperations(operations) => self.show_operations(operations),
            Msg::ShowEvidence(evidence) => self.figure.evidence = evidence,
            Msg::ToggleDrawer(drawer) => self.toggle_drawer(ctx, drawer),
            Msg::ShowFigure(figure) => self.set_figure(figure),
            Msg::Explain(term) => self.explain(ctx, term),
            Msg::ShowStage => self.bring_into_view(".narration"),
            Msg::Focus(selector) => self.next_focus = Some(selector),
            Msg::Judged(verdicts) => self.verdicts = Some(verdicts),
            Msg::DisplayChanged => {
                for side in Side::BOTH {
                    self.player
                        .on(side)
                        .guided_mut(|run| run.preferences.reduces_motion = prefers_reduced_motion());
                }
            }
            Msg::Notice(notice) => self.notice = notice,

            // The arms below return their own result, because these messages don't always need a render.
            Msg::Frame(now_ms) => return self.handle_frame(ctx, now_ms),
            Msg::Gesture(side, gesture) => return self.handle_gesture(ctx, side, gesture),
            Msg::ShowPane(pane) => {
                let previous = self.pane.replace(pane);
                return previous != Some(pane);
            }
            Msg::Highlight(highlight) => {
                self.stages[Side::First].highlight = highlight;
                self.paint_stage();
                return false;
            }
            Msg::InSight(is_in_sight) => {
                self.animation.is_out_of_sight = !is_in_sight;
                self.update_animation(ctx);
                // On a phone, a menu is fixed to the screen, where it would seem to belong to the next scene.
                return !is_in_sight && self.stages[self.player.side].close_menu();
            }
            Msg::InDocument(is_in_document) => {
                self.listeners = if is_in_document { listeners(ctx) } else { Vec::new() };
                return is_in_document;
            }
            Msg::Solved(solved_by) => {
                self.solved.report_solved(ctx, solved_by);
                return false;
            }
            Msg::Refuted => {
                SolvedReporter::report_refuted(ctx);
                return false;
            }
            Msg::VisibilityChanged => {
                // The run must not jump ahead by the time for which the tab was hidden.
                self.animation.frames.pause();
                return false;
            }
        }
        true
    }

    /// Handles the frame with the timestamp `now_ms`. Returns whether the app must render again.
    fn handle_frame(&mut self, ctx: &Context<Self>, now_ms: f64) -> bool {
        let renders_batch = self.player.read(|player| self.animation.is_batch_due(player, now_ms));
        if renders_batch {
            self.panels.next_batch();
        }
        let was_seeking = self.player.runs(Runs::is_seeking);
        let simulated = self
            .player
            .runs_mut(|runs| self.animation.simulate(runs, now_ms, self.stages.freezes_time()));
        let changes = match simulated {
            Ok(changes) => changes,
            Err(error) => {
                self.show_error(&error);
                return true;
            }
        };
        self.update_animation(ctx);
        if self.player.runs(Runs::is_seeking) && !changes.playback {
            // Nothing but its progress is drawn until the seek has finished.
            return !was_seeking;
        }

        // If the run has paused, render all panels now, because no more frames will come in which they could take
        // turns. Do the same if playback has started or changed its speed.
        let has_paused = !self.player.read(Player::is_playing);
        if has_paused || changes.playback {
            self.invalidate_all();
        }
        if changes.playback || (changes.any() && has_paused) {
            // A guarantee broke, a seek has finished, or a scene has moved on.
            self.after_change(ctx, changes);
            return true;
        }

        if changes.any() {
            // Computing the figure's SVG and putting it into the document are done in consecutive frames, so that
            // neither frame takes long.
            if renders_batch && self.panels.is_due(PanelGroup::Figure) {
                self.player.guided(|run| self.figure.prepare(run));
            } else {
                self.show_figure();
            }
            if let Err(error) = self.player.runs(|runs| self.stages.animate(runs)) {
                self.show_paint_error(&error);
            }
            report_changes(ctx, changes);
        }
        let needs_render = renders_batch || has_paused;
        if needs_render {
            self.refresh_panels(now_ms);
        }
        needs_render
    }

    /// Marks the player as changed, so that the panels in this frame's batch render again.
    fn refresh_panels(&mut self, now_ms: f64) {
        self.animation.panels_rendered_ms = now_ms;
        // The memory needn't be checked with every batch, so only do it with the batch that has the time controls.
        if self.panels.is_due(PanelGroup::Time)
            && let Some(warning) = self.player.write(|player| self.memory.check(player))
        {
            self.notice = Some(warning.into());
        }
        self.player.touch();
    }

    /// Handles a gesture on the stage. Returns whether the app must render again.
    fn handle_gesture(&mut self, ctx: &Context<Self>, side: Side, gesture: Gesture) -> bool {
        let only_hovers = self.stages[side].hover(gesture);
        if only_hovers {
            return false;
        }
        let is_same_side = side == self.player.side;
        self.turn_to(side);
        match self.player.guided(|run| self.stages[side].handle(run, gesture)) {
            Some(Intent::Apply(inputs)) => {
                if self.player.guided(GuidedPlayer::is_zoo) {
                    // On a phone, the caption may have scrolled out of view.
                    self.bring_into_view(".stage");
                }
                self.apply_command(ctx, Command::Inputs(inputs));
                if let Gesture::Activate(StagePart::Message(_) | StagePart::Timeout(_), InputDevice::Key) = gesture {
                    // The focused part is gone now.
                    self.next_focus = Some("[data-message]:not(.past), .moves button");
                }
            }
            Some(Intent::OpenMenu(selection)) => {
                self.stages[side].toggle_menu(selection);
                if let Gesture::Activate(_, InputDevice::Key) = gesture {
                    self.next_focus = Some(".popover :is(.actions button, input)");
                }
            }
            Some(Intent::Impossible(reason)) => self.notice = Some(reason.into()),
            None if is_same_side && self.stages[side].shows_nothing_of(gesture) => return false,
            None if is_same_side && matches!(gesture, Gesture::Move(..) | Gesture::Focus(_)) => {
                self.paint_stage();
                return false;
            }
            None => {}
        }
        true
    }

    /// Repairs one side after the other, because the second may have faults that the first has no counterpart for.
    fn heal_all(&mut self, ctx: &Context<Self>) {
        for side in Side::BOTH {
            if let Some(command) = self.player.on(side).read(menu::heal_all) {
                self.stages.reset();
                self.change_runs(ctx, |runs, _| runs.apply(side, command));
            }
        }
    }

    fn turn_to(&mut self, side: Side) {
        if side != self.player.side {
            self.stages[side.other()].reset();
            self.player.side = side;
        }
    }

    fn handle_key(&mut self, ctx: &Context<Self>, action: KeyAction) {
        match action {
            KeyAction::SelectServer(index) => self
                .player
                .guided(|run| self.stages[self.player.side].choose_server(run, NodeId(index))),
            KeyAction::Wall => ctx
                .link()
                .send_message(Msg::Gesture(self.player.side, Gesture::TogglePicking)),
            KeyAction::Heal => self.heal_all(ctx),
            KeyAction::Help => self.toggle_drawer(ctx, Drawer::Help),
            KeyAction::Escape => self.escape(),
            KeyAction::FullScreen => {
                let is_refused = keys::toggle_full_screen().is_none();
                self.notice = is_refused.then(|| "This browser doesn't allow full screen here.".into());
            }
            _ => {
                let command = self
                    .player
                    .read(|player| keys::command_for(action, player, self.stages[self.player.side].selection()));
                if let Some(command) = command {
                    self.apply_command(ctx, command);
                }
            }
        }
    }

    /// Dismisses the notice, and closes one thing: the focused drawer, what is open on the stage, or the newest drawer.
    fn escape(&mut self) {
        self.notice = None;
        if let Some(drawer) = self.find(".drawer:focus-within") {
            return self.drawers.close_element(&drawer);
        }
        let was_in_use = self.stages.reset();
        if !was_in_use {
            self.drawers.close_newest();
        }
    }

    fn handle_guide_event(&mut self, ctx: &Context<Self>, event: GuideEvent) {
        match event {
            GuideEvent::ShowExample(_) | GuideEvent::RunExperiment(_) => {
                self.stages.reset();
                self.bring_into_view(".stage");
            }
            GuideEvent::OpenStore(_) => return self.change_stores(ctx, |runs, side| runs.handle_event(side, event)),
            GuideEvent::Scene(_) => {
                self.stages[self.player.side].close_menu();
            }
            // Forget the reader's choice of pane, so that the result of the search comes to the front.
            GuideEvent::Searched(JobReport::Found(_)) => self.pane = None,
            _ => {}
        }
        self.change_runs(ctx, |runs, side| runs.handle_event(side, event));
    }

    fn toggle_drawer(&mut self, ctx: &Context<Self>, drawer: Drawer) {
        if self.drawers.is_open(drawer) {
            return self.drawers.close(drawer);
        }
        self.next_focus = self.drawers.open(drawer);
        // Pause, so that the link points to the moment that the user wants to share. The next action ends this pause.
        if matches!(drawer, Drawer::Share | Drawer::Embed) && self.player.read(Player::is_playing) {
            self.change_runs(ctx, |runs, _| runs.apply_directly(Command::Pause));
        }
    }

    /// Holds the run while the reader reads the definition of a term, and lets it go on afterward.
    fn explain(&mut self, ctx: &Context<Self>, term: Option<Term>) {
        let stays_paused = term.is_some() || self.player.read(Player::is_by_hand);
        let command = if stays_paused { Command::Pause } else { Command::Play };
        self.change_runs(ctx, |runs, _| runs.apply_directly(command));
        self.explained_term = term;
    }

    fn show_operations(&mut self, operations: Vec<usize>) {
        if !operations.is_empty() {
            self.player.guided_mut(|run| run.display.figure = Some(Figure::Time));
            self.bring_into_view(".own");
        }
        self.figure.evidence = Evidence {
            operations,
            ..Evidence::default()
        };
    }

    fn set_figure(&mut self, figure: Option<Figure>) {
        self.player.guided_mut(|run| run.display.figure = figure);
        self.next_focus = figure.and(Some(".own select"));
        self.sync_address();
        self.player.touch();
    }

    fn sync_address(&mut self) {
        if let Some(address) = &mut self.address {
            address.sync(&self.player);
        }
    }

    fn preserve_address(&mut self, is_preserved: bool) {
        if let Some(address) = &mut self.address {
            address.preserve(is_preserved, &self.player);
        }
    }

    fn update_animation(&mut self, ctx: &Context<Self>) {
        self.player.runs_mut(|runs| self.animation.update(ctx, runs));
    }

    fn paint_stage(&mut self) {
        if let Err(error) = self.player.runs(|runs| self.stages.paint(runs, self.player.side)) {
            self.show_paint_error(&error);
        }
    }

    /// Shows the figure that was last prepared, unless it is already shown.
    fn show_figure(&mut self) {
        if let Err(error) = self.figure.canvas.show() {
            self.show_paint_error(&error);
        }
    }

    fn show_paint_error(&mut self, error: &JsValue) {
        self.notice = Some(format!("The picture cannot be drawn: {error:?}.").into());
    }

    fn has_scene(&self) -> bool {
        self.player.guided(|run| run.playthrough().is_some())
    }

    /// Makes the next render update all panels and pictures.
    fn invalidate_all(&mut self) {
        self.panels.invalidate_all();
        self.needs_paint = true;
    }

    /// Paints the stage and the figure.
    fn paint_pictures(&mut self, ctx: &Context<Self>) {
        let size = self.stages[self.player.side].canvas.size();
        self.player.guided(|run| self.figure.prepare(run));
        if ctx.props().location == AppLocation::Front {
            self.stages[Side::First].highlight = self.player.guided(front::target);
        }
        self.paint_stage();
        self.show_figure();

        // On a phone, the height of a scene's stage depends on the servers and buttons in it. So painting can resize
        // the stage, which then has to be painted again at its new size.
        if self.has_scene() && self.stages[self.player.side].canvas.size() != size {
            ctx.link().send_message(Msg::Redraw);
        }
    }

    fn apply_command(&mut self, ctx: &Context<Self>, command: Command) {
        self.stages[self.player.side].close_menu();
        if matches!(command, Command::ShowRound(_)) {
            self.bring_into_view(".stage");
        }
        if matches!(command, Command::Reconfigure(_) | Command::SetOption { .. }) {
            self.change_stores(ctx, |runs, side| runs.apply(side, command));
        } else {
            self.change_runs(ctx, |runs, side| runs.apply(side, command));
        }
    }

    /// Like [`change_runs`](Self::change_runs), for a change of the stores, which the browser's Back button undoes.
    fn change_stores(
        &mut self,
        ctx: &Context<Self>,
        change: impl FnOnce(&mut Runs, Side) -> Result<Changes, CommandError>,
    ) {
        let old_link = self.player.runs(Runs::checked_link);
        self.change_runs(ctx, change);
        if !self.has_scene()
            && let Ok(old_link) = old_link
            && let Some(address) = &mut self.address
            && self.player.runs(Runs::link) != old_link
        {
            address.add_entry(&old_link, &self.player);
        }
    }

    /// Changes the runs, and shows either the result or the error. `change` also gets the side that the reader uses.
    fn change_runs(
        &mut self,
        ctx: &Context<Self>,
        change: impl FnOnce(&mut Runs, Side) -> Result<Changes, CommandError>,
    ) {
        match self.player.runs_mut(|runs| change(runs, self.player.side)) {
            Ok(changes) => {
                if changes.any() {
                    self.notice = self.player.runs_mut(Runs::take_remark).map(AttrValue::from);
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
            self.stages.reset();
        }
        if changes.any() {
            self.explained_term = None;
        }
        if changes.recording {
            self.figure.evidence = Evidence::default();
        }

        self.update_animation(ctx);
        let is_playing = self.player.read(Player::is_playing);
        // Back should lead to the round that the reader has seen last, and not to the beginning of her action.
        let shows_own_round = changes.playback && self.player.read(Player::can_undo);
        if changes.recording || shows_own_round || (changes.any() && !is_playing) {
            self.sync_address();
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

/// Returns the player for a new app, with the user's preferences applied and its run or scene started.
fn start_player(location: &AppLocation) -> SharedPlayer {
    let catalog = library().catalog();
    let player = match location {
        AppLocation::Chapter(embedding) => embedding.player.clone(),
        AppLocation::Page(visit) => SharedPlayer::new(GuidedPlayer::for_page(&visit.start, catalog)),
        AppLocation::Front => SharedPlayer::new(GuidedPlayer::from_start(&front::puzzle(library()), catalog)),
    };

    player.guided_mut(|run| {
        run.preferences.reduces_motion = prefers_reduced_motion();
        run.preferences.stops_at_anomalies = load_stop_setting();
    });
    // Ignore the result: opening a run in a new player can't fail.
    let _changes = match location {
        AppLocation::Chapter(_) | AppLocation::Front => player.guided_mut(|run| run.begin([])),
        AppLocation::Page(visit) => player.runs_mut(|runs| runs.open(&visit.start)),
    };
    for side in Side::BOTH {
        player.on(side).write(|player| player.set_work_limit(WORK_LIMIT));
    }
    player
}

/// Reports changes to the page that embeds the run.
fn report_changes(ctx: &Context<App>, changes: Changes) {
    if let Some(embedding) = ctx.props().embedding() {
        embedding.on_change.emit(changes);
    }
}
