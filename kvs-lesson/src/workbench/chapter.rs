//! Combines the answers of several scenes into one program.
//!
//! In the chapters on Paxos and Raft, each of several scenes asks the reader to write one *rule* of the protocol. All
//! their holes are in the same file. While the reader works on one rule, the other holes are filled with the reader's
//! earlier answers, or with the book's answers where there are none.

use kvs_process::store::Catalog;
use kvs_sim::schedule::{ChapterRole, Schedule, ShownCode};
use serde::{Deserialize, Serialize};

use super::Answer;
use super::link::name_for_title;
use crate::scene::Scene;

/// The protocol rules that a reader writes over the course of a chapter, one per scene. It is empty for a scene whose
/// exercise stands alone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Chapter {
    /// The rules, sorted by number.
    pub rules: Vec<Rule>,
    /// The index of the rule that is in the editor.
    pub open: usize,
    /// The index of the rule that the current scene teaches. `None` in the chapter's final scene, which runs all rules.
    pub own: Option<usize>,
}

/// A rule of a protocol, which the reader implements in one of a chapter's scenes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rule {
    /// The rule's number in the chapter's text.
    pub number: u32,
    /// A short title that doesn't give away the answer.
    pub topic: String,
    /// The name of the rule's scene, as used in links and in the browser's storage.
    pub name: String,
    /// The reader's answer. If there is none, the book's answer is used.
    pub answer: Option<Answer>,
    /// The text of the rule's scene.
    schedule: String,
}

impl Chapter {
    /// Collects the rules of the chapter that `scene` belongs to, without answers. `scenes` are the schedules of the
    /// book. Returns `None` if the scene neither teaches a rule nor ends a chapter.
    pub fn from_scene(scene: &Scene, scenes: &[String]) -> Option<Self> {
        let mut rules = Vec::new();
        let mut own_number = None;
        for schedule in schedules_of(scene.config().name(), scenes, scene.library.catalog()) {
            let Some(ChapterRole::Rule { number, topic }) = schedule.header.chapter_role.clone() else {
                continue;
            };
            if schedule.header == scene.header {
                own_number = Some(number);
            }
            let name = name_for_title(schedule.header.title.as_deref()?);
            rules.push(Rule {
                number,
                topic,
                name,
                answer: None,
                schedule: schedule.to_string(),
            });
        }
        rules.sort_by_key(|rule| rule.number);

        let own = rules.iter().position(|rule| Some(rule.number) == own_number);
        let is_ending = scene.header.chapter_role == Some(ChapterRole::All) && !rules.is_empty();
        (own.is_some() || is_ending).then(|| Self {
            rules,
            open: own.unwrap_or(0),
            own,
        })
    }

    /// Fills in the reader's answers. Rules that come after the current scene are left unanswered.
    #[must_use]
    pub fn with_answers(mut self, answer_to: impl Fn(&Rule) -> Option<Answer>) -> Self {
        for index in 0..self.rules.len() {
            self.rules[index].answer = if self.is_later(index) {
                None
            } else {
                answer_to(&self.rules[index])
            };
        }
        self
    }

    /// Returns the rule that is in the editor.
    pub fn open_rule(&self) -> Option<&Rule> {
        self.rules.get(self.open)
    }

    /// Whether the rule in the editor is taught by a scene other than the current one.
    pub fn is_revisiting(&self) -> bool {
        !self.rules.is_empty() && self.own != Some(self.open)
    }

    /// Returns the text that the editor shows in place of the rule at `index` while it is folded.
    pub fn label(&self, index: usize) -> String {
        let Rule {
            number, topic, answer, ..
        } = &self.rules[index];
        if self.is_later(index) {
            format!("rule {number}, which comes later")
        } else if answer.is_some() {
            format!("your rule {number}: {topic}")
        } else {
            format!("the book's rule {number}: {topic}")
        }
    }

    /// Whether the rule at `index` is taught after the current scene.
    fn is_later(&self, index: usize) -> bool {
        self.own.is_some_and(|own| index > own)
    }
}

impl Rule {
    /// Returns the comment that introduces the rule's code in the file.
    pub(super) fn heading(&self) -> String {
        format!("// Rule {}: {}", self.number, self.topic)
    }

    /// Returns the listing of the rule's scene, which says where the hole is.
    pub(super) fn listing(&self, catalog: &Catalog) -> Option<ShownCode> {
        Schedule::parse(&self.schedule, catalog).ok()?.header.listing
    }
}

/// Parses those of `scenes` that use the store with this name. Invalid schedules are skipped.
pub fn schedules_of(store: &str, scenes: &[String], catalog: &Catalog) -> impl Iterator<Item = Schedule> {
    scenes
        .iter()
        // Don't spend time parsing scenes that never mention the store.
        .filter(move |text| text.contains(store))
        .flat_map(|text| Schedule::parse(text, catalog))
        .filter(move |schedule| schedule.config.name() == store)
}
