//! The second phase of a [`RandomRun`], in which all faults end and the store must recover.
//!
//! A lost write or a diverged replica can go unnoticed while faults last. So this phase repairs the servers and the
//! network, gives replicas time to catch up, and sends some final requests that bring such damage to light.

use alloc::vec::Vec;

use kvs_process::model::{KVSOperation, numbered_key};
use kvs_process::process::NodeId;
use kvs_process::store::{Fault, Guarantee};
use kvs_process::time::Span;
use kvs_sim::check::{CheckedRun, RECOVERY_TIME, SPREADING_TIME, Violation, catching_up_time, is_stuck};
use kvs_sim::world::{MessageStatus, World};
use kvs_sim::{Fate, Input, Runner};

use super::RandomRun;
use super::operations::ReadOrWrite;
use crate::explore::CheckTarget;
use crate::explore::tally::reliable_links;

/// A client, and the server to which it sends its requests at the end of a run, after all faults have ended.
#[derive(Clone, Copy)]
struct RequestRoute {
    client: NodeId,
    /// `None` leaves the choice to the client's router.
    to: Option<NodeId>,
}

impl RandomRun<'_> {
    /// Runs the recovery phase, and checks the guarantees.
    pub fn recover(&mut self) -> Result<(), Violation> {
        let can_recover = self.end_faults()?;
        if can_recover {
            self.settle()?;
            self.send_final_requests()?;
        }
        self.judge()
    }

    /// Checks the guarantees on the run so far.
    pub fn judge(&mut self) -> Result<(), Violation> {
        self.checks.judge(&self.runner)
    }

    /// Ends all faults, and waits until every client is idle. Returns false if the store can't be expected to recover,
    /// for example because crashes have erased every copy of its state.
    pub fn end_faults(&mut self) -> Result<bool, Violation> {
        self.act(Input::Traffic(None))?;
        if self.swarm.injected.contains(Fault::Overload) {
            self.act(Input::OpenTraffic(None))?;
        }

        self.release_held_patterns()?;
        self.act(Input::HealAll)?;
        for server in self.servers.clone() {
            self.act_all(repairs_of(server, self.runner.world()))?;
        }

        self.act(Input::LinksEverywhere(reliable_links(self.config)))?;
        if self.swarm.injected.contains(Fault::BadLinks)
            && let Some(usual) = self.config.protocol.packet_loss()
        {
            self.act(Input::PacketLoss(usual))?;
        }
        self.act_all(releases(self.runner.world()))?;

        // Announce the current members to all servers. A server that has missed the last view would otherwise learn
        // of it only if a peer happened to contact it.
        if self.is_partly_announced
            && let Some(view) = view_of_current_members(&self.runner)
        {
            self.act(view)?;
        }

        if is_stuck(self.config, self.runner.world()) {
            return Ok(false);
        }
        self.await_idle_clients()?;
        if self.config.acts_as_one_copy() {
            self.announce_all_servers()?;
        }
        Ok(true)
    }

    /// Ends the current cuts, crashes, pauses and delays, in the middle of the fault phase.
    pub(super) fn repair(&mut self) -> Result<(), Violation> {
        if self.has_cut_links() {
            self.act(Input::HealAll)?;
        }
        for server in self.servers.clone() {
            // The simulator ignores these inputs if the server is already running.
            self.act(Input::Restart(server))?;
            self.act(Input::Resume(server))?;
        }
        self.release_held_patterns()
    }

    fn release_held_patterns(&mut self) -> Result<(), Violation> {
        for pattern in core::mem::take(&mut self.held_patterns) {
            self.act(Input::Release(pattern))?;
        }
        Ok(())
    }

    /// Gives replicas the time to catch up, and checks the guarantees.
    pub fn settle(&mut self) -> Result<(), Violation> {
        self.catch_up()?;
        if !self.config.workload().has_keys() {
            self.read_object_everywhere()?;
        }
        self.judge()
    }

    /// Sends the last requests of a run. Each [pair of a client and a server](Self::final_routes) first reads two keys,
    /// to reveal lost writes. After all those reads, each pair also makes one write.
    fn send_final_requests(&mut self) -> Result<(), Violation> {
        let config = self.config;
        // Skip the final requests if the checks have already inspected the replicas' data directly. Reads wouldn't
        // reveal anything new, and further writes would only leave the verdict undecided.
        let has_compared_states = (self.must_converge() && config.has_comparable_replicas())
            || self.settings.target == CheckTarget::Goal(Guarantee::Durability);
        if has_compared_states || !config.workload().has_keys() {
            return Ok(());
        }

        // Wait until `RECOVERY_TIME` has passed since the last input or client event.
        let quiet_for = self.now().since(CheckedRun::so_far(&self.runner).quiet_since);
        self.wait(RECOVERY_TIME - quiet_for.min(RECOVERY_TIME))?;

        let routes = self.final_routes();
        for route in &routes {
            for key in [1, 2] {
                let op = self.custom_request().unwrap_or(KVSOperation::Get(numbered_key(key)));
                self.call(route.client, op, route.to)?;
            }
        }

        let has_puts = config.custom.specification.is_none() && self.settings.workload.reads_percent < 100;
        for route in routes {
            let Some(value) = self.new_value() else { continue };
            if has_puts {
                self.call(route.client, KVSOperation::Put(numbered_key(1), value), route.to)?;
            }
        }
        Ok(())
    }

    /// Returns which clients send the last requests of the run, and to which servers. If clients may switch servers,
    /// one client contacts each server in turn. Otherwise, every client uses its usual server.
    fn final_routes(&self) -> Vec<RequestRoute> {
        if !self.config.has_clients() {
            return Vec::new();
        }

        // Testing convergence requires a read at each server, so a client has to switch servers (*roam*). But don't do
        // that if this run has disabled roaming, which it does when roaming would void the claim under test.
        let allows_roaming = self.swarm.allowed.contains(Fault::Roaming);
        let has_excluded_roaming = self.settings.faults.contains(Fault::Roaming) && !allows_roaming;
        let tests_convergence = self.must_converge() && !has_excluded_roaming;
        let may_roam = tests_convergence || (allows_roaming && self.config.sharding.is_none());

        if may_roam && let Some(&client) = self.clients.first() {
            self.config
                .entry_points()
                .map(|server| RequestRoute {
                    client,
                    to: Some(server),
                })
                .collect()
        } else {
            self.clients
                .iter()
                .map(|&client| RequestRoute { client, to: None })
                .collect()
        }
    }

    fn must_converge(&self) -> bool {
        self.settings.guarantees().contains(&Guarantee::Convergence)
    }

    /// Waits until all replicas have the same data, for at most `catching_up_time`. If they do catch up, sets
    /// `converged_after_faults` in the checks.
    fn catch_up(&mut self) -> Result<(), Violation> {
        let until = self.now() + catching_up_time(self.config) + Span::from_ms(1);
        let round_trip = self.config.links.latency_max.saturating_mul(2) + Span::from_ms(1);

        let mut were_equal = false;
        while self.now() < until {
            let next_check = (self.now() + round_trip).min(until);
            while self.now() < next_check {
                if !self.step()? {
                    // No event is left, so the replicas will stay as they are.
                    self.checks.converged_after_faults = self.checks.have_caught_up(&self.runner);
                    return Ok(());
                }
            }

            // Messages in flight may still change something, so replicas must be equal in two checks in a row.
            let are_equal = self.checks.have_caught_up(&self.runner);
            if are_equal && were_equal {
                self.checks.converged_after_faults = true;
                return Ok(());
            }
            were_equal = are_equal;
        }
        Ok(())
    }

    /// Reads the single object of a store without keys at each server, once all writes have had time to spread.
    fn read_object_everywhere(&mut self) -> Result<(), Violation> {
        self.wait(SPREADING_TIME)?;
        let Some(client) = self.clients.first().copied() else {
            return Ok(());
        };
        for server in self.servers.clone() {
            let Some(op) = self.keyless_request(ReadOrWrite::Read) else {
                continue;
            };
            self.act(Input::call(client, op, Some(server)))?;
        }
        self.await_idle_clients()
    }

    /// Announces a view in which every server is a member. Does nothing unless the store's membership is set by an
    /// administrator.
    fn announce_all_servers(&mut self) -> Result<(), Violation> {
        let config = self.config;
        // If the store's membership can change, half of the runs skip the announcement. That tests that removed servers
        // don't disrupt the remaining members.
        let can_change_members = config.membership().spares.is_some() && !config.has_groups();
        if !config.has_views() || (can_change_members && self.random.one_in(2)) {
            return Ok(());
        }

        match self.runner.sim().membership_change(&self.servers, true) {
            Ok(view) => self.act(view),
            Err(_) => Ok(()),
        }
    }
}

/// Returns the inputs that end the faults of one server.
pub(crate) fn repairs_of(server: NodeId, world: &World) -> Vec<Input> {
    let mut repairs = Vec::new();
    if !world.is_up(server) {
        repairs.push(Input::Restart(server));
    }
    if world.is_paused(server) {
        repairs.push(Input::Resume(server));
    }
    if world.clock_offset_us(server) != 0 {
        repairs.push(Input::Clock {
            node: server,
            offset_us: 0,
        });
    }
    if world.clock_speed(server) != 100 {
        repairs.push(Input::ClockSpeed {
            node: server,
            percent: 100,
        });
    }
    if world.delay(server) > Span::ZERO {
        repairs.push(Input::Slow {
            node: server,
            by: Span::ZERO,
        });
    }
    repairs
}

/// Returns the input that announces a new view with unchanged members to all servers.
pub(crate) fn view_of_current_members(runner: &Runner) -> Option<Input> {
    // Letting no servers join gives a new view with the same members.
    runner.sim().membership_change(&[], true).ok()
}

/// Returns the inputs that release all messages that are held.
pub(crate) fn releases(world: &World) -> Vec<Input> {
    let held = world
        .in_flight()
        .into_iter()
        .filter(|(_, status, _)| *status == MessageStatus::Held);
    held.map(|(id, ..)| Input::message(id, Fate::Release)).collect()
}
