//! Expands the includes of a chapter as mdBook does, to learn in which file each line was written.
//!
//! mdBook passes on only the expanded text. But paths in a scene are relative to its file, and so are its mistakes.

use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// mdBook follows includes in included files to this depth.
const DEPTH_MAX: usize = 10;

/// A line of a chapter whose includes are expanded.
pub(super) struct Line {
    pub(super) text: String,
    /// The file in which it was written.
    pub(super) file: PathBuf,
    /// The number of lines above it in that file.
    pub(super) lines_above: u32,
    /// Why the include in this line selects nothing. mdBook puts nothing in its place, without a word.
    pub(super) problem: Option<String>,
}

/// Returns the lines of the chapter in `file`, with its includes expanded.
pub(super) fn expand(file: &Path, text: &str) -> Vec<Line> {
    expand_lines(lines_of(file, text), 0)
}

/// Whether a text has an include that isn't escaped.
pub(super) fn has_include(text: &str) -> bool {
    Include::find(text).is_some()
}

fn lines_of(file: &Path, text: &str) -> Vec<Line> {
    let line = |(lines_above, text): (u32, &str)| Line {
        text: text.into(),
        file: file.into(),
        lines_above,
        problem: None,
    };
    (0..).zip(text.lines()).map(line).collect()
}

fn expand_lines(lines: Vec<Line>, depth: usize) -> Vec<Line> {
    let mut expanded = Vec::new();
    for line in lines {
        match included_lines(&line, depth) {
            Some(included) => expanded.extend(included),
            None => expanded.push(line),
        }
    }
    expanded
}

/// Returns what takes the place of a line. `None` if it has no include, or if mdBook can't follow that either.
fn included_lines(line: &Line, depth: usize) -> Option<Vec<Line>> {
    if depth >= DEPTH_MAX {
        return None;
    }
    let include = Include::find(&line.text)?;
    let file = line.file.with_file_name(include.path);
    let lines = lines_of(&file, &fs::read_to_string(&file).ok()?);

    let mut included = match include.select(lines) {
        Ok(selected) => expand_lines(selected, depth + 1),
        Err(problem) => vec![Line {
            text: String::new(),
            file: line.file.clone(),
            lines_above: line.lines_above,
            problem: Some(problem),
        }],
    };
    // Each line stays in the list or the quotation that the include is in.
    for included in &mut included {
        included.text.insert_str(0, &line.text[..include.range.start]);
    }
    included.last_mut()?.text.push_str(&line.text[include.range.end..]);
    Some(included)
}

/// An expression such as `{{#include story.kvs:start}}`.
struct Include<'a> {
    /// Its bytes in the text.
    range: Range<usize>,
    path: &'a str,
    /// An anchor, a line, or a range such as `2:10`, `2:` or `:10`. Empty for the whole file.
    part: &'a str,
    /// Whether the other lines are kept as comments, as by `rustdoc_include`.
    keeps_other_lines: bool,
}

impl<'a> Include<'a> {
    fn find(text: &'a str) -> Option<Self> {
        let mut starts = text.match_indices("{{").map(|(start, _)| start);
        starts.find_map(|start| Self::parse(text, start))
    }

    /// Parses the expression whose `{{` is at the offset `start`.
    fn parse(text: &'a str, start: usize) -> Option<Self> {
        let (expression, rest) = text[start + "{{".len()..].split_once("}}")?;
        let (name, argument) = expression.trim().split_once(char::is_whitespace)?;
        if text[..start].ends_with('\\') || !["#include", "#rustdoc_include"].contains(&name) {
            return None;
        }

        let (path, part) = if let Some(quoted) = argument.trim_start().strip_prefix('"') {
            let (path, after) = quoted.split_once('"')?;
            (path, after.trim_start().strip_prefix(':').unwrap_or_default())
        } else {
            let word = argument.split_whitespace().next()?;
            word.split_once(':').unwrap_or((word, ""))
        };
        Some(Self {
            range: start..text.len() - rest.len(),
            path,
            part,
            keeps_other_lines: name == "#rustdoc_include",
        })
    }

    /// Returns the lines of the file that are included, or why there are none.
    fn select(&self, lines: Vec<Line>) -> Result<Vec<Line>, String> {
        let path = self.path;
        let mut bounds = self.part.split(':');
        let first = bounds.next().unwrap_or_default();
        let is_anchor = !first.is_empty() && first.parse::<usize>().is_err();
        let range = if is_anchor {
            between_anchors(&lines, first).ok_or_else(|| format!("{path} has no line with `ANCHOR: {first}`"))?
        } else {
            line_range(first, bounds.next())
        };

        let mut selected = Vec::new();
        let mut is_empty = true;
        for (index, mut line) in lines.into_iter().enumerate() {
            if is_anchor && is_marker(&line) {
                continue;
            }
            if range.contains(&index) {
                is_empty = false;
                selected.push(line);
            } else if self.keeps_other_lines {
                line.text.insert_str(0, "# ");
                selected.push(line);
            }
        }
        match self.part {
            _ if !is_empty => Ok(selected),
            "" => Err(format!("{path} is empty")),
            part => Err(format!("{path} has no lines in `{part}`")),
        }
    }
}

/// Returns the indices for line numbers that count from 1. An empty number leaves that end open.
fn line_range(first: &str, last: Option<&str>) -> Range<usize> {
    let first = first.parse::<usize>().ok().map(|number| number.max(1));
    let end = match last {
        Some(last) => last.parse().ok(),
        None => first,
    };
    first.map_or(0, |number| number - 1)..end.unwrap_or(usize::MAX)
}

/// Returns the indices from the start of an anchor to its end, or to the end of the file.
fn between_anchors(lines: &[Line], anchor: &str) -> Option<Range<usize>> {
    let marks = |keyword, index: &usize| name_after(keyword, &lines[*index]) == Some(anchor);
    let start = (0..lines.len()).find(|index| marks("ANCHOR:", index))?;
    let end = (start + 1..lines.len()).find(|index| marks("ANCHOR_END:", index));
    Some(start..end.unwrap_or(lines.len()))
}

/// Whether a line starts or ends any anchor.
fn is_marker(line: &Line) -> bool {
    name_after("ANCHOR:", line).is_some() || name_after("ANCHOR_END:", line).is_some()
}

fn name_after<'a>(keyword: &str, line: &'a Line) -> Option<&'a str> {
    let (_, rest) = line.text.split_once(keyword)?;
    let is_in_name = |c: char| c.is_alphanumeric() || c == '_' || c == '-';
    let name = rest.trim_start().split(|c| !is_in_name(c)).next()?;
    (!name.is_empty()).then_some(name)
}
