//! Finds what overlaps, is crossed, lies outside or is missing on a [`Sheet`]. It looks only at the finished items.

use kurbo::Rect;

use crate::geometry::{crossings, touches};
use crate::paragraph::normalized;
use crate::{Icon, Item, Line, LineKind, Panel, PanelKind, Sheet, TypeScale};

/// Two things may touch by this much, since their edges are rounded.
const TOLERANCE: f64 = 0.6;

/// A reason why a picture isn't fit to show. The texts say which items are meant.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[expect(missing_docs, reason = "the messages say what the variants mean")]
pub enum Flaw {
    #[error("{0} is smaller than the least font size")]
    TooSmall(String),
    #[error("{0} sticks out of its panel, or out of the picture")]
    Outside(String),
    #[error("{0} overlaps {1}")]
    Overlap(String, String),
    #[error("{0} runs through {1}")]
    Crossed(String, String),
    #[error("“{0}” is missing")]
    Missing(String),
}

impl Sheet {
    /// Lists all flaws of the picture.
    pub fn flaws(&self) -> Vec<Flaw> {
        let mut flaws = Vec::new();
        check_siblings(&self.items, self.size.to_rect(), &mut flaws);
        let lines = self.items.iter().filter_map(|item| match item {
            Item::Line(line) => Some(line),
            _ => None,
        });
        for line in lines {
            let crossed = self.items.iter().filter(|item| runs_through(line, item));
            flaws.extend(crossed.map(|item| Flaw::Crossed(describe_line(line), describe(item))));
        }

        let shown = without_spaces(&self.items.iter().map(words_of).collect::<String>());
        let is_missing = |text: &&String| !shown.contains(&without_spaces(&normalized(text)));
        flaws.extend(self.required.iter().filter(is_missing).cloned().map(Flaw::Missing));
        flaws
    }
}

/// Checks that items lie inside of `bounds` and apart from each other, and does the same inside each of them.
fn check_siblings(items: &[Item], bounds: Rect, flaws: &mut Vec<Flaw>) {
    let bounds = bounds.inflate(TOLERANCE, TOLERANCE);
    for (index, item) in items.iter().enumerate() {
        if !bounds.contains_rect(item.area()) {
            flaws.push(Flaw::Outside(describe(item)));
        }
        let overlapping = items[..index].iter().filter(|earlier| overlaps(earlier, item));
        flaws.extend(overlapping.map(|earlier| Flaw::Overlap(describe(item), describe(earlier))));
        match item {
            Item::Text(text) if text.font_size < TypeScale::FONT_SIZE_MIN => flaws.push(Flaw::TooSmall(describe(item))),
            Item::Panel(panel) => check_siblings(&panel.children, panel.area, flaws),
            _ => {}
        }
    }
}

fn overlaps(below: &Item, above: &Item) -> bool {
    match (below, above) {
        (Item::Line(_), _) | (_, Item::Line(_)) => false,
        (Item::Panel(band), _) if band.kind == PanelKind::Band => false,
        // A note hangs over the edge of its card.
        (Item::Panel(card), Item::Panel(note)) if note.kind == PanelKind::Note && card.nodes == note.nodes => {
            card.children.iter().any(|child| meet(child.area(), note.area))
        }
        _ => meet(below.area(), above.area()),
    }
}

fn runs_through(line: &Line, item: &Item) -> bool {
    let area = match item {
        Item::Line(wire) => {
            let is_forbidden = line.kind == LineKind::Wall && wire.kind == LineKind::Wire;
            return is_forbidden && !crossings(&line.points, &wire.points).is_empty();
        }
        Item::Sign(sign) if sign.icon == Icon::Cross => return false,
        Item::Panel(panel) if may_pass_under(line, panel) => return false,
        _ => item.area().inflate(-TOLERANCE, -TOLERANCE),
    };
    touches(&line.points, area)
}

/// A line may pass only under what stands on it: a pill or a note of one of its ends, or the button of its link.
fn may_pass_under(line: &Line, panel: &Panel) -> bool {
    let is_own = |node: &usize| line.nodes.contains(node);
    match panel.kind {
        PanelKind::Band => true,
        PanelKind::Card | PanelKind::DownCard => false,
        PanelKind::Handle if line.kind == LineKind::Wall => panel.nodes.iter().all(is_own),
        _ => line.kind != LineKind::Wall && panel.nodes.iter().any(is_own),
    }
}

fn meet(one: Rect, other: Rect) -> bool {
    let shared = one.intersect(other);
    shared.width() > TOLERANCE && shared.height() > TOLERANCE
}

fn words_of(item: &Item) -> String {
    match item {
        Item::Text(text) => format!("{} ", text.words),
        Item::Panel(panel) => panel.children.iter().map(words_of).collect(),
        Item::Sign(_) | Item::Line(_) => String::new(),
    }
}

fn without_spaces(text: &str) -> String {
    text.split_whitespace().collect()
}

fn describe(item: &Item) -> String {
    match item {
        Item::Text(text) => format!("“{}”", text.words),
        Item::Sign(sign) => format!("the icon {:?}", sign.icon),
        Item::Panel(panel) => format!("the {} “{}”", <&str>::from(panel.kind), words_of(item).trim()),
        Item::Line(line) => describe_line(line),
    }
}

fn describe_line(line: &Line) -> String {
    format!("the {} of the nodes {:?}", <&str>::from(line.kind), line.nodes)
}
