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
use serde::{Deserialize, Serialize};

use super::{Machine, Sessions};

/// The content of an `Install` step.
#[derive(Serialize, Deserialize)]
struct Handover {
    /// The old owner. This must be the first field, so that it can be decoded without the rest.
    sender: ShardName,
    /// The keys that move, with their values.
    moved: Snapshot,
    /// The old owner's last response to each client.
    served: Sessions,
}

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

        let handover = Handover {
            sender: group.name().clone(),
            moved: moved.save(),
            served,
        };
        Some(KVSOperation::Move(KeyMove {
            step: MoveStep::Install,
            epoch: group.epoch(),
            content: to_bytes(&handover).into(),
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
    pub(super) fn has_executed(&self, command: &KeyMove) -> bool {
        let Some(group) = &self.group else { return false };
        let pending_shards = match command.step {
            MoveStep::Enter => return command.epoch <= group.epoch(),
            MoveStep::Install => &group.waiting_for,
            MoveStep::Forget => &group.receivers,
        };
        // The content of `Install` and `Forget` begins with the name of the other shard.
        let is_pending = || decode_content::<ShardName>(command).is_some_and(|other| pending_shards.contains(&other));
        command.epoch < group.epoch() || (command.epoch == group.epoch() && !is_pending())
    }

    /// Executes one step of moving keys, unless it was already executed. Returns the acknowledgment for its sender.
    ///
    /// Returns None if the step must not be acknowledged: the group isn't ready for it, the store isn't sharded, or the
    /// step's content can't be decoded.
    pub(super) fn execute_step(&mut self, command: &KeyMove) -> Option<KVSResponse> {
        if self.has_executed(command) {
            return Some(KVSResponse::PutOk);
        }

        let group = self.group.as_deref_mut()?;
        match command.step {
            MoveStep::Enter if command.epoch == group.epoch() + 1 && group.is_settled() => {
                group.enter(decode_content(command)?);
            }
            MoveStep::Enter => return None,
            // The step belongs to a shard map that this group hasn't entered yet.
            MoveStep::Install | MoveStep::Forget if command.epoch > group.epoch() => return None,
            MoveStep::Install => {
                let Handover { sender, moved, served } = decode_content(command)?;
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
                let receiver: ShardName = decode_content(command)?;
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
fn decode_content<T: DeserializeOwned>(command: &KeyMove) -> Option<T> {
    postcard::take_from_bytes(&command.content)
        .ok()
        .map(|(content, _)| content)
}
