//! The one caption of a comparison: a headline with the price of each store, and a line for each that says why.

use kvs_explain::Topic;
use kvs_player::Player;
use kvs_process::message::Caption;
use kvs_process::process::NodeId;
use kvs_process::status::ServerRole;
use kvs_process::time::Time;
use kvs_sim::{Input, Links};

use crate::model::difference::Price;

/// A fault that has hit the leader of one store, but not that of the other.
pub(super) struct UnequalFault {
    at: Time,
    /// On each side, the most important server that it has hit, with that server's role at the time.
    victims: [(NodeId, ServerRole); 2],
}

impl UnequalFault {
    /// Looks at the inputs that each side is about to get.
    pub(super) fn find(inputs: [&[Input]; 2], players: [&Player; 2]) -> Option<Self> {
        let victims = [victim(inputs[0], players[0])?, victim(inputs[1], players[1])?];
        let [first_leads, second_leads] = victims.map(|(_, role)| role.is_leading());
        (first_leads != second_leads).then(|| Self {
            at: players[0].now(),
            victims,
        })
    }

    fn remark(&self, side: usize, player: &Player) -> Option<String> {
        let (server, role) = self.victims[side];
        let name = player.names().name(server);
        (self.at <= player.now()).then(|| format!("The fault hit {name} as {}.", role.name()))
    }
}

/// Returns a server that these inputs stop or cut off, and its role. The leader comes before all others.
fn victim(inputs: &[Input], player: &Player) -> Option<(NodeId, ServerRole)> {
    let is_server = |node: &&NodeId| player.config().is_server(**node);
    let mut hit = Vec::new();
    for input in inputs {
        match input {
            Input::Crash(server) | Input::Pause(server) | Input::Wipe(server) => hit.push(*server),
            Input::Cut(Links::Between(sides)) => {
                let smallest = sides.iter().min_by_key(|side| side.iter().filter(is_server).count());
                hit.extend(smallest.into_iter().flatten().filter(is_server));
            }
            _ => {}
        }
    }
    let with_role = |server| Some((server, player.world().node(server).status().role?));
    let victims = hit.into_iter().filter_map(with_role);
    victims.min_by_key(|(_, role)| !role.is_leading())
}

/// Returns the caption for the current moment. The lines of its reason are separated by line breaks.
pub(super) fn describe(players: [&Player; 2], titles: &[String; 2], fault: Option<&UnequalFault>) -> Caption {
    if players[0].recording() == players[1].recording() {
        let advice = "Open the options of one of them, and choose another part.";
        return Caption::new("Both stores are the same.").because(advice);
    }

    let lessons = players.map(Player::lesson);
    let mut lines = Vec::new();
    for (side, player) in players.into_iter().enumerate() {
        let mut sentences = Vec::new();
        if let Some(narration) = player.narration() {
            sentences.push(narration.headline.clone());
            // There is no time to read two reasons while the rounds play. The headline has the cost.
            if lessons[side].is_some() {
                sentences.push(narration.about(&[Topic::Cause, Topic::Lag]));
                sentences.extend(fault.and_then(|fault| fault.remark(side, player)));
            }
        }
        sentences.retain(|sentence| !sentence.is_empty());
        if !sentences.is_empty() {
            lines.push(format!("**{}:** {}", titles[side], sentences.join(" ")));
        }
    }

    let headline = match lessons.each_ref().map(|lesson| lesson.as_ref().and_then(Price::of)) {
        [Some(first), Some(second)] => Price::contrast([&first, &second], titles),
        _ if players.iter().any(|player| player.round().is_some()) => "Watch what each store does.".into(),
        [Some(first), None] => first.headline(&titles[0]),
        [None, Some(second)] => second.headline(&titles[1]),
        [None, None] => "Each request and each fault goes to both stores.".into(),
    };
    Caption::new(headline).because(lines.join("\n"))
}
