//! The methods of [`WorkbenchPanel`] that are specific to lattice exercises.
//!
//! In these exercises, the reader writes a value that replicas merge, and the scene lists the checks that it must
//! pass. The run pane shows an [interactive figure](super::lattice_figure). On the first tab, the banner above the
//! figure gives the scene's task, and on the other tabs it gives the verdict.

use kvs_lesson::workbench::TestState;
use kvs_lesson::workbench::lattice::{Help, LatticeSession, LatticeVerdict};
use kvs_sim::schedule::LatticeScene;
use kvs_sim::words::counted;
use yew::prelude::*;

use super::banner::{Banner, BannerKind};
use super::widgets::button;
use super::{Msg, WorkbenchPanel, WorkbenchTab};

impl WorkbenchPanel {
    /// Returns the lattice exercise and the run in its figure, if the run pane currently shows that figure.
    pub(super) fn visible_lattice(&self) -> Option<(&LatticeScene, &LatticeSession)> {
        self.scene.header.lattice.as_ref().zip(self.bench.session())
    }

    pub(super) fn is_lattice_puzzle_won(&self) -> bool {
        self.bench
            .session()
            .and_then(LatticeSession::view)
            .is_some_and(|view| view.is_won)
    }

    pub(super) fn lattice_pane(&self, scene: &LatticeScene, session: &LatticeSession, clients: &[String]) -> Html {
        let is_on_scene_tab = self.tab == WorkbenchTab::Scene;
        let banner = if is_on_scene_tab {
            self.lattice_task_banner(scene, session)
        } else {
            self.lattice_verdict_banner(scene)
        };

        let mut help_buttons = Vec::new();
        if is_on_scene_tab && scene.goal.is_some() {
            let on_hint = (!self.is_lattice_puzzle_won()).then(|| self.on_click(|| Msg::Help(Help::Hint)));
            help_buttons.push(button("Hint", "scene-hint", on_hint));
            help_buttons.push(button(
                "Show me",
                "scene-show",
                Some(self.on_click(|| Msg::Help(Help::Solution))),
            ));
        }

        self.tools
            .lattice_figure(&banner, session, &scene.checks, clients, help_buttons)
    }

    fn lattice_task_banner(&self, scene: &LatticeScene, session: &LatticeSession) -> Banner {
        let is_starting_code = *self.bench.draft() == self.bench.exercise().start;
        let default_remark = if is_starting_code {
            ""
        } else {
            "The replicas run your version of the code."
        };
        let remark = self.tools.notice.as_deref().unwrap_or(default_remark);

        if let Some(goal) = &scene.goal
            && self.is_lattice_puzzle_won()
        {
            let credit = if session.reader_moved_last() {
                "You did it."
            } else {
                "My solution."
            };
            // `goal.done` explains why the starting code fails. Omit it if the reader has changed the code, since it
            // may no longer apply.
            let explanation = if is_starting_code { goal.done.as_str() } else { "" };
            Banner::new(BannerKind::Won, &format!("**{credit}** {explanation}"), remark)
        } else {
            Banner::new(BannerKind::Task, &scene.text, remark)
        }
    }

    fn lattice_verdict_banner(&self, scene: &LatticeScene) -> Banner {
        let Some(verdict) = self.lattice_verdict() else {
            return if self.test.is_running() {
                Banner::new(BannerKind::Testing, "Testing your code…", "")
            } else {
                Banner::for_untested_lattice(&self.bench)
            };
        };

        let mut banner = if let Some(counterexample) = &verdict.counterexample {
            Banner::new(BannerKind::Fails, &counterexample.headline, "")
        } else if let Some(traced) = self.bench.test().and_then(TestState::traced_run) {
            // The lattice passed its own checks, but failed when a store used it in a random run. Report that failure
            // here too, even though the figure doesn't show that run.
            Banner::new(BannerKind::Fails, &traced.headline, "")
        } else {
            success_banner(verdict, scene.search_depth)
        };
        let has_passed = banner.kind != BannerKind::Fails;
        if let Some(suggestion) = self.bench.suggestion()
            && suggestion.answer.is_right == has_passed
        {
            banner.remark.clone_from(&suggestion.answer.why);
        }
        banner
    }

    /// Returns the result of the last test, unless the code has changed since then.
    fn lattice_verdict(&self) -> Option<&LatticeVerdict> {
        if self.bench.is_stale() {
            None
        } else {
            self.bench.test()?.lattice_verdict.as_ref()
        }
    }

    /// Renders the checks that the code must pass, each with its result.
    pub(super) fn lattice_checklist(&self) -> Option<Html> {
        let scene = self.scene.header.lattice.as_ref()?;
        if self.tab == WorkbenchTab::Scene {
            return None;
        }

        let has_error = self.bench.error().is_some();
        let verdict = if has_error { None } else { self.lattice_verdict() };
        let items = scene.checks.iter().enumerate().map(|(index, check)| {
            // `verdict.passed` counts the checks before the first failure. The checks after that failure have no
            // result.
            let class = match verdict {
                Some(verdict) if index < verdict.passed => "done",
                Some(verdict) if index == verdict.passed => "failed",
                _ => "open",
            };
            html! { <li {class}>{ check.title() }</li> }
        });
        Some(html! { <ul class="bench-demands" data-testid="checks">{ for items }</ul> })
    }
}

/// Returns the banner for a lattice that has passed its test. `max_updates` is the most updates per run that the test's
/// exhaustive search tried.
fn success_banner(verdict: &LatticeVerdict, max_updates: u8) -> Banner {
    // Don't claim that all runs were tried if the merge breaks a lattice law. Such a merge can produce new states
    // forever.
    let extent = if verdict.is_exhaustive && !verdict.breaks_other_law {
        "all"
    } else {
        "some"
    };
    let random_runs = match verdict.random_runs {
        0 => String::new(),
        runs => format!(", and {} of a store that gossips", counted(runs as usize, "random run")),
    };
    let limit = if verdict.is_cut_short {
        "Your code was too slow for the rest of the test."
    } else {
        "That is not a proof."
    };
    let remark = format!("The test tried {extent} runs with up to {max_updates} updates{random_runs}. {limit}");

    let caveat = if verdict.breaks_other_law {
        " But it breaks a law that we'll get to later."
    } else {
        ""
    };
    Banner::new(
        BannerKind::Passes,
        &format!("**Your code passes this scene's checks.**{caveat}"),
        &remark,
    )
}
