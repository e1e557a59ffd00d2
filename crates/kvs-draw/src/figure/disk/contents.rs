//! Gathers the rows of the disk figure: one for each table in a server's memory, and one for each file.
//!
//! Some stores describe their memory and decode their files for this figure. For the others, the rows show the server's
//! log or values, and the sizes of its files. To find out what survives a crash, this module crashes and restarts the
//! server in a copy of the world.

use std::cmp::Reverse;

use kvs_player::StoredValue;
use kvs_process::disk::Disk;
use kvs_process::model::{KVSOperation, RequestId};
use kvs_process::process::NodeId;
use kvs_process::status::{DecodeFile, Lookup, Memory, Record};
use kvs_sim::world::World;

use super::cell::{CellStyle, RecordCell};
use crate::colors::{BAD_HUE, Hue, MUTED_HUE};
use crate::disk_view::format_size;
use crate::figure::{RunView, restarted};

/// The most files that get a row of their own.
const FILES_MAX: usize = 9;

/// A table in memory, or a file.
#[derive(Default)]
pub(super) struct RecordRow {
    pub(super) name: String,
    pub(super) cells: Vec<RecordCell>,
    /// The bits of the file's Bloom filter. Empty if there is no filter.
    pub(super) filter: Vec<bool>,
    pub(super) remark: Option<Remark>,
}

/// The note at the end of a table's or file's row. It usually says what the server's last read found in that table or
/// file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Remark {
    /// The read found its key in the cell with this index.
    Found(usize),
    /// The read searched this table without finding its key.
    NotInMemory,
    /// The read searched this file without finding its key.
    NotInFile,
    /// The read skipped this file, because the Bloom filter ruled out its key.
    Skipped,
    /// The server doesn't use this file, so no read would look at it.
    Unused,
}

impl Remark {
    /// Whether the read looked through the records of this row.
    pub(super) fn is_searched(self) -> bool {
        matches!(self, Self::Found(_) | Self::NotInMemory | Self::NotInFile)
    }

    pub(super) fn text(self) -> &'static str {
        match self {
            Self::Found(_) => "found",
            Self::NotInMemory => "not here",
            Self::NotInFile => "wasted read",
            Self::Skipped => "skipped",
            Self::Unused => "not in use",
        }
    }
}

impl RecordRow {
    fn new(name: &str, cells: Vec<RecordCell>) -> Self {
        Self {
            name: name.into(),
            cells,
            ..Self::default()
        }
    }

    fn from_records(run: RunView<'_>, name: &str, records: &[Record]) -> Self {
        Self::new(name, records.iter().map(|record| record_cell(run, record)).collect())
    }
}

/// Returns a server's own description of what it holds in memory. Returns `None` if the server is down or provides no
/// such description.
pub(super) fn described_memory(world: &World, node: NodeId) -> Option<Memory> {
    world.node(node).status().memory.map(|memory| memory())
}

/// Returns a row for each table in a server's memory. If the server doesn't describe its tables, returns one row with
/// its log or, if the log is empty, with its values.
pub(super) fn memory_rows(run: RunView<'_>, world: &World, node: NodeId) -> Vec<RecordRow> {
    if !world.is_up(node) {
        return Vec::new();
    }

    if let Some(Memory { tables, lookup, .. }) = described_memory(world, node) {
        let mut rows = Vec::new();
        for (name, records) in &tables {
            let remark = lookup_remark(lookup.as_ref(), name, records, Remark::NotInMemory);
            rows.push(RecordRow {
                remark,
                ..RecordRow::from_records(run, name, records)
            });
        }
        return rows;
    }

    let log = world
        .node(node)
        .status()
        .snapshot()
        .map(|status| status.log)
        .unwrap_or_default();
    if !log.is_empty() {
        let entries = log
            .iter()
            .filter_map(|entry| Some(format!("{}: {}", entry.index, entry.command.as_ref()?)));
        return vec![RecordRow::new(
            "log",
            entries.map(|text| RecordCell::new(text, MUTED_HUE)).collect(),
        )];
    }

    let values = StoredValue::per_key(world.node(node));
    let cells = values
        .iter()
        .map(|stored| RecordCell::new(stored.line(), run.hue_of_value(&stored.key, &stored.written)));
    vec![RecordRow::new("data", cells.collect())]
}

fn memory_cells(run: RunView<'_>, world: &World, node: NodeId) -> Vec<RecordCell> {
    memory_rows(run, world, node)
        .into_iter()
        .flat_map(|row| row.cells)
        .collect()
}

/// Returns a row with the records that a crash has lost: those that the server had in memory and can't recover from
/// disk. `before` is the world just before the crash. Returns `None` if nothing was lost.
pub(super) fn lost_row(run: RunView<'_>, before: &World, node: NodeId) -> Option<RecordRow> {
    let recovered = memory_cells(run, &restarted(before, node), node);
    let mut cells = memory_cells(run, before, node);
    cells.retain(|cell| !recovered.contains(cell));
    for cell in &mut cells {
        cell.style = CellStyle::Lost;
    }
    (!cells.is_empty()).then(|| RecordRow::new("lost", cells))
}

/// Returns a row with the records of each file.
///
/// If the store can't decode its files, there is one row with their sizes, and one with what a restart would recover.
pub(super) fn disk_rows(run: RunView<'_>, node: NodeId) -> Vec<RecordRow> {
    let disk = run.world.disk(node);
    let mut names: Vec<&str> = disk.files().collect();
    if names.is_empty() {
        return Vec::new();
    }
    names.sort_by_key(|name| newest_first(name));

    let Some(decode) = run.config.info().decode_file else {
        let recovered = memory_cells(run, &restarted(run.world, node), node);
        return vec![
            RecordRow::new("files", size_cells(disk, &names)),
            RecordRow::new("durable", recovered),
        ];
    };

    let memory = described_memory(run.world, node).unwrap_or_default();
    let (first, rest) = names.split_at(names.len().min(FILES_MAX));
    let mut rows: Vec<RecordRow> = first
        .iter()
        .map(|name| file_row(run, disk, name, decode, &memory))
        .collect();
    if !rest.is_empty() {
        rows.push(RecordRow::new("others", size_cells(disk, rest)));
    }
    rows
}

/// Returns a key that sorts files by name, and numbered files in descending order: `table-10` before `table-9`.
fn newest_first(name: &str) -> (&str, Reverse<Option<u64>>) {
    let stem = name.trim_end_matches(|character: char| character.is_ascii_digit());
    (stem, Reverse(name[stem.len()..].parse().ok()))
}

/// Returns a cell with the name and size of each file.
fn size_cells(disk: &Disk, names: &[&str]) -> Vec<RecordCell> {
    let mut cells = Vec::new();
    for name in names {
        let content = disk.read(name);
        let style = if content == disk.read_medium(name) {
            CellStyle::File
        } else {
            CellStyle::Unsynced
        };
        let text = format!("{name}: {}", format_size(content.map_or(0, <[u8]>::len)));
        cells.push(RecordCell {
            style,
            ..RecordCell::new(text, Hue::None)
        });
    }
    cells
}

fn file_row(run: RunView<'_>, disk: &Disk, name: &str, decode: DecodeFile, memory: &Memory) -> RecordRow {
    let records = decode(name, disk.read(name).unwrap_or_default());
    let durable = decode(name, disk.read_medium(name).unwrap_or_default());
    let synced_count = records
        .iter()
        .zip(&durable)
        .take_while(|(record, copy)| record == copy)
        .count();
    let first_torn = records
        .iter()
        .position(|record| *record == Record::Torn)
        .unwrap_or(records.len());

    let mut row = RecordRow::from_records(run, name, &records);
    for (index, cell) in row.cells.iter_mut().enumerate() {
        if cell.style == CellStyle::Torn {
            continue;
        }
        if index >= synced_count {
            cell.style = CellStyle::Unsynced;
        } else if index > first_torn {
            cell.style = CellStyle::Unreachable;
        }
    }

    if let Some((_, filter)) = memory.filters.iter().find(|(file, _)| file == name) {
        row.filter.clone_from(filter);
    }
    row.remark = match &memory.files_in_use {
        Some(files) if !contains(files, name) => Some(Remark::Unused),
        _ => lookup_remark(memory.lookup.as_ref(), name, &records[..first_torn], Remark::NotInFile),
    };
    row
}

/// Returns the remark that says how the read `lookup` used the table or file called `name`, or `None` if the read never
/// reached it. If the read searched `records` without finding its key, the remark is `not_found`.
fn lookup_remark(lookup: Option<&Lookup>, name: &str, records: &[Record], not_found: Remark) -> Option<Remark> {
    let Lookup {
        key, searched, skipped, ..
    } = lookup?;
    if !contains(searched, name) {
        return contains(skipped, name).then_some(Remark::Skipped);
    }
    let found = records
        .iter()
        .position(|record| matches!(record, Record::Value(stored, _) | Record::Tombstone(stored) if stored == key));
    Some(found.map_or(not_found, Remark::Found))
}

fn contains(names: &[String], name: &str) -> bool {
    names.iter().any(|other| other == name)
}

fn record_cell(run: RunView<'_>, record: &Record) -> RecordCell {
    let id_text = |id: &RequestId| format!("{} #{}", run.name(id.client.node), id.sequence);
    match record {
        Record::Value(key, value) => RecordCell::new(
            format!("{key}={value}"),
            run.hue_of_value(&key.to_string(), &value.to_string()),
        ),
        Record::Tombstone(key) => RecordCell {
            detail: "deleted".into(),
            style: CellStyle::Tombstone,
            ..RecordCell::new(key.to_string(), MUTED_HUE)
        },
        Record::Request(id, op) => {
            let text = if let KVSOperation::Put(key, value) = op {
                format!("{key}={value}")
            } else {
                op.to_string()
            };
            RecordCell {
                detail: id_text(id),
                ..RecordCell::new(text, run.hue_of(id.client.node))
            }
        }
        Record::Id(id) => RecordCell::new(id_text(id), run.hue_of(id.client.node)),
        Record::File(name) => RecordCell {
            style: CellStyle::File,
            ..RecordCell::new(name.clone(), Hue::None)
        },
        Record::Torn => RecordCell {
            style: CellStyle::Torn,
            ..RecordCell::new("torn".into(), BAD_HUE)
        },
    }
}
