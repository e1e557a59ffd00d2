//! Keeps the layout of a stage from one moment to the next.
//!
//! A stage is laid out once, for the moments of a *forecast*. If a reader's run outgrows that, its moment joins them,
//! and the stage is laid out again.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use kvs_layout::cluster::Moment;
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;

use super::arrangement::{self, StageRoom};
use super::detail::Detail;
use super::layout::Layout;
use super::plot::Story;
use super::story::{Roster, Snapshot, forecast};
use super::view::ClusterView;

/// The memory of a stage that is drawn again and again.
#[derive(Default)]
pub struct Places {
    lacks_forecast: bool,
    memory: RefCell<Option<Memory>>,
}

struct Memory {
    subject: Subject,
    /// The moments that the layout must have room for, at each level of detail that has been tried.
    snapshots: BTreeMap<Detail, Vec<Snapshot>>,
    last: Option<LastStage>,
}

struct LastStage {
    room: StageRoom,
    layout: Rc<Layout>,
    moment: Rc<Moment>,
}

/// The things that a forecast depends on.
struct Subject {
    roster: Roster,
    story: Option<Arc<Story>>,
    /// In free play, the store, and the keys of the buttons.
    config: ClusterConfig,
    keys: Vec<(NodeId, Option<Key>)>,
}

impl Subject {
    fn of(view: &ClusterView<'_>) -> Self {
        let buttons = view.options.buttons.iter();
        Self {
            roster: Roster::new(view),
            story: view.options.story.clone(),
            config: view.config.clone(),
            keys: buttons
                .map(|button| (button.client, button.call.op.key().cloned()))
                .collect(),
        }
    }

    fn is_like(&self, other: &Self) -> bool {
        let has_same_run = match (&self.story, &other.story) {
            (Some(story), Some(other)) => Arc::ptr_eq(story, other),
            (None, None) => self.config == other.config && self.keys == other.keys,
            _ => false,
        };
        has_same_run && self.roster == other.roster
    }
}

impl Places {
    /// Returns places that only have room for the moments that have been drawn in them.
    pub(super) fn without_forecast() -> Self {
        Self {
            lacks_forecast: true,
            ..Self::default()
        }
    }

    /// Selects the current moment, and returns it with a layout that has room for it.
    pub(super) fn fit(&self, view: &ClusterView<'_>, width: f64, height: f64) -> (Rc<Layout>, Rc<Moment>) {
        let room = StageRoom::new(view.options, width, height);
        let subject = Subject::of(view);
        let mut memory = self.memory.borrow_mut();
        memory.take_if(|memory| !memory.subject.is_like(&subject));
        let memory = memory.get_or_insert_with(|| Memory {
            subject,
            snapshots: BTreeMap::new(),
            last: None,
        });

        let last = memory.last.take().filter(|last| last.room == room);
        let fitting = last.as_ref().and_then(
            |LastStage {
                 layout, moment: known, ..
             }| {
                let moment = layout.keys.fill(Snapshot::take(view, &layout.roster, layout.detail))?;
                layout
                    .places
                    .has_room_for(&moment, Some(known))
                    .then(|| (layout.clone(), moment))
            },
        );
        let (layout, mut moment) = fitting.unwrap_or_else(|| {
            // A stage that has left out some detail doesn't bring it back.
            let detail_max = last.map_or(Detail::Full, |last| last.layout.detail);
            self.lay_out(memory, view, room, detail_max)
        });
        layout.places.shorten_messages(&mut moment);

        let moment = Rc::new(moment);
        memory.last = Some(LastStage {
            room,
            layout: layout.clone(),
            moment: moment.clone(),
        });
        (layout, moment)
    }

    /// Returns the last result of [`fit`](Self::fit), unless that was for other nodes.
    pub(super) fn last(&self, view: &ClusterView<'_>) -> Option<(Rc<Layout>, Rc<Moment>)> {
        let memory = self.memory.borrow();
        let last = memory.as_ref()?.last.as_ref()?;
        (last.layout.roster == Roster::new(view)).then(|| (last.layout.clone(), last.moment.clone()))
    }

    fn lay_out(
        &self,
        memory: &mut Memory,
        view: &ClusterView<'_>,
        room: StageRoom,
        detail_max: Detail,
    ) -> (Rc<Layout>, Moment) {
        let roster = &memory.subject.roster;
        let mut snapshots_with = |detail: Detail| {
            let foresee = || {
                if self.lacks_forecast {
                    Vec::new()
                } else {
                    forecast(view, roster, detail)
                }
            };
            let snapshots = memory.snapshots.entry(detail).or_insert_with(foresee);
            let current = Snapshot::take(view, roster, detail);
            if !snapshots.contains(&current) {
                snapshots.push(current.clone());
            }
            snapshots.iter().cloned().chain([current]).collect()
        };
        let (layout, moment) = arrangement::choose(view, roster, room, detail_max, &mut snapshots_with);
        (Rc::new(layout), moment)
    }
}
