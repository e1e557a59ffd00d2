//! Checks that the code which a scene names is there. This runs none of it.

use std::iter::zip;

use kvs_interpreter::Error;
use kvs_sim::schedule::Hole;

use super::{Mistake, Review, line_of, lines_of};
use crate::scene::Scene;
use crate::workbench::{Draft, Exercise, SourceFile};

/// Checks the listing of a scene, with its hole, its folds and the changes of its suggestions. `text` is its schedule.
pub(super) fn check_listing(scene: &Scene, text: &str) -> Result<(), Mistake> {
    let Some(listing) = &scene.header.listing else { return Ok(()) };
    let at_listing = |why| Mistake::new(line_of("listing", text), why);
    let Some(source) = SourceFile::from_scene(scene) else {
        if let Some(store) = scene.library.file(scene.config().name()) {
            return Err(at_listing(format!("the listing must name the file of the store, \"{}\"", store.path)));
        }
        return listing.hole.as_ref().map_or(Ok(()), |hole| check_hole(hole, scene, text));
    };
    let path = source.path();
    let code = source.text();
    for name in &listing.functions {
        let mut heads = vec![format!("fn {name}("), format!("fn {name}<")];
        if listing.hole.is_some() {
            heads.push(format!("struct {name} {{\n"));
        }
        if listing.hole.as_ref().is_some_and(|hole| hole.lines.function == *name) {
            heads.push(format!("// ANCHOR: {name}\n"));
        }
        if !heads.iter().any(|head| code.contains(head)) {
            return Err(at_listing(format!("{path} has no function `{name}`")));
        }
    }
    listing.hole.as_ref().map_or(Ok(()), |hole| check_hole(hole, scene, text))
}

fn check_hole(hole: &Hole, scene: &Scene, text: &str) -> Result<(), Mistake> {
    let mut folded = Vec::new();
    if let Some(source) = SourceFile::from_scene(scene) {
        for ((line, _), (lines, _)) in zip(lines_of("fold", text), &hole.folds) {
            folded.push((line, source.excerpt(lines).map_err(|why| Mistake::new(line, why))?));
        }
    }
    let exercise = Exercise::new(scene).map_err(|why| Mistake::new(line_of("hole", text), why))?;
    let Draft { before, after, .. } = &exercise.start;
    let count = |text: &str| before.matches(text).count() + after.matches(text).count();
    if let Some((line, _)) = folded.iter().find(|(_, text)| count(text) != 1) {
        return Err(Mistake::new(
            *line,
            "the lines of a fold must be outside the hole, and appear only once in the file",
        ));
    }
    let mut changes = zip(lines_of("also", text), hole.suggestions.iter().flat_map(|suggestion| &suggestion.changes));
    match changes.find(|(_, (old, _))| count(old) == 0) {
        Some(((line, _), (old, _))) => Err(Mistake::new(line, format!("the file has no `{old}` outside of the hole"))),
        None => Ok(()),
    }
}

/// Finds the place in a scene of an error in a draft, whose code belongs to the `hole` or `suggestion` in line `owner`.
pub(super) fn mistake_in_draft(error: &Error, draft: &Draft, owner: u32, schedule: &str) -> Mistake {
    let end = lines_of("suggestion", schedule).find(|(line, _)| *line > owner).map_or(u32::MAX, |(line, _)| line);
    let code = lines_of("|", schedule).filter(|(line, _)| (owner..end).contains(line));
    if let Some((_, (line, _))) = zip(draft.hole(), code).find(|(in_draft, _)| *in_draft == error.line) {
        return Mistake::new(line, &error.message);
    }
    let text = draft.text();
    let line = text.lines().nth(error.line.saturating_sub(1) as usize).unwrap_or_default().trim();
    Mistake::new(owner, format!("with this code in the hole, the file has an error at `{line}`: {}", error.message))
}

impl Review {
    /// Returns a warning if the scene lists a file whose text only a page can have.
    pub fn unchecked_listing(&self) -> Option<Mistake> {
        let file = &self.scene.header.listing.as_ref()?.file;
        let why = format!(
            "this listing isn't checked: it appears only if the playground was compiled from {file}. For a file of \
             your own, write `zoo \"{file}\"`"
        );
        SourceFile::from_scene(&self.scene).is_none().then(|| self.mistake_at("listing", why))
    }
}
