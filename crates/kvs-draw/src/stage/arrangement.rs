//! Chooses how the cards are arranged, how much they show, and how large their type is.
//!
//! If the room is too low, detail gives way, and then the room itself. Type never shrinks, but grows if there is room.

use kvs_layout::Hue;
use kvs_layout::cluster::{Arrangement, Cluster, ClusterLayout, Message, MessageState, Moment, Room};

use super::detail::{CARDS_MAX, Detail};
use super::layout::Layout;
use super::options::StageOptions;
use super::patterns;
use super::story::{KeySlots, Roster, Snapshot};
use super::view::ClusterView;

/// This many servers keep their data, even if the stage then outgrows its room. In a scene, the second number do.
const DETAILED_SERVERS_MAX: usize = 7;
const DETAILED_SCENE_SERVERS_MAX: usize = 12;
/// This many keep at least their names, unless those of one shard don't fit a row on a phone.
const NAMED_SERVERS_MAX: usize = 15;
const NAMED_SHARD_SIZE_MAX: u32 = 4;
/// The height in pixels beyond which a picture on paper leaves out detail.
const PAGE_HEIGHT: f64 = 760.0;
/// Type only grows while the stage stays this many units wide, and by at most this factor.
const ZOOMED_WIDTH_MIN: f64 = 760.0;
const ZOOM_MAX: f64 = 1.8;
/// On a narrower stage, it still grows a little while each node has this many units of the width.
const ZOOMED_NODE_WIDTH_MIN: f64 = 190.0;
const SMALL_ZOOM_MAX: f64 = 1.25;
/// Each wire of a stage on which a reader acts has room for a message like this one.
const SPARE_LABEL: &str = "nothing";

/// The room for a stage, in pixels.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct StageRoom {
    width: f64,
    /// The height to fill.
    height: f64,
    /// The height beyond which detail gives way.
    height_max: f64,
}

impl StageRoom {
    pub(super) fn new(options: &StageOptions, width: f64, height: f64) -> Self {
        let own = if options.is_still { PAGE_HEIGHT } else { height };
        Self {
            width,
            height,
            height_max: match options.height_max {
                Some(most) if !options.has_fixed_room => most.into(),
                _ => own,
            },
        }
    }
}

/// A layout at the smallest type, with what it was made from.
struct Attempt {
    places: ClusterLayout,
    cluster: Cluster,
    keys: KeySlots,
    arrangement: Arrangement,
    detail: Detail,
}

/// Lays out the snapshots at the best level of detail. Also returns the moment of the last one.
pub(super) fn choose(
    view: &ClusterView<'_>,
    roster: &Roster,
    room: StageRoom,
    detail_max: Detail,
    snapshots_with: &mut dyn FnMut(Detail) -> Vec<Snapshot>,
) -> (Layout, Moment) {
    let arranger = Arranger { view, roster, room };
    let detail_min = arranger.least_detail();
    let detail_max = if view.servers.len() > CARDS_MAX {
        Detail::Dots
    } else {
        detail_max.max(detail_min)
    };
    let mut best = arranger.attempt(snapshots_with(detail_max), detail_max);
    for detail in Detail::DESCENDING {
        if best.places.least_height() > room.height_max && (detail_min..detail_max).contains(&detail) {
            let next = arranger.attempt(snapshots_with(detail), detail);
            if next.places.least_height() < best.places.least_height() {
                best = next;
            }
        }
    }

    let least_height = best.places.least_height();
    let (places, zoom) = arranger.enlarged(&best).unwrap_or((best.places, 1.0));
    let layout = Layout {
        places,
        roster: roster.clone(),
        keys: best.keys,
        detail: best.detail,
        has_wires: matches!(best.arrangement, Arrangement::Wires(_)),
        least_height,
        zoom,
    };
    (layout, best.cluster.moments.pop().unwrap_or_default())
}

struct Arranger<'a> {
    view: &'a ClusterView<'a>,
    roster: &'a Roster,
    room: StageRoom,
}

impl Arranger<'_> {
    fn least_detail(&self) -> Detail {
        let options = self.view.options;
        let has_choices = !options.cards.fields.is_empty() || !options.cards.keys.is_empty();
        match self.view.servers.len() {
            count if count > CARDS_MAX => Detail::Dots,
            ..=DETAILED_SERVERS_MAX if options.prefers_detail() => Detail::Brief,
            ..=DETAILED_SERVERS_MAX => Detail::Essential,
            ..=DETAILED_SCENE_SERVERS_MAX if options.prefers_detail() => Detail::Essential,
            _ if has_choices => Detail::Essential,
            ..=NAMED_SERVERS_MAX if self.view.config.shard_size() <= Some(NAMED_SHARD_SIZE_MAX) => Detail::Name,
            _ => Detail::Dots,
        }
    }

    fn attempt(&self, snapshots: Vec<Snapshot>, detail: Detail) -> Attempt {
        let Self { view, roster, .. } = *self;
        let wired = patterns::wired(view, &snapshots, detail);
        let keys = KeySlots::new(&snapshots, detail.key_slots_max(view.options));
        let mut cluster = Cluster {
            nodes: roster.kinds(view),
            is_ordered: !view.options.cards.order.is_empty(),
            moments: snapshots
                .into_iter()
                .filter_map(|snapshot| keys.fill(snapshot))
                .collect(),
        };
        if !view.options.is_still {
            let spares: Vec<Moment> = wired.iter().map(|links| spare_moment(&cluster, links)).collect();
            cluster.moments.splice(..0, spares);
        }

        let room = Room {
            width: self.room.width,
            height_min: self.room.height,
            height_max: self.room.height_max,
        };
        let lay_out = |arrangements: &[Arrangement]| {
            let places = ClusterLayout::new(&cluster, arrangements, room)?;
            Some((arrangements[places.arrangement()].clone(), places))
        };
        // Wires tell more than any other arrangement, so only a fixed room gives them up for the sake of height.
        let mut first: Vec<Arrangement> = wired.into_iter().map(Arrangement::Wires).collect();
        let open = patterns::open(view, roster, detail);
        if detail < Detail::Full && !view.options.prefers_detail() {
            first.extend(open.clone());
        }
        let any = [
            Arrangement::Ranks(vec![roster.indices_of(&view.servers)]),
            Arrangement::Dots,
        ];
        let found = [&first[..], &open, &any[..1], &any].into_iter().find_map(lay_out);
        #[expect(clippy::expect_used, reason = "dots suit any cluster")]
        let (arrangement, places) = found.expect("an arrangement");
        Attempt {
            places,
            cluster,
            keys,
            arrangement,
            detail,
        }
    }

    /// Returns a layout with larger type that still fits the room, and its zoom.
    fn enlarged(&self, attempt: &Attempt) -> Option<(ClusterLayout, f64)> {
        let StageRoom { width, height, .. } = self.room;
        let width_per_node = width / attempt.cluster.nodes.len() as f64;
        // The pictures on a page of paper should all have the same type.
        let small_zoom_max = if self.view.options.is_still {
            1.0
        } else {
            SMALL_ZOOM_MAX
        };
        let small_zoom = (width_per_node / ZOOMED_NODE_WIDTH_MIN).min(small_zoom_max);
        let across = (width / ZOOMED_WIDTH_MIN).clamp(small_zoom, ZOOM_MAX);
        let most = across.min(height / attempt.places.least_height());
        let mut zooms = [most, f64::midpoint(most, 1.0)].into_iter().filter(|zoom| *zoom > 1.05);
        zooms.find_map(|zoom| {
            let room = Room {
                width: width / zoom,
                height_min: height / zoom,
                height_max: height / zoom + 0.01,
            };
            let places = ClusterLayout::new(&attempt.cluster, std::slice::from_ref(&attempt.arrangement), room)?;
            (places.least_height() <= room.height_max).then_some((places, zoom))
        })
    }
}

/// Returns a moment with a message in each direction of these links.
fn spare_moment(cluster: &Cluster, links: &[[usize; 2]]) -> Moment {
    let directions = links.iter().flat_map(|&[one, other]| [[one, other], [other, one]]);
    let message = |[from, to]: [usize; 2]| Message {
        from,
        to,
        label: SPARE_LABEL.into(),
        hue: Hue::None,
        state: MessageState::Arrived,
    };
    Moment {
        cards: cluster.moments[0].cards.clone(),
        messages: directions.map(message).collect(),
        ..Moment::default()
    }
}
