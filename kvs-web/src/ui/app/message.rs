//! The messages that panels, listeners and scripts send to the [`App`], and how the app handles them.

use std::rc::Rc;

use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_draw::keyspace::spare_servers;
use kvs_draw::player::statements::Highlight;
use kvs_draw::player::{Changes, Player};
use kvs_lesson::playthrough::{Pane, Success};
use kvs_lesson::work::JobReport;
use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use yew::{AttrValue, Context};

use super::{App, Drawer, SideTab};
use crate::model::anomaly::Evidence;
use crate::model::guide::{GuideEvent, GuidedPlayer};
use crate::model::keymap::KeyAction;
use crate::model::work::Verdicts;
use crate::ui::frame::prefers_reduced_motion;
use crate::ui::gesture::Gesture;

/// A message to [`App`].
pub enum Msg {
    /// Apply a command.
    Command(Command),
    /// Pass a user's action or a worker's report on to the [`GuidedPlayer`].
    Guide(GuideEvent),
    /// An animation frame has arrived, with this timestamp in milliseconds.
    Frame(f64),
    /// Select a node, link or message.
    Select(Selection),
    /// A pointer or the keyboard has done something on the stage.
    Gesture(Gesture),
    /// Add the shard that this spare server belongs to.
    AddShard(NodeId),
    /// Bring a pane of the scene to the front.
    ShowPane(Pane),
    /// Draw the pictures again.
    Redraw,
    /// JavaScript on the embedding page has changed the player.
    ChangedByScript(Changes),
    /// Highlight the node, link or messages that the text of the embedding page refers to.
    Highlight(Highlight),
    /// The app has been scrolled into the viewport (`true`) or out of it (`false`).
    InSight(bool),
    /// Highlight operations in the timeline, by their positions in the history.
    ShowOperations(Vec<usize>),
    /// Highlight the operations and faults that a step of an explanation refers to.
    ShowEvidence(Evidence),
    /// A key was pressed.
    Key(KeyAction),
    /// Open a drawer, or close it if it is open.
    ToggleDrawer(Drawer),
    /// Show this figure beside the stage. `None` hides the figure.
    ShowFigure(Option<Figure>),
    /// Show this tab beside the stage.
    ShowTab(SideTab),
    /// The guarantees have been judged.
    Judged(Rc<Verdicts>),
    /// The workbench reports whether its coding exercise is solved, and if so, by the reader's code or by the author's.
    Solved(Option<Success>),
    /// A run has refuted the code with which the reader had solved the coding exercise.
    Refuted,
    /// The window was resized, or the user's preference for reduced motion changed.
    DisplayChanged,
    /// The tab was hidden or shown again.
    VisibilityChanged,
    /// Show a notice. `None` dismisses the current notice.
    Notice(Option<AttrValue>),
}

impl App {
    /// Handles a message. Returns whether the app must render again.
    pub(super) fn handle_message(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        match msg {
            Msg::Command(command) => self.apply_command(ctx, command),
            Msg::Guide(event) => self.handle_guide_event(ctx, event),
            Msg::Select(selection) => self.select(selection),
            Msg::AddShard(server) => self.add_shard(ctx, server),
            Msg::Redraw => {}
            Msg::ChangedByScript(changes) => {
                self.player.guided_mut(|run| run.on_external_change(changes));
                self.notice = None;
                self.after_change(ctx, changes);
            }
            Msg::ShowOperations(operations) => self.show_operations(operations),
            Msg::ShowEvidence(evidence) => self.evidence = evidence,
            Msg::ToggleDrawer(drawer) => {
                self.toggle_drawer(drawer);
                // Pause, so that the link points to the moment that the user wants to share.
                let is_sharing = matches!(drawer, Drawer::Share | Drawer::Embed) && self.drawers.contains(&drawer);
                if is_sharing && self.player.read(Player::is_playing) {
                    self.apply_command(ctx, Command::Pause);
                }
            }
            Msg::ShowFigure(figure) => self.set_figure(ctx, figure),
            Msg::ShowTab(tab) => {
                self.tab = Some(tab);
                let figure = (tab == SideTab::Figures).then(|| self.player.guided(GuidedPlayer::shown_figure));
                self.set_figure(ctx, figure);
            }
            Msg::Judged(verdicts) => self.verdicts = Some(verdicts),
            Msg::DisplayChanged => self
                .player
                .guided_mut(|run| run.reduces_motion = prefers_reduced_motion()),
            Msg::Notice(notice) => self.notice = notice,

            // The arms below return their own result, because these messages don't always need a render.
            Msg::Frame(now_ms) => return self.handle_frame(ctx, now_ms),
            Msg::Gesture(gesture) => return self.handle_gesture(ctx, gesture),
            Msg::Key(action) => return self.handle_key(ctx, action),
            Msg::ShowPane(pane) => {
                let previous = self.pane.replace(pane);
                return previous != Some(pane);
            }
            Msg::Highlight(highlight) => {
                self.stage.highlight = highlight;
                self.paint_stage();
                return false;
            }
            Msg::InSight(is_in_sight) => {
                self.is_in_sight = is_in_sight;
                self.update_animation(ctx);
                return false;
            }
            Msg::Solved(solved_by) => {
                self.report_solved(ctx, solved_by);
                return false;
            }
            Msg::Refuted => {
                Self::report_refuted(ctx);
                return false;
            }
            Msg::VisibilityChanged => {
                // The run must not jump ahead by the time for which the tab was hidden.
                self.frames.pause();
                return false;
            }
        }
        true
    }

    fn handle_guide_event(&mut self, ctx: &Context<Self>, event: GuideEvent) {
        match event {
            GuideEvent::ShowExample(_) | GuideEvent::RunExperiment(_) => self.bring_into_view(".stage"),
            // Forget the reader's choice of pane, so that the result of the search comes to the front.
            GuideEvent::Searched(JobReport::Found(_)) => self.pane = None,
            _ => {}
        }
        self.change_run(ctx, |run| run.handle_event(event));
    }

    fn add_shard(&mut self, ctx: &Context<Self>, server: NodeId) {
        self.change_run(ctx, |run| {
            let shard = spare_servers(&run.player)
                .into_values()
                .find(|servers| servers.contains(&server));
            let join = run.player.sim().membership_change(&shard.unwrap_or_default(), true)?;
            run.apply(Command::Input(join))
        });
    }

    fn show_operations(&mut self, operations: Vec<usize>) {
        if !operations.is_empty() {
            self.player.guided_mut(|run| run.figure = Some(Figure::Time));
            self.bring_into_view(".own");
        }
        self.evidence = Evidence {
            operations,
            ..Evidence::default()
        };
    }

    fn set_figure(&mut self, ctx: &Context<Self>, figure: Option<Figure>) {
        self.player.guided_mut(|run| run.figure = figure);
        self.sync_address(ctx);
        self.player.touch();
    }
}
