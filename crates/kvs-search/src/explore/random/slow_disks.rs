//! Short runs on slow disks, in which servers crash just before a write becomes durable.
//!
//! A server must not let a client see data that a crash can still erase, whether it replies itself or passes the data
//! to another server. Faults at random times rarely show such a bug: a sync takes less time than a message, and both a
//! read and a crash have to fall into it. So these runs make syncs slow, let clients read during one, crash the server
//! at its last moment, and read again. They have no recovery phase, and check only safety.

use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::store::{DiskOptions, Fault};
use kvs_process::time::Span;
use kvs_sim::check::Violation;
use kvs_sim::{Input, Runner};

use super::operations::ReadOrWrite;
use super::{Counterexample, RandomRun, RandomRuns, RunRng, Style};

/// One in this many seeds also gets a batch of runs on slow disks. The other runs come first, because their failures
/// can usually be reduced to moves, which are easier to read.
const SEEDS_PER_BATCH: u64 = 50;
const BATCH_RUNS: u32 = 12;
/// How many message delays a sync can take. Slower disks let data travel farther, but can keep elections from ending.
const SYNC_DELAYS: [u64; 4] = [2, 4, 8, 16];
/// The largest value that the option `sync-latency` accepts.
const SYNC_LATENCY_MAX: Span = Span::from_secs(10);
/// The number of writes that a run interrupts.
const WRITES: u32 = 2;
/// How many times the idle clients read during a sync. Early reads have time to be forwarded, and late ones can see
/// data that was pushed to other servers.
const READ_ROUNDS: u64 = 3;

impl RandomRuns {
    /// Simulates a seed's runs on slow disks, and returns the first that fails. Most seeds have none.
    pub(super) fn runs_on_slow_disks(&self, seed: u64) -> Option<Counterexample> {
        let has_batch = seed.is_multiple_of(SEEDS_PER_BATCH);
        if !has_batch || self.style.is_some() || !self.config.has_clients() || !self.config.may_use_disks() {
            return None;
        }
        let mut random = RunRng::new(seed);
        (0..BATCH_RUNS).find_map(|_| self.run_on_slow_disks(&mut random))
    }

    fn run_on_slow_disks(&self, random: &mut RunRng) -> Option<Counterexample> {
        let mut settings = Self {
            style: Some(Style::OneKey),
            ..self.clone()
        };
        // A delete can only be seen if it has a value to remove, so it needs more chances than a put.
        if self.workload.deletes_percent > 0 {
            settings.workload.deletes_percent = 50;
        }
        if self
            .varied_options
            .iter()
            .any(|option| option.name == DiskOptions::SYNC_LATENCY)
        {
            let delays = random.one_of(SYNC_DELAYS);
            let slow = self.config.links.latency_max.saturating_mul(delays);
            let disks = &mut settings.config.disks;
            disks.sync_latency = slow.min(SYNC_LATENCY_MAX).max(disks.sync_latency);
        }

        let mut observer = ();
        let mut run = RandomRun::new(&settings, random.next_seed(), &mut observer);
        let violation = play(&mut run).err()?;
        Some(Counterexample::new(violation, &run.runner))
    }
}

fn play(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    if !run.swarm.allowed.contains(Fault::Crash) {
        return Ok(());
    }
    // With equal latencies, a read that is sent right after a write also arrives right after it.
    if run.swarm.allowed.contains(Fault::BadLinks) && run.random.one_in(3) {
        let mut links = run.config.links;
        links.latency_min = links.latency_max;
        run.act(Input::LinksEverywhere(links))?;
    }

    // One client makes all writes, so that even the checkers of weak guarantees know which value is newer.
    let writer = run.any_client();
    for _ in 0..WRITES {
        interrupt_write(run, writer)?;
    }
    run.checks.judge(&run.runner)
}

fn interrupt_write(run: &mut RandomRun<'_>, writer: NodeId) -> Result<(), Violation> {
    if run.has_terms() {
        run.await_leader()?;
    }
    // Usually, give the interrupted write something to replace.
    if !run.random.one_in(4) {
        let server = run.any_server();
        send(run, writer, ReadOrWrite::Write, server)?;
        run.await_idle_clients()?;
    }

    let Some(server) = start_write(run, writer)? else {
        return Ok(());
    };
    read_during_sync(run)?;

    // Either that server fails, or the power does, which also erases the copies that others have only in memory.
    let victims = if run.random.one_in(2) {
        vec![server]
    } else {
        run.servers.clone()
    };
    for victim in victims {
        run.reboot(victim)?;
    }

    // Read before the writer can retry, and again later, because a server that has just restarted may refuse.
    for _ in 0..2 {
        read_anywhere(run, run.clients.clone())?;
        run.await_idle_clients()?;
    }
    Ok(())
}

/// Sends a write, and runs until a server starts to store something. Returns that server, or `None` if none does.
fn start_write(run: &mut RandomRun<'_>, writer: NodeId) -> Result<Option<NodeId>, Violation> {
    let timeout = run.election_time();
    run.run_until(timeout, &mut (), |runner, ()| are_disks_synced(runner))?;
    let contacted = run.any_server();
    send(run, writer, ReadOrWrite::Write, contacted)?;

    // A server may apply a write some time before it stores it, as in a group commit. Only a read that is already on
    // its way can arrive in between.
    if run.random.one_in(2)
        && let Some(&reader) = run.idle_clients().first()
    {
        send(run, reader, ReadOrWrite::Read, contacted)?;
    }

    // A write may be stored in several phases, so don't always aim at the first.
    let mut storing = await_disk_write(run, timeout)?;
    while storing.is_some() && run.random.one_in(3) {
        storing = await_disk_write(run, timeout)?;
    }
    Ok(storing)
}

/// Runs until a server writes to its disk, and returns that server.
fn await_disk_write(run: &mut RandomRun<'_>, timeout: Span) -> Result<Option<NodeId>, Violation> {
    let before = run.runner.world().clone();
    let find_writer = |runner: &Runner| {
        let mut servers = runner.config().server_ids();
        servers.find(|&server| runner.world().disk(server).last_write() != before.disk(server).last_write())
    };
    run.run_until(timeout, &mut (), |runner, ()| find_writer(runner).is_some())?;
    Ok(find_writer(&run.runner))
}

/// Lets the idle clients read until a sync that has just begun is about to end.
fn read_during_sync(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    let unsynced_us = run.config.disks.sync_latency.as_us().saturating_sub(1);
    for _ in 0..READ_ROUNDS {
        read_anywhere(run, run.idle_clients())?;
        run.wait(Span::from_us(unsynced_us / READ_ROUNDS))?;
    }
    Ok(())
}

fn read_anywhere(run: &mut RandomRun<'_>, clients: Vec<NodeId>) -> Result<(), Violation> {
    for client in clients {
        let server = run.any_server();
        send(run, client, ReadOrWrite::Read, server)?;
    }
    Ok(())
}

/// Lets a client send a request to `server`. If clients may not roam, its router chooses the server instead.
fn send(run: &mut RandomRun<'_>, client: NodeId, kind: ReadOrWrite, server: NodeId) -> Result<(), Violation> {
    let Some(op) = run.draw_preferring(kind) else {
        return Ok(());
    };
    run.act(Input::call(client, op, run.addressable(server)))
}

fn are_disks_synced(runner: &Runner) -> bool {
    let mut disks = runner.config().server_ids().map(|server| runner.world().disk(server));
    disks.all(|disk| disk.last_write() == disk.durable())
}
