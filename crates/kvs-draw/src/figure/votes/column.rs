//! Draws one round of voting as a column: the leader's question, a cell for each voter, and the result.
//!
//! All lengths are in pixels.

use kvs_process::message::RoundId;
use kvs_process::process::NodeId;
use kvs_process::status::{Ballot, Term};

use super::rounds::{Vote, VoteRound};
use super::{HEADER_HEIGHT, VotesFigure, majority};
use crate::colors::{BAD_HUE, Hue, MUTED_HUE, hue, hue_of_term};
use crate::figure::RunView;
use crate::figure::canvas::{BOX_PADDING, Canvas, LINE, text_width};
use crate::figure::look::{BAD, BARE, DASHED, GOOD, Look, MUTED, PLAIN, STROKE, STRONG, THICK, TINT};
use crate::geometry::{Point, point};

/// The distance from the top of a column to the first line of its header.
const HEADER_OFFSET: f64 = 10.0;
/// The distance from the last row to the first line of the result.
const RESULT_OFFSET: f64 = 9.0;
const CELL_GAP: f64 = 10.0;
/// A cell of this height has room for two lines of text.
const TWO_LINES_HEIGHT: f64 = 30.0;
/// How much wider than its cell the second line may be.
const DETAIL_OVERHANG: f64 = 6.0;
const OUTLINE_INSET: f64 = 2.0;
/// The room for the word "chosen" after a value.
const CHOSEN_WIDTH: f64 = 48.0;

pub(super) struct RoundColumn<'a> {
    figure: &'a VotesFigure<'a>,
    run: RunView<'a>,
    round: &'a VoteRound,
    /// The index of the round among all that the figure shows.
    index: usize,
    /// The index of the table that contains this column. There are several tables if the rounds don't fit side by side.
    table: usize,
    center_x: f64,
    width: f64,
}

impl<'a> RoundColumn<'a> {
    pub(super) fn new(figure: &'a VotesFigure<'a>, index: usize) -> Self {
        let column = index % figure.columns_per_table;
        Self {
            figure,
            run: figure.run,
            round: &figure.rounds[index],
            index,
            table: index / figure.columns_per_table,
            center_x: figure.left + figure.column_width * (column as f64 + 0.5),
            width: figure.column_width,
        }
    }

    pub(super) fn draw(&self, canvas: &mut Canvas) {
        self.draw_header(canvas);

        let cell_size = point(self.width - CELL_GAP, self.figure.row_height - CELL_GAP);
        for (row, &voter) in self.figure.voters.iter().enumerate() {
            let center = point(self.center_x, self.figure.row_y(self.table, row));
            self.cell(voter, cell_size.x).draw(canvas, center, cell_size);
        }

        if self.has_quorum() {
            self.outline_quorum(canvas);
        }
        self.draw_result(canvas);
    }

    fn draw_header(&self, canvas: &mut Canvas) {
        let y = self.figure.table_top(self.table) + HEADER_OFFSET;
        let is_too_wide = |text: &str| text_width(PLAIN, text) > self.width - BOX_PADDING;

        // If the round's leader is down, say so only in the header of the last round that it led.
        let leader = self.run.name(self.round.leader);
        let is_last_of_leader = self.figure.rounds[self.index + 1..]
            .iter()
            .all(|later| later.leader != self.round.leader);
        if is_last_of_leader && !self.run.world.is_up(self.round.leader) {
            let crashed = format!("{leader} crashed");
            let text = if is_too_wide(&crashed) {
                format!("{leader} down")
            } else {
                crashed
            };
            self.write(canvas, STRONG + BAD, y, &text);
        } else {
            self.write(canvas, STRONG + self.hue(), y, &format!("{leader} asks"));
        }

        self.write(canvas, Look::from(self.hue()), y + LINE, &self.title());

        let question = match self.round.id {
            RoundId::Accept(_, slot) if is_too_wide(&self.round.question) => &format!("slot {slot}"),
            RoundId::Prepare(_) if is_too_wide(&self.round.question) => "promise?",
            _ => &self.round.question,
        };
        self.write(canvas, PLAIN, y + 2.0 * LINE, question);
    }

    fn title(&self) -> String {
        match self.round.id {
            RoundId::Prepare(ballot) | RoundId::Accept(ballot, _) => format!("ballot {ballot}"),
            RoundId::Read(_) => "read quorum".into(),
            RoundId::Write(_) => "write quorum".into(),
            RoundId::Exchange(slot, _) => format!("slot {slot}"),
        }
    }

    fn hue(&self) -> Hue {
        match self.round.id {
            RoundId::Prepare(ballot) | RoundId::Accept(ballot, _) => hue_of_term(Term::Ballot(ballot)),
            RoundId::Read(_) | RoundId::Exchange(..) => hue(0),
            RoundId::Write(_) => hue(2),
        }
    }

    fn cell(&self, voter: NodeId, cell_width: f64) -> VoteCell {
        match self.round.vote(voter) {
            Some(Vote::Yes(reported)) => self.agreement_cell(voter, reported),
            Some(Vote::No(higher)) => {
                let mut detail = format!("promised {higher}");
                if text_width(PLAIN, &detail) > cell_width - 2.0 * BOX_PADDING {
                    detail = format!("saw {higher}");
                }
                VoteCell::new(STROKE, MUTED_HUE).headline("refuses").detail(detail)
            }
            Some(Vote::Lost(reason)) => VoteCell::new(STROKE + DASHED, BAD_HUE).detail(*reason),
            Some(Vote::Pending) => VoteCell::new(STROKE + DASHED, MUTED_HUE).detail("on its way"),
            None => VoteCell::new(STROKE + DASHED, Hue::Rule),
        }
    }

    /// Returns the cell for a voter that agreed. `reported` is the value in the voter's reply, or empty if the reply
    /// had none.
    fn agreement_cell(&self, voter: NodeId, reported: &str) -> VoteCell {
        let hue = self.hue();
        if self.round.stores_value() {
            VoteCell::new(TINT + THICK, hue)
                .headline(self.round.value_label())
                .detail("accepted")
        } else if reported.is_empty() && self.round.forgetful_voters.contains(&voter) {
            VoteCell::new(TINT, BAD_HUE).headline("forgot").detail("its vote")
        } else if reported.is_empty() {
            VoteCell::new(TINT, hue).detail("promises")
        } else if matches!(self.round.id, RoundId::Read(_)) {
            VoteCell::new(TINT, hue).headline(reported)
        } else {
            VoteCell::new(TINT, hue)
                .headline(format!("has {reported}"))
                .detail("promises")
        }
    }

    /// Draws an outline around each block of adjacent voters that agreed.
    fn outline_quorum(&self, canvas: &mut Canvas) {
        let look = if !self.round.stores_value() {
            STROKE
        } else if self.contradicts_chosen_value() {
            STROKE + THICK + BAD
        } else {
            STROKE + THICK + GOOD
        };

        let left = self.center_x - self.width / 2.0;
        let inset = point(OUTLINE_INSET, OUTLINE_INSET);
        let mut top = self.figure.table_top(self.table) + HEADER_HEIGHT;
        for block in self
            .figure
            .voters
            .chunk_by(|one, next| self.round.has_yes(*one) == self.round.has_yes(*next))
        {
            let height = self.figure.row_height * block.len() as f64;
            if self.round.has_yes(block[0]) {
                canvas.rect(look, point(left, top) + inset, point(self.width, height) - inset * 2.0);
            }
            top += height;
        }
    }

    fn draw_result(&self, canvas: &mut Canvas) {
        let voters = &self.figure.voters;
        let tally = format!("{} of {}", self.round.count_yes(voters), voters.len());
        let (look, result) = self.result();

        let y = self.figure.table_top(self.table) + self.figure.table_height() + RESULT_OFFSET;
        self.write(canvas, MUTED, y, &tally);
        self.write(canvas, look, y + LINE, &result);

        let leader = self.run.name(self.round.leader);
        canvas.describe(&format!(
            "{leader}, {}, {} {tally} agree: {result}",
            self.title(),
            self.round.question
        ));
    }

    /// Returns the CSS classes and the text for the round's result, such as "rejected" or "no majority".
    fn result(&self) -> (Look, String) {
        let voters = &self.figure.voters;
        let quorum_name = if self.quorum_size() == majority(voters) {
            "majority"
        } else {
            "quorum"
        };
        if self.round.count_no(voters) >= majority(voters) {
            return (STRONG + MUTED, "rejected".into());
        }
        if !self.has_quorum() {
            return (MUTED, format!("no {quorum_name}"));
        }

        match self.round.id {
            RoundId::Prepare(ballot) if self.has_led_with(ballot) => {
                (PLAIN, format!("{} leads", self.run.name(self.round.leader)))
            }
            RoundId::Prepare(_) | RoundId::Read(_) | RoundId::Exchange(..) => (PLAIN, quorum_name.into()),
            RoundId::Write(_) => (STRONG + GOOD, quorum_name.into()),
            RoundId::Accept(..) => {
                let look = if self.contradicts_chosen_value() {
                    STRONG + BAD
                } else {
                    STRONG + GOOD
                };
                let is_too_wide = text_width(PLAIN, self.round.value_label()) > self.width - CHOSEN_WIDTH;
                let text = if is_too_wide {
                    "chosen".into()
                } else {
                    format!("{} chosen", self.round.value_label())
                };
                (look, text)
            }
        }
    }

    fn quorum_size(&self) -> usize {
        let voters = u32::try_from(self.figure.voters.len()).unwrap_or(u32::MAX);
        let (read_quorum, write_quorum) = self.run.config.protocol.quorums(voters);
        if self.round.stores_value() {
            write_quorum as usize
        } else {
            read_quorum as usize
        }
    }

    fn has_quorum(&self) -> bool {
        self.round.count_yes(&self.figure.voters) >= self.quorum_size()
    }

    /// Whether an earlier round in the figure has chosen a different value for the same slot.
    fn contradicts_chosen_value(&self) -> bool {
        let voters = &self.figure.voters;
        self.figure.rounds[..self.index]
            .iter()
            .any(|earlier| earlier.count_yes(voters) >= majority(voters) && earlier.contradicts(self.round))
    }

    /// Whether the proposer has become leader with this ballot. A majority of promises doesn't imply that, because they
    /// may not have reached the proposer.
    fn has_led_with(&self, ballot: Ballot) -> bool {
        let states = self.run.player.past_server_states();
        states
            .iter()
            .filter(|state| state.node == self.round.leader)
            .filter_map(|state| state.status.as_ref())
            .any(|status| status.leads && status.term == Some(Term::Ballot(ballot)))
    }

    fn write(&self, canvas: &mut Canvas, look: Look, y: f64, text: &str) {
        canvas.text_in(look, point(self.center_x, y), self.width, text);
    }
}

/// A box that shows one voter's answer, in up to two lines.
struct VoteCell {
    /// The classes that set the fill and the border.
    shape: Look,
    tone: Hue,
    headline: String,
    /// A second line, which is dropped if the cell has a headline and no room for both.
    detail: String,
}

impl VoteCell {
    fn new(shape: Look, tone: Hue) -> Self {
        Self {
            shape,
            tone,
            headline: String::new(),
            detail: String::new(),
        }
    }

    fn headline(self, text: impl Into<String>) -> Self {
        Self {
            headline: text.into(),
            ..self
        }
    }

    fn detail(self, text: impl Into<String>) -> Self {
        Self {
            detail: text.into(),
            ..self
        }
    }

    fn draw(&self, canvas: &mut Canvas, center: Point, size: Point) {
        canvas.rect(self.shape + self.tone, center - size * 0.5, size);

        let text_tone = BARE + self.tone;
        let has_two_lines = !self.headline.is_empty() && !self.detail.is_empty() && size.y >= TWO_LINES_HEIGHT;
        let offset = if has_two_lines {
            point(0.0, LINE / 2.0)
        } else {
            Point::ORIGIN
        };
        canvas.text_in(STRONG + text_tone, center - offset, size.x, &self.headline);
        if has_two_lines || self.headline.is_empty() {
            canvas.text_in(text_tone, center + offset, size.x + DETAIL_OVERHANG, &self.detail);
        }
    }
}
