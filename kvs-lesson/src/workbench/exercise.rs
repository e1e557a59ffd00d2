//! A source file with a *hole*, the lines that a scene asks the reader to write.
//!
//! The [`Exercise`] holds the file as the scene presents it. A [`Draft`] is a complete version of that file, as it is
//! edited and tested. The reader may also edit outside of the hole, for example to add a field. An [`Answer`] is only
//! the difference between the two, which is what gets saved and shared.
//!
//! In a [`Chapter`], several scenes have their holes in the same file, one for each [rule](super::Rule) of a protocol.
//! The exercise is then about the *open* rule, and shows the others folded.

use std::ops::Range;

use diffy::Line;
use kvs_process::store::ClusterConfig;
use kvs_sim::schedule::{FoldedLines, Hole, ShownCode, Suggestion};

use super::draft::{Answer, Draft};
use super::excerpt::{indented, line_breaks, line_number};
use super::patch::{PATCH_CONTEXT_LINES, PATCH_HEADER_LINES, apply_patch, diff, solution_index};
use super::scaffold::Scaffold;
use super::source::SourceFile;
use super::{Chapter, ExerciseError};
use crate::scene::Scene;

/// The size limit of a scene with a hole. A scene may come from an untrusted link, and its code goes into the editor.
const SCENE_BYTES_MAX: usize = 20_000;

/// The file of a scene's store as plain Rust, with a hole.
pub struct Exercise {
    pub(super) source: SourceFile,
    /// The names of the functions that are shown.
    pub functions: Vec<String>,
    /// The author's instruction and suggestions.
    pub hole: Hole,
    /// The scene's store with all safety switches on. The scene may turn one off to show a bug, but in the exercise,
    /// any bug has to come from the reader's code.
    pub config: ClusterConfig,
    /// The text with which the reader begins.
    pub start: Draft,
    /// The parts of the file that the editor collapses, as pairs of the code and the label to show instead.
    pub folds: Vec<(String, String)>,
    /// The source code of each of the chapter's rules, including the comment that introduces it.
    rules: Vec<String>,
    /// The index of the suggestion that is the book's answer.
    pub solution: usize,
    /// The indentation of the hole's lines.
    indent: &'static str,
}

impl Exercise {
    /// Prepares the hole of a scene.
    pub fn new(scene: &Scene) -> Result<Self, ExerciseError> {
        Self::in_chapter(scene, &Chapter::default())
    }

    /// Prepares the exercise for the rule that `chapter` has open in the editor. The holes of the other rules are
    /// filled with the reader's or the book's answers. If `chapter` has no rules, prepares the scene's own exercise.
    pub(super) fn in_chapter(scene: &Scene, chapter: &Chapter) -> Result<Self, ExerciseError> {
        if scene.text.as_ref().is_some_and(|text| text.len() > SCENE_BYTES_MAX) {
            return Err(ExerciseError::SceneTooLong(SCENE_BYTES_MAX));
        }
        let catalog = scene.library.catalog();
        let listing = match chapter.open_rule() {
            Some(rule) => rule.listing(catalog),
            None => scene.header.listing.clone(),
        };
        let Some(ShownCode {
            file,
            functions,
            hole: Some(hole),
        }) = listing
        else {
            return Err(ExerciseError::NoHole);
        };

        let source = SourceFile::find(&file, scene)?;
        let Scaffold { text, rules } = match chapter.open_rule() {
            Some(_) => Scaffold::for_chapter(source, chapter, catalog)?,
            None => Scaffold::for_hole(source, &hole)?,
        };
        let indent = source.hole_indent(&hole)?;
        let start =
            Draft::fill_placeholder(&text, indented(&hole.code, indent)).ok_or(ExerciseError::UnreachableHole)?;

        let mut folds = Vec::new();
        for FoldedLines { lines, label } in &hole.folds {
            folds.push((source.excerpt(lines)?, label.clone()));
        }
        for index in (0..rules.len()).filter(|index| *index != chapter.open) {
            folds.push((rules[index].trim().into(), chapter.label(index)));
        }

        let config = with_all_rules(scene.config());
        let solution = solution_index(&hole)?;
        Ok(Self {
            source,
            functions,
            hole,
            config,
            start,
            folds,
            rules,
            solution,
            indent,
        })
    }

    /// Returns the book's file with these lines in its hole.
    pub fn with_code(&self, lines: &[String]) -> Draft {
        Draft {
            code: indented(lines, self.indent),
            ..self.start.clone()
        }
    }

    /// Returns the file with one of the author's suggestions applied.
    pub fn with_suggestion(&self, suggestion: &Suggestion) -> Draft {
        self.with_code(&suggestion.code)
    }

    /// Returns the file with the book's answer.
    pub fn with_solution(&self) -> Draft {
        self.with_suggestion(&self.hole.suggestions[self.solution])
    }

    /// Returns the file with a reader's changes. If the patch no longer applies, it is added to the hole as a comment,
    /// so that the reader doesn't lose it.
    pub fn with_answer(&self, Answer { code, patch }: &Answer) -> Draft {
        if let Some(text) = apply_patch(&self.start.with_placeholder(), patch)
            && let Some(draft) = Draft::fill_placeholder(&text, code.clone())
        {
            return draft;
        }

        let changes = patch
            .lines()
            .filter(|line| line.starts_with(['+', '-']))
            .skip(PATCH_HEADER_LINES);
        let mut comment = vec!["// These changes of yours no longer fit the book's file:".into()];
        comment.extend(changes.map(|line| format!("// {line}")));
        Draft {
            code: format!("{code}\n{}", indented(&comment, self.indent)),
            ..self.start.clone()
        }
    }

    /// Extracts the reader's changes from a draft.
    pub fn answer(&self, draft: &Draft) -> Answer {
        let old = self.start.with_placeholder();
        let new = draft.with_placeholder();
        let patch = if old == new {
            String::new()
        } else {
            diff(&old, &new).to_string()
        };
        Answer {
            code: draft.code.clone(),
            patch,
        }
    }

    /// Returns the line numbers that count as the reader's code: the hole, added lines, and the neighbors of deleted
    /// lines.
    pub fn own_lines(&self, draft: &Draft) -> Vec<Range<u32>> {
        // Both texts get the same code in the hole, so that the diff only has the changes outside of it.
        let old = Draft {
            code: draft.code.clone(),
            ..self.start.clone()
        }
        .text();
        let new = draft.text();

        let mut own = vec![draft.hole()];
        for hunk in diff(&old, &new).hunks() {
            let start = line_number(hunk.new_range().start());
            let end = line_number(hunk.new_range().end());
            if hunk.lines().iter().any(|line| matches!(line, Line::Insert(_))) {
                own.push(start + PATCH_CONTEXT_LINES..end - PATCH_CONTEXT_LINES);
            } else {
                // This hunk only deletes lines, so count the unchanged lines around the deletion as the reader's.
                own.push(start..end);
            }
        }
        own
    }

    /// Returns the index of the chapter's rule that contains this line of `draft`.
    pub(super) fn rule_at(&self, line: u32, draft: &Draft) -> Option<usize> {
        let text = draft.text();
        self.rules.iter().position(|lines| {
            let first = text.find(lines).map(|offset| line_breaks(&text[..offset]) + 1);
            first.is_some_and(|first| (first..first + line_breaks(lines)).contains(&line))
        })
    }
}

/// Returns a copy of `config` in which every safety rule is switched on.
pub(super) fn with_all_rules(config: &ClusterConfig) -> ClusterConfig {
    let mut fixed = config.clone();
    for rule in config.rules_off() {
        let switched = fixed.set(rule.name, "on");
        debug_assert!(switched.is_ok(), "a rule is a switch");
    }
    fixed
}
