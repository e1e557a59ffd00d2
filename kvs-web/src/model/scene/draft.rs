//! The file of a listing as the reader edits it. Two comments mark its hole, so the hole moves along with each edit.

use std::ops::Range;
use std::rc::Rc;

use kvs_core::zoo::{Architecture, OptionValue};
use kvs_interpreter::{Error, Listing};
use kvs_sim::schedule::{Hole, Idea};

/// The lines before and after a hole. `code/listing.js` looks for them.
const MARKS: [&str; 2] = ["// Your code begins here.", "// Your code ends here."];

/// Where the text of a [`Draft`] comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Version {
    /// The scene begins with it.
    First,
    /// The hole has the idea with this index.
    Idea(usize),
    /// The reader has typed it.
    Own,
}

/// A file that the reader can edit.
pub struct Draft {
    listing: &'static Listing,
    /// The indices of the book's lines that the hole replaces.
    hole: Option<Range<usize>>,
    first: Rc<str>,
    /// The text that the reader has typed last. It is kept while an idea is tried.
    own: Option<Rc<str>>,
    version: Version,
    text: Rc<str>,
    pub(super) error: Option<Error>,
}

impl Draft {
    /// Returns None if the store can't be edited, or if its file lacks the lines of the hole.
    pub(super) fn new(store: &Architecture, hole: Option<&Hole>) -> Option<Self> {
        let listing = kvs_interpreter::listing(store)?;
        let (hole, code) = match hole {
            Some(hole) => (Some(find(hole, listing.text)?), &hole.code[..]),
            None => (None, &[][..]),
        };
        let first: Rc<str> = fill(listing.text, hole.as_ref(), code).into();
        Some(Self { listing, hole, text: first.clone(), first, own: None, version: Version::First, error: None })
    }

    /// The whole file.
    pub fn text(&self) -> &Rc<str> {
        &self.text
    }

    /// Where the text comes from.
    pub fn version(&self) -> Version {
        self.version
    }

    /// Whether the reader has typed a text, which need not be the present one.
    pub fn has_own(&self) -> bool {
        self.own.is_some()
    }

    /// The first mistake in the text, or the line at which a run of it has panicked.
    pub fn error(&self) -> Option<&Error> {
        self.error.as_ref()
    }

    /// Returns the book's file with these lines in its hole.
    pub fn with_code(&self, code: &[String]) -> String {
        fill(self.listing.text, self.hole.as_ref(), code)
    }

    /// Returns the line of the text that stands for a line of the compiled file. Both count from 1. None after an edit.
    pub fn line_of(&self, compiled: usize) -> Option<usize> {
        if self.version != Version::First {
            return None;
        }
        let shown = |lines: usize| self.listing.text.lines().take(lines).filter(|line| !is_anchor(line)).count();
        Some(match &self.hole {
            Some(hole) if compiled > hole.end => self.text.lines().count() + shown(compiled) - shown(usize::MAX),
            Some(hole) if compiled > hole.start => shown(hole.start) + 1,
            _ => shown(compiled),
        })
    }

    /// Takes a text that the reader has typed.
    pub(super) fn edit(&mut self, text: Rc<str>) {
        self.own = (text != self.first).then_some(text);
        self.choose(Version::Own, &[]);
    }

    /// Goes to a version. One that doesn't exist stands for the first.
    pub(super) fn choose(&mut self, version: Version, ideas: &[Idea]) {
        (self.version, self.text) = match version {
            Version::Idea(index) if let Some(idea) = ideas.get(index) => {
                let mut text = self.with_code(&idea.code);
                for (old, new) in &idea.changes {
                    text = text.replacen(old, new, 1);
                }
                (version, text.into())
            }
            Version::Own if let Some(own) = &self.own => (version, own.clone()),
            _ => (Version::First, self.first.clone()),
        };
        self.check();
    }

    /// Looks for a mistake in the text, and forgets where it has panicked.
    pub(super) fn check(&mut self) {
        self.error = if self.version == Version::First { None } else { self.listing.check(&self.text).err() };
    }
}

/// Returns the name and the text of a program that compiles the reader's file, and searches it with these options.
/// None if the store has no such file.
pub fn program(text: &str, store: &Architecture, options: &[(&str, OptionValue)]) -> Option<(String, String)> {
    let (folder, module) = kvs_interpreter::listing(store)?.path.strip_suffix(".rs")?.rsplit_once('/')?;
    let mut program = format!(
        "// Put this file into {folder}/bin of the repository, and run:\n//\n\
         //     cargo run -p kvs-book --bin my_{module}\n\n"
    );
    for line in text.lines() {
        if let Some(name) = line.strip_prefix("mod ").and_then(|rest| rest.strip_suffix(';')) {
            program += &format!("#[path = \"../{module}/{name}.rs\"]\n");
        }
        program.extend([line, "\n"]);
    }
    program += "\nfn main() -> Result<(), Error> {\n    let servers = server()";
    for (option, value) in options {
        program += &format!(".option(\"{option}\", \"{value}\")");
    }
    program += ";\n";
    for claim in store.own_claims() {
        program += &format!("    println!(\"{{}}\", hunt(&servers).check(Guarantee::{:?})?);\n", claim.guarantee);
    }
    Some((format!("my_{module}.rs"), program + "    Ok(())\n}\n"))
}

/// Returns the indices of the lines of a hole, in a file that rustfmt has formatted.
fn find(hole: &Hole, file: &str) -> Option<Range<usize>> {
    let lines: Vec<&str> = file.lines().collect();
    let head = format!("fn {}(", hole.function);
    let start = lines.iter().position(|line| line.contains(&head))?;
    let last_line = format!("{}}}", indent_of(lines[start]));
    let mut found = start + 1..(start..lines.len()).find(|&index| lines[index] == last_line)?;
    if let Some(from) = &hole.from {
        found.start = found.clone().find(|&index| lines[index].trim_start().starts_with(from))?;
    }
    if let Some(until) = &hole.until {
        found.end = found.clone().skip(1).find(|&index| lines[index].trim_start().starts_with(until))?;
    }
    Some(found)
}

/// Returns a file without the book's anchors, and with `code` between the marks in place of the lines of its hole.
fn fill(file: &str, hole: Option<&Range<usize>>, code: &[String]) -> String {
    let mut text = String::new();
    for (index, line) in file.lines().enumerate() {
        match hole {
            Some(hole) if index == hole.start => {
                for new in [MARKS[0]].into_iter().chain(code.iter().map(String::as_str)).chain([MARKS[1]]) {
                    text.extend([indent_of(line), new, "\n"]);
                }
            }
            Some(hole) if hole.contains(&index) => {}
            _ if is_anchor(line) => {}
            _ => text.extend([line, "\n"]),
        }
    }
    text
}

fn is_anchor(line: &str) -> bool {
    line.trim_start().starts_with("// ANCHOR")
}

fn indent_of(line: &str) -> &str {
    &line[..line.len() - line.trim_start().len()]
}
