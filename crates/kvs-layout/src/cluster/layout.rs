//! Chooses a plan for a cluster, and gives everything its place.

use kurbo::Size;

use super::card::padding_for;
use super::content::{Cluster, Moment, Piece};
use super::pieces::Typesetter;
use super::plans::Planner;
use super::seating::{Fit, Seating, Typesetters};
use super::walls::Walls;
use super::wiring::Wiring;
use super::{rests, rows};
use crate::{Block, Hue, Icon, Style, TypeScale, longest};

/// A picture of at least this width has the roomy type scale.
const ROOMY_WIDTH_MIN: f64 = 600.0;
/// No card is narrower than this.
const CARD_WIDTH_MIN: f64 = 88.0;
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
    ///
    /// Returns `None` if the links can't be told apart at this width, because they would have to share their wires.
    pub fn new(cluster: &Cluster, width: f64, font_size: f64) -> Option<Self> {
        let width = width.max(WIDTH_MIN);
        let scale = TypeScale::new(font_size, width >= ROOMY_WIDTH_MIN);
        let typesetters = Typesetters {
            usual: Typesetter::new(cluster, scale),
            compact: Typesetter::new(cluster, scale.compact()),
        };
        let (mut seating, mut wiring) = choose_plan(cluster, &typesetters, width)?;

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
        let footers = cluster.moments.iter().map(|moment| layout.footer(moment));
        let footer = longest(footers.map(|footer| footer.size.height));
        layout.footer_height = if footer > 0.0 { footer + margin / 2.0 } else { 0.0 };
        Some(layout)
    }

    /// Returns the size of the picture, which is the same at all moments.
    pub fn size(&self) -> Size {
        Size::new(self.seating.width, self.stage_height + self.footer_height)
    }

    pub(super) fn walls(&self, moment: &Moment) -> Walls {
        let size = Size::new(self.seating.width, self.stage_height);
        Walls::new(moment, &self.seating, &self.wiring, &self.levels, self.gate, size)
    }

    /// Lists the links that are cut in only one direction, which a wall can't show.
    pub(super) fn footer(&self, moment: &Moment) -> Block {
        let is_one_way = |cut: &&[usize; 2]| self.wiring.between(**cut).is_some() && !moment.is_cut(**cut);
        let describe = |[from, to]: &[usize; 2]| format!("{} → {}", self.names[*from], self.names[*to]);
        let cuts: Vec<String> = moment.cuts.iter().filter(is_one_way).map(describe).collect();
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

/// Returns the first clear plan in which no word breaks, or else the last one in which only long words do.
fn choose_plan(cluster: &Cluster, typesetters: &Typesetters, width: f64) -> Option<(Seating, Wiring)> {
    let nodes = 0..cluster.nodes.len();
    let unwrapped: Vec<_> = nodes
        .map(|node| typesetters.measure(cluster, node, f64::INFINITY))
        .collect();
    let mut last_clear = None;
    for plan in Planner::new(cluster, &typesetters.usual, &unwrapped, width).plans() {
        if plan.rows.iter().flatten().any(|seat| seat.width < CARD_WIDTH_MIN) {
            continue;
        }
        let seating = Seating::new(cluster, plan, typesetters, width);
        let mut wiring = Wiring::new(cluster, &seating);
        if !wiring.is_clear(&seating) {
            continue;
        }
        let pills = rests::measure(cluster, &seating, &mut wiring, &typesetters.usual);
        match pills.min(seating.fit()) {
            Fit::Whole => return Some((seating, wiring)),
            Fit::BreaksLongWords => last_clear = Some((seating, wiring)),
            Fit::Cramped => {}
        }
    }
    last_clear
}
