//! Loads the files that scenes name into a library.

use kvs_process::store::Store;
use kvs_sim::schedule::Schedule;

use super::listing::mistake_in_draft;
use super::{Mistake, line_of, lines_of};
use crate::library::{AuthorFile, AuthorFileKind, Library};
use crate::scene::Scene;
use crate::workbench::Draft;

/// Returns the text of the file with a path, or a sentence that says why it can't.
pub type ReadFile<'a> = &'a dyn Fn(&str) -> Result<String, String>;

/// Whether the name of a store is the path of a file.
pub fn is_rust(name: &str) -> bool {
    name.ends_with(".rs")
}

/// [Reads](Read) no file.
pub fn no_files(path: &str) -> Result<String, String> {
    Err(format!("the text of {path} is missing: it is available only on the author's page"))
}

/// Loads a store.
///
/// # Errors
///
/// Returns the first mistake in its text.
pub fn load_store(path: &str, text: &str, library: &Library) -> Result<Store, Mistake> {
    let refuse = |why| Err(Mistake { file: Some(path.into()), ..Mistake::new(1, why) });
    // Workers get the name of the store as part of a link.
    if path.contains(['?', '#']) {
        return refuse("the path of a store must not contain `?` or `#`");
    }
    let file = library
        .load(AuthorFile::new(path, text, AuthorFileKind::Store))
        .map_err(|error| Mistake::in_file(path, error))?;
    Ok(library.catalog().get(&file.name))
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

    fn of_lattice(scene: &'a str, library: &Library) -> Option<Self> {
        lines_of("lattice", scene).next()?;
        Self::all("listing", scene).next().filter(|listing| library.lattice(listing.path).is_none())
    }

    fn read(self, read: ReadFile<'_>) -> Result<String, Mistake> {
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
    fn bound_to(self, text: &str, scene: &str, library: &Library) -> Result<String, Mistake> {
        let file = library
            .load(AuthorFile::new(self.path, text, AuthorFileKind::Text))
            .map_err(|error| Mistake::in_file(self.path, error))?;
        Ok(self.renamed(&file.name, scene))
    }
}

/// Returns the paths of the files that [`link`] will read.
pub fn named_files(scene: &str, library: &Library) -> Vec<String> {
    let code = Reference::of_store(scene).into_iter().chain(Reference::of_lattice(scene, library));
    code.chain(Reference::all("attack", scene)).map(|reference| reference.path.into()).collect()
}

/// Loads the files of a scene. Returns its text with their names, in which each line keeps its number.
///
/// # Errors
///
/// Returns the line whose file can't be read, or the first mistake in such a file.
pub fn link(scene: &str, read: ReadFile<'_>, library: &Library) -> Result<String, Mistake> {
    let mut linked = with_store(scene, read, library)?;
    if let Some(lattice) = Reference::of_lattice(scene, library) {
        linked = lattice.bound_to(&lattice.read(read)?, &linked, library)?;
    }
    for attack in Reference::all("attack", scene) {
        linked = attack.bound_to(&linked_attack(attack, scene, read, library)?, &linked, library)?;
    }
    Ok(linked)
}

/// Loads the store of a scene. Unless a rule is off, its servers run the starting code of the hole.
fn with_store(scene: &str, read: ReadFile<'_>, library: &Library) -> Result<String, Mistake> {
    let Some(store) = Reference::of_store(scene) else { return Ok(scene.into()) };
    let mut file = AuthorFile::new(store.path, &store.read(read)?, AuthorFileKind::Store);
    let linked = store.renamed(load_store(store.path, &file.text, library)?.name, scene);
    // An element's options may add nodes that the scene needs, so it isn't parsed without need.
    if lines_of("hole", scene).next().is_none() {
        return Ok(linked);
    }
    let Schedule { header: front, config, .. } = Schedule::parse(&linked, library.catalog())?;
    match front.hole() {
        Some(hole) if front.lattice.is_none() && config.rules_off().is_empty() => {
            let line = line_of("hole", scene);
            let start = Draft::from_hole(hole, &file.text).map_err(|why| Mistake::new(line, why))?;
            file.kind = AuthorFileKind::Variant { original: config.name().into(), text: start.text() };
            let file = library.load(file).map_err(|error| mistake_in_draft(&error, &start, line, scene))?;
            Ok(store.renamed(&file.name, scene))
        }
        _ => Ok(linked),
    }
}

/// Returns the text of an attack, if that plays.
fn linked_attack(attack: Reference<'_>, scene: &str, read: ReadFile<'_>, library: &Library) -> Result<String, Mistake> {
    let text = attack.read(read)?;
    let [own, other] = [scene, &text].map(|text| Reference::all("zoo", text).next().map(|store| store.path));
    if own != other || lines_of("lattice", scene).next().is_some() {
        return Err(Mistake::new(attack.line, "an attack must run the same servers, with the same name after `zoo`"));
    }
    let played = with_store(&text, read, library).and_then(|linked| {
        Scene::new(&Schedule::parse(&linked, library.catalog())?, library)?;
        Ok(linked)
    });
    played.map_err(|mistake| Mistake { file: Some(attack.path.into()), ..mistake })
}
