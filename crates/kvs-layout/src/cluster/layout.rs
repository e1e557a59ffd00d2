//! Chooses a plan for a cluster, and gives everything its place.

use kurbo::Size;

use super::card::{ROOMY_TYPE_WIDTH_MIN, padding_for};
use super::content::{Cluster, Moment, Piece};
use super::pieces::Typesetter;
use super::plans::{Planner, Seat};
use super::seating::{Seating, Typesetters};
use super::walls::Walls;
use super::wiring::Wiring;
use super::{rests, rows};
use crate::{Block, Hue, Icon, Style, TypeScale, longest};

/// A picture of at least this width has the roomy type scale.
const ROOMY_WIDTH_MIN: f64 = 600.0;
/// A narrower picture is laid out at this width.
const WIDTH_MIN: f64 = 240.0;

/// The places of all cards, wires and messages of a cluster, at one width.
#[derive(Clone, Debug)]
pub struct ClusterLayout {
    pub(super) names: Vec<String>,
    pub(super) typesetters: Typesetters,
    pub(super) seating: Seating,
    pub(super) wiring: Wiring,
    /// The heights at which a level wall can stand.
    pub(super) levels: Vec<f64>,
    /// The size of the largest button on a link.
    pub(super) gate: Size,
    /// The room around the cards, above and below.
    pub(super) margin: f64,
    /// The height without the list of cuts.
    pub(super) stage_height: f64,
    /// The room for that list.
    footer_height: f64,
}

impl ClusterLayout {
    /// Lays out a cluster that has at least one server. `font_size` is that of the smallest type.
    pub fn new(cluster: &Cluster, width: f64, font_size: f64) -> Self {
        let width = width.max(WIDTH_MIN);
        let scale = TypeScale::new(font_size, width >= ROOMY_WIDTH_MIN);
        let typesetters = Typesetters {
            usual: Typesetter::new(cluster, scale),
            compact: Typesetter::new(cluster, scale.compact()),
        };
        let (mut seating, mut wiring) = choose_plan(cluster, &typesetters, width);

        let buttons = cluster.moments.iter().flat_map(|moment| &moment.link_buttons);
        let sizes = buttons.map(|on_link| typesetters.usual.handle(&on_link.button, &on_link.link).size);
        let gate = sizes.fold(Size::ZERO, Size::max);
        let margin = padding_for(scale).x + 4.0;
        let heights = rows::place(&mut seating, &mut wiring, margin, gate);
        wiring.route(&seating, &heights.levels, gate);

        let mut layout = Self {
            names: cluster.nodes.iter().map(|node| node.name.clone()).collect(),
            typesetters,
            seating,
            wiring,
            levels: heights.levels,
            gate,
            margin,
            stage_height: (heights.bottom + margin).ceil(),
            footer_height: 0.0,
        };
        let footers = cluster
            .moments
            .iter()
            .map(|moment| layout.footer(moment, &layout.walls(moment)));
        let footer = longest(footers.map(|footer| footer.size.height));
        layout.footer_height = if footer > 0.0 { footer + margin / 2.0 } else { 0.0 };
        layout
    }

    /// Returns the size of the picture, which is the same at all moments.
    pub fn size(&self) -> Size {
        Size::new(self.seating.width, self.stage_height + self.footer_height)
    }

    pub(super) fn walls(&self, moment: &Moment) -> Walls {
        let size = Size::new(self.seating.width, self.stage_height);
        Walls::new(moment, &self.seating, &self.wiring, &self.levels, self.gate, size)
    }

    /// Lists the cuts that no wall and no cross can show: those of one direction, and those on a shared rail.
    pub(super) fn footer(&self, moment: &Moment, walls: &Walls) -> Block {
        let name = |node: usize| &self.names[node];
        let mut cuts = Vec::new();
        for wire in &self.wiring.wires {
            let [one, other] = wire.nodes;
            if walls.unmarked.contains(&wire.nodes) {
                cuts.push(format!("{} – {}", name(one), name(other)));
            } else if !moment.is_cut(wire.nodes) {
                let one_way = [[one, other], [other, one]]
                    .into_iter()
                    .find(|way| moment.cuts.contains(way));
                cuts.extend(one_way.map(|[from, to]| format!("{} → {}", name(from), name(to))));
            }
        }
        if cuts.is_empty() {
            return Block::default();
        }
        let list = Piece::Words(cuts.join(", "), Style::LABEL.in_hue(Hue::Bad));
        let room = self.seating.width - 2.0 * self.margin;
        self.typesetters
            .usual
            .row(&[Piece::Icon(Icon::Scissors, Hue::Bad), list], room)
    }
}

/// Returns the first plan in which no word breaks, or else the narrowest.
fn choose_plan(cluster: &Cluster, typesetters: &Typesetters, width: f64) -> (Seating, Wiring) {
    let measure_all = |width: f64| -> Vec<_> {
        let nodes = 0..cluster.nodes.len();
        nodes.map(|node| typesetters.measure(cluster, node, width)).collect()
    };
    let unwrapped = measure_all(f64::INFINITY);
    let compact = measure_all(ROOMY_TYPE_WIDTH_MIN - 1.0);
    let least_width = |seat: Seat| {
        let shapes = if seat.width < ROOMY_TYPE_WIDTH_MIN {
            &compact
        } else {
            &unwrapped
        };
        shapes[seat.node].least_width
    };
    let wire = |plan| {
        let seating = Seating::new(cluster, plan, typesetters, width);
        let mut wiring = Wiring::new(cluster, &seating);
        let has_whole_words = rests::measure(cluster, &seating, &mut wiring, &typesetters.usual);
        (seating, wiring, has_whole_words)
    };

    let mut plans = Planner::new(cluster, &typesetters.usual, &unwrapped, width).plans();
    let narrowest = plans.pop().unwrap_or_default();
    plans.retain(|plan| Seating::has_whole_words(plan, least_width));
    let fitting = plans
        .into_iter()
        .map(wire)
        .find(|(.., has_whole_words)| *has_whole_words);
    let (seating, wiring, _) = fitting.unwrap_or_else(|| wire(narrowest));
    (seating, wiring)
}
