//! Checks the structure of the code: modules import only from lower layers, every file is compiled, and only listed files use `std`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use kvs_core::zoo::{catalog, options};

/// The layer of each module.
const LAYERS: [(&str, u32); 27] = [
    ("shared", 0),
    ("sorted", 0),
    ("process", 0),
    ("time", 0),
    ("choice", 0),
    ("disk", 0),
    ("world", 0),
    ("key", 0),
    ("op", 0),
    ("options", 0),
    ("command", 0),
    ("lattice", 0),
    ("request", 0),
    ("transaction", 0),
    ("version", 0),
    ("quorum", 0),
    ("quotes", 0),
    ("routing", 1),
    ("consensus", 1),
    ("storage", 1),
    ("gossip", 1),
    ("sharding", 1),
    ("server", 2),
    ("zoo", 3),
    ("sim", 4),
    ("check", 5),
    ("explore", 6),
];

fn layer(module: &str) -> Option<u32> {
    LAYERS.iter().find(|(name, _)| *name == module).map(|(_, layer)| *layer)
}

/// Returns every source file of the crate, with its path relative to `src` and its text.
fn sources() -> Vec<(PathBuf, String)> {
    sources_below("src")
}

/// Returns every source file in a folder, which is relative to the crate.
fn sources_below(folder: &str) -> Vec<(PathBuf, String)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
    let mut folders = vec![root.clone()];
    let mut files = Vec::new();
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).expect("a folder") {
            let path = entry.expect("an entry").path();
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|ending| ending == "rs") {
                let text = fs::read_to_string(&path).expect("text");
                files.push((path.strip_prefix(&root).expect("below src").to_owned(), text));
            }
        }
    }
    assert!(files.len() > 10, "the sources are found");
    files
}

/// Returns the top module that a file belongs to.
fn module(path: &Path) -> String {
    let first = path.iter().next().expect("a file has a name").to_string_lossy();
    first.trim_end_matches(".rs").to_owned()
}

/// Returns the lines of a file without tests and comments.
fn code(text: &str) -> impl Iterator<Item = &str> {
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    code.lines().filter(|line| !line.trim_start().starts_with("//"))
}

/// Returns which modules import which others, each pair once with a file in which it does.
fn imports() -> BTreeMap<(String, String), PathBuf> {
    let mut imports = BTreeMap::new();
    for (path, text) in sources() {
        let importer = module(&path);
        for line in code(&text).filter(|_| importer != "lib") {
            assert!(
                !line.contains("crate::{"),
                "{}: write one `use` per module, because this test can't read groups",
                path.display()
            );
            for used in line.split("crate::").skip(1) {
                let imported: String = used.chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect();
                if imported != importer && layer(&imported).is_some() {
                    imports.insert((importer.clone(), imported), path.clone());
                }
            }
        }
    }
    assert!(imports.len() > 60, "the imports are found");
    imports
}

#[test]
fn modules_import_only_from_their_own_layer_and_those_below() {
    for (path, _) in sources() {
        let name = module(&path);
        assert!(name == "lib" || layer(&name).is_some(), "{name} has no layer: add it to the table");
    }
    for ((importer, imported), path) in imports() {
        assert!(layer(&importer) >= layer(&imported), "{}: {importer} imports from {imported}", path.display());
    }
}

#[test]
fn no_modules_import_each_other_in_a_cycle() {
    let cycles = cycles(imports().into_keys().collect());
    assert!(cycles.is_empty(), "import cycles: {cycles:#?}");
}

/// Returns the imports that belong to a cycle or link two.
fn cycles(mut imports: BTreeSet<(String, String)>) -> BTreeSet<(String, String)> {
    // A module of a cycle imports and is imported. Drops the other modules, until no more can be dropped.
    loop {
        let count = imports.len();
        let (importers, imported): (BTreeSet<_>, BTreeSet<_>) = imports.iter().cloned().unzip();
        imports.retain(|(from, to)| imported.contains(from) && importers.contains(to));
        if imports.len() == count {
            return imports;
        }
    }
}

/// A file's module path, such as `["consensus", "raft", "log"]`.
type ModulePath = Vec<String>;

/// The paths that each module imports, without aliases.
struct Uses(BTreeMap<ModulePath, Vec<ModulePath>>);

impl Uses {
    fn below(folder: &str) -> Self {
        let uses = sources_below(folder).into_iter().map(|(path, text)| {
            let parts = path.with_extension("");
            let parts = parts.iter().map(|part| part.to_string_lossy().into_owned());
            let mut paths = Vec::new();
            for statement in code(&text).collect::<Vec<_>>().join("\n").split(';') {
                let tree = statement.rsplit_once("use ").map_or("", |(_, tree)| tree);
                if tree.chars().all(|c| c.is_alphanumeric() || c.is_whitespace() || "_:{},*".contains(c)) {
                    expand(&[], tree, &mut paths);
                }
            }
            (parts.filter(|part| part != "mod" && part != "lib").collect(), paths)
        });
        Self(uses.collect())
    }

    /// Returns the file that defines what a module calls by this path. Follows re-exports. None: it is in another crate.
    fn file_of(&self, module: &[String], path: &[String]) -> Option<ModulePath> {
        let mut file = module.to_vec();
        let mut path = path;
        while let [first, rest @ ..] = path {
            match first.as_str() {
                "crate" => file.clear(),
                "super" => drop(file.pop()),
                "self" => {}
                _ => {
                    let inner: ModulePath = file.iter().chain([first]).cloned().collect();
                    if !self.0.contains_key(&inner) {
                        let exports =
                            self.0.get(&file)?.iter().filter(|export| export.len() > 1 && export.last() == Some(first));
                        let mut origins = exports.filter_map(|export| self.file_of(&file, export));
                        let is_local = file != module || path.len() == 1;
                        return origins.next().or_else(|| is_local.then_some(file.clone()));
                    }
                    file = inner;
                }
            }
            path = rest;
        }
        Some(file)
    }
}

/// Lists the paths of a `use` tree, such as `a::{b, c::d}`.
fn expand(prefix: &[String], tree: &str, paths: &mut Vec<ModulePath>) {
    let (head, group) = tree.split_once('{').map_or((tree, None), |(head, group)| (head, Some(group)));
    let head = head.split("::").map(str::trim).filter(|part| !part.is_empty()).map(str::to_owned);
    let path: ModulePath = prefix.iter().cloned().chain(head).collect();
    let Some(group) = group.and_then(|group| group.rsplit_once('}')).map(|(group, _)| group) else {
        return paths.extend((path.len() > 1).then_some(path));
    };
    let (mut depth, mut start) = (0, 0);
    for (place, character) in group.char_indices().chain([(group.len(), ',')]) {
        match character {
            '{' => depth += 1,
            '}' => depth -= 1,
            ',' if depth == 0 => {
                if !group[start..place].trim().is_empty() {
                    expand(&path, &group[start..place], paths);
                }
                start = place + 1;
            }
            _ => {}
        }
    }
}

/// A `mod.rs` may import from the files of its folder, and these from it: it introduces them. All other files are in order.
#[test]
fn no_files_import_each_other_in_a_cycle() {
    for folder in ["src", "../kvs-web/src", "../kvs-node/src"] {
        let cycles = cycles(imports_between_files(folder));
        assert!(cycles.is_empty(), "import cycles in {folder}: {cycles:#?}");
    }
}

fn imports_between_files(folder: &str) -> BTreeSet<(String, String)> {
    let uses = Uses::below(folder);
    let has_folder = |file: &ModulePath| uses.0.keys().any(|other| other.len() > file.len() && other.starts_with(file));
    let mut imports = BTreeSet::new();
    for (importer, paths) in uses.0.iter().filter(|(file, _)| !has_folder(file)) {
        for imported in paths.iter().filter_map(|path| uses.file_of(importer, path)) {
            if imported != *importer && !has_folder(&imported) {
                imports.insert((importer.join("/"), imported.join("/")));
            }
        }
    }
    assert!(imports.len() > uses.0.len() / 2, "the imports are found");
    imports
}

#[test]
fn a_name_of_a_type_has_one_meaning() {
    /// Each protocol, or each component of the page, has its own. They mean the same everywhere.
    const PER_MODULE: [&str; 9] =
        ["Message", "Timer", "Cx", "Options", "Rules", "Durable", "Checkpoint", "Record", "Msg"];
    let mut files_by_name: BTreeMap<String, Vec<PathBuf>> = BTreeMap::new();
    // The names in `js.rs` are those of the API for scripts.
    let is_checked = |path: &Path| !path.to_string_lossy().contains("tests") && path != Path::new("js.rs");
    for (path, text) in
        sources().into_iter().chain(sources_below("../kvs-web/src")).filter(|(path, _)| is_checked(path))
    {
        for line in code(&text) {
            let mut words = line.split_whitespace().skip_while(|word| word.starts_with("pub"));
            let name = match (words.next(), words.next()) {
                (Some("struct" | "enum" | "trait"), Some(name)) => name,
                // Not the associated types of traits.
                (Some("type"), Some(name)) if !line.starts_with(' ') => name,
                _ => continue,
            };
            let name = name.chars().take_while(char::is_ascii_alphanumeric).collect();
            files_by_name.entry(name).or_default().push(path.clone());
        }
    }
    assert!(files_by_name.len() > 500, "the types are found");
    files_by_name.retain(|name, files| files.len() > 1 && !name.is_empty() && !PER_MODULE.contains(&name.as_str()));
    assert!(files_by_name.is_empty(), "say in each name what the type is: {files_by_name:#?}");
}

/// Returns the text of `ARCHITECTURE.md`.
fn architecture() -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../ARCHITECTURE.md")).expect("text")
}

/// Returns the parts of a Markdown text that are formatted as code, without whole blocks.
fn code_spans(text: &str) -> impl Iterator<Item = &str> {
    text.split("```").step_by(2).flat_map(|prose| prose.split('`').skip(1).step_by(2))
}

#[test]
fn architecture_names_only_files_and_types_that_exist() {
    let folders = [".", "..", "src", "src/check", "src/storage/engine", "../kvs-web/src", "../kvs-web/src/model"];
    let exists =
        |path| folders.iter().any(|folder| Path::new(env!("CARGO_MANIFEST_DIR")).join(folder).join(path).exists());
    let files = ["src", "tests", "../kvs-web/src"].into_iter().flat_map(sources_below);
    let all_code: String = files.map(|(_, text)| code(&text).collect::<Vec<_>>().join("\n")).collect();
    let is_separator = |character: char| !character.is_alphanumeric() && character != '_';
    let words: BTreeSet<&str> = all_code.split(is_separator).collect();
    let text = architecture();
    for span in code_spans(&text).filter(|span| !span.contains(' ')) {
        if span.contains('/') || span.ends_with(".rs") {
            assert!(exists(span), "there is no file {span}");
        } else if span.starts_with(char::is_uppercase) {
            assert!(span.split(is_separator).all(|word| words.contains(word)), "the code has no {span}");
        }
    }
}

#[test]
fn architecture_puts_modules_in_their_layers() {
    let text = architecture();
    for number in 0..=6 {
        let row = text.lines().find(|line| line.starts_with(&format!("| {number} |"))).expect("a row for each layer");
        code_spans(row).for_each(|module| assert_eq!(layer(module), Some(number), "{module}"));
    }
}

#[test]
fn the_model_of_the_page_imports_neither_the_user_interface_nor_web_apis() {
    const BANNED: [&str; 7] = ["crate::ui", "crate::js", "yew", "web_sys", "js_sys", "wasm_bindgen", "gloo"];
    for (path, text) in sources_below("../kvs-web/src/model") {
        let banned = code(&text).find_map(|line| BANNED.into_iter().find(|word| line.contains(word)));
        assert_eq!(banned, None, "{}", path.display());
    }
}

#[test]
fn every_source_file_is_compiled() {
    let files = sources();
    for (path, _) in &files {
        let name = path.file_stem().expect("a name").to_string_lossy().into_owned();
        if name == "lib" {
            continue;
        }
        let (module, parent) = match (name.as_str(), path.parent().expect("below src")) {
            ("mod", folder) => {
                (folder.file_name().expect("a folder").to_string_lossy().into_owned(), folder.parent().expect("src"))
            }
            (_, folder) => (name.clone(), folder),
        };
        let home = if parent == Path::new("") { PathBuf::from("lib.rs") } else { parent.join("mod.rs") };
        let text = &files
            .iter()
            .find(|(other, _)| *other == home)
            .unwrap_or_else(|| panic!("{} has no {}", path.display(), home.display()))
            .1;
        assert!(text.contains(&format!("mod {module};")), "{} is not a module of {}", path.display(), home.display());
    }
}

#[test]
fn banned_names_are_absent_and_files_are_short() {
    const BANNED: [&str; 9] =
        ["HashMap", "HashSet", "std::", "SystemTime", "f32", "f64", "todo!", "unimplemented!", "println!"];
    // One file accesses a real directory, behind the feature `std`, and JSON has floating-point numbers.
    let exceptions = [("storage/engine/directory.rs", "std::"), ("explore/stress/config.rs", "f64")];
    for (path, text) in sources() {
        for (number, line) in (1..).zip(code(&text)) {
            let is_allowed =
                |word: &str| exceptions.iter().any(|(file, allowed)| path == Path::new(file) && word == *allowed);
            let banned = BANNED.iter().find(|word| line.contains(**word) && !is_allowed(word));
            assert!(banned.is_none(), "{}:{number}: {} is not allowed here", path.display(), banned.unwrap_or(&""));
        }
        let lines = text.lines().count();
        assert!(lines <= 860, "{} has {lines} lines: split it", path.display());
    }
}

/// Simulations are too short to fill a journal or a message with dozens of records. So each such limit goes through `Limits`, with which tests
/// make it small.
#[test]
fn limits_of_protocols_can_be_made_small() {
    /// These don't limit anything that fills up during a run.
    const OTHERS: [&str; 2] = ["PARTS", "FANOUT_MAX"];
    let folders = ["consensus", "gossip", "sharding", "server/abd", "server/store"];
    let mut limits = 0;
    for (path, text) in sources().iter().filter(|(path, _)| folders.iter().any(|folder| path.starts_with(folder))) {
        for line in code(text) {
            let Some((name, rest)) = line.split_once("const ").and_then(|(_, rest)| rest.split_once(": u")) else {
                continue;
            };
            let number =
                rest.split_once(" = ").and_then(|(_, number)| number.trim_end_matches(';').parse::<u32>().ok());
            if number.is_some_and(|number| number >= 16) && !OTHERS.contains(&name) {
                assert!(
                    text.contains(&format!("records({name})")),
                    "{}: {name} is out of reach of tests",
                    path.display()
                );
                limits += 1;
            }
        }
    }
    assert!(limits > 8, "the limits are found");
}

#[test]
fn every_mark_occurs_in_a_test_or_lesson() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let read = |folder: PathBuf| {
        let files = fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").path());
        files.filter(|path| path.is_file()).map(|path| fs::read_to_string(path).expect("text")).collect::<String>()
    };
    let tests_and_lessons = read(root.join("tests")) + &read(root.join("tests/cases")) + &read(root.join("../lessons"));
    let mut marks = 0;
    for (path, text) in sources() {
        for line in text.lines().filter(|line| line.contains(": Mark = Mark(")) {
            let name = line.trim_start_matches("pub const ").split(':').next().expect("a name");
            let words = line.split('"').nth(1).expect("its words");
            assert!(
                tests_and_lessons.contains(name) || tests_and_lessons.contains(words),
                "{}: no test or lesson mentions {name}",
                path.display()
            );
            marks += 1;
        }
    }
    assert!(marks >= 7, "the marks are found");
}

/// Returns all string literals in a file's code, in lower case.
fn texts(text: &str) -> Vec<String> {
    let code = code(text).collect::<Vec<_>>().join("\n").replace("'\"'", "").replace("\\\"", "");
    code.split('"').skip(1).step_by(2).map(str::to_lowercase).collect()
}

/// Texts for readers name the client, server or option that they are about. That includes guarantees, options, stores, components, marks,
/// labels and errors.
#[test]
fn no_text_for_readers_says_whoever_somebody_or_nobody() {
    const NO_ONE: [&str; 4] = ["whoever", "somebody", "nobody", "anybody"];
    let names_no_one =
        |text: &str| text.split(|character: char| !character.is_alphanumeric()).any(|word| NO_ONE.contains(&word));
    // The help of options stands in doc comments.
    let help = options().map(|option| option.help.to_lowercase()).filter(|help| names_no_one(help));
    let mut found: Vec<String> = help.collect();
    for (path, text) in sources_below("src").into_iter().chain(sources_below("../kvs-web/src")) {
        if path.iter().any(|part| part == "tests" || part == "tests.rs") {
            continue;
        }
        for text in texts(&text) {
            if names_no_one(&text) {
                found.push(format!("{}: {text}", path.display()));
            }
        }
    }
    assert!(found.is_empty(), "name who acts:\n{}", found.join("\n"));
}

/// Returns the list of all options, in Markdown.
fn list_of_options() -> String {
    let stores: Vec<_> = catalog::EXHIBITS.iter().chain([&catalog::OWN]).collect();
    let mut list = String::from(
        "# Options\n\nThese names work in links, in schedules and in the attribute `options`, such as `replicas=5 loss=10%`. An option without a \
         store applies only together with other options.\n",
    );
    let (mut groups, mut listed): (Vec<(&str, String)>, _) = (Vec::new(), BTreeSet::new());
    for option in options().filter(|option| listed.insert((option.name, option.help))) {
        let with = stores.iter().filter_map(|store| {
            let found =
                store.architecture().options().find(|(each, _)| (each.name, each.help) == (option.name, option.help));
            Some((store.name, found?.1.to_string()))
        });
        let with: Vec<_> = with.collect();
        let names = if with.len() == stores.len() { vec!["all"] } else { with.iter().map(|(name, _)| *name).collect() };
        let names = names.join(", ");
        let defaults: BTreeSet<&String> = with.iter().map(|(_, value)| value).collect();
        let default = defaults.into_iter().map(|value| format!("`{value}`")).collect::<Vec<_>>().join(" or ");
        let help = option.help.replace('|', "\\|").replace('\n', " ");
        let row = format!("| `{}`<br>{help} | {} | {default} | {names} |\n", option.name, option.kind);
        match groups.iter_mut().find(|(group, _)| *group == option.group) {
            Some((_, rows)) => rows.push_str(&row),
            None => groups.push((option.group, row)),
        }
    }
    for (group, rows) in groups {
        list += &format!("\n## {group}\n\n| option | values | default | stores |\n|---|---|---|---|\n{rows}");
    }
    list
}

/// `KVS_BLESS=1 cargo test --test core options_are_documented` updates the list.
#[test]
fn options_are_documented() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/OPTIONS.md");
    if std::env::var_os("KVS_BLESS").is_some() {
        fs::write(&path, list_of_options()).expect("it can be written");
    }
    let found = fs::read_to_string(&path).unwrap_or_default();
    assert!(found == list_of_options(), "run this test with KVS_BLESS=1 and check the diff");
}

#[test]
fn every_test_file_is_compiled() {
    for crate_folder in ["", "../kvs-web"] {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join(crate_folder).join("tests");
        let main = fs::read_to_string(folder.join("main.rs")).expect("text");
        for entry in fs::read_dir(folder).expect("a folder") {
            let path = entry.expect("an entry").path();
            let name = path.file_stem().expect("a name").to_string_lossy();
            let is_module =
                path.extension().is_some_and(|ending| ending == "rs") && !["main", "worlds"].contains(&&*name);
            assert!(!is_module || main.contains(&format!("mod {name};")), "{} is missing in main.rs", path.display());
        }
    }
}
