//! The contents of the front page and of the navigation bar.
//!
//! The front page has a puzzle that challenges the visitor to break a store, the chapters of the book, and a [`chart`]
//! of the built-in stores.

pub mod chart;
#[cfg(test)]
mod first_page;

use kvs_lesson::library::Library;
use kvs_player::statements::Highlight;
use kvs_process::store::Catalog;
use kvs_sim::Input;

use crate::model::guide::GuidedPlayer;
use crate::model::start::Start;

/// HTML that introduces the book, with a card for each chapter. The static front page includes it, too.
pub const CHAPTERS: &str = include_str!("chapters.html");

/// A link in the navigation bar.
#[derive(Clone, Copy, Debug)]
pub struct NavLink {
    /// The visible text.
    pub title: &'static str,
    /// The URL, relative to the front page.
    pub href: &'static str,
    /// The `data-testid` by which browser tests find the link.
    pub testid: &'static str,
}

/// The links of the navigation bar, in order.
pub const LINKS: [NavLink; 4] = [
    NavLink {
        title: "Book",
        href: "book/index.html",
        testid: "to-book",
    },
    NavLink {
        title: "Zoo",
        href: "#zoo",
        testid: "to-zoo",
    },
    NavLink {
        title: "Compare",
        href: "#compare",
        testid: "to-comparison",
    },
    NavLink {
        title: "Workshop",
        href: "#workshop",
        testid: "to-workshop",
    },
];

/// The heading of the front page.
pub const HEADLINE: &str = "Break a distributed database, and see why it broke.";
/// The schedule of the front page's puzzle.
pub const PUZZLE: &str = include_str!("puzzle.kvs");
/// The URL that the visitor is offered after finishing the puzzle.
pub const FIRST_CHAPTER: &str = "book/five-stores.html";

/// Whether the catalog has the store that the front page's puzzle needs.
pub fn has_puzzle(catalog: &Catalog) -> bool {
    catalog.find("replicated").is_some()
}

/// Returns the `Start` that opens the front page's puzzle.
pub fn puzzle(library: &Library) -> Start {
    let start = Start::parse([("schedule", PUZZLE)], library);
    debug_assert!(start.is_ok(), "{start:?}");
    start.unwrap_or_else(|_| Start::with_default_store(library.catalog()))
}

/// Returns the link or the person that the visitor should tap next.
pub fn target(run: &GuidedPlayer) -> Highlight {
    match run
        .playthrough()
        .and_then(|playthrough| playthrough.next_step(&run.player))
    {
        Some(Input::Cut(links)) if let Some(&(one, other)) = links.directions().first() => {
            Highlight::Link(one.min(other), one.max(other))
        }
        Some(Input::Call { client, .. }) => Highlight::Node(client),
        _ => Highlight::Nothing,
    }
}

#[cfg(test)]
mod tests {
    use super::{CHAPTERS, FIRST_CHAPTER};

    #[test]
    fn each_chapter_has_a_card_that_leads_to_it() {
        let contents = include_str!("../../../../book/src/SUMMARY.md");
        let chapters = contents
            .lines()
            .filter_map(|line| line.strip_prefix("- [")?.strip_suffix(".md)"));
        let chapters: Vec<_> = chapters.filter(|line| !line.contains("reference/")).collect();
        let cards: Vec<&str> = CHAPTERS.split("<li><a href=\"book/").skip(1).collect();
        assert_eq!(cards.len(), chapters.len());
        assert!(format!("book/{}", cards[0]).starts_with(FIRST_CHAPTER));
        for (number, (card, chapter)) in (1..).zip(cards.iter().zip(chapters)) {
            let (title, file) = chapter.split_once("](").unwrap();
            assert!(card.starts_with(&format!("{file}.html")), "{card}");
            assert!(card.contains(&format!("<b>{number}. {title}</b>")), "{card}");
        }
    }
}
