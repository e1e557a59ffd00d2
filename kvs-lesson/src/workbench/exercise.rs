//! A file with a hole, and a reader's changes to it.

use std::iter::zip;
use std::ops::Range;
use std::slice;

use diffy::{DiffOptions, Line, Patch};
use kvs_interpreter::{LatticeListing, Listing, without_switches};
use kvs_process::store::{Catalog, ClusterConfig};
use kvs_sim::schedule::{self, Excerpt, Hole, Suggestion};
use serde::{Deserialize, Serialize};

use super::Chapter;
use crate::scene::Scene;

/// The line that stands for the hole in the rest of a file. A reader cannot type its NUL character.
const PLACEHOLDER: &str = "//\0\n";
/// The most bytes of a scene. It may come from a link, and its code goes into the editor.
const SCENE_MAX: usize = 20_000;

/// The text in the editor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Draft {
    /// The lines before the hole, each with its line break.
    pub before: String,
    /// The lines of the hole, without the last line break.
    pub code: String,
    /// The lines after the hole.
    pub after: String,
}

impl Draft {
    /// Returns a file in which all lines are the reader's.
    pub fn whole(text: &str) -> Self {
        Self { before: String::new(), code: text.strip_suffix('\n').unwrap_or(text).into(), after: String::new() }
    }

    /// Returns the whole file.
    pub fn text(&self) -> String {
        [&self.before, &self.code, "\n", &self.after].concat()
    }

    /// Returns the numbers of the hole's lines, from 1.
    pub fn hole(&self) -> Range<u32> {
        let first = line_breaks(&self.before) + 1;
        first..first + line_breaks(&self.code) + 1
    }

    /// Returns a file as it is, but with the starting code in its hole.
    pub(crate) fn of_hole(hole: &Hole, file: &str) -> Result<Self, String> {
        let Range { start, end } = find(&hole.lines, file)?;
        let code = indented(&hole.code, indent_of(&file[start..]));
        Ok(Self { before: file[..start].into(), code, after: file[end..].into() })
    }

    fn without_hole(&self) -> String {
        [&self.before, PLACEHOLDER, &self.after].concat()
    }

    fn around(code: String, rest: &str) -> Option<Self> {
        let (before, after) = rest.split_once(PLACEHOLDER)?;
        Some(Self { before: before.into(), code, after: after.into() })
    }
}

/// A reader's changes, as they are saved and shared. They still fit if a release changes other parts of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    /// The lines of the hole.
    pub code: String,
    /// The changes outside of the hole, as a unified diff. Empty if there are none.
    pub patch: String,
}

/// The file that has a hole.
#[derive(Clone, Copy)]
pub(crate) struct Source {
    pub(crate) kind: SourceKind,
    /// Whether the file is an author's own, and not compiled into the program.
    is_authors: bool,
}

#[derive(Clone, Copy)]
pub(crate) enum SourceKind {
    Process(&'static Listing),
    Lattice(LatticeListing),
}

impl Source {
    /// Returns the file that a scene lists. None if that isn't the text of its store or of a lattice.
    pub(crate) fn of(scene: &Scene) -> Option<Self> {
        Self::named(&scene.header.listing.as_ref()?.file, scene)
    }

    fn named(file: &str, scene: &Scene) -> Option<Self> {
        let library = &scene.library;
        if scene.header.lattice.is_some() {
            let own = || library.file(file).map(|file| LatticeListing { path: &file.path, text: &file.text });
            let listing = library.lattice(file).or_else(own)?;
            return Some(Self { kind: SourceKind::Lattice(listing), is_authors: library.file(listing.path).is_some() });
        }
        let listing = kvs_interpreter::listing(scene.config())?;
        let is_named = listing.path == file || listing.path.ends_with(&format!("/{file}"));
        is_named.then(|| Self { kind: SourceKind::Process(listing), is_authors: library.file(listing.path).is_some() })
    }

    pub(crate) fn path_and_text(self) -> (&'static str, &'static str) {
        match self.kind {
            SourceKind::Process(listing) => (listing.path, listing.text),
            SourceKind::Lattice(listing) => (listing.path, listing.text),
        }
    }

    /// Returns a text of this file as the reader sees it. Only the book's files keep to the conventions by which
    /// switches can be removed.
    fn plain(self, text: &str) -> String {
        if !self.is_authors {
            return without_switches(text);
        }
        text.split_inclusive('\n').filter(|line| !line.trim_start().starts_with("// ANCHOR")).collect()
    }

    /// Returns the plain file, with a [`mark`] in the place of each hole.
    fn with_marks(self, holes: &[Hole]) -> Result<String, String> {
        let (_, file) = self.path_and_text();
        let mut places = Vec::new();
        for (index, hole) in holes.iter().enumerate() {
            let Range { start, end } = find(&hole.lines, file)?;
            places.push((start, end, index));
        }
        places.sort_unstable();
        let (mut text, mut copied) = (String::new(), 0);
        for (start, end, index) in places {
            text += file.get(copied..start).ok_or("two holes of this chapter overlap")?;
            // Switches are found by their indentation.
            text.extend([indent_of(&file[start..]), &mark(index)]);
            copied = end;
        }
        let plain = self.plain(&(text + &file[copied..]));
        let lines = plain.split_inclusive('\n');
        Ok(lines.map(|line| if line.contains('\0') { line.trim_start() } else { line }).collect())
    }

    fn indent_of(self, hole: &Hole) -> Result<&'static str, String> {
        let (_, file) = self.path_and_text();
        Ok(indent_of(&file[find(&hole.lines, file)?.start..]))
    }

    /// Returns the lines of a fold.
    pub(crate) fn fold(self, lines: &Excerpt) -> Result<String, String> {
        let whole = self.plain(self.path_and_text().1);
        Ok(whole[find(lines, &whole)?].trim().into())
    }
}

fn why_no_source(scene: &Scene) -> String {
    let name = scene.config().name();
    let own = "for a file of your own, write `zoo \"mine.rs\"`";
    match kvs_interpreter::listing(scene.config()) {
        _ if scene.header.lattice.is_some() => "the file of this lattice is missing".into(),
        Some(listing) => format!("a hole of `{name}` must be in \"{}\"; {own}", listing.path),
        None => {
            let editable = scene
                .library
                .catalog()
                .stores()
                .iter()
                .filter(|store| kvs_interpreter::listing(&store.config()).is_some());
            let names: Vec<&str> = editable.map(|store| store.name).collect();
            format!("the store `{name}` can't have a hole; {own}, or choose one of these: {}", names.join(", "))
        }
    }
}

/// The file of a scene's store as plain Rust, with a hole.
pub struct Exercise {
    pub(super) source: Source,
    /// The names of the functions that are shown.
    pub functions: Vec<String>,
    /// The author's instruction and suggestions.
    pub hole: Hole,
    /// The scene's store with all rules on, because the reader's code takes their place.
    pub config: ClusterConfig,
    /// The text with which the reader begins.
    pub start: Draft,
    /// The texts that are folded away, each with its label.
    pub folds: Vec<(String, String)>,
    /// The lines of each rule of the chapter, with its heading.
    rules: Vec<String>,
    /// The index of the suggestion that is the book's answer.
    pub solution: usize,
    indent: &'static str,
}

impl Exercise {
    /// Reads the hole of a scene. The error tells the author what is missing.
    pub fn new(scene: &Scene) -> Result<Self, String> {
        Self::in_chapter(scene, &Chapter::default())
    }

    /// Reads the hole of a chapter's open rule, or else that of the scene. The other holes get their answers.
    pub(super) fn in_chapter(scene: &Scene, chapter: &Chapter) -> Result<Self, String> {
        if scene.text.as_ref().is_some_and(|text| text.len() > SCENE_MAX) {
            return Err(format!("a scene with a hole may have at most {SCENE_MAX} bytes"));
        }
        let listing = chapter
            .open_rule()
            .map_or_else(|| scene.header.listing.clone(), |rule| rule.listing(scene.library.catalog()));
        let Some(schedule::ShownCode { file, functions, hole: Some(hole) }) = listing else {
            return Err("this scene has no hole".into());
        };
        let source = Source::named(&file, scene).ok_or_else(|| why_no_source(scene))?;
        let (rest, rules) = match chapter.open_rule() {
            Some(_) => around_open_rule(source, chapter, scene.library.catalog())?,
            None => (source.with_marks(slice::from_ref(&hole))?.replace(&mark(0), PLACEHOLDER), Vec::new()),
        };
        let indent = source.indent_of(&hole)?;
        let start = Draft::around(indented(&hole.code, indent), &rest).ok_or("the hole never runs")?;

        let mut folds = Vec::new();
        for (lines, label) in &hole.folds {
            folds.push((source.fold(lines)?, label.clone()));
        }
        for index in (0..rules.len()).filter(|index| *index != chapter.open) {
            folds.push((rules[index].trim().into(), chapter.label(index)));
        }
        let config = with_all_rules(scene.config());
        let solution = solution_of(&hole)?;
        Ok(Self { source, functions, hole, config, start, folds, rules, solution, indent })
    }

    /// Returns the book's file with these lines in its hole.
    pub fn with_code(&self, lines: &[String]) -> Draft {
        Draft { code: indented(lines, self.indent), ..self.start.clone() }
    }

    /// Returns the file with a suggestion of the author.
    pub fn with_suggestion(&self, suggestion: &Suggestion) -> Draft {
        let mut draft = self.with_code(&suggestion.code);
        for (old, new) in &suggestion.changes {
            let part = if draft.before.contains(old) { &mut draft.before } else { &mut draft.after };
            *part = part.replacen(old, new, 1);
        }
        draft
    }

    /// Returns the file with the book's answer.
    pub fn with_solution(&self) -> Draft {
        self.with_suggestion(&self.hole.suggestions[self.solution])
    }

    /// Returns the file with a reader's changes. A patch that no longer fits follows the code as a comment.
    pub fn with_answer(&self, Answer { code, patch }: &Answer) -> Draft {
        patched(&self.start.without_hole(), patch).and_then(|rest| Draft::around(code.clone(), &rest)).unwrap_or_else(
            || {
                let changes = patch.lines().filter(|line| line.starts_with(['+', '-'])).skip(2);
                let mut comment = vec!["// These changes of yours no longer fit the book's file:".into()];
                comment.extend(changes.map(|line| format!("// {line}")));
                Draft { code: format!("{code}\n{}", indented(&comment, self.indent)), ..self.start.clone() }
            },
        )
    }

    /// Returns the changes that lead to a draft.
    pub fn answer(&self, draft: &Draft) -> Answer {
        let (old, new) = (self.start.without_hole(), draft.without_hole());
        let patch = if old == new { String::new() } else { diff(&old, &new).to_string() };
        Answer { code: draft.code.clone(), patch }
    }

    /// Returns the numbers of the lines that are the reader's: the hole, new lines, and the neighbors of deleted ones.
    pub fn own_lines(&self, draft: &Draft) -> Vec<Range<u32>> {
        let (old, new) = (Draft { code: draft.code.clone(), ..self.start.clone() }.text(), draft.text());
        let mut own = vec![draft.hole()];
        for hunk in diff(&old, &new).hunks() {
            let [start, end] = [hunk.new_range().start(), hunk.new_range().end()].map(line_number);
            let context = u32::from(hunk.lines().iter().any(|line| matches!(line, Line::Insert(_))));
            own.push(start + context..end - context);
        }
        own
    }

    /// Returns the index of the chapter's rule that has a line of a draft.
    pub(super) fn rule_at(&self, line: u32, draft: &Draft) -> Option<usize> {
        let text = draft.text();
        self.rules.iter().position(|lines| {
            let first = text.find(lines).map(|offset| line_breaks(&text[..offset]) + 1);
            first.is_some_and(|first| (first..first + line_breaks(lines)).contains(&line))
        })
    }
}

/// Returns the file with all answers, and a placeholder for that of the open rule. Also returns each rule's lines.
fn around_open_rule(source: Source, chapter: &Chapter, catalog: &Catalog) -> Result<(String, Vec<String>), String> {
    let holes: Option<Vec<Hole>> = chapter.rules.iter().map(|rule| rule.listing(catalog)?.hole).collect();
    let holes = holes.ok_or("a rule of this chapter has no hole")?;
    let (mut text, mut parts) = (source.with_marks(&holes)?, Vec::new());
    for (index, (rule, hole)) in zip(&chapter.rules, &holes).enumerate() {
        let indent = source.indent_of(hole)?;
        let heading = format!("{indent}{}\n", rule.heading());
        let code = match &rule.answer {
            Some(answer) => answer.code.clone(),
            None => indented(&hole.suggestions[solution_of(hole)?].code, indent),
        };
        let lines = format!("{heading}{code}\n");
        text = text.replace(&mark(index), &lines);
        parts.push((heading + PLACEHOLDER, lines));
    }
    for (index, (rule, (blank, lines))) in zip(&chapter.rules, &parts).enumerate() {
        // A patch that no longer fits is left out. If its rule needs it, the test of that rule fails.
        if index != chapter.open
            && let Some(Answer { patch, .. }) = &rule.answer
            && let Some(changed) = patched(&text.replace(lines, blank), patch).map(|it| it.replace(blank, lines))
            && parts.iter().all(|(_, lines)| changed.contains(lines))
        {
            text = changed;
        }
    }
    let (blank, lines) = &parts[chapter.open];
    Ok((text.replacen(lines, blank, 1), parts.into_iter().map(|(_, lines)| lines).collect()))
}

/// Returns the line that stands for the hole with this index.
fn mark(index: usize) -> String {
    format!("// \0{index}\n")
}

fn solution_of(hole: &Hole) -> Result<usize, &'static str> {
    hole.suggestions.iter().position(|suggestion| suggestion.answer.is_right).ok_or("a hole needs a `suggestion right`")
}

fn patched(text: &str, patch: &str) -> Option<String> {
    diffy::apply(text, &Patch::from_str(patch).ok()?).ok()
}

pub(super) fn with_all_rules(config: &ClusterConfig) -> ClusterConfig {
    let mut mended = config.clone();
    for rule in config.rules_off() {
        let switched = mended.set(rule.name, "on");
        debug_assert!(switched.is_ok(), "a rule is a switch");
    }
    mended
}

fn diff<'a>(old: &'a str, new: &'a str) -> Patch<'a, str> {
    DiffOptions::new().set_context_len(1).create_patch(old, new)
}

/// Returns the bytes of some lines, in a file that rustfmt has formatted.
fn find(Excerpt { function, from, until }: &Excerpt, file: &str) -> Result<Range<usize>, String> {
    let lines: Vec<&str> = file.split_inclusive('\n').collect();
    let mut found = body_of(function, &lines)?;
    let line_with = |beginning: &str, mut among: Range<usize>| {
        let index = among.find(|&index| lines[index].trim_start().starts_with(beginning));
        index.ok_or(format!("no line of `{function}` begins with `{beginning}`"))
    };
    if let Some(from) = from {
        found.start = line_with(from, found.clone())?;
    }
    if let Some(until) = until {
        found.end = line_with(until, found.start + 1..found.end)?;
    }
    let offset = |index: usize| lines[..index].iter().map(|line| line.len()).sum();
    Ok(offset(found.start)..offset(found.end.max(found.start)))
}

/// Returns the indexes of the lines inside the first function with this name, or else inside such an anchor.
fn body_of(name: &str, lines: &[&str]) -> Result<Range<usize>, String> {
    let code = |index: usize| lines[index].split("//").next().unwrap_or_default().trim();
    let heads = [format!("fn {name}("), format!("fn {name}<")];
    let Some(head) = (0..lines.len()).find(|&index| heads.iter().any(|head| code(index).contains(head))) else {
        let anchor = |word| lines.iter().position(|line| line.trim() == format!("// {word}: {name}"));
        let (start, end) = anchor("ANCHOR").zip(anchor("ANCHOR_END")).ok_or(format!("the file has no `fn {name}`"))?;
        return Ok(start + 1..end);
    };
    let is_outside =
        |index: usize| !code(index).is_empty() && indent_of(lines[index]).len() <= indent_of(lines[head]).len();
    let opening = (head..lines.len()).find(|&index| code(index).ends_with(['{', '}', ';'])).unwrap_or(head);
    match (opening + 1..lines.len()).find(|&index| is_outside(index)) {
        Some(closing) if code(opening).ends_with('{') && code(closing) == "}" => Ok(opening + 1..closing),
        _ => Err(format!("the body of `{name}` must be on lines of its own, and indented, as rustfmt writes it")),
    }
}

fn indented(lines: &[String], indent: &str) -> String {
    indent.to_owned() + &lines.join(&format!("\n{indent}"))
}

fn indent_of(line: &str) -> &str {
    &line[..line.len() - line.trim_start_matches([' ', '\t']).len()]
}

fn line_breaks(text: &str) -> u32 {
    line_number(text.matches('\n').count())
}

pub(super) fn line_number(count: usize) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}
