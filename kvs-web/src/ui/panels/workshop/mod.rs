//! The Workshop, a page on which the reader writes a whole store or lattice as one Rust file.
//!
//! The editor is on one side. The other side has tabs for a live cluster that runs the file, and for the results of its
//! tests. The editor, the cluster and the debugger are shared with the [workbench](super::workbench).
//!
//! [`files`] saves, imports and exports files. [`testing`] runs the tests on workers, and [`verdict`] shows their
//! result. If the file is a solution to one of the book's labs, [`lab`] lists that lab's tests.

mod files;
mod lab;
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
use super::workbench::banner::{Banner, BannerKind};
use super::workbench::cluster::{ClusterEvent, LiveCluster};
use super::workbench::editor::EditorEvent;
use super::workbench::tools::{CodeTools, ToolMsg, values_caption};
use crate::ui::nav::nav;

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

/// What the run pane shows.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum WorkshopTab {
    Cluster(LiveMode),
    /// The interactive figure for a file that defines a lattice.
    Lattice,
    /// The list of a lab's tests.
    Parts,
    Verdict,
}

pub struct Workshop {
    link: html::Scope<Self>,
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
    front_pane: WorkshopPane,
    is_drawer_open: bool,
}

impl Component for Workshop {
    type Message = Msg;
    type Properties = WorkshopProps;

    fn create(ctx: &Context<Self>) -> Self {
        let link = ctx.link().clone();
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
        let pane_button =
            |pane, testid, label| self.tab_button(self.front_pane == pane, testid, label, move || Msg::ShowPane(pane));
        let front_pane = match self.front_pane {
            WorkshopPane::Code => "code",
            WorkshopPane::Run => "run",
        };
        let class = classes!("workbench", self.bench.is_lattice().then_some("lattice"));

        html! {
            <div class="page workshop">
                { nav("Workshop") }
                <main>
                    <div {class} data-testid="workshop" data-tab={front_pane}>
                        <header>{ self.file_menu() }{ for self.tabs() }</header>
                        <div class="bench-tabs">
                            { pane_button(WorkshopPane::Code, "code-tab", "Code") }
                            { pane_button(WorkshopPane::Run, "run-tab", "Run") }
                        </div>
                        <div class="bench-code">{ self.code_pane() }</div>
                        <div class="bench-run">{ self.run_pane() }{ self.cluster().unwrap_or_default() }</div>
                    </div>
                </main>
            </div>
        }
    }

    fn rendered(&mut self, _: &Context<Self>, _first_render: bool) {
        self.tools.refresh_picture(&self.bench);
    }
}

impl Workshop {
    /// Opens the file that `address` refers to. If that fails, the current file stays open, and a notice says why.
    fn open_address(&mut self, address: &str) {
        match with_saved_files(|saved| saved.open(address)) {
            Ok(open) => self.open_file(open),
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

    /// Tells the bench whether the lattice figure is visible. Leaves the lattice tab first if an edit has turned the
    /// file into a store.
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

    fn tab_button(
        &self,
        is_open: bool,
        testid: &'static str,
        label: &'static str,
        msg: impl Fn() -> Msg + 'static,
    ) -> Html {
        let onclick = self.on_click(msg);
        html! { <button aria-pressed={is_open.to_string()} data-testid={testid} {onclick}>{ label }</button> }
    }

    /// Renders the tabs that apply to the open file.
    fn tabs(&self) -> Vec<Html> {
        let button = |tab, testid, label| self.tab_button(self.tab == tab, testid, label, move || Msg::OpenTab(tab));

        let mut tabs = Vec::new();
        if self.bench.is_lattice() {
            tabs.push(button(WorkshopTab::Lattice, "to-lattice", "Lattice"));
        }
        tabs.push(button(WorkshopTab::Cluster(LiveMode::Stage), "to-cluster", "Cluster"));
        tabs.push(button(
            WorkshopTab::Cluster(LiveMode::Puzzle),
            "to-network",
            "Be the network",
        ));
        if self.open.file.lab().is_some() {
            tabs.push(button(WorkshopTab::Parts, "to-parts", "Parts"));
        }
        tabs.push(button(WorkshopTab::Verdict, "to-verdict", "Verdict"));
        tabs
    }

    fn code_pane(&self) -> Html {
        let (caption, values) = match (self.tab, &self.cluster_values) {
            (WorkshopTab::Verdict | WorkshopTab::Lattice, _) => (values_caption(&self.bench), self.bench.values()),
            (WorkshopTab::Cluster(LiveMode::Puzzle), Some((server, values))) if self.is_cluster_current() => (
                Some(format!("Showing the values from {server}'s last step.")),
                values.clone(),
            ),
            _ => (None, Vec::new()),
        };
        let prompt = caption.map_or_else(|| self.origin_note(), Html::from);

        let is_drawer_open = self.is_drawer_open;
        let onkeydown = self.link.batch_callback(move |event: KeyboardEvent| {
            (is_drawer_open && event.key() == "Escape").then_some(Msg::ToggleDrawer)
        });

        html! { <>
            <p class="bench-prompt"><small>{ prompt }</small></p>
            { self.tools.editor(self.tools.editor_state(&self.bench, values)) }
            <footer {onkeydown}>
                { self.tools.test_button() }
                <a href="book/reference/rust.html#a-whole-store" target="_blank">{ "Reference" }</a>
                <a href="book/reference/workshop.html" target="_blank">{ "Help" }</a>
                <button aria-expanded={is_drawer_open.to_string()} data-testid="more"
                    onclick={self.on_click(|| Msg::ToggleDrawer)}>
                    { "Share, save…" }
                </button>
                if is_drawer_open { { self.file_drawer() } }
            </footer>
        </> }
    }

    fn run_pane(&self) -> Html {
        if let Some(session) = self.bench.session() {
            let banner = Banner::for_untested_lattice(&self.bench);
            return self
                .tools
                .lattice_figure(&banner, session, &[], &self.clients, Vec::new());
        }

        match self.tab {
            WorkshopTab::Parts if let Some(lab) = self.open.file.lab() => self.lab_parts(lab),
            WorkshopTab::Lattice | WorkshopTab::Parts | WorkshopTab::Verdict => self.test_result(),
            // The cluster is rendered separately, by `Self::cluster`.
            WorkshopTab::Cluster(_) if self.valid_code.is_some() => Html::default(),
            WorkshopTab::Cluster(_) => {
                Banner::new(BannerKind::Idle, "The cluster starts once the code has no errors.", "").view(&[])
            }
        }
    }

    /// Renders the cluster. The component stays mounted while another tab is open, so that its simulation is not lost.
    fn cluster(&self) -> Option<Html> {
        let mode = match self.tab {
            WorkshopTab::Cluster(mode) => Some(mode),
            _ => None,
        };
        Some(html! {
            <LiveCluster code={self.valid_code.clone()?} {mode} is_current={self.is_cluster_current()}
                clients={self.clients.clone()} on_event={self.link.callback(Msg::Cluster)} />
        })
    }
}
