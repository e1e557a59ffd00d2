//! The pills and captions with which the stage presents the messages of two-phase commit.

use kvs_zoo::status::{Caption, Pill, RoundContext, Wording};

use super::{Message, Outcome};

impl Wording for Message {
    fn pill(&self) -> Pill {
        match self {
            Self::Prepare(key, value) => Pill::new(format!("prepare {}?", value.gist(key))),
            Self::Yes => Pill::yes("yes"),
            // Here, a refusal is the reply that decides.
            Self::No => Pill::no("no").ranked(1),
            Self::Decision(Outcome::Commit) => Pill::yes("commit"),
            Self::Decision(Outcome::Abort) => Pill::no("abort"),
        }
    }

    fn caption(&self, round: &RoundContext<'_>) -> Option<Caption> {
        let RoundContext { sender, receivers, .. } = *round;
        let (headline, reason) = match self {
            Self::Prepare(key, value) => (
                format!("{sender} asks whether {receivers} can write {}.", value.gist(key)),
                "The write must happen at every participant, or at none.",
            ),
            Self::Yes => (
                format!("{sender} votes yes."),
                "A participant that votes yes keeps the key locked until it hears the decision.",
            ),
            Self::No => {
                let caption = Caption::new(format!("{sender} votes no."))
                    .because("A single no aborts the transaction.")
                    .decisive();
                return Some(caption);
            }
            Self::Decision(Outcome::Commit) => (
                format!("{sender} tells the participants to commit."),
                "Every participant has voted yes, so all of them can write.",
            ),
            Self::Decision(Outcome::Abort) => (
                format!("{sender} tells the participants to abort."),
                "None may write unless the coordinator counts a yes from all, before any timeout or crash.",
            ),
        };
        Some(Caption::new(headline).because(reason))
    }
}
