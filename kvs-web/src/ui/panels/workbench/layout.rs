//! The outer layout of a [`WorkbenchPanel`]: its header, its tabs, and the panes for the scene, the code and the run.
//!
//! All three panes are always rendered. `workbench.css` decides which are visible, based on the available width and the
//! `data-tab` attribute.

use web_sys::{Element, ScrollLogicalPosition};
use yew::prelude::*;

use super::{Msg, WorkbenchPanel, WorkbenchProps, WorkbenchTab};
use crate::ui::focus;

impl WorkbenchPanel {
    pub(super) fn view(&self, props: &WorkbenchProps) -> Html {
        let front_pane = match self.tab {
            // A lattice exercise doesn't use the scene pane. The reader plays in the figure in the run pane instead.
            WorkbenchTab::Scene if self.visible_lattice().is_some() => "run",
            WorkbenchTab::Scene => "scene",
            WorkbenchTab::Code => "code",
            WorkbenchTab::Run | WorkbenchTab::Cluster(_) => "run",
        };
        let class = classes!(
            "workbench",
            self.bench.is_lattice().then_some("lattice"),
            if self.ends_chapter() { "ending" } else { "exercise" }
        );

        html! {
            <div {class} ref={self.root.clone()} data-tab={front_pane} data-testid="workbench">
                { self.header(props) }
                <div class="bench-scene">{ props.children.clone() }</div>
                <div class="bench-tabs" hidden={!matches!(self.tab, WorkbenchTab::Code | WorkbenchTab::Run)}>
                    { self.tab_button(WorkbenchTab::Code, self.tab == WorkbenchTab::Code, "code-tab", "Code") }
                    { self.tab_button(WorkbenchTab::Run, self.tab == WorkbenchTab::Run, "run-tab", "Run") }
                </div>
                <div class="bench-code">
                    if !self.is_loading_chapter { { self.code_pane() } }
                </div>
                <div class="bench-run">
                    { self.attack_offer(props).unwrap_or_default() }
                    { self.run_pane(&props.clients) }
                </div>
            </div>
        }
    }

    fn header(&self, props: &WorkbenchProps) -> Html {
        let (scene_label, code_label) = match &self.scene.header.lattice {
            Some(lattice) if lattice.goal.is_none() => ("Play it", "Change it"),
            None if self.scene.puzzle.is_none() => ("Watch it", "Fix it"),
            _ => ("Break it", "Fix it"),
        };

        let is_fixing = self.tab != WorkbenchTab::Scene;
        let is_finished = if self.visible_lattice().is_some() {
            self.is_lattice_puzzle_won()
        } else {
            props.is_finished
        };
        let has_won_puzzle = !props.attack.is_empty();
        let scene_class = has_won_puzzle.then_some("done");
        // Once the reader has finished the scene, highlight the code tab as the next step.
        let code_class = (is_finished && !is_fixing).then_some("primary");

        html! {
            <header>
                <b>{ self.scene.header.title.clone() }</b>
                if self.ends_chapter() {
                    { for self.ending_tabs() }
                } else if let Some(back_button) = self.back_to_own_rule() {
                    { back_button }
                } else {
                    { self.styled_tab_button(WorkbenchTab::Scene, !is_fixing, scene_class, "break-it", scene_label) }
                    { self.styled_tab_button(WorkbenchTab::Code, is_fixing, code_class, "fix-it", code_label) }
                }
            </header>
        }
    }

    fn run_pane(&self, clients: &[String]) -> Html {
        if let Some((scene, session)) = self.visible_lattice() {
            self.lattice_pane(scene, session, clients)
        } else if let WorkbenchTab::Cluster(mode) = self.tab {
            self.cluster(mode, clients)
        } else {
            self.test_result(clients)
        }
    }

    pub(super) fn tab_button(
        &self,
        tab: WorkbenchTab,
        is_open: bool,
        testid: &'static str,
        label: &'static str,
    ) -> Html {
        self.styled_tab_button(tab, is_open, None, testid, label)
    }

    fn styled_tab_button(
        &self,
        tab: WorkbenchTab,
        is_open: bool,
        class: Option<&'static str>,
        testid: &'static str,
        label: &'static str,
    ) -> Html {
        html! {
            <button {class} aria-pressed={is_open.to_string()} data-testid={testid}
                onclick={self.on_click(move || Msg::OpenTab(tab))}>
                { label }
            </button>
        }
    }

    /// Scrolls the workbench back into view, because a phone's keyboard may have pushed it up. If the window is too
    /// short for the whole workbench, the verdict takes priority.
    pub(super) fn scroll_to_verdict(&self) {
        let Some(root) = self.root.cast::<Element>() else {
            return;
        };
        focus::scroll_to(&root, ScrollLogicalPosition::Nearest);
        if let Ok(Some(verdict)) = root.query_selector(".bench-verdict") {
            focus::scroll_to(&verdict, ScrollLogicalPosition::Nearest);
        }
    }
}
