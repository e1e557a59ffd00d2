//! Loads the files that a scene refers to into a [`Library`].
//!
//! Three kinds of lines can name a file:
//!
//! - `zoo "mine.rs"` names the source code of the scene's store.
//! - `listing` names the source code of a lattice, if the scene also has a `lattice` line.
//! - `attack` names another scene, whose run the reader's code must survive.
//!
//! The same path may be loaded several times with different contents, so the library gives each file a unique name,
//! such as `mine.rs~2`. To *link* a scene is to load its files and replace their paths with these names.

use std::error::Error;

use kvs_process::data::quotes::split_other_quotes;
use kvs_process::store::Store;
use kvs_sim::schedule::Schedule;

use super::Mistake;
use super::lines::{has_keyword, keyword_lines, line_number};
use super::listing::mistake_in_draft;
use crate::library::{AuthorFile, AuthorFileKind, Library};
use crate::scene::Scene;
use crate::workbench::Draft;

/// A callback that returns the contents of the file at a path. The message of its error is shown to the author.
pub type ReadFile<'a> = &'a dyn Fn(&str) -> Result<String, Box<dyn Error>>;

/// A [`ReadFile`] callback that always fails, for scenes that must not load files.
pub fn no_files(path: &str) -> Result<String, Box<dyn Error>> {
    Err(format!("the text of {path} is missing: it is available only on the author's page").into())
}

/// Whether the name of a store is the path of a Rust file.
pub fn is_rust_file(name: &str) -> bool {
    name.ends_with(".rs")
}

/// Returns the paths of the files that [`link`] will read.
pub fn named_files(scene: &str, library: &Library) -> Vec<String> {
    FileReference::store(scene)
        .into_iter()
        .chain(FileReference::lattice(scene, library))
        .chain(FileReference::all("attack", scene))
        .map(|reference| reference.path.into())
        .collect()
}

/// Loads the files of a scene, and returns the scene's text with their unique names in place of their paths. Line
/// numbers don't change.
///
/// # Errors
///
/// Fails if a file can't be read, or contains a mistake.
pub fn link(scene: &str, read: ReadFile<'_>, library: &Library) -> Result<String, Mistake> {
    let mut linked = link_store(scene, read, library)?;
    if let Some(lattice) = FileReference::lattice(scene, library) {
        let name = lattice.load_text(&lattice.read(read)?, library)?;
        linked = lattice.replace_path(name, &linked);
    }
    for attack in FileReference::all("attack", scene) {
        let text = link_attack(attack, scene, read, library)?;
        let name = attack.load_text(&text, library)?;
        linked = attack.replace_path(name, &linked);
    }
    Ok(linked)
}

/// Adds the store whose source code is `text` to the library.
///
/// # Errors
///
/// Fails if the path contains `?` or `#`, or if the interpreter rejects the code.
pub fn load_store(path: &str, text: &str, library: &Library) -> Result<Store, Mistake> {
    // Web workers receive the store's name as part of a URL, where these characters have a special meaning.
    if path.contains(['?', '#']) {
        let mistake = Mistake::new(1, "the path of a store must not contain `?` or `#`");
        return Err(Mistake {
            file: Some(path.into()),
            ..mistake
        });
    }

    let file = library
        .load(AuthorFile::new(path, text, AuthorFileKind::Store))
        .map_err(|error| Mistake::in_file(path, error))?;
    Ok(library.catalog().get(&file.name))
}

/// Loads the store file that the scene's `zoo` line names, and returns the scene's text with the file's unique name in
/// place of its path.
///
/// If the scene asks the reader to fill in some code (a hole), the store's file contains the solution, but the scene
/// has to show the bug. So the scene is linked to a variant of the store with the exercise's starting code in the hole.
/// That isn't needed if the scene causes the bug by switching off a safety rule.
fn link_store(scene: &str, read: ReadFile<'_>, library: &Library) -> Result<String, Mistake> {
    let Some(reference) = FileReference::store(scene) else {
        return Ok(scene.into());
    };
    let mut file = AuthorFile::new(reference.path, &reference.read(read)?, AuthorFileKind::Store);
    let store = load_store(reference.path, &file.text, library)?;
    let linked = reference.replace_path(store.name, scene);

    // Avoid parsing the scene unless it has a `hole` line, because a valid scene can fail to parse here. It may refer
    // to nodes that exist only once the HTML element that embeds it has set its options.
    if !has_keyword("hole", scene) {
        return Ok(linked);
    }
    let Schedule { header, config, .. } = Schedule::parse(&linked, library.catalog())?;
    let Some(hole) = header.hole() else { return Ok(linked) };
    if header.lattice.is_some() || !config.rules_off().is_empty() {
        return Ok(linked);
    }

    let hole_line = line_number("hole", scene);
    let draft = Draft::from_hole(hole, &file.text).map_err(|error| Mistake::new(hole_line, error))?;
    file.kind = AuthorFileKind::Variant {
        original: config.name().into(),
        text: draft.text(),
    };
    let variant = library
        .load(file)
        .map_err(|error| mistake_in_draft(&error, &draft, hole_line, scene))?;
    Ok(reference.replace_path(&variant.name, scene))
}

/// Reads the file that an `attack` line of `scene` names, and checks that it is a valid scene. Returns the file's text,
/// with the path of its store replaced by the store's unique name.
fn link_attack(
    attack: FileReference<'_>,
    scene: &str,
    read: ReadFile<'_>,
    library: &Library,
) -> Result<String, Mistake> {
    let text = attack.read(read)?;
    if store_name(scene) != store_name(&text) || has_keyword("lattice", scene) {
        return Err(Mistake::new(
            attack.line,
            "an attack must run the same servers, with the same name after `zoo`",
        ));
    }

    let in_attack = |mistake| Mistake {
        file: Some(attack.path.into()),
        ..mistake
    };
    let linked = link_store(&text, read, library).map_err(in_attack)?;
    let schedule = Schedule::parse(&linked, library.catalog()).map_err(|error| in_attack(error.into()))?;
    Scene::new(&schedule, library).map_err(|error| in_attack(error.into()))?;
    Ok(linked)
}

fn store_name(scene: &str) -> Option<&str> {
    FileReference::all("zoo", scene).next().map(|store| store.path)
}

/// A path in the text of a scene: the word or the quoted string that follows a line's keyword.
#[derive(Clone, Copy)]
struct FileReference<'a> {
    line: u32,
    path: &'a str,
}

impl<'a> FileReference<'a> {
    fn all(keyword: &'a str, scene: &'a str) -> impl Iterator<Item = Self> {
        keyword_lines(keyword, scene).filter_map(|line| {
            let path = if let Some(quoted) = line.rest.strip_prefix('"') {
                quoted.split_once('"')?.0
            } else if let Some((path, _)) = split_other_quotes(line.rest) {
                path
            } else {
                line.rest.split_whitespace().next()?
            };
            Some(Self {
                line: line.number,
                path,
            })
        })
    }

    /// Finds the file of the scene's store. Returns `None` if the store is compiled in.
    fn store(scene: &'a str) -> Option<Self> {
        Self::all("zoo", scene).next().filter(|store| is_rust_file(store.path))
    }

    /// Finds the file of the scene's lattice. Returns `None` if there is no lattice, or if it is compiled in.
    fn lattice(scene: &'a str, library: &Library) -> Option<Self> {
        if !has_keyword("lattice", scene) {
            return None;
        }
        Self::all("listing", scene)
            .next()
            .filter(|listing| library.lattice(listing.path).is_none())
    }

    fn read(self, read: ReadFile<'_>) -> Result<String, Mistake> {
        read(self.path).map_err(|error| Mistake::new(self.line, error))
    }

    /// Adds `text` to the library as the contents of this file, and returns the file's unique name.
    fn load_text(self, text: &str, library: &Library) -> Result<&'static str, Mistake> {
        let file = library
            .load(AuthorFile::new(self.path, text, AuthorFileKind::Text))
            .map_err(|error| Mistake::in_file(self.path, error))?;
        Ok(&file.name)
    }

    /// Returns `scene` with `name` in place of this path.
    fn replace_path(self, name: &str, scene: &str) -> String {
        (1..)
            .zip(scene.split_inclusive('\n'))
            .map(|(number, line)| {
                if number == self.line {
                    line.replacen(self.path, name, 1)
                } else {
                    line.into()
                }
            })
            .collect()
    }
}
