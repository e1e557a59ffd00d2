//! Cuts out of the stores what the page can show of them: the functions that have a context, and the lines at which
//! safety options have their effect. Prints them as a JavaScript module, which `kvs-web/code/sources.js` imports.
//!
//! Runs in the top folder of the repository. The arguments are the folders to read: `crates/kvs-process/src`,
//! `kvs-core/src`, and those of more stores, of which all functions are kept.

mod source;

use std::error::Error;
use std::fs;
use std::path::{Path, PathBuf};

use source::{Function, Rule, Source};

/// A line that applies a rule, or reads the field of another safety option.
struct Place<'a> {
    path: &'a Path,
    function: &'a Function,
    line: usize,
    /// Higher if the line more likely means this option, and not something else of the same name.
    rank: usize,
}

fn main() -> Result<(), Box<dyn Error>> {
    let mut sources = Vec::new();
    for folder in std::env::args_os().skip(1) {
        for path in files_in(Path::new(&folder))? {
            sources.push(Source::read(&path).map_err(|error| format!("{}: {error}", path.display()))?);
        }
    }

    // JavaScript reads a string as `Debug` prints it.
    let mut with_rules = Vec::new();
    println!("export const rules = [");
    for source in &sources {
        for rule in &source.rules {
            let places = places_of(rule, &source.path, &sources);
            let lines: Vec<_> = places
                .iter()
                .map(|place| format!("{}:{}", with_slashes(place.path), place.line))
                .collect();
            let Rule { name, help, ident } = rule;
            println!("{{ name: {name:?}, ident: \"{ident}\", help: {help:?}, places: {lines:?} }},");
            with_rules.extend(places.iter().map(|place| (place.path, place.function.first)));
        }
    }
    println!("];\nexport const files = {{");
    for Source { path, functions, .. } in &sources {
        println!("{:?}: [", with_slashes(path));
        // A scene can list any function of its store.
        let is_whole = !path.starts_with("kvs-core") && !path.starts_with("crates/kvs-process");
        for Function {
            name,
            first,
            text,
            has_context,
            ..
        } in functions
        {
            if is_whole || *has_context || with_rules.contains(&(path, *first)) {
                println!("{{ name: {name:?}, first: {first}, text: {text:?} }},");
            }
        }
        println!("],");
    }
    println!("}};");
    Ok(())
}

/// Returns a path as the page compares it, also if it is a path of Windows.
fn with_slashes(path: &Path) -> String {
    path.to_string_lossy().replace('\\', "/")
}

/// Returns the Rust files below a folder in the order of their paths, without those of tests.
fn files_in(folder: &Path) -> std::io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path
            .file_stem()
            .is_some_and(|name| name == "tests" || name == "test_host")
        {
            continue;
        }
        if path.is_dir() {
            files.extend(files_in(&path)?);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
}

/// Returns the lines that read an option, those in functions with a context first.
fn places_of<'a>(rule: &Rule, declared_in: &Path, sources: &'a [Source]) -> Vec<Place<'a>> {
    let mut places = Vec::new();
    for Source { path, functions, .. } in sources {
        let closeness = closeness(path, declared_in);
        // The catalog reads options only to describe a store, or to set it up.
        let is_catalog = path
            .parent()
            .is_some_and(|folder| folder == Path::new("crates/kvs-process/src/store"))
            || path.ends_with("server/build.rs")
            || path.ends_with("store.rs");
        for function in functions {
            for read in function.reads.iter().filter(|read| read.name == rule.ident) {
                let rank = if is_catalog {
                    0
                } else {
                    closeness + 10 * usize::from(read.is_of_options)
                };
                places.push(Place {
                    path,
                    function,
                    line: read.line,
                    rank,
                });
            }
        }
    }
    let best = places.iter().map(|place| place.rank).max();
    places.retain(|place| Some(place.rank) == best);
    places.sort_by_key(|place| !place.function.has_context);
    places
}

/// Returns how near a file is to the one that declares an option. Higher is nearer.
fn closeness(path: &Path, declared_in: &Path) -> usize {
    if declared_in.starts_with("crates/kvs-process/src/store/component") {
        // The code of a shared component is in another crate, in a module with the same name.
        return usize::from(
            path.iter()
                .any(|name| Path::new(name).file_stem() == declared_in.file_stem()),
        );
    }
    path.iter()
        .zip(declared_in)
        .take_while(|(one, other)| one == other)
        .count()
}
