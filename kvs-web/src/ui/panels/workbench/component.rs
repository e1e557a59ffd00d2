//! The workbench's Yew component, which loads the exercise and then delegates to a [`WorkbenchPanel`].
//!
//! Most scenes contain their own exercise, so their panel opens at once. The scene that ends a chapter combines the
//! exercises of the earlier scenes, so its panel opens only after those scenes have been fetched.

use std::mem;
use std::rc::Rc;

use kvs_lesson::playthrough::Success;
use kvs_lesson::words::sentence;
use kvs_lesson::workbench::{Chapter, Workbench, schedules_of};
use kvs_sim::schedule::ChapterRole;
use yew::prelude::*;

use super::rules::with_kept_rules;
use super::{Msg, SavedWork, WorkbenchPanel, WorkbenchProps, WorkbenchTab};
use crate::ui::panels::problem_report;
use crate::ui::{fetch, library};

/// Loads a scene's exercise, and shows its workbench, or the reason why it can't be opened.
pub struct WorkbenchLoader {
    state: PanelState,
}

impl Component for WorkbenchLoader {
    type Message = Msg;
    type Properties = WorkbenchProps;

    fn create(ctx: &Context<Self>) -> Self {
        let chapter_role = &ctx.props().scene.header.chapter_role;
        if chapter_role.is_some() {
            ctx.link()
                .send_future(async { Msg::ChapterLoaded(fetch::attacks().await) });
        }

        let ends_chapter = *chapter_role == Some(ChapterRole::All);
        let state = if ends_chapter {
            PanelState::Loading
        } else {
            PanelState::open_exercise(ctx)
        };
        Self { state }
    }

    fn changed(&mut self, ctx: &Context<Self>, old: &WorkbenchProps) -> bool {
        let WorkbenchProps { scene, attack, .. } = ctx.props();
        if !Rc::ptr_eq(scene, &old.scene) {
            // Continue the old panel's revision count instead of starting at 0. Yew reuses the editor's DOM element for
            // the new scene, and that element only replaces its text when the revision number changes.
            let revision = self.state.panel_mut().map_or(0, |panel| panel.tools.revision + 1);
            *self = <Self as Component>::create(ctx);
            if let Some(panel) = self.state.panel_mut() {
                panel.tools.revision = revision;
            }
        } else if let Some(panel) = self.state.panel_mut()
            && *attack != old.attack
            && !attack.is_empty()
        {
            // The reader has won the scene's puzzle with new moves.
            panel.save_attack(attack);
        }
        true
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        if matches!(msg, Msg::OpenTab(WorkbenchTab::Scene)) {
            ctx.props().on_reveal.emit(());
        }

        match (&mut self.state, msg) {
            (PanelState::Ready(panel), msg) => {
                let was_solved = panel.solved_by() == Some(Success::Reader);
                panel.update(msg, ctx.props());
                panel.reveal_failure();
                panel.prepare_test();
                if was_solved && panel.is_refuted() {
                    ctx.props().on_refuted.emit(());
                }
            }
            (PanelState::Loading, Msg::ChapterLoaded(scenes)) => self.state = PanelState::open_ending(&scenes, ctx),
            _ => return false,
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        match &self.state {
            PanelState::Loading => html! { <div class="workbench"></div> },
            PanelState::Ready(panel) => {
                let on_report = ctx.props().on_report.clone();
                let report = problem_report::link(panel.on_click(move || Msg::ReportProblem(on_report.clone())));
                html! { <>{ panel.view(ctx.props()) }<p class="scene-links">{ report }</p></> }
            }
            PanelState::Failed { reason } => html! { <>
                { ctx.props().children.clone() }
                <p class="trouble">{ sentence(reason) }</p>
            </> },
        }
    }

    fn rendered(&mut self, ctx: &Context<Self>, _first_render: bool) {
        let Some(panel) = self.state.panel_mut() else { return };
        panel.tools.refresh_picture(&panel.bench);
        if mem::take(&mut panel.needs_scroll) {
            panel.scroll_to_verdict();
        }
        ctx.props().on_solved.emit(panel.solved_by());
    }
}

enum PanelState {
    Loading,
    Ready(Box<WorkbenchPanel>),
    /// The scene's exercise is invalid, or its chapter couldn't be fetched.
    Failed {
        reason: String,
    },
}

impl PanelState {
    fn open_exercise(ctx: &Context<WorkbenchLoader>) -> Self {
        match Workbench::new(&ctx.props().scene) {
            Ok(bench) => Self::Ready(Box::new(WorkbenchPanel::new(bench, ctx))),
            Err(error) => Self::Failed {
                reason: error.to_string(),
            },
        }
    }

    /// Opens the workbench that ends a chapter. `scenes` holds the schedules of the book's scenes.
    fn open_ending(scenes: &[String], ctx: &Context<WorkbenchLoader>) -> Self {
        let scene = &ctx.props().scene;
        let Some(chapter) = Chapter::from_scene(scene, scenes) else {
            return Self::Failed {
                reason: "the rules of this chapter can't be loaded".into(),
            };
        };

        let store = scene.config().name();
        let saved_work = SavedWork::new(scene, &chapter.rules[chapter.open].name);
        let attack_titles = schedules_of(store, scenes, library().catalog())
            .filter_map(|schedule| schedule.header.title)
            .collect();

        match Workbench::in_chapter(scene, with_kept_rules(chapter, scene)) {
            Ok(bench) => Self::Ready(Box::new(WorkbenchPanel {
                saved_work,
                attack_titles,
                is_loading_chapter: false,
                tab: WorkbenchTab::Run,
                ..WorkbenchPanel::new(bench, ctx)
            })),
            Err(error) => Self::Failed {
                reason: error.to_string(),
            },
        }
    }

    fn panel_mut(&mut self) -> Option<&mut WorkbenchPanel> {
        match self {
            Self::Ready(panel) => Some(panel),
            Self::Loading | Self::Failed { .. } => None,
        }
    }
}
