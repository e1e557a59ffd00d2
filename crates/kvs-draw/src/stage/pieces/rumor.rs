//! Draws the sign for the part that a replica has in a rumor.

use crate::colors::{Hue, MUTED_HUE};
use crate::geometry::Point;
use crate::markup::Element;
use crate::stage::dots::rays;
use crate::stage::rumor::RumorState;
use crate::stage::shapes::{circle, group};
use crate::stage::style::{Class, Styled};

/// The room for a sign beside a text, and the radius of its disc, in ems.
pub(super) const SIGN_EMS: f64 = 1.55;
const DISC_EMS: f64 = 0.3;

/// Draws the sign of a state for a text of this size.
pub(super) fn sign(state: RumorState, hue: Hue, at: Point, font_size: f64) -> Element {
    let radius = DISC_EMS * font_size;
    let is_unheard = state == RumorState::Unheard;
    group(Class::Rumor, at)
        .hue(if is_unheard { MUTED_HUE } else { hue })
        .child(circle(Class::Disc, radius).class_if(is_unheard, Class::Hollow))
        .children((state == RumorState::Spreading).then(|| rays(radius)))
}
