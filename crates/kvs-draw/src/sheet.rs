//! Paints a [`Sheet`] as SVG. The elements carry only geometry: `styles/sheet.css` has their colors and strokes.

use kvs_layout::{Hue, Icon, Item, Line, Panel, PanelKind, Point, Sheet, Sign, Text, Vec2};

use crate::figure::Drawing;
use crate::markup::{Element, element, number};
use crate::text::isolated;

/// The side of the square in which the paths of icons are drawn.
const ICON_SIDE: f64 = 16.0;
const CORNER_RADIUS: f64 = 11.0;
const HEAD_LENGTH: f64 = 7.0;

/// Paints a sheet that shows a cluster.
pub fn draw(sheet: &Sheet) -> Drawing {
    let view_box = format!("0 0 {} {}", number(sheet.size.width), number(sheet.size.height));
    let root = element("svg").with("class", "sheet").with("viewBox", view_box);
    Drawing {
        root: root.children(sheet.items.iter().map(paint_item)),
        height: sheet.size.height,
        description: "The cluster.".into(),
        axis: None,
    }
}

fn paint_item(item: &Item) -> Element {
    match item {
        Item::Text(text) => paint_text(text),
        Item::Sign(sign) => paint_sign(sign),
        Item::Panel(panel) => paint_panel(panel),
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
        Icon::Check => ("check", "M2.8 8.6l3.5 3.5 6.9-8"),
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

fn paint_panel(panel: &Panel) -> Element {
    let radius = match panel.kind {
        PanelKind::Band => 16.0,
        PanelKind::Card | PanelKind::DownCard | PanelKind::Pill | PanelKind::FlyingPill | PanelKind::FadedPill => 11.5,
        PanelKind::Button | PanelKind::Handle => 8.0,
        PanelKind::Note | PanelKind::Chip | PanelKind::FirmChip | PanelKind::Blank => 5.0,
    };
    let outline = element("rect")
        .at("x", panel.area.x0)
        .at("y", panel.area.y0)
        .at("width", panel.area.width())
        .at("height", panel.area.height())
        .at("rx", radius);
    element("g")
        .with("class", classes(panel.kind.into(), panel.hue))
        .child(outline)
        .children(panel.children.iter().map(paint_item))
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
