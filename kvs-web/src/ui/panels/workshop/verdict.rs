//! The [`Workshop`]'s "Verdict" tab: a banner with the result of the tests, and the debugger if a run has failed.

use kvs_lesson::words::sentence;
use kvs_lesson::workbench::{TestPhase, TestState, TestVerdict, TracedRun};
use yew::prelude::*;

use super::testing::TestConclusion;
use super::{Msg, Workshop, WorkshopTab};
use crate::ui::panels::workbench::banner::{Banner, BannerKind};
use crate::ui::panels::workbench::widgets::{button, progress_bar};

impl Workshop {
    pub(super) fn test_result(&self) -> Html {
        let banner = self.verdict_banner();
        let Some(test) = self.failed_test() else {
            return html! { <>{ banner }{ self.progress_footer() }</> };
        };

        let failure = html! { <>
            { self.failed_requirement() }
            { self.tools.debugger(test, &self.clients, None) }
        </> };
        html! { <>{ banner }{ failure }</> }
    }

    /// Returns the last test, if it has found a failing run.
    pub(super) fn failed_test(&self) -> Option<&TestState> {
        self.bench.test().filter(|test| test.traced_run().is_some())
    }

    pub(super) fn verdict_banner(&self) -> Html {
        let verdict = self.bench.test().and_then(|test| test.verdict.as_ref());
        let mut banner = match verdict {
            Some(TestVerdict::Fails(traced)) => {
                Banner::new(BannerKind::Fails, &traced.headline, &self.failure_remark(traced))
            }
            Some(TestVerdict::Error(error)) => Banner::new(
                BannerKind::Error,
                &format!("The code has an error on line {}.", error.line),
                "",
            ),
            _ => self.status_banner(),
        };

        banner.is_stale = self.bench.is_stale();
        if banner.is_stale && banner.kind != BannerKind::Idle {
            banner.remark = "This result is from before your last change.".into();
        }
        banner.view(&self.clients)
    }

    /// Returns the banner to show as long as no test has found a mistake in the code.
    fn status_banner(&self) -> Banner {
        match &self.tests.conclusion {
            Some(TestConclusion::Aborted { reason }) => Banner::new(BannerKind::Error, &sentence(reason), ""),
            Some(TestConclusion::Passed { coverage }) => {
                let is_lab = self.open.file.lab().is_some();
                let headline = if is_lab {
                    "**Your code passes all parts.**"
                } else {
                    "**No run fails.**"
                };
                Banner::new(
                    BannerKind::Passes,
                    headline,
                    &format!("{coverage} That is not a proof."),
                )
            }
            None if self.tests.is_busy() => Banner::new(BannerKind::Testing, "Testing your code…", ""),
            None => Banner::new(BannerKind::Idle, self.invitation_to_test(), ""),
        }
    }

    fn invitation_to_test(&self) -> &'static str {
        if self.open.file.lab().is_some() {
            "Test it. If a test fails, you will see its run here."
        } else if self.bench.is_lattice() {
            "Test it: random runs try to break the laws."
        } else {
            "Test it: random runs with faults try to break the claims of `server`."
        }
    }

    /// Says which random run has failed, and explains the step that is circled in the diagram.
    fn failure_remark(&self, traced: &TracedRun) -> String {
        if self.tests.is_busy() {
            return "Looking for a smaller run…".into();
        }

        let passed_runs = self.bench.test().and_then(|test| test.runs_of(TestPhase::Search));
        let mut remark = passed_runs
            .map(|passed| format!("Random run {}. ", passed + 1))
            .unwrap_or_default();

        // Only mention the circled step on the Verdict tab. The banner also appears above the list of a lab's tests,
        // where there is no diagram.
        let shows_circle = self.tab == WorkshopTab::Verdict && traced.run.mistake.is_some();
        if shows_circle && traced.panic.is_none() {
            remark.push_str("The check fails after the circled step. The mistake may be earlier.");
        }
        remark
    }

    /// While tests are running, renders their progress and a button that stops them.
    pub(super) fn progress_footer(&self) -> Option<Html> {
        if !self.tests.is_busy() {
            return None;
        }

        let stop = button("Stop", "stop-tests", Some(self.on_click(|| Msg::StopTests)));
        let progress = self
            .tests
            .search
            .as_ref()
            .map(|search| progress_bar(search.passed_runs, search.total_runs));
        Some(html! { <footer>{ stop }{ progress }</footer> })
    }
}
