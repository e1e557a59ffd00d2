//! The suggestions of each hole are as right or wrong as its scene says.

use kvs_lesson::author::{Review, SearchEffort};

use super::{attacks_on, check_all, scenes_with};
use crate::effort::effort;

#[test]
fn each_suggestion_gets_its_verdict() {
    check_all(&scenes_with("hole"), &|name, text| {
        let mistakes = Review::new(text, crate::library())
            .unwrap()
            .try_suggestions(SearchEffort { runs: effort(4, 100), scenes: &attacks_on(name) });
        if mistakes.is_empty() { Ok(()) } else { Err(format!("{mistakes:#?}")) }
    });
}
