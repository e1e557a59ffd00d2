//! A history as bars, and the rules for an order of them.

use kvs_check::{Budget, Verdict};
use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::store::Guarantee;
use kvs_sim::check::Judge;
use kvs_sim::schedule::OrderTask;
use kvs_sim::{HistoryEvent, Operation};

use super::{OrderGame, OrderMove, sort};
use crate::colors::hue_of_client;
use crate::player::Player;

/// The most operations. More don't fit on a phone.
const BARS_MAX: usize = 8;
/// The distance between points on bars, in the unit of places. The axis shows the order of calls and replies, and is
/// not to scale.
const GAP: i32 = 100;

/// A history, the guarantee that it should show, and the checker's verdict.
#[derive(Clone, Debug, PartialEq)]
pub struct OrderPuzzle {
    pub(super) task: OrderTask,
    /// The name and the color of each client.
    pub(crate) lanes: Vec<(String, &'static str)>,
    pub(crate) keys: Vec<String>,
    /// The operations, in the order of their calls.
    pub(crate) bars: Vec<Bar>,
    /// The place of the right edge.
    pub(crate) width: i32,
    /// The operations that the checker names as proof that no order exists. Empty if one exists.
    pub(crate) proof: Vec<usize>,
}

/// A read or a write.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Bar {
    pub(crate) lane: usize,
    pub(crate) key: usize,
    pub(crate) is_write: bool,
    /// The value that it wrote or returned.
    value: Option<String>,
    /// The places of its call and its reply. Without a reply, it reaches to the right edge.
    pub(crate) from: i32,
    pub(crate) to: i32,
    pub(crate) is_answered: bool,
    /// One bit for each bar that must come before it.
    after: u8,
}

impl Bar {
    pub(crate) fn value(&self) -> &str {
        self.value.as_deref().unwrap_or("nothing")
    }

    pub(crate) fn middle(&self) -> i32 {
        self.from.midpoint(self.to)
    }
}

impl OrderPuzzle {
    /// Takes the history of a player. Returns None unless it has 2 to 8 operations, all of them puts, or gets that
    /// returned at most one value, and the game agrees with the checker about it. That can fail if a value is written
    /// twice, or if a client goes on after a write without a reply.
    pub fn new(task: &OrderTask, player: &Player) -> Option<Self> {
        let run = player.run()?;
        let operations = run.history.operations();
        if !(2..=BARS_MAX).contains(&operations.len()) {
            return None;
        }
        let proof = match Judge::new(run.config).judge_only(task.guarantee, &run, Budget::LIVE)?.verdict {
            Verdict::Holds => Vec::new(),
            Verdict::Broken(proof) => proof.operations,
            Verdict::Undecided(_) => return None,
        };
        let mut puzzle =
            Self { task: task.clone(), lanes: Vec::new(), keys: Vec::new(), bars: Vec::new(), width: 0, proof };
        for client in run.config.client_ids() {
            if operations.iter().any(|operation| operation.client() == client) {
                puzzle.lanes.push((player.names().name(client).into(), hue_of_client(run.config, client)));
            }
        }
        for operation in operations {
            puzzle.add(operation, player.names().name(operation.client()))?;
        }
        puzzle.lay_out(run.events_so_far());
        puzzle.constrain();

        let mut game = OrderGame::new(puzzle);
        game.play(OrderMove::Show);
        (game.is_legal() == game.has_order()).then_some(game.puzzle)
    }

    fn add(&mut self, operation: &Operation, client: &str) -> Option<()> {
        let (key, value) = match (operation.op(), operation.ended.as_ref().map(|ended| &ended.outcome)) {
            (KVSOperation::Put(key, value), _) => (key, Some(value)),
            (KVSOperation::Get(key), Some(Outcome::Ok(response))) => match response.values()? {
                values @ ([] | [_]) => (key, values.first()),
                _ => return None,
            },
            _ => return None,
        };
        if !self.keys.iter().any(|known| known == key.as_str()) {
            self.keys.push(key.as_str().into());
        }
        self.bars.push(Bar {
            lane: self.lanes.iter().position(|(name, _)| name == client)?,
            key: self.keys.iter().position(|known| known == key.as_str())?,
            is_write: operation.op().is_write(),
            value: value.map(ToString::to_string),
            from: 0,
            to: 0,
            is_answered: operation.is_answered(),
            after: 0,
        });
        Some(())
    }

    /// Places the calls and replies. Between a call and a reply, there is room for the points of all open operations.
    fn lay_out(&mut self, events: &[HistoryEvent]) {
        let (mut open, mut follows_call) = (0, false);
        for event in events {
            match *event {
                HistoryEvent::Called(index) => {
                    self.width += if index == 0 { 0 } else { GAP };
                    self.bars[index].from = self.width;
                    (open, follows_call) = (open + 1, true);
                }
                HistoryEvent::Returned(index) if self.bars[index].is_answered => {
                    self.width += if follows_call { (open + 2) * GAP } else { GAP };
                    self.bars[index].to = self.width;
                    (open, follows_call) = (open - 1, false);
                }
                HistoryEvent::Returned(_) => {}
            }
        }
        if open > 0 {
            self.width += (open + 1) * GAP;
        }
        for bar in self.bars.iter_mut().filter(|bar| !bar.is_answered) {
            bar.to = self.width;
        }
    }

    /// Finds what must come before each operation. This is all that the three guarantees differ in, besides whose
    /// reads count.
    fn constrain(&mut self) {
        let count = self.bars.len();
        for (first, second) in (0..count * count).map(|pair| (pair / count, pair % count)) {
            let (one, other) = (&self.bars[first], &self.bars[second]);
            let in_time = one.to < other.from;
            let in_session = in_time && one.lane == other.lane;
            let is_seen = one.is_write && !other.is_write && one.key == other.key && one.value == other.value;
            let precedes = match self.task.guarantee {
                Guarantee::Linearizability => in_time,
                Guarantee::CausalMemory => in_session || is_seen,
                _ => in_session,
            };
            self.bars[second].after |= u8::from(precedes) << first;
        }
        for (middle, last) in (0..count * count).map(|pair| (pair / count, pair % count)) {
            if self.must_precede(middle, last) {
                self.bars[last].after |= self.bars[middle].after;
            }
        }
    }

    /// Whether each point must stay on its bar.
    pub(crate) fn is_in_real_time(&self) -> bool {
        self.task.guarantee == Guarantee::Linearizability
    }

    /// Whether a read must come after the write that it saw, even if it doesn't count.
    pub(crate) fn is_causal(&self) -> bool {
        self.task.guarantee == Guarantee::CausalMemory
    }

    /// Returns the lanes that each need an order of their own, or just None if one order must serve all.
    pub(super) fn readers(&self) -> Vec<Option<usize>> {
        let reads = |lane: &usize| self.bars.iter().any(|bar| bar.lane == *lane && !bar.is_write);
        let readers: Vec<Option<usize>> = (0..self.lanes.len()).filter(reads).map(Some).collect();
        if self.is_causal() && !readers.is_empty() { readers } else { vec![None] }
    }

    pub(crate) fn must_precede(&self, first: usize, second: usize) -> bool {
        self.bars[second].after & (1 << first) != 0
    }

    /// Returns the distance that points keep. Off their bars, they carry their labels, and need more room.
    pub(super) fn gap(&self) -> i32 {
        if self.is_in_real_time() { GAP } else { self.width / (self.bars.iter().map(|_| 1).sum::<i32>() + 1) }
    }

    /// Returns the first and the last place for the point of a bar.
    pub(super) fn range(&self, bar: usize) -> (i32, i32) {
        let gap = self.gap();
        if self.is_in_real_time() {
            return (self.bars[bar].from + gap / 2, self.bars[bar].to - gap / 2);
        }
        let (mut least, mut most) = (gap / 2, self.width - gap / 2);
        for other in 0..self.bars.len() {
            least += gap * i32::from(self.must_precede(other, bar));
            most -= gap * i32::from(self.must_precede(bar, other));
        }
        (least, most)
    }

    /// Returns the value of a key after these operations.
    pub(super) fn value_after(&self, order: &[usize], key: usize) -> Option<&str> {
        let mut bars = order.iter().map(|bar| &self.bars[*bar]);
        bars.rfind(|bar| bar.is_write && bar.key == key)?.value.as_deref()
    }

    /// Whether a read returned the value that its key has after these operations.
    pub(super) fn fits(&self, order: &[usize], read: &Bar) -> bool {
        self.value_after(order, read.key) == read.value.as_deref()
    }

    /// Extends an order to all operations, so that the reads that count are right. Returns false if that is impossible.
    /// It prefers the order of the middles of the bars.
    pub(super) fn complete(&self, order: &mut Vec<usize>, counts: &dyn Fn(&Bar) -> bool) -> bool {
        let mut rest: Vec<usize> = (0..self.bars.len()).filter(|bar| !order.contains(bar)).collect();
        sort(&mut rest, &self.bars.iter().map(Bar::middle).collect::<Vec<i32>>());
        for &next in &rest {
            let is_ready = !rest.iter().any(|other| self.must_precede(*other, next));
            if is_ready && (!counts(&self.bars[next]) || self.fits(order, &self.bars[next])) {
                order.push(next);
                if self.complete(order, counts) {
                    return true;
                }
                order.pop();
            }
        }
        rest.is_empty()
    }
}
