//! Parses the address fragment into a [`PageRoute`].
//!
//! | fragment | page |
//! |---|---|
//! | empty | the front page |
//! | `zoo` | the first of the [`PRESETS`], or else the default store, with its [`Opening`] |
//! | `schedule/…` | a scene, as encoded by [`share::encode_schedule`] |
//! | `compare`, `replicated/vs/raft` | two stores side by side, as described in [`compare`] |
//! | `workshop`, `workshop/raft` | the Workshop, with [that file](kvs_lesson::workshop::SavedFiles::open) |
//! | `search/raft` | a store with its options and the search for a counterexample |
//! | `replicated` | a store, with its [`Opening`] |
//! | `replicated?seed=42&…` | a run of a store, as encoded by [`share`] |
//!
//! To add a page, add a variant to [`PageRoute`], a line to [`PageRoute::parse`] and an arm to `ui::root::Root`.

use std::rc::Rc;

use kvs_lesson::library::Library;
use kvs_lesson::share::{self, ShareError};

use crate::model::start::Start;
use crate::model::zoo::PRESETS;
use crate::model::zoo::opening::Opening;
use crate::model::{compare, front};

/// A page of the playground.
#[derive(Clone, Debug, PartialEq)]
pub enum PageRoute {
    /// The front page.
    Front,
    /// The Workshop, with the part of the address after `workshop/`.
    Workshop(String),
    /// A run of a store, a comparison of two, or a scene.
    Run(Rc<Start>),
}

/// Why an address can't be shown.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RouteError {
    /// The link to a run is invalid.
    #[error("{0}. Here is a new run instead.")]
    Run(#[from] ShareError),
    /// The schedule in the link can't be run.
    #[error("This scene can't be shown: {0}. Here is a new run instead.")]
    Scene(String),
}

impl PageRoute {
    /// Parses an address fragment, without `#`. The input is untrusted.
    pub fn parse(fragment: &str, library: &Library) -> Result<Self, RouteError> {
        // Programs that detect URLs in a text often include the punctuation that follows them.
        let fragment = fragment.trim_end_matches(share::TRAILING_PUNCTUATION);
        if fragment.is_empty() {
            return Ok(if front::has_puzzle(library.catalog()) {
                Self::Front
            } else {
                Self::default_run(library)
            });
        }
        if let ("workshop", file) = fragment.split_once('/').unwrap_or((fragment, "")) {
            return Ok(Self::Workshop(file.into()));
        }

        let fragment = if fragment == "zoo" {
            let catalog = library.catalog();
            catalog.find(PRESETS[0]).unwrap_or_else(|| catalog.default_store()).name
        } else {
            fragment
        };
        Ok(Self::Run(Rc::new(Self::parse_start(fragment, library)?)))
    }

    /// Parses a fragment that names a scene, a store or a run.
    fn parse_start(fragment: &str, library: &Library) -> Result<Start, RouteError> {
        match fragment.split_once('/') {
            _ if compare::is_comparison(fragment) => Ok(compare::parse_link(fragment, library.catalog())?),
            Some(("schedule", encoded)) => {
                let text = share::decode_schedule(encoded, library.catalog())?;
                Start::parse([("schedule", text.as_str())], library)
                    .map_err(|error| RouteError::Scene(error.to_string()))
            }
            Some(("search", link)) => Ok(Start {
                opens_search: true,
                ..Start::from_link(link, library.catalog())?
            }),
            None if let Some(store) = library.catalog().find(fragment)
                && let Some(opening) = Opening::new(&store, library.catalog()) =>
            {
                Ok(Start::after(&opening))
            }
            _ => Ok(Start::from_link(fragment, library.catalog())?),
        }
    }

    /// Returns a new run of the default store, which is also shown instead of an invalid address.
    pub fn default_run(library: &Library) -> Self {
        Self::Run(Rc::new(Start::with_default_store(library.catalog())))
    }
}

#[cfg(test)]
mod tests {
    use kvs_process::time::Time;
    use proptest::prelude::*;

    use super::*;
    use crate::model::test_library;

    fn run(fragment: &str) -> Start {
        match PageRoute::parse(fragment, test_library()) {
            Ok(PageRoute::Run(start)) => (*start).clone(),
            other => panic!("{fragment} leads to {other:?}"),
        }
    }

    #[test]
    fn an_empty_fragment_opens_the_front_page() {
        assert_eq!(PageRoute::parse("", test_library()), Ok(PageRoute::Front));
    }

    #[test]
    fn a_name_opens_a_store_and_a_link_opens_a_run() {
        let start = run("raft");
        assert_eq!((start.recording.config.name(), start.autoplay), ("raft", true));
        let start = run("replicated?replicas=5&at=1.5s");
        assert_eq!(
            (start.recording.config.servers, start.at),
            (5, Time::from_us(1_500_000))
        );
    }

    #[test]
    fn an_address_can_open_the_search() {
        let question = run("search/raft?reads=local");
        assert_eq!(
            (question.opens_search, question.recording),
            (true, run("raft?reads=local").recording)
        );
    }

    #[test]
    fn the_end_of_a_sentence_does_not_belong_to_an_address() {
        for fragment in ["raft?seed=7)", "raft?seed=7).", "raft?seed=7."] {
            assert_eq!(run(fragment).recording.seed, 7);
        }
    }

    #[test]
    fn the_address_of_a_scene_contains_it() {
        let text = "title \"Mine\"\nzoo local\nsay \"C1 writes.\"\nput x=1 expect ok";
        let scene = run(&share::encode_schedule(text)).scene.expect("a scene");
        assert_eq!(scene.header.title.as_deref(), Some("Mine"));
        let error = PageRoute::parse(&share::encode_schedule("zoo elephant"), test_library())
            .expect_err("there is no such store");
        assert!(error.to_string().contains("elephant"), "{error}");
    }

    #[test]
    fn invalid_addresses_are_rejected_with_a_clear_error() {
        for (fragment, words) in [
            ("elephant", "names an unknown store (elephant)"),
            ("replicated?run=AAAA", "This link is damaged"),
            ("schedule/", "This link is damaged"),
            ("compare/hail", "The part `compare` of this link is invalid"),
            ("raft/vs/elephant", "names an unknown store (elephant)"),
            ("?", "names an unknown store"),
        ] {
            let sentence = PageRoute::parse(fragment, test_library())
                .expect_err(fragment)
                .to_string();
            assert!(sentence.contains(words) && sentence.contains("new run"), "{sentence}");
        }
    }

    proptest! {
        #[test]
        fn arbitrary_fragments_do_not_panic(text in "\\PC{0,80}") {
            let _parsed = PageRoute::parse(&text, test_library());
            let _parsed = PageRoute::parse(&format!("schedule/{text}"), test_library());
            let _parsed = PageRoute::parse(&format!("local/vs/{text}"), test_library());
        }
    }
}
