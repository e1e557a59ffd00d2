//! Invariants of notifications.
//!
//! - **ordered notifications**: all subscribers get the same changes, in order, each once, and are told of gaps.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::{Message, Notice, Noticed};
use kvs_process::model::{ChangePosition, Key, PublishedChange, Queued};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{Checked, ClusterView, Facts, Invariant, WorldEvent, check, violated_at};

#[derive(Clone, Default)]
pub(super) struct NoticeInvariants {
    /// Every change that some subscriber was notified of.
    known: SortedMap<ChangePosition, Arc<PublishedChange>>,
    heard: SortedMap<(NodeId, u32), ReceivedNotices>,
}

#[derive(Clone)]
struct ReceivedNotices {
    prefix: Key,
    latest: Option<ChangePosition>,
    /// The last change, unless notifications may be missing after it.
    before: Option<ChangePosition>,
    /// Pairs of successive notifications. There must be no other change between them that the subscription covers.
    pairs: Vec<(ChangePosition, ChangePosition)>,
}

impl Invariant for NoticeInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &Facts) -> Checked {
        match event {
            WorldEvent::Told { node, message: Message::Noticed(noticed) } => self.told(*node, noticed),
            _ => Ok(()),
        }
    }

    fn when_quiet(&self, _world: &dyn ClusterView, _facts: &Facts) -> Checked {
        self.check_none_missed()
    }
}

impl NoticeInvariants {
    fn told(&mut self, client: NodeId, noticed: &Noticed) -> Checked {
        let new = || ReceivedNotices { prefix: noticed.prefix.clone(), latest: None, before: None, pairs: Vec::new() };
        let heard = self.heard.entry((client, noticed.id)).or_insert_with(new);
        let Notice::Queued(Queued::Change(published)) = &noticed.notice else {
            heard.before = None;
            return Ok(());
        };
        let position = published.position;
        check(heard.latest < Some(position), "ordered notifications", || {
            format!("it got notification {}.{} after a later one", position.slot, position.i)
        })?;
        heard.latest = Some(position);
        heard.pairs.extend(heard.before.map(|before| (before, position)));
        heard.before = Some(position);
        let known = self.known.entry(position).or_insert_with(|| published.clone());
        check(known == published, "ordered notifications", || {
            format!("its notification {}.{} differs from that of another client", position.slot, position.i)
        })
    }

    /// Checks that no subscription missed a change that another one was notified of.
    fn check_none_missed(&self) -> Checked {
        for ((client, _), ReceivedNotices { prefix, pairs, .. }) in &self.heard {
            for (one, next) in pairs {
                let between = self.known.range(*one..*next).skip(1);
                let missed = between.map(|(_, published)| published).find(|it| it.change.is_about(prefix.as_str()));
                if let Some(PublishedChange { position, .. }) = missed.map(|published| &**published) {
                    let what = format!("it never got notification {}.{}", position.slot, position.i);
                    return violated_at("ordered notifications", *client, what);
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use kvs_process::model::{Cause, ChangeNotification, Value};

    use super::*;

    fn notification(slot: u64, value: &str) -> Noticed {
        let (key, value) = (Key::new("k").expect("short"), Value::new(value).expect("short"));
        let change = ChangeNotification::KeySet { key: key.clone(), value, old_value: None };
        let published = PublishedChange { position: ChangePosition { slot, i: 0 }, cause: Cause::Client, change };
        let notice = Notice::Queued(Queued::Change(published.into()));
        Noticed { id: 1, server: NodeId(0), prefix: key, notice }
    }

    const ONE: NodeId = NodeId(3);
    const OTHER: NodeId = NodeId(4);

    #[test]
    fn detects_duplicate_late_and_differing_notifications() {
        for (client, wrong) in
            [(ONE, notification(2, "b")), (ONE, notification(1, "a")), (OTHER, notification(1, "other"))]
        {
            let mut watch = NoticeInvariants::default();
            assert_eq!(watch.told(ONE, &notification(1, "a")), Ok(()));
            assert_eq!(watch.told(ONE, &notification(2, "b")), Ok(()));
            assert!(watch.told(client, &wrong).is_err(), "{wrong:?}");
        }
    }

    #[test]
    fn detects_unreported_gaps_in_notifications() {
        let lagged = Noticed { notice: Notice::Queued(Queued::Lagged { n: 1 }), ..notification(0, "") };
        for (loss, is_valid) in [(None, false), (Some(lagged), true)] {
            let mut watch = NoticeInvariants::default();
            for (client, noticed) in [
                (OTHER, notification(1, "a")),
                (OTHER, notification(2, "b")),
                (OTHER, notification(3, "c")),
                (ONE, notification(1, "a")),
            ] {
                assert_eq!(watch.told(client, &noticed), Ok(()));
            }
            assert_eq!(loss.map_or(Ok(()), |loss| watch.told(ONE, &loss)), Ok(()));
            assert_eq!(watch.told(ONE, &notification(3, "c")), Ok(()));
            assert_eq!(watch.check_none_missed().is_ok(), is_valid);
        }
    }
}
