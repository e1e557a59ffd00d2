//! A reader's place in a puzzle: the moves so far, the store that they are played on, and the moment that is shown.

use std::rc::Rc;

use kvs_draw::figure::{Offer, WaitingMessage};
use kvs_process::store::ClusterConfig;
use kvs_sim::Fate;
use kvs_sim::moves::{MessageName, Move, MoveInput, Play};
use kvs_sim::schedule::Statement;
use kvs_sim::story::{Culprit, Story};

use super::{Hint, Puzzle};

/// The most moves of a run. With more, the first timers would fire by themselves.
const MOVES_MAX: usize = 200;

/// Something that a reader does in a puzzle.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Turn {
    /// Goes on to the next caption of the set-up, to the task, or to the next move of the ending.
    Next,
    /// Makes a move at the moment that is shown. Later moves are gone.
    Move(MoveInput),
    /// Delivers a message, and then its answer.
    Exchange(MessageName),
    /// Takes back this many of the reader's moves before the moment that is shown.
    Undo(usize),
    /// Takes back all of the reader's moves.
    Reset,
    /// Asks for a hint.
    Hint,
    /// Replaces the reader's moves by the author's.
    ShowMe,
    /// Replaces the reader's moves by those of an earlier visit.
    Restore(Vec<Move>),
    /// Shows the moment after this many moves, with those of the set-up.
    Show(usize),
}

/// A reader's place in a puzzle.
#[derive(Clone)]
pub struct Attempt {
    puzzle: Rc<Puzzle>,
    /// The reader's moves. After a change of the store, some may not be possible, and are left out of `play`.
    moves: Vec<Move>,
    /// The set-up, the reader's moves and the ending, on the present store.
    play: Play,
    /// The number of moves of `play` that are of the set-up.
    set_up: usize,
    /// The number of moves of `play` before its ending.
    before_ending: usize,
    is_ending: bool,
    story: Story,
    is_won: bool,
    /// The beginning of `play` that is shown.
    shown: Play,
    /// The number of captions of the set-up that the reader has left behind.
    captions_read: usize,
    hint: Option<Hint>,
    /// The ID of the move in which the reader's moves went wrong when they last won, with the culprit.
    weak_point: Option<(u32, Culprit)>,
}

impl Attempt {
    /// Begins a puzzle at the first caption of its set-up.
    pub fn new(puzzle: Rc<Puzzle>) -> Self {
        let play = puzzle.start(&puzzle.config);
        let mut attempt = Self {
            story: Story::of_moves(&play, 0),
            shown: play.clone(),
            play,
            puzzle,
            moves: Vec::new(),
            set_up: 0,
            before_ending: 0,
            is_ending: false,
            is_won: false,
            captions_read: 0,
            hint: None,
            weak_point: None,
        };
        attempt.replay(&attempt.puzzle.config.clone());
        attempt
    }

    /// Returns a puzzle after the author's moves.
    pub fn solved(puzzle: Rc<Puzzle>) -> Self {
        let mut attempt = Self::new(puzzle);
        attempt.take(Turn::ShowMe);
        attempt
    }

    /// Returns the puzzle.
    pub fn puzzle(&self) -> &Rc<Puzzle> {
        &self.puzzle
    }

    /// Returns the whole run: the set-up, the reader's moves, and the ending if they have led to one.
    pub fn play(&self) -> &Play {
        &self.play
    }

    /// Returns the run up to the moment that is shown.
    pub fn shown(&self) -> &Play {
        &self.shown
    }

    /// Returns the number of moves of the set-up.
    pub fn set_up(&self) -> usize {
        self.set_up
    }

    /// Returns the number of the reader's moves in the run.
    pub fn moves_made(&self) -> usize {
        self.before_ending - self.set_up
    }

    /// Whether the ending is being shown, move by move. [`Turn::Next`] shows the next one.
    pub fn is_ending(&self) -> bool {
        self.is_ending
    }

    /// Returns a caption for each move of the whole run.
    pub fn story(&self) -> &Story {
        &self.story
    }

    /// Returns the caption of the set-up that is shown, with its index. None when it is the reader's turn.
    pub fn caption(&self) -> Option<(usize, &str)> {
        self.puzzle.captions.get(self.captions_read).map(|(text, _)| (self.captions_read, text.as_str()))
    }

    /// Whether the whole run reaches the goals.
    pub fn is_won(&self) -> bool {
        self.is_won
    }

    /// Whether the store differs from the one that the puzzle's texts are about.
    pub fn is_switched(&self) -> bool {
        self.play.runner().config() != self.puzzle.start(&self.puzzle.config).runner().config()
    }

    /// Whether the reader's moves have won on another store than the present one, and don't on this one.
    pub fn is_repelled(&self) -> bool {
        !self.is_won && self.weak_point.is_some()
    }

    /// Returns the step in which the run goes wrong, if it is won. If it is [repelled](Self::is_repelled), that is the
    /// step that went wrong on the other store.
    pub fn culprit(&self) -> Option<Culprit> {
        let (id, culprit) = self.weak_point.as_ref()?;
        Some(Culprit { step: self.play.moves().position(|made| made.id == *id)?, ..culprit.clone() })
    }

    /// Returns how many of the reader's moves aren't possible on the present store.
    pub fn impossible_moves(&self) -> usize {
        self.moves.len() - self.moves_made()
    }

    /// Returns the hint that the reader has asked for in this position.
    pub fn hint(&self) -> Option<&Hint> {
        self.hint.as_ref()
    }

    /// Whether the reader can make a move at the moment that is shown.
    pub fn is_open(&self) -> bool {
        let shown = self.shown.moves().len();
        let is_over = self.is_won && shown >= self.before_ending;
        self.caption().is_none() && (self.set_up..MOVES_MAX).contains(&shown) && !is_over
    }

    /// Returns the buttons that work at the moment that is shown.
    pub fn offers(&self) -> Vec<Offer> {
        if self.is_open() { self.puzzle.offers(&self.shown) } else { Vec::new() }
    }

    /// Returns the messages that wait at the moment that is shown, oldest first.
    pub fn inbox(&self) -> Vec<WaitingMessage> {
        if self.is_open() || self.caption().is_some() { self.puzzle.inbox(&self.shown) } else { Vec::new() }
    }

    /// Returns the move that the reader can make in place of one of the author's.
    pub fn offered_like(&self, wanted: &MoveInput) -> Option<MoveInput> {
        if self.is_open() { self.puzzle.offered_like(wanted, &self.shown) } else { None }
    }

    /// Plays the reader's moves on another store, such as one with a rule on.
    pub fn switch(&mut self, config: &ClusterConfig) {
        self.captions_read = self.puzzle.captions.len();
        self.replay(config);
    }

    /// Takes a turn. Does nothing if it isn't possible now.
    pub fn take(&mut self, turn: Turn) {
        let (store, shown) = (self.play.runner().config().clone(), self.shown.moves().len());
        let mut next = self.shown.clone();
        let is_move = matches!(turn, Turn::Move(_) | Turn::Exchange(_));
        self.moves = match turn {
            Turn::Next if self.is_ending => return self.show_ending(shown + 1),
            Turn::Next => {
                self.captions_read = (self.captions_read + 1).min(self.puzzle.captions.len());
                return self.show(usize::MAX);
            }
            Turn::Show(moves) => return self.show(moves),
            Turn::Hint => return self.hint = self.is_open().then(|| self.puzzle.hint(&self.shown, self.set_up)),
            Turn::Move(action) if self.is_open() && next.act(action.clone()) => self.own_moves(&next, usize::MAX),
            Turn::Exchange(name) if self.is_open() && next.act(MoveInput::Message(Fate::Deliver, name.clone())) => {
                if let Some(answer) = self.puzzle.answer(&next)
                    && !self.puzzle.is_decided(&next)
                {
                    next.act(answer);
                }
                self.own_moves(&next, usize::MAX)
            }
            Turn::Move(_) | Turn::Exchange(_) => return,
            Turn::Undo(moves) => self.own_moves(&next, shown.min(self.before_ending).saturating_sub(moves)),
            Turn::Reset => Vec::new(),
            Turn::ShowMe => self.puzzle.without_ending(&self.puzzle.solution).to_vec(),
            Turn::Restore(moves) => self.puzzle.without_ending(&moves).to_vec(),
        };
        self.weak_point = None;
        self.switch(&store);
        if is_move && self.is_won {
            self.show_ending(self.before_ending);
        }
    }

    fn show_ending(&mut self, moves: usize) {
        self.show(moves);
        self.is_ending = moves < self.play.moves().len();
    }

    /// Returns the moves after the set-up among the first `count` of a run.
    fn own_moves(&self, play: &Play, count: usize) -> Vec<Move> {
        play.moves().take(count).skip(self.set_up).cloned().collect()
    }

    fn replay(&mut self, config: &ClusterConfig) {
        let set_up = self.puzzle.start(config).after(&self.puzzle.set_up);
        self.set_up = set_up.moves().len();
        let play = set_up.after(&self.moves);
        self.before_ending = play.moves().len();
        self.play = self.puzzle.with_ending(&play).unwrap_or(play);
        (self.story, self.is_won) = (Story::of_moves(&self.play, self.set_up), self.puzzle.is_won(&self.play));
        if self.is_won {
            // The usual checks don't judge a guarantee that the store doesn't claim.
            let breaks = |goal: &Statement| matches!(goal, Statement::ExpectVerdict { holds: false, .. });
            if self.story.culprit.is_none() && self.puzzle.task.goals.iter().any(breaks) {
                self.story = Story::of_play(&self.play, self.set_up, Some(self.play.runner().now()));
            }
            let with_id = |culprit: Culprit| Some((self.play.moves().nth(culprit.step)?.id, culprit));
            self.weak_point = self.story.culprit.clone().and_then(with_id);
        }
        self.show(usize::MAX);
    }

    /// Shows the moment after some moves, but none that the captions haven't reached.
    fn show(&mut self, moves: usize) {
        let last = self.puzzle.captions.get(self.captions_read).map_or(usize::MAX, |(_, end)| *end);
        self.shown = self.play.restarted().after(self.play.moves().take(moves.min(last)));
        self.hint = None;
        self.is_ending = false;
    }
}
