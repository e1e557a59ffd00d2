//! Draws the servers, and the boxes around shards.
//!
//! A server is a card with its name and its [`contents`]. On the card's border are a leader's crown, the power button,
//! a [`clock`], and a bar that counts down to the next election. In a crowded cluster, a server is only a dot.

mod card;
mod clock;
mod contents;
mod description;

use kvs_player::queue_length;
use kvs_process::process::NodeId;
use kvs_process::status::StatusSnapshot;

pub(super) use self::clock::Clock;
use self::contents::Contents;
use super::frame::Frame;
use super::labels::{Labels, Reach};
use super::layout::CardSize;
use super::shapes::{TabStop, button, circle, group, hit_circle, line, path, path_dot, rect, text};
use super::style::{Class, Styled};
use super::token::Token;
use super::view::ClusterView;
use crate::colors::{MUTED_HUE, QUEUE_HUE, hue_of_term};
use crate::figure::floor_to_usize;
use crate::geometry::{Area, Point, Segment, point};
use crate::markup::Element;

const CORNER_RADIUS: f64 = 9.0;
/// A crown that stands on the origin.
const CROWN_PATH: &str = "M-9 0L-11-10-5-6 0-12 5-6 11-10 9 0Z";
const CROWN_SIZE: f64 = 24.0;
const POWER_PATH: &str = "M0-5v4.5M-3-3a4.4 4.4 0 1 0 6 0";
const POWER_RADIUS: f64 = 9.0;
const POWER_HIT_RADIUS: f64 = 13.0;
/// On a narrower card, a finger that aims at the data would hit the power button. The server's menu stands in for it.
const POWER_CARD_WIDTH_MIN: f64 = 75.0;
/// The shortest request queue that is drawn. A shorter one would flicker with every request.
const QUEUE_LENGTH_MIN: usize = 2;
/// The distance between the dots that stand for queued requests.
const PILE_SPACING: f64 = 9.0;
const SHARD_PADDING: f64 = 5.0;

/// Draws each server, followed by its controls.
pub(super) fn draw(frame: &Frame<'_>, labels: &mut Labels) -> Vec<Element> {
    let Frame { view, layout, .. } = frame;
    let mut elements = Vec::new();
    let mut colored_dots = 0;
    for (&id, area) in view.servers.iter().zip(layout.areas_of(&view.servers)) {
        let server = ServerDrawing {
            view,
            id,
            area,
            contents: Contents::new(view, id),
        };
        let label = description::describe_server(view.player, id) + " Press Enter for its menu.";
        let node = server.styled(frame.node(id, area.middle(), label));

        if let Some(size) = layout.card {
            elements.push(node.children(server.card(size.of(view, id), labels)));
            elements.extend(server.power_button(labels));
            elements.extend(server.clock(labels));
        } else {
            let mut dot = circle(Class::Body, area.width() / 2.0).class(Class::Dot);
            if let Some(hue) = server.contents.hue_of_value() {
                dot = dot.class(Class::Solid).hue(hue);
                colored_dots += 1;
            }
            elements.push(node.child(hit_circle(area.width())).child(dot));
        }
    }

    if colored_dots > 0 && layout.shard_rows.is_empty() {
        let count = Token::muted(format!("{colored_dots} of {} have it", view.servers.len()));
        labels.add(&count, layout.whole.at(point(0.8, -1.0)), Reach::Far);
    }
    elements
}

/// Draws a box around each shard's row. Its title goes on the top edge, where there is room.
pub(super) fn draw_shards(frame: &Frame<'_>, labels: &mut Labels) -> Vec<Element> {
    let newest_view = frame.view.player.sim().newest_view();
    let mut elements = Vec::new();
    for servers in &frame.layout.shard_rows {
        let Some(name) = frame.view.config.home_shard(servers[0]) else {
            continue;
        };
        let is_spare = newest_view.is_some_and(|view| view.shard(&name).is_none());
        let area = Area::enclosing(&Area::corners_of(&frame.layout.areas_of(servers))).shrunk(-SHARD_PADDING);

        let title = Token::muted(format!("Shard {name}"));
        labels.add(&title, point(area.left + 18.0, area.top - 6.0), Reach::Exact);
        elements.push(rect(Class::Shard, area, CORNER_RADIUS + SHARD_PADDING).class_if(is_spare, Class::Spare));
    }
    elements
}

struct ServerDrawing<'a> {
    view: &'a ClusterView<'a>,
    id: NodeId,
    area: Area,
    contents: Contents<'a>,
}

impl ServerDrawing<'_> {
    fn status(&self) -> Option<&StatusSnapshot> {
        self.contents.status.as_ref()
    }

    /// Whether the server has a crown. A lone server has no followers, so it gets none.
    fn leads(&self) -> bool {
        self.status().is_some_and(|status| status.leads) && self.view.config.group_size() > 1
    }

    fn styled(&self, node: Element) -> Element {
        let world = self.view.world;
        node.class(Class::Server)
            .class(if world.is_up(self.id) { Class::Up } else { Class::Down })
            .class_if(world.is_paused(self.id), Class::Paused)
            .class_if(self.leads(), Class::Leads)
            .class_if(self.status().is_some_and(|status| !status.is_member()), Class::Outside)
            .hue(
                self.status()
                    .and_then(|status| status.term)
                    .map_or(MUTED_HUE, hue_of_term),
            )
    }

    /// Draws the card around the origin.
    fn card(&self, size: CardSize, labels: &mut Labels) -> Vec<Element> {
        let body = Area::around(Point::ORIGIN, self.area.width(), self.area.height());
        let mut elements = vec![rect(Class::Body, body, CORNER_RADIUS)];
        elements.extend(self.queue(body));
        elements.extend(self.timer(body));
        elements.push(text(size.middle_of_row(0), size.font_size, self.view.name(self.id)).class(Class::Name));
        elements.extend(self.contents.card(size).draw());

        if self.leads() {
            let top = point(0.0, -1.0);
            labels.reserve(Area::around(self.area.at(top), CROWN_SIZE, CROWN_SIZE));
            elements.push(
                group(Class::Crown, body.at(top))
                    .key("crown")
                    .child(path(Class::Body, CROWN_PATH)),
            );
        }
        elements
    }

    /// Draws a dot for each queued request. The dots fill the card from the bottom, until it is full.
    fn queue(&self, body: Area) -> Option<Element> {
        let queued = queue_length(self.view.world, self.id);
        if queued < QUEUE_LENGTH_MIN {
            return None;
        }
        let columns = floor_to_usize(body.width() / PILE_SPACING) - 1;
        let rows = floor_to_usize(body.height() / PILE_SPACING) - 1;
        let mut dots = String::new();
        for index in 0..queued.min(rows * columns) {
            let x = (index % columns) as f64 - (columns - 1) as f64 / 2.0;
            let y = (index / columns + 1) as f64;
            dots += &path_dot(point(x * PILE_SPACING, body.bottom - y * PILE_SPACING));
        }
        Some(path(Class::Queued, &dots).hue(QUEUE_HUE))
    }

    /// Draws a bar for the time that is left until the server suspects its leader, if that timer is running.
    fn timer(&self, body: Area) -> Option<Element> {
        let (name, longest) = self.status()?.timer?;
        let (_, due) = self
            .view
            .world
            .timers(self.id)
            .into_iter()
            .find(|(timer, _)| timer.name() == name)?;
        let left = due.since(self.view.player.now()).as_us() as f64 / longest.as_us().max(1) as f64;

        let from = point(body.left + CORNER_RADIUS, body.bottom);
        let to = from.towards(point(body.right - CORNER_RADIUS, body.bottom), left.min(1.0));
        Some(line(Class::Timer, Segment { from, to }))
    }

    fn power_button(&self, labels: &mut Labels) -> Option<Element> {
        if self.area.width() < POWER_CARD_WIDTH_MIN || self.view.options.is_locked {
            return None;
        }
        let at = point(self.area.right - 1.0, self.area.top + 1.0);
        labels.reserve(Area::around(at, 2.0 * POWER_RADIUS, 2.0 * POWER_RADIUS));

        let is_up = self.view.world.is_up(self.id);
        let name = self.view.name(self.id);
        let handle = group(Class::Handle, at)
            .class(Class::Power)
            .class_if(!is_up, Class::Wrong)
            .key(format!("power {name}"))
            .with("data-power", self.id.0.to_string())
            .child(hit_circle(POWER_HIT_RADIUS))
            .child(circle(Class::Body, POWER_RADIUS))
            .child(path(Class::Sign, POWER_PATH));
        let verb = if is_up { "Crash" } else { "Restart" };
        Some(button(handle, TabStop::No, format!("{verb} {name}")))
    }

    /// Draws the clock if it is wrong, or if the options ask for all clocks.
    fn clock(&self, labels: &mut Labels) -> Option<Element> {
        let offset_us = self.view.world.clock_offset_us(self.id);
        if offset_us == 0 && !self.view.options.shows_clocks {
            return None;
        }
        let clock = Clock::on(self.area);
        labels.reserve(clock.area());

        let name = self.view.name(self.id);
        let handle = clock
            .draw(offset_us)
            .key(format!("clock {name}"))
            .with("data-clock", self.id.0.to_string());
        Some(button(
            handle,
            TabStop::Yes,
            format!("Set the clock of {name} back by half a second"),
        ))
    }
}
