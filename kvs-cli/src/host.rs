//! Runs one node: passes events to it, and carries out its effects with a real clock and disk.
//!
//! The event loop handles a batch of messages, fires the timers that are due, and then syncs the disk if necessary.
//! Messages that depend on unsynced writes are held back until then, so a whole batch shares one sync (group commit).

use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::time::{Duration, Instant, SystemTime};
use std::{fmt, iter, mem};

use kvs_core::storage::engine::Directory;
use kvs_process::disk::{Disk, Honesty, StorageFault};
use kvs_process::message::{Message, Timer};
use kvs_process::process::{ClockReadings, Effect, Event, Mark, NodeId, SendWhen};
use kvs_process::random::{Stream, StreamPurpose};
use kvs_process::store::{ClusterConfig, Names, Node};
use kvs_process::time::{Span, Time};
use kvs_process::{process, time};

use crate::files::NodeFiles;
use crate::witness::Witness;
use crate::{Error, files, log, print, random_u64};

/// How many messages a node handles before it looks at its timers and syncs its disk. One sync serves all of them.
const BATCH_MAX: usize = 256;
/// How many messages can wait for a node. The network drops further messages.
const INBOX_CAPACITY: usize = 4_096;
/// How long a write may stay in memory if nothing is waiting for it to become durable.
const WRITE_BACK_DELAY: Duration = Duration::from_secs(1);

/// A message to a node.
#[derive(Debug)]
pub struct InboxMessage {
    /// The sender.
    pub from: NodeId,
    /// The content.
    pub message: Message,
}

/// Both ends of the bounded queue in which messages wait for a node.
pub struct Inbox {
    /// The end that the network and the node's user write to.
    pub sender: SyncSender<InboxMessage>,
    /// The end that the node's host reads from.
    pub receiver: Receiver<InboxMessage>,
}

impl Default for Inbox {
    fn default() -> Self {
        let (sender, receiver) = sync_channel(INBOX_CAPACITY);
        Self { sender, receiver }
    }
}

/// Delivers the messages that nodes send. Messages may get lost.
pub trait Transport: Send + Sync {
    /// Sends a message to another node. Clients report the calls and outcomes of their operations to
    /// [`NodeId::OUTSIDE`].
    fn send(&self, from: NodeId, to: NodeId, message: Message);
}

struct RunningTimer {
    timer: Timer,
    due: Instant,
}

/// A node with its clock, disk and timers.
pub struct NodeHost {
    me: NodeId,
    node: Node,
    /// How many times the node has been started before with the same files.
    incarnation: u32,
    booted_at: Instant,
    random: Stream,
    disk: Arc<Disk>,
    /// Where the disk is persisted. `None` for a node without files, such as a client.
    directory: Option<Directory>,
    /// See [`NodeFiles::untracked`].
    untracked_files: Vec<String>,
    /// Is told how far the files have come, if the cluster has other members.
    witness: Option<Arc<Witness>>,
    timers: Vec<RunningTimer>,
    /// Messages that wait until the node's writes are durable.
    parked: Vec<(NodeId, Message)>,
    /// Timers that fire as soon as the node's writes are durable.
    after_sync: Vec<Timer>,
    /// When to sync pending writes even if no message or timer is waiting for them.
    write_back_deadline: Option<Instant>,
    /// A buffer that is reused for the effects of each step.
    effects: Vec<Effect>,
    transport: Arc<dyn Transport>,
    has_booted: bool,
    /// Whether this node holds the only copy of its data, so that it can't recover that data from other nodes.
    is_only_replica: bool,
    /// The protocol events by which a booting node signals that its files are damaged, and that it needs other nodes
    /// to recover.
    damage_marks: &'static [Mark],
    /// Problems with the files, which are logged once the node has booted.
    warnings: Vec<String>,
    name: String,
    prints_events: bool,
}

impl NodeHost {
    /// Creates a host that runs a fresh `node` on its `files`.
    pub(crate) fn with_files(
        me: NodeId,
        node: Node,
        files: NodeFiles,
        config: &ClusterConfig,
        transport: Arc<dyn Transport>,
    ) -> Self {
        let name = Names::new(config).name(me).to_owned();
        let NodeFiles {
            directory,
            disk,
            warnings,
            untracked,
        } = files;
        Self {
            incarnation: directory.incarnation(),
            disk: disk.into(),
            directory: Some(directory),
            untracked_files: untracked,
            name,
            warnings,
            is_only_replica: is_only_replica(me, config),
            damage_marks: config.protocol.vocabulary().damage_marks,
            ..Self::new(me, node, transport)
        }
    }

    /// Creates a host whose disk exists only in memory.
    pub fn new(me: NodeId, node: Node, transport: Arc<dyn Transport>) -> Self {
        Self {
            me,
            node,
            incarnation: 0,
            booted_at: Instant::now(),
            random: Stream::new(
                random_u64(),
                StreamPurpose::Node {
                    node: me.0,
                    incarnation: 0,
                },
            ),
            disk: Disk::new(Honesty::Honest).into(),
            directory: None,
            untracked_files: Vec::new(),
            witness: None,
            timers: Vec::new(),
            parked: Vec::new(),
            after_sync: Vec::new(),
            write_back_deadline: None,
            effects: Vec::new(),
            transport,
            has_booted: false,
            is_only_replica: false,
            damage_marks: &[],
            warnings: Vec::new(),
            name: me.to_string(),
            prints_events: false,
        }
    }

    /// Sets whether the node prints its protocol events, such as elections, to standard output.
    #[must_use]
    pub fn printing_events(self, prints_events: bool) -> Self {
        Self { prints_events, ..self }
    }

    /// Reports the progress of the node's files to `witness` from now on. Call this between boot and run.
    pub(crate) fn report_to(&mut self, witness: Arc<Witness>) -> Result<(), Error> {
        let bytes = self.directory.as_ref().map_or(0, files::synced_size);
        witness.begin_run(self.me, bytes)?;
        self.witness = Some(witness);
        Ok(())
    }

    /// Boots the node from its files, unless it has already booted. Fails, and leaves the files as they are, if the
    /// node can't start from them. Logs warnings about lesser damage.
    pub fn boot(&mut self) -> Result<(), StorageFault> {
        if self.has_booted {
            return Ok(());
        }
        self.call_node(Event::Boot)?;
        self.check_damage()?;
        if let Some(directory) = &mut self.directory {
            files::begin_incarnation(&self.disk, directory, &self.untracked_files)?;
        }
        self.has_booted = true;
        self.apply_effects();

        for warning in self.warnings.drain(..) {
            log(format_args!("warning: {}: {warning}", self.name));
        }
        Ok(())
    }

    /// [Boots](Self::boot) the node and runs it, until all senders of the inbox are gone, the disk fails or the node
    /// halts.
    pub fn run(self, inbox: &Receiver<InboxMessage>) -> Result<(), StorageFault> {
        self.run_until(inbox, || false).map(drop)
    }

    /// Like [`run`](Self::run), but also stops once `is_over` returns true. Returns the node.
    pub fn run_until(
        mut self,
        inbox: &Receiver<InboxMessage>,
        is_over: impl Fn() -> bool,
    ) -> Result<Node, StorageFault> {
        self.boot()?;
        while !is_over() {
            self.sync_if_due()?;

            let deadline = self
                .timers
                .iter()
                .map(|running| running.due)
                .chain(self.write_back_deadline)
                .min();
            let received = match deadline {
                Some(deadline) => inbox.recv_timeout(deadline.saturating_duration_since(Instant::now())),
                None => inbox.recv().map_err(|_| RecvTimeoutError::Disconnected),
            };
            match received {
                // Handle messages before timers. After the process was paused, a heartbeat in the inbox must get the
                // chance to reset a timeout that has expired in the meantime.
                Ok(first) => {
                    for InboxMessage { from, message } in iter::once(first).chain(inbox.try_iter()).take(BATCH_MAX) {
                        self.step(Event::Receive { from, message })?;
                    }
                }
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break,
            }
            self.fire_timers()?;
        }
        Ok(self.node)
    }

    fn set_timer(&mut self, timer: Timer, after: Duration) {
        self.cancel_timer(&timer);
        self.timers.push(RunningTimer {
            timer,
            due: Instant::now() + after,
        });
    }

    fn cancel_timer(&mut self, timer: &Timer) {
        self.timers.retain(|running| running.timer != *timer);
    }

    fn fire_timers(&mut self) -> Result<(), StorageFault> {
        let now = Instant::now();
        // Look for the earliest timer again each time, because a handler may restart or cancel other timers.
        while let Some((index, earliest)) = self.timers.iter().enumerate().min_by_key(|(_, running)| running.due)
            && earliest.due <= now
        {
            let timer = self.timers.swap_remove(index).timer;
            self.step(Event::Timer(timer))?;
        }
        Ok(())
    }

    /// Passes an event to the node, and carries out the effects that it asks for.
    fn step(&mut self, event: Event) -> Result<(), StorageFault> {
        self.call_node(event)?;
        self.apply_effects();
        Ok(())
    }

    /// Passes an event to the node, which leaves its effects in `self.effects`. Fails if the node halts. As in a crash,
    /// its messages and its unsynced writes must then be dropped.
    fn call_node(&mut self, event: Event) -> Result<(), StorageFault> {
        let clocks = ClockReadings {
            now: time::Instant::START + Span::from(self.booted_at.elapsed()),
            wall: Time::ZERO + Span::from(SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default()),
        };
        let host = process::Host {
            me: self.me,
            incarnation: self.incarnation,
            clocks,
            effects: &mut self.effects,
            disk: &mut self.disk,
            choices: &mut self.random,
        };
        self.node.step(event, host);

        for effect in &self.effects {
            if let Effect::Halt(fault) = effect {
                return Err(fault.clone());
            }
        }
        Ok(())
    }

    fn apply_effects(&mut self) {
        let mut effects = mem::take(&mut self.effects);
        for effect in effects.drain(..) {
            match effect {
                Effect::Send {
                    to, message, leaves, ..
                } => self.send_or_park(to, message, leaves),
                Effect::SetTimer { timer, after } => self.set_timer(timer, Duration::from_micros(after.as_us())),
                // The node wants this timer to fire once its writes are durable, which they may be already.
                Effect::Sync(timer) if self.disk.reports_durable(self.disk.last_write()) => {
                    self.set_timer(timer, Duration::ZERO);
                }
                Effect::Sync(timer) => self.after_sync.push(timer),
                Effect::CancelTimer(timer) => self.cancel_timer(&timer),
                Effect::Changed(_) | Effect::RuleApplied(_) | Effect::Halt(_) => {}
                Effect::Mark { mark, subject, .. } => {
                    if self.prints_events {
                        self.print_event(mark, subject);
                    }
                }
            }
        }
        self.effects = effects;
    }

    fn print_event(&self, mark: Mark, subject: impl fmt::Display) {
        let name = &self.name;
        let seconds = self.booted_at.elapsed().as_secs_f32();
        // The node must keep running even if its output pipe is closed.
        let _ = print(format_args!("{seconds:>10.3} s  {name}: {} ({subject})\n", mark.0));
    }

    /// Sends a message, or holds it back if it depends on a write that isn't durable yet.
    fn send_or_park(&mut self, to: NodeId, message: Message, when: SendWhen) {
        let required_write = match when {
            SendWhen::AtOnce => self.disk.durable(),
            SendWhen::WhenWritten => self.disk.last_write(),
            SendWhen::WhenSynced(write) => write,
        };
        if self.disk.reports_durable(required_write) {
            self.transport.send(self.me, to, message);
        } else {
            self.parked.push((to, message));
        }
    }

    /// Handles a booting node's report that its files are damaged. This is normally just a warning, because the node
    /// can recover its data from other nodes. But if it holds the only copy, booting fails: the node would wait
    /// forever, and overwrite files that the operator could still repair.
    fn check_damage(&mut self) -> Result<(), StorageFault> {
        for effect in &self.effects {
            let Effect::Mark { mark, .. } = effect else { continue };
            if !self.damage_marks.contains(mark) {
                continue;
            }
            if self.is_only_replica {
                let details: String = self.warnings.iter().map(|warning| format!("\n  {warning}")).collect();
                return Err(StorageFault::Io {
                    file: "journal-*".into(),
                    why: format!("a file is damaged, and no other node has a copy of its data: restore it{details}"),
                });
            }
            self.warnings.push(format!(
                "{}. If too many nodes have lost the same data, the store stays unavailable",
                mark.0
            ));
        }
        Ok(())
    }

    /// Makes all of the node's writes durable.
    fn sync(&mut self) -> Result<(), StorageFault> {
        let disk = Arc::make_mut(&mut self.disk);
        let Some(directory) = &mut self.directory else {
            disk.reach_medium(disk.last_write());
            return Ok(());
        };
        let Some(witness) = &self.witness else {
            return files::write_out(disk, directory);
        };

        let witness_fault = |why: Error| StorageFault::Io {
            file: "bookkeeping".into(),
            why: why.to_string(),
        };
        if files::will_clean_up(disk) {
            directory.check_in_place()?;
            witness.before_cleanup(self.me).map_err(witness_fault)?;
        }
        files::write_out(disk, directory)?;
        let bytes = files::synced_size(directory);
        witness.after_sync(self.me, bytes).map_err(witness_fault)
    }

    /// Makes the node's writes durable if something is waiting for them or the write-back deadline has passed, and then
    /// releases the waiting messages and timers.
    fn sync_if_due(&mut self) -> Result<(), StorageFault> {
        if self.disk.durable() == self.disk.last_write() {
            return Ok(());
        }
        if self.parked.is_empty() && self.after_sync.is_empty() {
            let now = Instant::now();
            let deadline = *self.write_back_deadline.get_or_insert(now + WRITE_BACK_DELAY);
            if now < deadline {
                return Ok(());
            }
        }

        self.sync()?;
        self.write_back_deadline = None;

        for timer in mem::take(&mut self.after_sync) {
            self.set_timer(timer, Duration::ZERO);
        }
        for (to, message) in self.parked.drain(..) {
            self.transport.send(self.me, to, message);
        }
        Ok(())
    }
}

/// Whether this server holds the only copy of its data. That is the case if no other server in its group, such as its
/// shard, has the same role.
fn is_only_replica(me: NodeId, config: &ClusterConfig) -> bool {
    let mut group = config
        .groups()
        .filter(|group| group.contains(&me.0))
        .flatten()
        .map(NodeId);
    group.all(|node| node == me || config.role(node) != config.role(me))
}
