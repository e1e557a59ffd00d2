//! Looks at the picture of a stage, and draws on it, without knowing how it was laid out.

use kvs_draw::markup::Element;
use kvs_draw::stage::{Gestures, Intent, Point, Stage, StagePart};

use crate::drawing::{attribute, regular_width};

/// An element, the classes of the elements around it, and the origin of its coordinates.
pub(crate) struct Placed<'a> {
    pub(crate) element: &'a Element,
    within: String,
    pub(crate) origin: Point,
}

fn flatten<'a>(element: &'a Element, within: &str, mut origin: Point, all: &mut Vec<Placed<'a>>) {
    if let Some(shift) = attribute(element, "transform").strip_prefix("translate(") {
        let (x, y) = shift.split_once(')').unwrap().0.split_once(' ').unwrap();
        origin = Point {
            x: origin.x + x.parse::<f64>().unwrap(),
            y: origin.y + y.parse::<f64>().unwrap(),
        };
    }
    let within = format!(
        "{within} {} {}",
        attribute(element, "class"),
        attribute(element, "data-node")
    );
    for child in &element.children {
        flatten(child, &within, origin, all);
    }
    all.push(Placed {
        element,
        within,
        origin,
    });
}

/// Returns the elements that have all these classes or node names, themselves or around them.
pub(crate) fn find<'a>(stage: &'a Element, tag: &str, words: &str) -> Vec<Placed<'a>> {
    let mut all = Vec::new();
    flatten(stage, "", Point::default(), &mut all);
    let has_words = |placed: &Placed<'_>| {
        words
            .split_whitespace()
            .all(|word| placed.within.split(' ').any(|name| name == word))
    };
    all.retain(|placed| placed.element.tag == tag && has_words(placed));
    all
}

pub(crate) fn texts(stage: &Element, words: &str) -> Vec<String> {
    find(stage, "text", words)
        .into_iter()
        .map(|placed| words_of(placed.element))
        .collect()
}

/// Returns all words on the card of a node.
pub(crate) fn card(stage: &Element, node: &str) -> String {
    texts(stage, &format!("node {node}")).join(" ")
}

#[track_caller]
pub(crate) fn assert_shows(stage: &Element, node: &str, words: &str) {
    let card = card(stage, node);
    assert!(
        format!("{card} ").contains(&format!(" {words} ")),
        "`{words}` isn't in `{card}`"
    );
}

/// Returns the words of a `text` element, which may consist of several parts.
fn words_of(text: &Element) -> String {
    let parts = text.children.iter().map(|part| &*part.text);
    let words: String = parts.chain([&*text.text]).collect();
    words.trim_end().replace('\u{a0}', " ")
}

/// Returns points along a path of straight lines, a few units apart.
pub(crate) fn points_along(path: &str) -> Vec<Point> {
    let parse = |pair: &str| {
        let (x, y) = pair.split_once(' ').unwrap();
        Point {
            x: x.parse().unwrap(),
            y: y.parse().unwrap(),
        }
    };
    let corners: Vec<Point> = path.split(['M', 'L']).skip(1).map(parse).collect();

    let mut points = Vec::new();
    for ends in corners.windows(2) {
        let mut at = ends[0];
        while at.distance(ends[1]) > 4.0 {
            at = at + (ends[1] - at) * (4.0 / at.distance(ends[1]));
            points.push(at);
        }
        points.push(ends[1]);
    }
    points
}

pub(crate) fn center(stage: &Element, node: &str) -> Point {
    find(stage, "g", node).last().unwrap().origin
}

/// A rectangle, in the coordinates of the whole picture.
#[derive(Clone, Copy)]
pub(crate) struct Extent {
    left: f64,
    top: f64,
    right: f64,
    bottom: f64,
}

impl Extent {
    pub(crate) fn contains(self, at: Point) -> bool {
        (self.left..=self.right).contains(&at.x) && (self.top..=self.bottom).contains(&at.y)
    }

    pub(crate) fn shrunk(self, margin: f64) -> Self {
        Self {
            left: self.left + margin,
            top: self.top + margin,
            right: self.right - margin,
            bottom: self.bottom - margin,
        }
    }

    fn encloses(self, other: Self) -> bool {
        other.outline(0.0).into_iter().all(|corner| self.contains(corner))
    }

    fn meets(self, other: Self) -> bool {
        self.left < other.right && other.left < self.right && self.top < other.bottom && other.top < self.bottom
    }

    /// Returns a closed loop at this distance.
    pub(crate) fn outline(self, distance: f64) -> [Point; 5] {
        let [left, top] = [self.left - distance, self.top - distance];
        let [right, bottom] = [self.right + distance, self.bottom + distance];
        [(left, top), (right, top), (right, bottom), (left, bottom), (left, top)].map(|(x, y)| Point { x, y })
    }
}

impl Placed<'_> {
    pub(crate) fn extent(&self) -> Extent {
        let number = |name| attribute(self.element, name).parse::<f64>().unwrap();
        let [x, y, width, height] = match &*self.element.tag {
            "rect" => ["x", "y", "width", "height"].map(number),
            // The square inside the circle.
            "circle" => [-0.7, -0.7, 1.4, 1.4].map(|factor| factor * number("r")),
            _ => {
                let size = number("font-size");
                // Bold letters are about 7 % wider.
                let boldness = if attribute(self.element, "font-weight") == "700" {
                    1.07
                } else {
                    1.0
                };
                let width = size * boldness * regular_width(&words_of(self.element));
                let share_before_anchor = if attribute(self.element, "text-anchor") == "middle" {
                    0.5
                } else {
                    0.0
                };
                [
                    number("x") - share_before_anchor * width,
                    number("y") - 0.75 * size,
                    width,
                    0.95 * size,
                ]
            }
        };
        let (left, top) = (self.origin.x + x, self.origin.y + y);
        Extent {
            left,
            top,
            right: left + width,
            bottom: top + height,
        }
    }
}

/// Returns the texts that are shortened, leave the stage, overlap, cross the border of a box, or are covered by one.
/// Pills don't count, because they pass over other things on their way.
pub(crate) fn misfits_in(stage: &Element) -> Vec<String> {
    let view_box: Vec<f64> = attribute(stage, "viewBox")
        .split(' ')
        .map(|it| it.parse().unwrap())
        .collect();
    let whole = Extent {
        left: 0.0,
        top: 0.0,
        right: view_box[2],
        bottom: view_box[3],
    };
    let mut parts = Vec::new();
    flatten(stage, "", Point::default(), &mut parts);
    parts.retain(|part| match &*part.element.tag {
        "rect" | "circle" => attribute(part.element, "class") == "body",
        tag => tag == "text",
    });
    parts.retain(|part| !part.within.contains(" messages ") && !part.within.contains(" s-band "));
    let extents: Vec<Extent> = parts.iter().map(Placed::extent).collect();

    let mut found = Vec::new();
    for (index, part) in parts.iter().enumerate().filter(|(_, part)| part.element.tag == "text") {
        let text = words_of(part.element);
        if !whole.encloses(extents[index]) || (text.ends_with('…') && !text.ends_with("waits…")) {
            found.push(format!("`{text}` is cut off"));
        }
        for (other_index, other) in parts.iter().enumerate() {
            if other_index == index || !extents[other_index].meets(extents[index]) {
                continue;
            }
            let is_background =
                other.element.tag != "text" && other_index < index && extents[other_index].encloses(extents[index]);
            if !is_background {
                found.push(format!(
                    "`{text}` overlaps `{}` of{}",
                    words_of(other.element),
                    other.within
                ));
            }
        }
    }
    found
}

/// Presses on `part` at the first point, moves through the others, and lets go.
pub(crate) fn drag(gestures: &mut Gestures, stage: &Stage<'_>, part: StagePart, points: &[Point]) -> Option<Intent> {
    gestures.press(stage, part, points[0]);
    for at in points {
        assert_eq!(gestures.move_to(stage, *at), None);
    }
    gestures.release(stage)
}
