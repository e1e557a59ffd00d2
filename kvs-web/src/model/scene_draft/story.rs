//! The words that belong to a whole story, and not to one of its steps: its title and its introduction.
//!
//! A story is known by how it begins: the inputs up to the author's first action, with their times. So it stays the
//! same if she plays on or takes a later action back. After "Start empty", she tells another one.

use kvs_sim::Recording;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh64::xxh64;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Story {
    pub(super) beginning: Beginning,
    pub(super) title: String,
    /// `None` until the author edits the suggested one.
    pub(super) introduction: Option<String>,
}

impl Story {
    pub(super) fn texts(&self) -> impl Iterator<Item = &String> {
        [&self.title].into_iter().chain(&self.introduction)
    }
}

/// A hash of the first inputs of a run, with their times. The default is that of no inputs, with which each run begins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Beginning(u64);

impl Beginning {
    /// Returns the hash for each number of inputs of a run, from none to all.
    fn all(run: &Recording) -> Vec<Self> {
        let mut hash = 0;
        let mut all = vec![Self(hash)];
        for (at, input) in run.inputs() {
            // Serializing plain data into memory can't fail.
            let bytes = postcard::to_allocvec(input).unwrap_or_default();
            hash = xxh64(&bytes, xxh64(&at.time.as_us().to_le_bytes(), hash));
            all.push(Self(hash));
        }
        all
    }
}

/// Returns the index of the story that a run tells, which is added if it is new. The first `prepared` inputs of the
/// run aren't the author's.
pub(super) fn find_or_add(stories: &mut Vec<Story>, run: &Recording, prepared: usize) -> usize {
    stories.retain(|story| !story.title.is_empty() || story.introduction.is_some());

    let beginnings = Beginning::all(run);
    let story_of = |beginning: &Beginning| stories.iter().position(|story| story.beginning == *beginning);
    let index = beginnings.iter().rev().find_map(story_of).unwrap_or(stories.len());
    if index == stories.len() {
        stories.push(Story::default());
    }
    // Words that she has written before her first action belong to that action from now on.
    stories[index].beginning = beginnings[run.inputs().len().min(prepared + 1)];
    index
}
