//! The holes of a chapter whose answers add up to one program.

use kvs_process::store::Catalog;
use kvs_sim::schedule::{ChapterRole, Schedule, ShownCode};
use serde::{Deserialize, Serialize};

use super::Answer;
use super::link::name_of_title;
use crate::scene::Scene;

/// The rules of a program, as one scene sees them. The default has none: its scene stands alone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Chapter {
    /// The rules that have holes, by number.
    pub rules: Vec<Rule>,
    /// The index of the rule that is in the editor.
    pub open: usize,
    /// The index of the scene's own rule. None in the scene that ends the chapter.
    pub own: Option<usize>,
}

/// A rule that a reader can write.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rule {
    /// Its number in the chapter's text.
    pub number: u32,
    /// A few words that don't give it away.
    pub topic: String,
    /// The [name](super::name_of) of the scene that has its hole.
    pub name: String,
    /// The reader's answer. Without one, the book's stands in.
    pub answer: Option<Answer>,
    scene: String,
}

impl Chapter {
    /// Finds the chapter of a scene among the schedules of the book. It has no answers yet.
    pub fn of(scene: &Scene, scenes: &[String]) -> Option<Self> {
        let mut rules = Vec::new();
        let mut own = None;
        for schedule in schedules_of(scene.config().name(), scenes, scene.library.catalog()) {
            let Some(ChapterRole::Rule { number, topic }) = schedule.header.carry.clone() else { continue };
            if schedule.header == scene.header {
                own = Some(number);
            }
            let name = name_of_title(schedule.header.title.as_deref()?);
            rules.push(Rule { number, topic, name, answer: None, scene: schedule.to_string() });
        }
        rules.sort_unstable_by_key(|rule| rule.number);
        let own = rules.iter().position(|rule| Some(rule.number) == own);
        let is_ending = scene.header.carry == Some(ChapterRole::All) && !rules.is_empty();
        (own.is_some() || is_ending).then(|| Self { rules, open: own.unwrap_or(0), own })
    }

    /// Returns it with the reader's answers, except those to later rules.
    #[must_use]
    pub fn with_answers(mut self, answer_to: impl Fn(&Rule) -> Option<Answer>) -> Self {
        for index in 0..self.rules.len() {
            self.rules[index].answer = if self.is_later(index) { None } else { answer_to(&self.rules[index]) };
        }
        self
    }

    /// Returns the rule that is in the editor.
    pub fn open_rule(&self) -> Option<&Rule> {
        self.rules.get(self.open)
    }

    /// Whether that is the rule of another scene.
    pub fn is_revisiting(&self) -> bool {
        !self.rules.is_empty() && self.own != Some(self.open)
    }

    /// Returns the words that stand for the rule with this index while it is folded.
    pub fn label(&self, index: usize) -> String {
        match &self.rules[index] {
            Rule { number, .. } if self.is_later(index) => format!("rule {number}, which comes later"),
            Rule { number, topic, answer: Some(_), .. } => format!("your rule {number}: {topic}"),
            Rule { number, topic, answer: None, .. } => format!("the book's rule {number}: {topic}"),
        }
    }

    fn is_later(&self, index: usize) -> bool {
        self.own.is_some_and(|own| index > own)
    }
}

impl Rule {
    /// Returns the comment that stands above its lines.
    pub(super) fn heading(&self) -> String {
        format!("// Rule {}: {}", self.number, self.topic)
    }

    /// Returns the listing that has its hole.
    pub(super) fn listing(&self, catalog: &Catalog) -> Option<ShownCode> {
        Schedule::parse(&self.scene, catalog).ok()?.header.listing
    }
}

/// Returns the schedules of the store with this name.
pub fn schedules_of(store: &str, scenes: &[String], catalog: &Catalog) -> impl Iterator<Item = Schedule> {
    let schedules =
        scenes.iter().filter(move |text| text.contains(store)).flat_map(|text| Schedule::parse(text, catalog));
    schedules.filter(move |schedule| schedule.config.name() == store)
}
