//! The votes figure: a table with a row for each voter, and a column for each round of voting.
//!
//! In each round that reaches a quorum, the voters who agreed are outlined. Where two outlines share a row, the reader
//! can see that the two quorums overlap. [`rounds`] finds the rounds in the trace, and [`column`](mod@column) draws one
//! of them. In an exported file, rounds that don't fit continue in further tables below. All lengths are in pixels.

mod column;
mod rounds;

use kvs_process::process::NodeId;
use kvs_process::store::Role;

use self::column::RoundColumn;
use self::rounds::{VoteRound, latest_rounds};
use super::canvas::{Canvas, MARGIN, START, text_width};
use super::{Figure, RunView, culprit};
use crate::figure::look::{BAD, MUTED, STRONG, STRUCK};
use crate::floor_to_usize;
use crate::geometry::point;

/// An exported file shows up to this many rounds, even if they don't fit side by side.
const ROUNDS_IN_FILE: usize = 8;
/// The figure reads this many times as many rounds from the trace as it can show, because some will be filtered out.
const ROUNDS_READ_PER_SHOWN: usize = 3;

const NAMES_WIDTH_MIN: f64 = 64.0;
const NARROW_NAMES_WIDTH_MIN: f64 = 34.0;
const COLUMN_WIDTH_MIN: f64 = 88.0;
const NARROW_COLUMN_WIDTH_MIN: f64 = 74.0;
const COLUMN_WIDTH_MAX: f64 = 150.0;

const HEADER_HEIGHT: f64 = 52.0;
/// The vertical position of the heading above the voters' names.
const NAMES_HEADING_Y: f64 = HEADER_HEIGHT - 10.0;
const ROW_HEIGHT_MIN: f64 = 26.0;
const ROW_HEIGHT_MAX: f64 = 56.0;
/// The height of the results below the rows.
const RESULTS_HEIGHT: f64 = 36.0;
/// The distance from the last row to the note about the latest request.
const NOTE_OFFSET: f64 = 35.0;
/// The height that is kept free below the rows, for the results and the note.
const FOOTER_HEIGHT: f64 = 56.0;
/// The distance from the last row of one table to the header of the next.
const TABLE_GAP: f64 = 48.0;

/// Draws the figure, and returns its height.
pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas) -> f64 {
    let Some(figure) = VotesFigure::new(run, canvas) else {
        return canvas.placeholder("No server has asked for votes yet.");
    };
    figure.draw_names(canvas);
    for index in 0..figure.rounds.len() {
        RoundColumn::new(&figure, index).draw(canvas);
    }

    // Show the latest request, unless a note about an anomaly will take its place.
    let bottom = figure.table_top(figure.tables - 1) + figure.table_height();
    if let Some(operation) = run.player.history().latest(run.world.now()).next()
        && !culprit::needs_note(run, Figure::Votes)
    {
        canvas.note(
            run.outcome_label(operation).tone.look(),
            bottom + NOTE_OFFSET,
            &run.describe_operation(operation),
        )
    } else {
        bottom + RESULTS_HEIGHT
    }
}

/// The voters of one replica group, and the rounds of voting to show for that group.
struct GroupVotes {
    voters: Vec<NodeId>,
    rounds: Vec<VoteRound>,
}

impl GroupVotes {
    /// Selects up to `rounds_max` of the latest rounds. Returns None if the recent trace has no rounds.
    fn latest(run: RunView<'_>, rounds_max: usize) -> Option<Self> {
        let mut rounds = latest_rounds(run.player.trace(), ROUNDS_READ_PER_SHOWN * rounds_max);

        // If the store has several replica groups, show the one that voted last.
        let NodeId(last_leader) = rounds.last()?.leader;
        let group = run
            .config
            .groups()
            .find(|group| group.contains(&last_leader))
            .unwrap_or_default();
        rounds.retain(|round| group.contains(&round.leader.0));
        let voters = run.arranged(group.map(NodeId).filter(|node| is_voter(run, *node)));

        // A no-op that was chosen is not worth a column.
        rounds.retain(|round| !round.is_no_op() || round.count_yes(&voters) < majority(&voters));
        if run.hides_no_ops() {
            hide_no_ops(&mut rounds);
        }
        rounds.drain(..rounds.len().saturating_sub(rounds_max));
        Some(Self { voters, rounds })
    }
}

/// Leaves out the rounds about no-ops. If a ballot has proposed nothing else, they are its phase 2, and only lose the
/// word.
fn hide_no_ops(rounds: &mut Vec<VoteRound>) {
    let with_values = rounds.iter().filter(|round| !round.is_no_op());
    let ballots: Vec<_> = with_values.filter_map(VoteRound::proposing_ballot).collect();
    rounds.retain(|round| !round.is_no_op() || round.proposing_ballot().is_none_or(|own| !ballots.contains(&own)));
    for round in rounds.iter_mut().filter(|round| round.is_no_op()) {
        round.question = "accept?".into();
    }
}

/// Whether a server votes. All servers do, unless the store has dedicated acceptors.
fn is_voter(run: RunView<'_>, server: NodeId) -> bool {
    run.config.role(server) == Role::Acceptor || !run.config.has_role(Role::Acceptor)
}

struct VotesFigure<'a> {
    run: RunView<'a>,
    voters: Vec<NodeId>,
    rounds: Vec<VoteRound>,
    /// The number of tables over which the rounds are spread.
    tables: usize,
    columns_per_table: usize,
    /// Where the columns begin, to the right of the names.
    left: f64,
    column_width: f64,
    row_height: f64,
}

impl<'a> VotesFigure<'a> {
    /// Selects the rounds to show, and lays them out. Returns None if the recent trace has no rounds.
    fn new(run: RunView<'a>, canvas: &Canvas) -> Option<Self> {
        let left = names_width(run, canvas);
        let width_min = if canvas.is_narrow() {
            NARROW_COLUMN_WIDTH_MIN
        } else {
            COLUMN_WIDTH_MIN
        };
        let columns_max = floor_to_usize((canvas.width - left) / width_min).max(1);
        let rounds_max = if run.options.mode.is_file() {
            columns_max.max(ROUNDS_IN_FILE)
        } else {
            columns_max
        };
        let GroupVotes { voters, rounds } = GroupVotes::latest(run, rounds_max)?;

        let tables = rounds.len().div_ceil(columns_max).max(1);
        let columns_per_table = rounds.len().div_ceil(tables).max(1);
        let column_width = ((canvas.width - left - MARGIN) / columns_per_table as f64).min(COLUMN_WIDTH_MAX);
        let room = run.options.height - HEADER_HEIGHT - FOOTER_HEIGHT;
        let row_height = (room / voters.len().max(1) as f64).clamp(ROW_HEIGHT_MIN, ROW_HEIGHT_MAX);
        Some(Self {
            run,
            voters,
            rounds,
            tables,
            columns_per_table,
            left,
            column_width,
            row_height,
        })
    }

    fn draw_names(&self, canvas: &mut Canvas) {
        for table in 0..self.tables {
            for (row, &voter) in self.voters.iter().enumerate() {
                let look = if self.run.world.is_up(voter) {
                    STRONG
                } else {
                    STRONG + BAD + STRUCK
                };
                canvas.text(look, point(MARGIN, self.row_y(table, row)), START, self.run.name(voter));
            }
        }
        if !canvas.is_narrow() {
            let heading = if self.run.config.has_role(Role::Acceptor) {
                "acceptors"
            } else {
                "replicas"
            };
            canvas.text(MUTED, point(MARGIN, NAMES_HEADING_Y), START, heading);
        }
    }

    /// The height of a table's header and rows, without its results.
    fn table_height(&self) -> f64 {
        HEADER_HEIGHT + self.row_height * self.voters.len() as f64
    }

    fn table_top(&self, table: usize) -> f64 {
        table as f64 * (self.table_height() + TABLE_GAP)
    }

    fn row_y(&self, table: usize, row: usize) -> f64 {
        self.table_top(table) + HEADER_HEIGHT + self.row_height * (row as f64 + 0.5)
    }
}

fn names_width(run: RunView<'_>, canvas: &Canvas) -> f64 {
    let width_min = if canvas.is_narrow() {
        NARROW_NAMES_WIDTH_MIN
    } else {
        NAMES_WIDTH_MIN
    };
    run.config
        .server_ids()
        .filter(|node| is_voter(run, *node))
        .map(|node| text_width(STRONG, run.name(node)) + 2.0 * MARGIN)
        .fold(width_min, f64::max)
}

fn majority(voters: &[NodeId]) -> usize {
    voters.len() / 2 + 1
}
