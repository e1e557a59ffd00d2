//! Draws the servers.
//!
//! A server is a [`card`] with its name, its term, its [`log`], its [`values`] and its [`tally`]. On the card's border
//! are the power button, a timer and a [`clock`]. In a crowded cluster, a server is only a dot. Both show its part in a
//! [`rumor`]. After a change of the shard map, a card shows which keys it gains or loses ([`moves`]).

mod card;
mod clock;
mod contents;
mod description;
mod log;
mod moves;
mod pen;
mod rumor;
mod standalone;
mod summary;
mod tally;
mod values;

use std::f64::consts::{FRAC_PI_2, TAU};

use kvs_player::{Followed, queue_length};
use kvs_process::process::{NodeId, Server};
use kvs_process::status::StatusSnapshot;

pub(super) use self::clock::Clock;
use self::contents::Contents;
use self::description::QUEUE_LENGTH_MIN;
use self::pen::Pen;
pub(crate) use self::standalone::ServerCard;
pub(super) use self::summary::{ServerSummary, summarize};
use super::frame::Frame;
use super::labels::{Labels, Reach};
use super::layout::CardShape;
use super::offers;
use super::rumor::RumorState;
use super::shapes::{TabStop, button, circle, group, hit_circle, line, path, path_dot, polyline, rect};
use super::style::{Class, Styled};
use super::token::Token;
use super::view::ClusterView;
use crate::colors::{MUTED_HUE, QUEUE_HUE};
use crate::floor_to_usize;
use crate::geometry::{Area, Point, Segment, point};
use crate::markup::{Element, element};

const CORNER_RADIUS: f64 = 9.0;
const POWER_PATH: &str = "M0-4.5v4M-2.7-2.7a3.9 3.9 0 1 0 5.4 0";
const POWER_RADIUS: f64 = 8.0;
const POWER_HIT_RADIUS: f64 = 13.0;
/// On a narrower card, a finger that aims at the data would hit the power button. The server's menu stands in for it.
const POWER_CARD_WIDTH_MIN: f64 = 75.0;
/// On a narrower card, a button with a word would cover the crown.
const LABELED_POWER_CARD_WIDTH_MIN: f64 = 100.0;
/// How much of such a button covers its card.
const POWER_OVERLAP: f64 = 8.0;
/// The distance between the dots that stand for queued requests.
const QUEUE_SPACING: f64 = 9.0;
const TIMER_RADIUS: f64 = 5.5;
const ALARM_RADIUS: f64 = 12.0;
/// The most dots that get their names because they take part in the current round.
const NAMED_DOTS_MAX: usize = 4;

/// Draws each server, followed by its controls.
pub(super) fn draw(frame: &Frame<'_>, labels: &mut Labels) -> Vec<Element> {
    let Frame { view, layout, .. } = frame;
    let mut elements = Vec::new();
    let mut has_dots = false;
    for (&id, area) in view.servers.iter().zip(layout.areas_of(&view.servers)) {
        let server = ServerDrawing {
            view,
            id,
            area,
            contents: Contents::new(view, id),
        };
        let label = description::describe_server(view, id) + " Press Enter for its menu.";
        let node = styled(frame.node(id, area.middle(), label), view, id, &server.contents);

        if let Some(shape) = layout.card(view.config.role(id)) {
            let has_heading = layout.headed_columns.iter().any(|column| column.contains(&id));
            elements.push(node.children(server.card(shape, has_heading)));
            elements.extend(server.power_button(labels));
            elements.extend(server.clock(labels));
        } else {
            has_dots = true;
            elements.push(node.child(hit_circle(area.width())).children(server.dot()));
            if view.active.contains(&id) && view.active.len() <= 2 * NAMED_DOTS_MAX {
                let above = area.at(point(0.0, -1.0)) - point(0.0, 10.0);
                labels.add(&Token::muted(view.name(id).into()), above, Reach::Exact);
            }
        }
    }

    if has_dots
        && view.config.shard_size().is_none_or(|size| size == 1)
        && let Some(count) = count_copies(view)
    {
        let below_legend = layout.legend.map_or(0.0, |row| row.bottom);
        let corner = layout.whole.at(point(0.8, -1.0)) + point(0.0, below_legend);
        labels.add(&Token::muted(count), corner, Reach::Far);
    }
    elements
}

/// Draws the legend of dots that spread a rumor. It can't be among the nodes, where the arrow keys would stop at it.
pub(super) fn draw_legend(frame: &Frame<'_>, labels: &mut Labels) -> Option<Element> {
    let row = frame.layout.legend?;
    labels.reserve(row);
    Some(rumor::legend(frame.view, frame.view.rumor()?, row))
}

/// Adds the classes that say what state a server is in.
fn styled(node: Element, view: &ClusterView<'_>, id: NodeId, contents: &Contents<'_>) -> Element {
    let is_outside = contents.status.as_ref().is_some_and(|status| !status.is_member());
    node.class(Class::Server)
        .class(if view.world.is_up(id) { Class::Up } else { Class::Down })
        .class_if(view.world.is_paused(id), Class::Paused)
        .class_if(contents.leads(), Class::Leads)
        .class_if(is_outside, Class::Outside)
}

/// Says how many running servers have the value that was last put under the latest key, if any has.
fn count_copies(view: &ClusterView<'_>) -> Option<String> {
    let key = view.latest_key?;
    let value = view.recent_writes.latest_to(key)?.value.as_ref()?;
    let running = view.servers.iter().filter(|id| view.world.is_up(**id));
    let servers = running.filter_map(|id| view.world.node(*id).as_server());
    let has_value = |server: &&Server| server.read(key).values().is_some_and(|values| values.contains(value));
    let copies = servers.filter(has_value).count();
    (copies > 0).then(|| format!("{copies} of {} have {}", view.servers.len(), value.gist(key)))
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

    /// Draws the card around the origin.
    fn card(&self, shape: CardShape, has_heading: bool) -> Vec<Element> {
        let body = Area::around(Point::ORIGIN, self.area.width(), self.area.height());
        let pen = Pen {
            view: self.view,
            server: self.id,
            shape,
        };
        let mut elements = vec![rect(Class::Body, body, CORNER_RADIUS)];
        elements.extend(self.queue(body));
        elements.extend(card::draw(pen, &self.contents, has_heading));
        elements.extend(self.timer(body));
        elements
    }

    /// Draws the server as a dot around the origin, in the color of its value.
    fn dot(&self) -> Vec<Element> {
        let radius = self.area.width() / 2.0;
        let dot = circle(Class::Body, radius).class(Class::Dot);
        let value_hue = self.contents.hue_of_value();
        let hue = value_hue.unwrap_or(MUTED_HUE);
        match self.contents.rumor_state() {
            Some(RumorState::Unheard) => vec![dot.class(Class::Hollow).hue(hue)],
            Some(RumorState::Spreading) => vec![dot.class(Class::Solid).hue(hue), rumor::rays(radius).hue(hue)],
            None if value_hue.is_none() => vec![dot],
            Some(RumorState::Stopped) | None => vec![dot.class(Class::Solid).hue(hue)],
        }
    }

    /// Draws a dot for each queued request on the card's bottom edge, as far as they fit there.
    fn queue(&self, body: Area) -> Option<Element> {
        let queued = queue_length(self.view.world, self.id);
        if queued < QUEUE_LENGTH_MIN {
            return None;
        }
        let seats = floor_to_usize(body.width() / QUEUE_SPACING) - 1;
        let dot = |seat: usize| path_dot(point(body.left + seat as f64 * QUEUE_SPACING, body.bottom));
        let dots: String = (1..=queued.min(seats)).map(dot).collect();
        Some(path(Class::Queued, &dots).hue(QUEUE_HUE))
    }

    /// Draws a stopwatch on the corner of the card. It is large while a timer runs out in the current round. Between
    /// rounds, it shows how near the server is to suspecting its leader.
    fn timer(&self, body: Area) -> Option<Element> {
        let timeout = self.view.player.retimed().and_then(Followed::timeout);
        let (radius, elapsed) = match timeout.filter(|(server, _)| *server == self.id) {
            Some((_, elapsed)) if elapsed < 1.0 => (ALARM_RADIUS, elapsed),
            _ if self.view.is_in_round() || self.view.player.sim().is_by_hand() => return None,
            _ => (TIMER_RADIUS, self.elapsed_share_of_timeout()?),
        };
        let hand = Segment {
            from: Point::ORIGIN,
            to: Point::at_angle(elapsed * TAU - FRAC_PI_2) * (0.7 * radius),
        };
        let knob = [point(-0.3, -1.35) * radius, point(0.3, -1.35) * radius];
        // The edge of the stage would cut off a large one.
        let inset = radius - TIMER_RADIUS + 1.0;
        let stopwatch = group(Class::Timer, point(body.right - inset, body.bottom - inset))
            .class_if(radius == ALARM_RADIUS, Class::Alarm)
            .key("timer")
            .child(circle(Class::Disc, radius))
            .child(path(Class::Sign, &polyline(&knob)))
            .child(line(Class::Sign, hand));
        Some(stopwatch)
    }

    fn elapsed_share_of_timeout(&self) -> Option<f64> {
        let (name, longest) = self.status()?.timer?;
        let timers = self.view.world.timers(self.id);
        let (_, due) = timers.into_iter().find(|(timer, _)| timer.name() == name)?;
        let left = due.since(self.view.player.now()).as_us() as f64 / longest.as_us().max(1) as f64;
        Some(1.0 - left.min(1.0))
    }

    fn power_button(&self, labels: &mut Labels) -> Option<Element> {
        if self.area.width() < POWER_CARD_WIDTH_MIN || self.view.options.is_locked {
            return None;
        }
        let is_up = self.view.world.is_up(self.id);
        let verb = if is_up { "Crash" } else { "Restart" };
        let handle = if self.view.offers_crashes() && self.area.width() >= LABELED_POWER_CARD_WIDTH_MIN {
            self.labeled_power_handle(verb, labels)
        } else {
            self.small_power_handle(labels).class_if(!is_up, Class::Wrong)
        };

        let name = self.view.name(self.id);
        let handle = handle
            .class_if(self.view.marks_power(self.id), Class::Marked)
            .key(format!("power {name}"))
            .with("data-power", self.id.0.to_string());
        Some(button(handle, TabStop::No, format!("{verb} {name}")))
    }

    fn small_power_handle(&self, labels: &mut Labels) -> Element {
        let at = point(self.area.right - 1.0, self.area.top + 1.0);
        labels.reserve(Area::around(at, 2.0 * POWER_RADIUS, 2.0 * POWER_RADIUS));
        group(Class::Handle, at)
            .class(Class::Power)
            .child(hit_circle(POWER_HIT_RADIUS))
            .child(circle(Class::Body, POWER_RADIUS))
            .child(path(Class::Sign, POWER_PATH))
    }

    /// Draws a button that stands on the top border of the card.
    fn labeled_power_handle(&self, verb: &str, labels: &mut Labels) -> Element {
        let size = offers::button_area(verb, Point::ORIGIN);
        let corner = point(self.area.right, self.area.top);
        let middle = corner + point(-size.width() / 2.0, POWER_OVERLAP - offers::BUTTON_HEIGHT / 2.0);
        let area = offers::button_area(verb, middle);
        labels.reserve(area);
        offers::draw_button(element("g"), verb, area)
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
