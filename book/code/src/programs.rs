//! Turns each chapter's store into a single-file program for the Workshop, the editor in which readers build stores.
//!
//! A store consists of a main file, called its listing, and submodules such as `show.rs`. This module concatenates
//! them, removes the switches that turn rules off and any code that the interpreter can't run, and rebuilds the
//! imports.
//!
//! All of this works on plain text, and relies on the files being formatted by rustfmt. The build script of
//! `tests/listings` includes this file to check that the programs compile, so it must not depend on other crates.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::without_switches;

/// The source files of one chapter's store.
struct ChapterSource {
    file_name: &'static str,
    title: &'static str,
    /// The text of the main file.
    listing: &'static str,
    /// The texts of the submodules that become part of the program.
    modules: &'static [&'static str],
    /// The functions of `show.rs` to leave out, mostly because the interpreter can't run them, or they need the rules.
    omitted_functions: &'static [&'static str],
}

macro_rules! chapter {
    ($name:literal, $title:literal, modules: [$($module:literal),*], omit: $omitted:expr) => {
        ChapterSource {
            file_name: concat!($name, ".rs"),
            title: $title,
            listing: include_str!(concat!($name, ".rs")),
            modules: &[$(include_str!(concat!($name, "/", $module, ".rs"))),*],
            omitted_functions: &$omitted,
        }
    };
}

const CHAPTERS: [ChapterSource; 9] = [
    chapter!(
        "one_server",
        "One server",
        modules: ["show"],
        omit: ["status", "memory", "decode_log", "server_with_cas"]
    ),
    chapter!(
        "lsm",
        "An LSM tree",
        modules: ["rules", "files", "show"],
        omit: ["status", "memory", "lookup", "bits", "records", "record", "decode_file"]
    ),
    chapter!("copies", "A leader with followers", modules: ["rules", "show"], omit: ["waits"]),
    chapter!(
        "time",
        "Vector clocks",
        modules: ["show"],
        omit: ["status", "fields", "reversed_timestamps", "dots_of_siblings", "message"]
    ),
    chapter!("shards", "Shards that move", modules: ["ring", "show"], omit: []),
    chapter!("quorums", "Quorums", modules: ["rules", "show"], omit: ["status", "fields", "version"]),
    chapter!("paxos", "Paxos", modules: ["rules", "show"], omit: ["with_accepted", "message", "value"]),
    chapter!("raft", "Raft", modules: ["show"], omit: ["waits"]),
    chapter!("two_phase", "Two-phase commit", modules: ["show"], omit: ["waits"]),
];

/// Items that contain any of these strings are left out: either only the book needs them, or the interpreter can't run
/// them.
const OMITTED_ITEM_PATTERNS: [&str; 8] =
    ["rules! {", "_by_mistake", "into_store", "impl fmt::", "impl Payload", "impl Router", "struct ByRing", "self::"];

/// Replacements that make the remaining items compile as one file, applied in order.
const REPLACEMENTS: [(&str, &str); 9] = [
    // The program has no submodules.
    ("show::", ""),
    ("pub(super) ", ""),
    // The rules and the custom router were left out.
    ("RuleSet<Rule>", "()"),
    ("ByRing", "Sticky"),
    // The interpreter's labels have no words for the stage.
    (".worded_by(message)", ""),
    (".because(captions::WHY_TIMEOUT)", ""),
    // The handwritten `Debug` impls were left out, so derive them.
    ("(Clone, Default,", "(Clone, Debug, Default,"),
    ("(Clone, Deserialize", "(Clone, Debug, Deserialize"),
    ("(Clone, PartialEq,", "(Clone, Debug, PartialEq,"),
];

/// Returns the file name, the title and the text of each chapter's finished program.
pub fn programs() -> Vec<(&'static str, &'static str, String)> {
    CHAPTERS
        .iter()
        .map(|chapter| {
            let listing = without_switches(chapter.listing);
            (chapter.file_name, chapter.title, chapter.assemble(&listing))
        })
        .collect()
}

/// Builds a chapter's program from `listing`, a reader's version of the main file at `path`.
///
/// The path is relative to the repository, as in `book/code/src/raft.rs`. Returns `None` if that file has no program.
pub fn program_with(path: &str, listing: &str) -> Option<String> {
    let file_name = path.strip_prefix("book/code/src/")?;
    let chapter = CHAPTERS.iter().find(|chapter| chapter.file_name == file_name)?;
    Some(chapter.assemble(listing))
}

impl ChapterSource {
    /// Joins `listing` and the chapter's submodules into one program.
    fn assemble(&self, listing: &str) -> String {
        let mut items = split_items(listing);
        for module in self.modules {
            for item in split_items(module) {
                let is_header = item.starts_with("use ") || item.starts_with("//!");
                if !is_header {
                    items.push(item);
                }
            }
        }
        items.retain(|item| !self.omits(item));

        let mut text = without_unsafe_options(&items.join("\n\n"));
        for function in self.omitted_functions {
            text = without_call(&text, function);
        }

        // Without its prefix, `show::message(message)` would try to call the parameter, so rename such functions.
        for name in ["message", "timer", "step"] {
            for prefix in ["show::", "pub(super) fn "] {
                text = text.replace(&format!("{prefix}{name}("), &format!("{prefix}{name}_label("));
            }
        }
        for (old, new) in REPLACEMENTS {
            text = text.replace(old, new);
        }
        self.with_imports(&without_unused_constants(&text))
    }

    fn omits(&self, item: &str) -> bool {
        item.starts_with("mod ")
            || OMITTED_ITEM_PATTERNS.iter().any(|pattern| item.contains(pattern))
            || self.omitted_functions.iter().any(|function| defines_function(item, function))
    }

    /// Replaces the listing's imports from `kvs_zoo` with the imports that the whole program needs.
    fn with_imports(&self, text: &str) -> String {
        let mut items = split_items(text);
        let used_words = words_in_code(&items);

        let mut names_by_module: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for file in self.modules.iter().chain([&self.listing]) {
            for (module, name) in zoo_imports(file) {
                let is_needed = match name {
                    "*" => true,
                    // The code never mentions this trait by name, so look for its methods.
                    "SyncContext" => text.contains("when_synced") || text.contains("durably_if"),
                    _ => used_words.contains(name),
                };
                if is_needed {
                    names_by_module.entry(module).or_default().insert(name);
                }
            }
        }

        let statements: Vec<_> =
            names_by_module.into_iter().map(|(module, names)| use_statement(module, names)).collect();
        if let Some(imports) = items.iter_mut().find(|item| is_zoo_import(item)) {
            *imports = statements.join("\n");
        }
        items.join("\n\n") + "\n"
    }
}

/// Splits a file into its top-level items, each with its comments, and drops mdBook's anchor lines.
///
/// An item ends at a blank line that is followed by an unindented line, so a block of imports counts as one item.
fn split_items(text: &str) -> Vec<String> {
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim_start().starts_with("// ANCHOR")).collect();
    lines
        .chunk_by(|line, next| !line.is_empty() || next.starts_with(' '))
        .map(|lines| lines.join("\n").trim_end().into())
        .collect()
}

/// Whether `item` defines a free function with this name. Methods don't match, because they are indented.
fn defines_function(item: &str, name: &str) -> bool {
    item.lines()
        .map(|line| line.trim_start_matches("pub(super) ").trim_start_matches("pub "))
        .filter_map(|line| line.strip_prefix("fn "))
        .any(|signature| signature.split(['(', '<']).next() == Some(name))
}

/// Removes the fields of `options!` that switch a rule off or a deliberate mistake on.
fn without_unsafe_options(text: &str) -> String {
    let mut lines: Vec<&str> = text.lines().collect();
    while let Some(index) = lines.iter().position(|line| line.contains("#[options(") || line.contains("\"Mistake: ")) {
        lines.drain(member_at(&lines, index));
    }
    lines.join("\n")
}

/// Removes the code that calls an omitted function of `show.rs`: the method around the call, or a statement of the form
/// `status = function(…);`.
fn without_call(text: &str, function: &str) -> String {
    let mut lines: Vec<&str> = text.lines().collect();
    if let Some(call) = lines.iter().position(|line| line.contains(&format!("show::{function}("))) {
        let method = member_at(&lines, call);
        let blank_lines = usize::from(lines[method.start - 1].is_empty());
        lines.drain(method.start - blank_lines..method.end);
    }
    lines.retain(|line| !line.contains(&format!("status = {function}(")));
    lines.join("\n")
}

/// Returns the lines of the field or the method that has the line with this index, with its comments and attributes.
fn member_at(lines: &[&str], index: usize) -> Range<usize> {
    let is_preamble = |line: &str| line.trim_start().starts_with(['/', '#']);
    let indent_of = |line: &str| line.len() - line.trim_start().len();
    let declaration = if is_preamble(lines[index]) {
        (index..lines.len()).find(|later| !is_preamble(lines[*later]))
    } else {
        (0..=index).rfind(|earlier| lines[*earlier].trim_start().starts_with("fn "))
    };
    let declaration = declaration.unwrap_or(index);

    // A member ends at the first line of its own indentation that closes it.
    let is_end = |line: &str| indent_of(line) == indent_of(lines[declaration]) && line.ends_with([',', '}']);
    let end = (declaration..lines.len()).find(|later| is_end(lines[*later])).unwrap_or(declaration);
    let preamble = lines[..declaration].iter().rev().take_while(|line| is_preamble(line)).count();
    declaration - preamble..end + 1
}

/// Removes the constants whose names appear only in their own definitions. Constants with a doc comment are kept.
fn without_unused_constants(text: &str) -> String {
    let mut items = split_items(text);
    items.retain(|item| constant_name(item).is_none_or(|name| text.matches(name).count() > 1));
    items.join("\n\n") + "\n"
}

fn constant_name(item: &str) -> Option<&str> {
    item.strip_prefix("const ")?.split(':').next()
}

/// Returns the words that appear in `items` outside of comments and imports from `kvs_zoo`.
fn words_in_code(items: &[String]) -> BTreeSet<&str> {
    items
        .iter()
        .filter(|item| !is_zoo_import(item))
        .flat_map(|item| item.lines())
        .filter_map(|line| line.split("//").next())
        .flat_map(|code| code.split(|character: char| !character.is_alphanumeric()))
        .collect()
}

fn is_zoo_import(item: &str) -> bool {
    item.starts_with("use kvs_zoo")
}

/// Returns a file's imports from the modules of `kvs_zoo` as pairs of module and name, such as `("status", "Label")`.
fn zoo_imports(file: &str) -> Vec<(&str, &str)> {
    let mut imports = Vec::new();
    let paths = file.split("use kvs_zoo::").skip(1).filter_map(|rest| rest.split(';').next());
    for path in paths {
        let Some((module, names)) = path.split_once("::") else { continue };
        for name in names.split(['{', ',', '}']).map(str::trim) {
            if !name.is_empty() {
                imports.push((module, name));
            }
        }
    }
    imports
}

fn use_statement(module: &str, names: BTreeSet<&str>) -> String {
    match &Vec::from_iter(names)[..] {
        [name] => format!("use kvs_zoo::{module}::{name};"),
        names => format!("use kvs_zoo::{module}::{{{}}};", names.join(", ")),
    }
}
