//! Tells why a transaction missed a write.

use alloc::vec::Vec;
use kvs_core::sorted::{self};

use kvs_core::process::NodeId;
use kvs_core::time::Time;

use super::teller::Teller;
use super::{Story, Told};
use crate::check::answered;
use crate::check::explain::record::{Record, Transit};
use crate::check::explain::trail::Trail;
use crate::check::explain::{Event, EventKind, Evidence};
use crate::check::isolation::{Miss, Part};

/// Tells why a transaction missed a write. None if time and their timestamps allow that, unless `is_always`.
pub(super) fn of_transactions(
    record: &Record,
    Miss { key, write, by, is_inverted }: &Miss,
    is_always: bool,
) -> Option<Story> {
    let operations = record.run.operations();
    let told = |at: Time, operation: usize, write, kind| {
        let evidence = Evidence { operations: vec![operation], ..Evidence::default() };
        let event = Event { at, node: operations[operation].client(), write, kind };
        Told { event, evidence, is_optional: false, at: at.into() }
    };
    let commit = |Part { operation, commit }: &Part| {
        let (last, timestamp) = (*commit)?;
        Some(told(answered(&operations[last])?.0, last, *operation, EventKind::Committed(timestamp)))
    };
    let (other, (_, committed)) = (&operations[by.operation], write.commit?);
    let mut story = Story { events: vec![commit(write)?], ..Story::default() };
    if other.op().is_write() {
        story.events.push(commit(by).filter(|_| *is_inverted)?);
    } else {
        let (at, Transit { to: server, .. }, _, as_of) =
            record.seen.snapshot_reads.iter().rfind(|(at, transit, read, _)| {
                (transit.from, read) == (other.client(), key)
                    && other.ended.as_ref().is_some_and(|end| at.time <= end.at)
            })?;
        (is_always || *is_inverted || *as_of >= committed).then_some(())?;
        let store = record.run.runner.architecture();
        let deciders = match *as_of < committed {
            true => Vec::from_iter(store.timestamp_server()),
            false => store.groups().filter(|group| group.contains(&server.0)).flatten().map(NodeId).collect(),
        };
        let kind = EventKind::ReadAsOf {
            timestamp: *as_of,
            server: *server,
            deciders,
            since: operations[write.operation].called,
        };
        story.events.push(told(at.time, by.operation, write.operation, kind));
        if let Some(trail) = Trail::new(record, key, write.operation).filter(|_| *as_of >= committed) {
            let mut teller = Teller::new(record, &trail);
            teller.store.server_ids().for_each(|node| _ = teller.losses(node, *at, false));
            story.events.extend(teller.story.events);
        }
    }
    sorted::sort_by_key(&mut story.events, |told| told.at);
    Some(story)
}
