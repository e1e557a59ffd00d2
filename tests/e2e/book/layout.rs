//! The *scenes*, the interactive runs in the chapters, fit the screen.
//!
//! A simulated reader plays them, and reports *flaws*, such as hidden controls and overlapping labels.

use crate::harness::book::{
    ALL_SCENES, LAPTOP_PAGE, PHONE_PAGE, READER, SCREENS, chapters, is_later_part, layout_flaws,
    layout_flaws_of_failures, open_book, prepare_reader,
};
use crate::harness::{LAPTOP, browse};

/// A code editor may reach into the margins of the content, unless these clip it.
const CONTENT_FITS: &str = "const content = document.querySelector('#mdbook-content');
    const box = getComputedStyle(content).overflowX === 'visible' ? document.body : content;
    return box.scrollWidth <= box.clientWidth";

#[test]
fn every_scene_fits_a_laptop() {
    let flaws = layout_flaws(ALL_SCENES, LAPTOP_PAGE);

    assert!(flaws.is_empty(), "{flaws:#?}");
}

#[test]
fn every_scene_fits_a_phone() {
    let flaws = layout_flaws(ALL_SCENES, PHONE_PAGE);

    assert!(flaws.is_empty(), "{flaws:#?}");
}

#[test]
fn counterexamples_to_faulty_code_fit_both_screens() {
    let scenes = "paxos/which_value,raft/two_votes,disk/comes_back,quorums/all_rules";
    for size in SCREENS {
        let flaws = layout_flaws_of_failures(scenes, size);

        assert!(flaws.is_empty(), "{size:?}: {flaws:#?}");
    }
}

#[test]
fn every_chapter_opens_with_a_cluster_that_plays_while_in_view() {
    for size in SCREENS {
        let page = browse(LAPTOP);
        prepare_reader(&page, size);

        // A later part of a chapter may begin with a puzzle or a proof.
        for chapter in chapters().into_iter().filter(|file| !is_later_part(file)) {
            open_book(&page, &chapter);
            let scene = page.script(&format!("return {READER}.then((reader) => reader.first())"));

            let case = format!("{chapter} at {size:?}");
            let screens = scene["screensFromTop"].as_f64().expect("a number");
            assert!(screens <= 2.0, "{case}: the cluster comes after {screens:.1} screens");
            assert_eq!(scene["playsInView"], true, "{case}: it doesn't play in view");
            assert_eq!(scene["playsOutOfView"], false, "{case}: it plays out of view");
            assert_eq!(page.script(CONTENT_FITS), true, "{case}: the content is too wide");
        }
    }
}
