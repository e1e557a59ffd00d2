//! Words a [`Lesson`]. Each file here has the sentences for the facts in its namesake in [`lesson`](crate::lesson).

mod choice;
mod consequence;
mod fault;
mod request;

use alloc::string::String;
use alloc::vec::Vec;

use kvs_sim::Recording;
use kvs_sim::words::capitalize;
use kvs_sim::world::World;

use super::{InsightWeight, Narration, Narrator, Quoting, Topic, changes, join, waits};
use crate::events::EventLog;
use crate::lesson::{BlindSpot, Choice, Consequence, Ending, Lesson, Principle, RequestEnd};

impl Lesson<'_> {
    /// Puts the facts into words. `world` is the one in which they were found.
    pub fn narrate(&self, recording: &Recording, world: &World) -> Narration {
        let log = EventLog::default();
        let narrator = Narrator::new(&log, recording, Quoting::Brief);
        let mut narration = match self.ending {
            Ending::Request(ending) => request::narrate(ending, &self.consequences, &narrator, world),
            Ending::Fault(ending) => fault::narrate(ending, &self.consequences, &narrator, world),
            Ending::Open => Narration::default(),
        };

        // With a rule off, the store's reasons may be false.
        if recording.config.rules_off().is_empty() {
            let principles = self.principles().into_iter().map(principle);
            narration.add(Topic::Principle, join(principles));
        }
        if let Some(choice) = self.choice {
            choice.add_to(&mut narration, recording);
        }
        narration
    }

    fn principles(&self) -> Vec<Principle> {
        // The store's reason is about a write that spreads, so it doesn't fit one that has lost a conflict.
        if matches!(
            self.consequences.first(),
            Some(Consequence::LostConflict(_) | Consequence::Discarded(_))
        ) {
            return Vec::new();
        }
        match self.ending {
            Ending::Request(request) => match &request.end {
                RequestEnd::Reply(reply) => vec![Principle::Stated(reply.principle)],
                RequestEnd::Silence { blocker, .. } => blocker.iter().map(|blocker| blocker.principle).collect(),
            },
            Ending::Fault(fault) => fault.principles.clone(),
            Ending::Open => Vec::new(),
        }
    }
}

fn principle(principle: Principle) -> &'static str {
    match principle {
        Principle::Stated(words) => words,
        Principle::OnlyProxy => "Clients send all requests to this one proxy, so it is a single point of failure.",
        Principle::OldShardMap => "A client keeps its shard map until a server refuses one of its requests.",
        Principle::Failover => "Any replica can serve a request, but a write that goes to two could take effect twice.",
    }
}

impl Choice {
    /// Adds the fact to a narration. Two chosen entries break the store, so that takes the place of the headline.
    pub(crate) fn add_to(&self, narration: &mut Narration, recording: &Recording) {
        let text = choice::describe(self, recording);
        match self {
            Self::Conflict(..) => narration.lead_with(text),
            Self::Open { .. } => narration.add(Topic::Insight(InsightWeight::Minor), text),
            Self::Unlearned(_) | Self::Contested(..) => narration.add(Topic::Insight(InsightWeight::Major), text),
        }
    }
}

impl Consequence {
    /// Adds the fact and its cause to a narration that is about something else.
    pub(crate) fn add_to(&self, narration: &mut Narration, recording: &Recording, world: &World) {
        let log = EventLog::default();
        let narrator = Narrator::new(&log, recording, Quoting::Brief);
        let weight = match self {
            Self::Disagreement {
                is_rumor_dead: false, ..
            } => InsightWeight::OnCards,
            _ => InsightWeight::Major,
        };
        let summary = capitalize(consequence::summary(self) + ".");
        narration.add(
            Topic::Insight(weight),
            join([summary, consequence::cause(self, &narrator, world)]),
        );
    }
}

impl BlindSpot {
    /// Puts the fact into words, as Markdown.
    pub fn describe(&self, recording: &Recording) -> String {
        let log = EventLog::default();
        let narrator = Narrator::new(&log, recording, Quoting::Brief);
        let text = match self {
            Self::Replaced(server, role, successor) => changes::replaced(*server, *role, *successor, narrator.names()),
            // Without a rule, the store's reason may be false.
            Self::Blocked(shortfall) if !recording.config.rules_off().is_empty() => waits::lack(shortfall, &narrator),
            Self::Blocked(shortfall) => join([&waits::lack(shortfall, &narrator), shortfall.wait.reason]),
        };
        narrator.naming.apply(&text)
    }
}
