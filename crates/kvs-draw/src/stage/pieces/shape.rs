//! The rows of a card. They follow from the description of its store, and not from what it has to show at the moment.

use kvs_process::process::NodeId;
use kvs_process::status::{ServerRole, ServerStatus};
use kvs_process::store::{Replication, Role};

use super::text::{FONT_SIZE_MIN, text_width};
use crate::geometry::{Point, point};
use crate::stage::servers::values::FIELDS_MAX;
use crate::stage::view::ClusterView;

// The heights of a card's rows, in ems.
const TITLE_EMS: f64 = 1.9;
const TERM_EMS: f64 = 1.05;
const LOG_EMS: f64 = 2.75;
const LINE_EMS: f64 = 1.5;
const FOOTER_LINE_EMS: f64 = 1.4;
const BOTTOM_EMS: f64 = 0.3;
/// The room for a leader's crown beside its name.
pub(super) const CROWN_EMS: f64 = 1.3;
/// The size of small print, such as the index of a log entry, relative to that of the name.
const SMALL_FACTOR: f64 = 0.85;
/// With this font or a smaller one, room is tight.
const SMALL_FONT_SIZE: f64 = 12.0;

/// The rows of one server's card. Heights are 0 for rows that it doesn't have.
#[derive(Clone, Copy, Default)]
pub(super) struct CardShape {
    pub(super) font_size: f64,
    pub(super) width: f64,
    /// Whether the card has nothing but a name in its middle.
    pub(super) is_bare: bool,
    pub(super) title_height: f64,
    /// The height of a line for the term, which is only needed if that doesn't fit beside the name.
    pub(super) term_height: f64,
    pub(super) log_height: f64,
    pub(super) field_lines: usize,
    pub(super) value_lines: usize,
    /// The number of lines for the tallies, or else the role.
    pub(super) footer_lines: usize,
}

impl CardShape {
    /// Returns the shape of a server's card of this width.
    pub(super) fn new(view: &ClusterView<'_>, server: NodeId, width: f64, font_size: f64) -> Self {
        let needs = Needs::of(view, server);
        let name_width = (needs.name_ems + 1.1) * font_size;
        let mut card = Self {
            font_size,
            width: name_width.max(width),
            title_height: TITLE_EMS * font_size,
            ..Self::default()
        };
        if needs.is_bare() {
            return Self {
                is_bare: true,
                width: name_width + font_size,
                term_height: if needs.term_ems > 0.0 {
                    TERM_EMS * font_size
                } else {
                    0.0
                },
                ..card
            };
        }

        let crown_width = if needs.has_tally { CROWN_EMS * font_size } else { 0.0 };
        let title_width = name_width + crown_width + needs.term_ems * card.small_font_size() + card.padding();
        if needs.term_ems > 0.0 && title_width > card.width + 0.5 * font_size {
            card.term_height = TERM_EMS * font_size;
        }
        if needs.has_log {
            card.log_height = LOG_EMS * font_size;
        }
        card.footer_lines = needs.has_tally.into();
        card.field_lines = needs.fields;
        if needs.has_values {
            let is_tight =
                needs.has_log || needs.fields > 1 || (needs.has_peers_with_log && font_size <= SMALL_FONT_SIZE);
            card.value_lines = if is_tight { 1 } else { 2 };
        }
        card
    }

    pub(super) fn line_height(&self) -> f64 {
        LINE_EMS * self.font_size
    }

    pub(super) fn footer_line_height(&self) -> f64 {
        FOOTER_LINE_EMS * self.font_size
    }

    pub(super) fn small_font_size(&self) -> f64 {
        (SMALL_FACTOR * self.font_size).max(FONT_SIZE_MIN)
    }

    /// Returns the room between the left or right border and the contents.
    pub(super) fn padding(&self) -> f64 {
        (0.055 * self.width).clamp(4.0, 12.0)
    }

    pub(super) fn size(&self) -> Point {
        let lines = (self.field_lines + self.value_lines) as f64 * self.line_height();
        let footer = self.footer_lines as f64 * self.footer_line_height();
        let rows = self.title_height + self.term_height + self.log_height + lines + footer;
        point(self.width, rows + BOTTOM_EMS * self.font_size)
    }
}

/// The rows that the cards of one role need.
#[derive(Clone, Copy, Default)]
struct Needs {
    /// The width of the longest name, in ems.
    name_ems: f64,
    /// The width of a typical term with its label, in ems. It is 0 if the cards show no terms.
    term_ems: f64,
    has_log: bool,
    has_values: bool,
    /// Whether other roles keep the log, which then matters more than the values.
    has_peers_with_log: bool,
    has_tally: bool,
    fields: usize,
}

impl Needs {
    /// Finds out what the servers with the role of `server` show, from its status before the run begins.
    fn of(view: &ClusterView<'_>, server: NodeId) -> Self {
        let config = view.config;
        let role = config.role(server);
        let peers = view.servers.iter().filter(|other| config.role(**other) == role);
        let names = peers.map(|other| text_width(view.name(*other), 1.0));
        let named = Self {
            name_ems: names.fold(0.0, f64::max),
            ..Self::default()
        };

        let node = view.player.first_world().node(server);
        let has_values = node.as_server().is_some_and(|server| !server.hides_values());
        match role {
            Role::Proxy | Role::TimestampServer | Role::Client => named,
            Role::ViewService => Self {
                term_ems: text_width("view 88", 1.0),
                ..named
            },
            Role::Proposer => Self {
                term_ems: text_width("ballot 8.8", 1.0),
                has_tally: true,
                ..named
            },
            Role::Acceptor => Self {
                term_ems: text_width("promised 8.8", 1.0),
                has_log: true,
                ..named
            },
            Role::Replica if config.has_role(Role::Acceptor) => Self {
                has_values,
                has_peers_with_log: true,
                ..named
            },
            Role::Server | Role::Replica => Self { has_values, ..named }.with_status(view, node.status()),
        }
    }

    fn with_status(self, view: &ClusterView<'_>, status: ServerStatus<'_>) -> Self {
        let config = view.config;
        let has_term = status.term.is_some();
        let has_log = status.log.is_some();
        let waits_for_peers = !matches!(config.replication(), Replication::None | Replication::Gossip { .. });
        // A server's role stands in the place of its tally while it has none.
        let has_role = status.role.is_some_and(|role| role != ServerRole::Replica);

        let chosen = &view.options.cards.fields;
        let shows = |row: &str| view.options.cards.shows_field(row);
        let fields = if !chosen.is_empty() {
            let has_own_row = |field: &&String| ["term", "log", "values", "tally"].contains(&field.as_str());
            chosen.len() - chosen.iter().filter(has_own_row).count()
        } else if has_term {
            // Such a server's vote goes into the footer.
            0
        } else {
            let fields = status.into_fields().into_iter();
            let changing = fields.filter(|field| !view.options.idle_fields.contains(&field.name));
            changing.count().min(FIELDS_MAX)
        };
        Self {
            term_ems: if has_term && shows("term") {
                text_width("term 8", 1.0)
            } else {
                0.0
            },
            has_log: has_log && shows("log"),
            has_values: self.has_values && shows("values"),
            has_tally: waits_for_peers && config.group_size() > 1 && (has_role || shows("tally")),
            fields,
            ..self
        }
    }

    fn is_bare(&self) -> bool {
        !self.has_log && !self.has_values && !self.has_tally && self.fields == 0
    }
}
