//! What an ending must not leave out: a confirmed write that the latest action has cost, and a key out of reach.

use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::store::{CausalityTracking, ConflictResolution};
use kvs_process::time::Time;
use kvs_sim::world::World;
use kvs_sim::{Input, Operation, Runner};

use super::reach::repaired;
use super::values::values_on;
use super::{Audit, Listing, parts};

impl Audit<'_> {
    /// Describes each fact that the sentences should have, but don't.
    pub(super) fn omissions(&self) -> Vec<String> {
        let mut omitted = self.omitted_losses();
        omitted.extend(self.omitted_failures());
        omitted
    }

    /// The sentence about a client accounts for all keys, so this looks for clients without one.
    fn omitted_failures(&self) -> Vec<String> {
        let mut omitted = Vec::new();
        for trial in &self.evidence.trials {
            let client = self.player.names().name(trial.read.client);
            let is_told = self.accesses().any(|(clients, _)| clients.contains(client));
            let is_served = trial.read.outcome.is_success() && trial.can_write();
            if !is_served && (!is_told || self.text.contains(" were tried.")) {
                omitted.push(format!("{client} isn't served for {}", trial.key));
            }
            if trial.fails_over() && !self.text.contains("next write may time out") {
                omitted.push(format!("{client}'s next write of {} times out", trial.key));
            }
        }
        omitted
    }

    fn omitted_losses(&self) -> Vec<String> {
        let mut lost: Vec<String> = self.lost_puts().into_iter().map(|put| self.name_of(put)).collect();
        let first = self.text.split_inclusive(". ").next().unwrap_or_default();
        if !lost.is_empty() && !first.contains(" lost.") && !first.contains("no replica keeps it") {
            return vec![format!("the loss of {lost:?}, as the first sentence")];
        }

        lost.retain(|name| !self.text.contains(name));
        let lists = ["* no server has * in memory*", "*. * were confirmed, but*"];
        let lists = lists.iter().filter_map(|template| parts(template, self.text));
        let counted: usize = lists.map(|list| Listing::parse(list[1]).counted).sum();
        if lost.len() <= counted { Vec::new() } else { lost }
    }

    fn name_of(&self, put: &Operation) -> String {
        let (key, value) = put.op().puts()[0];
        format!("{}'s `{key} = {value}`", self.player.names().name(put.client()))
    }

    /// Returns the confirmed puts that a server has shown before the latest action, and that no repair brings back.
    fn lost_puts(&self) -> Vec<&Operation> {
        let player = self.player;
        let Some((at, action @ (Input::Crash(_) | Input::HealAll))) = player.past_inputs().last() else {
            return Vec::new();
        };
        let before = Runner::until(player.recording().clone(), Time::from_us(at.time.as_us() - 1));
        let is_shown = |put: &Operation, world: &World| {
            let (key, value) = put.op().puts()[0];
            let mut running = player.config().server_ids().filter(|server| world.is_up(*server));
            running
                .any(|server| values_on(server, key, world).is_some_and(|values| values.contains(&value.to_string())))
        };

        let mut puts: Vec<&Operation> = self.operations().collect();
        puts.retain(|put| matches!(put.op(), KVSOperation::Put(..)) && put.is_answered_by(at.time));
        puts.retain(|put| is_shown(put, before.world()) && !is_shown(put, player.world()));
        puts.retain(|put| !self.is_replaced(put, action));
        if !puts.is_empty() {
            let now = Runner::until(player.recording().clone(), player.now());
            let after = repaired(&now, &player.config().server_ids().collect::<Vec<_>>());
            puts.retain(|put| !is_shown(put, after.world()));
        }
        puts
    }

    /// Whether a later write may have taken the place of a put in the ordinary way.
    fn is_replaced(&self, put: &Operation, action: &Input) -> bool {
        let (key, value) = put.op().puts()[0];
        let config = self.player.config();
        let earlier = self.player.past_inputs().iter().rev().skip(1);
        let mut since_heal = earlier.take_while(|(_, input)| *input != Input::HealAll);
        let is_behind_wall = since_heal.any(|(at, input)| matches!(input, Input::Cut(_)) && at.time <= put.called);
        let can_be_concurrent = match config.conflict_resolution() {
            Some(ConflictResolution::Siblings) => config.causality_tracking() == Some(CausalityTracking::Dots),
            Some(_) => *action == Input::HealAll && is_behind_wall,
            None => false,
        };

        let has_read_it = |read: &Operation| match read.ended.as_ref().map(|ended| &ended.outcome) {
            Some(Outcome::Ok(response)) => response.values().is_some_and(|found| found.contains(value)),
            _ => false,
        };
        let knows_it = |write: &Operation| {
            let mut own = self.operations().filter(|read| read.client() == write.client());
            write.client() == put.client() || own.any(|read| read.called < write.called && has_read_it(read))
        };
        let is_rival = |write: &&Operation| {
            let has_ended_before = write.is_answered_by(put.called);
            write.id != put.id && write.op().writes(key) && !has_ended_before
        };
        self.operations()
            .filter(is_rival)
            .any(|write| !can_be_concurrent || knows_it(write))
    }
}
