//! The events that the workbench handles: the reader's actions, browser events, timers, and reports from workers.
//!
//! [`WorkbenchPanel::update`] dispatches them to the panel's methods in the neighboring modules.

use std::rc::Rc;

use kvs_lesson::work::JobReport;
use kvs_lesson::workbench::lattice::Help;
use kvs_lesson::workbench::{Answer, TestVerdict};
use kvs_lesson::workshop::WorkshopFile;
use yew::Callback;

use super::editor::EditorEvent;
use super::lifecycle::TestId;
use super::tools::ToolMsg;
use super::widgets::download_crate;
use super::{EditorDrawer, WorkbenchPanel, WorkbenchProps, WorkbenchTab};
use crate::ui::worker::time_limit;

pub enum Msg {
    /// An event from the editor, the debugger or the lattice figure.
    Tool(ToolMsg),
    OpenTab(WorkbenchTab),
    ToggleDrawer(EditorDrawer),
    ToggleWholeFile,

    /// Puts the suggestion with this index into the editor, and tests it.
    TrySuggestion(usize),
    /// Puts the book's answer into the editor, and tests it.
    ShowSolution,
    /// Puts one of the reader's saved versions back into the editor.
    Restore(Answer),
    StartOver,
    /// Asks for a hint or the solution in a lattice puzzle.
    Help(Help),

    Download,
    OpenWorkshop,
    /// The reader wants to report a problem. The callback is called with a link to the reader's code.
    ReportProblem(Callback<String>),
    /// The page's URL has changed, and may now contain a shared answer.
    Navigated,

    /// The schedules of the book's scenes have been downloaded. They define the chapter's other exercises.
    ChapterLoaded(Rc<[String]>),
    /// The reader's saved answer to one of the chapter's exercises may have changed, in another workbench or another
    /// browser tab.
    RulesChanged,
    /// Opens the chapter's rule with this index in the editor.
    OpenRule(usize),
    /// The reader wants to keep code that hasn't failed, but behaves differently from the book's.
    AcceptCode,

    /// The schedules that a test replays have arrived.
    ScenesFetched {
        test_id: TestId,
        scenes: Rc<[String]>,
    },
    TestReport(JobReport),
    /// The reader has broken the program in the live cluster, and wants to step through that run.
    Explained(TestVerdict),
    /// The test has run for long enough that a preliminary verdict may be shown.
    VerdictDelayElapsed,
    /// No other message has arrived within the [`time_limit`].
    SilenceTimeout,
}

impl WorkbenchPanel {
    pub(super) fn update(&mut self, msg: Msg, props: &WorkbenchProps) {
        // Any message except the timeout itself restarts the timer, so it only fires when neither the reader nor the
        // workers have sent anything within the time limit.
        self.watchdog = match msg {
            Msg::SilenceTimeout => None,
            _ => Some(self.send_after(time_limit::current_ms(), Msg::SilenceTimeout)),
        };

        match msg {
            Msg::Tool(ToolMsg::Editor(EditorEvent::Edit(draft))) => self.edit(draft),
            Msg::Tool(ToolMsg::Editor(EditorEvent::Test)) => self.test_and_show(),
            Msg::Tool(msg) => self.tools.update(msg, &mut self.bench),
            Msg::OpenTab(tab) => self.open_tab(tab, props),
            Msg::ToggleDrawer(drawer) => self.toggle_drawer(drawer),
            Msg::ToggleWholeFile => self.toggle_whole_file(),

            Msg::TrySuggestion(index) => self.try_suggestion(index),
            Msg::ShowSolution => self.show_solution(),
            Msg::Restore(answer) => self.restore(&answer),
            Msg::StartOver => self.start_over(),
            Msg::Help(help) => {
                if let Some(task) = self.bench.solve_task(help) {
                    self.tools.tasks.push(task);
                }
            }

            Msg::Download => download_crate(&WorkshopFile::from_workbench(&self.bench)),
            Msg::OpenWorkshop => self.open_workshop(),
            Msg::ReportProblem(on_report) => on_report.emit(self.link_to_answer()),
            Msg::Navigated => self.follow_link(),

            Msg::ChapterLoaded(scenes) => self.load_chapter(&scenes),
            Msg::RulesChanged => self.load_rules(self.bench.chapter().clone()),
            Msg::OpenRule(index) => self.open_rule(index),
            Msg::AcceptCode => {
                self.test.is_code_accepted = true;
                self.update_kept_rule();
            }

            Msg::ScenesFetched { test_id, scenes } => self.continue_test(test_id, &scenes),
            Msg::TestReport(report) => self.handle_test_report(report),
            Msg::Explained(verdict) => self.show_cluster_failure(verdict),
            Msg::VerdictDelayElapsed => self.test.reveal_verdict(),
            Msg::SilenceTimeout => self.stop_silent_workers(),
        }
    }

    fn open_tab(&mut self, tab: WorkbenchTab, props: &WorkbenchProps) {
        let starts_fixing = self.tab == WorkbenchTab::Scene && tab == WorkbenchTab::Code;
        if starts_fixing && self.is_untouched() && !self.has_unsolved_puzzle(props) {
            // Test the starting code right away, so that the reader sees how it fails, along with the runtime values
            // that are available for a fix. `start_test` also switches the tab.
            self.start_test();
            return;
        }

        self.tab = tab;
        // In a lattice exercise, the figure and the debugger share a pane. The scene tab always shows the figure. The
        // other tabs show the debugger instead if a test of the current code has found a run to step through.
        let has_traced_run =
            self.bench.test().is_some_and(|test| test.traced_run().is_some()) && !self.bench.is_stale();
        self.bench.show_figure(tab == WorkbenchTab::Scene || !has_traced_run);
    }

    fn toggle_drawer(&mut self, drawer: EditorDrawer) {
        // The "More" drawer lists the saved versions, and another browser tab may have added some.
        self.saved_work.load_versions();
        self.drawer = if self.drawer == Some(drawer) {
            None
        } else {
            Some(drawer)
        };
    }

    fn toggle_whole_file(&mut self) {
        self.is_whole_file = !self.is_whole_file;
        self.drawer = None;
        self.tab = WorkbenchTab::Code;
    }
}
