//! Chooses the size and the positions of the servers. All lengths are in pixels.
//!
//! There are three arrangements: a column for each role, a row for each shard, and a grid with a cell for each shard,
//! which is the default. Each tries radii from large to small until the servers fit. Servers that end up too small to
//! show their names are called dots.

use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Role};

use super::MARGIN;
use super::patterns::{self, ARC_SERVERS_MAX, ServerPositions};
use crate::geometry::{Area, Point, point};

/// The smallest radius at which a server shows its name.
pub(super) const NAMED_RADIUS_MIN: f64 = 19.0;
/// The radii to try for servers that show their names.
const RADII: [f64; 10] = [46.0, 43.0, 40.0, 37.0, 34.0, 31.0, 28.0, 25.0, 22.0, NAMED_RADIUS_MIN];
/// The radii to try first if there are only one or two servers, so that long values fit inside the circle.
const LARGE_RADII: [f64; 2] = [62.0, 54.0];
/// The smaller radii to try if each shard has a row and none of [`RADII`] fits. Servers this small are drawn as plain
/// dots.
const DOT_RADII: [f64; 2] = [DOT_RADIUS_MAX, 7.0];
const DOT_RADIUS_MIN: f64 = 1.5;
const DOT_RADIUS_MAX: f64 = 12.0;
/// The radius of a server that is drawn as a plain dot, as a fraction of the distance between servers if they were
/// spread evenly.
const DOT_SHARE: f64 = 0.17;
/// Replaces [`DOT_SHARE`] if the dots are inside the boxes of shards.
const BOXED_DOT_SHARE: f64 = 0.11;
/// The largest server radius at which a row of servers may flatten its arc to fit the available height. Larger servers
/// shrink instead.
const FLATTENED_RADIUS_MAX: f64 = 22.0;

/// The most servers that a shard's row can hold.
const ROW_SERVERS_MAX: usize = 12;
/// A grid with more servers than this always shows them as dots.
const NAMED_SERVERS_MAX: usize = 20;

/// The room above a server for the crown that marks a leader.
const CROWN_ROOM: f64 = 26.0;
/// The room below a server for a note.
const NOTE_ROOM: f64 = 20.0;
/// The room for the title of a box.
const TITLE_ROOM: f64 = 20.0;
/// The horizontal padding of a grid cell that is not drawn as a box.
const UNBOXED_PADDING: f64 = 6.0;
/// The fraction of the width that is reserved for a proxy, to the left of the rows of shards.
const PROXY_SHARE: f64 = 0.2;
/// The fraction of a row's width over which its servers are spread.
const ROW_FILL: f64 = 0.92;
/// The fraction of a column's width that a role's box takes. In a narrow column, the box takes the full width minus a
/// margin.
const COLUMN_FILL: f64 = 0.7;
const NARROW_COLUMN_WIDTH: f64 = 100.0;

/// The role and the title of each column, in the order in which a request passes through them.
const ROLE_COLUMNS: [(Role, &str); 4] = [
    (Role::Proxy, "Proxy"),
    (Role::Proposer, "Proposers"),
    (Role::Acceptor, "Acceptors"),
    (Role::Replica, "Replicas"),
];

/// The radius of a server, and the room to keep free above and below it.
#[derive(Clone, Copy, Default)]
struct ServerSize {
    radius: f64,
    above: f64,
    below: f64,
}

/// The size and the positions of the visible servers.
pub(super) struct Placement {
    pub(super) radius: f64,
    pub(super) positions: ServerPositions,
    pub(super) boxes: ServerBoxes,
}

/// The boxes that are drawn around groups of servers.
pub(crate) enum ServerBoxes {
    /// All servers form one group, which needs no box.
    None,
    RoleColumns(Vec<RoleBox>),
    ShardRows(Vec<ShardBox>),
    ShardGrid(Vec<ShardBox>),
}

/// The box around all servers with the same role, such as the acceptors.
pub(crate) struct RoleBox {
    pub(crate) title: &'static str,
    pub(crate) area: Area,
}

/// The box around the servers of a shard.
pub(crate) struct ShardBox {
    pub(crate) first_server: NodeId,
    pub(crate) area: Area,
}

impl Placement {
    /// Gives each role a column. Returns None if the servers don't fit.
    pub(super) fn role_columns(config: &ClusterConfig, servers: &[NodeId], area: Area) -> Option<Self> {
        let column_width = area.width() / ROLE_COLUMNS.len() as f64;
        let box_width = (column_width * COLUMN_FILL).max(column_width.min(NARROW_COLUMN_WIDTH) - MARGIN);

        let mut boxes = Vec::new();
        let mut positions = Vec::new();
        let mut row_height_min = area.height();
        for (column, (role, title)) in ROLE_COLUMNS.into_iter().enumerate() {
            let x = area.left + column_width * (column as f64 + 0.5);
            let members: Vec<NodeId> = servers
                .iter()
                .copied()
                .filter(|server| config.role(*server) == role)
                .collect();
            let row_height = (area.height() - TITLE_ROOM) / members.len().max(1) as f64;
            for (row, server) in members.into_iter().enumerate() {
                // The server sits a little below the middle of its row, to leave room for a crown.
                let y = area.top + row_height * (row as f64 + 0.5) + CROWN_ROOM / 3.0;
                positions.push((server, point(x, y)));
            }
            row_height_min = row_height_min.min(row_height);
            boxes.push(RoleBox {
                title,
                area: Area::around(point(x, area.middle().y), box_width, area.height()),
            });
        }

        // Servers in neighboring columns need a gap of at least one radius.
        let fits = |radius: &f64| 2.0 * radius + CROWN_ROOM <= row_height_min && 3.0 * radius <= column_width;
        Some(Self {
            radius: RADII.into_iter().find(fits)?,
            positions,
            boxes: ServerBoxes::RoleColumns(boxes),
        })
    }

    /// Gives each shard a row. Returns `None` if there are fewer than two replicated shards, or if the servers don't
    /// fit.
    pub(super) fn shard_rows(config: &ClusterConfig, servers: &[NodeId], cluster: Area) -> Option<Self> {
        let mut groups = group_by_shard(config, servers);

        // A proxy belongs to no shard, so it stands to the left of the rows instead of getting its own.
        let mut area = cluster;
        let mut placed_proxy = None;
        if let Some(proxy) = config.proxy()
            && groups.last().is_some_and(|group| group[0] == proxy)
        {
            groups.pop();
            area.left += area.width() * PROXY_SHARE;
            placed_proxy = Some((proxy, point(cluster.left.midpoint(area.left), area.middle().y)));
        }

        if groups.len() < 2 || groups[0].len() > ROW_SERVERS_MAX {
            return None;
        }
        for radius in RADII.into_iter().chain(DOT_RADII) {
            let Some(mut positions) = arrange_in_rows(config, &groups, area, radius) else {
                continue;
            };
            positions.extend(placed_proxy);
            if are_all_apart(&positions, radius) {
                let boxes = shard_boxes(&groups, rows(area, groups.len()));
                return Some(Self {
                    radius,
                    positions,
                    boxes: ServerBoxes::ShardRows(boxes),
                });
            }
        }
        None
    }

    /// Gives each shard a cell of a grid. Without replicated shards, all servers share a single cell.
    pub(super) fn shard_grid(config: &ClusterConfig, servers: &[NodeId], area: Area) -> Self {
        let groups = group_by_shard(config, servers);
        let cells = grid(area, groups.len());
        let boxes = if groups.len() > 1 {
            ServerBoxes::ShardGrid(shard_boxes(&groups, cells.iter().copied()))
        } else {
            ServerBoxes::None
        };

        let arrange = |size| arrange_in_cells(config, &groups, &cells, size);
        if servers.len() <= NAMED_SERVERS_MAX {
            let large_radii: &[f64] = if servers.len() <= 2 { &LARGE_RADII } else { &[] };
            for &radius in large_radii.iter().chain(&RADII) {
                let size = ServerSize {
                    radius,
                    above: CROWN_ROOM,
                    below: NOTE_ROOM,
                };
                if let Some(positions) = arrange(size)
                    && are_all_apart(&positions, radius)
                {
                    return Self {
                        radius,
                        positions,
                        boxes,
                    };
                }
            }
        }

        // Fall back to drawing the servers as plain dots. If even those don't fit, place them as if they had no size,
        // and let them stick out.
        let radius = dot_radius(area, servers.len(), &boxes);
        let size = ServerSize {
            radius,
            above: MARGIN / 2.0,
            below: MARGIN,
        };
        let positions = arrange(size)
            .or_else(|| arrange(ServerSize::default()))
            .unwrap_or_default();
        Self {
            radius,
            positions,
            boxes,
        }
    }
}

fn dot_radius(area: Area, server_count: usize, boxes: &ServerBoxes) -> f64 {
    let even_spacing = (area.width() * area.height() / server_count.max(1) as f64).sqrt();
    let share = match boxes {
        ServerBoxes::None => DOT_SHARE,
        _ => BOXED_DOT_SHARE,
    };
    (even_spacing * share).clamp(DOT_RADIUS_MIN, DOT_RADIUS_MAX)
}

fn shard_boxes(groups: &[Vec<NodeId>], areas: impl Iterator<Item = Area>) -> Vec<ShardBox> {
    groups
        .iter()
        .zip(areas)
        .map(|(group, area)| ShardBox {
            first_server: group[0],
            area,
        })
        .collect()
}

/// Groups the servers by shard. Servers that belong to no shard, such as a proxy, form a last group. If the store has
/// no shards, or only one server per shard, all servers form a single group. No group is empty.
fn group_by_shard(config: &ClusterConfig, servers: &[NodeId]) -> Vec<Vec<NodeId>> {
    let size = config.shard_size().filter(|size| *size > 1).unwrap_or(u32::MAX);
    servers
        .chunk_by(|one, next| one.0 / size == next.0 / size)
        .map(<[NodeId]>::to_vec)
        .collect()
}

/// Divides an area into rows of equal height, with a margin between them.
fn rows(area: Area, count: usize) -> impl Iterator<Item = Area> {
    let height = area.height() / count as f64;
    (0..count).map(move |index| {
        let middle = point(area.middle().x, area.top + height * (index as f64 + 0.5));
        Area::around(middle, area.width(), height - MARGIN)
    })
}

/// Arranges each group of servers in its own row of `area`. Returns `None` if the rows aren't tall enough for servers
/// of this radius.
fn arrange_in_rows(config: &ClusterConfig, groups: &[Vec<NodeId>], area: Area, radius: f64) -> Option<ServerPositions> {
    let is_dot = radius < NAMED_RADIUS_MIN;
    let shows_crowns = config.is_ordered() && !is_dot;
    let above = if shows_crowns { CROWN_ROOM } else { MARGIN };
    let below = if is_dot { 0.0 } else { NOTE_ROOM };

    let row_height = area.height() / groups.len() as f64;
    let spare_height = row_height - MARGIN - above - 2.0 * radius - below;
    let depth = row_depth(groups[0].len(), radius, spare_height);
    if depth > spare_height {
        return None;
    }

    let width = area.width() * ROW_FILL - 2.0 * (radius + MARGIN);
    let mut positions = Vec::new();
    for (group, row) in groups.iter().zip(rows(area, groups.len())) {
        let middle = row.middle() + point(0.0, (above - below) / 2.0);
        let room = Area::around(middle, width, depth);
        positions.extend(patterns::arrange_by_site(config, group, room));
    }
    Some(positions)
}

/// Returns how far the inner servers of a row sit below the two outer ones. In a straight row, the link between the
/// outer servers would pass behind the inner ones.
fn row_depth(server_count: usize, radius: f64, spare_height: f64) -> f64 {
    if server_count <= 2 {
        0.0
    } else if server_count > ARC_SERVERS_MAX {
        // This many servers form a zigzag, which uses the whole height.
        spare_height.max(0.0)
    } else if radius <= FLATTENED_RADIUS_MAX {
        // Flatten the arc if there is too little height. A link may then pass behind a server, but that is better than
        // making the servers too small to show their names.
        spare_height.clamp(0.0, radius + MARGIN)
    } else {
        radius + MARGIN
    }
}

/// Divides an area into cells that are as square as possible.
fn grid(area: Area, cells: usize) -> Vec<Area> {
    if cells <= 1 {
        return vec![area];
    }
    let cell_width = |columns: usize| area.width() / columns as f64;
    let cell_height = |columns: usize| area.height() / cells.div_ceil(columns) as f64;
    let shorter_side = |columns: &usize| cell_width(*columns).min(cell_height(*columns));
    let columns = (1..=cells)
        .max_by(|one, other| shorter_side(one).total_cmp(&shorter_side(other)))
        .unwrap_or(1);

    let width = cell_width(columns);
    let height = cell_height(columns);
    (0..cells)
        .map(|index| {
            let x = area.left + width * ((index % columns) as f64 + 0.5);
            let y = area.top + height * ((index / columns) as f64 + 0.5);
            Area::around(point(x, y), width - MARGIN, height - MARGIN)
        })
        .collect()
}

/// Arranges each group in its cell. Returns None if a cell is too small for even one server of this size.
fn arrange_in_cells(
    config: &ClusterConfig,
    groups: &[Vec<NodeId>],
    cells: &[Area],
    size: ServerSize,
) -> Option<ServerPositions> {
    let has_boxes = groups.len() > 1;
    let padding = if has_boxes { MARGIN } else { UNBOXED_PADDING };
    let title_room = if has_boxes { TITLE_ROOM } else { 0.0 };

    let mut positions = Vec::with_capacity(config.servers as usize);
    for (group, cell) in groups.iter().zip(cells) {
        let room = Area {
            left: cell.left + size.radius + padding,
            top: cell.top + size.radius + size.above + title_room,
            right: cell.right - size.radius - padding,
            bottom: cell.bottom - size.radius - size.below,
        };
        if room.width() < 0.0 || room.height() < 0.0 {
            return None;
        }
        positions.extend(patterns::arrange(config, group, room));
    }
    Some(positions)
}

fn are_all_apart(positions: &[(NodeId, Point)], radius: f64) -> bool {
    positions.iter().enumerate().all(|(index, (_, one))| {
        positions[index + 1..]
            .iter()
            .all(|(_, other)| are_apart(*one, *other, radius))
    })
}

/// Whether two servers leave room for a message between them, and for the lower server's crown.
fn are_apart(one: Point, other: Point, radius: f64) -> bool {
    // Require a gap between the two circles of 0.9 radii for small servers, growing to about two radii for the largest.
    let distance_min = (2.9 * radius).max(5.0 * radius - 60.0);
    let is_same_column = (one.x - other.x).abs() < 2.0 * radius + MARGIN / 2.0;
    let covers_crown = is_same_column && (one.y - other.y).abs() < 2.0 * radius + CROWN_ROOM;
    one.distance(other) >= distance_min && !covers_crown
}
