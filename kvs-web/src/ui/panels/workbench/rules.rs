//! Carries a reader's rules from one frame to the next.

use std::mem;

use kvs_lesson::scene::Scene;
use kvs_lesson::workbench::{Answer, Chapter, Rule, TestVerdict, TextOrigin, Workbench};
use yew::prelude::*;

use super::tools::button;
use super::versions::{Versions, kept_rule};
use super::{Activity, Frame, Msg, Tab};

/// The event of the window by which a frame tells the others that a rule has changed.
pub(super) const RULE_EVENT: &str = "kvs-zoo:rule";

/// The answer that a rule had before the present test.
pub(super) struct Replaced(Option<Answer>);

/// Returns a chapter with the reader's answers.
pub(super) fn with_kept_rules(chapter: Chapter, scene: &Scene) -> Chapter {
    chapter.with_answers(|rule| kept_rule(scene.config().name(), &rule.name))
}

impl Frame {
    /// Puts the rules of other frames and tabs around the text in the editor.
    pub(super) fn load_rules(&mut self, chapter: Chapter) {
        let chapter = with_kept_rules(chapter, &self.scene);
        if chapter == *self.bench.chapter() {
            return;
        }
        let Some(old) = self.exchange(chapter) else { return };
        // A suggestion that has passed was chosen after the versions that an earlier visit has left.
        let is_outdated = old.chapter().rules.is_empty() && matches!(self.bench.origin(), TextOrigin::Suggestion(_));
        let stays = match old.origin() {
            TextOrigin::Link => true,
            _ if old.chapter().is_revisiting() => false,
            TextOrigin::Reader => !is_outdated,
            TextOrigin::Suggestion(_) | TextOrigin::Book => old.test().is_some(),
            TextOrigin::Start | TextOrigin::Skipped => false,
        };
        if stays {
            self.bench.replace(self.bench.exercise().with_answer(&old.answer()), old.origin());
        }
        if self.tab == Tab::Scene && self.bench.origin() != TextOrigin::Start {
            self.tab = Tab::Code;
        }
        if old.culprit().is_some() || old.test().is_some_and(|test| test.verdict.is_none()) {
            self.test();
        }
    }

    /// Puts the rule with this index into the editor.
    pub(super) fn open_rule(&mut self, open: usize) {
        let is_culprit = self.bench.culprit() == Some(open);
        if is_culprit && !self.bench.is_stale() {
            // The run that fails may need this text, too.
            self.keep(self.bench.answer_to_keep());
        }
        let activity = mem::replace(&mut self.activity, Activity::None);
        let Some(old) = self.exchange(Chapter { open, ..self.bench.chapter().clone() }) else { return };
        self.versions = Versions::new(self.scene.config().name(), &self.bench.chapter().rules[open].name);
        self.tab = Tab::Code;
        if is_culprit || self.is_ending() {
            self.bench.adopt_test(old);
        }
        if self.bench.test().is_some() {
            self.activity = activity;
        } else if is_culprit || !self.is_ending() {
            self.test();
        }
    }

    /// Replaces the bench, and returns the old one.
    fn exchange(&mut self, chapter: Chapter) -> Option<Workbench> {
        let bench = Workbench::in_chapter(&self.scene, chapter).inspect_err(|why| self.give_up(why)).ok()?;
        self.tools.replace_text();
        (self.activity, self.drawer, self.replaced) = (Activity::None, None, None);
        Some(mem::replace(&mut self.bench, bench))
    }

    /// Keeps the tested code as the reader's rule, or takes that back when the long search refutes it.
    pub(super) fn follow_verdict(&mut self) {
        let verdict = self.bench.test().and_then(|test| test.verdict.as_ref());
        let has_passed = matches!(verdict, Some(TestVerdict::ActsAlike(_) | TestVerdict::Differs(_)));
        let is_wrong = self.bench.suggestion().is_some_and(|suggestion| !suggestion.answer.is_right);
        let is_chosen = !is_wrong && !self.is_unproven();
        if has_passed && is_chosen && self.replaced.is_none() && self.bench.chapter().open_rule().is_some() {
            self.replaced = Some(self.keep(self.bench.answer_to_keep()));
        } else if !has_passed
            && self.bench.culprit().is_none()
            && let Some(Replaced(answer)) = self.replaced.take()
        {
            self.keep(answer);
        }
    }

    pub(super) fn keep(&mut self, answer: Option<Answer>) -> Replaced {
        if !self.versions.keep_rule(answer.clone()) {
            self.tools.notice = Some("This browser can't save your rules. They carry over only on this page.".into());
        }
        if let (Some(window), Ok(event)) = (web_sys::window(), Event::new(RULE_EVENT)) {
            let dispatched = window.dispatch_event(&event);
            debug_assert!(dispatched.is_ok(), "the event is new");
        }
        Replaced(self.bench.keep(answer))
    }

    /// Whether the reader's own code merely differs from the book's, and she hasn't said that she wants it anyway.
    pub(super) fn is_unproven(&self) -> bool {
        let verdict = self.bench.test().and_then(|test| test.verdict.as_ref());
        let is_chosen = self.is_accepted || self.bench.is_kept();
        matches!(verdict, Some(TestVerdict::Differs(_))) && self.bench.origin() == TextOrigin::Reader && !is_chosen
    }

    /// Lets the reader keep code that differs from the book's, but hasn't failed.
    fn choice(&self) -> Html {
        let words = match self.bench.chapter().open_rule() {
            Some(Rule { number, answer: Some(_), .. }) => format!("Keep yours to replace your earlier rule {number}."),
            Some(Rule { number, answer: None, .. }) => format!("Keep yours to replace the book's rule {number}."),
            None => "Keep yours if you trust it.".into(),
        };
        let words = format!("Different code can still be right. {words}");
        let accept = button("Keep my code", "accept-rule", Some(self.on(|| Msg::Accept)));
        html! { <p class="bench-fate" data-testid="fate">{ words }{ accept }</p> }
    }

    /// Says which rule has the mistake, or what has become of code that has passed.
    pub(super) fn fate(&self) -> Option<Html> {
        let (chapter, verdict) = (self.bench.chapter(), self.verdict()?);
        if self.is_unproven() && !self.bench.is_stale() {
            return Some(self.choice());
        }
        let (rule, number) = chapter.open_rule().map(|rule| (rule, rule.number))?;
        let words = match (self.bench.culprit(), &rule.answer) {
            (Some(index), _) => format!("The mistake is in {}.", chapter.label(index)),
            _ if self.bench.is_stale() => return None,
            _ if matches!(verdict, TestVerdict::Fails(_) | TestVerdict::Error(_)) => {
                let is_readers = chapter.is_revisiting() && !self.bench.origin().is_books_answer();
                is_readers.then(|| format!("The mistake is in rule {number}: {}.", rule.topic))?
            }
            _ if self.is_ending() || !self.has_passed() => return None,
            _ if self.bench.is_kept() => format!("This is now rule {number} of your program."),
            (None, Some(_)) => format!("Your program keeps your own rule {number}."),
            (None, None) => format!("Your program uses the book's rule {number} until you write or choose one."),
        };
        let way = self.bench.culprit().map(|index| self.rule_button("Open", index));
        Some(html! { <p class="bench-fate" data-testid="fate">{ words }{ way }</p> })
    }

    /// Renders the way back to the scene's own rule, if another one is open.
    pub(super) fn way_back(&self) -> Option<Html> {
        let Chapter { own, open, .. } = self.bench.chapter();
        own.filter(|own| own != open).map(|own| self.rule_button("Back to", own))
    }

    fn rule_button(&self, verb: &str, index: usize) -> Html {
        let label = format!("{verb} rule {}", self.bench.chapter().rules[index].number);
        button(&label, "open-rule", Some(self.on(move || Msg::OpenRule(index))))
    }
}
