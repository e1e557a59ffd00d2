//! The sentences about what a client gets, after how long, and by which way.

use kvs_process::message::Message;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::time::Span;
use kvs_sim::{Sim, TraceEvent};

use super::evidence::Attempt;
use super::values::values_on;
use super::{Audit, Template, items};

/// The defaults for a message and for a sync. A write may have to wait for the sync before its own, too.
const LATENCY_MIN_MS: u64 = 20;
const LATENCY_MAX_MS: u64 = 60;
const SYNC_MAX_MS: u64 = 2 * 8;

pub(super) const TEMPLATES: &[Template] = &[
    (
        "* gets no reply: the outcome of the write is unknown.",
        |audit, parts| Some(audit.request_of(parts[0])?.outcome == Outcome::Maybe),
    ),
    ("* gets no reply.", |audit, parts| {
        // The look ahead doesn't reach the end of a request that is far back in a queue.
        let request = audit.request_of(parts[0])?;
        let is_foreseen = audit.text.contains(" gives up ");
        Some(request.outcome == Outcome::Unavailable || (request.outcome == Outcome::Maybe && !is_foreseen))
    }),
    (
        "* gets a reply, but the outcome of the write is unknown.",
        |audit, parts| {
            let request = audit.request_of(parts[0])?;
            Some(matches!(request.outcome, Outcome::Maybe | Outcome::MaybeClosed) && request.replier().is_some())
        },
    ),
    ("*'s write is confirmed.", |audit, parts| {
        let request = audit.request_of(parts[0])?;
        Some(request.outcome.is_success() && matches!(request.op, KVSOperation::Put(..)))
    }),
    ("*'s delete is confirmed.", |audit, parts| {
        let request = audit.request_of(parts[0])?;
        Some(request.outcome.is_success() && matches!(request.op, KVSOperation::Delete(_)))
    }),
    ("*'s transfer is committed.", |audit, parts| {
        let request = audit.request_of(parts[0])?;
        let is_transfer = matches!(request.op, KVSOperation::Transaction(TransactionOp::Transfer { .. }));
        Some(is_transfer && request.outcome.is_success())
    }),
    ("*'s transaction is committed.", |audit, parts| {
        let request = audit.request_of(parts[0])?;
        Some(request.op == KVSOperation::Transaction(TransactionOp::Commit) && request.outcome.is_success())
    }),
    ("* finds no value.", |audit, parts| {
        Some(audit.request_of(parts[0])?.found()?.is_empty())
    }),
    ("* reads `*`.", |audit, parts| {
        let found = audit.request_of(parts[0])?.found()?.iter().map(Value::as_str);
        Some(items(parts[1].trim_matches(['{', '}'])).eq(found))
    }),
    ("* gets `*`.", |audit, parts| {
        Some(matches!(&audit.request_of(parts[0])?.outcome, Outcome::Ok(response) if response.to_string() == parts[1]))
    }),
    ("The request took *.", |audit, parts| audit.has_cost(parts[0], false)),
    ("Once it was sent, the request took *.", |audit, parts| {
        audit.has_cost(parts[0], true)
    }),
    ("Without a repair, *.", |audit, parts| {
        let world = audit.player.world();
        let has_fault = world.cuts().next().is_some() || world.node_ids().any(|node| !world.is_up(node));
        Some(has_fault && audit.clause_holds(parts[0]))
    }),
    (
        "* waits for the earlier request, and then gives up after *.",
        |audit, parts| audit.gives_up(parts, true),
    ),
    ("* gives up after *.", |audit, parts| audit.gives_up(parts, false)),
    ("The request had to wait until * had taken over.", |audit, parts| {
        let (request, server) = (audit.request()?, audit.node(parts[0])?);
        let leads = |state: &Sim| state.world().is_up(server) && state.world().node(server).status().leads;
        let is_elected = request.was_queued || !request.states.iter().all(leads);
        Some(is_elected && request.states.iter().any(leads) && request.senders().contains(&server))
    }),
    ("* couldn't reach *, which delayed the request.", |audit, parts| {
        Some(audit.request()?.has_lost(audit.node(parts[0])?, audit.node(parts[1])?))
    }),
    ("At first, * couldn't get *.", |audit, parts| {
        let server = audit.node(parts[0])?;
        Some(
            audit
                .stated_waits(server)
                .any(|(_, wait)| audit.is_need(parts[1], server, &wait)),
        )
    }),
    ("At first, * told * to ask another server.", |audit, parts| {
        let (request, server) = (audit.request_of(parts[1])?, audit.node(parts[0])?);
        let mut redirects = request
            .deliveries()
            .filter(|(.., message)| matches!(message, Message::Redirect { .. }));
        Some(redirects.any(|(from, to, _)| from == server && to == request.client))
    }),
    ("* had to send the request again.", |audit, parts| {
        let request = audit.request_of(parts[0])?;
        Some(request.receivers().len() > 1)
    }),
    ("* replied without waiting for another server.", |audit, parts| {
        audit.request()?.is_answered_at_once_by(audit.node(parts[0])?)
    }),
    ("* passed the request on to *.", |audit, parts| {
        let (request, entry, owner) = (audit.request()?, audit.node(parts[0])?, audit.node(parts[1])?);
        let is_forwarded = request.deliveries().any(|(from, to, _)| from == entry && to == owner);
        Some(is_forwarded && request.replier() == Some(entry))
    }),
    ("The last replica * the write * after the reply.", |audit, parts| {
        audit.has_lag(parts[1])
    }),
    ("*, and can't get the write for now.", |audit, parts| {
        let (names, _) = parts[0].split_once(" is ").or(parts[0].split_once(" are "))?;
        audit.asker = audit.holder();
        Some(audit.clause_holds(parts[0]) && audit.still_lack(names, Span::from_secs(4))?)
    }),
    (
        "Unless something changes, * will still lack the write * later.",
        |audit, parts| {
            audit.asker = audit.holder();
            audit.still_lack(parts[0], Span::from_ms(milliseconds(parts[1])?))
        },
    ),
    ("* refuses the put, because *.", |audit, parts| {
        let (request, server) = (audit.request()?, audit.node(parts[0])?);
        let is_marked = request.events.iter().any(|entry| {
            matches!(entry.event, TraceEvent::Marked { node, mark, .. } if node == server && mark.0.ends_with(parts[1]))
        });
        Some(is_marked && request.outcome.is_refused())
    }),
];

/// Parses `35 ms` or `1.25 s`.
fn milliseconds(text: &str) -> Option<u64> {
    if let Some(count) = text.strip_suffix(" ms") {
        return count.parse().ok();
    }
    let seconds = text.strip_suffix(" s")?;
    let (whole, fraction) = seconds.split_once('.').unwrap_or((seconds, ""));
    format!("{whole}{fraction:0<3}").parse().ok()
}

pub(super) fn is_span(text: &str, span: Span) -> bool {
    milliseconds(text) == Some(span.as_us() / 1_000)
}

impl Audit<'_> {
    pub(super) fn request(&self) -> Option<&Attempt> {
        self.evidence.request.as_ref()
    }

    fn request_of(&self, client: &str) -> Option<&Attempt> {
        self.request()
            .filter(|request| Some(request.client) == self.node(client))
    }

    /// Checks the time exactly. The counts must fit that time, and `cost` checks them exactly in runs without faults.
    fn has_cost(&self, text: &str, is_queued: bool) -> Option<bool> {
        let request = self.request().filter(|request| request.was_queued == is_queued)?;
        let latency = request.ended.since(request.began);
        let (time, counts) = text.split_once(": ").unwrap_or((text, ""));
        let numbers: Vec<u64> = counts.split(' ').filter_map(|word| word.parse().ok()).collect();
        let fits = numbers.first().is_none_or(|messages| {
            let syncs = numbers.get(1).unwrap_or(&0);
            (Span::from_ms(LATENCY_MIN_MS * messages)..=Span::from_ms(LATENCY_MAX_MS * messages + SYNC_MAX_MS * syncs))
                .contains(&latency)
        });
        Some(is_span(time, latency) && (fits || request.states.iter().any(Sim::is_by_hand)))
    }

    fn gives_up(&self, parts: &[&str], is_queued: bool) -> Option<bool> {
        let request = self
            .request_of(parts[0])
            .filter(|request| request.was_queued == is_queued)?;
        let has_no_reply = matches!(request.outcome, Outcome::Maybe | Outcome::Unavailable);
        Some(has_no_reply && is_span(parts[1], request.ended.since(request.began)))
    }

    /// Whether a server has the result of the request. Returns `None` if it isn't a write.
    fn has_write(&self, server: NodeId, sim: &Sim) -> Option<bool> {
        let (key, value) = match &self.request()?.op {
            KVSOperation::Put(key, value) => (key, Some(value.to_string())),
            KVSOperation::Delete(key) => (key, None),
            _ => return None,
        };
        let values = values_on(server, key, sim.world()).unwrap_or_default();
        let holds_back = sim.world().node(server).as_server()?.held_back(key).is_some();
        Some(holds_back || value.map_or(values.is_empty(), |value| values.contains(&value)))
    }

    fn holder(&self) -> Option<NodeId> {
        let sim = self.player.sim();
        let mut servers = self.player.config().server_ids();
        let has_value = |server: &NodeId| sim.world().is_up(*server) && self.has_write(*server, sim) == Some(true);
        let is_put = matches!(self.request()?.op, KVSOperation::Put(..));
        servers.find(has_value).filter(|_| is_put).or(self.request()?.replier())
    }

    fn has_lag(&self, lag: &str) -> Option<bool> {
        let request = self.request()?;
        let key = request.op.key()?;
        let copies_after = |ms: u64| {
            let mut runner = request.runner.clone();
            runner.advance_to(request.ended + Span::from_ms(ms), &mut ());
            let world = runner.world();
            let held_back = |server| Some(format!("{:?}", world.node(server).as_server()?.held_back(key)));
            let servers = self.player.config().server_ids();
            let copies = servers.map(|server| (self.has_write(server, runner.sim()), held_back(server)));
            copies.collect::<Vec<_>>()
        };
        let holders = |ms| copies_after(ms).iter().filter(|(has, _)| *has == Some(true)).count();
        let lag = milliseconds(lag)?;
        // A delete of a key without a value leaves no trace in the values.
        let is_put = matches!(request.op, KVSOperation::Put(..));
        Some(!is_put || (copies_after(lag) != copies_after(lag + 1) && holders(lag + 1) >= holders(lag + 4_000)))
    }

    fn still_lack(&self, names: &str, wait: Span) -> Option<bool> {
        let request = self.request()?;
        let mut runner = request.runner.clone();
        runner.advance_to(request.ended + wait, &mut ());
        let is_put = matches!(request.op, KVSOperation::Put(..));
        // Many servers are only counted.
        let mut named = self.nodes(names).unwrap_or_default().into_iter();
        Some(!is_put || named.all(|server| self.has_write(server, runner.sim()) == Some(false)))
    }
}

impl Attempt {
    pub(super) fn found(&self) -> Option<&[Value]> {
        match &self.outcome {
            Outcome::Ok(response) => response.values(),
            _ => None,
        }
    }

    pub(super) fn deliveries(&self) -> impl Iterator<Item = (NodeId, NodeId, &Message)> {
        self.events.iter().filter_map(|entry| match &entry.event {
            TraceEvent::Delivered { from, to, message, .. } => Some((*from, *to, message)),
            _ => None,
        })
    }

    fn senders(&self) -> Vec<NodeId> {
        self.deliveries().map(|(from, ..)| from).collect()
    }

    /// Returns the server from which the client has got its last message.
    pub(super) fn replier(&self) -> Option<NodeId> {
        let replies = self.deliveries().filter(|(_, to, _)| *to == self.client);
        replies.map(|(from, ..)| from).last()
    }

    /// Whether a server has sent the reply as soon as it had the request, or has only waited for its disk.
    pub(super) fn is_answered_at_once_by(&self, server: NodeId) -> Option<bool> {
        let request = self.events.iter().rfind(|entry| {
            matches!(&entry.event, TraceEvent::Delivered { to, message, .. }
                if *to == server && message.as_request().is_some_and(|request| request.id.client.node == self.client))
        })?;
        let reply = self.events.iter().rfind(
            |entry| matches!(entry.event, TraceEvent::Sent { from, to, .. } if from == server && to == self.client),
        )?;
        Some(self.replier() == Some(server) && reply.time.since(request.time) < Span::from_ms(2 * LATENCY_MIN_MS))
    }

    /// Returns the receiver of each message that the client has sent.
    pub(super) fn receivers(&self) -> Vec<NodeId> {
        let mut receivers = std::collections::BTreeMap::new();
        for entry in &self.events {
            if let TraceEvent::Sent { id, from, to, .. } | TraceEvent::Lost { id, from, to, .. } = entry.event
                && from == self.client
            {
                receivers.insert(id, to);
            }
        }
        receivers.into_values().collect()
    }

    /// Whether a message between two nodes is lost, in either direction.
    pub(super) fn has_lost(&self, one: NodeId, other: NodeId) -> bool {
        self.events.iter().any(|entry| match entry.event {
            TraceEvent::Lost { from, to, .. } => [[from, to], [to, from]].contains(&[one, other]),
            _ => false,
        })
    }
}
