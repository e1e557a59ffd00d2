//! Parses the header lines of a [`LatticeScene`].

use alloc::vec::Vec;

use super::super::{LatticeCheck, LatticeScene};
use super::cursor::{Cursor, Parsed};

impl Cursor<'_> {
    /// Parses `search 3 draw 1 contents: "Make them differ."`.
    pub(super) fn lattice(&mut self) -> Parsed<LatticeScene> {
        let (searched, drawn) = (self.updates_after("search")?, self.updates_after("draw")?);
        let shows_contents = self.take_word("contents");
        self.sign(":")?;
        let text = self.words("an instruction")?;
        Ok(LatticeScene { searched, drawn, shows_contents, text, replicas: Vec::new(), checks: Vec::new(), goal: None })
    }

    fn updates_after(&mut self, keyword: &str) -> Parsed<u8> {
        self.meaning(&format!("`{keyword}`"), |word| (word == keyword).then_some(()))?;
        self.meaning("a number of updates from 0 to 9", |word| word.parse().ok().filter(|count| *count <= 9))
    }

    /// Parses the rest of a line that begins with `replica`, `check` or `break`.
    pub(super) fn lattice_line(&mut self, word: &str, scene: &mut LatticeScene) -> Parsed<()> {
        match word {
            "replica" => {
                let config = &self.schedule.config;
                if scene.replicas.len() >= LatticeScene::REPLICAS_MAX.min(config.servers.min(config.clients) as usize) {
                    return self.expected("at most three replicas, and a server and a client of the store for each");
                }
                let mut updates = Vec::new();
                while self.peek().is_some() {
                    updates.push(self.text("the name of an update")?);
                }
                scene.replicas.push(updates);
            }
            "check" => {
                while scene.checks.is_empty() || self.peek().is_some() {
                    scene.checks.push(self.lattice_check()?);
                }
            }
            _ => {
                let methods = scene.checks.iter().filter(|check| matches!(check, LatticeCheck::Method { .. })).cloned();
                let mut goals = methods.chain([LatticeCheck::Convergent, LatticeCheck::Monotonic]);
                let expected = "`convergent`, `monotonic` or a method that is checked above";
                let goal = self.meaning(expected, |word| goals.find(|check| check.name() == word))?;
                self.sign(":")?;
                scene.goal = Some((goal, self.words("what the reader has shown")?));
            }
        }
        Ok(())
    }

    /// Parses `commutative`, or `keeps_the_milk: "No milk is lost"`.
    fn lattice_check(&mut self) -> Parsed<LatticeCheck> {
        if let Some(check) = LatticeCheck::BUILT_IN.into_iter().find(|check| self.take_word(check.name())) {
            return Ok(check);
        }
        let is_name = |word: &str| word.chars().all(|sign| sign.is_ascii_alphanumeric() || sign == '_');
        let name = self.meaning("a law, or the name of a method", |word| is_name(word).then(|| word.into()))?;
        self.sign(":")?;
        Ok(LatticeCheck::Method { name, title: self.words("the requirement, in a few words")? })
    }
}
