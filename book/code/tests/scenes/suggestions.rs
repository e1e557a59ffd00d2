//! A scene with a hole (a gap in a store's code) suggests answers, and marks each as right or wrong. A search must
//! confirm these marks.

use kvs_lesson::author::{Review, SearchEffort};

use super::{attacks_on, scenes_with};
use crate::effort::effort;
use crate::sweep::sweep;

#[test]
fn only_the_suggestions_that_are_marked_wrong_fail() {
    sweep(scenes_with("hole"), |name, text| {
        let review = Review::new(&text, crate::library()).expect(name);
        let attacks = attacks_on(name);

        let mistakes = review.try_suggestions(SearchEffort { runs: effort(4, 100), scenes: &attacks });

        assert!(mistakes.is_empty(), "{mistakes:#?}");
    });
}
