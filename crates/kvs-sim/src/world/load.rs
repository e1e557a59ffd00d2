//! Models the time that the nodes of a [`World`] need to handle messages, so that they can be overloaded.
//!
//! Each node has a work queue, in which events wait while it works on the first one. The process sees a message, and
//! sends its replies, only when that work is finished. Timers wait in the same queue, but take no time. With the
//! default [`LoadOptions`], nothing waits unless a node is [slowed down](World::set_delay).

use kvs_process::message::Message;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{LossReason, Sequence};
use kvs_process::store::{LoadOptions, WorkKind};
use kvs_process::time::Span;

use super::{Envelope, NodeSlot, Observer, PendingEvent, World};

impl NodeSlot {
    fn service_time(&self, message: &Message, load: &LoadOptions) -> Span {
        match self.process.work(message) {
            WorkKind::None => Span::ZERO,
            WorkKind::Request => load.request_time + self.delay,
            WorkKind::Message => load.message_time + self.delay,
        }
    }

    /// Whether the node drops this message if its work queue is full. Only the requests of clients are dropped.
    ///
    /// A request that moves keys between servers is never dropped. It arrives right behind the other messages of that
    /// transfer, so if those filled the queue, every retry would be dropped as well.
    fn may_drop_when_full(&self, message: &Message) -> bool {
        let moves_keys = message
            .as_request()
            .is_some_and(|request| matches!(request.op, KVSOperation::Move(_)));
        self.process.work(message) == WorkKind::Request && !moves_keys
    }
}

impl World {
    #[must_use]
    pub(crate) fn with_load(self, load: LoadOptions) -> Self {
        Self { load, ..self }
    }

    /// Returns the number of messages and timers in a node's work queue, including the one that it is working on.
    pub fn queue_length(&self, node: NodeId) -> usize {
        self.nodes[node.index()].work_queue.len()
    }

    /// Returns how long a node has worked since the start, including the whole time for its current message.
    pub fn time_worked(&self, node: NodeId) -> Span {
        self.nodes[node.index()].time_worked
    }

    /// Returns how much longer than usual a node works on each message.
    pub fn delay(&self, node: NodeId) -> Span {
        self.nodes[node.index()].delay
    }

    /// Makes a node work longer than usual on each message, starting with the next one.
    pub fn set_delay(&mut self, node: NodeId, delay: Span) {
        self.nodes[node.index()].delay = delay;
    }

    /// Delivers a message that has arrived at a running node, queues it if the node needs time, or drops it if the node
    /// is overloaded.
    pub(super) fn accept(&mut self, id: Sequence, envelope: Envelope, observer: &mut dyn Observer) {
        let slot = &self.nodes[envelope.to.index()];
        let queue = &slot.work_queue;
        let is_droppable = slot.may_drop_when_full(&envelope.message);
        // The event that the node is working on doesn't count toward the queue's size limit.
        let waiting = queue.len().saturating_sub(1);

        if queue.is_empty() && slot.service_time(&envelope.message, &self.load) == Span::ZERO {
            self.deliver(id, envelope, observer);
        } else if is_droppable && self.load.is_full(waiting) {
            observer.on_event(self.now.time, envelope.loss_event(id, LossReason::Overload));
        } else {
            let node = envelope.to;
            self.enqueue_work(node, id, PendingEvent::Arrival(envelope));
        }
    }

    pub(super) fn enqueue_work(&mut self, node: NodeId, id: Sequence, event: PendingEvent) {
        let queue = &mut self.nodes[node.index()].work_queue;
        queue.push_back((id, event));
        if queue.len() == 1 {
            self.start_work(node);
        }
    }

    /// Starts to work on the first event in a node's queue, if there is one.
    fn start_work(&mut self, node: NodeId) {
        let slot = &mut self.nodes[node.index()];
        let time = match slot.work_queue.front() {
            Some((_, PendingEvent::Arrival(envelope))) => slot.service_time(&envelope.message, &self.load),
            Some(_) => Span::ZERO,
            None => return,
        };
        slot.time_worked += time;
        let done = PendingEvent::WorkDone {
            node,
            incarnation: slot.incarnation,
        };
        self.queue.push(self.now.time + time, done);
    }

    /// Passes the first event in a node's work queue to its process, and starts to work on the next event.
    pub(super) fn finish_work(&mut self, node: NodeId, observer: &mut dyn Observer) {
        match self.nodes[node.index()].work_queue.pop_front() {
            Some((id, PendingEvent::Arrival(envelope))) => self.deliver(id, envelope, observer),
            Some((id, PendingEvent::Timer { timer, .. })) => {
                let timers = &mut self.nodes[node.index()].timers;
                // The timer doesn't fire if it was reset or canceled while it waited in the queue.
                if let Some(index) = timers.iter().position(|active| active.is_fired_by(id, &timer)) {
                    timers.swap_remove(index);
                    self.handle_timer(node, timer, observer);
                }
            }
            other => debug_assert!(other.is_none(), "only messages and timers wait at a node"),
        }
        self.start_work(node);
    }
}

#[cfg(test)]
mod tests {
    use alloc::collections::VecDeque;
    use alloc::string::String;
    use alloc::vec::Vec;

    use kvs_process::model::{ClientId, KVSOperation, Key, Request, RequestId};
    use kvs_process::process::{Context, Process, StoreContext};
    use kvs_process::random::{Probability, Stream, StreamPurpose};
    use kvs_process::store::invariant::WorldEvent;
    use kvs_process::store::{DiskOptions, LinkOptions};
    use kvs_process::time::Time;

    use super::*;
    use crate::world::tests::servers;

    const NO_LATENCY: LinkOptions = LinkOptions {
        latency_min: Span::ZERO,
        latency_max: Span::ZERO,
        loss: Probability::NEVER,
        duplication: Probability::NEVER,
        fifo: false,
    };
    const SECOND: Span = Span::from_secs(1);

    /// The first half of the nodes send requests at random moments, each to a server of its own in the second half.
    #[derive(Clone, Debug)]
    struct Sender {
        random: Stream,
        requests: u32,
        /// Requests per second. Zero for the nodes that only receive.
        rate: u32,
    }

    impl Sender {
        fn await_next(&mut self, cx: &mut Context<'_, Self>) {
            if self.requests > 0 && self.rate > 0 {
                self.requests -= 1;
                cx.set_timer((), self.random.gap(SECOND, self.rate));
            }
        }
    }

    impl Process for Sender {
        type Message = ();
        type Timer = ();
        type Options = (Vec<u32>, u32);

        fn boot(cx: &mut Context<'_, Self>) -> Self {
            let (rates, requests) = cx.options();
            let rate = rates.get(cx.me().index()).copied().unwrap_or(0);
            let mut sender = Self {
                random: Stream::new(u64::from(rate), StreamPurpose::Workload),
                requests: *requests,
                rate,
            };
            sender.await_next(cx);
            sender
        }

        fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {}

        fn on_message(&mut self, _from: NodeId, _message: (), _cx: &mut Context<'_, Self>) {}

        fn on_timer(&mut self, _timer: (), cx: &mut Context<'_, Self>) {
            cx.send(cx.servers()[cx.me().index() + cx.options().0.len()], ());
            self.await_next(cx);
        }
    }

    /// Creates a client for each rate, in requests a second, and a server for each client.
    fn world(rates: &[u32], requests: u32, load: LoadOptions, observer: &mut dyn Observer) -> World {
        let nodes = servers::<Sender>((rates.into(), requests), 2 * u32::try_from(rates.len()).unwrap());
        World::new(nodes, 1, NO_LATENCY, DiskOptions::default(), observer).with_load(load)
    }

    /// Compares the time that each request waits with Lindley's equation, and adds up the times.
    struct Lindley {
        /// The time that the server needs for a request.
        service: Span,
        servers: Vec<Waits>,
    }

    #[derive(Clone, Default)]
    struct Waits {
        /// The arrival time and the predicted wait of each request that has not been handled yet.
        arrivals: VecDeque<(Time, Span)>,
        /// The arrival time and the predicted wait of the latest request.
        last: Option<(Time, Span)>,
        requests: u64,
        total: Span,
    }

    impl Observer for Lindley {
        fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
            match event {
                WorldEvent::Sent { to, .. } => {
                    let waits = &mut self.servers[to.index()];
                    let wait = waits.last.map_or(Span::ZERO, |(last, wait)| {
                        Span::from_us((wait + self.service).as_us().saturating_sub(now.since(last).as_us()))
                    });
                    waits.last = Some((now, wait));
                    waits.arrivals.push_back((now, wait));
                }
                WorldEvent::Delivered { to, .. } => {
                    let waits = &mut self.servers[to.index()];
                    let (arrived, wait) = waits.arrivals.pop_front().expect("it has arrived");
                    assert_eq!(now, arrived + wait + self.service);
                    waits.requests += 1;
                    waits.total += wait;
                }
                _ => {}
            }
        }
    }

    #[test]
    fn waits_match_the_formulas_for_random_arrivals_and_a_fixed_service_time() {
        const REQUESTS: u32 = 1_000_000;
        let service = Span::from_ms(1);
        // At 1 ms per request, the rate per second is also the utilization in per mille.
        let rates = [500, 800, 950];
        let load = LoadOptions {
            message_time: service,
            ..LoadOptions::default()
        };
        let mut lindley = Lindley {
            service,
            servers: vec![Waits::default(); 2 * rates.len()],
        };
        let mut world = world(&rates, REQUESTS, load, &mut lindley);

        let servers = [3, 4, 5].map(NodeId);
        let mut in_servers = [0; 3];
        loop {
            let lengths = servers.map(|server| world.queue_length(server) as u64);
            let before = world.now();
            if !world.step(&mut lindley) {
                break;
            }
            let passed = world.now().since(before).as_us();
            for (sum, length) in in_servers.iter_mut().zip(lengths) {
                *sum += length * passed;
            }
        }

        for (index, (per_mille, tolerance_percent)) in rates.into_iter().zip([3, 3, 10]).enumerate() {
            let Waits { requests, total, .. } = lindley.servers[servers[index].index()];
            assert_eq!(requests, u64::from(REQUESTS));
            // Little's law: the number of requests in the server, summed over time, is the time that all of them spent
            // there.
            assert_eq!(in_servers[index], total.as_us() + requests * service.as_us());
            // Pollaczek–Khinchine: the mean wait is ρ·s / (2·(1 − ρ)), for utilization ρ and service time s.
            let expected = service.as_us() * u64::from(per_mille) / (2 * (1_000 - u64::from(per_mille)));
            let mean = total.as_us() / requests;
            assert!(
                mean.abs_diff(expected) * 100 <= expected * tolerance_percent,
                "{per_mille} ‰: {mean} µs, not {expected} µs"
            );
        }
    }

    /// Node 0 sends three requests to node 1, which has set a timer. Each node notes what happens to it.
    #[derive(Clone, Debug, Default)]
    struct Worker {
        noted: Vec<String>,
    }

    impl Process for Worker {
        type Message = ();
        type Timer = ();
        type Options = [&'static str; 3];

        fn boot(cx: &mut Context<'_, Self>) -> Self {
            if cx.me() == NodeId(0) {
                for key in cx.options() {
                    let id = RequestId {
                        client: ClientId {
                            node: NodeId(0),
                            session: 0,
                        },
                        sequence: 1,
                    };
                    let request = Request {
                        id,
                        op: KVSOperation::Get(Key::abridged(key)),
                        called: Default::default(),
                        context: Default::default(),
                        seen: Default::default(),
                        epoch: 1,
                    };
                    cx.send_common(NodeId(1), Message::Request(request.into()));
                }
            } else {
                cx.set_timer((), Span::from_ms(15));
            }
            Self::default()
        }

        fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Context<'_, Self>) {}

        fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
            let message = String::from(request.op.key().unwrap().as_str());
            if message == "reset" {
                cx.set_timer((), Span::from_ms(100));
            }
            self.noted.push(message);
        }

        fn on_timer(&mut self, _timer: (), _cx: &mut Context<'_, Self>) {
            self.noted.push("timer".into());
        }
    }

    fn worker(requests: [&'static str; 3], load: LoadOptions) -> World {
        let load = LoadOptions {
            request_time: Span::from_ms(10),
            ..load
        };
        let nodes = servers::<Worker>(requests, 2);
        World::new(nodes, 1, NO_LATENCY, DiskOptions::default(), &mut ()).with_load(load)
    }

    /// Advances to a time in milliseconds, and returns what the node has noted.
    fn noted(world: &mut World, node: u32, ms: u64) -> Vec<String> {
        world.advance_to(Time::from_us(ms * 1_000), &mut ());
        world.node(NodeId(node)).get::<Worker>().unwrap().noted.clone()
    }

    #[test]
    fn timers_wait_but_take_no_time() {
        let mut world = worker(["a", "b", "c"], LoadOptions::default());
        assert_eq!(noted(&mut world, 1, 9), [""; 0]);
        assert_eq!(world.queue_length(NodeId(1)), 3);
        assert_eq!(noted(&mut world, 1, 29), ["a", "b"]);
        assert_eq!(noted(&mut world, 1, 30), ["a", "b", "c", "timer"]);
        assert_eq!(world.queue_length(NodeId(1)), 0);
    }

    #[test]
    fn slow_node_works_longer_on_each_message() {
        let mut world = worker(["a", "b", "c"], LoadOptions::default());
        world.set_delay(NodeId(1), Span::from_ms(5));
        assert_eq!(noted(&mut world, 1, 14), [""; 0]);
        assert_eq!(noted(&mut world, 1, 15), ["a"]);
        // The node has already begun with the second message.
        world.set_delay(NodeId(1), Span::ZERO);
        assert_eq!(noted(&mut world, 1, 29), ["a"]);
        assert_eq!(noted(&mut world, 1, 40), ["a", "b", "c", "timer"]);
    }

    #[test]
    fn timer_that_is_reset_while_it_waits_does_not_fire() {
        let mut world = worker(["a", "reset", "c"], LoadOptions::default());
        assert_eq!(noted(&mut world, 1, 119), ["a", "reset", "c"]);
        assert_eq!(noted(&mut world, 1, 120), ["a", "reset", "c", "timer"]);
    }

    #[test]
    fn crash_empties_the_queue() {
        let mut world = worker(["a", "b", "c"], LoadOptions::default());
        assert_eq!(noted(&mut world, 1, 17), ["a"]);
        assert!(world.crash(NodeId(1), &mut ()));
        assert!(world.restart(NodeId(1), &mut ()));
        assert_eq!(world.queue_length(NodeId(1)), 0);
        assert_eq!(noted(&mut world, 1, 40), ["timer"]);
    }

    #[test]
    fn work_ends_after_a_pause() {
        let mut world = worker(["a", "b", "c"], LoadOptions::default());
        assert_eq!(noted(&mut world, 1, 5), [""; 0]);
        assert!(world.pause(NodeId(1)));
        assert_eq!(noted(&mut world, 1, 50), [""; 0]);
        assert!(world.resume(NodeId(1)));
        assert_eq!(noted(&mut world, 1, 59), ["a"]);
        assert_eq!(noted(&mut world, 1, 70), ["a", "b", "c", "timer"]);
    }

    #[test]
    fn full_queue_drops_requests() {
        let mut world = worker(
            ["a", "b", "c"],
            LoadOptions {
                queue_limit: 1,
                ..LoadOptions::default()
            },
        );
        assert_eq!(noted(&mut world, 1, 50), ["a", "b", "timer"]);
    }
}
