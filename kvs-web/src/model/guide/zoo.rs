//! The methods of [`GuidedPlayer`] for the [zoo](crate::model::zoo), the page where the reader composes a store.
//!
//! There, the reader can switch to another store, play an *experiment* (a few statements that the store's [`Opening`]
//! offers as a button), or watch an [`Example`] (a separate run that violates a guarantee).

use std::rc::Rc;

use kvs_draw::keyspace::spare_servers;
use kvs_lesson::work::FoundRun;
use kvs_player::{Changes, Command, CommandError, Player, statements};
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Figure};

use super::GuidedPlayer;
use super::mode::{Mode, Pace, ZooMode};
use super::swap::{Swap, count_moves, describe_new_refusal};
use crate::model::difference::{Price, titles};
use crate::model::zoo::guarantees::Example;
use crate::model::zoo::opening::{OPENING_WORK, Opening};
use crate::model::zoo::translate::translate_run;

/// Takes a player to the end of its last action, as far as that is possible without making the page wait.
fn skip_to_lesson(player: &mut Player) -> Result<Changes, CommandError> {
    player.continue_seek_within(OPENING_WORK);
    let changes = player.apply(Command::SkipRounds)?;
    player.continue_seek_within(OPENING_WORK);
    Ok(changes)
}

impl GuidedPlayer {
    /// Switches to another store. In the zoo, also shows how the reader's last action ends there, and what has changed.
    pub(super) fn swap_store(&mut self, config: ClusterConfig) -> Result<Changes, CommandError> {
        if !self.is_zoo() {
            return self.switch_store(config);
        }
        let mut old = self.player.beside(self.player.recording().clone());
        let mut changes = self.switch_store(config)?.and(skip_to_lesson(&mut self.player)?);
        if old.is_by_hand() {
            // Her moves have no counterparts in a store with other servers, but the reader stays the network.
            changes = changes.and(self.player.apply(Command::BeTheNetwork)?);
            let recording = self.player.recording();
            self.mode = Mode::Zoo(
                match count_moves(old.recording()).saturating_sub(count_moves(recording)) {
                    0 => ZooMode::Free,
                    omitted => ZooMode::Shortened(Box::new(recording.clone()), omitted),
                },
            );
            return Ok(changes);
        }

        let _changes = skip_to_lesson(&mut old)?;
        let old_price = old.lesson().as_ref().and_then(Price::of);
        self.mode = Mode::Zoo(match old_price {
            Some(old_price) if old.config() != self.player.config() => ZooMode::Swapped(Box::new(Swap {
                recording: self.player.recording().clone(),
                titles: titles([self.player.config(), old.config()], &self.catalog),
                old_price,
                refusal: describe_new_refusal(&self.player, &old),
            })),
            _ => ZooMode::Free,
        });
        Ok(changes)
    }

    /// Switches to another store, and repeats the reader's requests and faults in it.
    fn switch_store(&mut self, mut config: ClusterConfig) -> Result<Changes, CommandError> {
        let old = self.player.config();
        let is_same_kind = old.name() == config.name() && old.workload() == config.workload();
        if is_same_kind && old.servers == config.servers && old.clients == config.clients {
            // With the same nodes and requests, the player can repeat the run message by message.
            return self.player.apply(Command::Reconfigure(Box::new(config)));
        }

        config.validate()?;
        config.name_by_site();
        if !is_same_kind && self.display.figure.is_some() {
            // The chosen figure may not suit the new store.
            self.display.figure = Some(Figure::default_for(&config));
        }

        let run = translate_run(self.player.recording(), &config);
        // If the translated run matches no opening, keep the old opening's buttons.
        self.opening = Opening::recognize(&run, &self.catalog)
            .map(Rc::new)
            .or(self.opening.take());
        self.player.apply(Command::Open(Box::new(run), self.player.now()))
    }

    /// Lets the shard of this spare server join the cluster.
    pub fn add_shard(&mut self, server: NodeId) -> Result<Changes, CommandError> {
        let shard = spare_servers(&self.player)
            .into_values()
            .find(|servers| servers.contains(&server));
        let join = self.player.sim().membership_change(&shard.unwrap_or_default(), true)?;
        self.apply(Command::input(join))
    }

    /// Plays the schedule statements in `text`, starting at the current moment. The last request or fault among
    /// them is played round by round.
    pub(super) fn run_experiment(&mut self, text: &str) -> Result<Changes, CommandError> {
        let command = statements::parse_command(&self.player, text)
            .map_err(|error| CommandError::Statements(error.to_string()))?;
        let Command::Continue(recording, end) = command else {
            return Ok(Changes::default());
        };

        let changes = self.apply(Command::Continue(recording, end))?;
        Ok(changes.and(self.apply(self.resume_command())?))
    }

    /// Plays an example from its first input on. [`Command::RestoreReplaced`] returns to the reader's run.
    pub(super) fn show_example(&mut self, found: FoundRun) -> Result<Changes, CommandError> {
        let example =
            Example::new(found, &self.catalog).map_err(|error| CommandError::Statements(error.to_string()))?;
        let (at, playback) = if self.preferences.reduces_motion {
            (example.end, Command::Pause)
        } else {
            (example.start(), Command::Play)
        };

        // If another example is showing, restore the reader's run first. Otherwise, leaving the new example would
        // return to the old example instead.
        let leave = self.example().is_some().then_some(Command::RestoreReplaced);
        let open = Command::Open(Box::new(example.recording.clone()), at);
        let changes = self.apply_all(leave.into_iter().chain([open, playback]))?;

        // An example has captions of its own.
        self.player.ignore_recorded_inputs();
        self.pace = Pace::Running;
        self.enter(Mode::Zoo(ZooMode::Example(Box::new(example))));
        Ok(changes)
    }
}
