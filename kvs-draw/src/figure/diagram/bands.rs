//! Extends [`Diagram`] with *status bands*: the colored bands on a server's line that show its terms.
//!
//! A band covers a period in which the server stays in one term, and it is solid while the server leads. If the
//! protocol has no terms, the bands show the first of the [fields](super::fields) that the server reports, such as the
//! ballot that it has promised. Drawing and labeling are separate steps, so that more important labels can be placed
//! in between.

use kvs_player::RecordedState;
use kvs_process::process::NodeId;
use kvs_process::status::FieldValue;
use kvs_sim::words::field_words;

use super::{Diagram, LABEL_OFFSET};
use crate::colors::{Hue, MUTED_HUE, hue_of_term};
use crate::figure::RunView;
use crate::figure::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, text_width};
use crate::figure::labels::{Spot, spot};
use crate::figure::look::{BAND, BOLD, INVERSE, Look, PAPER, SOLID};
use crate::geometry::Extent;

/// The gap after each band, in pixels, which keeps two bands of the same color apart.
const BAND_GAP: f64 = 1.5;
/// How many spots along a band are tried for its label.
const LABEL_SPOTS: u32 = 23;
/// The widest label that fits into a vertical band, in pixels.
const VERTICAL_LABEL_WIDTH_MAX: f64 = 20.0;
/// The color of a band that shows something other than a term or a ballot.
const NEUTRAL_HUE: Hue = MUTED_HUE;

/// Whether `node` gets status bands on its line. It does if any of its recorded states has a term or a status field.
pub(super) fn has_status_bands(states: &[RecordedState], node: NodeId) -> bool {
    states
        .iter()
        .any(|state| state.node == node && has_term_or_field(state))
}

pub(super) fn has_term_or_field(state: &RecordedState) -> bool {
    state.term().is_some() || !state.fields.is_empty()
}

/// The label and color of a band on a server's line. A new band begins whenever they change.
#[derive(PartialEq)]
pub(super) struct StatusBand {
    /// A label such as `term 2`.
    long_label: String,
    /// A label such as `2`, for when there is less room.
    short_label: String,
    pub(super) hue: Hue,
    pub(super) is_leader: bool,
}

impl StatusBand {
    /// Returns the band for a server's state. It shows the server's term or, if the server has no term, one of its
    /// status fields.
    ///
    /// Returns `None` in term 0, or if that status field is unset or holds a log entry.
    pub(super) fn from_state(run: RunView<'_>, state: &RecordedState) -> Option<Self> {
        let is_leader = state.is_leader();
        if let Some(term) = state.term() {
            let short_label = term.number();
            if short_label == "0" {
                return None;
            }
            let long_label = if is_leader {
                format!("leader, {term}")
            } else {
                term.to_string()
            };
            return Some(Self {
                long_label,
                short_label,
                hue: hue_of_term(term),
                is_leader,
            });
        }

        let field = if run.options.card_fields.is_empty() {
            state.fields.first()?
        } else {
            run.options
                .card_fields
                .iter()
                .find_map(|name| state.fields.iter().find(|field| field.is_named(name)))?
        };
        let value = field.value.as_ref()?;
        let hue = match value {
            FieldValue::Entry(_) => return None,
            FieldValue::Term(term) => hue_of_term(*term),
            _ => NEUTRAL_HUE,
        };
        let short_label = field_words(value, run.player.names());
        Some(Self {
            long_label: format!("{} {short_label}", field.name),
            short_label,
            hue,
            is_leader,
        })
    }
}

/// A band with its place in the diagram.
pub(super) struct PlacedBand {
    band: StatusBand,
    along: Extent,
    across: f64,
}

/// A point on a server's line at which one band ends, and another may begin.
struct BandChange {
    position: f64,
    band: Option<StatusBand>,
}

/// One way to label a band.
struct LabelChoice<'a> {
    look: Look,
    text: &'a str,
    spots: Vec<Spot>,
}

impl Diagram<'_> {
    /// Draws a server's bands up to the current moment, and returns them for [`Self::label_status_bands`].
    pub(super) fn draw_status_bands(
        &self,
        canvas: &mut Canvas,
        node: NodeId,
        states: &[RecordedState],
    ) -> Vec<PlacedBand> {
        let bands = self.place_bands(node, states);
        for PlacedBand { band, along, across } in &bands {
            canvas.rounded(PAPER, self.strip(*across, along.start, along.end), 0.0);

            let fill = if band.is_leader { SOLID } else { BAND };
            let area = self.strip(*across, along.start, along.end - BAND_GAP);
            canvas.rounded(fill + band.hue, area, 0.0);
        }
        bands
    }

    fn place_bands(&self, node: NodeId, states: &[RecordedState]) -> Vec<PlacedBand> {
        let Some(across) = self.across(node) else {
            return Vec::new();
        };
        let mut bands = Vec::new();
        let mut changes = self.band_changes(node, states).into_iter().peekable();
        while let Some(BandChange { position: start, band }) = changes.next() {
            let Some(band) = band else { continue };
            let end = changes.peek().map_or(self.now_along, |next| next.position);
            let along = Extent { start, end };
            bands.push(PlacedBand { band, along, across });
        }
        bands
    }

    fn band_changes(&self, node: NodeId, states: &[RecordedState]) -> Vec<BandChange> {
        let past_states = states
            .iter()
            .filter(|state| state.node == node && state.step <= self.run.player.progress());
        let mut changes: Vec<BandChange> = Vec::new();
        for state in past_states {
            let band = StatusBand::from_state(self.run, state);
            let position = self.axis.position(state.stamp());

            // Drop the previous change if its band would have zero length, as with the crash in an instant reboot.
            // Otherwise, it would split the surrounding band in two.
            changes.pop_if(|previous| previous.position >= position);
            if changes.last().is_none_or(|previous| previous.band != band) {
                changes.push(BandChange { position, band });
            }
        }
        changes
    }

    /// Labels the bands that have room for it, newest first.
    pub(super) fn label_status_bands(&self, canvas: &mut Canvas, bands: &[PlacedBand]) {
        for placed in bands.iter().rev() {
            self.label_band(canvas, placed);
        }
    }

    fn label_band(&self, canvas: &mut Canvas, placed: &PlacedBand) {
        let PlacedBand { band, along, across } = placed;
        let outside_look = BOLD + band.hue;
        let inside_look = if band.is_leader {
            outside_look + INVERSE
        } else {
            outside_look
        };
        let shows_term = band.hue != NEUTRAL_HUE;

        // List the ways to label the band, best first.
        let mut choices = Vec::new();
        if self.axis.runs_down && self.run.options.mode.is_file() && shows_term && !band.is_leader {
            let spots = self.spots_beside_band(*across, along.start + LINE / 2.0);
            choices.push(LabelChoice {
                look: outside_look,
                text: &band.long_label,
                spots,
            });
        }
        for text in [&band.long_label, &band.short_label] {
            let spots = self.spots_in_band(placed, text_width(inside_look, text));
            choices.push(LabelChoice {
                look: inside_look,
                text,
                spots,
            });
        }
        // Fall back to a label beside the band. A horizontal band that shows a term can do without one, because its
        // color identifies the term.
        if self.axis.runs_down || !shows_term {
            let spots = self.spots_beside_band(*across, along.start);
            choices.push(LabelChoice {
                look: outside_look,
                text: &band.short_label,
                spots,
            });
        }

        // First look for a spot that no line crosses. Skip this if time runs down, because the server's own line then
        // counts as crossing every spot inside the band.
        if !self.axis.runs_down {
            for LabelChoice { look, text, spots } in &choices {
                if canvas.clear_label(*look, text, spots) {
                    return;
                }
            }
        }
        for LabelChoice { look, text, spots } in &choices {
            if canvas.label(*look, text, spots) {
                return;
            }
        }
    }

    fn spots_beside_band(&self, across: f64, along: f64) -> Vec<Spot> {
        if self.axis.runs_down {
            [
                (LABEL_OFFSET, along),
                (LABEL_OFFSET + 2.0 * MARGIN, along),
                (LABEL_OFFSET, along + LINE),
            ]
            .map(|(offset, y)| [spot(across - offset, y, END), spot(across + offset, y, START)])
            .concat()
        } else {
            [MIDDLE, START, END]
                .map(|anchor| {
                    [
                        spot(along, across - LABEL_OFFSET, anchor),
                        spot(along, across + LABEL_OFFSET, anchor),
                    ]
                })
                .concat()
        }
    }

    /// Returns the spots at which a label of this width lies inside a band.
    fn spots_in_band(&self, placed: &PlacedBand, width: f64) -> Vec<Spot> {
        if self.axis.runs_down && width > VERTICAL_LABEL_WIDTH_MAX {
            return Vec::new();
        }
        let length = if self.axis.runs_down { LINE } else { width };
        let anchor = if self.axis.runs_down { MIDDLE } else { START };
        (1..=LABEL_SPOTS)
            .map(|step| placed.along.start + MARGIN * f64::from(step))
            .take_while(|start| start + length <= placed.along.end)
            .map(|start| Spot {
                at: self.point_at(start + length * anchor, placed.across),
                anchor,
            })
            .collect()
    }
}
