//! Paints the cards of a sheet, and makes them and their buttons clickable.

use std::f64::consts::{FRAC_PI_2, TAU};

use kvs_layout::cluster::corner_of;
use kvs_layout::{Hue, Icon, Item, Panel, PanelKind, Rect, Sign};
use kvs_player::statements::Highlight;
use kvs_player::{Followed, queue_length};
use kvs_process::process::NodeId;

use super::clock::Clock;
use super::frame::Frame;
use super::labels::Labels;
use super::servers::description::QUEUE_LENGTH_MIN;
use super::shapes::{HANDLE_HIT_MARGIN, TabStop, button, circle, group, hit_rect, line, path, path_dot, polyline};
use super::style::{Class, Styled};
use crate::colors::QUEUE_HUE;
use crate::floor_to_usize;
use crate::geometry::{Area, Point, Segment, point};
use crate::markup::{Element, element};
use crate::sheet::fill_panel;

/// How far the clickable area of a request's button reaches beyond it.
const BUTTON_HIT_MARGIN: f64 = 2.0;
/// The distance between the dots that stand for queued requests.
const QUEUE_SPACING: f64 = 9.0;
/// The room around the icon of a power button on the corner of a card.
const POWER_PADDING: f64 = 2.5;
/// On a narrower card, a finger that aims at the data would hit that button. The server's menu stands in for it.
const POWER_CARD_WIDTH_MIN: f64 = 75.0;
const TIMER_RADIUS: f64 = 5.5;
const ALARM_RADIUS: f64 = 9.0;

/// The painted cards.
#[derive(Default)]
pub(super) struct CardLayers {
    /// Each server followed by its controls, and then the people.
    pub(super) nodes: Vec<Element>,
    /// The buttons that send requests.
    pub(super) requests: Vec<Element>,
}

pub(super) fn draw(frame: &Frame<'_>, mut cards: Vec<Panel>, labels: &mut Labels<'_>) -> CardLayers {
    let node_of = |card: &Panel| frame.layout.roster.nodes()[card.nodes[0]];
    cards.sort_by_key(node_of);
    let mut layers = CardLayers::default();
    for mut card in cards {
        let drawing = CardDrawing {
            frame,
            id: node_of(&card),
        };
        // A button mustn't be inside another one.
        let controls = take_controls(&mut card);
        let has_handle = controls.iter().any(|control| control.kind == PanelKind::Handle);
        let body = card.area;
        layers.nodes.push(drawing.card(card));
        if !has_handle {
            layers.nodes.extend(drawing.corner_power_button(body, labels));
        }
        let mut requests = frame.view.options.buttons_of(drawing.id).map(|(index, _)| index);
        for control in controls {
            match control.kind {
                PanelKind::Handle => layers.nodes.push(drawing.power_button(&control)),
                PanelKind::Dial => layers.nodes.push(drawing.clock(&control)),
                _ => layers
                    .requests
                    .extend(requests.next().map(|index| drawing.request_button(index, &control))),
            }
        }
    }
    layers
}

fn take_controls(card: &mut Panel) -> Vec<Panel> {
    const KINDS: [PanelKind; 3] = [PanelKind::Handle, PanelKind::Dial, PanelKind::Button];
    let mut controls = Vec::new();
    for child in std::mem::take(&mut card.children) {
        match child {
            Item::Panel(panel) if KINDS.contains(&panel.kind) => controls.push(panel),
            other => card.children.push(other),
        }
    }
    controls
}

struct CardDrawing<'a> {
    frame: &'a Frame<'a>,
    id: NodeId,
}

impl CardDrawing<'_> {
    fn card(&self, mut card: Panel) -> Element {
        let middle = card.area.center();
        card.area = card.area - middle.to_vec2();
        card.children
            .iter_mut()
            .for_each(|child| child.shift(-middle.to_vec2()));
        let mut node = fill_panel(self.frame.node(self.id, middle.into()), &card);
        if let Some(index) = node.children.iter().position(|child| child.tag == "text") {
            let name = node.children.remove(index);
            node.children.insert(index, name.class(Class::Name));
        }
        if !self.frame.view.config.is_server(self.id) {
            return node;
        }
        node.children(self.queue(card.area.into()))
            .children(self.timer(card.area.into()))
    }

    /// Draws a dot for each queued request on the card's edge, as far as they fit there.
    fn queue(&self, body: Area) -> Option<Element> {
        let queued = queue_length(self.frame.view.world, self.id);
        if queued < QUEUE_LENGTH_MIN {
            return None;
        }
        let seats = floor_to_usize(body.width() / QUEUE_SPACING).saturating_sub(1);
        // A note hangs over the bottom edge.
        let has_note = self.frame.view.options.notes.iter().any(|(node, _)| *node == self.id);
        let edge = if has_note { body.top } else { body.bottom };
        let dot = |seat: usize| path_dot(point(body.left + seat as f64 * QUEUE_SPACING, edge));
        let dots: String = (1..=queued.min(seats)).map(dot).collect();
        Some(path(Class::Queued, &dots).hue(QUEUE_HUE))
    }

    /// Draws a stopwatch on the corner of the card. It is large while a timer runs out in the current round. Between
    /// rounds, it shows how near the server is to suspecting its leader.
    fn timer(&self, body: Area) -> Option<Element> {
        let view = self.frame.view;
        let timeout = view.player.retimed().and_then(Followed::timeout);
        let (radius, elapsed) = match timeout.filter(|(server, _)| *server == self.id) {
            Some((_, elapsed)) if elapsed < 1.0 => (ALARM_RADIUS, elapsed),
            _ if view.is_in_round() || view.player.sim().is_by_hand() || view.is_at_stop() => return None,
            _ => (TIMER_RADIUS, self.elapsed_share_of_timeout()?),
        };
        let hand = Segment {
            from: Point::ORIGIN,
            to: Point::at_angle(elapsed * TAU - FRAC_PI_2) * (0.7 * radius),
        };
        let knob = [point(-0.3, -1.35) * radius, point(0.3, -1.35) * radius];
        let stopwatch = group(Class::Timer, point(body.right - 2.0, body.bottom - 2.0))
            .class_if(radius == ALARM_RADIUS, Class::Alarm)
            .key("timer")
            .child(circle(Class::Disc, radius))
            .child(path(Class::Sign, &polyline(&knob)))
            .child(line(Class::Sign, hand));
        Some(stopwatch)
    }

    fn elapsed_share_of_timeout(&self) -> Option<f64> {
        let view = self.frame.view;
        let (name, longest) = view.world.node(self.id).status().timer?;
        let timers = view.world.timers(self.id);
        let (_, due) = timers.into_iter().find(|(timer, _)| timer.name() == name)?;
        let left = due.since(view.player.now()).as_us() as f64 / longest.as_us().max(1) as f64;
        Some(1.0 - left.min(1.0))
    }

    /// Draws the power button of a server whose title has no room for one.
    fn corner_power_button(&self, body: Rect, labels: &mut Labels<'_>) -> Option<Element> {
        let view = self.frame.view;
        if view.options.is_locked || !view.config.is_server(self.id) || body.width() < POWER_CARD_WIDTH_MIN {
            return None;
        }
        let area = corner_of(body);
        labels.reserve(area.into());
        let sign = Sign {
            icon: Icon::Power,
            area: area.inset(-POWER_PADDING),
            hue: Hue::None,
        };
        let panel = Panel {
            kind: PanelKind::Handle,
            area,
            hue: Hue::None,
            nodes: Vec::new(),
            children: vec![Item::Sign(sign)],
        };
        Some(self.power_button(&panel).class(Class::Corner))
    }

    fn power_button(&self, panel: &Panel) -> Element {
        let view = self.frame.view;
        let name = view.name(self.id);
        let is_up = view.world.is_up(self.id);
        let handle = element("g")
            .key(format!("power {name}"))
            .class(if view.offers_crashes() {
                Class::Offer
            } else {
                Class::Power
            })
            .class_if(!is_up, Class::Wrong)
            .class_if(view.marks_power(self.id), Class::Marked)
            .with("data-power", self.id.0.to_string())
            .child(hit_rect(panel.area.into(), HANDLE_HIT_MARGIN));
        let verb = if is_up { "Crash" } else { "Restart" };
        button(fill_panel(handle, panel), TabStop::No, format!("{verb} {name}"))
    }

    fn clock(&self, dial: &Panel) -> Element {
        let view = self.frame.view;
        let name = view.name(self.id);
        let handle = Clock::at(dial.area.center().into())
            .draw(view.world.clock_offset_us(self.id))
            .key(format!("clock {name}"))
            .with("data-clock", self.id.0.to_string());
        button(
            handle,
            TabStop::Yes,
            format!("Set the clock of {name} back by half a second"),
        )
    }

    fn request_button(&self, index: usize, panel: &Panel) -> Element {
        let Frame { view, highlight, .. } = self.frame;
        // If the page points at a link, that is the one marked move.
        let is_marked = view.options.marked_button == Some(index) && !matches!(highlight, Highlight::Link(..));
        let action = element("g")
            .key(index.to_string())
            .class(Class::Action)
            .class_if(is_marked, Class::Marked)
            .with("data-button", index.to_string())
            .with("aria-disabled", view.options.is_locked.to_string())
            .child(hit_rect(panel.area.into(), BUTTON_HIT_MARGIN));
        let label = view.options.buttons[index].text(view.player, view.options);
        button(
            fill_panel(action, panel),
            TabStop::Yes,
            format!("{}: {label}", view.name(self.id)),
        )
    }
}
