//! A text wraps, and is never cut.

use fastrand::Rng;
use kvs_layout::{Align, Item, Paragraph, Point, Sheet, Style, TypeScale};

use crate::samples::text;

fn lines(words: &str, width: f64) -> Vec<String> {
    let paragraph = Paragraph::new(TypeScale::SMALLEST).words(words, Style::SMALL);
    let items = paragraph.wrap(width, Align::Start).at(Point::ORIGIN);
    let words_of = |item| match item {
        Item::Text(text) => text.words,
        other => panic!("{other:?} is no text"),
    };
    items.into_iter().map(words_of).collect()
}

#[test]
fn lines_break_between_words() {
    assert_eq!(lines("has the only copy", 200.0), ["has the only copy"]);
    assert_eq!(lines("has the only copy", 60.0), ["has the", "only copy"]);
    assert_eq!(lines("one\ntwo", 200.0), ["one", "two"]);
}

#[test]
fn a_unit_stays_with_its_number() {
    assert_eq!(lines("written at 0.279 s", 95.0), ["written at", "0.279 s"]);
    assert_eq!(lines("ballot 1.1?", 50.0), ["ballot", "1.1?"]);
}

#[test]
fn an_equation_stays_on_one_line() {
    assert_eq!(lines("card = 100, cash = 100", 110.0), ["card = 100,", "cash = 100"]);
}

#[test]
fn a_text_that_fits_a_line_moves_there_as_a_whole() {
    let paragraph = Paragraph::new(TypeScale::SMALLEST)
        .words("no reply", Style::SMALL)
        .words("outcome unknown", Style::SMALL);

    let items = paragraph.wrap(120.0, Align::Start).at(Point::ORIGIN);

    assert!(matches!(&items[..], [_, Item::Text(second)] if second.words == "outcome unknown"));
}

#[test]
fn japanese_wraps_but_no_line_begins_with_a_full_stop() {
    assert_eq!(lines("投稿した。次へ", 4.0 * 13.0), ["投稿し", "た。次へ"]);
}

#[test]
fn a_long_word_breaks_between_letters_but_not_before_an_accent() {
    assert_eq!(
        lines("e\u{301}e\u{301}e\u{301}", 16.0),
        ["e\u{301}e\u{301}", "e\u{301}"]
    );
}

#[test]
fn a_control_character_is_measured_as_its_escape() {
    assert_eq!(lines("a\u{1}", 200.0), [r"a\u{1}"]);
}

#[test]
fn no_scale_is_smaller_than_13_pixels() {
    assert_eq!(TypeScale::new(9.0, false), TypeScale::SMALLEST);
}

#[test]
fn any_text_fits_any_width_and_keeps_all_of_its_letters() {
    for seed in 0..500 {
        let mut random = Rng::with_seed(seed);
        let width = f64::from(random.u16(70..400));
        let required = [text(12, 3, &mut random), text(4, 3, &mut random)];
        let paragraph = Paragraph::new(TypeScale::SMALLEST)
            .words(&required[0], Style::SMALL)
            .words(&required[1], Style::VALUE);

        let block = paragraph.wrap(width, Align::Center);

        assert!(block.size.width <= width + 0.1, "{required:?} is wider than {width}");
        let sheet = Sheet {
            size: block.size,
            items: block.at(Point::ORIGIN),
            required: required.into(),
        };
        assert_eq!(sheet.flaws(), [], "seed {seed}");
    }
}
