//! Draws servers: a circle with a name and values, a crown if it leads, and a ring for its election timer.

use std::f64::consts::{FRAC_PI_2, TAU};

use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::replication::LogCommand;
use kvs_process::status::{EntryState, ServerRole, StatusSnapshot, Term};

use super::shapes::{button, circle, group, line, path, rect, room_in, size_for, step, text, width_of};
use super::tokens::Token;
use super::{Interaction, Stage, words};
use crate::colors::{QUEUE_HUE, hue_of_term};
use crate::figure::count;
use crate::geometry::{Area, Point, Segment, point};
use crate::markup::{Element, element, number};
use crate::player::statements::Highlight;
use crate::player::{is_of_crowd, queue_length};
use crate::text::shortened;
use crate::{Selection, disk_view};

const CROWN: &str = "M-11 7L-13-6-6-1 0-9 6-1 13-6 11 7Z";
const TICKS: &str = "M0-15v3M0 15v-3M-15 0h3M15 0h-3";
/// With more keys than this, a server shows only their number.
const KEYS_MAX: usize = 4;
/// A shorter queue isn't drawn: it comes and goes with each request.
const QUEUE_MIN: usize = 2;
/// The distance between the dots of a queue.
const PILE_PITCH: f64 = 9.0;
/// From this radius on, a server has room for two tokens, and for longer words.
const ROOMY_RADIUS: f64 = 34.0;
/// The time that a clock's hand takes for a full turn, in microseconds.
const CLOCK_TURN_US: f64 = 4e6;
/// The font size of the texts above and below a node.
pub(super) const SMALL: f64 = 12.5;

impl Stage<'_> {
    /// Returns a box around the servers of each layer, or of each shard. That of a spare shard is dashed.
    pub(super) fn boxes(&self, taken: &mut Vec<Area>) -> Vec<Element> {
        let view = self.player.sim().newest_view();
        let mut boxes = Vec::new();
        for &(title, area) in &self.layout.layers {
            let at = point(area.middle().x, area.bottom - 11.0);
            taken.push(Area::around(at, width_of(title, 12.0), 14.0));
            let layer = element("g").key(title).with("class", "shard");
            boxes.push(layer.child(rect("box", area, 14.0)).child(text("", at, 12.0, title)));
        }
        for &(first, area) in &self.layout.shards {
            let Some(name) = self.config.home(first) else { continue };
            let is_spare = view.is_some_and(|view| view.shards.iter().all(|shard| shard.name != name));
            let label = if is_spare { format!("Shard {name}: spare") } else { format!("Shard {name}") };
            // In a row, the first server has the corner.
            let x =
                if self.layout.has_rows { area.middle().x } else { area.left + 10.0 + width_of(&label, 12.0) / 2.0 };
            taken.push(Area::around(point(x, area.top + 13.0), width_of(&label, 12.0), 14.0));
            let shard =
                element("g").key(name.to_string()).with("class", if is_spare { "shard spare" } else { "shard" });
            boxes.push(shard.child(rect("box", area, 14.0)).child(text("", point(x, area.top + 13.0), 12.0, &label)));
        }
        boxes
    }

    pub(super) fn servers(&self, interaction: &Interaction, taken: &mut Vec<Area>) -> Vec<Element> {
        let latest_key = self.player.history().latest(self.player.now()).find_map(|operation| operation.op().key());
        let placed = self.servers.iter().filter_map(|server| Some((*server, self.layout.position_of(*server)?)));
        let mut elements = Vec::new();
        for (server, at) in placed {
            elements.push(self.server(server, at, latest_key, interaction, taken));
            elements.extend(self.menu_handle(server, at));
        }
        if self.layout.has_dots() {
            elements.push(self.texts_of_dots(latest_key, taken));
        }
        elements
    }

    /// Returns the color of the dot of a server that has a current value of this key.
    fn hue_of_dot(&self, server: NodeId, key: Option<&Key>) -> Option<&'static str> {
        let tokens = if self.world.is_up(server) { self.tokens_of(server, key, 1) } else { Vec::new() };
        tokens.iter().map(|token| token.hue).find(|hue| *hue != "muted")
    }

    /// Returns the notes, and how many dots are colored. These lie above all dots.
    fn texts_of_dots(&self, key: Option<&Key>, taken: &mut Vec<Area>) -> Element {
        let (mut parts, room) = (Parts { origin: Point::default(), taken, elements: Vec::new() }, self.layout.cluster);
        let colored = self.servers.iter().filter(|server| self.hue_of_dot(**server, key).is_some()).count();
        if colored > 0 && self.layout.shards.is_empty() {
            let words = format!("{colored} of {} have it", self.servers.len());
            let corner = room.keep_inside(point(room.right, room.top), width_of(&words, SMALL), SMALL);
            parts.text("remark", corner, SMALL, &words);
        }
        for &server in &self.servers {
            if let Some((note, at)) = self.direction.note_at(server).zip(self.layout.position_of(server)) {
                let below = at + point(0.0, self.layout.radius + 10.0);
                parts.text("remark", self.layout.whole.keep_inside(below, width_of(note, SMALL), SMALL), SMALL, note);
            }
        }
        element("g").key("texts of dots").children(parts.elements)
    }

    fn server(
        &self,
        server: NodeId,
        at: Point,
        latest_key: Option<&Key>,
        interaction: &Interaction,
        taken: &mut Vec<Area>,
    ) -> Element {
        let is_up = self.world.is_up(server);
        let status = self.world.node(server).status().snapshot().filter(|_| is_up);
        let state = match &status {
            _ if !is_up => "down",
            _ if self.world.is_paused(server) => "up paused",
            Some(status) if status.leads && self.config.group_size() > 1 => "up leads",
            Some(status) if status.votes.is_some() => "up campaigns",
            Some(status) if !status.is_member() => "up outside",
            _ => "up",
        };
        let hue = status.as_ref().and_then(|status| status.term).map_or("hue0", hue_of_term);
        let node = self.node(server, at, &format!("server {state} f-{hue}"), interaction);
        let verb = match (interaction.inspects, is_up) {
            (true, _) => "inspect",
            (false, true) => "crash",
            (false, false) => "restart",
        };
        let label = format!("{} Press Enter to {verb} it.", words::server(self.player, server));
        let node = button(node, self.is_node_stop(server, interaction), label);
        let radius = self.layout.radius;
        if self.layout.has_dots() {
            let fill = self.hue_of_dot(server, latest_key).map_or_else(String::new, |hue| format!(" filled f-{hue}"));
            return node.child(circle("reach", radius * 1.7)).child(circle(&format!("body dot{fill}"), radius));
        }
        let mut parts = Parts { origin: at, taken, elements: vec![circle("body", radius)] };
        let mut tokens = if is_up { self.tokens(server, status.as_ref(), latest_key) } else { Vec::new() };
        let mut activity = words::activity(self.player, server);
        let waiting = queue_length(self.world, server);
        if waiting >= QUEUE_MIN {
            parts.elements.push(pile(waiting, radius));
            activity = format!("{waiting} waiting");
            if tokens.len() < self.token_rows() && radius >= ROOMY_RADIUS {
                tokens.push(Token::hollow(std::mem::take(&mut activity), QUEUE_HUE));
            }
        }
        self.contents(server, tokens, &mut parts);
        if is_up {
            self.card(server, &mut parts);
        }
        if let Some(status) = &status {
            parts.elements.extend(self.timer(server, status));
            if self.config.group_size() > 1 || !status.leads {
                self.heading(status, &mut parts);
            }
        }
        self.footnote(server, status.as_ref(), activity, &mut parts);
        node.children(parts.elements)
    }

    /// Returns the group of a server or a person.
    pub(super) fn node(&self, node: NodeId, at: Point, class: &str, interaction: &Interaction) -> Element {
        let picked = if interaction.selection == Selection::Node(node) { " picked" } else { "" };
        let lit = if interaction.lit == Highlight::Node(node) { " lit" } else { "" };
        let bright = if interaction.spotlight.as_ref().is_some_and(|it| it.shows(node)) { " bright" } else { "" };
        group(format!("node {class}{picked}{lit}{bright}"), at)
            .key(self.name(node))
            .with("data-node", self.name(node))
            .with("data-id", node.0.to_string())
    }

    pub(super) fn is_node_stop(&self, node: NodeId, interaction: &Interaction) -> bool {
        let stop = interaction.node_stop.filter(|stop| self.layout.position_of(*stop).is_some());
        stop.or(self.servers.first().copied()) == Some(node)
    }

    fn token_rows(&self) -> usize {
        if self.layout.radius >= ROOMY_RADIUS { 2 } else { 1 }
    }

    /// Returns the tokens of a running server: its values and, if there is room, its undecided write.
    fn tokens(&self, server: NodeId, status: Option<&StatusSnapshot>, key: Option<&Key>) -> Vec<Token> {
        let rows = self.token_rows();
        let mut tokens = self.tokens_of(server, key, rows);
        if tokens.len() < rows {
            let undecided = status.and_then(|status| self.undecided_token(server, status));
            let is_new = |undecided: &Token| tokens.iter().all(|token| token.words != undecided.words);
            tokens.extend(undecided.filter(is_new));
        }
        tokens
    }

    /// Draws the name, and below it the tokens.
    fn contents(&self, server: NodeId, tokens: Vec<Token>, parts: &mut Parts<'_>) {
        let radius = self.layout.radius;
        let size = (radius * if tokens.len() > 1 { 0.29 } else { 0.34 }).clamp(10.5, 15.0);
        let pitch = size + 10.0;
        let lines = tokens.len().max(usize::from(!self.world.is_up(server))) as f64;
        let top = -pitch * lines / 2.0 + if lines > 0.0 { 1.0 } else { 0.0 };
        let name = self.name(server);
        let name_size = size_for(name, radius * if lines > 1.0 { 1.3 } else { 1.65 }, (10.0, size.min(14.5)));
        parts.text("name", point(0.0, top), name_size, name);
        if !self.world.is_up(server) {
            parts.text(
                "fault",
                point(0.0, top + pitch - 5.0),
                size_for("crashed", radius * 1.7, (9.5, 13.0)),
                "crashed",
            );
        }
        for (row, token) in (1..).zip(tokens) {
            let middle = point(0.0, top - 1.0 + pitch * f64::from(row));
            // A long value gets a smaller font first, then it juts out of the circle, and only then is it shortened.
            let chord = 2.0 * (radius.powi(2) - middle.y.powi(2)).max(0.0).sqrt();
            let size = size_for(&token.words, chord - 18.0, (size.min(11.5), size));
            let token = token.fitted(2.6 * radius, size);
            parts.taken.push(token.area_at(parts.origin + middle));
            parts.elements.push(token.draw(middle).key(format!("token{row}")));
        }
    }

    /// Returns at most `rows` tokens for what a server holds. The key that clients used last comes first.
    fn tokens_of(&self, node: NodeId, latest_key: Option<&Key>, rows: usize) -> Vec<Token> {
        let Some(server) = self.world.node(node).as_server().filter(|server| !server.hides_values()) else {
            return Vec::new();
        };
        let mut keys = server.storage().keys();
        if self.layout.has_dots() {
            keys.retain(|key| Some(key) == latest_key);
        }
        if keys.len() > KEYS_MAX {
            return vec![Token::solid(format!("{} keys", keys.len()), "muted")];
        }
        let siblings = server.siblings();
        let tokens_of_key = |key| match &siblings {
            Some(pairs) => {
                pairs.iter().filter(|(own, _)| *own == key).map(|(_, value)| self.value_token(key, value)).collect()
            }
            None => self.tokens_in(key, &server.read(key)),
        };
        let mut found: Vec<(&Key, Vec<Token>)> = keys.iter().map(|key| (key, tokens_of_key(key))).collect();
        let is_of_story = |(key, _): &(&Key, Vec<Token>)| self.direction.key.as_ref() == Some(key);
        if found.iter().any(|entry| is_of_story(entry) && entry.1.len() > 1) {
            // The siblings of the story matter more than other keys.
            found.retain(is_of_story);
        }
        let count: usize = found.iter().map(|(_, tokens)| tokens.len()).sum();
        if count > rows {
            found.sort_by_key(|(key, _)| Some(*key) != latest_key);
        }
        let mut tokens: Vec<Token> = found.into_iter().flat_map(|(_, tokens)| tokens).collect();
        if count > rows && !self.layout.has_dots() {
            tokens.truncate(rows - 1);
            let rest = if rows == 1 { format!("{count} values") } else { format!("{} more", count - tokens.len()) };
            tokens.push(Token::hollow(rest, "muted"));
        }
        tokens
    }

    /// Returns a hollow token for the last write in a log that the server doesn't know to be decided. An acceptor has
    /// no values, so it shows its last write in any case.
    fn undecided_token(&self, server: NodeId, status: &StatusSnapshot) -> Option<Token> {
        let has_values = self.world.node(server).as_server().is_some();
        let open = status.log.iter().filter(|entry| entry.state < EntryState::Chosen || !has_values);
        let mut requests = open.filter_map(|entry| entry.command.as_ref()).flat_map(LogCommand::requests);
        let request = requests.rfind(|request| request.op.is_write() && !is_of_crowd(request.id))?;
        Some(Token::hollow(self.request_words(&request.op), self.hue_of(request.id.client.node)))
    }

    /// Returns a ring for the time that is left until the server suspects its leader.
    fn timer(&self, server: NodeId, status: &StatusSnapshot) -> Option<Element> {
        let (name, longest) = status.timer?;
        let (_, due) = self.world.timers(server).into_iter().find(|(timer, _)| timer.name() == name)?;
        let left = due.since(self.player.now()).as_us() as f64 / longest.as_us().max(1) as f64;
        let radius = self.layout.radius + 4.5;
        let dashes = format!("{} {}", number(left.min(1.0) * TAU * radius), number(TAU * radius));
        let arc = circle("left", radius).with("stroke-dasharray", dashes).with("transform", "rotate(-90)");
        Some(element("g").key("timer").with("class", "timer").child(circle("whole", radius)).child(arc))
    }

    /// Draws a crown with the term above a leader, the votes above a candidate, and other roles that tell something.
    fn heading(&self, status: &StatusSnapshot, parts: &mut Parts<'_>) {
        let y = -self.layout.radius - if status.timer.is_some() && !status.leads { 17.0 } else { 13.0 };
        let term = match status.term {
            Some(Term::Ballot(ballot)) => format!("ballot {ballot}"),
            Some(term) => term.to_string(),
            None => String::new(),
        };
        if status.leads {
            let words = if self.layout.radius < 28.0 { "" } else { &term };
            let width = if words.is_empty() { 0.0 } else { width_of(words, SMALL) + 4.0 };
            let crown = point(-width / 2.0, y);
            parts.taken.push(Area::around(parts.origin + crown, 26.0, 16.0));
            parts.elements.push(group("", crown).key("crown").child(path("crown", CROWN)));
            return parts.text("heading", point(16.0, y + 1.0), SMALL, words);
        }
        // A candidate that fails again and again differs only in its term.
        let is_in_election = status.role == ServerRole::Candidate && matches!(status.term, Some(Term::Election(_)));
        let term = if is_in_election && self.layout.radius >= ROOMY_RADIUS { term + ": " } else { String::new() };
        let (class, words) = match (status.votes, status.role) {
            (Some((1, _)), _) => ("heading", format!("{term}1 vote")),
            (Some((has, _)), _) => ("heading", format!("{term}{has} votes")),
            (None, ServerRole::Follower | ServerRole::Replica) => return,
            // Without a term, a card sits right where the role would be.
            (None, _) if status.term.is_none() && !self.direction.card.is_empty() => return,
            // The box of a layer already has its role.
            (None, _) if !self.layout.layers.is_empty() => return,
            (None, role) => ("role", role.name().into()),
        };
        let size = size_for(&words, self.layout.radius * 2.7, (9.5, SMALL));
        parts.text(class, point(0.0, y), size, &words);
    }

    /// Writes a note below a server, or else its fault or its `activity`.
    fn footnote(&self, server: NodeId, status: Option<&StatusSnapshot>, activity: String, parts: &mut Parts<'_>) {
        let radius = self.layout.radius;
        let offset_ms = self.world.clock_offset_us(server) / 1_000;
        let has_values = || self.world.node(server).as_server().is_some_and(|it| !it.storage().keys().is_empty());
        let (class, words) = match self.direction.note_at(server) {
            Some(note) => ("remark", note.into()),
            None if !self.world.is_up(server) => return,
            None if self.world.is_paused(server) => ("fault", "paused".into()),
            None if offset_ms != 0 => {
                let how = if offset_ms < 0 { "slow" } else { "fast" };
                ("fault", format!("{} s {how}", offset_ms.abs() as f64 / 1_000.0))
            }
            None if self.world.clock_speed(server) != 100 => {
                ("fault", format!("clock at {}%", self.world.clock_speed(server)))
            }
            // With several servers, the disk is seldom the subject.
            None if self.config.servers == 1
                && disk_view::unsynced(self.world.disk(server)).is_some()
                && has_values() =>
            {
                ("role", "not on disk yet".into())
            }
            None if activity.is_empty() => ("role", self.rumors(server)),
            None => ("role", activity),
        };
        let words = shortened(&words, room_in(self.layout.cluster.width(), SMALL));
        let below = point(0.0, radius + if status.is_some_and(|it| it.timer.is_some()) { 17.0 } else { 13.0 });
        let middle = self.layout.whole.keep_inside(parts.origin + below, width_of(&words, SMALL) + 4.0, SMALL);
        parts.text(class, middle - parts.origin, SMALL, &words);
    }

    /// Says how many rumors a server spreads. They go cold after a while, and its values stay.
    fn rumors(&self, server: NodeId) -> String {
        if !self.direction.shows_rumors || !self.config.replication().gossips() {
            return String::new();
        }
        match self.world.node(server).status().spreading {
            0 => String::new(),
            1 => "1 hot rumor".into(),
            count => format!("{count} hot rumors"),
        }
    }

    /// Returns the small button at a server's rim that opens its menu.
    fn menu_handle(&self, server: NodeId, at: Point) -> Option<Element> {
        if self.direction.is_locked || self.layout.has_dots() {
            return None;
        }
        let handle = group("handle menu-handle", at + Point::at_angle(-TAU * 0.09) * (self.layout.radius + 7.0))
            .key(format!("menu{}", server.0))
            .with("data-menu", server.0.to_string())
            .children([circle("reach", 15.0), circle("body", 9.0), path("dots", "M-4 0h0M0 0h0M4 0h0")]);
        Some(button(handle, false, format!("More faults of {}", self.name(server))))
    }

    /// Returns a clock for each server whose clock is wrong, or for all if clocks are the subject.
    pub(super) fn clocks(&self) -> Vec<Element> {
        let mut clocks = Vec::new();
        for &server in &self.servers {
            let turn = self.world.clock_offset_us(server) as f64 / CLOCK_TURN_US;
            let is_shown = (self.direction.shows_clocks || turn != 0.0) && !self.layout.has_dots();
            let Some(at) = self.clock_face(server).filter(|_| is_shown) else { continue };
            let hand = Segment { from: Point::default(), to: Point::at_angle(turn * TAU - FRAC_PI_2) * 11.0 };
            let clock = group(if turn == 0.0 { "handle clock" } else { "handle clock wrong" }, at)
                .key(server.0.to_string())
                .with("data-clock", server.0.to_string())
                .children([circle("reach", 22.0), circle("body", 15.0), path("ticks", TICKS), line("hand", hand)]);
            clocks.push(button(clock, true, format!("Set the clock of {} back by half a second", self.name(server))));
        }
        clocks
    }

    fn clock_face(&self, server: NodeId) -> Option<Point> {
        Some(self.layout.position_of(server)? + Point::at_angle(-TAU * 0.39) * (self.layout.radius + 7.0))
    }

    /// Returns the offset in microseconds that a server's clock has when its hand points at a position.
    pub fn clock_offset_us(&self, server: NodeId, pointer: Point) -> Option<i64> {
        let face = self.clock_face(server)?;
        let turn = (pointer.x - face.x).atan2(face.y - pointer.y) / TAU;
        #[expect(clippy::cast_possible_truncation, reason = "at most 20")]
        let tenths = (turn * CLOCK_TURN_US / 1e5).round() as i64;
        Some(tenths * 100_000)
    }
}

/// Returns a dot for each request that waits. The dots fill a server of this radius from the bottom, until it is full.
fn pile(mut waiting: usize, radius: f64) -> Element {
    let inner = radius - PILE_PITCH / 2.0;
    let (mut dots, mut y) = (String::new(), radius - PILE_PITCH);
    while waiting > 0 && y > -inner {
        let chord = 2.0 * (inner.powi(2) - y.powi(2)).sqrt();
        let in_row = waiting.min(count(chord / PILE_PITCH) + 1);
        for place in 0..in_row {
            dots += &step("M", point((place as f64 - (in_row - 1) as f64 / 2.0) * PILE_PITCH, y));
            dots += "h0";
        }
        waiting -= in_row;
        y -= PILE_PITCH;
    }
    path(&format!("queued f-{QUEUE_HUE}"), dots).key("queued")
}

/// The elements of a server or a person, placed relative to its center.
pub(super) struct Parts<'a> {
    pub(super) origin: Point,
    /// The room of all texts on the stage.
    pub(super) taken: &'a mut Vec<Area>,
    pub(super) elements: Vec<Element>,
}

impl Parts<'_> {
    pub(super) fn text(&mut self, class: &str, at: Point, size: f64, words: &str) {
        if !words.is_empty() {
            self.taken.push(Area::around(self.origin + at, width_of(words, size), size + 2.0));
            self.elements.push(text(class, at, size, words).key(format!("text{}", self.elements.len())));
        }
    }
}
