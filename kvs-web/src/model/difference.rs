//! Says how two stores differ in the same run: what each has paid for the reader's latest request or fault.
//!
//! A comparison uses this for its two sides, and the zoo for a store before and after a part is swapped.

use kvs_draw::figure::format_duration;
use kvs_explain::lesson::{Consequence, Ending, FaultEnding, Lesson};
use kvs_process::model::{KVSResponse, Key, Outcome, Value};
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
    /// The gravest comes first.
    effects: Vec<Effect>,
}

/// Something that has happened, apart from a reply.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Effect {
    /// A read has missed a confirmed write.
    StaleRead,
    /// A confirmed write is gone.
    LostWrite,
    /// Several confirmed writes are gone.
    LostWrites,
    /// A write has taken effect after its client has given up.
    LateWrite,
    /// The replicas have different values.
    Disagreement,
    /// The replicas have merged the writes of this key into these values.
    Merged(Key, Vec<Value>),
    /// The client can't tell what has become of its request.
    NoAnswer,
    /// After a fault, no request would get a reply.
    Outage(Scope),
    /// After a fault, some requests would get no reply.
    PartialOutage,
    /// After a fault, a client's next write would time out, and only the one after it would succeed.
    Failover,
    /// After a fault, all requests still get a reply.
    Nothing(Scope),
}

/// The requests that an [`Effect`] is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Scope {
    AllKeys,
    /// A shard has no key in use, and may fare differently.
    KeysInUse,
}

impl Price {
    /// Returns `None` if the lesson says nothing about clients.
    pub fn of(lesson: &Lesson<'_>) -> Option<Self> {
        let mut reply = None;
        if let Ending::Request(request) = lesson.ending
            && let Some(Outcome::Ok(response)) = request.reply().map(|reply| &reply.outcome)
        {
            // The version of a write means nothing in the other store.
            let response = match response {
                KVSResponse::PutAt(_) => &KVSResponse::PutOk,
                other => other,
            };
            reply = request.latency().map(|latency| (response.clone(), latency));
        }

        let merged = Effect::of_agreement(lesson);
        let mut effects = Vec::from_iter(Effect::of_trouble(&lesson.consequences));
        match lesson.ending {
            Ending::Request(_) => effects.extend(reply.is_none().then_some(Effect::NoAnswer)),
            Ending::Fault(fault) => {
                // That requests succeed is only news if nothing else is.
                let has_news = !effects.is_empty() || merged.is_some();
                let service = Effect::of_trials(fault);
                effects.extend(service.filter(|effect| !has_news || !matches!(effect, Effect::Nothing(_))));
            }
            Ending::Open => {}
        }
        effects.extend(merged);

        // Nobody cares how fast a wrong answer was.
        let is_wrong = matches!(
            effects.first(),
            Some(Effect::StaleRead | Effect::LostWrite | Effect::LostWrites)
        );
        let reply = if is_wrong { None } else { reply };
        (reply.is_some() || !effects.is_empty()).then_some(Self { reply, effects })
    }

    /// Returns a headline that contrasts the prices of two stores with these titles.
    pub fn contrast([first, second]: [&Self; 2], [first_title, second_title]: &[String; 2]) -> String {
        let alike = |price: String| format!("With {first_title} as with {second_title}: {price}.");
        match (&first.reply, &second.reply) {
            (Some((response, one)), Some((other_response, other)))
                if first.effects == second.effects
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
        parts.extend(self.effects.iter().map(Effect::words));
        parts.join("; ")
    }
}

impl Effect {
    /// Returns the gravest trouble that clients can't see.
    fn of_trouble(consequences: &[Consequence]) -> Option<Self> {
        if let [Consequence::LostWrites { .. }, Consequence::Discarded(_), ..] = consequences {
            return Some(Self::LostWrites);
        }
        Some(match consequences.first()? {
            Consequence::LostWrites { lost, others, .. } if lost.len() + others.len() > 1 => Self::LostWrites,
            Consequence::Discarded(conflicts) if conflicts.len() > 1 => Self::LostWrites,
            Consequence::LostWrites { .. } | Consequence::Discarded(_) | Consequence::LostConflict(_) => {
                Self::LostWrite
            }
            Consequence::StaleRead { .. } | Consequence::NonMonotonicRead { .. } => Self::StaleRead,
            Consequence::Disagreement { .. } => Self::Disagreement,
            Consequence::LateWrite { .. } => Self::LateWrite,
            Consequence::Agreement { .. } | Consequence::Resolution { .. } => return None,
        })
    }

    fn of_agreement(lesson: &Lesson<'_>) -> Option<Self> {
        match (lesson.consequences.last()?, lesson.ending) {
            // The response to a read already has the merged values.
            (_, Ending::Request(request)) if !request.op.is_write() => None,
            (Consequence::Agreement { key, values, .. }, _) => Some(Self::Merged(key.clone(), values.clone())),
            _ => None,
        }
    }

    /// Sums up what clients can do after a fault. Returns `None` if too little is known.
    fn of_trials(fault: &FaultEnding) -> Option<Self> {
        let scope = if fault.has_unused_shard {
            Scope::KeysInUse
        } else {
            Scope::AllKeys
        };
        let is_complete = fault.untried.is_empty() && !fault.access.is_empty();
        if is_complete && fault.access.iter().all(|access| !access.can_read && !access.can_write) {
            Some(Self::Outage(scope))
        } else if fault.blocks_requests() {
            Some(Self::PartialOutage)
        } else if fault.access.iter().any(|access| access.must_fail_over) {
            Some(Self::Failover)
        } else {
            is_complete.then_some(Self::Nothing(scope))
        }
    }

    fn words(&self) -> String {
        match self {
            Self::StaleRead => "a stale read".into(),
            Self::LostWrite => "a confirmed write is lost".into(),
            Self::LostWrites => "confirmed writes are lost".into(),
            Self::LateWrite => "a write without a reply has taken effect".into(),
            Self::Disagreement => "the replicas disagree".into(),
            Self::Merged(key, values) if values.is_empty() => format!("`{key}` is deleted on all replicas"),
            Self::Merged(key, values) => {
                let quoted = values.iter().map(|value| format!("`{value}`"));
                format!("all replicas have {} for `{key}`", list(quoted.collect()))
            }
            Self::NoAnswer => "no answer".into(),
            Self::Outage(Scope::AllKeys) => "all requests fail".into(),
            Self::Outage(Scope::KeysInUse) => "all requests for the keys in use fail".into(),
            Self::PartialOutage => "some requests fail".into(),
            Self::Failover => "a client's next write times out".into(),
            Self::Nothing(Scope::AllKeys) => "requests still succeed".into(),
            Self::Nothing(Scope::KeysInUse) => "requests for the keys in use still succeed".into(),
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
