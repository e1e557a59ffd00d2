//! Selects what the still pictures of a story show: cards, links and the traces of messages, without any pixels.
//!
//! A [`Snapshot`] is taken at each moment that will be drawn. [`lay_out`] then gives all of them the same places, with
//! `kvs_layout`. Whatever is selected here is drawn in full, so anything that is left out is counted.

mod person;
mod traces;
mod trips;

use kvs_layout::cluster::{self, Card, Cluster, ClusterLayout, Moment, NodeKind, Piece, Row};
use kvs_layout::{Sheet, Style, TypeScale};
use kvs_player::Player;
use kvs_process::process::NodeId;
use kvs_process::store::Role;
use kvs_process::time::Time;
use kvs_sim::{Input, Recording};

use self::traces::Trace;
use super::links;
use super::options::StageOptions;
use super::servers::{self, ServerSummary};
use super::view::ClusterView;

/// The most servers that all talk to each other, such as replicas, for which there is an arrangement.
const PEERS_MAX: usize = 3;
/// The most servers of a store with shards, and the most people.
const SHARDED_SERVERS_MAX: usize = 7;
const PEOPLE_MAX: usize = 4;

/// The facts about a whole run that decide what a single moment of it shows.
#[derive(Clone, Debug)]
pub struct Story {
    /// When the setup ends.
    start: Time,
    /// The clients that make any request.
    clients: Vec<NodeId>,
    /// Those that make one after the setup.
    later_clients: Vec<NodeId>,
    has_traffic: bool,
}

impl Story {
    /// Describes a recording whose setup ends at `start`.
    pub fn new(recording: &Recording, start: Time) -> Self {
        let later_calls = recording.inputs().iter().filter_map(|(at, input)| match input {
            Input::Call { client, .. } if at.time >= start => Some(*client),
            _ => None,
        });
        Self {
            start,
            clients: recording.requesting_clients(),
            later_clients: later_calls.collect(),
            has_traffic: recording.has_traffic(Time::MAX),
        }
    }
}

/// One moment of a story.
pub struct Snapshot {
    /// The people, and then the servers in the author's order.
    nodes: Vec<NodeSnapshot>,
    peer_links: Vec<[NodeId; 2]>,
    /// Each person with the server that she uses.
    homes: Vec<[NodeId; 2]>,
    cuts: Vec<(NodeId, NodeId)>,
    traces: Vec<Trace>,
}

struct NodeSnapshot {
    id: NodeId,
    node: cluster::Node,
    /// The card, without its keys.
    card: Card,
    /// The label and the rows of each key, or no rows for a key that is awaited.
    keys: Vec<(String, Vec<Row>)>,
}

impl Snapshot {
    /// Selects the player's current moment. Returns `None` for what needs a [`Stage`](super::Stage): a larger cluster,
    /// roles, clients that run transactions, the outlines of quorums, or traffic.
    pub fn take(player: &Player, options: &StageOptions, story: &Story) -> Option<Self> {
        let mut view = ClusterView::new(player, options);
        let has_note = |person: &NodeId| options.notes.iter().any(|(node, _)| node == person);
        view.people
            .retain(|person| story.clients.contains(person) || has_note(person));
        if story.has_traffic || options.shows_quorums || !has_arrangement(&view) {
            return None;
        }

        let mut servers = view.servers.clone();
        view.arrange(&mut servers);
        let people = view.people.iter().map(|id| select_person(&view, *id, story));
        let mut nodes: Vec<NodeSnapshot> = people
            .chain(servers.iter().map(|id| select_server(&view, *id)))
            .collect();
        for (id, note) in &options.notes {
            if let Some(node) = nodes.iter_mut().find(|node| node.id == *id) {
                node.card.note = Some(note.clone());
            }
        }
        let home_of = |person: &NodeId| Some([*person, links::server_of(&view, *person)?]);
        Some(Self {
            nodes,
            peer_links: peer_links(&view),
            homes: view.people.iter().filter_map(home_of).collect(),
            cuts: view.world.cuts().collect(),
            traces: traces::select(&view, story),
        })
    }
}

/// Lays out snapshots of one story at a width in pixels. All sheets have the same height and the same places.
///
/// Returns `None` without a snapshot, and if the links would have to share their wires at this width.
pub fn lay_out(snapshots: &[Snapshot], width: f64) -> Option<Vec<Sheet>> {
    if snapshots.is_empty() {
        return None;
    }
    let cluster = assemble(snapshots);
    let layout = ClusterLayout::new(&cluster, width, TypeScale::FONT_SIZE_MIN)?;
    Some(cluster.moments.iter().map(|moment| layout.draw(moment)).collect())
}

fn has_arrangement(view: &ClusterView<'_>) -> bool {
    let config = view.config;
    let servers_max = match config.shard_size() {
        Some(size) if size as usize <= PEERS_MAX => SHARDED_SERVERS_MAX,
        _ => PEERS_MAX,
    };
    (1..=servers_max).contains(&view.servers.len())
        && view.people.len() <= PEOPLE_MAX
        && !config.has_role(Role::Acceptor)
        && !config.clients_run_transactions()
}

fn select_person(view: &ClusterView<'_>, id: NodeId, story: &Story) -> NodeSnapshot {
    NodeSnapshot {
        id,
        node: cluster::Node {
            name: view.name(id).into(),
            kind: NodeKind::Person,
        },
        card: person::card(view, id, story),
        keys: Vec::new(),
    }
}

fn select_server(view: &ClusterView<'_>, id: NodeId) -> NodeSnapshot {
    let config = view.config;
    let has_replicated_shards = config.shard_size().is_some_and(|size| size > 1);
    let group = match config.shard_index(id) {
        Some(shard) if has_replicated_shards => Some(shard as usize),
        _ => None,
    };
    let ServerSummary { card, keys } = servers::summarize(view, id);
    NodeSnapshot {
        id,
        node: cluster::Node {
            name: view.name(id).into(),
            kind: NodeKind::Server {
                tier: u8::from(config.proxy() != Some(id)),
                group,
            },
        },
        card,
        keys,
    }
}

/// Returns the links between servers that talk to each other regularly.
fn peer_links(view: &ClusterView<'_>) -> Vec<[NodeId; 2]> {
    let config = view.config;
    let mut links = Vec::new();
    for (index, &one) in view.servers.iter().enumerate() {
        for &other in &view.servers[index + 1..] {
            let is_proxy = config.proxy() == Some(other);
            let is_same_shard = config.shard_index(one) == config.shard_index(other);
            if (is_proxy || is_same_shard) && links::are_peers(view, one, other) {
                links.push([one, other]);
            }
        }
    }
    links
}

/// Returns the links of all snapshots. A person whom no trace joins to a server gets one to the last that she uses.
fn all_links(snapshots: &[Snapshot]) -> Vec<[NodeId; 2]> {
    let mut links = Vec::new();
    for snapshot in snapshots {
        links.extend(&snapshot.peer_links);
        links.extend(snapshot.traces.iter().map(|trace| [trace.from, trace.to]));
    }
    for &[person, server] in snapshots.iter().rev().flat_map(|snapshot| &snapshot.homes) {
        if links.iter().all(|link| !link.contains(&person)) {
            links.push([person, server]);
        }
    }
    links
}

/// Joins the snapshots, so that each node has one index, and each of its keys has one slot.
fn assemble(snapshots: &[Snapshot]) -> Cluster {
    let mut nodes: Vec<&NodeSnapshot> = Vec::new();
    for node in snapshots.iter().flat_map(|snapshot| &snapshot.nodes) {
        if nodes.iter().all(|known| known.id != node.id) {
            nodes.push(node);
        }
    }
    let index_of = |id: NodeId| nodes.iter().position(|node| node.id == id);
    let pair_of = |one, other| Some([index_of(one)?, index_of(other)?]);

    let pairs = all_links(snapshots).into_iter();
    let mut links: Vec<[usize; 2]> = pairs.filter_map(|[one, other]| pair_of(one, other)).collect();
    links.iter_mut().for_each(|link| link.sort_unstable());
    links.sort_unstable();
    links.dedup();

    let cards: Vec<Vec<Card>> = nodes.iter().map(|node| cards_of(node, snapshots)).collect();
    let moments = snapshots.iter().enumerate().map(|(index, snapshot)| {
        let cuts = snapshot.cuts.iter().filter_map(|(from, to)| pair_of(*from, *to));
        let messages = snapshot.traces.iter().filter_map(|trace| {
            let [from, to] = pair_of(trace.from, trace.to)?;
            Some(cluster::Message {
                from,
                to,
                label: trace.label.clone(),
                hue: trace.hue,
                state: trace.state,
            })
        });
        Moment {
            cards: cards.iter().map(|of_node| of_node[index].clone()).collect(),
            cuts: cuts.collect(),
            messages: messages.collect(),
            link_buttons: Vec::new(),
        }
    });
    Cluster {
        nodes: nodes.iter().map(|node| node.node.clone()).collect(),
        links,
        moments: moments.collect(),
    }
}

/// Returns a node's card in each snapshot. A key that the node lacks at that moment keeps its place, with a blank.
fn cards_of(first: &NodeSnapshot, snapshots: &[Snapshot]) -> Vec<Card> {
    /// With more keys than this over time, their blanks would crowd out the values.
    const PLACES_MAX: usize = 6;

    let states: Vec<&NodeSnapshot> = snapshots
        .iter()
        .map(|snapshot| snapshot.nodes.iter().find(|node| node.id == first.id).unwrap_or(first))
        .collect();
    let mut keys: Vec<&String> = Vec::new();
    for (key, _) in states.iter().flat_map(|state| &state.keys) {
        if !keys.contains(&key) {
            keys.push(key);
        }
    }

    let with_keys = |state: &&NodeSnapshot| {
        let rows_of = |key: &&String| match state.keys.iter().find(|(own, _)| own == *key) {
            Some((_, rows)) if !rows.is_empty() => rows.clone(),
            _ => vec![vec![Piece::Words((*key).clone(), Style::BODY), Piece::Blank]],
        };
        let slots: Vec<Vec<Row>> = if keys.len() <= PLACES_MAX {
            keys.iter().map(rows_of).collect()
        } else {
            vec![state.keys.iter().flat_map(|(key, _)| rows_of(&key)).collect()]
        };
        Card {
            slots: [slots, state.card.slots.clone()].concat(),
            ..state.card.clone()
        }
    };
    states.iter().map(with_keys).collect()
}
