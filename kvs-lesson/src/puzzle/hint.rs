//! Finds the fewest of the author's moves that still win from the reader's position.

use kvs_process::process::NodeId;
use kvs_sim::moves::{Move, MoveInput, Play};
use kvs_sim::{Fate, Input};

use super::Puzzle;

/// With up to this many servers, the reader may have given them other parts than the author.
const RENAMED_MAX: u32 = 3;

/// Advice for a reader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Hint {
    /// This move is the first of so many that win.
    Move(MoveInput, usize),
    /// The author's moves win only after this many of the reader's are taken back.
    GoBack(usize),
    /// The author's moves win from no position of this run.
    NoWay,
}

impl Puzzle {
    /// Returns advice for a run whose first `set_up` moves are not the reader's.
    pub(super) fn hint(&self, play: &Play, set_up: usize) -> Hint {
        let count = play.moves().len();
        for kept in (set_up..=count).rev() {
            let position = play.restarted().after(play.moves().take(kept));
            match self.plan(&position).as_deref() {
                Some(plan @ [first, ..]) if kept == count => return Hint::Move(first.clone(), plan.len()),
                Some(_) => return Hint::GoBack(count - kept),
                None => {}
            }
        }
        Hint::NoWay
    }

    /// Returns moves that win from a position: the shortest end of the solution that does, less what it doesn't need.
    fn plan(&self, position: &Play) -> Option<Vec<MoveInput>> {
        let orders = orders(position.runner().config().servers);
        let ends = (0..self.solution.len()).rev().flat_map(|start| orders.iter().map(move |order| (start, order)));
        let mut plan = ends.into_iter().find_map(|(start, order)| {
            let wanted = self.solution[start..].iter().map(|Move { action, .. }| renamed(action, order));
            self.follow(position, wanted)
        })?;
        let mut index = 0;
        while index < plan.len() {
            let others = plan.iter().enumerate().filter(|(other, _)| *other != index);
            match self.follow(position, others.map(|(_, action)| action.clone())) {
                Some(shorter) => plan = shorter,
                None => index += 1,
            }
        }
        Some(plan)
    }

    /// Makes the offered moves that are like these. Returns them if they win.
    fn follow(&self, position: &Play, wanted: impl Iterator<Item = MoveInput>) -> Option<Vec<MoveInput>> {
        let (mut play, mut made) = (position.clone(), Vec::new());
        for wanted in wanted {
            made.extend(self.offered_like(&wanted, &play).filter(|action| play.act(action.clone())));
        }
        (!made.is_empty() && self.is_decided(&play)).then_some(made)
    }

    /// Returns the move that a position offers in place of one of another run.
    pub(super) fn offered_like(&self, wanted: &MoveInput, play: &Play) -> Option<MoveInput> {
        if let MoveInput::Message(Fate::Deliver, wanted) = wanted {
            let names = self.deliverable(play).into_iter().map(|(.., sent)| &sent.name);
            let alike = names.filter(|name| (name.from, name.to, &name.kind) == (wanted.from, wanted.to, &wanted.kind));
            let best = alike.max_by_key(|name| name.content == wanted.content)?;
            return Some(MoveInput::Message(Fate::Deliver, best.clone()));
        }
        let is_like = |offered: &MoveInput| match (offered, wanted) {
            (
                MoveInput::Input(Input::Call { client, call }),
                MoveInput::Input(Input::Call { client: same, call: other }),
            ) => client == same && call.op == other.op,
            _ => offered == wanted,
        };
        let alike = self.offers(play).into_iter().map(|offer| offer.action).filter(is_like);
        alike.max_by_key(|offered| offered == wanted)
    }
}

/// Returns the ways to give the parts of the author's servers to those of the reader. The author's own comes first.
fn orders(servers: u32) -> Vec<Vec<NodeId>> {
    let rotated = |by, is_mirrored| {
        (0..servers)
            .map(|server| NodeId((if is_mirrored { servers - server } else { server } + by) % servers))
            .collect()
    };
    // Of three servers, each order is a rotation or its mirror image.
    let all = [false, true].into_iter().flat_map(|is_mirrored| (0..servers).map(move |by| rotated(by, is_mirrored)));
    all.take(if servers <= RENAMED_MAX { usize::MAX } else { 1 }).collect()
}

fn renamed(action: &MoveInput, order: &[NodeId]) -> MoveInput {
    let mut action = action.clone();
    let rename = |node: &mut NodeId| *node = order.get(node.index()).copied().unwrap_or(*node);
    match &mut action {
        MoveInput::Message(_, name) => [&mut name.from, &mut name.to].into_iter().for_each(rename),
        MoveInput::Reboot(node) | MoveInput::Input(Input::Fire { node, .. }) => rename(node),
        MoveInput::Input(_) => {}
    }
    action
}
