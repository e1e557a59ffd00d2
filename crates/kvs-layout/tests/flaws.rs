//! Each kind of flaw is found if it is planted.

use kvs_layout::{Flaw, Hue, Item, Line, LineKind, PanelKind, Paragraph, Point, Sheet, Size, Style, TypeScale, Vec2};

/// Returns a panel of about 40 by 27 pixels.
fn panel(kind: PanelKind, node: usize, x: f64, y: f64) -> Vec<Item> {
    let words = Paragraph::new(TypeScale::SMALLEST)
        .words("milk", Style::SMALL)
        .unwrapped();
    words
        .framed(kind, Hue::None, Vec2::new(8.0, 5.0), &[node])
        .at(Point::new(x, y))
}

fn line(kind: LineKind, from: (f64, f64), to: (f64, f64)) -> Vec<Item> {
    vec![Item::Line(Line {
        kind,
        points: vec![from.into(), to.into()],
        hue: Hue::None,
        nodes: vec![0, 1],
        has_head: false,
    })]
}

fn flaws_of(items: &[Vec<Item>]) -> Vec<Flaw> {
    let sheet = Sheet {
        size: Size::new(200.0, 100.0),
        items: items.concat(),
        required: vec!["milk".into()],
    };
    sheet.flaws()
}

#[test]
fn panels_that_overlap() {
    let card = panel(PanelKind::Card, 0, 10.0, 10.0);

    assert_eq!(flaws_of(&[card.clone(), panel(PanelKind::Pill, 0, 60.0, 10.0)]), []);
    assert!(matches!(
        flaws_of(&[card, panel(PanelKind::Pill, 0, 45.0, 10.0)])[..],
        [Flaw::Overlap(..)]
    ));
}

#[test]
fn a_note_that_covers_more_than_the_edge_of_its_card() {
    let card = panel(PanelKind::Card, 0, 10.0, 10.0);

    assert_eq!(flaws_of(&[card.clone(), panel(PanelKind::Note, 0, 10.0, 33.0)]), []);
    assert!(matches!(
        flaws_of(&[card, panel(PanelKind::Note, 0, 10.0, 25.0)])[..],
        [Flaw::Overlap(..)]
    ));
}

#[test]
fn a_panel_outside_of_the_picture() {
    assert!(matches!(
        flaws_of(&[panel(PanelKind::Card, 0, 180.0, 10.0)])[..],
        [Flaw::Outside(_)]
    ));
}

#[test]
fn a_wire_through_a_card_or_through_a_foreign_pill() {
    let wire = line(LineKind::Wire, (0.0, 20.0), (200.0, 20.0));

    assert_eq!(flaws_of(&[wire.clone(), panel(PanelKind::Pill, 1, 10.0, 10.0)]), []);
    for crossed in [
        panel(PanelKind::Pill, 2, 10.0, 10.0),
        panel(PanelKind::Card, 1, 10.0, 10.0),
    ] {
        assert!(matches!(flaws_of(&[wire.clone(), crossed])[..], [Flaw::Crossed(..)]));
    }
}

#[test]
fn a_wall_across_a_wire_that_works() {
    let with_wire = |kind| {
        let wall = line(LineKind::Wall, (100.0, 0.0), (100.0, 100.0));
        flaws_of(&[
            panel(PanelKind::Card, 0, 10.0, 10.0),
            line(kind, (0.0, 80.0), (200.0, 80.0)),
            wall,
        ])
    };

    assert_eq!(with_wire(LineKind::CutWire), []);
    assert!(matches!(with_wire(LineKind::Wire)[..], [Flaw::Crossed(..)]));
}

#[test]
fn a_text_that_is_missing_or_small() {
    let mut small = Paragraph::new(TypeScale::SMALLEST)
        .words("milk", Style::SMALL)
        .unwrapped()
        .at(Point::ORIGIN);
    let Item::Text(text) = &mut small[0] else {
        panic!("the paragraph has no text")
    };
    text.font_size = 12.0;

    assert_eq!(flaws_of(&[]), [Flaw::Missing("milk".into())]);
    assert!(matches!(flaws_of(&[small])[..], [Flaw::TooSmall(_)]));
}
