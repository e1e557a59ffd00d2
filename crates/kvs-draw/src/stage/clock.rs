//! The clock on a server's card.
//!
//! It shows how wrong the server's time is, rather than the time itself. Its hand points up if the time is correct,
//! and turns clockwise as the server gets ahead.

use std::f64::consts::{FRAC_PI_2, TAU};

use kvs_layout::{Item, PanelKind};
use kvs_process::process::NodeId;

use super::cluster::Stage;
use crate::geometry::{Point, Segment};
use crate::markup::Element;
use crate::stage::shapes::{circle, group, hit_circle, line, path};
use crate::stage::style::{Class, Styled};

const RADIUS: f64 = 13.0;
const HIT_RADIUS: f64 = 20.0;
const HAND_LENGTH: f64 = 9.5;
const TICKS_PATH: &str = "M0-13v2M0 13v-2M-13 0h2M13 0h-2";
/// The offset that a full turn of the hand stands for.
const FULL_TURN_US: f64 = 4e6;
/// When the reader drags the hand, the offset snaps to multiples of this.
const SNAP_US: i64 = 100_000;

pub(crate) struct Clock {
    center: Point,
}

impl Clock {
    pub(super) fn at(center: Point) -> Self {
        Self { center }
    }

    /// Returns the clock on a server's card, if it has one.
    pub(super) fn on(stage: &Stage<'_>, server: NodeId) -> Option<Self> {
        let nodes = [stage.layout.roster.index_of(server)?];
        let sheet = stage.sheet();
        let mut parts = sheet.items.iter().flat_map(|item| match item {
            Item::Panel(card) if card.nodes == nodes => &card.children[..],
            _ => &[],
        });
        let dial = parts.find(|part| matches!(part, Item::Panel(dial) if dial.kind == PanelKind::Dial))?;
        Some(Self::at(dial.area().center().into()))
    }

    pub(super) fn draw(&self, offset_us: i64) -> Element {
        let turns = offset_us as f64 / FULL_TURN_US;
        let hand = Segment {
            from: Point::ORIGIN,
            to: Point::at_angle(turns * TAU - FRAC_PI_2) * HAND_LENGTH,
        };
        group(Class::Handle, self.center)
            .class(Class::Clock)
            .class_if(offset_us != 0, Class::Wrong)
            .child(hit_circle(HIT_RADIUS))
            .child(circle(Class::Body, RADIUS))
            .child(path(Class::Sign, TICKS_PATH))
            .child(line(Class::Sign, hand))
    }

    /// Returns the offset in microseconds at which the hand points toward `pointer`.
    pub(crate) fn offset_us_toward(&self, pointer: Point) -> i64 {
        let turns = (pointer.x - self.center.x).atan2(self.center.y - pointer.y) / TAU;
        #[expect(clippy::cast_possible_truncation, reason = "half a turn has only 20 steps")]
        let steps = (turns * FULL_TURN_US / SNAP_US as f64).round() as i64;
        steps * SNAP_US
    }
}
