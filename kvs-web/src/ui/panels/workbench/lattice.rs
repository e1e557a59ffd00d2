//! The methods of [`WorkbenchPanel`] that are specific to lattice exercises.
//!
//! In these exercises, the reader writes a value that replicas merge, and the scene lists the checks that it must
//! pass. The run pane shows an [interactive figure](super::lattice_figure). On the first tab, it is in the frame
//! of a scene, with the task. On the other tabs, it is below the verdict.

use kvs_lesson::scene_words::{Mood, SceneWords};
use kvs_lesson::workbench::TestState;
use kvs_lesson::workbench::lattice::{Help, LatticeSession, LatticeVerdict};
use kvs_sim::schedule::LatticeScene;
use kvs_sim::words::counted;
use yew::prelude::*;

use super::banner::{Banner, BannerKind};
use super::lattice_figure::describe_move;
use super::{Msg, WorkbenchPanel, WorkbenchTab};
use crate::ui::panels::scene_frame::{Controls, ReservedSpace, SceneFrame, Words};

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
        if self.tab != WorkbenchTab::Scene {
            let banner = self.lattice_verdict_banner(scene);
            return self.tools.lattice_figure(&banner, session, clients);
        }

        let has_goal = scene.goal.is_some();
        let is_open = has_goal && !self.is_lattice_puzzle_won();
        let frame = SceneFrame {
            class: classes!("scene-lattice"),
            words: Words {
                current: self.lattice_words(scene, session),
                clients,
                reserved: html! { <ReservedSpace scene={self.scene.clone()} /> },
                ..Words::default()
            },
            picture: self.tools.lattice_picture(session, clients),
            controls: Controls {
                hint: is_open.then(|| self.on_click(|| Msg::Help(Help::Hint))),
                show_me: has_goal.then(|| self.on_click(|| Msg::Help(Help::Solution))),
                ..self.tools.lattice_controls(session)
            },
        };
        frame.render()
    }

    fn lattice_words(&self, scene: &LatticeScene, session: &LatticeSession) -> SceneWords {
        let is_starting_code = *self.bench.draft() == self.bench.exercise().start;
        let task = SceneWords::of_task(&scene.text);
        let mut words = match (&scene.goal, session.view()) {
            (Some(goal), Some(view)) if view.is_won => {
                let violation = view.violation.as_deref().unwrap_or_default();
                let mut words = SceneWords::of_success(&scene.text, "", session.reader_moved_last());
                words.headline = violation.into();
                // `goal.done` explains why the starting code fails, so it may not apply to the reader's.
                if is_starting_code {
                    words.reason.clone_from(&goal.done);
                }
                words
            }
            _ if session.hint().is_some() => task.with_feedback(Mood::Hint, "Hint", "Try the marked move."),
            _ if session.is_full() => task.with_feedback(Mood::Missed, "This run is full.", "Go back, or start over."),
            (_, Some(view)) if session.shown() > 0 => SceneWords {
                reason: describe_move(view, ""),
                ..task
            },
            _ => task,
        };
        if let Some(notice) = &self.tools.notice {
            words.note = notice.to_string();
        } else if !is_starting_code {
            words.note = "The replicas run your version of the code.".into();
        }
        words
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
