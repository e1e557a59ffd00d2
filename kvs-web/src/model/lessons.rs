//! The lessons and challenges: the files in `lessons/`. Each is a schedule that readers play, authors embed and tests
//! replay.
//!
//! They are among the [`texts`]: until those are loaded, there are no lessons.

use std::sync::OnceLock;

use kvs_core::catalog;
use kvs_sim::schedule::{ChallengeSpec, Schedule};

use crate::model::texts;

/// The lesson that newcomers start with. It explains the dare of the front page.
pub const FIRST: &str = "stale_read";

/// A lesson or challenge file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LessonText {
    /// The file's name without its extension.
    pub file: &'static str,
    /// The schedule.
    pub text: &'static str,
    /// Its title. Defaults to the file's name.
    pub title: String,
    /// What it is about, in a sentence.
    pub about: String,
    /// The store that it uses; None if the file can't be parsed.
    pub store: Option<&'static str>,
    /// The options changed in its second part (the fix), with their new values.
    pub fixes: Vec<(String, String)>,
    /// The goal, if it is a challenge.
    pub level: Option<ChallengeSpec>,
    /// The parse error, if there is one.
    pub trouble: Option<String>,
}

impl LessonText {
    fn new(file: &'static str, text: &'static str) -> Self {
        let nothing = Self {
            file,
            text,
            title: file.replace('_', " "),
            about: String::new(),
            store: None,
            fixes: Vec::new(),
            level: None,
            trouble: None,
        };
        match Schedule::parse(text) {
            Err(error) => Self { trouble: Some(error.to_string()), ..nothing },
            Ok(schedule) => {
                let fixes =
                    schedule.fixed.iter().flat_map(|fixed| fixed.architecture.changes_since(&schedule.architecture));
                let fixes = fixes.map(|(option, value)| (option.name.to_owned(), value.to_string())).collect();
                Self {
                    title: schedule.front.title.unwrap_or(nothing.title),
                    about: schedule.front.about.unwrap_or_default(),
                    store: Some(schedule.architecture.name()),
                    fixes,
                    level: schedule.front.level,
                    ..nothing
                }
            }
        }
    }
}

/// The files in a folder: name and text. `shelf` is `lessons` or `levels`.
fn entries(shelf: &str) -> impl Iterator<Item = (&'static str, &'static str)> {
    texts::entries().filter_map(move |(name, text)| Some((name.strip_prefix(shelf)?.strip_prefix('/')?, text)))
}

/// Parses files at the first call after the texts are loaded, and keeps the result. Until then, returns an empty list.
fn parsed_once<T>(cell: &'static OnceLock<Vec<T>>, parse: impl FnOnce() -> Vec<T>) -> &'static [T] {
    if texts::are_here() { cell.get_or_init(parse) } else { &[] }
}

fn read(shelf: &str) -> Vec<LessonText> {
    entries(shelf).filter(|(_, text)| !lacks_store(text)).map(|(file, text)| LessonText::new(file, text)).collect()
}

/// Whether a lesson is about a store that the page was started without.
fn lacks_store(text: &str) -> bool {
    let store = text.lines().find_map(|line| line.strip_prefix("zoo ")?.split(' ').next());
    store.is_some_and(|name| catalog::find(name).is_none())
}

/// All lessons, in the order of `order.txt`.
pub fn lessons() -> &'static [LessonText] {
    static ALL: OnceLock<Vec<LessonText>> = OnceLock::new();
    parsed_once(&ALL, || read("lessons"))
}

/// All challenges, easier ones first.
pub fn levels() -> &'static [LessonText] {
    static ALL: OnceLock<Vec<LessonText>> = OnceLock::new();
    parsed_once(&ALL, || read("levels"))
}

/// Finds a lesson by its file name, with `-` or `_` between words. Also finds challenges: read as a lesson, a challenge
/// shows a solution.
pub fn lesson(name: &str) -> Option<&'static LessonText> {
    named(lessons(), name).or_else(|| level(name))
}

/// Finds a challenge by its file name, with `-` or `_` between words.
pub fn level(name: &str) -> Option<&'static LessonText> {
    named(levels(), name)
}

fn named(all: &'static [LessonText], name: &str) -> Option<&'static LessonText> {
    let name = name.replace('-', "_");
    all.iter().find(|lesson| lesson.file == name)
}

/// The lessons of one chapter of the book.
#[derive(Clone, Debug)]
pub struct Track {
    /// The chapter's title.
    pub title: &'static str,
    /// The lessons, in order.
    pub lessons: Vec<&'static LessonText>,
}

/// The tracks: one for each heading of `order.txt`, with the lessons below it.
pub fn tracks() -> &'static [Track] {
    static ALL: OnceLock<Vec<Track>> = OnceLock::new();
    parsed_once(&ALL, || {
        let sections = texts::text("order").split("\n## ").skip(1).filter_map(|section| section.split_once('\n'));
        let listed = |names: &'static str| names.lines().filter_map(|name| named(lessons(), name)).collect();
        let tracks = sections.map(|(title, names)| Track { title, lessons: listed(names) });
        tracks.filter(|track| !track.lessons.is_empty()).collect()
    })
}

/// Returns the next lesson, which may be in the next chapter; None after the last one.
pub fn after(file: &str) -> Option<&'static LessonText> {
    next_in(lessons(), file)
}

fn next_in(all: &'static [LessonText], file: &str) -> Option<&'static LessonText> {
    all.iter().skip_while(|lesson| lesson.file != file).nth(1)
}

/// Returns the challenge about the same rule as a lesson: it uses the lesson's store without the lesson's fix.
/// If `file` is itself a challenge, returns that one.
pub fn level_about(file: &str) -> Option<&'static LessonText> {
    let Some(lesson) = named(lessons(), file) else { return level(file) };
    let is_about = |level: &&LessonText| {
        let rule = level.level.as_ref().map(|level| &level.option);
        level.store == lesson.store && rule.is_some_and(|rule| lesson.fixes.contains(rule))
    };
    levels().iter().find(is_about)
}

/// Returns the next challenge; None after the last one.
pub fn after_level(file: &str) -> Option<&'static LessonText> {
    next_in(levels(), file)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_is_listed_valid_and_has_a_unique_title() {
        for (folder, all) in [("book/lessons", lessons()), ("book/lessons/levels", levels())] {
            let path = format!("{}/../{folder}", env!("CARGO_MANIFEST_DIR"));
            let list = std::fs::read_to_string(format!("{path}/order.txt")).expect("the order");
            let listed: Vec<&str> = list.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).collect();
            let files: Vec<&str> = all.iter().map(|lesson| lesson.file).collect();
            assert_eq!(listed, files, "{folder}/order.txt names each file once");
            assert!(all.iter().all(|lesson| lesson.trouble.is_none() && !lesson.about.is_empty()));
            let mut titles: Vec<&str> = all.iter().map(|lesson| lesson.title.as_str()).collect();
            titles.sort_unstable();
            titles.dedup();
            assert_eq!(titles.len(), all.len());
        }
        assert!(levels().iter().all(|lesson| lesson.level.is_some()));
    }

    #[test]
    fn every_lesson_is_in_one_of_the_eight_chapters() {
        assert!(tracks().iter().flat_map(|track| track.lessons.iter().copied()).eq(lessons()));
        assert!(tracks().len() == 8 && tracks().iter().all(|track| !track.lessons.is_empty()));
        assert!(lesson(FIRST).is_some());
    }

    #[test]
    fn a_syntax_error_names_its_position() {
        let lesson = LessonText::new("new_one", "title \"New\"\nzoo local\nputt x=1");
        let trouble = lesson.trouble.expect("it is wrong");
        assert!(trouble.starts_with("line 3, column 1: expected a statement"), "{trouble}");
        assert_eq!(lesson.title, "new one");
    }

    #[test]
    fn a_lesson_links_to_the_next_one_and_to_its_challenge() {
        for pair in lessons().windows(2) {
            assert_eq!(after(pair[0].file), Some(&pair[1]));
        }
        assert_eq!(after(lessons().last().expect("a lesson").file), None);
        assert_eq!(after("nothing"), None);
        assert_eq!(level_about("late_duplicate").map(|level| level.file), Some("twice_told"));
        assert_eq!(level_about("stale_read"), None);
        assert_eq!(after_level("said_and_forgotten").map(|level| level.file), Some("twice_told"));
        assert_eq!(after_level(levels().last().expect("a level").file), None);
    }
}
