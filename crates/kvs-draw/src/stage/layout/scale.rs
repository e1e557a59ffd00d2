//! The sizes that cards can have. With less room, details go first, and names last.
//!
//! A card's rows follow from the description of its store, and not from what it has to show at the moment. So a card
//! never changes its size while a run plays.

use kvs_process::process::NodeId;
use kvs_process::status::{ServerRole, ServerStatus};
use kvs_process::store::{Replication, Role};

use crate::geometry::{Point, point};
use crate::stage::shapes::{FONT_SIZE_MIN, text_width};
use crate::stage::view::ClusterView;

// The heights of a card's rows, in ems.
const TITLE_EMS: f64 = 1.9;
const TERM_EMS: f64 = 1.05;
const LOG_EMS: f64 = 2.75;
const LINE_EMS: f64 = 1.5;
const FOOTER_LINE_EMS: f64 = 1.4;
const BOTTOM_EMS: f64 = 0.3;
/// The room for a leader's crown beside its name.
pub(crate) const CROWN_EMS: f64 = 1.3;
/// The size of small print, such as the index of a log entry, relative to that of the name.
const SMALL_FACTOR: f64 = 0.85;
/// With this font or a smaller one, the stage is tight, and its lanes matter more than one more value.
const SMALL_CARD_FONT_SIZE: f64 = 12.0;
/// No card has room for more keys than this, so the others aren't even read.
pub(crate) const KEYS_MAX: usize = 6;
/// How many of a store's own fields a card shows, unless the author chooses.
pub(crate) const FIELDS_MAX: usize = 2;

/// The scales that a scene tries first. Its cards have fewer rows, which leaves room for larger type.
const SCENE_SCALES: &[Scale] = &[
    Scale::new(18.0, 12.5, Detail::Ample, point(130.0, 70.0)),
    Scale::new(18.0, 10.0, Detail::Ample, point(100.0, 60.0)),
    Scale::new(16.0, 12.0, Detail::Ample, point(110.0, 60.0)),
    Scale::new(16.0, 9.0, Detail::Full, point(70.0, 44.0)),
];

/// The scales to try, best first.
const SCALES: &[Scale] = &[
    Scale::new(16.0, 13.5, Detail::Ample, point(140.0, 90.0)),
    Scale::new(15.0, 13.0, Detail::Ample, point(120.0, 80.0)),
    Scale::new(15.0, 12.5, Detail::Full, point(110.0, 64.0)),
    Scale::new(14.0, 12.5, Detail::Full, point(100.0, 54.0)),
    Scale::new(14.0, 10.5, Detail::Full, point(96.0, 44.0)),
    Scale::new(14.0, 9.2, Detail::Full, point(92.0, 40.0)),
    Scale::new(13.0, 11.0, Detail::Full, point(66.0, 36.0)),
    Scale::new(13.0, 9.5, Detail::Full, point(60.0, 34.0)),
    Scale::new(13.0, 8.0, Detail::Full, point(52.0, 32.0)),
    Scale::new(12.0, 11.0, Detail::Full, point(60.0, 28.0)),
    Scale::new(12.0, 8.6, Detail::Full, point(46.0, 28.0)),
    Scale::new(12.0, 11.0, Detail::Brief, point(60.0, 28.0)),
    Scale::new(12.0, 8.6, Detail::Brief, point(46.0, 26.0)),
    Scale::new(11.0, 9.0, Detail::Brief, point(40.0, 24.0)),
    Scale::new(11.0, 7.0, Detail::Brief, point(30.0, 22.0)),
    Scale::new(12.0, 9.0, Detail::Essential, point(44.0, 24.0)),
    Scale::new(11.0, 7.0, Detail::Essential, point(28.0, 18.0)),
    Scale::new(10.0, 5.6, Detail::Essential, point(18.0, 14.0)),
    Scale::new(11.0, 3.0, Detail::Name, point(20.0, 14.0)),
    Scale::new(FONT_SIZE_MIN, 3.0, Detail::Name, point(10.0, 8.0)),
];

/// Iterates over the scales with at least this detail, best first.
pub(super) fn scales(view: &ClusterView<'_>, detail: Detail) -> impl Iterator<Item = &'static Scale> + use<> {
    let first = if view.options.is_scene { SCENE_SCALES } else { &[] };
    first.iter().chain(SCALES).filter(move |scale| scale.detail >= detail)
}

/// One size of cards, with the room that messages need between them.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Scale {
    pub(crate) font_size: f64,
    width_ems: f64,
    pub(super) detail: Detail,
    /// The room for a pill between two cards that stand beside or above each other.
    pub(crate) lane: Point,
}

/// How much a card shows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Detail {
    Name,
    /// The one row that matters most for the server's role.
    Essential,
    /// Every kind of row, but fewer values, and one line for a tally.
    Brief,
    Full,
    /// One more value than [`Full`](Self::Full), where a log takes most of the room.
    Ample,
}

/// The rows of one server's card. Heights are 0 for rows that it doesn't have.
#[derive(Clone, Copy, Default)]
pub(crate) struct CardShape {
    pub(crate) font_size: f64,
    pub(crate) width: f64,
    /// Whether the card has nothing but a name in its middle.
    pub(crate) is_bare: bool,
    pub(crate) title_height: f64,
    /// The height of a line for the term, which is only needed if that doesn't fit beside the name.
    pub(crate) term_height: f64,
    pub(crate) log_height: f64,
    pub(crate) field_lines: usize,
    pub(crate) value_lines: usize,
    /// The number of lines for the tallies, or else the role.
    pub(crate) footer_lines: usize,
}

impl CardShape {
    /// Returns the shape of a card of this width that stands outside the stage.
    pub(in crate::stage) fn standalone(view: &ClusterView<'_>, server: NodeId, width: f64, font_size: f64) -> Self {
        Scale::new(font_size, width / font_size, Detail::Brief, Point::ORIGIN).card(&Needs::of(view, server))
    }

    pub(crate) fn line_height(&self) -> f64 {
        LINE_EMS * self.font_size
    }

    pub(crate) fn footer_line_height(&self) -> f64 {
        FOOTER_LINE_EMS * self.font_size
    }

    pub(crate) fn small_font_size(&self) -> f64 {
        (SMALL_FACTOR * self.font_size).max(FONT_SIZE_MIN)
    }

    /// Returns the room between the left or right border and the contents.
    pub(crate) fn padding(&self) -> f64 {
        (0.055 * self.width).clamp(4.0, 12.0)
    }

    pub(crate) fn size(&self) -> Point {
        let lines = (self.field_lines + self.value_lines) as f64 * self.line_height();
        let footer = self.footer_lines as f64 * self.footer_line_height();
        let rows = self.title_height + self.term_height + self.log_height + lines + footer;
        point(self.width, rows + BOTTOM_EMS * self.font_size)
    }
}

/// The rows that the cards of one role need, at any scale.
#[derive(Clone, Copy, Default)]
pub(super) struct Needs {
    /// The width of the longest name, in ems.
    name_ems: f64,
    /// The width of a typical term with its label, in ems. It is 0 if the cards show no terms.
    term_ems: f64,
    /// Whether the servers elect a leader for each term.
    has_terms: bool,
    has_log: bool,
    has_values: bool,
    /// The most rows that the values of a scene can fill, if that is known.
    value_lines_max: Option<usize>,
    /// The number of keys that the author has chosen.
    chosen_keys: usize,
    /// Whether other roles keep the log, which then matters more than the values.
    has_peers_with_log: bool,
    has_tally: bool,
    /// Whether one line is enough for the tally, because it isn't a scene's subject.
    is_tally_brief: bool,
    fields: usize,
    /// Whether the author of a scene has asked for those fields.
    are_fields_chosen: bool,
    is_log_chosen: bool,
    /// The rows for values beyond those that the scale has.
    pub(super) extra_value_lines: usize,
}

impl Needs {
    /// Finds out what the servers with the role of `server` show, from its status before the run begins.
    pub(super) fn of(view: &ClusterView<'_>, server: NodeId) -> Self {
        let config = view.config;
        let role = config.role(server);
        let peers = view.servers.iter().filter(|other| config.role(**other) == role);
        let names = peers.map(|other| text_width(view.name(*other), 1.0));
        let named = Self {
            name_ems: names.fold(0.0, f64::max),
            value_lines_max: view
                .options
                .key_count
                .map(|keys| keys.max(1) + spare_lines(view, server)),
            chosen_keys: view.options.cards.keys.len().min(KEYS_MAX),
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
            has_terms: has_term,
            has_log: has_log && shows("log"),
            has_values: self.has_values && shows("values"),
            has_tally: waits_for_peers && config.group_size() > 1 && (has_role || shows("tally")),
            is_tally_brief: view.options.is_scene && !view.options.cards.has_field("tally") && (has_term || !has_log),
            fields,
            are_fields_chosen: !chosen.is_empty(),
            is_log_chosen: has_log && !chosen.is_empty() && shows("log"),
            ..self
        }
    }

    fn is_bare(&self) -> bool {
        !self.has_log && !self.has_values && !self.has_tally && self.fields == 0
    }
}

/// Returns how many rows a card needs besides one for each key: for a sibling, or for the note below a value.
fn spare_lines(view: &ClusterView<'_>, server: NodeId) -> usize {
    let node = view.player.first_world().node(server);
    let has_siblings = node.as_server().is_some_and(|server| server.siblings().is_some());
    let has_notes = view.config.sharding.is_some() || node.status().describe_version.is_some();
    usize::from(has_siblings || has_notes || matches!(view.config.replication(), Replication::Gossip { .. }))
}

impl Scale {
    const fn new(font_size: f64, width_ems: f64, detail: Detail, lane: Point) -> Self {
        Self {
            font_size,
            width_ems,
            detail,
            lane,
        }
    }

    pub(super) fn card(self, needs: &Needs) -> CardShape {
        let em = self.font_size;
        let name_width = (needs.name_ems + 1.1) * em;
        let mut card = CardShape {
            font_size: em,
            width: name_width.max(self.width_ems * em),
            title_height: TITLE_EMS * em,
            ..CardShape::default()
        };
        if self.detail == Detail::Name || needs.is_bare() {
            let has_term = self.detail > Detail::Name && needs.term_ems > 0.0;
            return CardShape {
                is_bare: true,
                width: name_width + if self.detail > Detail::Essential { em } else { 0.0 },
                term_height: if has_term { TERM_EMS * em } else { 0.0 },
                ..card
            };
        }
        if self.detail == Detail::Essential {
            return self.essential_card(card, needs);
        }

        let crown_width = if needs.has_tally { CROWN_EMS * em } else { 0.0 };
        let title_width = name_width + crown_width + needs.term_ems * card.small_font_size() + card.padding();
        if needs.term_ems > 0.0 && title_width > card.width + 0.5 * em {
            card.term_height = TERM_EMS * em;
        }
        if needs.has_log {
            card.log_height = LOG_EMS * em;
        }
        if needs.has_tally {
            // Without a leader, each entry of a log takes several exchanges.
            let is_leaderless = needs.has_log && !needs.has_terms;
            card.footer_lines = match self.detail {
                _ if needs.is_tally_brief => 1,
                Detail::Full | Detail::Ample if is_leaderless => 3,
                Detail::Full | Detail::Ample => 2,
                _ => 1,
            };
        }
        card.field_lines = needs.fields;
        if needs.has_values {
            let lines = self.value_lines(needs) + needs.extra_value_lines;
            card.value_lines = lines.min(needs.value_lines_max.unwrap_or(lines));
            if self.detail >= Detail::Full {
                card.value_lines = card.value_lines.max(needs.chosen_keys);
            }
        }
        card
    }

    fn essential_card(self, mut card: CardShape, needs: &Needs) -> CardShape {
        if needs.is_log_chosen {
            card.log_height = card.line_height();
        }
        if needs.is_log_chosen || (needs.are_fields_chosen && needs.fields > 0) {
            card.field_lines = needs.fields;
        } else if needs.has_values {
            card.value_lines = 1;
        } else if needs.has_log {
            card.log_height = card.line_height();
        } else if needs.has_tally {
            card.footer_lines = 1;
        } else {
            card.field_lines = 1;
        }
        card
    }

    fn value_lines(self, needs: &Needs) -> usize {
        let has_other_rows = needs.has_log || needs.fields > 1;
        let is_small = self.font_size <= SMALL_CARD_FONT_SIZE;
        match self.detail {
            Detail::Ample if has_other_rows && (needs.has_terms || !needs.has_log) => 2,
            _ if has_other_rows => 1,
            _ if needs.has_peers_with_log && is_small => 1,
            _ if needs.has_peers_with_log => 2,
            Detail::Ample | Detail::Full if !needs.has_tally && needs.fields == 0 && !is_small => 3,
            _ => 2,
        }
    }
}
