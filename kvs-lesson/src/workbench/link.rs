//! Encodes a reader's answer as a link that can be shared.
//!
//! The link leads to the web page that contains the scene, so it only needs to carry what the reader changed. Its
//! fragment ends with `answer=SCENE.DATA`, where `SCENE` is the scene's name and `DATA` an encoded [`AnswerLink`].
//! `kvs-web/embed/element.js` reads the beginning of the name, too, to scroll to the scene.

use kvs_search::moves::Move;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh64::xxh64;

use super::Answer;
use crate::scene::Scene;
use crate::share::{SCHEDULE_PREFIX, TRAILING_PUNCTUATION, Unreadable, decode_data, encode_data};

const ANSWER_KEY: &str = "answer=";
/// The maximum number of moves in a link. Puzzles have the same limit.
const MOVES_MAX: usize = 200;
/// The maximum number of lines of code in a link. The editor has the same limit.
const LINES_MAX: usize = 2_000;

/// The contents of a link. Tests are deterministic, so the recipient gets the same verdict as the sender.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnswerLink {
    /// The reader's code.
    pub answer: Answer,
    /// The moves with which the reader has won the scene's puzzle.
    pub attack: Vec<Move>,
}

impl AnswerLink {
    /// Returns the URL to share. `address` is the URL of the web page that contains `scene`.
    pub fn to_url(&self, address: &str, scene: &Scene) -> String {
        let (page, fragment) = address.split_once('#').unwrap_or((address, ""));
        let mut link = format!("{page}#");
        // If the scene itself was loaded from the fragment, the link has to include it.
        if let Some(schedule) = fragment.split('&').find(|part| part.starts_with(SCHEDULE_PREFIX)) {
            link.push_str(schedule);
            link.push('&');
        }
        format!("{link}{ANSWER_KEY}{}.{}", scene_name(scene), encode_data(self))
    }

    /// Decodes the answer for `scene` from a URL. Returns `Ok(None)` if the URL has no answer for this scene.
    pub fn from_url(address: &str, scene: &Scene) -> Result<Option<Self>, InvalidAnswerLink> {
        let Some((_, fragment)) = address.split_once('#') else {
            return Ok(None);
        };
        let Some((_, answer)) = fragment.split_once(ANSWER_KEY) else {
            return Ok(None);
        };
        // Programs that detect URLs in a text often include the punctuation that follows them.
        let answer = answer.trim_end_matches(TRAILING_PUNCTUATION);
        let (linked_name, data) = answer.rsplit_once('.').unwrap_or((answer, ""));

        // Links of version 1 have only the slug.
        let name = scene_name(scene);
        if linked_name != name && linked_name != slug_of_name(&name) {
            return Ok(None);
        }
        let link: Self = decode_data(data)?;

        let lines = link.answer.code.lines().count() + link.answer.patch.lines().count();
        if lines > LINES_MAX || link.attack.len() > MOVES_MAX {
            return Err(Unreadable::TooLong.into());
        }
        Ok(Some(link))
    }
}

/// The answer in a link can't be decoded, or exceeds the size limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("The code in this link {0}.")]
pub struct InvalidAnswerLink(#[from] pub Unreadable);

/// Returns the name of a scene in links and in the browser's storage. It is empty if the scene has no title.
pub fn scene_name(scene: &Scene) -> String {
    name_for_title(scene.header.title.as_deref().unwrap_or_default())
}

/// Returns the slug of a title. If that leaves out more than punctuation, a dot and a hash of the title follow.
pub(super) fn name_for_title(title: &str) -> String {
    let is_plain = |character: char| character.is_ascii_alphanumeric() || " .,:;!?'-".contains(character);
    if title.chars().all(is_plain) {
        return slug(title);
    }
    format!("{}.{:x}", slug(title), xxh64(title.as_bytes(), 0))
}

/// Returns the name of a scene without its hash.
pub fn slug_of_name(name: &str) -> &str {
    name.split_once('.').map_or(name, |(slug, _)| slug)
}

/// Turns a title such as `Two votes!` into `two-votes`.
fn slug(title: &str) -> String {
    let words = title.split(|character: char| !character.is_ascii_alphanumeric());
    words
        .filter(|word| !word.is_empty())
        .collect::<Vec<_>>()
        .join("-")
        .to_ascii_lowercase()
}
