//! Carries the reader's rules from one workbench of a chapter to the next.
//!
//! In some chapters, each exercise is one rule of the same program. Code that passes its test is *kept*: it is saved as
//! the reader's version of that rule, and later workbenches use it instead of the book's version. If a later test fails
//! because of a kept rule, that rule is *blamed*, and the reader can *revisit* it in the same workbench.
//!
//! These are methods of [`WorkbenchPanel`]. Its field `bench`, a [`Workbench`], is tied to one version of the program
//! and to the rule that is open in the editor. So `bench` is rebuilt whenever a different rule is opened, or one of the
//! other rules changes.

use std::mem;

use kvs_lesson::scene::Scene;
use kvs_lesson::workbench::{Answer, Chapter, Rule, TestVerdict, TextOrigin, Workbench};
use yew::prelude::*;

use super::lifecycle::PreviousAnswer;
use super::saved_work::{SavedWork, kept_rule};
use super::widgets::button;
use super::{Msg, WorkbenchPanel, WorkbenchTab};

/// The name of the event that a workbench dispatches on `window` after saving an answer, to notify the other
/// workbenches on the page. The browser's own `storage` event only reaches other tabs.
pub(super) const RULE_EVENT: &str = "kvs-zoo:rule";

/// Returns `chapter` with the reader's saved answer filled in for each exercise that has one.
pub(super) fn with_kept_rules(chapter: Chapter, scene: &Scene) -> Chapter {
    chapter.with_answers(|rule| kept_rule(scene, &rule.name))
}

impl WorkbenchPanel {
    /// Loads the exercises of this workbench's chapter from `scenes`, the schedules of the book's scenes. `scenes` is
    /// empty if the download has failed.
    pub(super) fn load_chapter(&mut self, scenes: &[String]) {
        self.is_loading_chapter = false;
        self.load_rules(Chapter::from_scene(&self.scene, scenes).unwrap_or_default());
        if scenes.is_empty() {
            self.tools.notice = Some("The chapter can't be loaded, so this rule won't carry over.".into());
        }
    }

    /// Reloads the reader's saved answers to the exercises in `chapter`. If any have changed, rebuilds the workbench so
    /// that its program uses them.
    pub(super) fn load_rules(&mut self, chapter: Chapter) {
        let chapter = with_kept_rules(chapter, &self.scene);
        if chapter == *self.bench.chapter() {
            return;
        }

        let Some(old) = self.replace_bench(chapter) else { return };
        if self.should_carry_over_code(&old) {
            self.bench
                .replace(self.bench.exercise().with_answer(&old.answer()), old.origin());
        }
        if self.tab == WorkbenchTab::Scene && self.bench.origin() != TextOrigin::Start {
            self.tab = WorkbenchTab::Code;
        }

        // Test again if the last test blamed another exercise's code, which may now be fixed. Also do so if rebuilding
        // has interrupted a test.
        if old.blamed_rule().is_some() || old.test().is_some_and(|test| test.verdict.is_none()) {
            self.start_test();
        }
    }

    /// Whether the editor should keep the code that it had in `old`, now that `self.bench` has been rebuilt.
    fn should_carry_over_code(&self, old: &Workbench) -> bool {
        if old.chapter().is_revisiting() {
            return old.origin() == TextOrigin::Link;
        }

        match old.origin() {
            TextOrigin::Link => true,
            TextOrigin::Reader => {
                // Keep what the reader typed, with one exception. On the first load, that code is left over from an
                // earlier visit. If the saved answer is a suggestion, assume that the reader picked it more recently,
                // and show the suggestion.
                let is_first_load = old.chapter().rules.is_empty();
                let has_kept_suggestion = matches!(self.bench.origin(), TextOrigin::Suggestion(_));
                !(is_first_load && has_kept_suggestion)
            }
            TextOrigin::Suggestion(_) | TextOrigin::Book => old.test().is_some(),
            TextOrigin::Start | TextOrigin::Skipped => false,
        }
    }

    /// Switches the editor to the chapter's exercise with this index.
    pub(super) fn open_rule(&mut self, index: usize) {
        let is_blamed = self.bench.blamed_rule() == Some(index);
        if is_blamed && !self.bench.is_stale() {
            // Save the code that is about to leave the editor as part of the reader's program, because the failing run
            // may depend on it.
            self.keep_rule(self.bench.answer_to_keep());
        }

        // Take the running test's workers out first, because `replace_bench` would terminate them. They are put back
        // below if the test still applies.
        let activity = self.test.take_activity();
        let chapter = Chapter {
            open: index,
            ..self.bench.chapter().clone()
        };
        let Some(old) = self.replace_bench(chapter) else {
            return;
        };
        self.saved_work = SavedWork::new(&self.scene, &self.bench.chapter().rules[index].name);
        self.tab = WorkbenchTab::Code;

        // Carry the old test over, so that the reader still sees the failing run that points to this rule, or the
        // result for the whole chapter. `adopt_test` only does so if the program's text is unchanged.
        if is_blamed || self.ends_chapter() {
            self.bench.adopt_test(old);
        }
        if self.bench.test().is_some() {
            self.test.enter(activity);
        } else if is_blamed || !self.ends_chapter() {
            self.start_test();
        }
    }

    /// Replaces `self.bench` with a new `Workbench` for `chapter`, and returns the old one. On failure, shows a notice
    /// and returns `None`.
    fn replace_bench(&mut self, chapter: Chapter) -> Option<Workbench> {
        let bench = match Workbench::in_chapter(&self.scene, chapter) {
            Ok(bench) => bench,
            Err(error) => {
                self.abort_test(&error.to_string());
                return None;
            }
        };

        self.tools.replace_text();
        self.test.stop();
        self.drawer = None;
        self.test.previous_answer = None;
        Some(mem::replace(&mut self.bench, bench))
    }

    /// Updates the reader's saved answer after a verdict. Code that passes becomes the saved answer. If the search
    /// through random runs later finds a failure in that code, the previous answer is restored.
    pub(super) fn update_kept_rule(&mut self) {
        if let Some(TestVerdict::MatchesReference(_) | TestVerdict::Differs(_)) = self.latest_verdict() {
            self.keep_tested_code();
        } else if self.bench.blamed_rule().is_none() {
            // The test failed, and no other exercise's code is to blame, so go back to the previous answer.
            self.restore_previous_answer();
        }
    }

    fn keep_tested_code(&mut self) {
        // Never save a suggestion that is known to be wrong. It can appear to pass until the search finds a failing
        // run.
        let is_known_wrong = self
            .bench
            .suggestion()
            .is_some_and(|suggestion| !suggestion.answer.is_right);
        if is_known_wrong || self.needs_acceptance() {
            return;
        }

        // Save the code only once per test, although a test can report several verdicts. Saving it again would
        // overwrite `previous_answer` with the new code.
        if self.test.previous_answer.is_none() && self.bench.chapter().open_rule().is_some() {
            self.test.previous_answer = Some(self.keep_rule(self.bench.answer_to_keep()));
        }
    }

    fn restore_previous_answer(&mut self) {
        let previous = self.test.previous_answer.take();
        if let Some(PreviousAnswer(answer)) = previous {
            // The refuted code may have been saved before, by a test whose search was interrupted.
            let refuted = self.bench.answer();
            self.keep_rule(answer.filter(|answer| *answer != refuted));
        }
    }

    /// Saves `answer` for the exercise that is open in the editor, and notifies the other workbenches. `None` goes back
    /// to the book's version. Returns the answer that was replaced.
    pub(super) fn keep_rule(&mut self, answer: Option<Answer>) -> PreviousAnswer {
        let is_saved = self.saved_work.save_rule(answer.as_ref());
        if !is_saved {
            self.tools.notice = Some("This browser can't save your rules. They carry over only on this page.".into());
        }

        if let Some(window) = web_sys::window()
            && let Ok(event) = Event::new(RULE_EVENT)
        {
            let dispatched = window.dispatch_event(&event);
            debug_assert!(dispatched.is_ok(), "the event is new");
        }
        PreviousAnswer(self.bench.keep(answer))
    }

    /// Whether the reader still has to confirm the code with "Keep my code". This is needed for code that the reader
    /// wrote, and that behaves differently from the book's.
    pub(super) fn needs_acceptance(&self) -> bool {
        let differs = matches!(self.latest_verdict(), Some(TestVerdict::Differs(_)));
        let is_chosen = self.test.is_code_accepted || self.bench.is_kept();
        differs && self.bench.origin() == TextOrigin::Reader && !is_chosen
    }

    /// Renders the line below the verdict. It says which exercise's code has the mistake, or whether the tested code is
    /// now part of the reader's program.
    pub(super) fn rule_status(&self) -> Option<Html> {
        let verdict = self.visible_verdict()?;
        if self.needs_acceptance() && !self.bench.is_stale() {
            return Some(self.offer_to_keep());
        }

        let text = self.describe_rule_status(verdict)?;
        let open_blamed_rule = self.bench.blamed_rule().map(|index| self.rule_button("Open", index));
        Some(html! { <p class="bench-fate" data-testid="fate">{ text }{ open_blamed_rule }</p> })
    }

    fn describe_rule_status(&self, verdict: &TestVerdict) -> Option<String> {
        let chapter = self.bench.chapter();
        let Rule {
            number, topic, answer, ..
        } = chapter.open_rule()?;

        if let Some(index) = self.bench.blamed_rule() {
            return Some(format!("The mistake is in {}.", chapter.label(index)));
        }
        if self.bench.is_stale() {
            return None;
        }
        if matches!(verdict, TestVerdict::Fails(_) | TestVerdict::Error(_)) {
            let is_readers_earlier_rule = chapter.is_revisiting() && !self.bench.origin().is_books_answer();
            return is_readers_earlier_rule.then(|| format!("The mistake is in rule {number}: {topic}."));
        }
        if self.ends_chapter() || !self.has_passed() {
            return None;
        }

        Some(if self.bench.is_kept() {
            format!("This is now rule {number} of your program.")
        } else if answer.is_some() {
            format!("Your program keeps your own rule {number}.")
        } else {
            format!("Your program uses the book's rule {number} until you write or choose one.")
        })
    }

    /// Lets the reader keep code that differs from the book's, but hasn't failed.
    fn offer_to_keep(&self) -> Html {
        let advice = match self.bench.chapter().open_rule() {
            Some(rule) if rule.answer.is_some() => format!("Keep yours to replace your earlier rule {}.", rule.number),
            Some(rule) => format!("Keep yours to replace the book's rule {}.", rule.number),
            None => "Keep yours if you trust it.".into(),
        };
        let text = format!("Different code can still be right. {advice}");
        let accept = button("Keep my code", "accept-rule", Some(self.on_click(|| Msg::AcceptCode)));
        html! { <p class="bench-fate" data-testid="fate">{ text }{ accept }</p> }
    }

    /// If the editor shows another exercise of the chapter, renders a button that returns to this scene's own exercise.
    pub(super) fn back_to_own_rule(&self) -> Option<Html> {
        let Chapter { own, open, .. } = self.bench.chapter();
        own.filter(|own| own != open)
            .map(|own| self.rule_button("Back to", own))
    }

    fn rule_button(&self, verb: &str, index: usize) -> Html {
        let label = format!("{verb} rule {}", self.bench.chapter().rules[index].number);
        button(&label, "open-rule", Some(self.on_click(move || Msg::OpenRule(index))))
    }
}
