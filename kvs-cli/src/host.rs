//! Runs one node: passes it events, and carries out its effects with a real clock and disk.

use std::mem;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant, SystemTime};

use kvs_core::storage::engine::Directory;
use kvs_process::disk::{Disk, Honesty, StorageFault};
use kvs_process::message::{Message, Timer};
use kvs_process::process::{ClockReadings, Effect, Event, Mark, NodeId, SendWhen};
use kvs_process::random::{Purpose, Stream};
use kvs_process::store::{ClusterConfig, Names, Node};
use kvs_process::time::{Span, Time};
use kvs_process::{process, time};

use crate::files::Opened;
use crate::{files, log, print, random};

/// How many messages a node handles before it looks at its timers and syncs its disk. One sync serves all of them.
const BATCH: usize = 256;
/// After this time, writes that no message waits for are written out, too.
const WRITE_BACK: Duration = Duration::from_secs(1);

/// A message to a node.
#[derive(Debug)]
pub struct Envelope {
    /// The sender.
    pub from: NodeId,
    /// The content.
    pub message: Message,
}

/// Delivers the messages that nodes send. Messages may get lost.
pub trait Transport: Send + Sync {
    /// Sends a message to another node. Clients report the calls and outcomes of their operations to
    /// [`NodeId::OUTSIDE`].
    fn send(&self, from: NodeId, to: NodeId, message: Message);
}

/// A node with its clock, disk and timers.
pub struct Host {
    me: NodeId,
    node: Node,
    incarnation: u32,
    booted: Instant,
    choices: Stream,
    disk: Arc<Disk>,
    /// None: the node forgets everything when it ends. Clients do.
    directory: Option<Directory>,
    timers: Vec<(Timer, Instant)>,
    /// Messages that wait until the node's writes are durable.
    parked: Vec<(NodeId, Message)>,
    /// Timers that wait for the same.
    after_sync: Vec<Timer>,
    /// When writes are written out even if no message waits for them.
    write_back: Option<Instant>,
    effects: Vec<Effect>,
    /// Why the node refuses to start.
    fault: Option<StorageFault>,
    transport: Arc<dyn Transport>,
    has_booted: bool,
    /// Whether no other node can have a copy of what this one writes.
    is_alone: bool,
    /// The marks of a node that starts with damaged files, and needs the others to recover.
    damage_marks: &'static [Mark],
    /// What is wrong with the files, until the node has booted.
    warnings: Vec<String>,
    name: String,
    prints_events: bool,
}

impl Host {
    /// Creates a node that keeps its files in a directory. `node` has not started. Fails if another process uses the
    /// directory, or if it belongs to another node or store.
    pub fn with_files(
        me: NodeId,
        node: Node,
        path: &Path,
        config: &ClusterConfig,
        transport: Arc<dyn Transport>,
    ) -> Result<Self, StorageFault> {
        let name = Names::new(config).name(me).to_owned();
        let Opened { directory, disk, warnings } = files::open(path, &name, config)?;
        let (incarnation, disk, directory) = (directory.incarnation(), disk.into(), Some(directory));
        let is_alone = is_alone(me, config);
        let damage_marks = config.protocol.vocabulary().damage_marks;
        Ok(Self {
            incarnation,
            disk,
            directory,
            name,
            warnings,
            is_alone,
            damage_marks,
            ..Self::new(me, node, transport)
        })
    }

    /// Creates a node without files.
    pub fn new(me: NodeId, node: Node, transport: Arc<dyn Transport>) -> Self {
        Self {
            me,
            node,
            incarnation: 0,
            booted: Instant::now(),
            choices: Stream::new(random(), Purpose::Node { node: me.0, incarnation: 0 }),
            disk: Disk::new(Honesty::Honest).into(),
            directory: None,
            timers: Vec::new(),
            parked: Vec::new(),
            after_sync: Vec::new(),
            write_back: None,
            effects: Vec::new(),
            fault: None,
            transport,
            has_booted: false,
            is_alone: false,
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

    /// Lets the node read its files, unless it has done so. Fails if they are damaged and the node can't start without
    /// the lost part. If it can, prints warnings about the damage to standard error.
    pub fn boot(&mut self) -> Result<(), StorageFault> {
        if !mem::replace(&mut self.has_booted, true) {
            self.step(Event::Boot);
        }
        self.fault.clone().map_or(Ok(()), Err)?;
        for warning in self.warnings.drain(..) {
            log(format_args!("warning: {}: {warning}", self.name));
        }
        Ok(())
    }

    /// [Boots](Self::boot) the node and runs it, until all senders of the inbox are gone or the disk fails.
    pub fn run(self, inbox: &Receiver<Envelope>) -> Result<(), StorageFault> {
        self.run_until(inbox, || false).map(drop)
    }

    /// Like [`run`](Self::run), but also ends when `is_over`. Returns the node.
    pub fn run_until(mut self, inbox: &Receiver<Envelope>, is_over: impl Fn() -> bool) -> Result<Node, StorageFault> {
        self.boot()?;
        while !is_over() {
            self.work_disk()?;
            let next = self.timers.iter().map(|(_, due)| *due).chain(self.write_back).min();
            let envelope = match next {
                Some(next) => inbox.recv_timeout(next.saturating_duration_since(Instant::now())),
                None => inbox.recv().map_err(|_| RecvTimeoutError::Disconnected),
            };
            match envelope {
                // Messages come first: after a pause, a heartbeat that has arrived must count before the timer that it
                // restarts.
                Ok(first) => {
                    for Envelope { from, message } in [first].into_iter().chain(inbox.try_iter()).take(BATCH) {
                        self.step(Event::Receive { from, message });
                    }
                }
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break,
            }
            self.fire_timers();
        }
        Ok(self.node)
    }

    fn set_timer(&mut self, timer: Timer, after: Duration) {
        self.timers.retain(|(running, _)| *running != timer);
        self.timers.push((timer, Instant::now() + after));
    }

    fn fire_timers(&mut self) {
        let now = Instant::now();
        // One by one, because each may restart or cancel others.
        while let Some(index) = (0..self.timers.len()).min_by_key(|index| self.timers[*index].1)
            && self.timers[index].1 <= now
        {
            let (timer, _) = self.timers.swap_remove(index);
            self.step(Event::Timer(timer));
        }
    }

    fn step(&mut self, event: Event) {
        let is_boot = matches!(event, Event::Boot);
        let clocks = ClockReadings {
            now: time::Instant::START + Span::from(self.booted.elapsed()),
            wall: Time::ZERO + Span::from(SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default()),
        };
        let (effects, disk, choices) = (&mut self.effects, &mut self.disk, &mut self.choices);
        let host = process::Host { me: self.me, incarnation: self.incarnation, clocks, effects, disk, choices };
        self.node.step(event, host);
        let mut effects = mem::take(&mut self.effects);
        for effect in effects.drain(..) {
            match effect {
                Effect::Send { to, message, leaves, .. } => {
                    let needs = match leaves {
                        SendWhen::AtOnce => self.disk.durable(),
                        SendWhen::WhenWritten => self.disk.last_write(),
                        SendWhen::WhenSynced(write) => write,
                    };
                    match self.disk.admits(needs) {
                        true => self.transport.send(self.me, to, message),
                        false => self.parked.push((to, message)),
                    }
                }
                Effect::SetTimer { timer, after } => self.set_timer(timer, Duration::from_micros(after.as_us())),
                Effect::Sync(timer) if self.disk.admits(self.disk.last_write()) => {
                    self.set_timer(timer, Duration::ZERO);
                }
                Effect::Sync(timer) => self.after_sync.push(timer),
                Effect::CancelTimer(timer) => self.timers.retain(|(running, _)| *running != timer),
                Effect::Halt(fault) => self.fault = Some(fault),
                Effect::Changed(_) | Effect::RuleApplied(_) => {}
                Effect::Mark { mark, subject, .. } => {
                    if is_boot && self.damage_marks.contains(&mark) {
                        self.note_damage(mark);
                    }
                    if self.prints_events {
                        let (name, seconds) = (&self.name, self.booted.elapsed().as_secs_f32());
                        // A node must continue when no program reads its output any more.
                        let _ = print(format_args!("{seconds:>10.3} s  {name}: {} ({subject})\n", mark.0));
                    }
                }
            }
        }
        self.effects = effects;
    }

    /// Warns that the node needs the others to recover. If there are none, it must not start: it would wait forever,
    /// and replace the files that its operator could still repair.
    fn note_damage(&mut self, mark: Mark) {
        if self.is_alone {
            let details: String = self.warnings.iter().map(|warning| format!("\n  {warning}")).collect();
            let why = format!("a file is damaged, and no other node has a copy of its data: restore it{details}");
            self.fault = Some(StorageFault::Io { file: "journal-*".into(), why });
        }
        self.warnings.push(mark.0.to_owned());
    }

    /// Makes the node's writes durable if a message or a timer waits for them or they have waited for long, then
    /// releases the messages and timers.
    fn work_disk(&mut self) -> Result<(), StorageFault> {
        if self.disk.durable() == self.disk.last_write() {
            return Ok(());
        }
        let now = Instant::now();
        if self.parked.is_empty()
            && self.after_sync.is_empty()
            && *self.write_back.get_or_insert(now + WRITE_BACK) > now
        {
            return Ok(());
        }
        let disk = Arc::make_mut(&mut self.disk);
        match &mut self.directory {
            Some(directory) => files::write_out(disk, directory)?,
            None => disk.reach_medium(disk.last_write()),
        }
        self.write_back = None;
        for timer in mem::take(&mut self.after_sync) {
            self.set_timer(timer, Duration::ZERO);
        }
        for (to, message) in self.parked.drain(..) {
            self.transport.send(self.me, to, message);
        }
        Ok(())
    }
}

/// Whether a server is the only one with its role in its instance of the protocol.
fn is_alone(me: NodeId, config: &ClusterConfig) -> bool {
    let mut group = config.groups().filter(|group| group.contains(&me.0)).flatten().map(NodeId);
    group.all(|node| node == me || config.role(node) != config.role(me))
}
