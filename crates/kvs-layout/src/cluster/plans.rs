//! Arrangements. A [`Plan`] puts cards into rows, and gives each its left edge and its width. It knows no heights.

use super::card::CardShape;
use super::content::{Cluster, Message, neighbors};
use super::pieces::Typesetter;
use super::typesetters::Typesetters;
use crate::{Emphasis, longest, shortest};

/// A person's card takes the width of the servers below it, if that is at least this share of its own.
const SIMILAR_WIDTH_SHARE: f64 = 0.85;
/// The least room between two cards.
pub(super) const GAP: f64 = 12.0;
/// A plan with messages beside its cards is only worth it if those are at least this wide.
const ROOMY_CARD_WIDTH: f64 = 140.0;
/// The least and the most room between two cards of a tier.
const TIER_GAPS: Gaps = Gaps::new(GAP, 64.0);
/// The same if the tier has several groups, whose bands take some of that room.
const GROUP_GAPS: Gaps = Gaps::new(GAP + 6.0, 64.0);
/// The same for two servers that stand below their people, with a wall between them.
const STACKED_GAPS: Gaps = Gaps::new(24.0, 90.0);
/// The most room between a hub and the people beside it, unless their messages need more.
const HUB_GAP_MAX: f64 = 150.0;
/// The room that a level wire needs around a pill, for a wall or for arrowheads.
const AROUND_PILL: f64 = 42.0;
/// The room for a link's button between two pills, with their distances from the cards.
const AROUND_GATE: f64 = 110.0;
const SMALL_HUB_WIDTH_MIN: f64 = 100.0;
/// The room for a wire that passes a row on its outside.
const TRUNK_ROOM: f64 = 16.0;
/// A pill beside a card gets at least this much room, and wraps beyond the other width.
const PILL_WIDTH_MIN: f64 = 56.0;
const PILL_WIDTH_MAX: f64 = 84.0;

/// The place of a card in its row.
#[derive(Clone, Copy, Debug)]
pub(super) struct Seat {
    pub(super) node: usize,
    pub(super) left: f64,
    pub(super) width: f64,
    /// Whether the card is stretched over the whole cluster, so that all its wires are straight.
    pub(super) is_bar: bool,
}

impl Seat {
    pub(super) fn middle(self) -> f64 {
        self.left + self.width / 2.0
    }

    pub(super) fn right(self) -> f64 {
        self.left + self.width
    }
}

/// An arrangement of all cards.
#[derive(Clone, Debug, Default)]
pub(super) struct Plan {
    pub(super) rows: Vec<Vec<Seat>>,
    /// The links that run straight from the side of one card to that of the next.
    pub(super) level_links: Vec<[usize; 2]>,
    /// The two links of a triangle that leave a card downward, and enter the other from its side.
    pub(super) elbows: Vec<[usize; 2]>,
}

impl Plan {
    /// Whether three servers form a triangle whose tip is between the people.
    pub(super) fn is_wide_triangle(&self) -> bool {
        !self.elbows.is_empty() && !self.level_links.is_empty()
    }

    /// Whether three servers form a triangle whose tip is at the bottom.
    pub(super) fn is_narrow_triangle(&self) -> bool {
        !self.elbows.is_empty() && self.level_links.is_empty()
    }
}

#[derive(Clone, Copy)]
struct Gaps {
    least: f64,
    most: f64,
}

impl Gaps {
    const fn new(least: f64, most: f64) -> Self {
        Self { least, most }
    }
}

/// Equal columns in the middle of the picture.
#[derive(Clone, Copy)]
struct Columns {
    left: f64,
    width: f64,
    gap: f64,
}

impl Columns {
    /// Seats a node. A column with a fraction lies between two others.
    fn seat(self, node: usize, column: f64) -> Seat {
        Seat {
            node,
            left: (self.left + column * (self.width + self.gap)).round(),
            width: self.width,
            is_bar: false,
        }
    }

    /// Seats nodes side by side. `None` leaves a column empty.
    fn row(self, nodes: &[Option<usize>]) -> Vec<Seat> {
        let columns = nodes.iter().enumerate();
        columns
            .filter_map(|(column, node)| Some(self.seat((*node)?, column as f64)))
            .collect()
    }
}

/// The servers of one tier, by their groups.
type Tier = Vec<Vec<usize>>;

/// Lists the plans for a cluster.
pub(super) struct Planner<'a> {
    cluster: &'a Cluster,
    links: &'a [[usize; 2]],
    typesetter: &'a Typesetter,
    /// The shape of each card if nothing wraps.
    unwrapped: Vec<CardShape>,
    people: Vec<usize>,
    servers: Vec<usize>,
    width: f64,
    margin: f64,
    /// The width that cards get if there is room.
    card_width: f64,
    /// Whether each server has a link to each other one.
    is_mesh: bool,
}

impl<'a> Planner<'a> {
    pub(super) fn new(cluster: &'a Cluster, links: &'a [[usize; 2]], typesetters: &'a Typesetters, width: f64) -> Self {
        let typesetter = &typesetters.usual;
        let measure = |node| typesetters.measure(cluster, node, f64::INFINITY);
        let unwrapped: Vec<CardShape> = (0..cluster.nodes.len()).map(measure).collect();
        let scale = typesetter.scale;
        let servers = cluster.servers();
        let knows_all = |server: &usize| {
            let neighbors = neighbors(*server, links);
            servers.iter().all(|other| other == server || neighbors.contains(other))
        };
        let natural = longest(unwrapped.iter().map(|card| card.natural_width)) + 2.0;
        let short_line = 12.0 * scale.font_size(Emphasis::Small);
        let long_line = 11.5 * scale.font_size(Emphasis::Value);
        let needed = longest(unwrapped.iter().map(|card| card.least_width)) + 2.0;
        Self {
            cluster,
            links,
            typesetter,
            unwrapped,
            people: cluster.people(),
            width,
            margin: if scale.is_roomy() { 18.0 } else { 9.0 },
            card_width: natural.clamp(short_line, long_line).max(needed),
            is_mesh: servers.iter().all(knows_all),
            servers,
        }
    }

    /// Returns the plans from wide to narrow. The last one has a single card in each row.
    pub(super) fn plans(&self) -> Vec<Plan> {
        let mut plans = self.small_mesh_plans();
        let tiers = self.tiers();
        let largest_group = tiers.iter().flatten().map(Vec::len).max().unwrap_or(0);
        for depth in 1..=largest_group {
            plans.extend(self.tiered_plans(&tiers, depth, self.people.len().min(2)));
        }
        let ungrouped: Vec<Tier> = tiers.iter().map(|tier| vec![tier.concat()]).collect();
        for depth in 2..self.servers.len() {
            plans.extend(self.tiered_plans(&ungrouped, depth, self.people.len().min(2)));
        }
        plans.extend(self.tiered_plans(&ungrouped, self.servers.len(), self.people.len().min(1)));
        plans
    }

    /// Gaps get their least width first, then cards their natural one, and then gaps the rest. `inset` is kept free.
    fn columns(&self, count: usize, gaps: Gaps, inset: f64) -> Columns {
        let even = |length: f64| 2.0 * (length / 2.0).floor();
        let count = count.max(1) as f64;
        let room = self.width - 2.0 * self.margin - inset;
        let width = even(self.card_width.min((room - (count - 1.0) * gaps.least) / count));
        let gap = even(gaps.most.min((room - count * width) / (count - 1.0).max(1.0)));
        let spare = room - count * width - (count - 1.0) * gap;
        // A mesh has a trunk on each side, and any other cluster only on the right.
        let left_inset = if self.is_mesh { inset / 2.0 } else { 0.0 };
        Columns {
            left: self.margin + left_inset + spare / 2.0,
            width,
            gap,
        }
    }

    /// Returns the only server of each person, if there are at most two people and each has only one.
    fn homes(&self) -> Option<Vec<usize>> {
        let only_server = |person: &usize| match neighbors(*person, self.links)[..] {
            [server] => Some(server),
            _ => None,
        };
        if self.people.len() > 2 {
            return None;
        }
        self.people.iter().map(only_server).collect()
    }

    /// Returns the plans in which each link between two or three servers has a wire of its own.
    fn small_mesh_plans(&self) -> Vec<Plan> {
        let Some(mut order) = self.homes() else {
            return Vec::new();
        };
        if !self.is_mesh || matches!(order[..], [one, other] if one == other) {
            return Vec::new();
        }
        let homeless: Vec<usize> = self
            .servers
            .iter()
            .copied()
            .filter(|node| !order.contains(node))
            .collect();
        order.extend(homeless);
        let (left, right, tip) = match order[..] {
            _ if self.cluster.is_ordered && order != self.servers => return Vec::new(),
            [left, right] => (left, right, None),
            [left, right, tip] => (left, right, Some(tip)),
            _ => return Vec::new(),
        };
        let first = self.people.first().copied();
        let second = self.people.get(1).copied();
        let elbows: Vec<[usize; 2]> = tip.into_iter().flat_map(|tip| [[tip, left], [tip, right]]).collect();

        let pill =
            self.widest_pill(&|message| self.servers.contains(&message.from) && self.servers.contains(&message.to));
        let wide_rows = if tip.is_some() {
            let columns = self.columns(3, Gaps::new(pill + AROUND_PILL, HUB_GAP_MAX), 0.0);
            [
                columns.row(&[first, tip, second]),
                columns.row(&[Some(left), None, Some(right)]),
            ]
        } else {
            let gap = 2.0 * pill + AROUND_GATE;
            let columns = self.columns(2, Gaps::new(gap, gap + 2.0 * GAP), 0.0);
            [columns.row(&[first, second]), columns.row(&[Some(left), Some(right)])]
        };
        let mut plans = Vec::new();
        if wide_rows[1][0].width >= ROOMY_CARD_WIDTH {
            plans.push(Plan {
                rows: without_empty(wide_rows),
                level_links: vec![[left, right]],
                elbows: elbows.clone(),
            });
        }

        let columns = self.columns(2, STACKED_GAPS, 0.0);
        let tip_row = tip.map(|tip| columns.seat(tip, 0.5)).into_iter().collect();
        plans.push(Plan {
            rows: without_empty([
                columns.row(&[first, second]),
                columns.row(&[Some(left), Some(right)]),
                tip_row,
            ]),
            level_links: Vec::new(),
            elbows,
        });
        plans
    }

    fn widest_pill(&self, counts: &dyn Fn(&&Message) -> bool) -> f64 {
        let messages = self.cluster.moments.iter().flat_map(|moment| &moment.messages);
        let mut messages: Vec<&Message> = messages.filter(counts).collect();
        messages.sort_by_key(|message| &message.label);
        messages.dedup_by_key(|message| &message.label);
        let pills = messages
            .iter()
            .map(|message| self.typesetter.pill(message, PILL_WIDTH_MAX));
        longest(pills.map(|pill| pill.size.width.max(pill.least_width)))
            .max(PILL_WIDTH_MIN)
            .ceil()
    }

    fn tiers(&self) -> Vec<Tier> {
        let kind = |server: &usize| self.cluster.nodes[*server];
        let mut servers = self.servers.clone();
        servers.sort_by_key(|server| (kind(server).tier(), kind(server).group()));
        let tiers = servers.chunk_by(|one, next| kind(one).tier() == kind(next).tier());
        tiers
            .map(|tier| {
                tier.chunk_by(|one, next| kind(one) == kind(next))
                    .map(Vec::from)
                    .collect()
            })
            .collect()
    }

    /// Returns the plans in which each group is folded into at most `depth` rows, and a row has at least this many
    /// people.
    fn tiered_plans(&self, tiers: &[Tier], depth: usize, people_per_row_min: usize) -> Vec<Plan> {
        let mut plans = Vec::new();
        for per_row in (people_per_row_min..=self.people.len()).rev() {
            let skips_rows = per_row < self.people.len() || depth > 1;
            let sides = if self.is_mesh { 2.0 } else { 1.0 };
            let inset = if skips_rows { sides * TRUNK_ROOM } else { 0.0 };
            let server_rows: Vec<Vec<Seat>> = tiers.iter().flat_map(|tier| self.fold(tier, depth, inset)).collect();
            plans.extend(self.hub_plan(&server_rows, inset));

            let mut rows = self.seat_people(&server_rows, per_row, inset);
            rows.extend(server_rows);
            self.stretch_bare_cards(&mut rows);
            plans.push(Plan {
                rows,
                ..Plan::default()
            });
        }
        plans
    }

    /// Folds each group of a tier into at most `depth` rows. Servers that people talk to come first.
    fn fold(&self, tier: &Tier, depth: usize, inset: f64) -> Vec<Vec<Seat>> {
        let span_of = |group: &Vec<usize>| group.len().div_ceil(depth);
        let gaps = if tier.len() > 1 { GROUP_GAPS } else { TIER_GAPS };
        let columns = self.columns(tier.iter().map(span_of).sum(), gaps, inset);
        let has_no_person = |server: &usize| {
            neighbors(*server, self.links)
                .iter()
                .all(|node| !self.people.contains(node))
        };

        let mut rows = vec![Vec::new(); depth];
        let mut first_column = 0;
        for group in tier {
            let mut group = group.clone();
            if depth > 1 && !self.cluster.is_ordered {
                group.sort_by_cached_key(has_no_person);
            }
            let span = span_of(&group);
            for (row, line) in rows.iter_mut().zip(group.rchunks(span).rev()) {
                let indent = first_column as f64 + (span - line.len()) as f64 / 2.0;
                let seats = line.iter().enumerate();
                row.extend(seats.map(|(column, node)| columns.seat(*node, indent + column as f64)));
            }
            first_column += span;
        }
        without_empty(rows)
    }

    /// Returns the plan in which the people stand on both sides of the only server that they talk to.
    fn hub_plan(&self, server_rows: &[Vec<Seat>], inset: f64) -> Option<Plan> {
        let (top, others) = server_rows.split_first()?;
        let [Seat { node: hub, .. }] = top[..] else { return None };
        if self.people.is_empty() || self.homes()?.iter().any(|home| *home != hub) {
            return None;
        }

        let shape = &self.unwrapped[hub];
        let gap = self.widest_pill(&|message| self.people.contains(&message.from) || self.people.contains(&message.to))
            + AROUND_PILL;
        let gaps = Gaps::new(gap, gap.max(HUB_GAP_MAX));
        let columns = self.columns(self.people.len() + 1, gaps, inset);
        let mut row = columns.row(&[self.people.first().copied(), Some(hub), self.people.get(1).copied()]);
        if shape.is_bare {
            let half_width = (shape.natural_width.max(SMALL_HUB_WIDTH_MIN) / 2.0).ceil();
            row[1].left = row[1].middle() - half_width.min(columns.width / 2.0);
            row[1].width = (2.0 * half_width).min(columns.width);
        }
        (columns.width >= ROOMY_CARD_WIDTH).then(|| Plan {
            rows: [&[row], others].concat(),
            level_links: self.people.iter().map(|person| [*person, hub]).collect(),
            elbows: Vec::new(),
        })
    }

    /// Seats each person above the middle of her servers if there is room, and else all side by side.
    fn seat_people(&self, server_rows: &[Vec<Seat>], per_row: usize, inset: f64) -> Vec<Vec<Seat>> {
        let wanted = |person: usize| {
            let neighbors = neighbors(person, self.links);
            let own = server_rows
                .iter()
                .flatten()
                .filter(|seat| neighbors.contains(&seat.node));
            let middles: Vec<f64> = own.map(|seat| seat.middle()).collect();
            middles.iter().sum::<f64>() / middles.len().max(1) as f64
        };
        let mut order: Vec<Option<usize>> = self.people.iter().copied().map(Some).collect();
        order.sort_by(|one, other| one.map_or(0.0, wanted).total_cmp(&other.map_or(0.0, wanted)));
        let columns = self.columns(per_row, TIER_GAPS, inset);
        let mut rows: Vec<Vec<Seat>> = order.chunks(per_row.max(1)).map(|row| columns.row(row)).collect();
        let ([row], Some(top)) = (&mut rows[..], server_rows.first()) else {
            return rows;
        };

        let is_one_above_each = top.len() == row.len() && top[0].width >= columns.width - 4.0;
        // A card that is only a little wider than the one below it would stand in the way of a wall.
        let is_similar = (SIMILAR_WIDTH_SHARE * columns.width..columns.width).contains(&top[0].width);
        let width = if is_similar { top[0].width } else { columns.width };
        let farthest = self.width - self.margin - inset - width;
        let mut above = row.clone();
        for (index, seat) in above.iter_mut().enumerate() {
            if is_one_above_each {
                seat.left = top[index].left;
                seat.width = top[index].width;
            } else {
                seat.width = width;
                seat.left = (wanted(seat.node) - width / 2.0).min(farthest).max(self.margin);
            }
        }
        if above.windows(2).all(|pair| pair[1].left >= pair[0].right() + GAP) {
            *row = above;
        }
        rows
    }

    /// Turns a server that is alone in its row and shows only its name, such as a proxy, into a bar.
    fn stretch_bare_cards(&self, rows: &mut [Vec<Seat>]) {
        let left = shortest(rows.iter().flatten().map(|seat| seat.left));
        let right = longest(rows.iter().flatten().map(|seat| seat.right()));
        for row in rows {
            if let [seat] = &mut row[..]
                && self.unwrapped[seat.node].is_bare
                && neighbors(seat.node, self.links).len() > 2
                && !self.is_mesh
                && !self.cluster.is_person(seat.node)
            {
                seat.left = left;
                seat.width = right - left;
                seat.is_bar = true;
            }
        }
    }
}

fn without_empty(rows: impl IntoIterator<Item = Vec<Seat>>) -> Vec<Vec<Seat>> {
    rows.into_iter().filter(|row| !row.is_empty()).collect()
}
