//! The captions of rounds, each compared with the steps during which its messages travel.
//!
//! Each sentence must make a known claim, or be in the store's own words. A headline in those words must fit one of the
//! round's own messages.

use std::collections::BTreeSet;

use kvs_explain::Absence;
use kvs_explain::rounds::{Flight, Round, RoundTrigger, pill_of};
use kvs_player::Player;
use kvs_process::message::{Message, RoundContext};
use kvs_process::model::transaction::TransactionReply;
use kvs_process::model::{KVSOperation, KVSResponse, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::status::Wait;
use kvs_process::store::Role;
use kvs_sim::schedule::Schedule;
use kvs_sim::world::{MessageStatus, World};
use kvs_sim::{Input, Runner, TraceEvent};

use super::evidence::Evidence;
use super::past::Past;
use super::reach::is_hopeless;
use super::stretch::{self, Claim, Step, Stretch, has_pill};
use super::{Audit, items, parts};
use crate::effort::effort;
use crate::rounds::facts::absence;
use crate::rounds::random_play::{play, stores};

/// Some kinds of claims only come up with more seeds.
const UNUSED_MAX: usize = 8;

const CLAIMS: &[Claim] =
    &[
        ("Time runs again.", |it, _| Some(!it.audit.player.is_by_hand())),
        ("Time stands still, and messages are delivered by hand.", |it, _| {
            Some(matches!(it.input(), Some(Input::ByHand(true))))
        }),
        ("* times out*", |it, _| Some(it.has_timer_fired(it.subject?))),
        ("*'s `*` timer fires.", |it, _| Some(it.has_timer_fired(it.subject?))),
        ("* times out, and takes over.", |it, _| it.ever(|status| status.leads)),
        ("* sends * = * to *.", |it, parts| {
            let (server, _) = parts[3].split_once(", and expects").unwrap_or((parts[3], ""));
            let (key, value) = (Key::abridged(parts[1]), Value::abridged(parts[2]));
            it.has_request(server, |op| op.puts() == [(&key, &value)])
        }),
        ("* sends a read of * to *.", |it, parts| {
            it.has_request(parts[2], |op| *op == KVSOperation::Get(Key::abridged(parts[1])))
        }),
        ("* sends a delete of * to *.", |it, parts| {
            it.has_request(parts[2], |op| *op == KVSOperation::Delete(Key::abridged(parts[1])))
        }),
        ("* asks * for a timestamp.", |it, parts| {
            it.has_request(parts[1], |_| true)
        }),
        ("* gives * timestamp *.", |it, parts| {
            it.has_reply(parts[1], |result| {
                result.to_string() == format!("timestamp {}", parts[2])
            })
        }),
        ("* asks * for * as of timestamp *.", |it, parts| it.has_command(parts)),
        ("* asks * to lock * for *.", |it, parts| it.has_command(parts)),
        ("* tells * to commit * at timestamp *.", |it, parts| {
            it.has_command(parts)
        }),
        ("* tells * to roll back *.", |it, parts| it.has_command(parts)),
        ("* asks * what has become of transaction *.", |it, parts| {
            it.has_request(parts[1], |_| true)
        }),
        ("* locks * for *.", |it, parts| {
            it.has_reply(parts[2], |result| {
                *result == KVSResponse::Transaction(TransactionReply::Prewritten)
            })
        }),
        ("* tells * that *.", |it, _| {
            Some(it.flights.iter().any(|flight| Some(flight.from) == it.subject))
        }),
        ("* gets no reply, and switches to *.", |it, parts| {
            Some(it.has_request(parts[1], |_| true)? && it.has_timer_fired(it.subject?))
        }),
        ("* is still waiting, and tries *.", |it, parts| {
            Some(it.has_request(parts[1], |_| true)? && it.has_timer_fired(it.subject?))
        }),
        ("* tries *.", |it, parts| {
            let is_server = it.audit.node(parts[1]).is_some();
            Some(!is_server || it.has_request(parts[1], |_| true)?)
        }),
        ("* confirms *'s write*.", |it, parts| {
            it.has_reply(parts[1], |result| match result {
                KVSResponse::PutAt(version) => parts[2] == format!(" as version {version}"),
                result => *result == KVSResponse::PutOk,
            })
        }),
        ("* replies `*` to *.", |it, parts| {
            it.has_reply(parts[2], |result| result.to_string() == parts[1])
        }),
        ("* has given up on the request before this one.", |it, _| {
            Some(it.has_timer_fired(it.subject?))
        }),
        ("* confirms *'s delete.", |it, parts| {
            it.has_reply(parts[1], |result| *result == KVSResponse::DeleteOk)
        }),
        ("* refuses *'s request.", |it, parts| {
            it.has_reply(parts[1], |result| result.refusal().is_some())
        }),
        ("* tells * that * has no value.", |it, parts| {
            it.has_reply(parts[1], |result| result.values() == Some(&[]))
        }),
        ("* tells * that * is *.", |it, parts| {
            let is_told = |result: &KVSResponse| match result {
                KVSResponse::GetAt(found) => {
                    let with_version = format!("{}, in version {}", found.value, found.version);
                    parts[3] == found.value.as_str() || parts[3] == with_version
                }
                KVSResponse::Transaction(_) => true,
                result => result.to_string() == parts[3],
            };
            // Servers tell each other things, too.
            let is_client = it
                .audit
                .node(parts[1])
                .is_some_and(|node| !it.servers().any(|server| server == node));
            Some(!is_client || it.has_reply(parts[1], is_told)?)
        }),
        ("* tells * to ask * instead.", |it, parts| {
            it.has_redirect(parts[1], it.audit.node(parts[2]))
        }),
        ("* tells * to try another server.", |it, parts| {
            it.has_redirect(parts[1], None)
        }),
        ("* passes the request on to *.", |it, parts| {
            Some(it.flights.iter().any(|flight| it.is_broadcast(flight, parts[1])))
        }),
        ("* sends `*` to *.", |it, parts| {
            Some(it.flights.iter().any(|flight| it.is_broadcast(flight, parts[2])))
        }),
        ("* sent “*” just before its crash.", |it, parts| {
            let sender = it.subject?;
            let is_it = |flight: &Flight| flight.from == sender && has_pill(&flight.message, parts[1]);
            Some(it.flights.iter().any(is_it) && it.states().any(|world| !world.is_up(sender)))
        }),
        ("* answers * with “*”.", |it, parts| {
            let mut flights = it.flights_to(parts[1])?;
            Some(flights.any(|flight| has_pill(&flight.message, parts[2]) && flight.loss.is_some()))
        }),
        ("Any replica may take a request.", |it, _| {
            Some(it.audit.player.config().replication().gossips())
        }),
        ("It answers at once, without waiting for another server.", |it, _| {
            let reply = it.flights.iter().find(|flight| Some(flight.from) == it.subject)?;
            let id = reply.message.as_response()?.id;
            let mut requests = it.delivered().filter_map(|(.., message)| message.as_request());
            Some(requests.any(|request| request.id == id))
        }),
        ("A message to * is lost.", |it, parts| {
            let receiver = it.audit.node(parts[0])?;
            Some(
                it.flights
                    .iter()
                    .any(|flight| flight.to == receiver && flight.loss.is_some()),
            )
        }),
        ("One server holds the only copy.", |it, _| {
            Some(it.servers().count() == 1)
        }),
        ("A client only needs to know the proxy.", |it, _| {
            let config = it.audit.player.config();
            Some(it.flights.iter().any(|flight| config.role(flight.to) == Role::Proxy))
        }),
        ("The other shards have no say in it.", |it, _| {
            Some(it.audit.player.config().sharding.is_some())
        }),
        ("The hash of “*” picks this server's shard.", |it, parts| {
            let mut requests = it.flights.iter().filter_map(|flight| flight.message.as_request());
            Some(requests.any(|request| request.op.key() == Some(&Key::abridged(parts[0]))))
        }),
        ("So * can't get *.", |it, parts| {
            let counts_on_held = it.audit.text.contains("is held back") && it.has_need(parts, |_, _, _| true)?;
            Some(counts_on_held || it.has_need(parts, is_hopeless)?)
        }),
        ("A message to or from * is held back.", |it, parts| {
            let node = it.audit.node(parts[0])?;
            let mut in_flight = it.states().flat_map(World::in_flight);
            Some(in_flight.any(|(_, status, envelope)| {
                status == MessageStatus::Held && [envelope.from, envelope.to].contains(&node)
            }))
        }),
        ("* needs *.", |it, parts| {
            let is_plain = it.audit.node(parts[0]).is_some();
            Some(!is_plain || it.has_need(parts, |_, _, _| true)?)
        }),
        ("But * are enough.", |it, parts| {
            let is_enough = |server| {
                let name = it.audit.player.names().name(server);
                it.has_need(&[name, parts[0]], |wait, server, world| {
                    !is_hopeless(wait, server, world)
                })
            };
            Some(it.servers().any(|server| is_enough(server) == Some(true)))
        }),
        ("To *, * needs *.", |it, parts| it.has_goal(parts)),
        ("To *, * needed *.", |it, parts| it.has_goal(parts)),
        ("* is the *.", |it, parts| {
            let is_server = it.audit.node(parts[0]).is_some();
            let has_role = |status: kvs_process::status::ServerStatus<'_>| {
                status.leads && status.role.is_some_and(|role| role.name() == parts[1])
            };
            Some(!is_server || it.ever(has_role)?)
        }),
        ("* steps down, because it hears of term *", |it, parts| {
            it.is_in_term(parts[1])
        }),
        ("* can't reach *, because *.", |it, parts| {
            let (from, to) = (it.audit.node(parts[0])?, it.audit.node(parts[1])?);
            let is_about_it = parts[2].contains(parts[1]) || parts[2] == "a wall separates them";
            Some(is_about_it && it.states().any(|world| absence(world, from, to).is_some()))
        }),
        ("* is down.", |it, parts| it.are_out(parts[0], Absence::Down)),
        ("* are down.", |it, parts| it.are_out(parts[0], Absence::Down)),
        ("* is beyond the wall.", |it, parts| {
            it.are_out(parts[0], Absence::BehindWall)
        }),
        ("* are beyond the wall.", |it, parts| {
            it.are_out(parts[0], Absence::BehindWall)
        }),
        ("The link with * is cut.", |it, parts| {
            it.are_out(parts[0], Absence::LinkCut)
        }),
    ];

impl Stretch<'_> {
    fn has_timer_fired(&self, at: NodeId) -> bool {
        self.events()
            .any(|event| matches!(event, TraceEvent::Fired { node, .. } if *node == at))
    }

    /// Iterates over the subject's messages to a node, and those that a proxy has passed on for it.
    fn flights_to(&self, name: &str) -> Option<impl Iterator<Item = &Flight>> {
        let (sender, receiver) = (self.subject?, self.audit.node(name)?);
        let is_from_proxy = |flight: &Flight| self.audit.player.config().role(flight.from) == Role::Proxy;
        let has_sent = self.flights.iter().any(|flight| flight.from == sender);
        let is_own = move |flight: &&Flight| flight.from == sender || (has_sent && is_from_proxy(flight));
        Some(
            self.flights
                .iter()
                .filter(is_own)
                .filter(move |flight| flight.to == receiver),
        )
    }

    /// `server` may be `Tokyo` or `Tokyo, via Proxy`.
    fn has_request(&self, server: &str, is_told: impl Fn(&KVSOperation) -> bool) -> Option<bool> {
        let (last, first) = server.split_once(", via ").unwrap_or((server, server));
        let mut requests = self.flights_to(first)?.filter_map(|flight| flight.message.as_request());
        let gets_there = self
            .flights
            .iter()
            .any(|flight| Some(flight.to) == self.audit.node(last));
        Some(gets_there && requests.any(|request| is_told(&request.op)))
    }

    /// Checks the server and the key of a transaction's request.
    fn has_command(&self, parts: &[&str]) -> Option<bool> {
        self.has_request(parts[1], |op| op.key() == Some(&Key::abridged(parts[2])))
    }

    fn has_reply(&self, client: &str, is_told: impl Fn(&KVSResponse) -> bool) -> Option<bool> {
        let own = self.flights.iter().filter(|flight| Some(flight.from) == self.subject);
        let mut responses = own.filter_map(|flight| flight.message.as_response());
        let client = self.audit.node(client)?;
        Some(responses.any(|response| response.id.client.node == client && is_told(&response.result)))
    }

    fn has_redirect(&self, client: &str, target: Option<NodeId>) -> Option<bool> {
        let mut flights = self.flights_to(client)?;
        Some(flights.any(|flight| matches!(flight.message, Message::Redirect { to, .. } if to == target)))
    }

    /// Returns the receivers of a message and of its copies, without the sender.
    fn receivers_of(&self, flight: &Flight) -> Vec<NodeId> {
        let pill = pill_of(&flight.message).text;
        let is_copy = |other: &&Flight| other.from == flight.from && has_pill(&other.message, &pill);
        let receivers = self.flights.iter().filter(is_copy).map(|copy| copy.to);
        receivers.filter(|receiver| *receiver != flight.from).collect()
    }

    fn is_broadcast(&self, flight: &Flight, receivers: &str) -> bool {
        Some(flight.from) == self.subject && self.are_receivers(flight, receivers)
    }

    fn are_receivers(&self, flight: &Flight, words: &str) -> bool {
        match &self.receivers_of(flight)[..] {
            [] => words == "itself",
            receivers => self.is_group(words, receivers),
        }
    }

    /// Whether the headline is what the store says about this message, given the true names.
    fn is_worded_by_store(&self, headline: &str, flight: &Flight) -> bool {
        let names = self.audit.player.names();
        let pill = pill_of(&flight.message).text;
        let is_unanimous = self.flights.iter().all(|other| has_pill(&other.message, &pill))
            && self.flights.iter().any(|other| other.from != flight.from);
        let flags = [false, true];
        let contexts = flags.iter().flat_map(|is_read| {
            flags.map(|completes_wait| RoundContext {
                sender: names.name(flight.from),
                receiver: names.name(flight.to),
                receivers: "*",
                is_read: *is_read,
                completes_wait,
                is_unanimous,
                follows_rules: true,
            })
        });
        let mut captions = contexts.filter_map(|context| flight.message.label().caption(&context));
        captions.any(|caption| {
            let template = names.replace_debug_ids(&names.replace_ids(&caption.headline));
            let found = parts(&template[1..], &headline[1..]);
            found.is_some_and(|receivers| receivers.iter().all(|words| self.are_receivers(flight, words)))
        })
    }

    /// Whether the headline is what the store says that a timer does.
    fn is_timers_action(&self, headline: &str) -> bool {
        self.events().any(|event| match event {
            TraceEvent::Fired { node, timer } => {
                headline == format!("{} {}.", self.audit.player.names().name(*node), timer.label())
            }
            _ => false,
        })
    }

    /// Checks a server's name and what it needs.
    fn has_need(&self, parts: &[&str], holds: fn(&Wait, NodeId, &World) -> bool) -> Option<bool> {
        let server = self.audit.node(parts[0])?;
        let mut waits = self.waits_of(server);
        Some(waits.any(|(world, wait)| self.audit.is_need(parts[1], server, &wait) && holds(&wait, server, world)))
    }

    pub(super) fn has_goal(&self, parts: &[&str]) -> Option<bool> {
        let server = self.audit.node(parts[1])?;
        let need = [", but ", ", and so far "].iter().fold(parts[2], |need, rest| {
            need.split_once(rest).map_or(need, |(before, _)| before)
        });
        let mut waits = self.waits_of(server);
        Some(waits.any(|(_, wait)| self.audit.is_goal(parts[0], &wait) && self.audit.is_need(need, server, &wait)))
    }

    /// Checks that the nodes at the end of `words` are out of the reach of a node in the round or in its caption.
    fn are_out(&self, words: &str, why: Absence) -> Option<bool> {
        let names = words.rsplit("because ").next()?;
        let named = self
            .audit
            .text
            .split([' ', ','])
            .filter_map(|word| self.audit.node(word));
        let ends = self.flights.iter().flat_map(|flight| [flight.from, flight.to]);
        let askers: BTreeSet<NodeId> = ends.chain(named).collect();
        let is_out = |node| {
            let mut states = self.states();
            states.any(|world| askers.iter().any(|asker| absence(world, *asker, node) == Some(why)))
        };
        Some(items(names).filter_map(|name| self.audit.node(name)).all(is_out))
    }
}

/// Returns the steps of a round: from the one before its first event or fact, up to its last.
fn steps_of<'a>(round: &Round, steps: &'a [Step]) -> &'a [Step] {
    let index_of = |progress| steps.partition_point(|step| step.progress < progress);
    let mut indices: Vec<usize> = round.facts.iter().map(|(when, _)| index_of(when.progress)).collect();
    if let RoundTrigger::Action(when) | RoundTrigger::Timeout(when, _) = round.trigger {
        indices.push(index_of(when.progress));
    }
    for flight in &round.flights {
        indices.push(steps.partition_point(|step| step.time < flight.sent));
        indices.push(index_of(flight.end.progress));
    }
    let first = indices.iter().min().unwrap();
    &steps[first - 1..=*indices.iter().max().unwrap()]
}

fn false_sentences(player: &Player, used: &mut BTreeSet<&'static str>) -> Vec<String> {
    let Some(episode) = player.episode() else {
        return Vec::new();
    };
    let mut runner = Runner::new(player.recording().clone(), &mut ());
    let steps = Step::record(&mut runner, |runner| runner.replay().progress() < episode.last_step);

    let mut past = Past::default();
    let starts = episode.rounds.iter().map(|round| steps_of(round, &steps)[0].progress);
    let first = starts.min().unwrap_or(0);
    past.add_steps(
        &steps[steps.partition_point(|step| step.progress < first)..],
        player.names(),
    );
    // A message may have waited since long before its round.
    for flight in episode.rounds.iter().flat_map(|round| &round.flights) {
        past.add_message(flight.from, flight.to, &flight.message, player.names());
    }

    let mut wrong = Vec::new();
    for round in &episode.rounds {
        let lost = parts("*, but the message* lost.", &round.caption.headline);
        let headline = &lost
            .as_ref()
            .map_or(round.caption.headline.clone(), |lost| format!("{}.", lost[0]));
        let text = format!("{headline} {}", round.caption.reason);
        let mut stretch = Stretch {
            audit: Audit {
                player,
                text: &text,
                evidence: Evidence::default(),
                asker: None,
                used,
            },
            steps: steps_of(round, &steps),
            past: &past,
            flights: &round.flights,
            subject: None,
        };

        let mut claims = Vec::new();
        let is_stores = round
            .flights
            .iter()
            .any(|flight| stretch.is_worded_by_store(headline, flight));
        let mut outgoing = round
            .flights
            .iter()
            .filter(|flight| flight.from != flight.to)
            .peekable();
        let are_all_lost = outgoing.peek().is_some() && outgoing.all(|flight| flight.loss.is_some());
        if lost.is_some() != (is_stores && are_all_lost) {
            claims.push("whether the messages arrive");
        }
        let mut sentences = text.trim().split_inclusive(". ").map(str::trim);
        if is_stores || stretch.is_timers_action(headline) {
            stretch.subject = stretch.first_node(headline);
            sentences.next();
        } else if !CLAIMS
            .iter()
            .chain(stretch::CLAIMS)
            .any(|(template, _)| parts(template, headline).is_some())
        {
            claims.push("an unknown headline");
        }
        for sentence in sentences {
            claims.extend(stretch.false_claims(sentence, &[CLAIMS]));
        }
        for claim in claims {
            let schedule = Schedule::from_recording(player.recording());
            wrong.push(format!("FALSE: {claim}\nin: {text}\n{schedule}"));
        }
    }
    wrong
}

#[test]
fn each_claim_in_the_caption_of_a_round_is_true() {
    let mut used = BTreeSet::new();
    let mut wrong = Vec::new();
    for store in stores() {
        for seed in 0..effort(2, 10) {
            play(store, seed, |player| {
                if player.position().is_none() {
                    wrong.extend(false_sentences(player, &mut used));
                }
            });
        }
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    let claims = CLAIMS.iter().map(|(text, _)| text);
    let unused: Vec<_> = claims.filter(|text| !used.contains(*text)).collect();
    assert!(unused.len() <= UNUSED_MAX, "these claims never came up: {unused:#?}");
}
