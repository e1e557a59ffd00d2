//! Begins a run with restarts that are aimed at the protocol's rounds.
//!
//! Many mistakes show only if a server forgets what it has just told another one, while a round is still open. Often
//! that must be the first round of a key. Faults at random times hardly ever hit that moment.

use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation as Op, Key};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Purpose, Stream};
use kvs_process::store::invariant::Sequence;
use kvs_process::store::{Fault, Faults};

use super::RandomRun;
use crate::check::Violation;
use crate::world::MessageStatus;
use crate::{Fate, Input, Links};

const ROUNDS: u32 = 3;
/// The most events of a round. It ends earlier when all its requests have ended.
const EVENTS_MAX: u32 = 200;

/// Plays a few rounds. In each, clients ask for one key, and a server restarts right after it has sent something.
pub(super) fn play(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    let (faults, seed) = (run.swarm.allowed, run.runner().world().seed());
    let mut opening = Opening { run, faults, random: Stream::new(seed.rotate_left(32), Purpose::Workload), calls: 0 };
    for _ in 0..ROUNDS {
        match opening.random.choose(2) {
            0 => opening.race()?,
            _ => opening.comeback()?,
        }
    }
    Ok(())
}

struct Opening<'r, 'a> {
    run: &'r mut RandomRun<'a>,
    faults: Faults,
    random: Stream,
    calls: usize,
}

impl Opening<'_, '_> {
    /// Two or three clients ask at about the same time. Often the server that restarts is the only one that reaches all
    /// others, so that every majority depends on its memory.
    fn race(&mut self) -> Result<(), Violation> {
        let config = self.run.runner().config();
        let (mut clients, mut servers): (Vec<_>, Vec<_>) =
            (config.client_ids().collect(), config.server_ids().collect());
        let (mut key, mut asked) = (None, Vec::new());
        for _ in 0..2 + self.random.choose(2) {
            let Some(client) = self.take(&mut clients) else { break };
            for _ in 0..1 + self.random.choose(3) {
                asked.extend(self.ask(client, &mut key)?);
            }
        }
        let mut idle = servers.iter().copied().filter(|server| !asked.contains(server)).collect();
        let Some(victim) = self.take(&mut idle).or_else(|| self.take(&mut servers)) else { return Ok(()) };
        servers.retain(|server| *server != victim);
        let others = servers.split_off(servers.len() / 2);
        let is_cut = self.faults.contains(Fault::Partition) && !servers.is_empty() && self.random.choose(4) > 0;
        if is_cut {
            self.run.act(Input::Cut(Links::Between(vec![servers, others])))?;
        }
        let holds = !is_cut && self.random.choose(2) == 0;
        let held = self.restart_after_sending(victim, holds)?;
        self.finish(&held)?;
        if is_cut { self.run.act(Input::HealAll) } else { Ok(()) }
    }

    /// One client asks a server that restarts, and then asks again. What the server had sent arrives only after that.
    fn comeback(&mut self) -> Result<(), Violation> {
        let mut clients = self.run.runner().config().client_ids().collect();
        let (Some(client), mut key) = (self.take(&mut clients), None) else { return Ok(()) };
        let Some(victim) = self.ask(client, &mut key)? else { return Ok(()) };
        let held = self.restart_after_sending(victim, true)?;
        self.ask(client, &mut key)?;
        // Others may come between a request and its repetition.
        for _ in 0..self.random.choose(2) * 6 {
            let Some(other) = self.take(&mut clients.clone()) else { break };
            self.ask(other, &mut key)?;
        }
        self.finish(&held)
    }

    /// Removes a random node from a list.
    fn take(&mut self, nodes: &mut Vec<NodeId>) -> Option<NodeId> {
        let index = self.random.choose(u32::try_from(nodes.len()).ok()?) as usize;
        (index < nodes.len()).then(|| nodes.remove(index))
    }

    /// Lets a client call an operation, if possible on this key, which the first call chooses. Returns the server that
    /// the client asks now.
    fn ask(&mut self, client: NodeId, key: &mut Option<Key>) -> Result<Option<NodeId>, Violation> {
        let has_key = |op: &Op| key.as_ref().is_none_or(|key| op.key() == Some(key));
        let found = (0..16).filter_map(|_| self.run.draw_operation()).find(has_key);
        let Some(op) = found.or_else(|| self.run.draw_operation()) else { return Ok(None) };
        *key = op.key().cloned();
        self.run.act(Input::Call { client, call: Call { op, to: None }.into() })?;
        self.calls += 1;
        let messages = self.run.runner().world().in_flight();
        Ok(messages.iter().find(|(.., it)| it.from == client).map(|(.., it)| it.to))
    }

    /// Restarts a server after one of the next steps in which it sends. Returns its messages that are held back.
    fn restart_after_sending(&mut self, server: NodeId, holds: bool) -> Result<SortedSet<Sequence>, Violation> {
        let (mut sent, mut steps_left) = (self.travelling_from(server), 1 + self.random.choose(3));
        for _ in 0..EVENTS_MAX {
            if steps_left == 0 || !self.step()? {
                break;
            }
            let before = core::mem::replace(&mut sent, self.travelling_from(server));
            steps_left -= u32::from(!sent.is_subset(&before));
        }
        sent.retain(|_| holds && self.faults.contains(Fault::Loss));
        sent.iter().try_for_each(|id| self.run.act(Input::Message { id: *id, fate: Fate::Hold }))?;
        self.run.act(Input::Crash(server))?;
        self.run.act(Input::Restart(server))?;
        Ok(sent)
    }

    fn travelling_from(&self, server: NodeId) -> SortedSet<Sequence> {
        let messages = self.run.runner().world().in_flight().into_iter();
        let own =
            messages.filter(|(_, status, it)| it.from == server && matches!(status, MessageStatus::Travelling(_)));
        own.map(|(id, ..)| id).collect()
    }

    /// Executes the next event, unless all requests have ended.
    fn step(&mut self) -> Result<bool, Violation> {
        let ended = self.run.runner().history().operations().iter().filter(|operation| operation.ended.is_some());
        Ok(ended.count() < self.calls && self.run.step()?)
    }

    /// Waits for the end of the round, and releases the messages that were held back.
    fn finish(&mut self, held: &SortedSet<Sequence>) -> Result<(), Violation> {
        for _ in 0..EVENTS_MAX {
            if !self.step()? {
                break;
            }
        }
        held.iter().try_for_each(|id| self.run.act(Input::Message { id: *id, fate: Fate::Release }))
    }
}
