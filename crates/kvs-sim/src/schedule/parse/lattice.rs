//! Parses the header lines of a [`LatticeScene`], in which the reader writes and tests a value that replicas merge.
//!
//! The `lattice` line creates the scene, and the `replica`, `check` and `break` lines below it add to it. Each line is
//! parsed by a method of [`Cursor`], which starts after the keyword.

use alloc::vec::Vec;

use super::cursor::{Cursor, Parsed};
use crate::schedule::{LatticeCheck, LatticeGoal, LatticeScene, SceneHeader};

/// The largest number of updates that a `lattice` line accepts after `search` or `draw`.
const UPDATES_MAX: u8 = 9;

impl Cursor<'_> {
    /// Parses the rest of a line such as `lattice search 3 draw 1 contents: "Make them differ."`.
    pub(super) fn lattice_line(&mut self, header: &mut SceneHeader) -> Parsed<()> {
        self.require_hole(header)?;

        self.expect_word("search")?;
        let search_depth = self.update_count()?;
        self.expect_word("draw")?;
        let figure_depth = self.update_count()?;
        let shows_contents = self.take_word("contents");
        let opens_on_order = self.take_word("first");
        self.expect_sign(":")?;
        let text = self.prose("an instruction")?;

        header.lattice = Some(LatticeScene {
            search_depth,
            figure_depth,
            shows_contents,
            opens_on_order,
            text,
            replicas: Vec::new(),
            checks: Vec::new(),
            goal: None,
        });
        Ok(())
    }

    fn update_count(&mut self) -> Parsed<u8> {
        let expected = format!("a number of updates from 0 to {UPDATES_MAX}");
        self.parse_word(&expected, |word| {
            word.parse().ok().filter(|count| *count <= UPDATES_MAX)
        })
    }

    /// Parses the rest of a line such as `replica "2 milk" "no milk"`, which names the updates that a replica offers.
    pub(super) fn replica_line(&mut self, header: &mut SceneHeader) -> Parsed<()> {
        let scene = self.require_lattice(header)?;
        let server_client_pairs = self.config().servers.min(self.config().clients) as usize;
        if scene.replicas.len() >= LatticeScene::REPLICAS_MAX.min(server_client_pairs) {
            return self.expected("at most three replicas, and a server and a client of the store for each");
        }

        let mut updates = Vec::new();
        while !self.is_at_end() {
            updates.push(self.text("the name of an update")?);
        }
        scene.replicas.push(updates);
        Ok(())
    }

    /// Parses the rest of a line such as `check commutative idempotent`.
    pub(super) fn check_line(&mut self, header: &mut SceneHeader) -> Parsed<()> {
        let scene = self.require_lattice(header)?;
        while scene.checks.is_empty() || !self.is_at_end() {
            scene.checks.push(self.lattice_check()?);
        }
        Ok(())
    }

    /// Parses a built-in check (`commutative`), or a method and its title (`keeps_the_milk: "No milk is lost"`).
    fn lattice_check(&mut self) -> Parsed<LatticeCheck> {
        for check in LatticeCheck::BUILT_IN {
            if self.take_word(check.name()) {
                return Ok(check);
            }
        }

        let name = self.parse_word("a law, or the name of a method", |word| {
            is_identifier(word).then(|| word.into())
        })?;
        self.expect_sign(":")?;
        let title = self.prose("the requirement, in a few words")?;
        Ok(LatticeCheck::Method { name, title })
    }

    /// Parses the rest of a line such as `break convergent: "Why."`.
    pub(super) fn break_line(&mut self, header: &mut SceneHeader) -> Parsed<()> {
        let scene = self.require_lattice(header)?;
        let mut breakable = scene
            .checks
            .iter()
            .filter(|check| matches!(check, LatticeCheck::Method { .. }))
            .cloned()
            .chain([LatticeCheck::Convergent, LatticeCheck::Monotonic]);

        let expected = "`convergent`, `monotonic` or a method that is checked above";
        let check = self.parse_word(expected, |word| breakable.find(|check| check.name() == word))?;
        self.expect_sign(":")?;
        let done = self.prose("what the reader has shown")?;
        scene.goal = Some(LatticeGoal { check, done });
        Ok(())
    }

    fn require_lattice<'h>(&self, header: &'h mut SceneHeader) -> Parsed<&'h mut LatticeScene> {
        match &mut header.lattice {
            Some(scene) => Ok(scene),
            None => self.expected("a `lattice` above this line"),
        }
    }
}

fn is_identifier(word: &str) -> bool {
    word.chars()
        .all(|character| character.is_ascii_alphanumeric() || character == '_')
}
