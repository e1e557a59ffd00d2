//! The Hasse diagram of some states, with the paths on which replicas have climbed it.
//!
//! A merge that breaks the laws has no order, or one with cycles. Its states are drawn all the same: each above those
//! that it was made from, as far as that is possible.

use super::Drawing;
use super::canvas::{Canvas, END, MARGIN, MIDDLE, START, breadth};
use crate::colors::hue;
use crate::geometry::{Area, Point, point};

/// The height of a state with one line of text, and with two.
const STATE_HEIGHTS: [f64; 2] = [24.0, 36.0];
const TAG_HEIGHT: f64 = 17.0;
/// The least and the most room between two rows.
const ROW_GAPS: (f64, f64) = (21.0, 64.0);
/// A figure is enlarged as far as each row keeps this height.
const ROW_AT_EASE: f64 = 70.0;
const ZOOM_MAX: f64 = 1.35;
/// The distances by which the middle of a line may leave its straight way, the best first.
const BENDS: [f64; 13] = [0.0, 14.0, -14.0, 32.0, -32.0, 60.0, -60.0, 85.0, -85.0, 115.0, -115.0, 150.0, -150.0];

/// A value that a replica can have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LatticeNode {
    /// The value in a few words.
    pub label: String,
    /// A second line. It may be empty.
    pub contents: String,
    /// The answer that a replica gives here. Such a state is green.
    pub answer: Option<String>,
}

impl LatticeNode {
    fn width(&self) -> f64 {
        breadth("bold", &self.label).max(breadth("small", &self.contents)) + 16.0
    }
}

/// A replica with its past. All states are indexes into [`LatticeFigure::states`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaTrail {
    /// Its name.
    pub name: String,
    /// The states that it has reached from the first one, each with whether its own client's update has led there.
    pub path: Vec<(usize, bool)>,
    /// Whether the last move has added to its path.
    pub has_moved: bool,
    /// The state that it has merged in the last move.
    pub merged: Option<usize>,
    /// Whether its state fails a check.
    pub is_wrong: bool,
}

impl ReplicaTrail {
    /// Returns its state, this many steps ago.
    fn state(&self, ago: usize) -> usize {
        self.path.iter().nth_back(ago).map_or(0, |(state, _)| *state)
    }
}

/// The content of the figure.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LatticeFigure {
    /// The states. Each replica begins with the first.
    pub states: Vec<LatticeNode>,
    /// All pairs of a lower and a higher state.
    pub order: Vec<(usize, usize)>,
    /// Pairs of a state and of one that was made from it. They place the states that `order` says nothing about.
    pub origins: Vec<(usize, usize)>,
    /// The replicas. The client of each has the color of its index.
    pub replicas: Vec<ReplicaTrail>,
}

impl LatticeFigure {
    /// Draws it in a room of this size, in pixels. With many rows, it is higher.
    pub fn draw(&self, width: f64, height: f64) -> Drawing {
        let (rows, width) = (self.rows(), width.max(super::WIDTH_MIN));
        let widest = rows.iter().map(|row| row.len() as f64 * self.widest(row)).fold(super::WIDTH_MIN, f64::max);
        let zoom = (height / (rows.len() as f64 * ROW_AT_EASE)).min(width / (widest + 60.0)).clamp(1.0, ZOOM_MAX);
        let mut canvas = Canvas::new(width / zoom);
        let (areas, height) = self.layout(&rows, canvas.width, height / zoom);
        let is_above = |low: usize, high: usize| self.order.contains(&(low, high));
        for &(low, high) in &self.order {
            if !(0..areas.len()).any(|between| is_above(low, between) && is_above(between, high)) {
                canvas.line("stroke faint muted", &route(&areas, low, high, 0));
            }
        }
        self.draw_paths(&areas, &mut canvas);
        for (index, area) in areas.iter().enumerate() {
            self.draw_state(index, *area, &mut canvas);
        }
        self.draw_tags(&areas, &mut canvas);
        let (mut root, description) = canvas.finish_as("lattice", "The states, and the paths of the replicas", height);
        root.attributes.retain(|(name, _)| !matches!(&**name, "width" | "height"));
        let height = height * zoom;
        Drawing { root: root.at("width", width).at("height", height), height, description, axis: None }
    }

    /// Returns for each state all those that are drawn below it. A pair that would close a cycle is left out.
    fn below(&self) -> Vec<Vec<bool>> {
        let mut below = vec![vec![false; self.states.len()]; self.states.len()];
        let one_way = self.origins.iter().filter(|(low, high)| !self.origins.contains(&(*high, *low)));
        for &(low, high) in self.order.iter().chain(one_way) {
            if low == high || below[low][high] || below[high][low] {
                continue;
            }
            let mut lower = below[low].clone();
            lower[low] = true;
            for (_, row) in below.iter_mut().enumerate().filter(|(state, row)| *state == high || row[high]) {
                row.iter_mut().zip(&lower).for_each(|(known, new)| *known |= new);
            }
        }
        below
    }

    /// Returns the rows from the bottom. In a row, a state stands near those below it (the barycenter heuristic).
    fn rows(&self) -> Vec<Vec<usize>> {
        let (below, mut rows) = (self.below(), Vec::<Vec<usize>>::new());
        let mut rest: Vec<usize> = (0..self.states.len()).collect();
        while !rest.is_empty() {
            let barycenter = |state: usize| {
                let lower = rows.last().into_iter().flatten().enumerate().filter(|(_, low)| below[state][**low]);
                let (sum, count) = lower.fold((0, 0), |(sum, count), (column, _)| (sum + column, count + 1));
                100 * sum / count.max(1)
            };
            let mut row: Vec<usize> = Vec::new();
            for &state in rest.iter().filter(|&&state| rest.iter().all(|&other| !below[state][other])) {
                row.insert(row.partition_point(|&left| barycenter(left) <= barycenter(state)), state);
            }
            rest.retain(|state| !row.contains(state));
            rows.push(row);
        }
        rows
    }

    fn widest(&self, states: &[usize]) -> f64 {
        states.iter().map(|&state| self.states[state].width()).fold(0.0, f64::max)
    }

    /// Returns the area of each state, and the height of the figure.
    fn layout(&self, rows: &[Vec<usize>], width: f64, height: f64) -> (Vec<Area>, f64) {
        let tall = STATE_HEIGHTS[usize::from(self.states.iter().any(|state| !state.contents.is_empty()))];
        let (gaps, rim) = (rows.len().saturating_sub(1) as f64, tall + TAG_HEIGHT + 2.0 * MARGIN);
        let pitch = ((height - rim) / gaps.max(1.0)).clamp(tall + ROW_GAPS.0, tall + ROW_GAPS.1);
        let height = height.max(rim + gaps * pitch);
        let bottom = (height + gaps * pitch + TAG_HEIGHT) / 2.0;
        let widest = self.widest(&rows.concat());
        let column = (width / rows.iter().map(Vec::len).fold(1, usize::max) as f64).min(widest + 110.0);

        let mut areas = vec![Area::around(point(0.0, 0.0), 0.0, 0.0); self.states.len()];
        for (level, row) in rows.iter().enumerate() {
            let column = column.max(self.widest(row) + MARGIN).min(width / row.len() as f64);
            for (index, &state) in row.iter().enumerate() {
                let x = width / 2.0 + (index as f64 + 0.5 - row.len() as f64 / 2.0) * column;
                let middle = point(x, bottom - level as f64 * pitch);
                areas[state] = Area::around(middle, self.states[state].width().min(column - MARGIN), tall);
            }
        }
        (areas, height)
    }

    fn draw_paths(&self, areas: &[Area], canvas: &mut Canvas) {
        let mut drawn: Vec<(usize, usize)> = Vec::new();
        let mut next_route = |from: usize, to: usize| {
            let earlier = drawn.iter().filter(|&&ends| ends == (from, to) || ends == (to, from)).count();
            drawn.push((from, to));
            let mut areas = areas.to_vec();
            // A name would hide the head of an arrow from above.
            if areas[from].top < areas[to].top && self.replicas.iter().any(|replica| replica.state(0) == to) {
                areas[to].top -= TAG_HEIGHT;
            }
            route(&areas, from, to, earlier)
        };
        // Of two replicas that differ, neither is more wrong.
        let has_culprit = self.replicas.iter().filter(|replica| replica.is_wrong).count() == 1;
        for (number, replica) in (0..).zip(&self.replicas) {
            let mut from = 0;
            for (step, &(to, is_update)) in (1..).zip(&replica.path) {
                let is_last = replica.has_moved && step == replica.path.len();
                let tone = match (is_last && replica.is_wrong && has_culprit, is_update) {
                    (true, _) => "bad",
                    (false, true) => hue(number),
                    (false, false) => "",
                };
                if let way @ [.., base, tip] = &next_route(from, to)[..] {
                    canvas.line(&format!("stroke thick {tone}"), way);
                    canvas.arrow(&format!("thick {tone}"), *base, *tip, 0.0);
                }
                from = to;
            }
        }
        for replica in &self.replicas {
            if let Some(merged) = replica.merged.filter(|merged| *merged != replica.state(1)) {
                canvas.line("stroke firm dashed", &next_route(merged, replica.state(0)));
            }
        }
    }

    fn draw_state(&self, index: usize, area: Area, canvas: &mut Canvas) {
        let LatticeNode { label, contents, answer } = &self.states[index];
        let here = || self.replicas.iter().filter(|replica| replica.state(0) == index);
        canvas.rounded(if answer.is_some() { "outline good" } else { "outline muted" }, area, 12.0);
        canvas.tooltip(format!("{label} {contents}"));
        if answer.is_some() {
            canvas.rounded("area good", area, 12.0);
        }
        if here().any(|replica| replica.is_wrong) {
            canvas.rounded("stroke thick bad", area, 12.0);
        }
        let apart = point(0.0, if contents.is_empty() { 0.0 } else { 7.0 });
        let look = if here().next().is_some() { "bare bold" } else { "bare" };
        canvas.text_in(look, area.middle() - apart, area.width(), label);
        canvas.text_in("bare small muted", area.middle() + apart, area.width(), contents);
        canvas.reserve_area(area);
    }

    /// Puts each replica's name on its state, and the answers that it has just given beside theirs.
    fn draw_tags(&self, areas: &[Area], canvas: &mut Canvas) {
        let width = |replica: &ReplicaTrail| breadth("bold", &replica.name) + 10.0;
        for (index, replica) in self.replicas.iter().enumerate() {
            let (state, before) = (replica.state(0), replica.state(usize::from(replica.has_moved)));
            let room =
                |others: &[ReplicaTrail]| others.iter().filter(|it| it.state(0) == state).map(width).sum::<f64>();
            let all = room(&self.replicas);
            let left = (areas[state].middle().x - all / 2.0).min(canvas.width - all).max(0.0);
            let corner = point(left + room(&self.replicas[..index]), areas[state].top - TAG_HEIGHT + 2.0);
            let tag = Area::from_corner(corner, width(replica) - 2.0, TAG_HEIGHT);
            canvas.arriving(areas[before].middle() - areas[state].middle(), |canvas| {
                canvas.rounded(
                    if replica.is_wrong { "solid rimmed bad" } else { "solid rimmed" },
                    tag,
                    TAG_HEIGHT / 2.0,
                );
                canvas.text("bold inverse", tag.middle(), MIDDLE, &replica.name);
            });
            canvas.say(&format!("{} has {}", replica.name, self.states[state].label));
        }
        for (index, (state, area)) in self.states.iter().zip(areas).enumerate() {
            let is_told = |it: &ReplicaTrail| it.state(0) == index || (it.is_wrong && it.state(1) == index);
            if let Some(answer) = &state.answer
                && self.replicas.iter().any(is_told)
            {
                let y = area.middle().y;
                let spots =
                    [(area.left - 6.0, y, END), (area.right + 6.0, y, START), (area.left, area.bottom + 11.0, START)];
                canvas.label("bold good", &format!("“{answer}”"), &spots);
            }
        }
    }
}

/// Returns the points of a line between two states that avoids all others, and the `earlier` lines between these two.
fn route(areas: &[Area], from: usize, to: usize, earlier: usize) -> Vec<Point> {
    const POINTS: u32 = 48;
    let (start, end) = (areas[from].middle(), areas[to].middle());
    let aside = areas[from.min(to)].middle().direction_to(areas[from.max(to)].middle()).turned();
    let touches = |area: &Area, at: &Point| area.overlaps(Area::around(*at, 4.0, 4.0));
    let curve = |bend: f64| -> Vec<Point> {
        let parts = (0..=POINTS).map(|index| f64::from(index) / f64::from(POINTS));
        let points = parts.map(|part| start.towards(end, part) + aside * (4.0 * bend * part * (1.0 - part)));
        points.filter(|at| from != to && !touches(&areas[from], at) && !touches(&areas[to], at)).collect()
    };
    let is_clear = |way: &Vec<Point>| way.iter().all(|at| areas.iter().all(|area| !touches(area, at)));
    BENDS.into_iter().map(curve).filter(is_clear).nth(earlier).unwrap_or_else(|| curve(0.0))
}
