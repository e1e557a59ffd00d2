//! Says how two stores differ in the same run: what each has paid for the reader's latest request or fault.
//!
//! A comparison uses this for its two sides, and the zoo for a store before and after a part is swapped.

use kvs_draw::figure::format_duration;
use kvs_explain::lesson::{Consequence, Ending, Lesson};
use kvs_process::model::{KVSResponse, Outcome, Value};
use kvs_process::store::{Catalog, ClusterConfig};
use kvs_process::time::Span;
use kvs_sim::words::list;

use super::zoo::parts::StoreType;

/// Two reply times count as different if one is at least this many percent of the other. Less can be luck.
const SLOWER_PERCENT_MIN: u64 = 120;

/// The cost of a request or a fault to the clients of a store. It has at least one of its two parts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Price {
    /// A request's response, and how long its client has waited for it.
    reply: Option<(KVSResponse, Span)>,
    effect: Option<Effect>,
}

/// The most important thing that has happened, apart from a reply.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Effect {
    /// A read has missed a confirmed write.
    StaleRead,
    /// A confirmed write is gone.
    LostWrite,
    /// A write has taken effect after its client has given up.
    LateWrite,
    /// The replicas have different values.
    Disagreement,
    /// The replicas have merged their writes into these values.
    Merged(Vec<Value>),
    /// The client can't tell what has become of its request.
    NoAnswer,
    /// After a fault, some requests would get no reply.
    Outage,
    /// After a fault, all requests still get a reply.
    Nothing,
}

impl Price {
    /// Returns `None` if the lesson says nothing about clients.
    pub fn of(lesson: &Lesson<'_>) -> Option<Self> {
        let mut reply = None;
        if let Ending::Request(request) = lesson.ending
            && let Some(Outcome::Ok(response)) = request.reply().map(|reply| &reply.outcome)
        {
            reply = request.latency().map(|latency| (response.clone(), latency));
        }

        let effect = match (lesson.consequences.first(), lesson.ending) {
            (Some(Consequence::StaleRead { .. } | Consequence::NonMonotonicRead { .. }), _) => Some(Effect::StaleRead),
            (Some(Consequence::LostWrites { .. } | Consequence::LostConflict(_)), _) => Some(Effect::LostWrite),
            (Some(Consequence::Disagreement { .. }), _) => Some(Effect::Disagreement),
            (Some(Consequence::LateWrite { .. }), _) => Some(Effect::LateWrite),
            // The response to a read already has the merged values.
            (Some(Consequence::Agreement { .. }), Ending::Request(request)) if !request.op.is_write() => None,
            (Some(Consequence::Agreement { values, .. }), _) => Some(Effect::Merged(values.clone())),
            (None | Some(Consequence::Resolution { .. }), Ending::Request(_)) => {
                reply.is_none().then_some(Effect::NoAnswer)
            }
            (None, Ending::Fault(fault)) if fault.blocks_requests() => Some(Effect::Outage),
            (None, Ending::Fault(fault)) if !fault.access.is_empty() => Some(Effect::Nothing),
            (_, Ending::Fault(_) | Ending::Open) => None,
        };
        // Nobody cares how fast a wrong answer was.
        let reply = reply.filter(|_| !matches!(effect, Some(Effect::StaleRead | Effect::LostWrite)));
        (reply.is_some() || effect.is_some()).then_some(Self { reply, effect })
    }

    /// Returns a headline that contrasts the prices of two stores with these titles.
    pub fn contrast([first, second]: [&Self; 2], [first_title, second_title]: &[String; 2]) -> String {
        let alike = |price: String| format!("With {first_title} as with {second_title}: {price}.");
        match (&first.reply, &second.reply) {
            (Some((response, one)), Some((other_response, other)))
                if first.effect == second.effect
                    && mean_the_same(response, other_response)
                    && are_similar(*one, *other) =>
            {
                alike(first.words(|_| "about the same time".into()))
            }
            _ if first == second => alike(first.words(exact_time)),
            _ => format!("{} {}", first.headline(first_title), second.headline(second_title)),
        }
    }

    /// Returns a sentence that says that this is the price of the store with this title.
    pub fn headline(&self, title: &str) -> String {
        format!("{title}: {}.", self.words(exact_time))
    }

    fn words(&self, time_words: fn(Span) -> String) -> String {
        let mut parts = Vec::new();
        if let Some((response, time)) = &self.reply {
            parts.push(format!("{} after {}", response.quoted(), time_words(*time)));
        }
        parts.extend(self.effect.as_ref().map(Effect::words));
        parts.join("; ")
    }
}

impl Effect {
    fn words(&self) -> String {
        match self {
            Self::StaleRead => "a stale read".into(),
            Self::LostWrite => "a confirmed write is lost".into(),
            Self::LateWrite => "a write without a reply has taken effect".into(),
            Self::Disagreement => "the replicas disagree".into(),
            Self::Merged(values) if values.is_empty() => "the key is deleted on all replicas".into(),
            Self::Merged(values) => {
                let quoted = values.iter().map(|value| format!("`{value}`"));
                format!("all replicas have {}", list(quoted.collect()))
            }
            Self::NoAnswer => "no answer".into(),
            Self::Outage => "some requests fail".into(),
            Self::Nothing => "requests still succeed".into(),
        }
    }
}

fn exact_time(time: Span) -> String {
    format_duration(time.as_us())
}

/// Stores have different kinds of responses for the same values.
fn mean_the_same(one: &KVSResponse, other: &KVSResponse) -> bool {
    one == other || one.values().is_some_and(|values| other.values() == Some(values))
}

fn are_similar(one: Span, other: Span) -> bool {
    one.max(other).as_us() * 100 < one.min(other).as_us() * SLOWER_PERCENT_MIN
}

/// Returns the stores' own titles if these fit and differ. Otherwise, returns a part or an option that differs.
pub(crate) fn titles([first, second]: [&ClusterConfig; 2], catalog: &Catalog) -> [String; 2] {
    // A store such as "Sharded Raft" may have been given another protocol.
    let titles_fit = first.has_default_protocol() && second.has_default_protocol();
    let title = |config: &ClusterConfig, other: &ClusterConfig| {
        let own = (config.info().title != other.info().title).then(|| config.info().title.to_owned());
        let types = StoreType::from_config(config, catalog).zip(StoreType::from_config(other, catalog));
        let part = types.and_then(|(own, other)| own.difference_from(&other));
        let name = if titles_fit { own.or(part) } else { part.or(own) };
        name.or_else(|| differing_option(config, other))
    };
    match title(first, second).zip(title(second, first)) {
        Some((first, second)) => [first, second],
        None => ["store 1".into(), "store 2".into()],
    }
}

fn differing_option(config: &ClusterConfig, other: &ClusterConfig) -> Option<String> {
    let mut differing = config.changes_since(other);
    let (option, value) = differing.next()?;
    Some(match differing.count() {
        0 => format!("{}={value}", option.name),
        more => format!("{}={value} and {more} more", option.name),
    })
}
