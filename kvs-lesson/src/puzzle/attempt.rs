//! A reader's progress in a puzzle.
//!
//! The run of an [`Attempt`] has three sections: the author's setup, the reader's moves, and possibly an ending, which
//! the puzzle plays automatically once the win is certain. The run is rebuilt from the start whenever the moves or the
//! store's configuration change, so a reader can try a winning attack against a fixed store. The reader can also step
//! back, in which case only a prefix of the run is shown.

use std::rc::Rc;

use kvs_draw::figure::{Offer, WaitingMessage};
use kvs_explain::story::{Culprit, Story};
use kvs_process::store::ClusterConfig;
use kvs_search::moves::{MessageName, Move, MoveInput, Play};
use kvs_sim::Fate;

use super::{Hint, Puzzle, PuzzleResult};

/// The maximum number of moves in a run. Each move takes a little simulated time, so in a longer run, timers would
/// start to fire by themselves.
const MOVES_MAX: usize = 200;

/// Something that a reader does in a puzzle: making a move, or using one of the controls around the picture.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Turn {
    /// Goes on to the next caption of the setup, or to the next move that has been made.
    Next,
    /// Goes back by one move, or else to the previous caption of the setup.
    Previous,
    /// Lets the reader move again after a changed store has repelled her attack.
    PlayOn,
    /// Makes a move at the moment that is shown, discarding any later moves.
    Move(MoveInput),
    /// Delivers a message, and then the reply to it.
    Exchange(MessageName),
    /// Takes back this many of the reader's moves, counting back from the moment that is shown.
    Undo(usize),
    /// Takes back all of the reader's moves.
    Reset,
    /// Asks for a hint.
    Hint,
    /// Replaces the reader's moves with the author's solution.
    ShowMe,
    /// Replaces the reader's moves with moves that were saved during an earlier visit.
    Restore(Vec<Move>),
    /// Shows the run after this many moves, including the moves that lead to the starting position.
    Show(usize),
    /// Shows this many more moves, or fewer if the number is negative.
    Step(isize),
}

/// A reader's moves in a puzzle, and the run that results from them.
#[derive(Clone)]
pub struct Attempt {
    puzzle: Rc<Puzzle>,
    /// The reader's moves. After the configuration has changed, some may be impossible, and are left out of `play`.
    moves: Vec<Move>,
    /// The whole run, played with the current configuration.
    play: Play,
    /// How many moves of `play` lead to the puzzle's starting position.
    setup_len: usize,
    /// The index in `play` at which the reader's moves end. Any later moves are the *ending*, which the puzzle plays
    /// automatically to complete a win.
    ending_start: usize,
    /// Whether the reader is stepping through the automatic moves that complete a win.
    is_ending: bool,
    story: Story,
    /// The words for the run, if it reaches the goals.
    result: Option<PuzzleResult>,
    /// The prefix of `play` that is shown.
    shown: Play,
    /// How many of the puzzle's introductory captions the reader has moved past.
    captions_read: usize,
    hint: Option<Hint>,
    /// The move in which the store went wrong, the last time that `moves` won the puzzle. It is kept when the
    /// configuration changes, so that the reader can see what a fixed store does in the same move.
    culprit_move: Option<CulpritMove>,
}

/// The move in which the store goes wrong.
#[derive(Clone)]
struct CulpritMove {
    /// The ID of the move. Unlike the index in `culprit`, it stays the same if a replay leaves out impossible moves.
    move_id: u32,
    culprit: Culprit,
}

impl Attempt {
    /// Starts an attempt at `puzzle`, at its starting position.
    pub fn new(puzzle: Rc<Puzzle>) -> Self {
        let play = puzzle.start(&puzzle.config);
        // Start with an empty run. `replay` then adds the moves that lead to the starting position.
        let mut attempt = Self {
            story: play.story(0),
            shown: play.clone(),
            play,
            captions_read: puzzle.captions.len(),
            puzzle,
            moves: Vec::new(),
            setup_len: 0,
            ending_start: 0,
            is_ending: false,
            result: None,
            hint: None,
            culprit_move: None,
        };
        attempt.replay(&attempt.puzzle.config.clone());
        attempt
    }

    /// Returns an attempt in which the author's solution has been played.
    pub fn solved(puzzle: Rc<Puzzle>) -> Self {
        let mut attempt = Self::new(puzzle);
        attempt.take(Turn::ShowMe);
        attempt
    }

    /// Returns the puzzle.
    pub fn puzzle(&self) -> &Rc<Puzzle> {
        &self.puzzle
    }

    /// Returns the whole run: the moves that lead to the starting position, the reader's moves, and any automatic moves
    /// that complete a win.
    pub fn play(&self) -> &Play {
        &self.play
    }

    /// Returns the run up to the moment that is shown.
    pub fn shown(&self) -> &Play {
        &self.shown
    }

    /// Returns the number of moves that lead to the starting position.
    pub fn setup_len(&self) -> usize {
        self.setup_len
    }

    /// Returns the number of the reader's moves in the run.
    pub fn moves_made(&self) -> usize {
        self.ending_start - self.setup_len
    }

    /// Returns the number of automatic moves that complete a win.
    pub fn ending_len(&self) -> usize {
        self.play.moves().len() - self.ending_start
    }

    /// Whether the reader is stepping through the automatic moves that complete a win. If so, [`Turn::Next`] shows the
    /// next move.
    pub fn is_ending(&self) -> bool {
        self.is_ending
    }

    /// Returns a caption for each move of the whole run.
    pub fn story(&self) -> &Story {
        &self.story
    }

    /// Returns the index and text of the setup caption that is shown, or `None` once it is the reader's turn.
    pub fn caption(&self) -> Option<(usize, &str)> {
        self.puzzle
            .captions
            .get(self.captions_read)
            .map(|caption| (self.captions_read, caption.text.as_str()))
    }

    /// Whether [`Turn::Previous`] leads anywhere.
    pub fn has_previous(&self) -> bool {
        self.captions_read > 0 || self.shown.moves().len() > self.setup_len
    }

    /// Whether [`Turn::Next`] leads anywhere.
    pub fn has_next(&self) -> bool {
        self.caption().is_some() || self.shown.moves().len() < self.play.moves().len()
    }

    /// Whether the whole run reaches the goals.
    pub fn is_won(&self) -> bool {
        self.result.is_some()
    }

    /// Returns the words for the whole run, if it reaches the goals.
    pub fn result(&self) -> Option<&PuzzleResult> {
        self.result.as_ref()
    }

    /// Whether the store's configuration differs from the author's, which the puzzle's texts describe.
    pub fn has_changed_config(&self) -> bool {
        self.play.runner().config() != self.puzzle.start(&self.puzzle.config).runner().config()
    }

    /// Whether the reader's moves won with an earlier configuration, but don't win with the current one.
    pub fn is_repelled(&self) -> bool {
        !self.is_won() && self.culprit_move.is_some()
    }

    /// Returns the step in which the store goes wrong in a winning run. If the attack is [repelled](Self::is_repelled),
    /// returns the step that went wrong with the earlier configuration.
    pub fn culprit(&self) -> Option<Culprit> {
        let CulpritMove { move_id, culprit } = self.culprit_move.as_ref()?;
        let step = self.play.moves().position(|made| made.id == *move_id)?;
        Some(Culprit {
            step,
            ..culprit.clone()
        })
    }

    /// Returns how many of the reader's moves are impossible with the current configuration.
    pub fn impossible_moves(&self) -> usize {
        self.moves.len() - self.moves_made()
    }

    /// Returns the hint that the reader has asked for in this position.
    pub fn hint(&self) -> Option<&Hint> {
        self.hint.as_ref()
    }

    /// Whether the reader can make a move at the moment that is shown.
    pub fn can_move(&self) -> bool {
        let shown = self.shown.moves().len();
        // An attack that has failed is shown like one that has won: with all of the picture for its moves.
        let is_over = (self.is_won() || self.is_repelled()) && shown >= self.ending_start;
        self.caption().is_none() && (self.setup_len..MOVES_MAX).contains(&shown) && !is_over
    }

    /// Returns the buttons that work at the moment that is shown.
    pub fn offers(&self) -> Vec<Offer> {
        if self.can_move() {
            self.puzzle.offers(&self.shown)
        } else {
            Vec::new()
        }
    }

    /// Returns the messages that are waiting to be delivered at the moment that is shown, oldest first.
    pub fn inbox(&self) -> Vec<WaitingMessage> {
        if self.can_move() || self.caption().is_some() {
            self.puzzle.inbox(&self.shown)
        } else {
            Vec::new()
        }
    }

    /// Returns the available move that best matches `wanted`, a move from another run such as the author's.
    pub fn closest_move(&self, wanted: &MoveInput) -> Option<MoveInput> {
        if self.can_move() {
            self.puzzle.closest_move(wanted, &self.shown)
        } else {
            None
        }
    }

    /// Replays the reader's moves with another configuration, for example with a safety rule switched on. Skips any
    /// captions of the setup that the reader hasn't seen yet.
    pub fn replay_with(&mut self, config: &ClusterConfig) {
        self.captions_read = self.puzzle.captions.len();
        self.replay(config);
    }

    /// Carries out the reader's `turn`, such as a move or an undo. Does nothing if that isn't currently possible.
    pub fn take(&mut self, turn: Turn) {
        let shown = self.shown.moves().len();
        match turn {
            Turn::Next if self.is_ending => self.show_ending(shown + 1),
            Turn::Next if self.caption().is_some() => self.show_caption(self.captions_read + 1),
            Turn::Next => self.show(shown + 1),
            Turn::Previous if shown > self.setup_len => self.show(shown - 1),
            Turn::Previous => self.show_caption(self.captions_read.saturating_sub(1)),
            Turn::PlayOn if self.is_repelled() => self.culprit_move = None,
            Turn::PlayOn => {}
            Turn::Show(count) => self.show(count),
            Turn::Step(offset) => self.show(shown.saturating_add_signed(offset)),
            Turn::Hint => self.hint = self.can_move().then(|| self.puzzle.hint(&self.shown, self.setup_len)),
            Turn::Move(action) => {
                if let Some(next) = self.try_move(action) {
                    self.adopt(&next);
                }
            }
            Turn::Exchange(name) => self.exchange(name),
            Turn::Undo(count) => {
                let kept = shown.min(self.ending_start).saturating_sub(count);
                let moves = self.shown.moves().take(kept).skip(self.setup_len).cloned().collect();
                self.replace_moves(moves);
            }
            Turn::Reset => self.replace_moves(Vec::new()),
            Turn::ShowMe => self.replace_moves(self.puzzle.without_ending(&self.puzzle.solution).to_vec()),
            Turn::Restore(moves) => self.replace_moves(self.puzzle.without_ending(&moves).to_vec()),
        }
    }

    /// Delivers a message and then its reply. The reply is left out if the first delivery is enough to win.
    fn exchange(&mut self, name: MessageName) {
        let Some(mut next) = self.try_move(MoveInput::Message(Fate::Deliver, name)) else {
            return;
        };
        if let Some(reply) = self.puzzle.reply_delivery(&next)
            && !self.puzzle.is_decided(&next)
        {
            next.act(reply);
        }
        self.adopt(&next);
    }

    /// Returns a copy of the shown run with one more move, or `None` if that move is impossible.
    fn try_move(&self, action: MoveInput) -> Option<Play> {
        if !self.can_move() {
            return None;
        }
        let mut next = self.shown.clone();
        let was_made = next.act(action);
        was_made.then_some(next)
    }

    /// Replaces the reader's moves with those of `next`. If they win, lets the reader step through any automatic moves
    /// that follow.
    fn adopt(&mut self, next: &Play) {
        self.replace_moves(next.moves().skip(self.setup_len).cloned().collect());
        if self.is_won() {
            self.show_ending(self.ending_start);
        }
    }

    fn replace_moves(&mut self, moves: Vec<Move>) {
        self.moves = moves;
        self.culprit_move = None;
        let config = self.play.runner().config().clone();
        self.replay_with(&config);
    }

    /// Rebuilds the run from the start, along with everything that is derived from it.
    fn replay(&mut self, config: &ClusterConfig) {
        let start = self.puzzle.start(config).after(&self.puzzle.setup);
        self.setup_len = start.moves().len();
        let play = start.after(&self.moves);
        self.ending_start = play.moves().len();
        self.play = self.puzzle.with_ending(&play).unwrap_or(play);

        let is_won = self.puzzle.is_won(&self.play);
        self.story = self.puzzle.story(&self.play, self.setup_len, is_won);
        let culprit = self.story.culprit.as_ref().map(|culprit| culprit.node);
        self.result = is_won.then(|| self.puzzle.result(&self.play, self.setup_len, culprit));
        if is_won {
            self.culprit_move = self.find_culprit_move();
        }
        self.show_latest();
    }

    fn find_culprit_move(&self) -> Option<CulpritMove> {
        let culprit = self.story.culprit.clone()?;
        let move_id = self.play.moves().nth(culprit.step)?.id;
        Some(CulpritMove { move_id, culprit })
    }

    /// Like [`Self::show`], but lets [`Turn::Next`] go on to the next move if there is one.
    fn show_ending(&mut self, count: usize) {
        self.show(count);
        self.is_ending = count < self.play.moves().len();
    }

    /// Shows the setup up to the caption with this index, or all of it after the last.
    fn show_caption(&mut self, index: usize) {
        self.captions_read = index;
        self.show(self.setup_len);
    }

    fn show_latest(&mut self) {
        let count = self.play.moves().len();
        self.show(count);
    }

    /// Shows the run after `count` moves. While an introductory caption is displayed, shows no more moves than that
    /// caption covers.
    fn show(&mut self, mut count: usize) {
        if let Some(caption) = self.puzzle.captions.get(self.captions_read) {
            count = count.min(caption.end);
        }
        self.shown = self.play.restarted().after(self.play.moves().take(count));
        self.hint = None;
        self.is_ending = false;
    }
}
