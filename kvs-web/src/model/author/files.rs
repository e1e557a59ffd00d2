//! Loads the files that scenes name, and keeps them for as long as the program runs.

use std::sync::{Mutex, MutexGuard, PoisonError};

use kvs_core::catalog;
use kvs_interpreter::{Error, LatticeListing, Program};
use kvs_process::store::{ClusterConfig, Store, StoreInfo};
use kvs_sim::schedule::Schedule;
use serde::{Deserialize, Serialize};

use super::listing::mistake_in_draft;
use super::{Mistake, line_of, lines_of};
use crate::model::scene::Script;
use crate::model::workbench::{Draft, lattice};

/// Returns the text of the file with a path, or a sentence that says why it can't.
pub type Read<'a> = &'a dyn Fn(&str) -> Result<String, String>;

/// A text of an author. Each worker gets a copy before its next job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct File {
    /// The path, and a number if another text has had that path before: `mine.rs~2`.
    name: String,
    /// The path, as the author has written it.
    pub path: String,
    /// The text, whose lines end with a line feed.
    pub text: String,
    kind: Kind,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Kind {
    /// A lattice or a scene.
    Text,
    Store,
    /// A store whose servers run a text with the starting code of a hole. It shares the listing of the `original`, so
    /// that a reader's code fits both.
    Variant {
        original: String,
        text: String,
    },
}

fn loaded() -> MutexGuard<'static, Vec<&'static File>> {
    static FILES: Mutex<Vec<&File>> = Mutex::new(Vec::new());
    FILES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns the file that has this name in a linked scene. None for all that is compiled into the program.
pub fn file_named(name: &str) -> Option<&'static File> {
    loaded().iter().copied().find(|file| file.name == name)
}

/// Returns the name of a store as its author writes it. That doesn't depend on which other files are loaded.
pub fn written_name(config: &ClusterConfig) -> &'static str {
    file_named(config.name()).map_or(config.name(), |file| &file.path)
}

/// Returns the files in the order in which they were loaded, from this index on.
pub fn files_from(first: usize) -> Vec<&'static File> {
    loaded().iter().copied().skip(first).collect()
}

impl File {
    fn new(path: &str, text: &str, kind: Kind) -> Self {
        let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
        Self { name: path.into(), path: path.into(), text, kind }
    }

    /// Returns the text that its servers run.
    pub fn running_text(&self) -> &str {
        if let Kind::Variant { text, .. } = &self.kind { text } else { &self.text }
    }

    /// Makes the file known to this program, unless it is already.
    ///
    /// # Errors
    ///
    /// Returns the first mistake in the text of a store.
    pub fn load(mut self) -> Result<&'static Self, Error> {
        let mut files = loaded();
        if let Some(file) = files.iter().find(|it| it.path == self.path && it.text == self.text && it.kind == self.kind)
        {
            return Ok(file);
        }
        // The catalog ignores case.
        let namesakes = files.iter().filter(|file| file.path.eq_ignore_ascii_case(&self.path)).count();
        if namesakes > 0 {
            self.name = format!("{}~{}", self.path, namesakes + 1);
        }
        let file: &Self = Box::leak(self.into());
        if file.kind != Kind::Text {
            catalog::add(file.store()?);
        }
        files.push(file);
        Ok(file)
    }

    fn store(&'static self) -> Result<Store, Error> {
        let store = match &self.kind {
            Kind::Variant { original, .. } => catalog::get(original).clone(),
            _ => kvs_interpreter::load(&self.path, &self.text)?,
        };
        let mut defaults = store.config();
        if let (Kind::Variant { text, .. }, Some(listing)) = (&self.kind, kvs_interpreter::listing(&defaults)) {
            defaults = Program::new(listing, text, &[])?.install(&defaults);
        }
        let has_plain_names = catalog::default_store().has_plain_names;
        Ok(Store::new(StoreInfo { name: &self.name, has_plain_names, ..*store }, defaults))
    }
}

/// Whether the name of a store is the path of a file.
pub fn is_rust(name: &str) -> bool {
    name.ends_with(".rs")
}

/// [Reads](Read) no file.
pub fn no_files(path: &str) -> Result<String, String> {
    Err(format!("the text of {path} is missing: only the author's own page can bring it"))
}

/// Loads a store.
///
/// # Errors
///
/// Returns the first mistake in its text.
pub fn load_store(path: &str, text: &str) -> Result<&'static Store, Mistake> {
    let refuse = |why| Err(Mistake { file: Some(path.into()), ..Mistake::new(1, why) });
    if LatticeListing::is_lattice(text) {
        return refuse("a lattice has no servers: name it in the `listing` of a scene with a line `lattice`");
    }
    // Workers get the name of the store as part of a link.
    if path.contains(['?', '#']) {
        return refuse("the path of a store must not have `?` or `#`");
    }
    let file = File::new(path, text, Kind::Store).load().map_err(|error| Mistake::in_file(path, error))?;
    Ok(catalog::get(&file.name))
}

/// The word or the quoted text after the keyword of a line.
#[derive(Clone, Copy)]
struct Reference<'a> {
    line: u32,
    path: &'a str,
}

impl<'a> Reference<'a> {
    fn all(word: &'a str, scene: &'a str) -> impl Iterator<Item = Self> {
        lines_of(word, scene).filter_map(|(line, rest)| {
            let path = match rest.strip_prefix('"') {
                Some(quoted) => quoted.split_once('"')?.0,
                None => rest.split_whitespace().next()?,
            };
            Some(Self { line, path })
        })
    }

    fn of_store(scene: &'a str) -> Option<Self> {
        Self::all("zoo", scene).next().filter(|store| is_rust(store.path))
    }

    fn of_lattice(scene: &'a str) -> Option<Self> {
        lines_of("lattice", scene).next()?;
        Self::all("listing", scene).next().filter(|listing| lattice::installed(listing.path).is_none())
    }

    fn read(self, read: Read<'_>) -> Result<String, Mistake> {
        read(self.path).map_err(|why| Mistake::new(self.line, why))
    }

    /// Returns the scene with a name in place of this path.
    fn renamed(self, name: &str, scene: &str) -> String {
        let lines = (1..).zip(scene.split_inclusive('\n'));
        lines
            .map(|(number, line)| if number == self.line { line.replacen(self.path, name, 1) } else { line.into() })
            .collect()
    }

    /// Keeps a text for this path, and returns the scene with its name.
    fn bound_to(self, text: &str, scene: &str) -> Result<String, Mistake> {
        let file = File::new(self.path, text, Kind::Text).load().map_err(|error| Mistake::in_file(self.path, error))?;
        Ok(self.renamed(&file.name, scene))
    }
}

/// Returns the paths of the files that [`link`] will read.
pub fn named_files(scene: &str) -> Vec<String> {
    let code = Reference::of_store(scene).into_iter().chain(Reference::of_lattice(scene));
    code.chain(Reference::all("attack", scene)).map(|it| it.path.into()).collect()
}

/// Loads the files of a scene. Returns its text with their names, in which each line keeps its number.
///
/// # Errors
///
/// Returns the line whose file can't be read, or the first mistake in such a file.
pub fn link(scene: &str, read: Read<'_>) -> Result<String, Mistake> {
    let mut linked = with_store(scene, read)?;
    if let Some(lattice) = Reference::of_lattice(scene) {
        linked = lattice.bound_to(&lattice.read(read)?, &linked)?;
    }
    for attack in Reference::all("attack", scene) {
        linked = attack.bound_to(&linked_attack(attack, scene, read)?, &linked)?;
    }
    Ok(linked)
}

/// Loads the store of a scene. Unless a rule is off, its servers run the starting code of the hole.
fn with_store(scene: &str, read: Read<'_>) -> Result<String, Mistake> {
    let Some(store) = Reference::of_store(scene) else { return Ok(scene.into()) };
    let mut file = File::new(store.path, &store.read(read)?, Kind::Store);
    let linked = store.renamed(load_store(store.path, &file.text)?.name, scene);
    // An element's options may add nodes that the scene needs, so it isn't parsed without need.
    if lines_of("hole", scene).next().is_none() {
        return Ok(linked);
    }
    let Schedule { front, config, .. } = Schedule::parse(&linked)?;
    match front.hole() {
        Some(hole) if front.lattice.is_none() && config.rules_off().is_empty() => {
            let line = line_of("hole", scene);
            let start = Draft::of_hole(hole, &file.text).map_err(|why| Mistake::new(line, why))?;
            file.kind = Kind::Variant { original: config.name().into(), text: start.text() };
            let file = file.load().map_err(|error| mistake_in_draft(&error, &start, line, scene))?;
            Ok(store.renamed(&file.name, scene))
        }
        _ => Ok(linked),
    }
}

/// Returns the text of an attack, if that plays.
fn linked_attack(attack: Reference<'_>, scene: &str, read: Read<'_>) -> Result<String, Mistake> {
    let text = attack.read(read)?;
    let [own, other] = [scene, &text].map(|text| Reference::all("zoo", text).next().map(|store| store.path));
    if own != other || lines_of("lattice", scene).next().is_some() {
        return Err(Mistake::new(attack.line, "an attack must run the same servers, with the same name after `zoo`"));
    }
    let played = with_store(&text, read).and_then(|linked| {
        Script::new(&Schedule::parse(&linked)?)?;
        Ok(linked)
    });
    played.map_err(|mistake| Mistake { file: Some(attack.path.into()), ..mistake })
}
