//! Parses the header lines that show a store's code and turn it into an exercise.
//!
//! The lines build on each other, so their order matters. `listing` names the functions to show, and `hole` marks the
//! lines in them that the reader must write. `fold`, `suggestion`, `attack` and `servers` then add to the [`Hole`].
//! Each line is parsed by a method of [`Cursor`], which starts after the keyword.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use super::cursor::{Cursor, Parsed};
use crate::schedule::{ChapterRole, Excerpt, FoldedLines, Hole, SceneHeader, ShownCode, Suggestion};

impl Cursor<'_> {
    /// Parses the rest of a line such as `listing "raft.rs" on_vote on_append`.
    pub(super) fn listing(&mut self) -> Parsed<ShownCode> {
        let file = self.prose("the path of a file")?;
        let functions =
            self.one_or_more(|cursor| cursor.parse_word("the name of a function", |word| Some(word.to_string())))?;
        Ok(ShownCode {
            file,
            functions,
            hole: None,
        })
    }

    /// Parses the rest of a line such as `hole on_vote: "Write the rule."`.
    pub(super) fn hole_line(&mut self, header: &mut SceneHeader) -> Parsed<()> {
        let Some(listing) = &mut header.listing else {
            return self.expected("a `listing` above this line");
        };
        let lines = self.excerpt(&listing.functions)?;
        let text = self.prose("an instruction")?;
        listing.hole = Some(Hole {
            lines,
            text,
            folds: Vec::new(),
            code: Vec::new(),
            suggestions: Vec::new(),
            attacks: Vec::new(),
            cluster_sizes: Vec::new(),
        });
        Ok(())
    }

    /// Parses the rest of a line such as `fold on_vote until "let progress": "a later rule"`.
    pub(super) fn fold_line(&mut self, header: &mut SceneHeader) -> Parsed<()> {
        let Some(ShownCode {
            functions,
            hole: Some(hole),
            ..
        }) = &mut header.listing
        else {
            return self.expected("a `hole` above this line");
        };
        let lines = self.excerpt(functions)?;
        let label = self.prose("a label")?;
        hole.folds.push(FoldedLines { lines, label });
        Ok(())
    }

    /// Parses a range of lines in a function, such as `on_vote from "let votes" until "self.role":`. Fails unless the
    /// function's name is in `listed`.
    fn excerpt(&mut self, listed: &[String]) -> Parsed<Excerpt> {
        let function = self.parse_word("a function of the listing", |word| {
            listed.iter().find(|name| *name == word)
        })?;
        let from = if self.take_word("from") {
            Some(self.text("the beginning of a line")?)
        } else {
            None
        };
        let until = if self.take_word("until") {
            Some(self.text("the beginning of a line")?)
        } else {
            None
        };
        self.expect_sign(":")?;
        Ok(Excerpt {
            function: function.clone(),
            from,
            until,
        })
    }

    /// Parses the rest of a line such as `suggestion wrong "count the votes": "Why."`.
    pub(super) fn suggestion_line(&mut self, header: &mut SceneHeader) -> Parsed<()> {
        let hole = self.require_hole(header)?;
        let Some(answer) = self.quiz_answer()? else {
            return self.expected("`right` or `wrong`");
        };
        hole.suggestions.push(Suggestion {
            answer,
            code: Vec::new(),
        });
        Ok(())
    }

    /// Parses the rest of a line such as `attack "crash.kvs"`.
    pub(super) fn attack_line(&mut self, header: &mut SceneHeader) -> Parsed<()> {
        let hole = self.require_hole(header)?;
        hole.attacks.push(self.prose("the path of a scene")?);
        Ok(())
    }

    /// Parses the rest of a line such as `servers 4 5`.
    pub(super) fn servers_line(&mut self, header: &mut SceneHeader) -> Parsed<()> {
        let hole = self.require_hole(header)?;
        hole.cluster_sizes = self.one_or_more(Self::cluster_size)?;
        Ok(())
    }

    fn cluster_size(&mut self) -> Parsed<u32> {
        let expected = format!("a number of servers, from 1 to {}", Hole::SERVERS_MAX);
        self.parse_word(&expected, |word| {
            word.parse().ok().filter(|size| (1..=Hole::SERVERS_MAX).contains(size))
        })
    }

    /// Parses the rest of a line such as `carry 2 "who gets a vote"` or `carry all`.
    pub(super) fn carry_line(&mut self, header: &mut SceneHeader) -> Parsed<()> {
        if self.take_word("all") {
            header.chapter_role = Some(ChapterRole::All);
            return Ok(());
        }

        self.require_hole(header)?;
        let number = self.number("the number of the rule, or `all`")?;
        let topic = self.prose("the topic of the rule")?;
        header.chapter_role = Some(ChapterRole::Rule { number, topic });
        Ok(())
    }

    /// Returns the scene's hole (the code that the reader must write). Fails if there has been no `hole` line yet.
    pub(super) fn require_hole<'h>(&self, header: &'h mut SceneHeader) -> Parsed<&'h mut Hole> {
        match header.hole_mut() {
            Some(hole) => Ok(hole),
            None => self.expected("a `hole` above this line"),
        }
    }
}

/// Adds a line of Rust to the last suggested solution of `hole` or, if there is none yet, to the code that the reader
/// starts with. In a schedule, such a line begins with `|`, and `code` is the text after it.
pub(super) fn add_code(hole: &mut Hole, code: &str) {
    // The first space only separates the code from the `|`. Any further spaces are indentation.
    let line = code.strip_prefix(' ').unwrap_or(code).trim_end().to_string();
    match hole.suggestions.last_mut() {
        Some(suggestion) => suggestion.code.push(line),
        None => hole.code.push(line),
    }
}
