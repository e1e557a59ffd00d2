//! Works out the arrangements of a cluster in a room, and chooses one.

use std::cell::RefCell;

use kurbo::Size;

use super::blocks::{Blocks, Builder, Placed};
use super::card::padding_for;
use super::content::Cluster;
use super::layout::{Arrangement, ClusterLayout, MARGIN, Room, Routing, footer};
use super::plans::Planner;
use super::seating::{Fit, Seating};
use super::typesetters::Typesetters;
use super::wiring::Wiring;
use super::{dots, rests, rows};
use crate::{TypeScale, longest};

/// A picture of at least this width has the roomy type scale.
const ROOMY_WIDTH_MIN: f64 = 600.0;
/// No card of a plan is narrower than this.
const CARD_WIDTH_MIN: f64 = 88.0;
/// A narrower picture is laid out at this width.
const WIDTH_MIN: f64 = 240.0;
/// The most spare height that goes into a channel. The rest is margin.
const SLACK_MAX: f64 = 30.0;
/// The height that dots get if the picture may have it.
const DOTS_HEIGHT: f64 = 340.0;

/// An arrangement that has been worked out for one width.
#[derive(Clone)]
enum Draft {
    Wired(Box<Seating>, Wiring),
    Blocks(Blocks),
    Dots,
}

impl ClusterLayout {
    /// Lays out a cluster in the first arrangement that is low enough, or else in the lowest. Returns `None` if none of
    /// them suits the cluster at this width.
    pub fn new(cluster: &Cluster, arrangements: &[Arrangement], room: Room) -> Option<Self> {
        Drafter::new(cluster, room).choose(arrangements)
    }
}

struct Drafter<'a> {
    cluster: &'a Cluster,
    typesetters: Typesetters,
    room: Room,
    gate: Size,
    footer_height: f64,
}

impl<'a> Drafter<'a> {
    fn new(cluster: &'a Cluster, mut room: Room) -> Self {
        room.width = room.width.max(WIDTH_MIN);
        let scale = TypeScale::new(TypeScale::FONT_SIZE_MIN, room.width >= ROOMY_WIDTH_MIN);
        let typesetters = Typesetters::new(cluster, scale);

        let mut buttons: Vec<_> = cluster.moments.iter().flat_map(|moment| &moment.link_buttons).collect();
        buttons.dedup_by_key(|on_link| &on_link.button);
        let sizes = buttons
            .iter()
            .map(|on_link| typesetters.usual.handle(&on_link.button, &on_link.link).size);
        let footers = cluster
            .moments
            .iter()
            .map(|moment| footer(moment, &typesetters, room.width));
        Self {
            cluster,
            room,
            gate: sizes.fold(Size::ZERO, Size::max),
            footer_height: longest(footers.map(|footer| footer.size.height)),
            typesetters,
        }
    }

    fn choose(&self, arrangements: &'a [Arrangement]) -> Option<ClusterLayout> {
        let mut lowest: Option<(ClusterLayout, Draft)> = None;
        let numbered = arrangements.iter().enumerate();
        for (index, draft) in numbered.flat_map(|(index, kind)| self.drafts(kind).map(move |draft| (index, draft))) {
            let Some(mut layout) = self.build(draft.clone(), 0.0) else {
                continue;
            };
            layout.arrangement = index;
            let is_low_enough = layout.least_height <= self.room.height_max;
            if lowest
                .as_ref()
                .is_none_or(|(other, _)| layout.least_height < other.least_height)
            {
                lowest = Some((layout, draft));
            }
            if is_low_enough {
                break;
            }
        }

        let (layout, draft) = lowest?;
        if layout.least_height >= self.room.height_min {
            return Some(layout);
        }
        Some(ClusterLayout {
            least_height: layout.least_height,
            arrangement: layout.arrangement,
            ..self.build(draft, self.room.height_min - layout.least_height)?
        })
    }

    fn drafts(&self, arrangement: &'a Arrangement) -> Box<dyn Iterator<Item = Draft> + '_> {
        let width = self.room.width;
        match arrangement {
            Arrangement::Wires(links) => Box::new(self.wired_drafts(links)),
            Arrangement::Ring(servers) => Box::new(Blocks::rings(servers, width).into_iter().map(Draft::Blocks)),
            Arrangement::Ranks(ranks) => Box::new(Blocks::grids(ranks, width).into_iter().map(Draft::Blocks)),
            Arrangement::Dots => Box::new([Draft::Dots].into_iter()),
        }
    }

    /// Iterates over the plans in which each link has a wire of its own, and no word breaks. If there is none, the
    /// last one counts in which only long words do.
    fn wired_drafts(&self, links: &'a [[usize; 2]]) -> impl Iterator<Item = Draft> {
        let Self {
            cluster, typesetters, ..
        } = self;
        let width = self.room.width;
        let mut plans = Planner::new(cluster, links, typesetters, width).plans().into_iter();
        let mut has_whole = false;
        let mut breaking = None;
        std::iter::from_fn(move || {
            for plan in plans.by_ref() {
                if plan.rows.iter().flatten().any(|seat| seat.width < CARD_WIDTH_MIN) {
                    continue;
                }
                let mut seating = Seating::unmeasured(cluster, plan, typesetters, width);
                let mut wiring = Wiring::new(cluster, links, &seating);
                if !wiring.is_clear(&seating) {
                    continue;
                }
                seating.measure(cluster, typesetters);
                let fit = rests::measure(cluster, &seating, &mut wiring, &typesetters.usual).min(seating.fit());
                let draft = Draft::Wired(Box::new(seating), wiring);
                match fit {
                    Fit::Whole => {
                        has_whole = true;
                        return Some(draft);
                    }
                    Fit::BreaksLongWords => breaking = Some(draft),
                    Fit::Cramped => {}
                }
            }
            breaking.take().filter(|_| !has_whole)
        })
    }

    /// Gives everything its height. The picture gets this much `spare` height beyond what it needs.
    fn build(&self, draft: Draft, spare: f64) -> Option<ClusterLayout> {
        let builder = Builder {
            cluster: self.cluster,
            typesetters: &self.typesetters,
            width: self.room.width,
        };
        match draft {
            Draft::Wired(seating, wiring) => Some(self.build_wired(*seating, wiring, spare)),
            Draft::Blocks(blocks) => Some(self.build_open(builder.place(&blocks, spare)?, blocks.routing(), spare)),
            Draft::Dots => {
                let height = if spare > 0.0 {
                    self.room.height_min
                } else {
                    DOTS_HEIGHT.min(self.room.height_max.floor())
                };
                let placed = dots::place(&builder, height - 2.0 * MARGIN - self.footer_height);
                Some(self.build_open(placed, Routing::Straight, spare))
            }
        }
    }

    fn build_wired(&self, mut seating: Seating, mut wiring: Wiring, spare: f64) -> ClusterLayout {
        let channels = seating.plan.rows.len() - 1;
        let slack = (spare / (channels + 1) as f64).min(SLACK_MAX).floor();
        let margin = padding_for(self.typesetters.usual.scale).x + 4.0;
        let top = margin + ((spare - channels as f64 * slack) / 2.0).floor();
        let heights = rows::place(&mut seating, &mut wiring, top, slack, self.gate);
        wiring.route(&seating, &heights.levels, self.gate);
        ClusterLayout {
            wiring,
            levels: heights.levels,
            ..self.finish(seating, Routing::BetweenWires, heights.bottom + margin, spare)
        }
    }

    fn build_open(&self, Placed { mut cards, height }: Placed, routing: Routing, spare: f64) -> ClusterLayout {
        let free = self.room.height_min - self.footer_height - height;
        let top = if spare > 0.0 { free / 2.0 } else { MARGIN };
        cards.iter_mut().for_each(|card| card.move_down(top));
        let seating = Seating::of_cards(cards, self.room.width);
        self.finish(seating, routing, top + height + MARGIN, spare)
    }

    fn finish(&self, seating: Seating, routing: Routing, bottom: f64, spare: f64) -> ClusterLayout {
        let stage_height = if spare > 0.0 {
            self.room.height_min - self.footer_height
        } else {
            bottom.ceil()
        };
        ClusterLayout {
            typesetters: self.typesetters.without_memory(),
            seating,
            wiring: Wiring::default(),
            routing,
            found_ways: RefCell::default(),
            levels: Vec::new(),
            gate: self.gate,
            stage_height,
            footer_height: self.footer_height,
            least_height: stage_height + self.footer_height,
            arrangement: 0,
        }
    }
}
