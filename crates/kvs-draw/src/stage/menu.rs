//! The menus of servers, links and messages, as data. The zoo and the Workshop each render them.

use kvs_player::{Command, Player};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::Span;
use kvs_sim::world::MessageStatus;
use kvs_sim::{Fate, Input, Links};

use super::cuts::Cuts;
use crate::{Selection, disk_view};

/// The delay that "Slow down" gives a server.
const SLOW_DELAY: Span = Span::from_ms(20);
/// How far "Set its clock back" does so. It is more than passes between two requests of a reader who takes her time.
const CLOCK_SETBACK_US: i64 = 60_000_000;

/// The things that the reader can do to a part of the stage.
pub struct Menu {
    /// The name of the part.
    pub title: String,
    /// The actions that are possible now. A client has none, because its requests need a form.
    pub items: Vec<MenuItem>,
}

/// An action of a [`Menu`].
pub struct MenuItem {
    /// A name that doesn't depend on the state of the run, for tests.
    pub id: &'static str,
    /// The text of its button.
    pub label: String,
    /// The command that a click on the button sends to the player.
    pub command: Command,
}

impl Menu {
    /// Returns the menu of the selected part, or `None` if that is no longer there.
    pub fn of(selection: Selection, player: &Player) -> Option<Self> {
        match selection {
            Selection::Node(node) if player.config().is_server(node) => Some(Self::of_server(node, player)),
            Selection::Node(client) => Some(Self::new(format!("{} sends", player.names().name(client)))),
            Selection::Link(one, other) => Some(Self::of_link(one, other, player)),
            Selection::Message(id) => Self::of_message(id, player),
            Selection::Nothing => None,
        }
    }

    fn new(title: String) -> Self {
        Self {
            title,
            items: Vec::new(),
        }
    }

    /// Adds an item that applies these inputs as one action, unless there are none.
    fn add(&mut self, id: &'static str, label: &str, inputs: impl IntoIterator<Item = Input>) {
        let inputs = Vec::from_iter(inputs);
        if !inputs.is_empty() {
            self.add_command(id, label, Command::Inputs(inputs));
        }
    }

    fn add_command(&mut self, id: &'static str, label: &str, command: Command) {
        let label = label.into();
        self.items.push(MenuItem { id, label, command });
    }

    fn of_link(one: NodeId, other: NodeId, player: &Player) -> Self {
        let world = player.world();
        let name = |node| player.names().name(node);
        let mut menu = Self::new(format!("Link {} – {}", name(one), name(other)));
        if world.is_cut(one, other) || world.is_cut(other, one) {
            menu.add("heal-link", "Heal the link", [Input::Heal(Links::pair(one, other))]);
        } else {
            menu.add("cut-link", "Cut the link", [Input::Cut(Links::pair(one, other))]);
        }

        for (id, from, to) in [("forward", one, other), ("backward", other, one)] {
            let links = Links::OneWay {
                from: vec![from],
                to: vec![to],
            };
            let direction = format!("{} → {}", name(from), name(to));
            if world.is_cut(from, to) {
                menu.add(id, &format!("Heal only {direction}"), [Input::Heal(links)]);
            } else {
                menu.add(id, &format!("Cut only {direction}"), [Input::Cut(links)]);
            }
        }
        menu
    }

    fn of_message(id: Sequence, player: &Player) -> Option<Self> {
        let (from, to, message) = player.message(id)?;
        let name = |node| player.names().name(node);
        let mut menu = Self::new(format!("{} from {} to {}", message.kind(), name(from), name(to)));

        if !is_parked(id, player) {
            menu.add_fates(id, to, player);
        }
        // On a short link, a finger that aims at the link often hits a message.
        if !player.world().is_cut(from, to) {
            menu.add("cut-link", "Cut the link", [Input::Cut(Links::pair(from, to))]);
        }
        Some(menu)
    }

    fn add_fates(&mut self, id: Sequence, receiver: NodeId, player: &Player) {
        let input = |fate| [Input::Message { id, fate }];
        if player.stops_by_hand() {
            self.add_command("drop", "Drop", Command::Catch(id, Some(Fate::Drop)));
            self.add_command("duplicate", "Duplicate", Command::Catch(id, Some(Fate::Duplicate)));
        } else {
            self.add("drop", "Drop", input(Fate::Drop));
            self.add("duplicate", "Duplicate", input(Fate::Duplicate));
        }

        if player.is_by_hand() {
            if !player.world().is_paused(receiver) {
                self.add("deliver", "Deliver", input(Fate::Deliver));
            }
        } else if status_of(id, player) == Some(MessageStatus::Held) {
            self.add("hold", "Release", input(Fate::Release));
        } else if player.stops_by_hand() {
            self.add_command("catch", "Let it wait", Command::Catch(id, None));
        } else {
            // A scene and a comparison have a clock of their own.
            self.add("hold", "Delay", input(Fate::Hold));
        }
    }

    fn of_server(node: NodeId, player: &Player) -> Self {
        let world = player.world();
        let name = player.names().name(node);
        let mut menu;
        if world.is_up(node) {
            menu = Self::new(name.into());
            menu.add("crash", "Crash", [Input::Crash(node)]);
        } else {
            menu = Self::new(format!("{name} is down"));
            menu.add("restart-node", "Restart", [Input::Restart(node)]);
        }

        let isolation = toggle_isolation(player, node);
        let isolates = matches!(isolation[..], [Input::Cut(_)]);
        menu.add("isolate", if isolates { "Isolate" } else { "Reconnect" }, isolation);
        if world.is_paused(node) {
            menu.add("pause-node", "Resume", [Input::Resume(node)]);
        } else if world.is_up(node) {
            menu.add("pause-node", "Pause", [Input::Pause(node)]);
        }
        if world.delay(node) > Span::ZERO {
            menu.add("slow", "Full speed", [Input::Slow { node, by: Span::ZERO }]);
        } else if !player.is_by_hand() {
            menu.add("slow", "Slow down", [Input::Slow { node, by: SLOW_DELAY }]);
        }

        menu.add("wipe", "Wipe disk", [Input::Wipe(node)]);
        if disk_view::is_used(world.disk(node)) {
            let byte = byte_to_corrupt(player);
            menu.add("flip-bit", "Flip a bit on disk", [Input::FlipBit { node, byte }]);
        }
        menu.add_membership(node, player);
        menu.add("give-up", "Give up its keys", give_up_shard(node, player));
        menu.add_clocks(node, player);
        menu.add_timers(node, player);
        menu
    }

    /// Adds the items that make a server join or leave its shard.
    fn add_membership(&mut self, node: NodeId, player: &Player) {
        let sim = player.sim();
        let is_member = sim.newest_view().is_some_and(|view| view.shard_of(node).is_some());
        let change = sim.membership_change(&[node], !is_member).ok();
        let change = change.filter(|input| sim.check(input).is_ok());
        self.add("membership", if is_member { "Leave" } else { "Join" }, change.clone());

        if let Some(Input::View { view, .. }) = change
            && is_member
            && player.world().is_up(node)
        {
            let to = player.config().server_ids().filter(|other| *other != node).collect();
            self.add("remove", "Remove without telling it", [Input::View { view, to }]);
        }
    }

    /// Adds the items for the wall clock, which timestamps follow, and for the speed of the timers.
    fn add_clocks(&mut self, node: NodeId, player: &Player) {
        let (label, offset_us) = match player.world().clock_offset_us(node) {
            0 => ("Set its clock back", -CLOCK_SETBACK_US),
            _ => ("Correct its clock", 0),
        };
        self.add("wall-clock", label, [Input::Clock { node, offset_us }]);

        let (label, percent) = match player.world().clock_speed(node) {
            100 => ("Slow timers", 50),
            speed if speed < 100 => ("Fast timers", 200),
            _ => ("Normal timers", 100),
        };
        self.add("clock-speed", label, [Input::ClockSpeed { node, percent }]);
    }

    /// Adds an item for each action that a server offers, and for each kind of timer that it has set.
    fn add_timers(&mut self, node: NodeId, player: &Player) {
        let mut names = Vec::new();
        let world = player.world();
        let timers = world.timers(node).into_iter().map(|(timer, _)| timer);
        for timer in world.node(node).actions().into_iter().chain(timers) {
            let name = timer.name();
            if names.contains(&name) {
                continue;
            }
            let label = match timer.label() {
                action if action.is_action => format!("{} {action} now", player.names().name(node)),
                _ => format!("Fire the {name} timer"),
            };
            let timer = name.as_ref().into();
            self.add("timer", &label, [Input::Fire { node, timer }]);
            names.push(name);
        }
    }
}

fn status_of(id: Sequence, player: &Player) -> Option<MessageStatus> {
    let mut messages = player.world().in_flight().into_iter();
    messages.find_map(|(other, status, _)| (other == id).then_some(status))
}

/// Whether a message waits for its sender's disk, so that the reader can't decide its fate yet. One that is part of a
/// round doesn't count, because the player goes to the moment at which it is on its link.
pub fn is_parked(id: Sequence, player: &Player) -> bool {
    let is_in_round = player.followed().is_some_and(|followed| followed.flight(id).is_some());
    status_of(id, player) == Some(MessageStatus::Parked) && !is_in_round
}

/// Picks the byte that "Flip a bit on disk" corrupts. It scrambles the number of events so far with two arbitrary
/// primes, so that a click later in the run hits a different byte.
fn byte_to_corrupt(player: &Player) -> u32 {
    u32::try_from(player.world().events() * 997 % 1_000_003).unwrap_or(0)
}

/// Returns the inputs that take a server's shard out of the map, and tell the new owners of its keys not to wait for
/// them. There are none unless all servers of the shard are down.
fn give_up_shard(server: NodeId, player: &Player) -> Vec<Input> {
    let sim = player.sim();
    let config = player.config();
    let Some(shard) = config.home_shard(server) else {
        return Vec::new();
    };
    let is_in_shard = |other: &NodeId| config.home_shard(*other).as_ref() == Some(&shard);
    let mut servers: Vec<NodeId> = config.server_ids().filter(is_in_shard).collect();
    let is_dead = servers.iter().all(|server| !player.world().is_up(*server));
    servers.retain(|server| sim.newest_view().is_some_and(|view| view.shard_of(*server).is_some()));

    let loss = Input::Lost(shard);
    let mut inputs = Vec::new();
    if !servers.is_empty() {
        inputs.extend(sim.membership_change(&servers, false));
    } else if player.past_inputs().iter().any(|(_, input)| *input == loss) {
        return Vec::new();
    }
    inputs.push(loss);
    let is_possible = is_dead && inputs.iter().all(|input| sim.check(input).is_ok());
    if is_possible { inputs } else { Vec::new() }
}

/// Returns the inputs that cut a server off from the other servers, or reconnect it if it is cut off.
pub fn toggle_isolation(player: &Player, node: NodeId) -> Vec<Input> {
    let others: Vec<NodeId> = player.config().server_ids().filter(|&other| other != node).collect();
    let Some(&first) = others.first() else {
        return Vec::new();
    };

    let world = player.world();
    let is_isolated = others
        .iter()
        .all(|&other| world.is_cut(node, other) && world.is_cut(other, node));
    let links = Links::Between(vec![vec![node], others]);
    if is_isolated {
        Cuts::new(player)
            .heal_wall_between(node, first)
            .unwrap_or(vec![Input::Heal(links)])
    } else {
        vec![Input::Cut(links)]
    }
}

/// Returns the input that crashes a server, or restarts it if it is down.
pub fn toggle_crash(player: &Player, node: NodeId) -> Input {
    if player.world().is_up(node) {
        Input::Crash(node)
    } else {
        Input::Restart(node)
    }
}

/// Returns the command that heals all links, ends all holds and brings all servers back, or `None` if nothing is
/// broken.
pub fn heal_all(player: &Player) -> Option<Command> {
    let world = player.world();
    let mut inputs = Vec::from_iter(world.cuts().next().map(|_| Input::HealAll));
    inputs.extend(player.sim().hold_rules().cloned().map(Input::Release));
    for server in player.config().server_ids() {
        if !world.is_up(server) {
            inputs.push(Input::Restart(server));
        } else if world.is_paused(server) {
            inputs.push(Input::Resume(server));
        }
    }
    (!inputs.is_empty()).then_some(Command::Inputs(inputs))
}
