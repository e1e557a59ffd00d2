//! The methods of [`App`] that handle its messages: the reader's clicks, gestures and keys, and reports from elsewhere.

use kvs_draw::stage::{Intent, StagePart, menu};
use kvs_lesson::work::JobReport;
use kvs_player::{Command, Player};
use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use yew::Context;

use super::listeners::listeners;
use super::solved::SolvedReporter;
use super::{App, Drawer, Msg, keys};
use crate::model::anomaly::Evidence;
use crate::model::compare::Side;
use crate::model::glossary::Term;
use crate::model::guide::{GuideEvent, GuidedPlayer};
use crate::model::keymap::KeyAction;
use crate::ui::frame::prefers_reduced_motion;
use crate::ui::gesture::{Gesture, InputDevice};

impl App {
    /// Handles a message. Returns whether the app must render again.
    pub(super) fn handle_message(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        match msg {
            Msg::Command(command) => self.apply_command(ctx, command),
            Msg::Guide(event) => self.handle_guide_event(ctx, event),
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

    pub(super) fn turn_to(&mut self, side: Side) {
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
}
