//! Draws the part that a replica has in a rumor: a ring hasn't heard it, a disc with rays spreads it, and a plain disc
//! has stopped. A card has words beside this sign, and dots have a legend.

use std::f64::consts::TAU;

use crate::colors::{Hue, MUTED_HUE};
use crate::geometry::{Area, Point, point};
use crate::markup::{Element, element};
use crate::stage::rumor::{Rumor, RumorState};
use crate::stage::shapes::{Anchor, Phrase, circle, group, path, polyline};
use crate::stage::style::{Class, Styled};
use crate::stage::view::ClusterView;

/// The room for a sign beside a text, and the radius of its disc, in ems.
pub(super) const SIGN_EMS: f64 = 1.55;
const DISC_EMS: f64 = 0.3;

const RAY_COUNT: u32 = 8;
// The measures of a ray, as multiples of the disc's radius.
const RAY_START: f64 = 1.4;
const RAY_END: f64 = 1.85;
const RAY_WIDTH: f64 = 0.26;

const LEGEND_FONT_SIZE: f64 = 13.0;
/// The room for each entry of the legend, in ems. It is fixed, so that the entries stay in place while counts change.
const LEGEND_ENTRY_EMS: f64 = 10.4;

/// Returns the ways to say a state on a card, from the most detailed to the shortest.
pub(super) fn wordings(state: RumorState) -> Vec<String> {
    let wordings: &[&str] = match state {
        RumorState::Unheard => &["hasn't heard the rumor", "hasn't heard"],
        RumorState::Spreading => &["spreads the rumor", "spreads it"],
        // Beside a server's name, "stopped" alone would read like a crash.
        RumorState::Stopped => &["stopped spreading"],
    };
    wordings.iter().copied().map(String::from).collect()
}

/// Returns the color of the client whose write the rumor is about.
pub(super) fn hue(view: &ClusterView<'_>, rumor: &Rumor) -> Hue {
    let value = rumor.write.value.as_ref();
    value.map_or(MUTED_HUE, |value| view.hue_of_value(&rumor.write.key, value))
}

/// Draws the sign of a state for a text of this size.
pub(super) fn sign(state: RumorState, hue: Hue, at: Point, font_size: f64) -> Element {
    let radius = DISC_EMS * font_size;
    let is_unheard = state == RumorState::Unheard;
    group(Class::Rumor, at)
        .hue(if is_unheard { MUTED_HUE } else { hue })
        .child(circle(Class::Disc, radius).class_if(is_unheard, Class::Hollow))
        .children((state == RumorState::Spreading).then(|| rays(radius)))
}

/// Draws rays around a disc at the origin.
pub(super) fn rays(radius: f64) -> Element {
    let ray = |index: u32| {
        let edge = Point::at_angle(TAU * f64::from(index) / f64::from(RAY_COUNT)) * radius;
        polyline(&[edge * RAY_START, edge * RAY_END])
    };
    let rays: String = (0..RAY_COUNT).map(ray).collect();
    path(Class::Rays, &rays).at("stroke-width", RAY_WIDTH * radius)
}

/// Draws the three signs in a row, each with the number of replicas in its state.
pub(super) fn legend(view: &ClusterView<'_>, rumor: &Rumor, row: Area) -> Element {
    let entries = [
        (RumorState::Unheard, "hasn't heard", "haven't heard"),
        (RumorState::Spreading, "spreads it", "spread it"),
        (RumorState::Stopped, "has stopped", "have stopped"),
    ];
    let entry_width = (LEGEND_ENTRY_EMS * LEGEND_FONT_SIZE).min(row.width() / entries.len() as f64);
    let size = entry_width / LEGEND_ENTRY_EMS;

    let mut legend = element("g").class(Class::Legend);
    let mut at = point(
        row.middle().x - entry_width * entries.len() as f64 / 2.0,
        row.middle().y,
    );
    for (state, singular, plural) in entries {
        let count = rumor.count(state);
        let verb = if count == 1 { singular } else { plural };
        let words = Phrase::new().strong(&count.to_string()).muted(&format!(" {verb}"));
        legend = legend
            .child(sign(
                state,
                hue(view, rumor),
                at + point(SIGN_EMS * size / 2.0, 0.0),
                size,
            ))
            .child(words.draw(at + point(SIGN_EMS * size, 0.0), size, Anchor::Start));
        at.x += entry_width;
    }
    legend
}
