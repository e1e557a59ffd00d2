//! Adds the background that the steps of a run can't show: a message that never arrived, or a rule by which the store
//! works, such as "the later timestamp wins".
//!
//! Each rule is true of every run of its store, so stating it makes no claim about the cause of this anomaly.
//!
//! This file adds [`Explanation::background`] and its helpers.

use alloc::string::String;

use kvs_check::transactions::Phenomenon;
use kvs_process::model::KVSOperation;
use kvs_process::store::component::server::Timestamps;
use kvs_process::store::{ConflictResolution, Fault, Role};
use kvs_sim::{Input, Runner};

use crate::anomaly::{Contradiction, Explanation, HopRole};

impl Explanation {
    /// Returns a fact that helps to understand the steps of the run, if there is one. Returns `None` for a long run,
    /// whose steps are not shown.
    pub fn background(&self) -> Option<String> {
        if !self.is_small {
            return None;
        }
        if let Some(rule) = self.lost_disk_rule().or(self.transaction_rule()) {
            return Some(rule.into());
        }

        let write = self.contradiction.write().unwrap_or(self.anomaly.subject);
        if let Some(missing) = self.path.iter().find(|hop| hop.role == HopRole::Missing) {
            return Some(format!(
                "{} had not received {}.",
                self.name(missing.to),
                self.describe_write(write)
            ));
        }
        self.conflict_rule(write)
    }

    fn lost_disk_rule(&self) -> Option<&'static str> {
        if !self.claim_ended_by.as_ref()?.contains(&Fault::Wipe) {
            return None;
        }

        let mut inputs = self
            .recording
            .inputs()
            .iter()
            .take_while(|(at, _)| at.time <= self.anomaly.at);
        inputs.find_map(|(_, input)| match *input {
            Input::Wipe(node) if self.config().timestamp_server() == Some(node) => Some(
                "Without its disk, the timestamp server counts from 1 again, and gives out old timestamps a second \
                 time. A read finds only versions up to its timestamp.",
            ),
            Input::Wipe(node) if self.config().role(node) == Role::ViewService => {
                Some("Without its disk, the view service no longer knows which servers have the newest data.")
            }
            _ => None,
        })
    }

    fn transaction_rule(&self) -> Option<&'static str> {
        if !self.config().clients_run_transactions() {
            return None;
        }
        let Contradiction::NotIsolated { phenomenon, .. } = self.contradiction else {
            return None;
        };
        Some(match (phenomenon, &self.claim_ended_by) {
            (Phenomenon::WriteSkew | Phenomenon::LostUpdate, None) => {
                "At this isolation level, a transaction can commit even if the values it read have changed."
            }
            _ => "Timestamps order the versions of a key, and a read finds only those up to its own timestamp.",
        })
    }

    /// Says how replicas choose among the writes of a key, if `write` is not the only write of its key.
    fn conflict_rule(&self, write: usize) -> Option<String> {
        let resolution = self.config().conflict_resolution()?;
        let op = self.operations[write].op();
        let key = self.contradiction.key().or(op.key())?;
        let writes = self.operations.iter().filter(|operation| operation.op().writes(key));
        if writes.count() < 2 {
            return None;
        }

        let rule = match (resolution, &self.contradiction, op) {
            (ConflictResolution::Siblings, Contradiction::Siblings(_), _) => {
                "This store keeps values side by side until a client reads them and writes a new one."
            }
            (ConflictResolution::Siblings, _, KVSOperation::Delete(_)) => {
                "This store deletes only values that the client has read or written."
            }
            (ConflictResolution::Timestamp, ..) => {
                let rule = "Given two writes, a server keeps the one with the later timestamp.";
                return Some(
                    self.describe_clock(write)
                        .map_or_else(|| rule.into(), |clock| format!("{clock} {rule}")),
                );
            }
            (ConflictResolution::LogicalOrder, ..) => {
                "Given two writes, a server keeps the one with the higher version."
            }
            _ => return None,
        };
        Some(rule.into())
    }

    /// Returns a sentence that says what the server's wall clock showed when it received `write`. The run's steps may
    /// not show this timestamp, because a write can lose to a later timestamp before any server stores it.
    fn describe_clock(&self, write: usize) -> Option<String> {
        let operation = &self.operations[write];
        if self.config().server.timestamps != Timestamps::WallClock || !operation.op().is_write() {
            return None;
        }

        let request = self.routes.requests.get(&operation.id)?;
        let server = request.transit.to;
        let runner = Runner::until(self.recording.clone(), request.at);
        let clock = request.at.shifted(runner.world().clock_offset_us(server));
        Some(format!(
            "When {} got {}, its clock showed {clock}.",
            self.name(server),
            self.describe_write(write)
        ))
    }
}
