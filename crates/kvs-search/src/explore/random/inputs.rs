//! Draws single inputs for a [`RandomRun`]: a client's request, a fault, or the end of a fault.
//!
//! [`RandomRun::draw_input`] decides on the kind of input, and the other functions fill in the details. The odds only
//! affect how quickly a search finds a bug. An input need not apply to the current state: the simulator refuses, for
//! example, to restart a server that is running.

use alloc::vec::Vec;

use kvs_process::message::{OpenTraffic, PacketLoss, Watch};
use kvs_process::model::{Key, OperationKind};
use kvs_process::process::NodeId;
use kvs_process::random::Probability;
use kvs_process::store::{Claim, Fault, Guarantee, LinkOptions};
use kvs_process::time::Span;
use kvs_sim::{Fate, Input, Links, Pattern};

use super::{RandomRun, Style};

/// The maximum number of queued operations per client. A client runs one operation at a time, so a longer queue would
/// only make the run longer.
const QUEUED_MAX: usize = 8;
/// How far a wall clock may be off in either direction, before [`RandomRun::skew_factor`] is applied.
const BASE_SKEW_US: u32 = 200_000;
/// How much faster or slower a clock may run. Leases tolerate clocks whose speeds differ by up to a tenth.
const DRIFT_PERCENT_MAX: u32 = 5;

impl RandomRun<'_> {
    /// Draws a request or a fault. Returns `None` if the draw lands on something that this run can't do.
    ///
    /// The caller must apply the returned input. If it holds messages back, or announces a view to only some servers,
    /// this method has already recorded it as a fault to repair later.
    pub(super) fn draw_input(&mut self) -> Option<Input> {
        let server = self.any_server();
        let peer = self.any_server();
        let client = self.any_client();
        let faults = self.swarm.injected;

        if faults.contains(Fault::Resharding) && self.random.one_in(10) {
            return self.draw_view(server);
        }
        if self.config.supports(OperationKind::Subscribe) && self.random.one_in(16) {
            return self.draw_subscription(client, server);
        }
        let may_lose_packets = self.swarm.allowed.contains(Fault::Loss) && self.config.protocol.packet_loss().is_some();
        if faults.contains(Fault::BadLinks) && may_lose_packets && self.random.one_in(16) {
            return Some(self.draw_packet_loss());
        }
        if faults.contains(Fault::Delay) && self.random.one_in(8) {
            return self.draw_delay();
        }
        if faults.contains(Fault::Partition) && self.random.one_in(10) {
            return self.draw_partition();
        }
        if faults.contains(Fault::Overload) && self.random.one_in(8) {
            return Some(self.draw_load(server));
        }
        if faults.contains(Fault::EarlyTimer) && self.random.one_in(8) {
            return self.draw_early_timer(server);
        }
        if let Some(action) = self.draw_action(server) {
            return Some(action);
        }
        self.draw_basic_input(server, peer, client)
    }

    /// Draws a request, or a fault that hits a single node, link or message.
    fn draw_basic_input(&mut self, server: NodeId, peer: NodeId, client: NodeId) -> Option<Input> {
        let faults = self.swarm.injected;
        // The width of each range is the weight of its input.
        match self.random.below(16) {
            0..=5 => self.draw_call(client, server),
            6 if faults.contains(Fault::Crash) => Some(Input::Crash(server)),
            7 | 8 if faults.contains(Fault::Crash) => Some(Input::Restart(server)),
            9 if faults.contains(Fault::Wipe) => Some(Input::Wipe(server)),
            10 if faults.contains(Fault::CutLink) => {
                let node = self.random.one_of([server, client]);
                Some(Input::Cut(Links::pair(node, peer)))
            }
            11 if faults.contains(Fault::CutLink) => Some(if self.random.one_in(2) {
                Input::HealAll
            } else {
                Input::Cut(Links::OneWay {
                    from: vec![server],
                    to: vec![peer],
                })
            }),
            12 if faults.contains(Fault::Pause) => Some(if self.random.one_in(2) {
                Input::Pause(server)
            } else {
                Input::Resume(server)
            }),
            13 if faults.contains(Fault::Skew) || faults.contains(Fault::Drift) => {
                // Transactions can take their timestamps from the clocks of clients.
                let node = if self.config.clients_run_transactions() {
                    client
                } else {
                    server
                };
                Some(self.draw_clock_fault(node))
            }
            14 | 15 if faults.contains(Fault::Loss) || faults.contains(Fault::Duplicate) => self.draw_message_fault(),
            _ => None,
        }
    }

    /// Draws a request. If clients may switch servers ([`Fault::Roaming`]), the request often bypasses the client's
    /// router, and goes straight to a leader or to `server`.
    fn draw_call(&mut self, client: NodeId, server: NodeId) -> Option<Input> {
        if self.queued_operations(client) >= QUEUED_MAX {
            return None;
        }

        let op = self.draw_operation()?;
        let roams = self.random.percent(50) && self.swarm.injected.contains(Fault::Roaming);
        let mut to = if self.style == Style::Steady {
            None
        } else {
            self.draw_leader()
        };
        if to.is_none() && roams && self.config.takes_requests(server) {
            to = Some(server);
        }
        Some(Input::call(client, op, to))
    }

    /// Draws the start or the end of a subscription to a key prefix.
    fn draw_subscription(&mut self, client: NodeId, server: NodeId) -> Option<Input> {
        let prefix = Key::new(self.random.one_of(["", "k", "k1"])).ok()?;
        let watch = Watch {
            server,
            prefix,
            is_on: !self.random.one_in(4),
        };
        Some(Input::Watch {
            client,
            watch: watch.into(),
        })
    }

    /// Draws a wrong speed (drift) or a wrong offset (skew) for a node's clock.
    fn draw_clock_fault(&mut self, node: NodeId) -> Input {
        let faults = self.swarm.injected;
        // One number decides both the kind of fault, by its lowest bit, and its size.
        let number = self.random.below(2 * BASE_SKEW_US);
        let prefers_drift = number % 2 == 1;

        if faults.contains(Fault::Drift) && (prefers_drift || !faults.contains(Fault::Skew)) {
            let slowest = 100 - DRIFT_PERCENT_MAX;
            let speed_count = 2 * DRIFT_PERCENT_MAX + 1;
            Input::ClockSpeed {
                node,
                percent: slowest + (number / 2) % speed_count,
            }
        } else {
            let base_offset_us = i64::from(number) - i64::from(BASE_SKEW_US);
            Input::Clock {
                node,
                offset_us: base_offset_us * self.skew_factor(),
            }
        }
    }

    /// Returns the multiple of [`BASE_SKEW_US`] by which wall clocks may be off in this store.
    fn skew_factor(&self) -> i64 {
        let config = self.config;
        let needs_no_clock =
            |claim: &Claim| claim.guarantee == Guarantee::Linearizability && !claim.ended_by.contains(&Fault::Skew);
        if config.acts_as_one_copy() {
            // Protocols with quorums or a log don't rely on wall clocks, so let the clocks be hours off.
            50_000
        } else if config.claims().iter().any(needs_no_clock) {
            // The store claims to be linearizable despite clock skew. To test that, the skew must be able to reorder
            // two writes, so it must be longer than a write takes.
            25
        } else {
            1
        }
    }

    /// Draws a message in flight, and what happens to it.
    fn draw_message_fault(&mut self) -> Option<Input> {
        const FATES: [Fate; 6] = [
            Fate::Drop,
            Fate::Duplicate,
            Fate::Duplicate,
            Fate::Hold,
            Fate::Release,
            Fate::Deliver,
        ];

        let messages = self.runner.world().in_flight();
        let &(id, ..) = messages.get(self.random.below_len(messages.len()))?;
        let fate = self.random.one_of(FATES);
        let fault = if fate == Fate::Duplicate {
            Fault::Duplicate
        } else {
            Fault::Loss
        };
        self.swarm
            .injected
            .contains(fault)
            .then_some(Input::Message { id, fate })
    }

    fn draw_packet_loss(&mut self) -> Input {
        const PERCENTAGES: [u32; 3] = [0, 10, 50];

        Input::PacketLoss(PacketLoss {
            requests: Probability::from_percent(self.random.one_of(PERCENTAGES)),
            replies: Probability::from_percent(self.random.one_of(PERCENTAGES)),
        })
    }

    /// Draws link options with at least as much loss, duplication and jitter as the store's own links.
    pub(super) fn draw_links(&mut self) -> LinkOptions {
        let usual = self.config.links;
        let loss = Probability::from_percent(self.random.one_of([0, 0, 5, 25])).max(usual.loss);
        let duplication = Probability::from_percent(self.random.one_of([0, 0, 5, 25])).max(usual.duplication);
        LinkOptions {
            loss: if self.swarm.allowed.contains(Fault::Loss) {
                loss
            } else {
                usual.loss
            },
            duplication: if self.swarm.allowed.contains(Fault::Duplicate) {
                duplication
            } else {
                usual.duplication
            },
            latency_min: usual.latency_min.min(Span::from_ms(5)),
            latency_max: usual.latency_max.max(Span::from_ms(self.random.one_of([5, 60, 500]))),
            fifo: usual.fifo,
        }
    }

    /// Draws a timer that a server has set, to fire it now.
    pub(super) fn draw_early_timer(&mut self, server: NodeId) -> Option<Input> {
        let timers = self.runner.world().timers(server);
        let mut names: Vec<_> = timers.iter().map(|(timer, _)| timer.name()).collect();
        let declared = self.config.protocol.vocabulary().timers;
        names.sort_by_key(|name| declared.iter().position(|known| known == name));

        let name = names.get(self.random.below_len(names.len()))?;
        Some(Input::Fire {
            node: server,
            timer: name.as_ref().into(),
        })
    }

    /// Sometimes draws one of the [actions](kvs_process::process::Process::actions) that a server offers.
    fn draw_action(&mut self, server: NodeId) -> Option<Input> {
        let world = self.runner.world();
        let actions = world.node(server).actions();
        if actions.is_empty() || world.is_paused(server) || !self.random.one_in(4) {
            return None;
        }
        let action = self.random.choose(&actions)?;
        Some(Input::Fire {
            node: server,
            timer: action.name().into(),
        })
    }

    /// Draws an input that makes a server slower or faster, or that changes how many requests arrive.
    fn draw_load(&mut self, server: NodeId) -> Input {
        let may_flood = self.settings.may_have_traffic() && self.config.testability().takes_concurrent_requests;
        if self.random.one_in(2) || !may_flood {
            let by = Span::from_ms(self.random.one_of([0, 5, 20, 100]));
            return Input::Slow { node: server, by };
        }

        let rate = self.random.one_of([0, 20, 100]);
        // Use many keys, so that few requests for the same key overlap. Otherwise, the checker could take too long to
        // find a valid order for them.
        let traffic = OpenTraffic {
            rate,
            keys: 100,
            reads_percent: 50,
            popular_percent: 0,
        };
        Input::OpenTraffic((rate > 0).then_some(traffic))
    }

    /// Draws the announcement of a new membership view, which `server` joins or leaves.
    fn draw_view(&mut self, server: NodeId) -> Option<Input> {
        let joins = self.random.one_in(2);
        let Ok(Input::View { view, .. }) = self.runner.sim().membership_change(&[server], joins) else {
            return None;
        };

        // An empty list of receivers announces the view to all servers.
        let mut to = Vec::new();
        if self.swarm.injected.contains(Fault::PartialView) && self.random.one_in(2) {
            let (informed, _) = self.split_servers();
            to = informed;
        }
        self.is_partly_announced |= !to.is_empty();
        Some(Input::View { view, to })
    }

    /// Draws a partition of the servers, or heals all links. Clients can still reach both sides.
    fn draw_partition(&mut self) -> Option<Input> {
        if self.has_cut_links() && self.random.one_in(2) {
            return Some(Input::HealAll);
        }
        let (chosen, others) = self.split_servers();
        (!others.is_empty()).then(|| Input::Cut(Links::Between(vec![chosen, others])))
    }

    /// Chooses one random server and about a quarter of the others. Returns the chosen servers and the rest.
    fn split_servers(&mut self) -> (Vec<NodeId>, Vec<NodeId>) {
        let first = self.any_server();
        self.servers
            .iter()
            .partition(|server| **server == first || self.random.one_in(4))
    }

    /// Picks a message in flight, and holds back all messages of its kind on its link. May end an earlier hold instead.
    fn draw_delay(&mut self) -> Option<Input> {
        if !self.held_patterns.is_empty() && self.random.one_in(2) {
            let index = self.random.below_len(self.held_patterns.len());
            return Some(Input::Release(self.held_patterns.swap_remove(index)));
        }

        let messages = self.runner.world().in_flight();
        let (.., envelope) = messages.get(self.random.below_len(messages.len()))?;
        let pattern = Pattern::from_envelope(envelope);
        Some(self.register_hold(pattern))
    }
}
