//! Joins the files of each chapter's store into one, without the switches on its rules. The Workshop opens those.
//!
//! rustfmt has formatted the files, so a blank line before an unindented one separates two items. `tests/listings`
//! compiles the results.

use std::collections::{BTreeMap, BTreeSet};

use super::without_switches;

struct Chapter {
    file: &'static str,
    title: &'static str,
    listing: &'static str,
    modules: &'static [&'static str],
    /// The functions of `show.rs` that need more Rust than the interpreter has. Pictures do without them.
    left_out: &'static str,
}

macro_rules! chapter {
    ($name:literal, $title:literal, [$($module:literal),*], $left_out:literal) => {
        Chapter {
            file: concat!($name, ".rs"),
            title: $title,
            listing: include_str!(concat!($name, ".rs")),
            modules: &[$(include_str!(concat!($name, "/", $module, ".rs"))),*],
            left_out: $left_out,
        }
    };
}

const CHAPTERS: [Chapter; 9] = [
    chapter!("one_server", "One server", ["show"], "status memory decode_log server_with_cas"),
    chapter!("lsm", "An LSM tree", ["rules", "files", "show"], "status memory lookup bits records record decode_file"),
    chapter!("copies", "A leader with followers", ["rules", "show"], ""),
    chapter!("time", "Vector clocks", ["show"], "status fields reversed_timestamps dots_of_siblings message"),
    chapter!("shards", "Shards that move", ["ring", "show"], ""),
    chapter!("quorums", "Quorums", ["rules", "show"], "status fields version"),
    chapter!("paxos", "Paxos", ["rules", "show"], "with_accepted message value"),
    chapter!("raft", "Raft", ["show"], ""),
    chapter!("two_phase", "Two-phase commit", ["show"], ""),
];

/// An item with one of these belongs to the book, or needs more Rust than the interpreter has.
const BOOK_ONLY: [&str; 8] =
    ["rules! {", "_by_mistake", "into_store", "impl fmt::", "impl Payload", "impl Router", "struct ByRing", "self::"];

/// Returns the name, the title and the text of each chapter's finished program.
pub fn programs() -> Vec<(&'static str, &'static str, String)> {
    CHAPTERS
        .iter()
        .map(|chapter| (chapter.file, chapter.title, chapter.text(&without_switches(chapter.listing))))
        .collect()
}

/// Returns the program whose listing has this path, with a reader's text in the place of that listing.
pub fn program_with(path: &str, listing: &str) -> Option<String> {
    let file = path.strip_prefix("book/code/src/")?;
    Some(CHAPTERS.iter().find(|chapter| chapter.file == file)?.text(listing))
}

impl Chapter {
    fn text(&self, listing: &str) -> String {
        let mut all = items(listing);
        for module in self.modules {
            all.extend(items(module).into_iter().filter(|item| !item.starts_with("use ") && !item.starts_with("//!")));
        }
        all.retain(|item| !item.starts_with("mod ") && !BOOK_ONLY.iter().any(|mark| item.contains(mark)));
        all.retain(|item| !self.left_out.split(' ').any(|name| defines(item, name)));

        let mut text = without_mistaken_options(&all.join("\n\n"));
        for name in self.left_out.split_whitespace() {
            text = without_call(&text, name);
        }
        // These names are also those of parameters.
        for name in ["message", "timer", "step"] {
            for prefix in ["show::", "pub(super) fn "] {
                text = text.replace(&format!("{prefix}{name}("), &format!("{prefix}{name}_label("));
            }
        }
        let replacements = [
            ("show::", ""),
            ("pub(super) ", ""),
            ("RuleSet<Rule>", "()"),
            ("ByRing", "Sticky"),
            ("(Clone, Default,", "(Clone, Debug, Default,"),
            ("(Clone, Deserialize", "(Clone, Debug, Deserialize"),
            ("(Clone, PartialEq,", "(Clone, Debug, PartialEq,"),
        ];
        text = replacements.iter().fold(text, |text, (old, new)| text.replace(old, new));
        self.with_imports(&without_unused_constants(&text))
    }

    /// Replaces the listing's imports from `kvs_zoo` with those that the whole program needs.
    fn with_imports(&self, text: &str) -> String {
        let is_import = |item: &String| item.starts_with("use kvs_zoo");
        let mut all = items(text);
        let lines = all.iter().filter(|item| !is_import(item)).flat_map(|item| item.lines());
        let code = lines.filter_map(|line| line.split("//").next());
        let words: BTreeSet<&str> = code.flat_map(|line| line.split(|sign: char| !sign.is_alphanumeric())).collect();

        let mut imports: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for (module, name) in self.modules.iter().chain([&self.listing]).flat_map(|file| imports_of(file)) {
            // Code doesn't name a trait whose methods it calls.
            let is_needed = if name == "SyncContext" {
                text.contains("when_synced") || text.contains("durably_if")
            } else {
                words.contains(name)
            };
            if name == "*" || is_needed {
                imports.entry(module).or_default().insert(name);
            }
        }
        let lines = imports.into_iter().map(|(module, names)| match &Vec::from_iter(names)[..] {
            [name] => format!("use kvs_zoo::{module}::{name};"),
            names => format!("use kvs_zoo::{module}::{{{}}};", names.join(", ")),
        });
        if let Some(item) = all.iter_mut().find(|item| is_import(item)) {
            *item = lines.collect::<Vec<_>>().join("\n");
        }
        all.join("\n\n") + "\n"
    }
}

/// Returns each name that a file imports from a module of `kvs_zoo`, after that module.
fn imports_of(file: &str) -> impl Iterator<Item = (&str, &str)> {
    let statements = file.split("use kvs_zoo::").skip(1).filter_map(|rest| rest.split(';').next());
    statements.filter_map(|statement| statement.split_once("::")).flat_map(|(module, names)| {
        let names = names.split(['{', ',', '}']).map(str::trim).filter(|name| !name.is_empty());
        names.map(move |name| (module, name))
    })
}

fn items(text: &str) -> Vec<String> {
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim_start().starts_with("// ANCHOR")).collect();
    let items = lines.chunk_by(|line, next| !line.is_empty() || next.starts_with(' '));
    items.map(|lines| lines.join("\n").trim_end().into()).collect()
}

fn defines(item: &str, function: &str) -> bool {
    let mut heads = item.lines().filter_map(|line| line.trim_start_matches("pub(super) ").split(['(', '<']).next());
    heads.any(|head| head.trim_start_matches("pub ").strip_prefix("fn ") == Some(function))
}

/// Removes the method that only calls a function of `show.rs`, or else the statement that calls it.
fn without_call(text: &str, function: &str) -> String {
    let mut lines: Vec<&str> = text.lines().collect();
    if let Some(call) = lines.iter().position(|line| line.contains(&format!("show::{function}("))) {
        lines.drain(call - 2..=call + 1);
    }
    lines.retain(|line| !line.contains(&format!("status = {function}(")));
    lines.join("\n")
}

/// Removes the fields of `options!` that switch a rule off, or a mistake on.
fn without_mistaken_options(text: &str) -> String {
    let mut lines: Vec<&str> = text.lines().collect();
    while let Some(index) = lines.iter().position(|line| line.contains("#[options(") || line.contains("\"Mistake: ")) {
        let docs = lines[..index].iter().rev().take_while(|line| line.trim_start().starts_with("///")).count();
        lines.drain(index - docs..=index + 1);
    }
    lines.join("\n")
}

fn without_unused_constants(text: &str) -> String {
    let is_unused = |item: &String| {
        let name = item.strip_prefix("const ").and_then(|rest| rest.split(':').next());
        name.is_some_and(|name| text.matches(name).count() == 1)
    };
    items(text).into_iter().filter(|item| !is_unused(item)).collect::<Vec<_>>().join("\n\n") + "\n"
}
