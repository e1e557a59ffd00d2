//! Draws what lies beneath the servers: a band for each site, shard or server, and a heading for each role or shard.

use kvs_process::process::NodeId;
use kvs_process::store::Role;

use super::labels::Labels;
use super::layout::Layout;
use super::shapes::{Anchor, Phrase, rect};
use super::style::Class;
use super::view::ClusterView;
use crate::geometry::{Area, point};
use crate::markup::Element;

/// How far a band reaches beyond its cards.
const BAND_MARGIN: f64 = 7.0;
const BAND_RADIUS: f64 = 15.0;
/// The same two for the band of a server that stands alone.
const RIM_MARGIN: f64 = 5.0;
const RIM_RADIUS: f64 = 13.0;
const HEADING_FONT_SIZE: f64 = 13.0;
/// The distance between the middle of a heading and the cards below it.
const HEADING_DISTANCE: f64 = 24.0;

pub(super) fn draw(view: &ClusterView<'_>, layout: &Layout, labels: &mut Labels) -> Vec<Element> {
    let mut elements = Vec::new();
    for group in banded_groups(view, layout) {
        let band = Area::enclosing(&Area::corners_of(&layout.areas_of(&group)));
        elements.push(rect(Class::Band, band.shrunk(-BAND_MARGIN), BAND_RADIUS));
    }
    // The outline of a quorum runs where the band would be.
    if layout.sites.is_empty() && layout.scale.is_some() && !view.options.shows_quorums {
        for card in layout.areas_of(&view.servers) {
            elements.push(rect(Class::Band, card.shrunk(-RIM_MARGIN), RIM_RADIUS));
        }
    }

    let first_row = layout
        .sites
        .first()
        .map(|site| layout.areas_of(site))
        .unwrap_or_default();
    let top = first_row.iter().map(|area| area.top).fold(f64::MAX, f64::min);
    for column in layout.headed_columns.iter().filter(|column| column.len() > 1) {
        let Some(card) = layout.area_of(column[0]) else {
            continue;
        };
        let (title, purpose) = heading(view, column[0]);
        let mut phrase = Phrase::new().strong(&title).muted(&format!(" {purpose}"));
        let room = (1.35 * card.width()).min(layout.whole.right - card.left);
        if purpose.is_empty() || phrase.width(HEADING_FONT_SIZE) > room {
            phrase = Phrase::new().strong(&title);
        }

        let at = point(card.left + 2.0, top - HEADING_DISTANCE);
        let width = phrase.width(HEADING_FONT_SIZE);
        labels.reserve(Area::around(at + point(width / 2.0, 0.0), width, HEADING_FONT_SIZE));
        elements.push(phrase.draw(at, HEADING_FONT_SIZE, Anchor::Start));
    }
    elements
}

/// Returns the servers of each site. With shards, it matters more which servers hold the same keys.
fn banded_groups(view: &ClusterView<'_>, layout: &Layout) -> Vec<Vec<NodeId>> {
    if view.config.sharding.is_none() {
        return layout.sites.clone();
    }
    let mut servers = layout.sites.concat();
    servers.sort();
    let shard = |server: &NodeId| view.config.shard_index(*server);
    servers
        .chunk_by(|one, next| shard(one) == shard(next))
        .map(Vec::from)
        .collect()
}

/// Returns the title of the column of a server, and a few words about what its servers do.
fn heading(view: &ClusterView<'_>, server: NodeId) -> (String, &'static str) {
    if view.config.sharding.is_some()
        && let Some(shard) = view.config.home_shard(server)
    {
        let newest_view = view.player.sim().newest_view();
        let is_spare = newest_view.is_some_and(|view| view.shard(&shard).is_none());
        return (format!("Shard {shard}"), if is_spare { "is a spare" } else { "" });
    }
    match view.config.role(server) {
        Role::Proxy => ("Proxies".into(), ""),
        Role::Proposer => ("Proposers".into(), "order the requests"),
        Role::Acceptor => ("Acceptors".into(), "vote on each slot"),
        _ => ("Replicas".into(), "hold the data"),
    }
}
