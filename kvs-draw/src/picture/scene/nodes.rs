//! Draws servers with their entries, and clients with their requests.

use kvs_core::op::{KVSResponse, Outcome, ShownValues};
use kvs_core::process::NodeId;
use kvs_core::server::{Client, Server};
use kvs_core::sorted::SortedMap;
use kvs_core::status::{ShardStatus, StatusSnapshot};

use super::text::{breadth, clip, fit};
use super::{Artist, rect, status, translate};
use crate::picture::layout::Detail;
use crate::picture::markup::{Element, element};
use crate::picture::{hue, hue_of_term};
use crate::player::Player;
use crate::player::script::Lit;
use crate::{Selection, disk_view};

/// The mean width of a character in a node.
const CHARACTER: f64 = 6.8;
const ROW: f64 = 16.0;
/// The most characters of the text beside a client.
const NOTE_MAX: usize = 22;
/// The radius of the area around a dot that selects it.
const REACH: f64 = 22.0;

#[derive(Clone, Copy, PartialEq, Eq)]
enum NodeState {
    Up,
    Paused,
    Down,
}

impl NodeState {
    fn word(self) -> &'static str {
        match self {
            Self::Up => "up",
            Self::Paused => "paused",
            Self::Down => "down",
        }
    }
}

impl Artist<'_> {
    pub(super) fn node(&self, node: NodeId) -> Element {
        let state = match (self.world().is_up(node), self.world().is_paused(node)) {
            (false, _) => NodeState::Down,
            (true, true) => NodeState::Paused,
            (true, false) => NodeState::Up,
        };
        let client = self.world().node(node).as_client();
        let status = self.world().node(node).status().snapshot().filter(|_| state != NodeState::Down);
        let unsynced = disk_view::unsynced(self.world().disk(node));
        let (role, mut label, shape) = match client {
            Some(client) => self.client(node, client),
            None => self.server(node, state, status.as_ref()),
        };
        if let Some(words) = &unsynced {
            label.push_str(&format!(" On its disk: {words}."));
        }
        let picked = if self.view.selection == Selection::Node(node) { " picked" } else { "" };
        let lit = if self.view.lit == Lit::Node(node) { " lit" } else { "" };
        let spot = self.spot(|spotlight| spotlight.shows(node));
        let part = match &status {
            Some(status) if status.leads => " leads",
            Some(status) if !status.is_member() => " outside",
            _ => "",
        };
        // As in the figures, the first client and the first term have the first hue.
        let color = match client {
            Some(_) => node.0.checked_sub(self.player.architecture().servers).map(|index| hue(index.into())),
            None => status.as_ref().filter(|status| status.leads).and_then(|status| status.term).map(hue_of_term),
        };
        let color = color.map_or_else(String::new, |hue| format!(" f-{hue}"));
        let queue = self.world().queue_length(node);
        if queue > 0 {
            label.push_str(&format!(" Messages to handle: {queue}."));
        }
        let busy = if queue > 0 { " busy" } else { "" };
        let kind = match self.layout.detail {
            _ if client.is_some() => "client",
            Detail::Card => "server card",
            Detail::Tag => "server tag",
            Detail::Dot if self.layout.is_crowd() => "server dot seed",
            Detail::Dot => "server dot",
        };
        let nodes = self.world().node_ids().len();
        let is_stop = self.view.node_stop.filter(|stop| stop.index() < nodes).unwrap_or(NodeId(0)) == node;
        let name = self.name(node);
        element("g")
            .key(name)
            .with("class", format!("node {kind} {}{part}{busy}{picked}{lit}{spot}{color}", state.word()))
            .with("data-node", name)
            .with("data-id", node.0.to_string())
            .with("role", "button")
            .with("tabindex", if is_stop { "0" } else { "-1" })
            .with("aria-label", format!("{name}, {role}, {}. {label}", state.word()))
            .with("transform", translate(self.layout.position_of(node)))
            .children(shape)
            .children(self.footnote(node, queue, unsynced.is_some()))
    }

    /// A line below a server: how many messages wait for it, or that a power cut may lose some of its entries.
    fn footnote(&self, node: NodeId, queue: usize, is_unsynced: bool) -> Option<Element> {
        let has_entries = || self.world().node(node).as_server().is_some_and(|server| !server.lines().is_empty());
        let words = match queue {
            2.. => format!("{} waiting", queue - 1),
            _ if is_unsynced && self.layout.detail == Detail::Card && has_entries() => "not on disk yet".into(),
            _ => return None,
        };
        Some(text("footnote", &words).key("footnote").at("y", self.layout.area_of(node).half.1 + 14.0))
    }

    // ---- servers

    /// Returns the server's role, its description for screen readers, and its shape.
    fn server(
        &self,
        node: NodeId,
        state: NodeState,
        status: Option<&StatusSnapshot>,
    ) -> (&'static str, String, Vec<Element>) {
        let server = self.world().node(node).as_server();
        let sketch = self.world().node(node).sketch();
        let shown = server.filter(|server| !server.hides_values() || server.status().lines.is_some());
        let held = || shown.map(Server::lines).or_else(|| Some(sketch?.rows.into_iter().map(String::from).collect()));
        let held = if state == NodeState::Down { None } else { held() };
        let mut label = match (state, held.as_deref()) {
            (NodeState::Down, _) => String::from("Its memory is gone."),
            (_, None) if server.is_some() => String::from("It doesn't show its values."),
            (_, None) => String::from("It keeps no values."),
            (_, Some([])) => "It stores nothing.".into(),
            (_, Some(held)) => format!("It stores {}.", held.join(", ")),
        };
        if let Some(status) = status {
            label.push(' ');
            label.push_str(&status::in_words(status));
        }
        let shape = match self.layout.detail {
            Detail::Card | Detail::Tag => self.card(node, state, status, held.as_deref()),
            Detail::Dot => self.dot(node, state, &held.unwrap_or_default()),
        };
        (self.role(node), label, shape)
    }

    fn role(&self, node: NodeId) -> &'static str {
        self.player.architecture().role(node).title()
    }

    /// Draws the name, and below it what the server is doing and what it holds, as far as there is room.
    fn card(
        &self,
        node: NodeId,
        state: NodeState,
        status: Option<&StatusSnapshot>,
        held: Option<&[String]>,
    ) -> Vec<Element> {
        let is_card = self.layout.detail == Detail::Card;
        let (rows, room) = (if is_card { 2 } else { 1 }, chars_in(self.layout.server.0 - 6.0));
        let badge = match status.filter(|_| state == NodeState::Up) {
            Some(status) => status::badge(status, room),
            None => self.badge(node, state),
        };
        let is_special = state != NodeState::Up || status.is_some_and(|status| status.leads || !status.is_member());
        let has_badge = !badge.is_empty() && (is_card || is_special || held.is_none_or(<[_]>::is_empty));
        let mut lines: Vec<(&str, String)> = has_badge.then_some(("badge", badge)).into_iter().collect();
        match (held, rows - lines.len()) {
            (_, 0) => {}
            (None, _) if has_badge => {}
            (None, _) => lines.push(("badge", self.role(node).into())),
            (Some([]), _) => lines.push(("held none", "empty".into())),
            (Some([_, _, ..]), 1) => lines.extend(held.map(|held| ("held", format!("{} keys", held.len())))),
            (Some(held), rows) => lines.extend(fit(held, rows).into_iter().map(|line| ("held", line))),
        }
        let top = 5.0 - ROW * lines.len() as f64 / 2.0;
        let name = text("name", self.name(node)).at("y", top - 1.0);
        let line = |(row, (class, line)): (u32, (&str, String))| {
            text(class, &clip(&line, room)).key(format!("row{row}")).at("y", top + ROW * f64::from(row))
        };
        let parts = [rect("body", self.layout.server, if is_card { 14.0 } else { 10.0 }), name].into_iter();
        let patience = status.filter(|_| is_card).and_then(|status| self.patience(node, status));
        parts.chain((1..).zip(lines).map(line)).chain(patience).collect()
    }

    /// A bar at the lower edge of a node: the time left until it suspects a failure, such as Raft's election timeout.
    fn patience(&self, node: NodeId, status: &StatusSnapshot) -> Option<Element> {
        let (name, longest) = status.timer?;
        let timers = self.world().timers(node);
        let (_, due) = timers.into_iter().find(|(timer, _)| timer.name() == name)?;
        let left = due.since(self.player.now());
        let part = (left.as_us() as f64 / longest.as_us().max(1) as f64).clamp(0.0, 1.0);
        let (width, height) = self.layout.server;
        let whole = width - 32.0;
        let bar = |class: &str, width: f64| {
            let bar = element("rect").with("class", class).at("x", -whole / 2.0).at("y", height / 2.0 - 5.5);
            bar.at("width", width).at("height", 2.5).at("rx", 1.2)
        };
        let class = if part < 0.2 { "patience ends" } else { "patience" };
        let words = format!("{name} timer: {} ms left", left.as_us() / 1_000);
        let timer = element("g").key("patience").with("class", class).with("aria-hidden", "true");
        Some(timer.child(element("title").text(words)).child(bar("whole", whole)).child(bar("left", whole * part)))
    }

    /// The current activity of a server, in a word or two.
    fn badge(&self, node: NodeId, state: NodeState) -> String {
        if state != NodeState::Up {
            return state.word().into();
        }
        if let Some(sketch) = self.world().node(node).sketch() {
            return sketch.badge.into();
        }
        let status = self.world().node(node).status();
        if let Some(words) = status.shards.and_then(|shards| sharding_badge(node, shards)) {
            return words;
        }
        match (status.waiting, status.spreading) {
            (0, 0) => String::new(),
            (0, _) => "spreading".into(),
            (1, _) => "1 waits".into(),
            (waiting, _) => format!("{waiting} wait"),
        }
    }

    fn dot(&self, node: NodeId, state: NodeState, held: &[String]) -> Vec<Element> {
        let (size, _) = self.layout.server;
        let fill = match (state, held) {
            (NodeState::Down, _) | (_, []) => "",
            (_, held) if self.usual == held => " all",
            _ => " some",
        };
        let body = rect(&format!("body{fill}"), (size, size), size / 2.0);
        // The name is beside the dot, away from the center.
        let (position, middle) = (self.layout.position_of(node), self.layout.middle());
        let away = position.distance(middle).max(1.0);
        let (x, y) = (
            (position.x - middle.x) / away * (size / 2.0 + 13.0),
            (position.y - middle.y) / away * (size / 2.0 + 10.0),
        );
        let class = if self.is_named(node) { "name" } else { "name seldom" };
        let name = text(class, self.name(node)).at("x", x).at("y", y + 4.0);
        vec![element("circle").with("class", "reach").at("r", self.reach(node)), body, name]
    }

    /// The radius in which a tap selects a dot: large enough for a finger, but at most half the way to the next dot.
    fn reach(&self, dot: NodeId) -> f64 {
        let position = self.layout.position_of(dot);
        let neighbours = [dot.0.wrapping_sub(1), dot.0 + 1].map(NodeId).into_iter();
        let neighbours = neighbours.filter(|other| self.player.architecture().is_server(*other));
        neighbours.map(|other| position.distance(self.layout.position_of(other)) / 2.0).fold(REACH, f64::min)
    }

    /// Whether a dot's name is always visible. If the dots are close together, only every fifth name is; if they fill a
    /// disc, none is.
    fn is_named(&self, node: NodeId) -> bool {
        let next = NodeId((node.0 + 1) % self.player.architecture().servers.max(1));
        let is_roomy = self.layout.position_of(NodeId(0)).distance(self.layout.position_of(NodeId(1))) > 28.0;
        !self.layout.is_crowd() && (is_roomy || node.0.is_multiple_of(5) && next.0 != 0)
    }

    // ---- clients

    fn client(&self, node: NodeId, client: &Client) -> (&'static str, String, Vec<Element>) {
        let (note, words) = match (client.pending(), self.last_answer(node)) {
            (Some((request, server)), _) => {
                (Some(format!("{} …", request.op)), format!("It waits for {}: {}.", self.name(server), request.op))
            }
            (None, Some(line)) => (Some(line.clone()), format!("Its last reply: {line}.")),
            (None, None) => (None, "It has sent no request yet.".into()),
        };
        let (size, at) = (self.layout.client, self.layout.position_of(node));
        let note = note.map(|note| {
            let class = match note.chars().next_back() {
                Some('✓') => "held confirmed",
                Some('✕') => "held refused",
                _ => "held",
            };
            // A long text moves away from the edge of the picture.
            let half = breadth(&note).min(NOTE_MAX) as f64 * CHARACTER * 0.58 + 7.0;
            let x = at.x.max(half).min(self.layout.width - half) - at.x;
            text(class, &clip(&note, NOTE_MAX)).key("note").at("x", x).at("y", size.1 / 2.0 + 16.0)
        });
        let pill = [rect("body", size, size.1 / 2.0), text("name", self.name(node)).at("y", 4.5)];
        ("client", words, pill.into_iter().chain(note).collect())
    }

    fn last_answer(&self, client: NodeId) -> Option<String> {
        let now = self.player.now();
        let operations = self.player.history().latest(now);
        let mut ended = operations.filter_map(|operation| Some((operation, operation.ended.as_ref()?)));
        let (operation, ended) = ended.find(|(operation, ended)| operation.client() == client && ended.at <= now)?;
        Some(match &ended.outcome {
            Outcome::Ok(KVSResponse::GetAt(versioned)) => {
                let key = operation.op().key().map(ToString::to_string).unwrap_or_default();
                format!("{key} = {versioned}")
            }
            Outcome::Ok(KVSResponse::GetResult { values, .. }) => match operation.op().key() {
                Some(key) => format!("{key} = {}", ShownValues(values)),
                None => ShownValues(values).to_string(),
            },
            Outcome::Ok(response) if response.refusal().is_some() => format!("{} ✕", operation.op()),
            Outcome::Ok(response) if response.is_confirmation() => format!("{} ✓", operation.op()),
            Outcome::Ok(response) if operation.op().is_command() => format!("{}: {response}", operation.op()),
            Outcome::Ok(response) => response.to_string(),
            Outcome::Maybe | Outcome::MaybeClosed => format!("{} ?", operation.op()),
            Outcome::Unavailable => format!("{} ✕", operation.op()),
        })
    }
}

/// Describes the work that is left from a change of the shard map.
fn sharding_badge(node: NodeId, shards: ShardStatus<'_>) -> Option<String> {
    match (shards.waits_for, shards.leaving) {
        (Some(shard), _) => Some(format!("waits for {shard}")),
        (None, Some(leaving)) if shards.is_handing_over => Some(format!("hands over {}", leaving.keys().len())),
        (None, None) if shards.is_handing_over => Some("hands over".into()),
        (None, _) if shards.map.view().shard_of(node).is_none() => Some("spare".into()),
        (None, _) => None,
    }
}

/// The entries held by the largest group of equal servers. Empty servers don't count.
pub(super) fn usual_contents(player: &Player) -> Vec<String> {
    let servers = player.architecture().server_ids().filter(|&server| player.world().is_up(server));
    let held = servers.filter_map(|server| player.world().node(server).as_server().map(Server::lines));
    let mut counts: SortedMap<Vec<String>, u32> = SortedMap::new();
    held.filter(|held| !held.is_empty()).for_each(|held| *counts.entry(held).or_default() += 1);
    counts.into_iter().max_by_key(|(_, count)| *count).map(|(held, _)| held).unwrap_or_default()
}

/// A text in a node. Screen readers get only the name: the node's label says the rest in sentences.
fn text(class: &str, text: &str) -> Element {
    let element = element("text").with("class", class).text(text);
    if class.starts_with("name") { element } else { element.with("aria-hidden", "true") }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a few dozen")]
fn chars_in(width: f64) -> usize {
    (width / CHARACTER).max(1.0) as usize
}
