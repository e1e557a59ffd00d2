//! A link to a reader's answer. It leads to the page that has the scene, so it carries only what the reader changed.
//!
//! Its fragment ends with `answer=SCENE.DATA`. `embed/kvs-zoo.js` scrolls to the scene of that name.

use kvs_sim::moves::Move;
use serde::{Deserialize, Serialize};

use super::Answer;
use crate::scene::Scene;
use crate::share::{SCHEDULE, decode_data, encode_data};

const PART: &str = "answer=";
/// The most moves of an attack, as in a puzzle.
const MOVES_MAX: usize = 200;
/// The most lines of an answer, as in the editor.
const LINES_MAX: usize = 2_000;

/// The contents of a link. Tests are deterministic, so it also stands for the verdict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnswerLink {
    /// The reader's code.
    pub answer: Answer,
    /// The moves with which the reader has won the scene's puzzle.
    pub attack: Vec<Move>,
}

impl AnswerLink {
    /// Returns the link to a scene on the page with this address.
    pub fn link(&self, address: &str, scene: &Scene) -> String {
        let (page, fragment) = address.split_once('#').unwrap_or((address, ""));
        // A scene that has a page of its own is in the fragment.
        let own_page = fragment.split('&').find(|part| part.starts_with(SCHEDULE)).map(|part| format!("{part}&"));
        format!("{page}#{}{PART}{}.{}", own_page.unwrap_or_default(), name_of(scene), encode_data(self))
    }

    /// Reads an address. None if it has no answer for this scene. The error is a sentence for the reader.
    pub fn from_link(address: &str, scene: &Scene) -> Option<Result<Self, &'static str>> {
        let (_, data) = address.split_once('#')?.1.split_once(&format!("{PART}{}.", name_of(scene)))?;
        let is_small = |Self { answer, attack }: &Self| {
            attack.len() <= MOVES_MAX && answer.code.lines().count() + answer.patch.lines().count() <= LINES_MAX
        };
        Some(decode_data(data).filter(is_small).ok_or("The code in this link is damaged or too long."))
    }
}

/// Returns the name of a scene in links and in the browser's storage: the words of its title, with hyphens.
pub fn name_of(scene: &Scene) -> String {
    name_of_title(scene.header.title.as_deref().unwrap_or_default())
}

pub(super) fn name_of_title(title: &str) -> String {
    let words = title.split(|sign: char| !sign.is_ascii_alphanumeric());
    words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join("-").to_ascii_lowercase()
}
