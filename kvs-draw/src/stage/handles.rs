//! The methods of [`Stage`] that draw the two small controls at the edge of a server: the button for its menu of
//! faults, and its clock.
//!
//! A clock shows how wrong the server's time is, rather than the time itself. Its hand points up if the time is
//! correct, and turns clockwise as the server gets ahead. Lengths are in pixels, and angles in radians, clockwise from
//! the right.

use std::f64::consts::{FRAC_PI_2, TAU};

use kvs_process::process::NodeId;

use super::Stage;
use super::shapes::{TabStop, button, circle, group, hit_circle, line, path};
use crate::geometry::{Point, Segment};
use crate::markup::Element;

/// The distance from the edge of a server to the center of a control.
const EDGE_OFFSET: f64 = 7.0;

/// The menu button is at the upper right of its server.
const MENU_ANGLE: f64 = -TAU * 0.09;
const MENU_RADIUS: f64 = 9.0;
const MENU_HIT_RADIUS: f64 = 15.0;
const ELLIPSIS_PATH: &str = "M-4 0h0M0 0h0M4 0h0";

/// The clock is at the upper left of its server.
const CLOCK_ANGLE: f64 = -TAU * 0.39;
const CLOCK_RADIUS: f64 = 15.0;
const CLOCK_HIT_RADIUS: f64 = 22.0;
const HAND_LENGTH: f64 = 11.0;
const TICKS_PATH: &str = "M0-15v3M0 15v-3M-15 0h3M15 0h-3";
/// The clock offset that a full turn of the hand stands for.
const FULL_TURN_US: f64 = 4e6;
/// When the reader drags a clock's hand, the clock's offset snaps to multiples of this many microseconds.
const SNAP_US: i64 = 100_000;

impl Stage<'_> {
    /// Draws the button that opens a server's menu. Returns None if the stage is locked or the servers are too small.
    pub(super) fn draw_menu_handle(&self, server: NodeId) -> Option<Element> {
        if self.options.is_locked || self.layout.servers_are_dots() {
            return None;
        }
        let handle = group("handle menu-handle", self.handle_position(server, MENU_ANGLE)?)
            .key(format!("menu{}", server.0))
            .with("data-menu", server.0.to_string())
            .children([
                hit_circle(MENU_HIT_RADIUS),
                circle("body", MENU_RADIUS),
                path("dots", ELLIPSIS_PATH),
            ]);
        Some(button(
            handle,
            TabStop::No,
            format!("More faults of {}", self.name(server)),
        ))
    }

    /// Draws the clocks that are wrong, or all clocks if the options ask for them.
    pub(super) fn draw_clocks(&self) -> Vec<Element> {
        if self.layout.servers_are_dots() {
            return Vec::new();
        }
        self.servers
            .iter()
            .filter_map(|server| self.draw_clock(*server))
            .collect()
    }

    fn draw_clock(&self, server: NodeId) -> Option<Element> {
        let offset_us = self.world.clock_offset_us(server);
        if offset_us == 0 && !self.options.shows_clocks {
            return None;
        }

        let turns = offset_us as f64 / FULL_TURN_US;
        let hand = Segment {
            from: Point::ORIGIN,
            to: Point::at_angle(turns * TAU - FRAC_PI_2) * HAND_LENGTH,
        };
        let class = if offset_us == 0 {
            "handle clock"
        } else {
            "handle clock wrong"
        };
        let clock = group(class, self.handle_position(server, CLOCK_ANGLE)?)
            .key(server.0.to_string())
            .with("data-clock", server.0.to_string())
            .child(hit_circle(CLOCK_HIT_RADIUS))
            .child(circle("body", CLOCK_RADIUS))
            .child(path("ticks", TICKS_PATH))
            .child(line("hand", hand));
        Some(button(
            clock,
            TabStop::Yes,
            format!("Set the clock of {} back by half a second", self.name(server)),
        ))
    }

    /// Returns the offset in microseconds that a server's clock gets when its hand is dragged toward `pointer`, or None
    /// if the server is hidden.
    pub fn clock_offset_us(&self, server: NodeId, pointer: Point) -> Option<i64> {
        let center = self.handle_position(server, CLOCK_ANGLE)?;
        let turns = (pointer.x - center.x).atan2(center.y - pointer.y) / TAU;
        #[expect(clippy::cast_possible_truncation, reason = "half a turn has only 20 steps")]
        let steps = (turns * FULL_TURN_US / SNAP_US as f64).round() as i64;
        Some(steps * SNAP_US)
    }

    fn handle_position(&self, server: NodeId, angle: f64) -> Option<Point> {
        Some(self.layout.position_of(server)? + Point::at_angle(angle) * (self.layout.server_radius + EDGE_OFFSET))
    }
}
