//! The colored bands on a server's line, which show its state over time.
//!
//! A band covers a period in which the server stays in one term, and it is darker while the server leads. If the
//! protocol has no terms, the bands show the first field that the server reports, such as the ballot that it has
//! promised. Without fields, they have the color of its newest value. All lengths are in pixels.

use kvs_player::{RecordedState, Stamp, StoredValue};
use kvs_process::process::NodeId;
use kvs_process::status::{Field, FieldValue, Term};
use kvs_sim::words::field_words;

use super::grid::{Grid, HALF_STRIP, LABEL_OFFSET};
use crate::colors::{Hue, MUTED_HUE, hue_of_term};
use crate::figure::RunView;
use crate::figure::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, Spot, spot, text_width};
use crate::figure::look::{AREA, BAND, BARE, BOLD, PAPER};
use crate::geometry::Extent;

/// The gap after each band, which keeps two bands of the same color apart.
const BAND_GAP: f64 = 1.5;
/// How many spots along a band are tried for its label.
const LABEL_SPOTS: u32 = 30;
/// The widest label across a vertical band, relative to the distance between lines.
const OVERHANG_MAX: f64 = 1.4;

/// A period in which the state that a server's line shows stays the same.
pub(super) struct Band {
    node: NodeId,
    from: Stamp,
    /// `None` if the band lasts until the current moment.
    until: Option<Stamp>,
    state: BandState,
    /// Whether a cell at the band's start says the same as its label would.
    has_cell: bool,
}

#[derive(PartialEq)]
pub(super) struct BandState {
    /// The ways to label the band, from the most detailed to the shortest, such as `term 2` and `2`.
    wordings: Vec<String>,
    pub(super) hue: Hue,
    pub(super) is_leader: bool,
}

/// Returns the bands for the states of one server, up to the current moment.
pub(super) fn bands_of(run: RunView<'_>, states: &[&RecordedState]) -> Vec<Band> {
    let shows_values = states
        .iter()
        .all(|state| state.term().is_none() && leading_field(run, state).is_none());
    let mut changes: Vec<(&RecordedState, Option<BandState>)> = Vec::new();
    let mut newest_first: Vec<&StoredValue> = Vec::new();
    for &state in states.iter().filter(|state| state.step <= run.player.progress()) {
        let band = if shows_values {
            newest_first.retain(|value| value.is_among(&state.values));
            for value in state
                .values
                .iter()
                .filter(|value| run.options.cards.shows_key(&value.key))
            {
                if !newest_first
                    .iter()
                    .any(|known| known.is_among(std::slice::from_ref(value)))
                {
                    newest_first.insert(0, value);
                }
            }
            newest_first.first().map(|value| BandState::of_value(run, value))
        } else {
            BandState::of_status(run, state)
        };

        // A state that lasts no time, such as the crash in an instant reboot, would split a band in two.
        changes.pop_if(|(previous, _)| previous.time == state.time);
        if changes.last().is_none_or(|(_, previous)| *previous != band) {
            changes.push((state, band));
        }
    }

    let mut bands = Vec::new();
    let mut changes = changes.into_iter().peekable();
    while let Some((first, state)) = changes.next() {
        bands.extend(state.map(|state| Band {
            node: first.node,
            from: first.stamp(),
            until: changes.peek().map(|(next, _)| next.stamp()),
            state,
            has_cell: shows_values && first.step != states[0].step,
        }));
    }
    bands
}

/// Returns the first of a server's fields that the author has chosen, or without a choice the first of all.
fn leading_field<'a>(run: RunView<'_>, state: &'a RecordedState) -> Option<&'a Field> {
    let named = |name: &String| state.fields.iter().find(|field| field.is_named(name));
    match &run.options.cards.fields[..] {
        [] => state.fields.first(),
        chosen => chosen.iter().find_map(named),
    }
}

impl BandState {
    /// Returns the band for a server's term or, if it has none, for one of its fields.
    ///
    /// Returns `None` in term 0, or if that field is unset or holds a log entry.
    pub(super) fn of_status(run: RunView<'_>, state: &RecordedState) -> Option<Self> {
        if let Some(term) = state.term() {
            let is_initial = matches!(term, Term::Election(0) | Term::View(0));
            return (!is_initial).then(|| Self::of_term(term, state.is_leader()));
        }

        let field = leading_field(run, state)?;
        let value = field.value.as_ref()?;
        let hue = match value {
            FieldValue::Entry(_) => return None,
            FieldValue::Term(term) => hue_of_term(*term),
            _ => MUTED_HUE,
        };
        let words = field_words(value, run.player.names());
        // Without the field's name, only a ballot says what it is.
        let short = if matches!(value, FieldValue::Term(_)) {
            Some(words.clone())
        } else {
            field.name.split_once(' ').map(|(first_word, _)| first_word.into())
        };
        let full = format!("{} {words}", field.name);
        Some(Self {
            wordings: std::iter::once(full).chain(short).collect(),
            hue,
            is_leader: state.is_leader(),
        })
    }

    fn of_term(term: Term, is_leader: bool) -> Self {
        let wordings = if is_leader {
            vec![format!("leader, {term}"), term.to_string()]
        } else {
            vec![term.to_string(), term.number()]
        };
        Self {
            wordings,
            hue: hue_of_term(term),
            is_leader,
        }
    }

    fn of_value(run: RunView<'_>, value: &StoredValue) -> Self {
        Self {
            wordings: vec![value.line(), run.stored_words(value)],
            hue: run.hue_of_value(&value.key, &value.written),
            is_leader: false,
        }
    }
}

impl Band {
    pub(super) fn covers(&self, node: NodeId, at: Stamp) -> bool {
        self.node == node && self.from <= at && self.until.is_none_or(|until| at <= until)
    }

    fn extent(&self, grid: &Grid) -> Extent {
        Extent {
            start: grid.along(self.from),
            end: self.until.map_or(grid.now_along, |until| grid.along(until) - BAND_GAP),
        }
    }

    pub(super) fn draw(&self, grid: &Grid, canvas: &mut Canvas) {
        let along = self.extent(grid);
        let Some(across) = grid.across(self.node) else { return };
        if along.length() <= 0.0 {
            return;
        }
        let area = grid.strip(across, along, HALF_STRIP);
        let fill = if self.state.is_leader { AREA } else { BAND };
        canvas.rounded(PAPER, area, MARGIN);
        canvas.rounded(fill + self.state.hue, area, MARGIN);
    }

    /// Writes the label into the band, or else beside it, if there is room.
    pub(super) fn label(&self, grid: &Grid, canvas: &mut Canvas) {
        let Some(across) = grid.across(self.node) else { return };
        let along = self.extent(grid);
        let state = &self.state;
        if along.length() <= 0.0 || (self.has_cell && grid.shows(self.from)) {
            return;
        }

        let look = BOLD + BARE + state.hue;
        // A vertical band's own line crosses each of its spots.
        let crossings_max = usize::from(grid.runs_down());
        for text in &state.wordings {
            let spots = spots_inside(grid, across, along, text_width(look, text));
            if canvas.clear_label(look, text, &spots, crossings_max) {
                return;
            }
        }
        // A follower's band can do without a label, because its color identifies the term.
        if (state.hue == MUTED_HUE || state.is_leader)
            && along.start + LINE / 2.0 < grid.now_along
            && let Some(shortest) = state.wordings.last()
        {
            canvas.label(look, shortest, &spots_beside(grid, across, along.start));
        }
    }
}

/// Returns the spots at which a label of this width lies inside a band, or across a vertical one.
fn spots_inside(grid: &Grid, across: f64, along: Extent, width: f64) -> Vec<Spot> {
    if grid.runs_down() && width > OVERHANG_MAX * grid.pitch {
        return Vec::new();
    }
    let length = if grid.runs_down() { LINE } else { width };
    let middle = |start: f64| Spot {
        at: grid.point_at(start + length / 2.0, across),
        anchor: MIDDLE,
    };
    (1..=LABEL_SPOTS)
        .map(|step| along.start + MARGIN * f64::from(step))
        .take_while(|start| start + length <= along.end)
        .map(middle)
        .collect()
}

fn spots_beside(grid: &Grid, across: f64, along: f64) -> Vec<Spot> {
    let [before, after] = [across - LABEL_OFFSET, across + LABEL_OFFSET];
    if grid.runs_down() {
        let sides = |y: f64| [spot(before + MARGIN, y, END), spot(after - MARGIN, y, START)];
        [along, along + LINE, along + 2.0 * LINE].map(sides).concat()
    } else {
        let sides = |anchor: f64| [spot(along, before, anchor), spot(along, after, anchor)];
        [MIDDLE, START, END].map(sides).concat()
    }
}
