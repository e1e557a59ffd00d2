//! Builds the text that surrounds the hole of an [`Exercise`](super::Exercise).
//!
//! For a single hole, this is just the source file with a [`PLACEHOLDER`]. A [`Chapter`] has a hole for each rule of
//! its protocol, all in the same file. Only the *open* rule, which the reader is editing, gets the placeholder. The
//! other holes are filled with the reader's earlier [answers](super::Answer), or else with the book's.

use std::iter::zip;
use std::slice;

use kvs_process::store::Catalog;
use kvs_sim::schedule::Hole;

use super::draft::PLACEHOLDER;
use super::excerpt::indented;
use super::patch::{apply_patch, solution_index};
use super::source::{SourceFile, hole_marker};
use super::{Chapter, ExerciseError};

/// The code around the hole that the reader is working on.
pub(super) struct Scaffold {
    /// The file, with [`PLACEHOLDER`] in place of the hole.
    pub(super) text: String,
    /// The heading and the code of each rule of the chapter.
    pub(super) rules: Vec<String>,
}

/// The source text of one rule, with and without its code. Both versions start with the comment that introduces the
/// rule.
struct RuleText {
    /// The version with [`PLACEHOLDER`] in place of the code.
    blank: String,
    /// The version with the reader's answer, or else the book's.
    filled: String,
}

impl Scaffold {
    pub(super) fn for_hole(source: SourceFile, hole: &Hole) -> Result<Self, ExerciseError> {
        let text = source
            .with_markers(slice::from_ref(hole))?
            .replace(&hole_marker(0), PLACEHOLDER);
        Ok(Self {
            text,
            rules: Vec::new(),
        })
    }

    /// Builds the file for a chapter. The rule that the reader is editing gets the placeholder, and every other rule
    /// gets its answer.
    pub(super) fn for_chapter(source: SourceFile, chapter: &Chapter, catalog: &Catalog) -> Result<Self, ExerciseError> {
        let holes: Option<Vec<Hole>> = chapter.rules.iter().map(|rule| rule.listing(catalog)?.hole).collect();
        let holes = holes.ok_or(ExerciseError::RuleWithoutHole)?;

        let mut text = source.with_markers(&holes)?;
        let mut rule_texts = Vec::new();
        for (index, (rule, hole)) in zip(&chapter.rules, &holes).enumerate() {
            let indent = source.hole_indent(hole)?;
            let heading = format!("{indent}{}\n", rule.heading());
            let code = match &rule.answer {
                Some(answer) => answer.code.clone(),
                None => indented(&hole.suggestions[solution_index(hole)?].code, indent),
            };
            let filled = format!("{heading}{code}\n");
            text = text.replace(&hole_marker(index), &filled);
            rule_texts.push(RuleText {
                blank: heading + PLACEHOLDER,
                filled,
            });
        }

        let text = with_patches(text, chapter, &rule_texts);
        let open = &rule_texts[chapter.open];
        Ok(Self {
            text: text.replacen(&open.filled, &open.blank, 1),
            rules: rule_texts.into_iter().map(|rule| rule.filled).collect(),
        })
    }
}

/// Applies the patch of each saved answer to `text`, except for the rule that is being edited. A patch holds the
/// reader's changes outside of the rule's hole, such as an added field.
///
/// A patch is skipped if it no longer applies, or if it would alter the code of a rule. If the reader's code needs the
/// skipped changes, the next test reports an error.
fn with_patches(mut text: String, chapter: &Chapter, rule_texts: &[RuleText]) -> String {
    for (index, (rule, RuleText { blank, filled })) in zip(&chapter.rules, rule_texts).enumerate() {
        if index == chapter.open {
            continue;
        }
        let Some(answer) = &rule.answer else { continue };
        // The patch was made against a file that had the placeholder in this rule's hole.
        let Some(changed) = apply_patch(&text.replace(filled, blank), &answer.patch) else {
            continue;
        };
        let changed = changed.replace(blank, filled);
        if rule_texts.iter().all(|rule| changed.contains(&rule.filled)) {
            text = changed;
        }
    }
    text
}
