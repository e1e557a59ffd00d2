//! The Workshop, a page on which the reader writes a whole store or lattice as one Rust file.
//!
//! The editor is on one side. The other side has tabs for a live cluster that runs the file, and for the results of its
//! tests. The editor, the cluster and the debugger are shared with the [workbench](super::workbench).
//!
//! This module holds the page's state, and [`layout`] renders it. [`files`] saves, imports and exports files.
//! [`testing`] runs the tests on workers, and [`verdict`] shows their result. If the file is a solution to one of the
//! book's labs, [`lab`] lists that lab's tests.

mod files;
mod lab;
mod layout;
mod testing;
mod verdict;

use kvs_interpreter::LineValues;
use kvs_lesson::work::JobReport;
use kvs_lesson::workbench::live::LiveMode;
use kvs_lesson::workbench::{Bench, Draft, Submission, TaskReply, naming_config};
use kvs_lesson::workshop::{LabProgress, OpenFile};
use kvs_process::store::Names;
use yew::prelude::*;

use self::files::{FileCommand, with_saved_files};
use self::testing::FileTests;
use super::workbench::cluster::ClusterEvent;
use super::workbench::editor::EditorEvent;
use super::workbench::tools::{CodeTools, ToolMsg};

#[derive(PartialEq, Properties)]
pub struct WorkshopProps {
    /// Increases with each navigation, so that following a link reopens its file even if the address is the same.
    pub number: u32,
    /// The part of the address after `workshop/`.
    pub file: String,
}

pub enum Msg {
    Tool(ToolMsg),
    OpenTab(WorkshopTab),
    ShowPane(WorkshopPane),
    /// Opens or closes the "Share, save…" drawer.
    ToggleDrawer,
    File(FileCommand),
    Cluster(ClusterEvent),
    /// Runs the tests of a lab, starting at the part with this number.
    TestPart(usize),
    /// A report from a worker. `generation` identifies the round of tests that the worker belongs to.
    TestReport {
        generation: u32,
        report: JobReport,
    },
    StopTests,
}

/// One of the two sides of the Workshop. A narrow screen shows only one at a time.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum WorkshopPane {
    Code,
    Run,
}

/// A tab of the Workshop's run pane.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum WorkshopTab {
    Cluster(LiveMode),
    /// The interactive figure for a file that defines a lattice.
    Lattice,
    /// The list of a lab's tests.
    Parts,
    Verdict,
}

/// The Yew component for the whole page.
pub struct Workshop {
    link: html::Scope<Self>,
    /// The file in the editor, and where it comes from.
    open: OpenFile,
    /// The code in the editor, with its errors and the verdict of its last test.
    bench: Bench,
    tools: CodeTools,
    tests: FileTests,
    /// The latest version of the code that had no errors, which is the version that the cluster runs.
    valid_code: Option<Submission>,
    /// The name of the server that took the cluster's last step, and the values to show next to its code.
    cluster_values: Option<(String, Vec<LineValues>)>,
    /// The names of the clients.
    clients: Vec<String>,
    tab: WorkshopTab,
    /// The pane that a narrow screen shows.
    front_pane: WorkshopPane,
    is_drawer_open: bool,
}

impl Component for Workshop {
    type Message = Msg;
    type Properties = WorkshopProps;

    fn create(ctx: &Context<Self>) -> Self {
        let link = ctx.link().clone();
        // Start with the reader's most recent file. It stays open if the URL turns out not to name a valid file.
        let open = with_saved_files(|saved| saved.latest());
        let config = naming_config();
        let clients = config
            .client_ids()
            .map(|client| Names::new(&config).name(client).into())
            .collect();

        let mut workshop = Self {
            bench: Bench::from_file(&open.file.text),
            tools: CodeTools::new(None, link.callback(Msg::Tool)),
            tests: FileTests::default(),
            link,
            open,
            valid_code: None,
            cluster_values: None,
            clients,
            tab: WorkshopTab::Verdict,
            front_pane: WorkshopPane::Code,
            is_drawer_open: false,
        };
        workshop.open_address(&ctx.props().file);
        workshop
    }

    fn changed(&mut self, ctx: &Context<Self>, _: &WorkshopProps) -> bool {
        self.open_address(&ctx.props().file);
        true
    }

    fn update(&mut self, _: &Context<Self>, msg: Msg) -> bool {
        match msg {
            Msg::Tool(ToolMsg::Editor(EditorEvent::Edit(draft))) => self.edit(draft.text()),
            Msg::Tool(ToolMsg::Editor(EditorEvent::Test)) => {
                let part = self.tests.current_part().unwrap_or(1);
                self.start_tests(self.open.file.lab().map(|lab| LabProgress::resumed(lab, part)));
            }
            Msg::Tool(msg) => self.update_tools(msg),
            Msg::OpenTab(tab) => {
                self.tab = tab;
                self.front_pane = WorkshopPane::Run;
            }
            Msg::ShowPane(pane) => self.front_pane = pane,
            Msg::ToggleDrawer => self.is_drawer_open = !self.is_drawer_open,
            Msg::File(command) => self.run_file_command(command),
            Msg::Cluster(ClusterEvent::Values(values)) => self.cluster_values = values,
            Msg::Cluster(ClusterEvent::Explained(verdict)) => self.show_cluster_failure(verdict),
            Msg::TestPart(part) => self.start_tests(self.open.file.lab().map(|lab| LabProgress::new(lab, part))),
            Msg::TestReport { generation, report } => self.handle_test_report(generation, report),
            Msg::StopTests => self.tests.stop(),
        }
        self.sync_lattice_tab();
        true
    }

    fn view(&self, _: &Context<Self>) -> Html {
        self.page()
    }

    fn rendered(&mut self, _: &Context<Self>, _first_render: bool) {
        self.tools.refresh_picture(&self.bench);
    }
}

impl Workshop {
    /// Opens the file that `address` refers to. If that fails, the current file stays open, and a notice says why.
    fn open_address(&mut self, address: &str) {
        match with_saved_files(|saved| saved.open(address)) {
            Ok(open) => {
                self.open_file(open);
                self.tools.notice = with_saved_files(|saved| saved.problem()).map(|problem| problem.to_string());
            }
            Err(error) => {
                self.open_file(self.open.clone());
                self.tools.notice = Some(error.to_string());
            }
        }
    }

    /// Puts a file into the editor, and discards the cluster and the test results.
    fn open_file(&mut self, open: OpenFile) {
        self.bench = Bench::from_file(&open.file.text);
        self.open = open;

        self.valid_code = None;
        self.cluster_values = None;
        self.is_drawer_open = false;
        self.tools.notice = None;
        self.tab = self.default_tab();
        self.tests.clear();

        self.tools.replace_text();
        // Update the visibility of the lattice figure first, because it affects how `check` checks the code.
        self.sync_lattice_tab();
        self.tools.check(&self.bench);
    }

    fn default_tab(&self) -> WorkshopTab {
        match self.open.file.lab() {
            Some(_) => WorkshopTab::Parts,
            None if self.bench.is_lattice() => WorkshopTab::Lattice,
            None => WorkshopTab::Cluster(LiveMode::Stage),
        }
    }

    /// Tells `self.bench` whether the lattice figure is visible. If the Lattice tab is open but the file no longer
    /// defines a lattice, switches to the default tab first.
    fn sync_lattice_tab(&mut self) {
        if self.tab == WorkshopTab::Lattice && !self.bench.is_lattice() {
            self.tab = self.default_tab();
        }
        self.bench.show_figure(self.tab == WorkshopTab::Lattice);
    }

    fn edit(&mut self, text: String) {
        self.bench.edit(Draft::whole(&text));
        self.tests.stop();
        self.tools.check_soon();
        self.save(self.open.file.clone().with_text(text));
    }

    fn update_tools(&mut self, msg: ToolMsg) {
        // As soon as a check finds no error in the current text, the cluster switches to that text.
        if let ToolMsg::WorkerReport(JobReport::Workbench(TaskReply::Checked(text, None))) = &msg
            && *text == self.bench.draft().text()
        {
            self.valid_code = Some(self.bench.submission());
        }
        self.tools.update(msg, &mut self.bench);
    }

    /// Whether the cluster runs the text in the editor.
    fn is_cluster_current(&self) -> bool {
        self.valid_code
            .as_ref()
            .is_some_and(|valid| valid.draft == *self.bench.draft())
    }

    fn on_click(&self, msg: impl Fn() -> Msg + 'static) -> Callback<MouseEvent> {
        self.link.callback(move |_| msg())
    }
}
