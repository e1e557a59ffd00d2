//! The methods that render the [`Workshop`]: a header with tabs, the pane with the editor, and the pane that shows the
//! selected tab.

use kvs_lesson::workbench::live::LiveMode;
use yew::prelude::*;

use super::{Msg, Workshop, WorkshopPane, WorkshopTab};
use crate::ui::nav::nav;
use crate::ui::panels::workbench::banner::{Banner, BannerKind};
use crate::ui::panels::workbench::cluster::LiveCluster;
use crate::ui::panels::workbench::tools::values_caption;

impl Workshop {
    pub(super) fn page(&self) -> Html {
        let pane_button =
            |pane, testid, label| self.tab_button(self.front_pane == pane, testid, label, move || Msg::ShowPane(pane));
        let front_pane = match self.front_pane {
            WorkshopPane::Code => "code",
            WorkshopPane::Run => "run",
        };
        let class = classes!("workbench", self.bench.is_lattice().then_some("lattice"));

        html! {
            <div class="page workshop">
                { nav(Some("Workshop")) }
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
        tabs.push(button(WorkshopTab::Cluster(LiveMode::Puzzle), "to-network", "Diagram"));
        if self.open.file.lab().is_some() {
            tabs.push(button(WorkshopTab::Parts, "to-parts", "Parts"));
        }
        tabs.push(button(WorkshopTab::Verdict, "to-verdict", "Verdict"));
        tabs
    }

    fn code_pane(&self) -> Html {
        // The editor annotates each line with the values that it computed. Take them from the step that the run pane is
        // showing.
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
            return self.tools.lattice_figure(&banner, session, &self.clients);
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
