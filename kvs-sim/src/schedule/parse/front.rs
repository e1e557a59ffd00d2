//! Parses the header of a lesson.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_core::zoo::{GivenNames, Guarantee};

use super::super::{ChallengeSpec, Figure, Front, QuizAnswer};
use super::ParseProblem;
use super::cursor::{Cursor, Parsed};

impl Cursor<'_> {
    /// Parses `linearizable par 1 missing dedupe=on`. The answers to choose from are on the lines below.
    pub(super) fn level(&mut self) -> Parsed<ChallengeSpec> {
        let goal = self.meaning("the guarantee to break, such as linearizable", Guarantee::named)?;
        let claims = self.schedule.architecture.claims();
        if claims.iter().all(|claim| claim.guarantee != goal) {
            self.index -= 1;
            return self.expected("a guarantee of this store");
        }
        self.keyword("par")?;
        let par = self.meaning(&format!("a number of faults up to {}", ChallengeSpec::PAR_MAX), |word| {
            word.parse().ok().filter(|par| *par <= ChallengeSpec::PAR_MAX)
        })?;
        self.keyword("missing")?;
        let before = self.index;
        let option = self.setting()?;
        let mut repaired = self.schedule.architecture.clone();
        if let Err(error) = repaired.set(&option.0, &option.1).and_then(|()| repaired.validate()) {
            self.index = before;
            return self.fail(error);
        }
        if repaired == self.schedule.architecture {
            self.index = before;
            return self.expected("an option with a value that this store doesn't have");
        }
        Ok(ChallengeSpec { goal, par, option, rules: Vec::new() })
    }

    /// Parses `C1=Alice R1=Berlin`. With `is_for_other_store`, the nodes need not exist.
    pub(super) fn given_names(&mut self, is_for_other_store: bool) -> Parsed<GivenNames> {
        let mut names = GivenNames::default();
        while names.is_empty() || self.peek().is_some() {
            let node = self.word().unwrap_or_default().to_string();
            if is_for_other_store {
                self.index += 1;
            } else {
                self.node()?;
            }
            self.sign("=")?;
            let name = self.text("a name, such as Alice")?;
            if let Err(error) = names.give(&node, &name) {
                self.index -= 1;
                return self.fail(error);
            }
        }
        Ok(names)
    }

    /// Parses `VS Ping`: nodes and kinds of messages.
    fn hidden(&mut self) -> Parsed<Vec<String>> {
        let (names, mut hidden) = (self.names, Vec::new());
        while hidden.is_empty() || self.peek().is_some() {
            let is_kind = self.word().is_some_and(|word| self.kind_of(word).as_deref() == Some(word));
            let known = |word: &str| (is_kind || names.node(word).is_some()).then(|| word.into());
            hidden.push(self.meaning("a node or a kind of message", known)?);
        }
        Ok(hidden)
    }

    fn keyword(&mut self, word: &str) -> Parsed<()> {
        if self.take_word(word) { Ok(()) } else { self.expected(format!("`{word}`")) }
    }

    /// Parses `right "Nothing": "The write has not arrived."`; None if the line is something else.
    pub(super) fn answer(&mut self) -> Parsed<Option<QuizAnswer>> {
        let is_right = self.take_word("right");
        if !is_right && !self.take_word("wrong") {
            return Ok(None);
        }
        let text = self.words("an answer")?;
        self.sign(":")?;
        let why = self.words("an explanation")?;
        self.end_of_line()?;
        Ok(Some(QuizAnswer { text, why, is_right }))
    }

    /// Parses a header line. Returns None if the line is something else.
    pub(super) fn front(&mut self, front: &mut Front) -> Parsed<Option<()>> {
        let Some(word) = self.word().map(ToString::to_string) else { return Ok(None) };
        let is_there = match word.as_str() {
            "title" => front.title.is_some(),
            "about" => front.about.is_some(),
            "rule" => front.rule.is_some(),
            "try" => front.try_next.is_some(),
            "figure" => front.figure.is_some(),
            "hide" => !front.hidden.is_empty(),
            "level" => front.level.is_some(),
            _ => return Ok(None),
        };
        if is_there {
            return self.fail(ParseProblem::Twice(word));
        }
        self.index += 1;
        match word.as_str() {
            "title" => front.title = Some(self.words("the title")?),
            "about" => front.about = Some(self.words("a summary")?),
            "rule" => front.rule = Some(self.words("the rule")?),
            "try" => front.try_next = Some(self.words("a suggestion")?),
            "figure" => {
                let expected = format!("a figure ({})", Figure::ALL.map(Figure::name).join(", "));
                front.figure = Some(self.meaning(&expected, Figure::named)?);
            }
            "hide" => front.hidden = self.hidden()?,
            _ => front.level = Some(self.level()?),
        }
        self.end_of_line()?;
        Ok(Some(()))
    }
}
