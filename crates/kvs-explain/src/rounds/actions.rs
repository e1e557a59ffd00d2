//! Words the rounds in which the user does something to the cluster, such as a crash or a wall.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::message::Caption;
use kvs_process::process::NodeId;
use kvs_sim::words::capitalize;
use kvs_sim::{Fate, Input, Links};

use super::lookahead::Lookahead;
use super::pills::pill_of;
use crate::events::{Change, LogVerb, Transmission, Trigger};
use crate::narrator::{Narrator, changes, inputs};

const NOT_TOLD: &str = "No server is told. The others can only notice the silence.";

pub(super) struct ActionNarrator<'a> {
    pub lookahead: &'a Lookahead<'a>,
    pub narrator: &'a Narrator<'a>,
}

impl ActionNarrator<'_> {
    /// Returns the name and the caption of the action whose steps have these indices.
    pub(super) fn word(&self, indices: &[usize]) -> (&'static str, Caption) {
        let steps = &self.lookahead.log.steps;
        let first = &steps[indices[0]];
        let nodes: Vec<NodeId> = indices.iter().map(|index| steps[*index].node).collect();
        match &first.trigger {
            Trigger::Input(input, message) => self.input(input, *message),
            Trigger::Boot if nodes.len() == 1 => ("restart", self.restart(indices[0])),
            Trigger::Boot => {
                let headline = format!("{} restart.", self.narrator.name_all(&nodes));
                ("restart", Caption::new(headline))
            }
            _ if nodes.len() > 1 => {
                let headline = format!("{} crash.", self.narrator.name_all(&nodes));
                ("crash", Caption::new(headline).because(self.after_crash()))
            }
            _ => {
                let name = self.narrator.name(first.node);
                let leading_role = self.lookahead.notes[indices[0]].leading_role;
                let has_peers = self.lookahead.config().group_size() > 1;
                let headline = match leading_role {
                    Some(role) if has_peers => format!("{name}, {}, crashes.", changes::with_article(role)),
                    _ => format!("{name} crashes."),
                };
                ("crash", Caption::new(headline).because(self.after_crash()))
            }
        }
    }

    fn after_crash(&self) -> &'static str {
        let config = self.lookahead.config();
        let world = self.lookahead.end.sim().world();
        if config.servers == 1 {
            "There is no other server to take over."
        } else if config.server_ids().any(|server| world.is_up(server)) {
            NOT_TOLD
        } else {
            ""
        }
    }

    fn restart(&self, index: usize) -> Caption {
        let step = &self.lookahead.log.steps[index];
        let caption = Caption::new(format!("{} restarts.", self.narrator.name(step.node)));
        let mut lost = step.changes.clone();
        lost.retain(|change| match change {
            Change::Log(change) => change.verb == LogVerb::Lose,
            Change::Value(_) | Change::EarlierTerm(_) => true,
            _ => false,
        });
        let mut text = self.narrator.paragraph();
        self.narrator.add_decisions(step, &lost, &mut text);
        text.sentence(self.lookahead.notes[index].remark.clone().unwrap_or_default());
        match text.finish() {
            reason if reason.is_empty() => caption.because("It knows only what it finds on its disk."),
            reason if lost.is_empty() => caption.because(reason),
            reason => caption.because(reason).decisive(),
        }
    }

    fn input(&self, input: &Input, message: Option<usize>) -> (&'static str, Caption) {
        let message = message.map(|index| &self.lookahead.log.messages[index]);
        let sentence = inputs::describe(input, message, self.narrator.names()).unwrap_or_default();
        let plain = Caption::new(capitalize(sentence) + ".");
        match input {
            Input::Cut(Links::Between(sides)) if sides.concat().len() > 2 => ("wall", self.wall(sides, plain)),
            Input::Cut(_) => ("cut", plain.because("No server is told. Messages are simply lost.")),
            Input::HealAll | Input::Heal(_) => {
                let is_link = matches!(input, Input::Heal(links) if links.directions().len() <= 2);
                let caption = match input {
                    Input::HealAll => Caption::new("The network heals."),
                    _ if is_link => plain,
                    _ => Caption::new("A wall comes down."),
                };
                (
                    "heal",
                    caption.because("No server is told. New messages simply get through."),
                )
            }
            Input::Pause(_) => ("pause", plain.because(NOT_TOLD)),
            Input::View { view, to } => {
                let headline = format!("Shard map {} is announced.", view.epoch);
                ("new map", Caption::new(headline).because(self.messenger(to)))
            }
            Input::Lost(shard) => {
                let config = self.lookahead.config();
                let mut servers: Vec<NodeId> = config.server_ids().collect();
                servers.retain(|server| config.home_shard(*server).as_ref() == Some(shard));
                let headline = format!("The keys on {} are given up.", self.narrator.name_all(&servers));
                let reason = "Their new owners stop waiting for them, and start without their values.";
                ("give up", Caption::new(headline).because(reason))
            }
            Input::ByHand(false) => (
                "play",
                Caption::new("Time runs again.").because("The waiting messages go on their way."),
            ),
            Input::Connect { .. } => ("move", plain),
            Input::Message { fate, .. } => {
                let caption = message.and_then(|message| self.interference(*fate, message));
                ("network", caption.unwrap_or(plain))
            }
            _ => ("change", plain),
        }
    }

    /// Words the loss or the duplication of a message.
    fn interference(&self, fate: Fate, sent: &Transmission) -> Option<Caption> {
        let sender = self.narrator.name(sent.from);
        let receiver = self.narrator.name(sent.to);
        let message = format!("“{}” from {sender} to {receiver}", pill_of(&sent.message).text);
        match fate {
            Fate::Drop => {
                Some(Caption::new(format!("The network loses {message}.")).because("Neither of them is told."))
            }
            Fate::Duplicate => Some(
                Caption::new(format!("The network duplicates {message}.")).because("Each copy travels on its own."),
            ),
            _ => None,
        }
    }

    /// Says who brings a new shard map to the servers in `audience`, or to all if that is empty.
    fn messenger(&self, audience: &[NodeId]) -> String {
        if audience.is_empty() {
            return "An administrator hands it to each running server directly, so no wall stops it.".into();
        }
        let audience = self.narrator.name_all(audience);
        format!("An administrator hands it only to {audience}. The others can learn it from messages.")
    }

    fn wall(&self, sides: &[Vec<NodeId>], plain: Caption) -> Caption {
        let config = self.lookahead.config();
        let nodes = sides.concat();
        let [one, other] = sides else { return plain };
        if !config.server_ids().all(|server| nodes.contains(&server)) {
            return plain;
        }

        let few = if one.len() <= other.len() { one } else { other };
        let who = if few.iter().all(|node| config.is_server(*node)) {
            self.narrator.name_all(few)
        } else {
            self.narrator.name_nodes(few)
        };
        let reason = if nodes.iter().all(|node| config.is_server(*node)) {
            "It lets the messages of clients through."
        } else {
            "No message gets across."
        };
        Caption::new(format!("A wall cuts off {who}.")).because(reason)
    }
}
