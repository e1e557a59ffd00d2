//! The methods of [`Stage`] that draw the messages that [`flights`](super::flights) has placed. All lengths are in
//! pixels.
//!
//! A message is normally a token: a rounded label that says what it is. If the token would cover another text, it steps
//! aside, then tries a shorter wording, and finally shrinks to a dot. Routine messages, such as heartbeats, are always
//! dots, and a lost message ends in a burst.

use kvs_process::data::SortedMap;
use kvs_sim::world::MessageStatus;

use super::flights::{DETAILED_MAX, FlightState, MessageEmphasis, MessageFlight};
use super::shapes::{button, circle, group, hit_circle, hit_rect, line, path, path_dot};
use super::tokens::StageToken;
use super::{Interaction, Stage};
use crate::Selection;
use crate::colors::MUTED_HUE;
use crate::geometry::{Area, Point, Segment};
use crate::markup::{Element, number};
use crate::player::statements::Highlight;

/// On a stage that is narrower than this, a message that replicates a write shows only the written value.
const PHONE_WIDTH_MAX: f64 = 440.0;
const TRAIL_LENGTH: f64 = 70.0;
/// The color of a message that carries no recent write, when there are so many messages that each is only a tiny dot.
const PLAIN_SPECK_HUE: &str = "rule";

const DOT_RADIUS: f64 = 5.0;
const ROUTINE_RADIUS: f64 = 3.0;
const CURRENT_STEP_RADIUS: f64 = 8.0;
const HIT_RADIUS: f64 = 16.0;
/// How far the clickable area extends beyond a message's label.
const TOKEN_HIT_MARGIN: f64 = 8.0;
/// The largest fraction of its route that a message's label skips at each end, to avoid covering the sender and the
/// receiver. It must be below one half, or a long label wouldn't move at all.
const TOKEN_INSET_MAX: f64 = 0.42;
/// The sideways offsets to try when a message's label would cover another text, in order of preference. Positive is to
/// the right of its direction of travel.
const SIDESTEPS: [f64; 5] = [0.0, 8.0, 16.0, 26.0, -22.0];

/// The symbol for a lost message: eight rays around the origin.
const BURST_PATH: &str =
    "M6 0h7M-6 0h-7M0 6v7M0-6v-7M4.5 4.5l4.5 4.5M-4.5-4.5l-4.5-4.5M4.5-4.5l4.5-4.5M-4.5 4.5l-4.5 4.5";
const SMALL_BURST_SCALE: f64 = 0.55;

impl Stage<'_> {
    /// Draws a short line behind each message, which shows its direction even in a still picture.
    pub(super) fn draw_trails(&self, flights: &[MessageFlight<'_>]) -> Vec<Element> {
        if flights.len() > DETAILED_MAX {
            return Vec::new();
        }
        flights
            .iter()
            .filter(|flight| flight.emphasis == MessageEmphasis::Normal)
            .map(|flight| self.draw_trail(flight))
            .collect()
    }

    fn draw_trail(&self, flight: &MessageFlight<'_>) -> Element {
        let trail_fraction = TRAIL_LENGTH / flight.curve.chord().length().max(1.0);
        let trail = Segment {
            from: flight.curve.at((flight.progress - trail_fraction).max(0.0)),
            to: flight.position(),
        };
        let class = format!("trail f-{}", self.hue_of_message(flight.message, flight.to));
        line(&class, trail).key(flight.id.0.to_string())
    }

    /// Draws the messages. Each message's label avoids the areas in `taken`, and its own area is added to that list.
    pub(super) fn draw_messages(
        &self,
        flights: &[MessageFlight<'_>],
        interaction: &Interaction,
        taken: &mut Vec<Area>,
    ) -> Vec<Element> {
        if flights.len() <= DETAILED_MAX {
            return flights
                .iter()
                .map(|flight| self.draw_message(flight, interaction, taken))
                .collect();
        }

        // Merge all messages of one color into one path. Browsers update a few large shapes much faster than many
        // small ones.
        let mut specks_by_hue: SortedMap<&str, String> = SortedMap::new();
        let mut selected = Vec::new();
        for flight in flights {
            if interaction.selection == Selection::Message(flight.id) {
                selected.push(self.draw_message(flight, interaction, taken));
                continue;
            }
            let write = self.recent_writes.write_in(flight.message, flight.to);
            let hue = write.map_or(PLAIN_SPECK_HUE, |write| self.hue_of(write.client));
            *specks_by_hue.entry(hue).or_default() += &path_dot(flight.position());
        }
        specks_by_hue
            .into_iter()
            .map(|(hue, dots)| path(&format!("specks f-{hue}"), dots).key(hue))
            .chain(selected)
            .collect()
    }

    fn draw_message(&self, flight: &MessageFlight<'_>, interaction: &Interaction, taken: &mut Vec<Area>) -> Element {
        if flight.state == FlightState::Burst {
            return self.draw_burst(flight);
        }

        let class = self.message_class(flight, interaction);
        let element = match self.choose_token(flight, taken) {
            Some((token, at)) => {
                taken.push(token.area_at(at));
                group(class, at)
                    .child(hit_rect(token.area_at(Point::ORIGIN), TOKEN_HIT_MARGIN, HIT_RADIUS))
                    .child(token.draw(Point::ORIGIN))
            }
            None => group(class, flight.position()).children(draw_dot(flight, taken)),
        };
        let element = element.key(flight.id.0.to_string());

        // A lost message can't be selected.
        let FlightState::InTransit(status) = flight.state else {
            return element;
        };
        let label = self.describe_message(flight, status);
        let is_tab_stop = status == MessageStatus::Held;
        button(
            element.with("data-message", flight.id.0.to_string()),
            is_tab_stop.into(),
            label,
        )
    }

    /// Describes a message for screen readers.
    fn describe_message(&self, flight: &MessageFlight<'_>, status: MessageStatus) -> String {
        let state = match status {
            MessageStatus::Traveling(_) => "on its way",
            MessageStatus::Held => "held",
            MessageStatus::Parked => "waiting for the sender's disk",
        };
        let route = format!(
            "{} from {} to {}",
            flight.message.kind(),
            self.name(flight.from),
            self.name(flight.to)
        );
        format!("{}; {state}.", flight.message.label().after(&route))
    }

    fn draw_burst(&self, flight: &MessageFlight<'_>) -> Element {
        let is_routine = flight.emphasis == MessageEmphasis::Routine;
        let class = if is_routine { "lost routine" } else { "lost" };
        let scale = if self.layout.servers_are_dots() || is_routine {
            SMALL_BURST_SCALE
        } else {
            1.0
        };
        let burst = path("", BURST_PATH).with("transform", format!("scale({})", number(scale)));
        group(class, flight.position())
            .key(format!("lost{}", flight.id.0))
            .child(burst)
    }

    fn message_class(&self, flight: &MessageFlight<'_>, interaction: &Interaction) -> String {
        let MessageFlight {
            id, from, to, message, ..
        } = *flight;
        let state = match flight.state {
            FlightState::InTransit(MessageStatus::Traveling(_)) | FlightState::BeforeBurst | FlightState::Burst => {
                "flying"
            }
            FlightState::InTransit(MessageStatus::Held) => "held",
            FlightState::InTransit(MessageStatus::Parked) => "parked",
        };
        let emphasis = match flight.emphasis {
            MessageEmphasis::Routine => " routine",
            MessageEmphasis::Related => " beside",
            MessageEmphasis::Normal if self.shows_step() => " beside",
            MessageEmphasis::Normal | MessageEmphasis::CurrentStep => "",
        };
        let hue = match (flight.emphasis, self.followed) {
            (MessageEmphasis::Routine, _) => MUTED_HUE,
            (MessageEmphasis::CurrentStep | MessageEmphasis::Related, Some(followed)) => {
                self.hue_of(followed.path.client)
            }
            _ => self.hue_of_message(message, to),
        };
        let picked = if interaction.selection == Selection::Message(id) {
            " picked"
        } else {
            ""
        };
        let lit = match &interaction.highlight {
            Highlight::Messages(pattern) if pattern.matches(from, to, message) => " lit",
            _ => "",
        };
        format!("message {state}{emphasis}{picked}{lit} f-{hue}")
    }

    /// Returns the most detailed label for a message that there is room for, and its position. Returns `None` if the
    /// message should be drawn as a dot instead.
    fn choose_token(&self, flight: &MessageFlight<'_>, taken: &[Area]) -> Option<(StageToken, Point)> {
        let stands_out = flight.emphasis == MessageEmphasis::Normal && !self.shows_step();
        if !stands_out
            || self.layout.servers_are_dots()
            || flight.state == FlightState::InTransit(MessageStatus::Parked)
        {
            return None;
        }

        let MessageFlight { message, to, .. } = *flight;
        let mut tokens = self.tokens_of_message(message, to);
        let replicates_write = message.as_request().is_none() && self.recent_writes.write_in(message, to).is_some();
        if replicates_write && self.layout.whole.width() < PHONE_WIDTH_MAX {
            // Use the shortest label on a phone. A longer one would cover most of the link, and make the link hard to
            // tap.
            let shortest = tokens.pop()?;
            tokens = vec![shortest];
        }
        tokens
            .into_iter()
            .find_map(|token| self.free_position(&token, flight, taken).map(|at| (token, at)))
    }

    /// Looks for a position near a message at which its label, `token`, overlaps none of the areas in `taken`.
    fn free_position(&self, token: &StageToken, flight: &MessageFlight<'_>, taken: &[Area]) -> Option<Point> {
        let size = token.area_at(Point::ORIGIN);
        let keep_on_stage = |at: Point| self.layout.whole.keep_inside(at, size.width(), size.height());
        let chord = flight.curve.chord();
        let direction = chord.direction();

        // Skip half of the label's length at each end of the curve, so that the label doesn't cover the sender or
        // receiver.
        let half_length = (size.width() * direction.x.abs() + size.height() * direction.y.abs()) / 2.0;
        let inset = (half_length / chord.length().max(1.0)).min(TOKEN_INSET_MAX);
        let ideal = keep_on_stage(flight.curve.at(inset + flight.progress * (1.0 - 2.0 * inset)));

        SIDESTEPS
            .into_iter()
            .map(|sidestep| ideal + direction.perpendicular() * sidestep)
            .filter(|at| keep_on_stage(*at) == *at)
            .find(|at| !taken.iter().any(|area| area.overlaps(token.area_at(*at))))
    }
}

/// Draws a message as a dot at the origin. A routine message disappears while it passes over a text.
fn draw_dot(flight: &MessageFlight<'_>, taken: &[Area]) -> Vec<Element> {
    match flight.emphasis {
        MessageEmphasis::Routine => {
            let dot = Area::around(flight.position(), 2.0 * ROUTINE_RADIUS, 2.0 * ROUTINE_RADIUS);
            let covers_text = taken.iter().any(|area| area.overlaps(dot));
            if covers_text {
                Vec::new()
            } else {
                vec![circle("body", ROUTINE_RADIUS)]
            }
        }
        MessageEmphasis::Related | MessageEmphasis::Normal => vec![hit_circle(HIT_RADIUS), circle("body", DOT_RADIUS)],
        MessageEmphasis::CurrentStep => vec![hit_circle(HIT_RADIUS), circle("body", CURRENT_STEP_RADIUS)],
    }
}
