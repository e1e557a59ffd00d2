//! Finds a free place for the things that come and go while a reader acts, such as the button that heals a wall.
//!
//! An author's words never come here: the layout has kept a place for each of them.

use std::f64::consts::{FRAC_PI_2, TAU};

use kvs_layout::cluster::Button;
use kvs_layout::{Block, Hue, Item, PanelKind, Sheet};

use super::layout::Layout;
use super::shapes::{HANDLE_HIT_MARGIN, hit_rect};
use crate::geometry::{Area, Point, Segment, point};
use crate::markup::Element;
use crate::placer::{Clearance, Placer};
use crate::sheet::{fill_panel, paint_item};

/// The room that stays free around a label.
const GAP: f64 = 1.0;
/// The same beside a lane, which leaves room for the cross of a lost message.
const LANE_GAP: f64 = 5.0;
const CLEARANCE: Clearance = Clearance {
    from_boxes: point(GAP, GAP),
    from_lines: Point::ORIGIN,
    crossings_max: 0,
};
/// The search for a free place tries circles that are this far apart, and [`DIRECTIONS`] places on each.
const SEARCH_STEP: f64 = 6.0;
const DIRECTIONS: u32 = 12;
pub(super) const WIDTH_MAX: f64 = 220.0;

/// How far a label may be from the thing that it is about, in steps of the search.
#[derive(Clone, Copy)]
pub(super) enum Reach {
    Exact = 0,
    Near = 4,
    /// A waiting message must still seem to belong to its receiver.
    Inbox = 12,
    /// The label matters so much that it is better far away than missing.
    Far = 30,
}

/// The areas of the stage that are taken, and the labels that have been added.
pub(super) struct Labels<'a> {
    layout: &'a Layout,
    placer: Placer,
    elements: Vec<Element>,
}

impl<'a> Labels<'a> {
    /// Keeps all labels off the things on a sheet.
    pub(super) fn new(layout: &'a Layout, sheet: &Sheet) -> Self {
        let mut placer = Placer::default();
        for item in &sheet.items {
            match item {
                Item::Line(_) => {}
                Item::Panel(band) if band.kind == PanelKind::Band => {}
                _ => placer.reserve(item.area().into()),
            }
        }
        Self {
            layout,
            placer,
            elements: Vec::new(),
        }
    }

    pub(super) fn reserve(&mut self, area: Area) {
        self.placer.reserve(area);
    }

    pub(super) fn is_free(&self, area: Area) -> bool {
        self.placer.is_free(area)
    }

    /// Reserves the free area that is nearest to `wanted` and has its size, and returns its middle.
    pub(super) fn place(&mut self, wanted: Area, reach: Reach) -> Option<Point> {
        self.place_off(&[], wanted, reach)
    }

    /// Like [`place`](Self::place), for an area that must keep its distance from the `lanes` of messages.
    pub(super) fn place_off(&mut self, lanes: &[Segment], wanted: Area, reach: Reach) -> Option<Point> {
        let bounds = self.layout.whole().shrunk(GAP);
        let candidates = (0..=reach as u32 * DIRECTIONS).map(|attempt| {
            let distance = f64::from(attempt.div_ceil(DIRECTIONS)) * SEARCH_STEP;
            let direction = Point::at_angle(FRAC_PI_2 + TAU * f64::from(attempt) / f64::from(DIRECTIONS));
            let middle = bounds.keep_inside(wanted.middle() + direction * distance, wanted.width(), wanted.height());
            Area::around(middle, wanted.width(), wanted.height())
        });
        let is_off_lanes = |area: &Area| !lanes.iter().any(|lane| lane.crosses(area.shrunk(-LANE_GAP)));
        let area = self.placer.place(candidates.filter(is_off_lanes), CLEARANCE)?;
        Some(area.middle())
    }

    /// Adds a few words near `at`, unless there is no room.
    pub(super) fn add(&mut self, words: &str, kind: PanelKind, at: Point, reach: Reach) {
        let hue = if kind == PanelKind::Note { Hue::None } else { Hue::Muted };
        let label = self.layout.places.pill(words, kind, hue, WIDTH_MAX);
        if let Some(middle) = self.place(area_of(&label, at), reach) {
            self.elements.extend(label.around(middle.into()).iter().map(paint_item));
        }
    }

    /// Sets a small button.
    pub(super) fn handle(&self, label: &str, hue: Hue) -> Block {
        self.layout.places.handle(&Button {
            icon: None,
            label: label.into(),
            hue,
        })
    }

    pub(super) fn into_elements(self) -> Vec<Element> {
        self.elements
    }
}

pub(super) fn area_of(block: &Block, middle: Point) -> Area {
    Area::around(middle, block.size.width, block.size.height)
}

/// Fills a group with a small button, and with a somewhat larger area that takes its clicks.
pub(super) fn fill_with_handle(group: Element, handle: Block, middle: Point) -> Element {
    let group = group.child(hit_rect(area_of(&handle, middle), HANDLE_HIT_MARGIN));
    fill_with(group, handle, middle)
}

/// Fills a group with a block that consists of one panel.
pub(super) fn fill_with(group: Element, block: Block, middle: Point) -> Element {
    match &block.around(middle.into())[..] {
        [Item::Panel(panel)] => fill_panel(group, panel),
        _ => group,
    }
}
