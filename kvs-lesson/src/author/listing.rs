//! Checks that the code which a scene refers to exists, without running it.
//!
//! A scene's *listing* shows some functions of a source file. It may have a *hole* for the reader to fill in, and
//! *folds* that hide unimportant lines. Both find their code by name or by text, so an edit can break them.

use std::iter::zip;

use kvs_interpreter::Error;
use kvs_sim::schedule::{Hole, ShownCode};

use super::lines::{CODE_PREFIX, keyword_lines, line_number};
use super::{Mistake, Review};
use crate::scene::Scene;
use crate::workbench::{Draft, Exercise, SourceFile};

impl Review {
    /// Returns a warning if the code that the scene shows can't be checked, because its source file isn't available to
    /// this program.
    pub fn unchecked_listing(&self) -> Option<Mistake> {
        let file = &self.scene.header.listing.as_ref()?.file;
        if SourceFile::from_scene(&self.scene).is_some() {
            return None;
        }

        let message = format!(
            "this listing isn't checked: it appears only if the playground was compiled from {file}. For a file of \
             your own, write `zoo \"{file}\"`"
        );
        Some(self.mistake_at("listing", message))
    }
}

/// If the scene shows source code, checks that the functions and lines that it refers to exist. `text` is the scene's
/// source text.
pub(super) fn check_listing(scene: &Scene, text: &str) -> Result<(), Mistake> {
    let Some(listing) = &scene.header.listing else {
        return Ok(());
    };
    let at_listing = |message| Mistake::new(line_number("listing", text), message);

    if let Some(source) = SourceFile::from_scene(scene) {
        if let Some(name) = listing
            .functions
            .iter()
            .find(|name| !is_defined(name, listing, source.text()))
        {
            return Err(at_listing(format!("{} has no function `{name}`", source.path())));
        }
    } else if let Some(file) = scene.library.file(scene.config().name()) {
        return Err(at_listing(format!(
            "the listing must name the file of the store, \"{}\"",
            file.path
        )));
    }

    if let Some(hole) = &listing.hole {
        check_hole_references(hole, scene, text)?;
    }
    Ok(())
}

/// Whether `code` has an item called `name` that the listing can show.
fn is_defined(name: &str, listing: &ShownCode, code: &str) -> bool {
    let mut patterns = vec![format!("fn {name}("), format!("fn {name}<")];
    // If the listing has a part for the reader to write (a hole), `name` may also be a struct, or the mdBook anchor
    // that marks the hole.
    if let Some(hole) = &listing.hole {
        patterns.push(format!("struct {name} {{\n"));
        if hole.lines.function == name {
            patterns.push(format!("// ANCHOR: {name}\n"));
        }
    }
    patterns.iter().any(|pattern| code.contains(pattern))
}

/// Checks that the source file contains all code that an exercise refers to: the lines that the reader rewrites
/// (`hole`), and the lines to hide (`fold`).
fn check_hole_references(hole: &Hole, scene: &Scene, text: &str) -> Result<(), Mistake> {
    let mut folds = Vec::new();
    if let Some(source) = SourceFile::from_scene(scene) {
        for (line, fold) in zip(keyword_lines("fold", text), &hole.folds) {
            let code = source
                .excerpt(&fold.lines)
                .map_err(|error| Mistake::new(line.number, error))?;
            folds.push((line, code));
        }
    }

    let exercise = Exercise::new(scene).map_err(|error| Mistake::new(line_number("hole", text), error))?;
    let Draft { before, after, .. } = &exercise.start;
    let count_outside_hole = |code: &str| before.matches(code).count() + after.matches(code).count();

    for (line, code) in folds {
        if count_outside_hole(&code) != 1 {
            let message = "the lines of a fold must be outside the hole, and appear only once in the file";
            return Err(Mistake::new(line.number, message));
        }
    }
    Ok(())
}

/// Maps an error in `draft`, a source file whose hole is filled in, back to a line of the scene.
///
/// The code in the hole comes from the `hole` or `suggestion` block that begins at line `block_start` of `scene`.
pub(super) fn mistake_in_draft(error: &Error, draft: &Draft, block_start: u32, scene: &str) -> Mistake {
    let next_block = keyword_lines("suggestion", scene).find(|line| line.number > block_start);
    let block = block_start..next_block.map_or(u32::MAX, |line| line.number);
    let code_lines = keyword_lines(CODE_PREFIX, scene).filter(|line| block.contains(&line.number));
    for (draft_line, scene_line) in zip(draft.hole(), code_lines) {
        if draft_line == error.line {
            return Mistake::new(scene_line.number, &error.message);
        }
    }

    // The error is in a line of the source file that doesn't appear in the scene. Quote that line, and report the error
    // at the start of the `hole` or `suggestion` block.
    let text = draft.text();
    let code = text
        .lines()
        .nth(error.line.saturating_sub(1) as usize)
        .unwrap_or_default()
        .trim();
    let message = format!(
        "with this code in the hole, the file has an error at `{code}`: {}",
        error.message
    );
    Mistake::new(block_start, message)
}
