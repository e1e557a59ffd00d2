//! Finds a hint by adapting the author's solution to the reader's position.
//!
//! Instead of searching all possible moves, this tries ever longer suffixes of the solution until one wins, and then
//! drops the moves that aren't needed. The reader may have used the servers in other roles than the author did, for
//! example by electing another leader, so each suffix is also tried with the servers permuted.

use kvs_process::process::NodeId;
use kvs_search::moves::{MoveInput, Play};
use kvs_sim::Input;

use super::Puzzle;

/// The largest cluster for which all permutations of the servers are tried.
const PERMUTED_SERVERS_MAX: u32 = 3;

/// Advice for a reader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Hint {
    /// The reader can win from the current position.
    Move {
        /// The move to make next.
        action: MoveInput,
        /// How many moves it takes to win, including `action`.
        moves_to_win: usize,
    },
    /// The author's solution works only after the reader takes back this many moves.
    GoBack(usize),
    /// The author's solution doesn't work from any position of this run.
    NoWay,
}

impl Puzzle {
    /// Returns advice for `play`, whose first `setup_len` moves can't be taken back.
    pub(super) fn hint(&self, play: &Play, setup_len: usize) -> Hint {
        let count = play.moves().len();
        for kept in (setup_len..=count).rev() {
            let position = play.restarted().after(play.moves().take(kept));
            let Some(plan) = self.winning_suffix(&position) else {
                continue;
            };
            let plan = self.shorten(&position, plan);

            // A shortened plan may lead through positions from which no suffix wins. A reader who follows it goes on.
            let made: Vec<MoveInput> = play.moves().skip(kept).map(|made| made.action.clone()).collect();
            return match plan.strip_prefix(&made[..]) {
                Some(rest @ [action, ..]) => Hint::Move {
                    action: action.clone(),
                    moves_to_win: rest.len(),
                },
                _ => Hint::GoBack(made.len()),
            };
        }
        Hint::NoWay
    }

    /// Returns the shortest suffix of the solution that wins from `position`, adapted to the moves available there.
    fn winning_suffix(&self, position: &Play) -> Option<Vec<MoveInput>> {
        let permutations = server_permutations(position.runner().config().servers);
        for start in (0..self.solution.len()).rev() {
            for permutation in &permutations {
                let suffix = self.solution[start..]
                    .iter()
                    .map(|next| permute_servers(&next.action, permutation));
                if let Some(plan) = self.try_plan(position, suffix) {
                    return Some(plan);
                }
            }
        }
        None
    }

    /// Removes the moves that `plan` doesn't need in order to win.
    fn shorten(&self, position: &Play, mut plan: Vec<MoveInput>) -> Vec<MoveInput> {
        let mut index = 0;
        while index < plan.len() {
            let other_moves = plan[..index].iter().chain(&plan[index + 1..]).cloned();
            match self.try_plan(position, other_moves) {
                Some(shorter) => plan = shorter,
                None => index += 1,
            }
        }
        plan
    }

    /// Follows `plan` as closely as possible, skipping moves that aren't available.
    ///
    /// Returns the moves that were made, if there is at least one and they win.
    fn try_plan(&self, position: &Play, plan: impl Iterator<Item = MoveInput>) -> Option<Vec<MoveInput>> {
        let mut play = position.clone();
        let mut made = Vec::new();
        for wanted in plan {
            let Some(action) = self.closest_move(&wanted, &play) else {
                continue;
            };
            let was_made = play.act(action.clone());
            if was_made {
                made.push(action);
            }
        }

        let wins = !made.is_empty() && self.is_decided(&play);
        wins.then_some(made)
    }
}

/// Returns the ways to map the author's servers to the reader's, starting with the identity.
fn server_permutations(servers: u32) -> Vec<Vec<NodeId>> {
    if servers > PERMUTED_SERVERS_MAX {
        return vec![(0..servers).map(NodeId).collect()];
    }

    // With up to three servers, every permutation is either a rotation or a mirrored rotation.
    let mut permutations = Vec::new();
    for shift in 0..servers {
        permutations.push((0..servers).map(|server| NodeId((server + shift) % servers)).collect());
    }
    for shift in 0..servers {
        permutations.push(
            (0..servers)
                .map(|server| NodeId((servers - server + shift) % servers))
                .collect(),
        );
    }
    permutations
}

/// Replaces server `i` with `permutation[i]` in a delivery, a reboot or a timer. Other nodes stay the same.
fn permute_servers(action: &MoveInput, permutation: &[NodeId]) -> MoveInput {
    let permute = |node: NodeId| permutation.get(node.index()).copied().unwrap_or(node);
    let mut action = action.clone();
    match &mut action {
        MoveInput::Message(_, name) => {
            name.from = permute(name.from);
            name.to = permute(name.to);
        }
        MoveInput::Reboot(node) | MoveInput::Input(Input::Fire { node, .. }) => *node = permute(*node),
        MoveInput::Input(_) => {}
    }
    action
}
