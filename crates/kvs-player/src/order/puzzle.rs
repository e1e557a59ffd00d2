//! A history of reads and writes, and the constraints that a consistency guarantee puts on their order.
//!
//! Each client has a *lane*, on which each of its operations is a *bar* from call to reply. The reader orders the
//! operations by moving a *point* for each along the x axis. The x coordinates preserve the order of calls and replies,
//! but are not proportional to time. An order *explains* a read if the read returned the value of the last write to its
//! key in that order.

use kvs_check::{Budget, Verdict};
use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::store::Guarantee;
use kvs_sim::check::Judge;
use kvs_sim::schedule::OrderTask;
use kvs_sim::{HistoryEvent, Operation};

use super::{OrderGame, OrderMove};
use crate::player::Player;

/// The maximum number of operations. More wouldn't fit on a phone, or into [`OrderBar::predecessors`].
const BARS_MAX: usize = 8;
/// The room along the x axis for one point, the handle that shows when an operation takes effect.
const POINT_WIDTH: i32 = 100;

/// A history, the guarantee to check it against, and the checker's verdict.
#[derive(Clone, Debug, PartialEq)]
pub struct OrderPuzzle {
    pub(super) task: OrderTask,
    /// The clients that have called an operation.
    pub lanes: Vec<ClientLane>,
    /// The keys that the operations read or write.
    pub keys: Vec<String>,
    /// The operations, in the order of their calls.
    pub bars: Vec<OrderBar>,
    /// The x coordinate of the right edge.
    pub width: i32,
    /// The operations that the checker names as proof that no order exists. Empty if one exists.
    pub proof: Vec<usize>,
}

/// A client that takes part in the history.
#[derive(Clone, Debug, PartialEq)]
pub struct ClientLane {
    /// The name that the reader sees.
    pub name: String,
    /// The index of the client among all clients, including those without a lane.
    pub client_index: u32,
}

/// A read or a write.
#[derive(Clone, Debug, PartialEq)]
pub struct OrderBar {
    /// An index into [`OrderPuzzle::lanes`].
    pub lane: usize,
    /// An index into [`OrderPuzzle::keys`].
    pub key: usize,
    /// Whether the operation is a write rather than a read.
    pub is_write: bool,
    /// The value that was written or read. None if a read found no value.
    value: Option<String>,
    /// The x coordinate of the call.
    pub from: i32,
    /// The x coordinate of the reply, or the right edge if there was no reply.
    pub to: i32,
    /// Whether the client got a reply.
    pub is_answered: bool,
    /// The operations that must come before this one, as a bit set of indices into `OrderPuzzle::bars`.
    predecessors: u8,
}

impl OrderBar {
    /// The value that was written or read, or "nothing".
    pub fn value(&self) -> &str {
        self.value.as_deref().unwrap_or("nothing")
    }

    /// The x coordinate halfway between the call and the reply.
    pub fn middle(&self) -> i32 {
        self.from.midpoint(self.to)
    }
}

impl OrderPuzzle {
    /// Creates a puzzle from a player's history, or returns None if the history isn't suitable.
    ///
    /// The history must have 2 to 8 operations. Each must be a put, or a get that returned at most one value.
    ///
    /// The game must also reach the same verdict as the consistency checker. The two can disagree if a value is written
    /// twice, or if a client continues after a write that got no reply.
    pub fn new(task: &OrderTask, player: &Player) -> Option<Self> {
        let run = player.checked_run()?;
        let operations = run.history.operations();
        if !(2..=BARS_MAX).contains(&operations.len()) {
            return None;
        }
        let judgment = Judge::new(run.config).judge_only(task.guarantee, &run, Budget::LIVE)?;
        let proof = match judgment.verdict {
            Verdict::Holds => Vec::new(),
            Verdict::Broken(proof) => proof.operations,
            Verdict::Undecided(_) => return None,
        };

        let mut puzzle = Self {
            task: task.clone(),
            lanes: client_lanes(player, operations),
            keys: Vec::new(),
            bars: Vec::new(),
            width: 0,
            proof,
        };
        for operation in operations {
            puzzle.add_bar(operation, player.names().name(operation.client()))?;
        }
        puzzle.lay_out(run.events_so_far());
        puzzle.add_constraints();

        // Solve the puzzle once, to see whether the game agrees with the checker.
        let mut game = OrderGame::new(puzzle);
        game.play(OrderMove::ShowSolution);
        (game.is_valid() == game.has_order()).then_some(game.puzzle)
    }

    /// Adds a bar, and leaves its coordinates to [`Self::lay_out`]. Returns None if the game can't show this kind of
    /// operation.
    fn add_bar(&mut self, operation: &Operation, client: &str) -> Option<()> {
        let outcome = operation.ended.as_ref().map(|ended| &ended.outcome);
        let (key, value) = match (operation.op(), outcome) {
            (KVSOperation::Put(key, value), _) => (key, Some(value)),
            (KVSOperation::Get(key), Some(Outcome::Ok(response))) => match response.values()? {
                [] => (key, None),
                [value] => (key, Some(value)),
                _ => return None,
            },
            _ => return None,
        };

        if !self.keys.iter().any(|known| known == key.as_str()) {
            self.keys.push(key.as_str().into());
        }
        self.bars.push(OrderBar {
            lane: self.lanes.iter().position(|lane| lane.name == client)?,
            key: self.keys.iter().position(|known| known == key.as_str())?,
            is_write: operation.op().is_write(),
            value: value.map(ToString::to_string),
            from: 0,
            to: 0,
            is_answered: operation.is_answered(),
            predecessors: 0,
        });
        Some(())
    }

    /// Places the calls and replies from left to right.
    fn lay_out(&mut self, events: &[HistoryEvent]) {
        let mut pending = 0;
        let mut follows_call = false;
        for event in events {
            match *event {
                HistoryEvent::Called(index) => {
                    if index > 0 {
                        self.width += POINT_WIDTH;
                    }
                    self.bars[index].from = self.width;
                    pending += 1;
                    follows_call = true;
                }
                HistoryEvent::Returned(index) if self.bars[index].is_answered => {
                    // If this reply directly follows a call, all pending operations overlap in the gap between the two.
                    // The reader may put all of their points there, so leave room for that, plus a margin on either
                    // side.
                    self.width += if follows_call {
                        (pending + 2) * POINT_WIDTH
                    } else {
                        POINT_WIDTH
                    };
                    self.bars[index].to = self.width;
                    pending -= 1;
                    follows_call = false;
                }
                HistoryEvent::Returned(_) => {}
            }
        }

        // Leave room at the right end, because an operation without a reply may take effect after all others.
        if pending > 0 {
            self.width += (pending + 1) * POINT_WIDTH;
        }
        for bar in self.bars.iter_mut().filter(|bar| !bar.is_answered) {
            bar.to = self.width;
        }
    }

    /// Computes the predecessors of each bar. The bars must already be laid out, because their coordinates tell which
    /// operations overlap in time.
    fn add_constraints(&mut self) {
        let count = self.bars.len();
        for first in 0..count {
            for second in 0..count {
                if self.directly_precedes(&self.bars[first], &self.bars[second]) {
                    self.bars[second].predecessors |= 1 << first;
                }
            }
        }

        // Take the transitive closure, by Warshall's algorithm.
        for middle in 0..count {
            for last in 0..count {
                if self.must_precede(middle, last) {
                    self.bars[last].predecessors |= self.bars[middle].predecessors;
                }
            }
        }
    }

    /// Whether the guarantee requires `first` to come before `second`, regardless of any other operations.
    fn directly_precedes(&self, first: &OrderBar, second: &OrderBar) -> bool {
        let in_real_time = first.to < second.from;
        let in_program_order = in_real_time && first.lane == second.lane;
        let reads_from = first.is_write && !second.is_write && first.key == second.key && first.value == second.value;
        match self.task.guarantee {
            Guarantee::Linearizability => in_real_time,
            Guarantee::CausalMemory => in_program_order || reads_from,
            _ => in_program_order,
        }
    }

    /// Whether the guarantee respects real time, so that each operation must take effect between its call and its
    /// reply.
    pub fn is_in_real_time(&self) -> bool {
        self.task.guarantee == Guarantee::Linearizability
    }

    /// Whether the guarantee is causal consistency. Each client then has its own order of all operations, and in every
    /// order a read must come after the write that it saw.
    pub fn is_causal(&self) -> bool {
        self.task.guarantee == Guarantee::CausalMemory
    }

    /// Returns the clients that need their own order of the operations, as indices into `lanes`. The list is empty if
    /// all clients share one order.
    pub(super) fn lanes_with_own_order(&self) -> Vec<usize> {
        if !self.is_causal() {
            return Vec::new();
        }
        let has_read = |lane: &usize| self.bars.iter().any(|bar| bar.lane == *lane && !bar.is_write);
        (0..self.lanes.len()).filter(has_read).collect()
    }

    pub(super) fn must_precede(&self, first: usize, second: usize) -> bool {
        self.bars[second].predecessors & (1 << first) != 0
    }

    /// Returns the distance that neighboring points keep from each other.
    pub(super) fn point_spacing(&self) -> i32 {
        if self.is_in_real_time() {
            return POINT_WIDTH;
        }
        // Without real-time constraints, an operation's labels move with its point, so the points need more room.
        #[expect(clippy::cast_possible_truncation, reason = "there are at most `BARS_MAX` bars")]
        let count = self.bars.len() as i32;
        self.width / (count + 1)
    }

    /// Returns the smallest x that a bar's point can have. Under linearizability, that is near the start of the bar.
    /// Otherwise, the point can go anywhere that leaves room for the points that must precede it.
    pub(super) fn x_min(&self, bar: usize) -> i32 {
        let spacing = self.point_spacing();
        if self.is_in_real_time() {
            return self.bars[bar].from + spacing / 2;
        }
        let predecessors = (0..self.bars.len()).filter(|other| self.must_precede(*other, bar));
        let reserved: i32 = predecessors.map(|_| spacing).sum();
        spacing / 2 + reserved
    }

    /// Returns the largest x that a bar's point can have. This mirrors [`Self::x_min`].
    pub(super) fn x_max(&self, bar: usize) -> i32 {
        let spacing = self.point_spacing();
        if self.is_in_real_time() {
            return self.bars[bar].to - spacing / 2;
        }
        let successors = (0..self.bars.len()).filter(|other| self.must_precede(bar, *other));
        let reserved: i32 = successors.map(|_| spacing).sum();
        self.width - spacing / 2 - reserved
    }

    /// Returns the value of a key after the operations in `order`.
    pub(super) fn value_after(&self, order: &[usize], key: usize) -> Option<&str> {
        let last_write = order
            .iter()
            .map(|bar| &self.bars[*bar])
            .rfind(|bar| bar.is_write && bar.key == key)?;
        last_write.value.as_deref()
    }

    /// Whether a read returned the value that its key has after the operations in `order`.
    pub(super) fn explains(&self, order: &[usize], read: &OrderBar) -> bool {
        self.value_after(order, read.key) == read.value.as_deref()
    }

    /// Searches for an order that satisfies the guarantee's constraints, and in which each read selected by
    /// `must_explain` returned the latest write before it.
    pub(super) fn find_order(&self, must_explain: &dyn Fn(&OrderBar) -> bool) -> Option<Vec<usize>> {
        let mut order = Vec::new();
        let is_complete = self.complete_order(&mut order, must_explain);
        is_complete.then_some(order)
    }

    /// Extends `order` to all operations by backtracking. If that is impossible, leaves it unchanged and returns false.
    fn complete_order(&self, order: &mut Vec<usize>, must_explain: &dyn Fn(&OrderBar) -> bool) -> bool {
        // Try the bars from left to right, so that the result stays close to the order in real time.
        let mut remaining: Vec<usize> = (0..self.bars.len()).filter(|bar| !order.contains(bar)).collect();
        remaining.sort_by_key(|bar| self.bars[*bar].middle());

        for &next in &remaining {
            if remaining.iter().any(|other| self.must_precede(*other, next)) {
                continue;
            }
            if must_explain(&self.bars[next]) && !self.explains(order, &self.bars[next]) {
                continue;
            }
            order.push(next);
            if self.complete_order(order, must_explain) {
                return true;
            }
            order.pop();
        }
        remaining.is_empty()
    }
}

/// Returns a lane for each client that has called one of the operations.
fn client_lanes(player: &Player, operations: &[Operation]) -> Vec<ClientLane> {
    let config = player.config();
    config
        .client_ids()
        .filter(|client| operations.iter().any(|operation| operation.client() == *client))
        .map(|client| ClientLane {
            name: player.names().name(client).into(),
            client_index: client.0 - config.servers,
        })
        .collect()
}
