//! The steps by which keys move between groups of replicas.
//!
//! 1. A group enters the next shard map at one place of its log. From there on, it refuses keys that it doesn't own any
//!    more.
//! 2. It hands these keys over, with the last response to each client. The new owner stores them at one place of its
//!    own log, and answers for them from there on. It ignores a repeated step.
//! 3. Then the old owner deletes them.
//!
//! A group enters the next shard map when all its moves are done.
//!
//! **Guarantee**: at most one group answers for a key, and a client's request takes effect once, whichever group
//! executes it.

use alloc::sync::Arc;

use kvs_process::data::to_bytes;
use kvs_process::model::{KVSOperation, KVSResponse, KeyMove, MoveStep, Snapshot};
use kvs_process::routing::view::{ShardName, ShardView};
use serde::de::DeserializeOwned;

use super::{Machine, Sessions};

/// Decodes the beginning of a step's content.
fn decoded<T: DeserializeOwned>(step: &KeyMove) -> Option<T> {
    postcard::take_from_bytes(&step.content).ok().map(|(content, _)| content)
}

impl Machine {
    pub(crate) fn step_to_enter(view: &Arc<ShardView>) -> KVSOperation {
        KVSOperation::Move(KeyMove { step: MoveStep::Enter, epoch: view.epoch, content: to_bytes(view).into() })
    }

    /// Returns the step with which the group of a shard stores the keys that it receives from this one.
    pub fn step_to_install(&self, receiver: &ShardName) -> Option<KVSOperation> {
        let group = self.group.as_deref()?;
        let mut moved = self.state.clone();
        moved.to_mut().retain(&|key| group.map().shard_of(key).name == *receiver);
        let served = if group.rules.responses_move { self.served.clone() } else { Sessions::default() };
        let content = to_bytes(&(group.name(), moved.save(), served)).into();
        Some(KVSOperation::Move(KeyMove { step: MoveStep::Install, epoch: group.epoch(), content }))
    }

    /// Returns the step with which this group deletes the keys that another one has stored.
    pub fn step_to_forget(&self, receiver: &ShardName) -> Option<KVSOperation> {
        let epoch = self.group.as_ref()?.epoch();
        Some(KVSOperation::Move(KeyMove { step: MoveStep::Forget, epoch, content: to_bytes(receiver).into() }))
    }

    /// Whether this group has executed a step. Repeating it would change nothing.
    pub(super) fn has_done(&self, step: &KeyMove) -> bool {
        let Some(group) = &self.group else { return false };
        let open = match step.step {
            MoveStep::Enter => return step.epoch <= group.epoch(),
            MoveStep::Install => &group.waiting_for,
            MoveStep::Forget => &group.leaving,
        };
        let is_open = || decoded::<ShardName>(step).is_some_and(|other| open.contains(&other));
        step.epoch < group.epoch() || (step.epoch == group.epoch() && !is_open())
    }

    /// Executes a step, unless it is done. Returns None if the group isn't ready for it.
    pub(super) fn take_step(&mut self, step: &KeyMove) -> Option<KVSResponse> {
        if self.has_done(step) {
            return Some(KVSResponse::PutOk);
        }
        let group = self.group.as_deref_mut()?;
        match step.step {
            MoveStep::Enter if step.epoch == group.epoch() + 1 && group.is_settled() => group.enter(decoded(step)?),
            MoveStep::Enter => return None,
            // This group has not entered that shard map yet.
            MoveStep::Install | MoveStep::Forget if step.epoch > group.epoch() => return None,
            MoveStep::Install => {
                let (giver, moved, served): (ShardName, Snapshot, Sessions) = decoded(step)?;
                self.state.to_mut().extend(&moved)?;
                group.waiting_for.remove(&giver);
                for response in served.iter() {
                    if self.served.last_sequence(response.id.client) < response.id.sequence {
                        self.served.remember(response.clone());
                    }
                }
            }
            MoveStep::Forget => {
                let receiver: ShardName = decoded(step)?;
                group.leaving.remove(&receiver);
                self.state.to_mut().retain(&|key| group.map().shard_of(key).name != receiver);
            }
        }
        Some(KVSResponse::PutOk)
    }
}
