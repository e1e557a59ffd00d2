//! The steps by which keys move between [groups](super::Group) of replicas, and how a [`Machine`] builds and executes
//! them.
//!
//! Each step is a command in the log of a group, so all its replicas execute the step at the same point:
//!
//! 1. **Enter**: the group switches to the next shard map, and from then on refuses the keys that it no longer owns.
//! 2. **Install**: the new owner stores these keys, along with the old owner's last response to each client, and
//!    starts to serve them.
//! 3. **Forget**: the old owner deletes its copy.
//!
//! Repeating a step has no effect. A group can only enter the next shard map when all its moves are done.
//!
//! **Guarantee**: at most one group answers for a key, and a client's request takes effect once, whichever group
//! executes it.

use alloc::sync::Arc;

use kvs_process::data::to_bytes;
use kvs_process::model::{KVSOperation, KVSResponse, KeyMove, MoveStep, Snapshot};
use kvs_process::routing::view::{ShardName, ShardView};
use serde::de::DeserializeOwned;

use super::{Machine, Sessions};

impl Machine {
    /// Returns the step that switches a group to the shard map of `view`.
    pub(crate) fn step_to_enter(view: &Arc<ShardView>) -> KVSOperation {
        KVSOperation::Move(KeyMove {
            step: MoveStep::Enter,
            epoch: view.epoch,
            content: to_bytes(view).into(),
        })
    }

    /// Returns the step that hands `receiver` the keys that it takes over from this group. Returns None if the store
    /// isn't sharded.
    pub fn step_to_install(&self, receiver: &ShardName) -> Option<KVSOperation> {
        let group = self.group.as_deref()?;
        let mut moved = self.state.clone();
        moved
            .to_mut()
            .retain(&|key| group.map().shard_of(key).name == *receiver);
        let served = if group.rules.responses_move {
            self.served.clone()
        } else {
            Sessions::default()
        };

        let content = to_bytes(&(group.name(), moved.save(), served)).into();
        Some(KVSOperation::Move(KeyMove {
            step: MoveStep::Install,
            epoch: group.epoch(),
            content,
        }))
    }

    /// Returns the step that deletes this group's copy of the keys that `receiver` has installed. Returns None if the
    /// store isn't sharded.
    pub fn step_to_forget(&self, receiver: &ShardName) -> Option<KVSOperation> {
        let epoch = self.group.as_ref()?.epoch();
        Some(KVSOperation::Move(KeyMove {
            step: MoveStep::Forget,
            epoch,
            content: to_bytes(receiver).into(),
        }))
    }

    /// Whether this group has already executed a step.
    pub(super) fn has_executed(&self, step: &KeyMove) -> bool {
        let Some(group) = &self.group else { return false };
        let pending_shards = match step.step {
            MoveStep::Enter => return step.epoch <= group.epoch(),
            MoveStep::Install => &group.waiting_for,
            MoveStep::Forget => &group.receivers,
        };
        // The content of `Install` and `Forget` begins with the name of the other shard.
        let is_pending = || decode_content::<ShardName>(step).is_some_and(|other| pending_shards.contains(&other));
        step.epoch < group.epoch() || (step.epoch == group.epoch() && !is_pending())
    }

    /// Executes one step of moving keys, unless it was already executed. Returns None if the group isn't ready for that
    /// step.
    pub(super) fn execute_step(&mut self, step: &KeyMove) -> Option<KVSResponse> {
        if self.has_executed(step) {
            return Some(KVSResponse::PutOk);
        }

        let group = self.group.as_deref_mut()?;
        match step.step {
            MoveStep::Enter if step.epoch == group.epoch() + 1 && group.is_settled() => {
                group.enter(decode_content(step)?);
            }
            MoveStep::Enter => return None,
            // The step belongs to a shard map that this group hasn't entered yet.
            MoveStep::Install | MoveStep::Forget if step.epoch > group.epoch() => return None,
            MoveStep::Install => {
                let (sender, moved, served): (ShardName, Snapshot, Sessions) = decode_content(step)?;
                self.state.to_mut().extend(&moved)?;
                group.waiting_for.remove(&sender);

                // Keep the newer response for each client, so that a request that the old owner has served is not
                // executed again here.
                for response in served.iter() {
                    if self.served.last_sequence(response.id.client) < response.id.sequence {
                        self.served.remember(response.clone());
                    }
                }
            }
            MoveStep::Forget => {
                let receiver: ShardName = decode_content(step)?;
                group.receivers.remove(&receiver);
                self.state
                    .to_mut()
                    .retain(&|key| group.map().shard_of(key).name != receiver);
            }
        }
        Some(KVSResponse::PutOk)
    }
}

/// Decodes the content of a step. Trailing bytes are ignored, so the sender of an `Install` can be read without
/// decoding its keys.
fn decode_content<T: DeserializeOwned>(step: &KeyMove) -> Option<T> {
    postcard::take_from_bytes(&step.content)
        .ok()
        .map(|(content, _)| content)
}
