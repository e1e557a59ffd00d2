//! Paints the items of a sheet as SVG. The elements carry only geometry: `styles/sheet.css` has colors and strokes.

use kvs_layout::{Hue, Icon, Item, Line, Panel, PanelKind, Point, Rect, Sign, Text, Vec2};

use crate::markup::{Element, element, number};
use crate::text::isolated;

/// The side of the square in which the paths of icons are drawn.
const ICON_SIDE: f64 = 16.0;
const CORNER_RADIUS: f64 = 11.0;
const HEAD_LENGTH: f64 = 7.0;
/// How far the highlight of a text reaches beyond its ends.
const GLOW_MARGIN: f64 = 2.0;

pub(crate) fn paint_item(item: &Item) -> Element {
    match item {
        Item::Text(text) => paint_text(text),
        Item::Sign(sign) => paint_sign(sign),
        Item::Panel(panel) => fill_panel(element("g"), panel),
        Item::Line(line) => paint_line(line),
    }
}

fn paint_text(text: &Text) -> Element {
    let mut painted = element("text")
        .at(
            "x",
            if text.is_centered {
                text.area.center().x
            } else {
                text.area.x0
            },
        )
        .at("y", text.area.y0 + text.ascent)
        .at("font-size", text.font_size);
    if text.is_centered {
        painted = painted.with("text-anchor", "middle");
    }
    if text.is_bold {
        painted = painted.with("font-weight", "700");
    }
    if text.hue != Hue::None {
        painted = painted.with("class", format!("f-{}", text.hue));
    }
    painted.text(isolated(&text.words))
}

fn paint_sign(sign: &Sign) -> Element {
    let (class, data) = match sign.icon {
        Icon::Person => ("shape", "M8 1.3a3.2 3.2 0 1 0 .01 0zM1.8 15a6.2 6 0 0 1 12.4 0z"),
        Icon::Crown => ("shape", "M2 13 .8 4.5 5 7.5 8 2.5l3 5 4.2-3L14 13z"),
        Icon::Scissors => (
            "sign",
            "M3.5 1.9a2.1 2.1 0 1 0 .01 0zM3.5 9.9a2.1 2.1 0 1 0 .01 0zM5.3 5.2l9.2 7M5.3 10.8l9.2-7",
        ),
        Icon::Power => ("sign", "M8 1.8v6M4.6 4.1a5.5 5.5 0 1 0 6.8 0"),
        Icon::Stopwatch => ("sign", "M8 3.5a5.5 5.5 0 1 0 .01 0zM8 9V6M6.3 1.2h3.4"),
        Icon::Check => ("check", "M2.8 8.6l3.5 3.5 6.9-8"),
        Icon::Ring => ("sign", "M8 4a4 4 0 1 0 .01 0z"),
        Icon::Disc => ("shape", "M8 3.5a4.5 4.5 0 1 0 .01 0z"),
        Icon::Sun => (
            "sun",
            "M8 5a3 3 0 1 0 .01 0zM8 1v1.5M8 13.5V15M1 8h1.5M13.5 8H15M3 3l1 1M12 12l1 1M3 13l1-1M12 4l1-1",
        ),
        Icon::Cross => ("cross", "M1 1l14 14M15 1 1 15"),
    };
    let scale = sign.area.width() / ICON_SIDE;
    element("path")
        .with("class", classes(class, sign.hue))
        .with(
            "transform",
            format!("translate({}) scale({scale:.2})", coordinates(sign.area.origin())),
        )
        .with("d", data)
}

/// Adds the outline and the content of a panel to a group.
pub(crate) fn fill_panel(group: Element, panel: &Panel) -> Element {
    let radius = match panel.kind {
        PanelKind::Band => 16.0,
        PanelKind::Card | PanelKind::DownCard | PanelKind::Pill | PanelKind::FlyingPill | PanelKind::FadedPill => 11.5,
        PanelKind::Button | PanelKind::Handle | PanelKind::Dial => 8.0,
        PanelKind::Note | PanelKind::Chip | PanelKind::FirmChip | PanelKind::Blank => 5.0,
    };
    let mut group = group.with_class(&classes(panel.kind.into(), panel.hue));
    group.children.push(paint_box(panel.area, radius, "body"));
    for item in &panel.children {
        let mut painted = paint_item(item);
        if let Item::Text(text) = item {
            // The space isn't drawn. It keeps the words apart for voice control, and in a copy of the text.
            painted.text.push(' ');
            let glow = || paint_box(text.area.inflate(GLOW_MARGIN, 0.0), 5.0, &classes("glow", text.hue));
            group.children.extend(text.is_marked.then(glow));
        }
        group.children.push(painted);
    }
    group
}

fn paint_box(area: Rect, radius: f64, class: &str) -> Element {
    element("rect")
        .with("class", class)
        .at("x", area.x0)
        .at("y", area.y0)
        .at("width", area.width())
        .at("height", area.height())
        .at("rx", radius)
}

fn paint_line(line: &Line) -> Element {
    let mut points = line.points.clone();
    let mut head = None;
    if line.has_head
        && let [.., before, tip] = &mut points[..]
    {
        let back = toward(*tip, *before) * HEAD_LENGTH;
        let side = back.turn_90() / 2.0;
        let corners = [*tip, *tip + back + side, *tip + back - side].map(coordinates);
        head = Some(element("polygon").with("points", corners.join(" ")));
        *tip += back;
    }
    element("g")
        .with("class", classes(line.kind.into(), line.hue))
        .child(element("path").with("d", rounded(&points)))
        .children(head)
}

/// Returns the data of a path through these points, with round corners.
fn rounded(points: &[Point]) -> String {
    let mut data: String = points
        .first()
        .map(|first| format!("M{}", coordinates(*first)))
        .unwrap_or_default();
    for corner in points.windows(3) {
        let [before, at, after] = [corner[0], corner[1], corner[2]];
        let radius = CORNER_RADIUS
            .min(at.distance(before) / 2.0)
            .min(at.distance(after) / 2.0);
        let [start, end] = [before, after].map(|neighbor| coordinates(at + toward(at, neighbor) * radius));
        data += &format!("L{start}Q{} {end}", coordinates(at));
    }
    data.extend(points.last().map(|last| format!("L{}", coordinates(*last))));
    data
}

/// Returns the unit vector from one point to another, or 0 if they are the same.
fn toward(from: Point, to: Point) -> Vec2 {
    (to - from) / from.distance(to).max(f64::EPSILON)
}

fn coordinates(point: Point) -> String {
    format!("{} {}", number(point.x), number(point.y))
}

/// The prefix keeps the classes of a sheet apart from those of other pictures.
fn classes(kind: &str, hue: Hue) -> String {
    match hue {
        Hue::None => format!("s-{kind}"),
        _ => format!("s-{kind} f-{hue}"),
    }
}
