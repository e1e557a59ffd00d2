//! Finds different exercises whose code a reader's browser would save under the same name.

use std::collections::BTreeMap;

use super::{Mistake, Review};
use crate::workbench::scene_name;

/// The scenes of one book that have a hole.
#[derive(Default)]
pub struct HoleNames {
    /// The text of each scene, by its store, its name and the function of its hole.
    texts: BTreeMap<(&'static str, String, String), String>,
}

impl HoleNames {
    /// Adds a scene. Returns a mistake if another one has its name. A book may well show the same scene twice.
    pub fn add(&mut self, review: &Review) -> Option<Mistake> {
        let hole = review.scene.header.hole()?;
        let store = review.scene.config().name();
        let name = (store, scene_name(&review.scene), hole.lines.function.clone());
        let text = review.text.trim_end();
        let first = self.texts.entry(name).or_insert_with(|| text.into());
        let message = "another scene with this hole has the same `title`, so both would open with a reader's code";
        (first != text).then(|| review.mistake_at("title", message))
    }
}
