//! Invariants of the notifications that a client gets after it subscribes to a key prefix.
//!
//! - **ordered notifications**: all subscribers get the same changes, in order, each once, and are told of gaps.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::{Message, Notice, NoticeReport};
use kvs_process::model::{ChangePosition, Key, PublishedChange, Queued};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{
    ClusterView, Invariant, InvariantResult, RunFacts, WorldEvent, check, violated_at,
};

#[derive(Clone, Default)]
pub(super) struct NoticeInvariants {
    /// Every change that some subscriber was notified of.
    known: SortedMap<ChangePosition, Arc<PublishedChange>>,
    /// What each subscription has received, by client and subscription ID.
    subscriptions: SortedMap<(NodeId, u32), ReceivedNotices>,
}

#[derive(Clone)]
struct ReceivedNotices {
    prefix: Key,
    /// The position of the last change received.
    latest: Option<ChangePosition>,
    /// The position of the last change received, or `None` if another kind of notice has arrived since, such as a
    /// warning that changes were dropped.
    latest_since_gap: Option<ChangePosition>,
    /// The positions of each two changes that arrived back to back, with no warning of a gap. If a watched key changed
    /// between the two, the subscriber has missed that change.
    pairs: Vec<(ChangePosition, ChangePosition)>,
}

impl Invariant for NoticeInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &RunFacts) -> InvariantResult {
        match event {
            WorldEvent::ToOutside {
                node,
                message: Message::Noticed(noticed),
            } => self.on_notice(*node, noticed),
            _ => Ok(()),
        }
    }

    fn when_quiet(&self, _cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        self.check_none_missed()
    }
}

impl NoticeInvariants {
    fn on_notice(&mut self, client: NodeId, noticed: &NoticeReport) -> InvariantResult {
        let received = self
            .subscriptions
            .entry((client, noticed.id))
            .or_insert_with(|| ReceivedNotices {
                prefix: noticed.prefix.clone(),
                latest: None,
                latest_since_gap: None,
                pairs: Vec::new(),
            });
        let Notice::Queued(Queued::Change(published)) = &noticed.notice else {
            received.latest_since_gap = None;
            return Ok(());
        };

        let position = published.position;
        check(received.latest < Some(position), "ordered notifications", || {
            format!("it got notification {}.{} after a later one", position.slot, position.i)
        })?;
        received.latest = Some(position);
        if let Some(previous) = received.latest_since_gap {
            received.pairs.push((previous, position));
        }
        received.latest_since_gap = Some(position);

        let known = self.known.entry(position).or_insert_with(|| published.clone());
        check(known == published, "ordered notifications", || {
            format!(
                "its notification {}.{} differs from that of another client",
                position.slot, position.i
            )
        })
    }

    /// Checks that no subscription missed a change that another one was notified of.
    fn check_none_missed(&self) -> InvariantResult {
        for ((client, _), ReceivedNotices { prefix, pairs, .. }) in &self.subscriptions {
            for (first, next) in pairs {
                let mut between = self.known.range(*first..*next).skip(1);
                if let Some((position, _)) = between.find(|(_, published)| published.change.is_about(prefix.as_str())) {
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

    fn notification(slot: u64, value: &str) -> NoticeReport {
        let key = Key::new("k").expect("short");
        let value = Value::new(value).expect("short");
        let change = ChangeNotification::KeySet {
            key: key.clone(),
            value,
            old_value: None,
        };
        let published = PublishedChange {
            position: ChangePosition { slot, i: 0 },
            cause: Cause::Client,
            change,
        };
        let notice = Notice::Queued(Queued::Change(published.into()));
        NoticeReport {
            id: 1,
            server: NodeId(0),
            prefix: key,
            notice,
        }
    }

    const ONE: NodeId = NodeId(3);
    const OTHER: NodeId = NodeId(4);

    #[test]
    fn detects_duplicate_late_and_differing_notifications() {
        for (client, wrong) in [
            (ONE, notification(2, "b")),
            (ONE, notification(1, "a")),
            (OTHER, notification(1, "other")),
        ] {
            let mut invariants = NoticeInvariants::default();
            assert_eq!(invariants.on_notice(ONE, &notification(1, "a")), Ok(()));
            assert_eq!(invariants.on_notice(ONE, &notification(2, "b")), Ok(()));
            assert!(invariants.on_notice(client, &wrong).is_err(), "{wrong:?}");
        }
    }

    #[test]
    fn detects_unreported_gaps_in_notifications() {
        let lagged = NoticeReport {
            notice: Notice::Queued(Queued::Lagged { n: 1 }),
            ..notification(0, "")
        };
        for (loss, is_valid) in [(None, false), (Some(lagged), true)] {
            let mut invariants = NoticeInvariants::default();
            for (client, noticed) in [
                (OTHER, notification(1, "a")),
                (OTHER, notification(2, "b")),
                (OTHER, notification(3, "c")),
                (ONE, notification(1, "a")),
            ] {
                assert_eq!(invariants.on_notice(client, &noticed), Ok(()));
            }
            if let Some(loss) = loss {
                assert_eq!(invariants.on_notice(ONE, &loss), Ok(()));
            }
            assert_eq!(invariants.on_notice(ONE, &notification(3, "c")), Ok(()));
            assert_eq!(invariants.check_none_missed().is_ok(), is_valid);
        }
    }
}
