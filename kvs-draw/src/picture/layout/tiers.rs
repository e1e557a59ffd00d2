//! The layout for stores whose servers have different roles: each role in a row of its own, with the clients below.

use kvs_core::process::NodeId;
use kvs_core::zoo::{Architecture, Role};

use super::{Detail, FOOT, Layout, MARGIN, Point, shards_in_boxes};

/// Returns the servers of each tier, from top to bottom. Empty if all servers have the same role.
pub(super) fn tiers(architecture: &Architecture) -> Vec<Vec<NodeId>> {
    let with = |roles: &[Role]| {
        // In the order of `roles`, so that proxies are left of replicas.
        let nodes = roles
            .iter()
            .flat_map(|role| architecture.server_ids().filter(move |node| architecture.role(*node) == *role));
        nodes.collect::<Vec<NodeId>>()
    };
    let (mut proposers, mut proxies) = (with(&[Role::Proposer]), with(&[Role::Proxy]));
    if shards_in_boxes(architecture).is_some() {
        // A box is narrow. Between the proposers, a proxy has a free link to each.
        for (index, proxy) in proxies.drain(..).enumerate() {
            proposers.insert((2 * index + 1).min(proposers.len()), proxy);
        }
    }
    proxies.extend(with(&[Role::Server, Role::Replica]));
    let all =
        [with(&[Role::ViewService, Role::Service, Role::TimestampServer]), with(&[Role::Acceptor]), proposers, proxies];
    let tiers: Vec<_> = all.into_iter().filter(|tier| !tier.is_empty()).collect();
    if tiers.len() > 1 { tiers } else { Vec::new() }
}

/// Whether two servers have a link between them. In a store with roles, only certain pairs of roles exchange messages.
pub fn are_wired(architecture: &Architecture, one: NodeId, other: NodeId) -> bool {
    use Role::{Acceptor, Proposer, Proxy, Replica};
    match (architecture.role(one), architecture.role(other)) {
        (Acceptor, other) | (other, Acceptor) => other == Proposer,
        (Proposer, other) | (other, Proposer) => other != Proposer,
        (Proxy, other) | (other, Proxy) => other == Replica,
        _ => true,
    }
}

/// The height of the name above a dot.
const DOT_NAME: f64 = 16.0;

impl Layout {
    /// Returns the positions of the first servers in the box of their shard, from -1 to 1, and the number of gaps
    /// across and down.
    pub(super) fn seats_in_tiers(&self, servers: usize) -> (Vec<(f64, f64)>, (f64, f64)) {
        let in_box = |tier: &Vec<NodeId>| tier.iter().filter(|node| node.index() < servers).count();
        let gaps = |count: usize| count.saturating_sub(1).max(1) as f64;
        let (across, down) = (gaps(self.tiers.iter().map(in_box).max().unwrap_or(1)), gaps(self.tiers.len()));
        let mut seats = vec![(0.0, 0.0); servers];
        for (row, tier) in self.tiers.iter().enumerate() {
            let last = in_box(tier) as f64 - 1.0;
            for (index, node) in tier.iter().filter(|node| node.index() < servers).enumerate() {
                seats[node.index()] = ((2.0 * index as f64 - last) / across, 2.0 * row as f64 / down - 1.0);
            }
        }
        (seats, (across, down))
    }

    /// Places each tier in a row of its own.
    pub(super) fn place_tiers(&mut self) {
        let tiers = core::mem::take(&mut self.tiers);
        // The largest size that fits.
        let sizes = [
            (Detail::Card, (128.0, 68.0)),
            (Detail::Card, (96.0, 60.0)),
            (Detail::Tag, (84.0, 42.0)),
            (Detail::Tag, (68.0, 38.0)),
            (Detail::Tag, (54.0, 34.0)),
            (Detail::Dot, (14.0, 14.0)),
        ];
        let broadest = tiers.iter().map(Vec::len).max().unwrap_or(1).max(1) as f64;
        let height = self.height - FOOT - self.client.1 - MARGIN;
        let (across, down) = ((self.width - 2.0 * MARGIN) / broadest, height / tiers.len().max(1) as f64);
        // Between rows, leave enough space to see a message.
        let fits = |(_, (width, tall)): &(Detail, (f64, f64))| width + 14.0 <= across && tall + 24.0 <= down;
        let (detail, server) = sizes.into_iter().find(fits).unwrap_or((Detail::Dot, (10.0, 10.0)));
        // A dot's name is above it.
        let (top, down) = match detail {
            Detail::Dot => (MARGIN + DOT_NAME, (height - DOT_NAME) / tiers.len().max(1) as f64),
            Detail::Card | Detail::Tag => (MARGIN, down),
        };
        (self.detail, self.server) = (detail, server);
        self.positions = vec![Point::default(); self.servers];
        for (row, tier) in tiers.iter().enumerate() {
            // Short rows are narrower than long ones, but wide enough to keep their links apart.
            let room = (self.width - 2.0 * MARGIN).min(tier.len() as f64 * (server.0 * 1.75).max(110.0));
            let step = room / tier.len().max(1) as f64;
            for (index, node) in tier.iter().enumerate() {
                let x = self.width / 2.0 - room / 2.0 + step * (index as f64 + 0.5);
                let y = top + down * row as f64 + server.1 / 2.0;
                if let Some(seat) = self.positions.get_mut(node.index()) {
                    *seat = Point { x, y };
                }
            }
        }
        self.tiers = tiers;
    }
}
