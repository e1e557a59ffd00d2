//! Gives each key of a card a slot, which it keeps while the card lacks that key.

use kvs_layout::Style;
use kvs_layout::cluster::{Moment, Piece, Row};

use super::snapshot::Snapshot;
use crate::stage::servers::StoredKeys;

/// For each node, the labels of the keys that have a slot, or `None` if it has too many for that.
pub(in crate::stage) struct KeySlots(Vec<Option<Vec<String>>>);

impl KeySlots {
    pub(in crate::stage) fn new(snapshots: &[Snapshot], slots_max: usize) -> Self {
        let labels_of = |node: usize| {
            let mut labels: Vec<String> = Vec::new();
            for (label, _) in snapshots.iter().flat_map(|snapshot| &snapshot.keys[node].rows) {
                if !labels.contains(label) {
                    labels.push(label.clone());
                }
            }
            (labels.len() <= slots_max).then_some(labels)
        };
        let node_count = snapshots.first().map_or(0, |snapshot| snapshot.keys.len());
        Self((0..node_count).map(labels_of).collect())
    }

    /// Puts the keys of a snapshot on its cards. Returns `None` if one has no slot.
    pub(in crate::stage) fn fill(&self, Snapshot { mut moment, keys, .. }: Snapshot) -> Option<Moment> {
        for ((card, keys), labels) in moment.cards.iter_mut().zip(keys).zip(&self.0) {
            let slots = match labels {
                Some(labels) => in_slots(keys, labels, card.is_down)?,
                None => vec![in_one_slot(keys)],
            };
            card.slots.splice(..0, slots);
        }
        Some(moment)
    }
}

fn in_slots(keys: StoredKeys, labels: &[String], is_down: bool) -> Option<Vec<Vec<Row>>> {
    // A blank would claim that the server lacks a key that is only left out. A crashed server says what it has lost.
    let absent = |label: &String| {
        if keys.rest.is_empty() && !is_down {
            blank(label)
        } else {
            Vec::new()
        }
    };
    let mut slots: Vec<Vec<Row>> = labels.iter().map(absent).collect();
    for (label, rows) in keys.rows {
        let slot = labels.iter().position(|known| *known == label)?;
        slots[slot] = if rows.is_empty() { blank(&label) } else { rows };
    }
    slots.push(if labels.is_empty() {
        [keys.rest, keys.if_empty].concat()
    } else {
        keys.rest
    });
    Some(slots)
}

fn in_one_slot(keys: StoredKeys) -> Vec<Row> {
    let rows_of = |(label, rows): (String, Vec<Row>)| if rows.is_empty() { blank(&label) } else { rows };
    let rows = keys.rows.into_iter().flat_map(rows_of);
    rows.chain(keys.rest).chain(keys.if_empty).collect()
}

fn blank(label: &str) -> Vec<Row> {
    vec![vec![Piece::Words(label.into(), Style::BODY), Piece::Blank]]
}
