//! Predicts the effect of a power loss on a node, by crashing and restarting it in a copy of the world.

use kvs_core::disk::{CrashFate, Disk};
use kvs_core::op::{KVSOperation, KVSResponse, Outcome};
use kvs_core::process::NodeId;
use kvs_core::server::{Node, Server};
use kvs_core::storage::records;
use kvs_core::version::Versioned;
use kvs_core::zoo::{Architecture, Names};
use kvs_sim::world::{MessageStatus, World};
use kvs_sim::{Operation, RecentHistory};

use kvs_draw::disk_view::size;

/// The effect of a power loss on a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Aftermath {
    /// Entries that it holds now and after a restart, such as `x = a @1`.
    pub kept: Vec<String>,
    /// Entries that it would lose, with the client that got an acknowledgment for them, if any.
    pub lost: Vec<String>,
    /// Entries that it doesn't hold now but would hold after a restart.
    pub back: Vec<String>,
    /// Changes to its files. Unchanged files are not listed.
    pub files: Vec<String>,
    /// The number of unchanged files.
    pub whole_files: usize,
    /// The number of messages that wait for a disk write and would never be sent.
    pub unsent: usize,
}

/// Predicts the effect of a power loss at the current time. Returns None if the node is down already.
pub fn aftermath(
    world: &World<Node>,
    architecture: &Architecture,
    names: &Names,
    history: &RecentHistory,
    node: NodeId,
) -> Option<Aftermath> {
    if !world.is_up(node) {
        return None;
    }
    let mut later = world.clone();
    later.crash(node, &mut ());
    let mut aftermath = Aftermath {
        unsent: (world.in_flight().iter())
            .filter(|(_, at, envelope)| *at == MessageStatus::Parked && envelope.from == node)
            .count(),
        ..Aftermath::default()
    };
    aftermath.compare_files(world.disk(node), later.disk(node));
    later.restart(node, &mut ());
    let held = |world: &World<Node>| world.node(node).as_server().map(Server::held).unwrap_or_default();
    // Entries are not compared in stores with a replicated log: a restarted server doesn't know yet which of them are
    // committed.
    if !architecture.is_ordered() {
        let (before, after) = (held(world), held(&later));
        aftermath.kept = before.iter().filter(|line| after.contains(line)).cloned().collect();
        aftermath.back = after.iter().filter(|line| !before.contains(line)).cloned().collect();
        let lost = before.into_iter().filter(|line| !after.contains(line));
        let with_client = |line: String| match acknowledged_write(history, world, &line) {
            Some(operation) => format!("{line} ({} got an acknowledgment)", names.name(operation.client())),
            None => line,
        };
        aftermath.lost = lost.map(with_client).collect();
    }
    Some(aftermath)
}

/// Finds the write that an entry comes from, if its client has got an acknowledgment.
fn acknowledged_write<'a>(history: &'a RecentHistory, world: &World<Node>, line: &str) -> Option<&'a Operation> {
    history.latest(world.now()).find(|operation| {
        let Some(ended) = operation.ended.as_ref().filter(|ended| ended.at <= world.now()) else { return false };
        let (KVSOperation::Put(key, value) | KVSOperation::PutIf(key, value, _)) = operation.op() else { return false };
        match &ended.outcome {
            Outcome::Ok(KVSResponse::PutAt(version)) => {
                line == format!("{key} = {}", Versioned { value: value.clone(), version: *version })
            }
            Outcome::Ok(response) => {
                // A tag may follow the value.
                let rest = line.strip_prefix(&format!("{key} = {value}"));
                response.is_confirmation() && rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(" @"))
            }
            _ => false,
        }
    })
}

impl Aftermath {
    fn compare_files(&mut self, before: &Disk, after: &Disk) {
        for name in before.files() {
            let was = before.read(name).unwrap_or_default();
            match after.read(name) {
                Some(is) if is == was => self.whole_files += 1,
                None => self.files.push(format!("{name} is gone")),
                Some([]) => self.files.push(format!("{name} is empty")),
                Some(is) if was.starts_with(is) => {
                    let (lost, _) = records(&was[is.len()..]);
                    let of = match lost.len() {
                        0 => String::new(),
                        1 => String::from(", 1 record"),
                        records => format!(", {records} records"),
                    };
                    self.files.push(format!("{name} loses its last {}{of}", size(was.len() - is.len())));
                }
                Some(is) if before.read_medium(name) == Some(is) => {
                    self.files.push(format!("{name} returns to its old content"));
                }
                Some(_) => self.files.push(format!("{name} is half old and half new")),
            }
        }
        let back = after.files().filter(|name| before.read(name).is_none());
        self.files.extend(back.map(|name| format!("{name} exists again")));
    }

    /// Whether no entries are lost or reappear, and no file changes.
    pub fn is_harmless(&self) -> bool {
        self.lost.is_empty() && self.files.is_empty() && self.back.is_empty()
    }

    /// The most important effect, in one sentence.
    pub fn summary(&self) -> String {
        match (self.lost.as_slice(), self.files.as_slice()) {
            ([], []) if self.kept.is_empty() => self.sentences(false).remove(0),
            ([], []) => "Nothing would be lost.".into(),
            ([], files) => format!("Files: {}.", shortened(files)),
            (lost, _) => format!("Lost: {}.", shortened(lost)),
        }
    }

    /// All effects, one sentence each. `has_happened` selects the past tense.
    pub fn sentences(&self, has_happened: bool) -> Vec<String> {
        let mut sentences = Vec::new();
        let lists = [("Kept", &self.kept), ("Lost", &self.lost), ("Returns", &self.back), ("Files", &self.files)];
        for (what, list) in lists {
            if !list.is_empty() {
                sentences.push(format!("{what}: {}.", shortened(list)));
            }
        }
        if self.is_harmless() && self.whole_files > 0 {
            let sentence = if has_happened {
                "Everything that was written had reached the disk, and is still there."
            } else {
                "Everything that was written has reached the disk, and would still be there."
            };
            sentences.push(sentence.into());
        }
        match (self.unsent, has_happened) {
            (0, _) => {}
            (1, true) => sentences.push("One message waited for the disk, and was never sent.".into()),
            (1, false) => sentences.push("One message waits for the disk, and would never be sent.".into()),
            (count, true) => sentences.push(format!("{count} messages waited for the disk, and were never sent.")),
            (count, false) => sentences.push(format!("{count} messages wait for the disk, and would never be sent.")),
        }
        if sentences.is_empty() {
            sentences.push("It stores nothing that could be lost.".into());
        }
        sentences
    }
}

/// Joins the first few items, and says how many more there are.
fn shortened(list: &[String]) -> String {
    const ITEMS_MAX: usize = 4;
    let shown = list.iter().take(ITEMS_MAX).cloned().collect::<Vec<_>>().join("; ");
    match list.len().saturating_sub(ITEMS_MAX) {
        0 => shown,
        more => format!("{shown}; and {more} more"),
    }
}

/// Explains what happens to unsynced writes in a power loss.
pub fn fate_words(fate: CrashFate) -> &'static str {
    match fate {
        CrashFate::Dropped => "In this run, a power cut loses everything that isn't on disk.",
        CrashFate::Kept => "In this run, even unsynced writes survive a power cut.",
        CrashFate::Torn => {
            "In this run, unsynced writes survive a power cut up to a point, and the write at that point is torn."
        }
        CrashFate::Reordered => {
            "In this run, any of the unsynced writes can survive a power cut, unless a sync forbids it."
        }
    }
}
