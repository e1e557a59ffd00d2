//! The contents of a server's card in the space-time diagram.
//!
//! A card shows a list of named fields. Four are built in: `term`, `log`, `values` and `disk`. The others are reported
//! by the server's protocol, such as the ballot that it has promised. A scene can choose among them by name. A field's
//! value is either a text or a row of cells, with one cell for each log entry or stored value.

use kvs_player::StoredValue;
use kvs_process::process::{NodeId, Server};
use kvs_process::status::{EntryState, Field, FieldValue, LogEntry, StatusSnapshot, Term};
use kvs_process::store::Node;
use kvs_sim::words::field_words;

use super::words::{entry_words, value_words};
use crate::colors::{Hue, hue_of_term};
use crate::figure::RunView;
use crate::figure::canvas::text_width;
use crate::figure::look::{BAD, BOLD, LARGE, Look, MUTED, SMALL, STRONG};

/// The distance between neighboring cells, in pixels.
pub(super) const CELL_GAP: f64 = 3.0;
const CELL_TEXT_PADDING: f64 = 6.0;
const CELL_TERM_PADDING: f64 = 3.0;

/// Returns the fields to show on a server's card: those that the scene has chosen, or else the default ones.
pub(super) fn card_fields(run: RunView<'_>, node: NodeId) -> Vec<CardField> {
    let reported = run.world.node(node).status().into_fields();
    if run.options.card_fields.is_empty() {
        return default_fields(run, node, &reported);
    }
    let chosen = run
        .options
        .card_fields
        .iter()
        .filter_map(|name| field_by_name(run, node, name, &reported));

    // If the server now reports more fields than in its first recorded state, the extra fields at the end are
    // temporary. A scene can't choose them, so they are always shown.
    let states = run.player.server_states();
    let first_state = states.iter().find(|state| state.node == node);
    let permanent_count = first_state.map_or(reported.len(), |state| state.fields.len());
    let temporary = reported
        .iter()
        .skip(permanent_count)
        .map(|field| CardField::reported(run, field));

    chosen.chain(temporary).collect()
}

fn default_fields(run: RunView<'_>, node: NodeId, reported: &[Field]) -> Vec<CardField> {
    let server = run.world.node(node);
    let mut fields = Vec::new();
    if server.status().term.is_some() {
        fields.push(CardField::term(server));
    }
    fields.extend(reported.iter().map(|field| CardField::reported(run, field)));
    if server.status().log.is_some() {
        fields.push(CardField::log(run, server));
    } else if let Some(values) = CardField::values(run, server) {
        fields.push(values);
    }
    fields
}

fn field_by_name(run: RunView<'_>, node: NodeId, name: &str, reported: &[Field]) -> Option<CardField> {
    let server = run.world.node(node);
    match name {
        "term" => Some(CardField::term(server)),
        "log" => Some(CardField::log(run, server)),
        "values" => CardField::values(run, server),
        "disk" => Some(CardField::disk(run, node)),
        _ => reported
            .iter()
            .find(|field| field.is_named(name))
            .map(|field| CardField::reported(run, field)),
    }
}

pub(super) struct CardField {
    pub(super) name: &'static str,
    pub(super) content: FieldContent,
}

impl CardField {
    fn term(server: &Node) -> Self {
        let content = server
            .status()
            .term
            .map_or(FieldContent::muted("none"), FieldContent::term);
        Self { name: "term", content }
    }

    fn log(run: RunView<'_>, server: &Node) -> Self {
        let log: Vec<_> = server.status().log.into_iter().flatten().collect();
        let omitted = log.len().saturating_sub(StatusSnapshot::LOG_MAX);
        let cells = log[omitted..]
            .iter()
            .map(|entry| CardCell::from_entry(run, entry))
            .collect();
        Self {
            name: "log",
            content: FieldContent::cells(cells, omitted),
        }
    }

    /// Creates the field that lists a server's stored values. Returns `None` if the server doesn't expose them.
    fn values(run: RunView<'_>, server: &Node) -> Option<Self> {
        if server.as_server().is_some_and(Server::hides_values) {
            return None;
        }
        let cells = StoredValue::per_sibling(server)
            .iter()
            .map(|stored| CardCell::from_value(run, stored))
            .collect();
        Some(Self {
            name: "values",
            content: FieldContent::cells(cells, 0),
        })
    }

    fn disk(run: RunView<'_>, node: NodeId) -> Self {
        let disk = run.world.disk(node);
        let content = if disk.last_write() > disk.durable() {
            FieldContent::Text {
                text: "behind".into(),
                look: BOLD + BAD,
            }
        } else {
            FieldContent::muted("synced")
        };
        Self { name: "disk", content }
    }

    fn reported(run: RunView<'_>, field: &Field) -> Self {
        let content = match &field.value {
            None => FieldContent::muted("none"),
            Some(FieldValue::Term(term)) => FieldContent::term(*term),
            Some(FieldValue::Entry(entry)) => FieldContent::cells(vec![CardCell::from_entry(run, entry)], 0),
            Some(value) => FieldContent::Text {
                text: field_words(value, run.player.names()),
                look: STRONG,
            },
        };
        Self {
            name: field.name,
            content,
        }
    }

    /// Returns the heading to show above the field. That is its name or, if cells are omitted, a text such as
    /// `log: last 2 of 5`, which is cut to `last 2 of 5` if it is wider than `width`.
    pub(super) fn heading(&self, width: f64) -> String {
        let FieldContent::Cells {
            cells,
            omitted: omitted @ 1..,
        } = &self.content
        else {
            return self.name.into();
        };
        let counts = format!("last {} of {}", cells.len(), cells.len() + omitted);
        let with_name = format!("{}: {counts}", self.name);
        if text_width(SMALL, &with_name) <= width {
            with_name
        } else {
            counts
        }
    }
}

pub(super) enum FieldContent {
    Text {
        text: String,
        look: Look,
    },
    Cells {
        cells: Vec<CardCell>,
        /// The number of earlier cells that were left out for lack of room.
        omitted: usize,
    },
}

impl FieldContent {
    fn muted(text: &str) -> Self {
        Self::Text {
            text: text.into(),
            look: MUTED,
        }
    }

    fn term(term: Term) -> Self {
        Self::Text {
            text: term.number(),
            look: LARGE + hue_of_term(term),
        }
    }

    fn cells(cells: Vec<CardCell>, omitted: usize) -> Self {
        if cells.is_empty() {
            Self::muted("empty")
        } else {
            Self::Cells { cells, omitted }
        }
    }

    pub(super) fn width(&self) -> f64 {
        match self {
            Self::Text { text, look } => text_width(*look, text),
            Self::Cells { cells, .. } => cells.iter().map(|cell| cell.width() + CELL_GAP).sum::<f64>() - CELL_GAP,
        }
    }

    /// Omits cells from the front until the rest fit into a width. Always keeps the last cell.
    pub(super) fn shrink_to(&mut self, width: f64) {
        while self.width() > width
            && let Self::Cells { cells, omitted } = self
            && cells.len() > 1
        {
            cells.remove(0);
            *omitted += 1;
        }
    }
}

/// A box that shows a log entry or a stored value.
pub(super) struct CardCell {
    pub(super) text: String,
    /// The entry's term, which is shown as a second line. Empty if there is none.
    pub(super) term: String,
    pub(super) hue: Hue,
    /// Whether the server knows that the entry is committed. Always true for a value.
    pub(super) is_committed: bool,
}

impl CardCell {
    fn from_entry(run: RunView<'_>, entry: &LogEntry) -> Self {
        Self {
            text: entry_words(run, entry),
            term: entry.term.map(|term| term.to_string()).unwrap_or_default(),
            hue: run.hue_of_entry(entry),
            is_committed: entry.state >= EntryState::Chosen,
        }
    }

    fn from_value(run: RunView<'_>, stored: &StoredValue) -> Self {
        Self {
            text: value_words(run, stored),
            term: String::new(),
            hue: run.hue_of_value(&stored.key, &stored.value),
            is_committed: true,
        }
    }

    pub(super) fn width(&self) -> f64 {
        let content_width = text_width(BOLD, &self.text) + CELL_TEXT_PADDING;
        let term_width = text_width(SMALL, &self.term) + CELL_TERM_PADDING;
        content_width.max(term_width)
    }

    /// Describes the cell for screen readers.
    pub(super) fn description(&self) -> String {
        format!("{} {}", self.text, self.term).trim_end().to_owned()
    }
}
