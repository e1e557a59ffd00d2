//! Records which events, options and faults random runs have had.

use std::collections::BTreeSet;

use kvs_process::message::Message;
use kvs_process::model::{KVSResponse, Outcome};
use kvs_process::options::OptionKind;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{Fault, Role};
use kvs_process::time::Time;
use kvs_sim::world::Observer;
use kvs_sim::{Input, Links, Runner};

/// The events that occurred in a series of runs. Tests use them to check that the runs exercised what they should.
#[derive(Default)]
pub(crate) struct Coverage {
    pub(crate) marks: BTreeSet<&'static str>,
    pub(crate) losses: BTreeSet<String>,
    pub(crate) siblings: bool,
    /// The seeds of runs with a guarantee that could not be decided within the budget.
    pub(crate) undecided: Vec<u64>,
    /// The roles of the servers, and the faults that have hit a server of each role.
    pub(crate) roles: BTreeSet<Role>,
    pub(crate) faults: BTreeSet<(Role, Fault)>,
    /// The roles of servers that had something on their disks, and of those that started from a damaged one.
    pub(crate) with_disk: BTreeSet<Role>,
    pub(crate) damaged_starts: BTreeSet<Role>,
    /// The options that differed from those of the catalog, or that are choices, with their values.
    pub(crate) settings: BTreeSet<(&'static str, String)>,
}

impl Coverage {
    /// Adds the events of another series.
    pub(crate) fn merge(&mut self, other: Self) {
        self.marks.extend(other.marks);
        self.losses.extend(other.losses);
        self.undecided.extend(other.undecided);
        self.roles.extend(other.roles);
        self.faults.extend(other.faults);
        self.with_disk.extend(other.with_disk);
        self.damaged_starts.extend(other.damaged_starts);
        self.settings.extend(other.settings);
        self.siblings |= other.siblings;
    }

    /// Adds the options and faults of a run that has ended.
    pub(super) fn count(&mut self, runner: &Runner) {
        let config = runner.config();
        let choices = config
            .options()
            .filter(|(option, _)| matches!(option.kind, OptionKind::Choice(_)));
        self.settings.extend(
            choices
                .chain(config.changes())
                .map(|(option, value)| (option.name, value.to_string())),
        );

        self.roles.extend(config.server_ids().map(|server| config.role(server)));
        let has_files = |server: &NodeId| runner.world().disk(*server).files_on_medium().next().is_some();
        self.with_disk
            .extend(config.server_ids().filter(has_files).map(|server| config.role(server)));

        let mut damaged = None;
        for (_, input) in runner.inputs() {
            let hit: Vec<NodeId> = match input {
                Input::FlipBit { node, .. } | Input::DamageFile { node, .. } => vec![*damaged.insert(*node)],
                Input::Restart(node) if damaged == Some(*node) => {
                    self.damaged_starts.insert(config.role(*node));
                    continue;
                }
                Input::Crash(node)
                | Input::Wipe(node)
                | Input::Pause(node)
                | Input::Slow { node, .. }
                | Input::Clock { node, .. }
                | Input::ClockSpeed { node, .. }
                | Input::Fire { node, .. } => vec![*node],
                Input::Cut(Links::Between(groups)) => groups.concat(),
                Input::Hold(pattern) => pattern.from.into_iter().chain(pattern.to).collect(),
                _ => continue,
            };
            self.faults.extend(
                hit.into_iter()
                    .filter_map(|node| Some((config.role(node), input.fault()?))),
            );
        }
    }
}

impl Observer for Coverage {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Marked { mark, .. } => {
                self.marks.insert(mark.0);
            }
            WorldEvent::Lost { why, .. } => {
                self.losses.insert(format!("{why:?}"));
            }
            WorldEvent::ToOutside {
                message: Message::Returned(returned),
                ..
            } => {
                if let Outcome::Ok(KVSResponse::GetResult { values, .. }) = &returned.outcome {
                    self.siblings |= values.len() > 1;
                }
            }
            _ => {}
        }
    }
}
