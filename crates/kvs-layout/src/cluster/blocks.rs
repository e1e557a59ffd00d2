//! Places a larger cluster like city blocks, or as a ring. Its links have no planned wires.
//!
//! The servers stand in *ranks*, in the order in which a request reaches them. In a wide picture, each rank is a
//! column, and the people are on the left. Otherwise each is a row, and the people are at the top.

use kurbo::Rect;

use super::content::Cluster;
use super::layout::{MARGIN, Routing};
use super::plans::GAP;
use super::seating::SeatedCard;
use super::typesetters::Typesetters;
use crate::longest;

/// A narrower picture has its people at the top.
pub(super) const COLUMNS_WIDTH_MIN: f64 = 560.0;
/// The least and the most width that a card gets unless a word needs more.
const CARD_WIDTH_MIN: f64 = 84.0;
const CARD_WIDTH_MAX: f64 = 190.0;
/// The room between two ranks, in which messages travel.
const GUTTER: Leeway = Leeway::new(52.0, 150.0);
const ROW_GUTTER: Leeway = Leeway::new(36.0, 80.0);
/// The room between the cards of a rank.
const STREET: Leeway = Leeway::new(16.0, 60.0);
/// The same between the two sides of a ring.
const OPENING: Leeway = Leeway::new(56.0, 170.0);
/// The share of those that cards need if they show only their names.
const BARE_SHARE: f64 = 0.6;
/// The most by which the middle of a ring is wider than its ends, on each side.
const BULGE_MAX: f64 = 26.0;

/// The least and the most that a length may be.
#[derive(Clone, Copy)]
struct Leeway {
    least: f64,
    most: f64,
}

impl Leeway {
    const fn new(least: f64, most: f64) -> Self {
        Self { least, most }
    }

    /// Returns each of `count` such lengths that share some spare room.
    fn with(self, spare: f64, count: usize) -> f64 {
        (self.least + spare.max(0.0) / count.max(1) as f64)
            .min(self.most)
            .floor()
    }
}

/// The servers of each rank, and the direction in which the ranks follow each other.
#[derive(Clone)]
pub(super) struct Blocks {
    ranks: Vec<Vec<usize>>,
    is_ring: bool,
    flows_right: bool,
}

/// Cards at their places, from the top of the picture without its margin.
#[derive(Default)]
pub(super) struct Placed {
    pub(super) cards: Vec<SeatedCard>,
    pub(super) height: f64,
}

impl Blocks {
    /// Returns the rings that open toward the people, with the first two servers next to them.
    pub(super) fn rings(servers: &[usize], width: f64) -> Vec<Self> {
        let mut ranks = Vec::new();
        let mut left = servers.to_vec();
        ranks.push(left.drain(..left.len().min(2)).collect());
        while let Some(last) = left.pop() {
            let first = (!left.is_empty()).then(|| left.remove(0));
            ranks.push([last].into_iter().chain(first).collect());
        }
        let ring = |flows_right| Self {
            ranks: ranks.clone(),
            is_ring: true,
            flows_right,
        };
        directions(width).map(ring).collect()
    }

    /// Returns the grids with these ranks, and then those in which the longer ranks are folded.
    pub(super) fn grids(ranks: &[Vec<usize>], width: f64) -> Vec<Self> {
        /// No picture has room for a longer rank.
        const LENGTH_MAX: usize = 8;

        let longest = ranks.iter().map(Vec::len).max().unwrap_or(1).min(LENGTH_MAX);
        let mut grids: Vec<Self> = Vec::new();
        for length in (1..=longest).rev() {
            let evenly = |rank: &Vec<usize>| rank.len().div_ceil(rank.len().div_ceil(length).max(1)).max(1);
            let folded = ranks.iter().flat_map(|rank| rank.chunks(evenly(rank)));
            let folded: Vec<Vec<usize>> = folded.map(Vec::from).collect();
            if grids.last().is_none_or(|last| last.ranks != folded) {
                grids.extend(directions(width).map(|flows_right| Self {
                    ranks: folded.clone(),
                    is_ring: false,
                    flows_right,
                }));
            }
        }
        grids
    }

    pub(super) fn routing(&self) -> Routing {
        if self.is_ring {
            Routing::Straight
        } else {
            Routing::InLanes {
                flows_right: self.flows_right,
            }
        }
    }
}

fn directions(width: f64) -> impl Iterator<Item = bool> {
    (width >= COLUMNS_WIDTH_MIN).then_some(true).into_iter().chain([false])
}

/// Measures and places the cards of a cluster in a picture of some width.
pub(super) struct Builder<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) typesetters: &'a Typesetters,
    pub(super) width: f64,
}

impl Builder<'_> {
    /// Returns `None` if a word would break, unless each row has only one card. The gaps share the `spare` height.
    pub(super) fn place(&self, blocks: &Blocks, spare: f64) -> Option<Placed> {
        if blocks.flows_right {
            self.in_columns(blocks, spare)
        } else {
            self.in_rows(blocks, spare)
        }
    }

    fn in_columns(&self, blocks: &Blocks, spare: f64) -> Option<Placed> {
        let people = self.cluster.people();
        let mut ranks: Vec<&[usize]> = blocks.ranks.iter().map(Vec::as_slice).collect();
        if !people.is_empty() {
            ranks.insert(0, &people);
        }
        let first_of_servers = usize::from(!people.is_empty());
        let gutter = self.between_cards(GUTTER);
        let gutters = ranks.len() - 1;
        let room = self.width - 2.0 * MARGIN - gutters as f64 * gutter.least;
        let mut wishes: Vec<Leeway> = ranks.iter().map(|rank| self.width_of(rank)).collect();
        if blocks.is_ring {
            wishes[first_of_servers..].fill(self.width_of(&self.cluster.servers()));
        }
        let widths = share(&wishes, room)?;
        let gutter = gutter.with(room - widths.iter().sum::<f64>(), gutters);
        let mut left = ((self.width - widths.iter().sum::<f64>() - gutters as f64 * gutter) / 2.0).round();

        let mut columns: Vec<Vec<SeatedCard>> = Vec::new();
        for (rank, width) in ranks.iter().zip(widths) {
            columns.push(self.seat(rank, width, &|_| left));
            left += width + gutter;
        }
        let (people, servers) = columns.split_at_mut(first_of_servers);
        let mut height = self.stack_servers(servers, blocks.is_ring, spare);
        if let [people] = people {
            let own = stack_people(people, height);
            let drop = (own - height) / 2.0;
            servers.iter_mut().flatten().for_each(|card| card.move_down(drop));
            height = own;
        }
        Some(Placed {
            cards: columns.concat(),
            height,
        })
    }

    /// Gives the cards of each column their rows, and returns the height of all. A card that is alone is in the middle.
    fn stack_servers(&self, columns: &mut [Vec<SeatedCard>], is_ring: bool, spare: f64) -> f64 {
        let rows = columns.iter().map(Vec::len).max().unwrap_or(1);
        let tallest = longest(columns.iter().flatten().map(|card| card.footprint().height()));
        let bulge = if is_ring && columns.len() > 2 {
            (spare / 4.0).min(BULGE_MAX).floor()
        } else {
            0.0
        };
        let street = self.between_cards(if is_ring { OPENING } else { STREET });
        let pitch = tallest + street.with(spare - 2.0 * bulge, rows - 1);
        let height = (rows - 1) as f64 * pitch + tallest + 2.0 * bulge;

        // The middles of the cards are in line, so that the links between them are straight.
        let below = longest(columns.iter().flatten().map(|card| card.shape.below));
        let last = columns.len() - 1;
        // A chain stays in line if one of its servers has another below it.
        let is_chain = !is_ring && last > 1 && columns.iter().map(Vec::len).sum::<usize>() == columns.len() + 1;
        for (index, column) in columns.iter_mut().enumerate() {
            let pitch = pitch + if index == 0 || index == last { 0.0 } else { 2.0 * bulge };
            let middle_row = (if is_chain { rows } else { column.len() } - 1) as f64 / 2.0;
            let top = ((height - below - column[0].area.height()) / 2.0).max((height - tallest) / 2.0);
            for (row, card) in column.iter_mut().enumerate() {
                card.move_down(top + (row as f64 - middle_row) * pitch);
            }
        }
        height
    }

    fn in_rows(&self, blocks: &Blocks, spare: f64) -> Option<Placed> {
        let room = self.width - 2.0 * MARGIN;
        let street = if blocks.is_ring {
            self.between_cards(OPENING)
        } else {
            Leeway::new(GAP, STREET.most)
        };
        let count = blocks.ranks.iter().map(Vec::len).max().unwrap_or(1);
        let widest = ((room - (count - 1) as f64 * street.least) / count as f64).floor();
        let wish = self.width_of(&self.cluster.servers());
        if widest < wish.least && count > 1 {
            return None;
        }
        let width = wish.most.min(widest);
        let gap = street.with(count as f64 * (widest - width), count - 1);

        let mut placed = self
            .people_above_corners(blocks, width, gap)
            .unwrap_or_else(|| self.people_in_rows());
        let gutter = self.between_cards(ROW_GUTTER).with(spare, blocks.ranks.len());
        for (index, rank) in blocks.ranks.iter().enumerate() {
            let is_end_of_ring = blocks.is_ring && blocks.ranks.len() > 2 && index % (blocks.ranks.len() - 1) == 0;
            let gap = if is_end_of_ring {
                (gap - 2.0 * BULGE_MAX).max(street.least)
            } else {
                gap
            };
            placed.add_row(self.centered_row(rank, width, gap), gutter);
        }
        Some(placed)
    }

    /// Places two people without buttons right above the first and the last server of a grid's first row, so that one
    /// loop can enclose a person and her server. The cards there have this `width`, and this `gap` between them.
    fn people_above_corners(&self, blocks: &Blocks, width: f64, gap: f64) -> Option<Placed> {
        let people = self.cluster.people();
        let columns = blocks.ranks.first()?.len();
        let mut cards = people.iter().flat_map(|person| self.cluster.cards_of(*person));
        let fits = cards.all(|card| card.buttons.is_empty()) && self.width_of(&people).least <= width;
        if blocks.is_ring || people.len() != 2 || columns < 2 || !fits {
            return None;
        }
        let between = (columns - 1) as f64 * (width + gap) - width;
        let mut placed = Placed::default();
        placed.add_row(self.centered_row(&people, width, between), 0.0);
        Some(placed)
    }

    /// Places the people at the top, in as few rows as they need.
    pub(super) fn people_in_rows(&self) -> Placed {
        let people = self.cluster.people();
        let room = self.width - 2.0 * MARGIN;
        let wish = self.width_of(&people);
        let width_of = |count: usize| ((room - (count - 1) as f64 * GAP) / count as f64).floor();
        let count = (1..=people.len())
            .rfind(|count| width_of(*count) >= wish.least)
            .unwrap_or(1);
        let width = wish.most.min(width_of(count));
        let gap = Leeway::new(GAP, OPENING.most).with(count as f64 * (width_of(count) - width), count - 1);

        let mut placed = Placed::default();
        for row in people.chunks(count) {
            placed.add_row(self.centered_row(row, width, gap), STREET.least);
        }
        placed
    }

    /// Places the people at the left edge, spread over at least this height.
    pub(super) fn people_in_column(&self, height: f64) -> Placed {
        let people = self.cluster.people();
        let mut cards = self.seat(&people, self.width_of(&people).most, &|_| MARGIN);
        let height = stack_people(&mut cards, height);
        Placed { cards, height }
    }

    fn centered_row(&self, nodes: &[usize], width: f64, gap: f64) -> Vec<SeatedCard> {
        let left = (self.width + gap - nodes.len() as f64 * (width + gap)) / 2.0;
        self.seat(nodes, width, &|index| (left + index as f64 * (width + gap)).round())
    }

    /// Returns cards at the top of the picture. Servers are equally high.
    fn seat(&self, nodes: &[usize], width: f64, left_of: &dyn Fn(usize) -> f64) -> Vec<SeatedCard> {
        let shape_of = |node: &usize| self.typesetters.measure(self.cluster, *node, width);
        let shapes: Vec<_> = nodes.iter().map(shape_of).collect();
        let tallest = longest(shapes.iter().map(|shape| shape.size.height));
        let seated = nodes.iter().zip(shapes).enumerate().map(|(index, (node, shape))| {
            let height = if self.cluster.is_person(*node) {
                shape.size.height
            } else {
                tallest
            };
            let even_height = 2.0 * (height / 2.0).ceil();
            let area = Rect::from_origin_size((left_of(index), 0.0), (width, even_height));
            SeatedCard::at(self.cluster, *node, shape, area)
        });
        seated.collect()
    }

    /// Returns the width at which no word of these cards breaks, and the one at which few lines do.
    fn width_of(&self, nodes: &[usize]) -> Leeway {
        let mut wish = Leeway::new(0.0, 0.0);
        for &node in nodes {
            let shape = self.typesetters.measure(self.cluster, node, f64::INFINITY);
            let least = self.typesetters.least_width(self.cluster, node);
            let least = if shape.is_bare {
                shape.natural_width.min(CARD_WIDTH_MAX)
            } else {
                CARD_WIDTH_MIN
            }
            .max(least);
            let roomy = if shape.is_bare || self.cluster.is_person(node) {
                least
            } else {
                1.6 * CARD_WIDTH_MIN
            };
            wish.least = wish.least.max(least.ceil());
            wish.most = wish
                .most
                .max(shape.natural_width.max(roomy).min(CARD_WIDTH_MAX).max(least).ceil());
        }
        wish
    }

    /// Returns less room if the servers show only their names.
    fn between_cards(&self, room: Leeway) -> Leeway {
        let is_bare = |server: usize| self.typesetters.measure(self.cluster, server, f64::INFINITY).is_bare;
        if self.cluster.servers().into_iter().all(is_bare) {
            Leeway::new((BARE_SHARE * room.least).ceil(), room.most)
        } else {
            room
        }
    }
}

impl Placed {
    /// Adds a row this far below the last one.
    fn add_row(&mut self, mut row: Vec<SeatedCard>, gap: f64) {
        let top = if self.cards.is_empty() { 0.0 } else { self.height + gap };
        row.iter_mut().for_each(|card| card.move_down(top));
        self.height = longest(row.iter().map(|card| card.footprint().y1));
        self.cards.extend(row);
    }
}

/// Spreads people over at least this height, and returns the height that they take. A single one is in the middle.
fn stack_people(people: &mut [SeatedCard], height: f64) -> f64 {
    let own: f64 = people.iter().map(|card| card.footprint().height()).sum();
    let gaps = people.len().saturating_sub(1);
    let gap = Leeway::new(GAP, OPENING.most).with(height - own - gaps as f64 * GAP, gaps);
    let taken = own + gaps as f64 * gap;
    let mut top = (height - taken).max(0.0) / 2.0;
    for card in people {
        card.move_down(top);
        top += card.footprint().height() + gap;
    }
    taken.max(height)
}

/// Gives each wish its least width, and the same share of what it wants beyond that. Returns `None` without the room.
fn share(wishes: &[Leeway], room: f64) -> Option<Vec<f64>> {
    let least: f64 = wishes.iter().map(|wish| wish.least).sum();
    let most: f64 = wishes.iter().map(|wish| wish.most).sum();
    let granted = ((room - least) / (most - least).max(1.0)).min(1.0);
    let width_of = |wish: &Leeway| (wish.least + granted * (wish.most - wish.least)).floor();
    (room >= least).then(|| wishes.iter().map(width_of).collect())
}
