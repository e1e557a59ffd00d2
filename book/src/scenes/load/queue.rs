//! A database so slow that three clients can overload it.
//!
//! It counts time in whole jobs, so that a puzzle can take one job in each move. The network takes no time.

use std::collections::VecDeque;

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Field, Label, ServerStatus};

/// How long a request usually takes.
const WORK: Span = Span::from_ms(100);
/// How long a write takes on a slow disk.
const SLOW_WRITE: Span = Span::from_ms(200);
/// How long a client waits for its reply.
const TIMEOUT: Span = Span::from_ms(250);

options! {
    /// What the second puzzle adds to the first.
    pub struct Options {
        /// On: a write takes twice as long as a read. Off: all requests take the same time.
        #[option(option("slow-disk", "Slow disk"))]
        pub slow_disk: bool = false,
        /// On: the database may skip a request when its turn comes. Off: it works on every request in its queue.
        #[option(option("deadlines", "Deadlines"))]
        pub deadlines: bool = false,
    }
}

type Cx<'a> = Context<'a, Database>;

#[derive(Clone, Debug, Default)]
pub struct Database {
    /// The first job is being worked on, and the others wait.
    queue: VecDeque<Job>,
    data: KeyValue,
    /// For the invariants: the latency of the slowest request that was served.
    slowest_served: Span,
    /// For the invariants: the latency that the last refused request would have had, if that was within the timeout.
    needlessly_refused: Option<Span>,
}

#[derive(Clone, Debug)]
struct Job {
    id: RequestId,
    op: KVSOperation,
    work: Span,
    waited: Span,
}

/// Decides whether to refuse a new request. `ahead` counts those in the queue, including the one in progress.
fn must_shed(ahead: u32) -> bool {
    WORK * (ahead + 1) > TIMEOUT
}

/// Decides whether to skip the request whose turn has come.
fn must_skip(waited: Span, work: Span) -> bool {
    waited + work > TIMEOUT
}

impl Database {
    fn start_work(&mut self, cx: &mut Cx<'_>) {
        while let Some(job) = self.queue.pop_front() {
            if cx.options().deadlines && must_skip(job.waited, job.work) {
                self.refuse(job.id, job.waited + job.work, cx);
                continue;
            }
            cx.set_timer((), job.work);
            self.queue.push_front(job);
            return;
        }
    }

    fn refuse(&mut self, id: RequestId, latency_if_served: Span, cx: &mut Cx<'_>) {
        if latency_if_served <= TIMEOUT {
            self.needlessly_refused = Some(latency_if_served);
        }
        cx.refuse(id);
    }
}

impl Process for Database {
    type Message = ();
    type Timer = ();
    type Options = Options;

    fn boot(cx: &mut Cx<'_>) -> Self {
        Self { data: cx.load().unwrap_or_default(), ..Self::default() }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        let work = if cx.options().slow_disk && op.is_write() { SLOW_WRITE } else { WORK };
        let ahead = u32::try_from(self.queue.len()).unwrap_or(u32::MAX);
        if must_shed(ahead) {
            let wait = self.queue.iter().fold(Span::ZERO, |sum, job| sum + job.work);
            return self.refuse(id, wait + work, cx);
        }
        self.queue.push_back(Job { id, op, work, waited: Span::ZERO });
        if ahead == 0 {
            self.start_work(cx);
        }
    }

    fn on_timer(&mut self, (): (), cx: &mut Cx<'_>) {
        let Some(done) = self.queue.pop_front() else { return };
        let response = self.data.apply_command(&done.op);
        cx.save(&self.data);
        let latency = done.waited + done.work;
        self.slowest_served = self.slowest_served.max(latency);
        // After the timeout, the client has closed its connection.
        if latency <= TIMEOUT {
            cx.durably().reply(done.id, response);
        }
        for job in &mut self.queue {
            job.waited += done.work;
        }
        self.start_work(cx);
    }

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Cx<'_>) {}

    fn status(&self) -> ServerStatus<'_> {
        let length = self.queue.len();
        let waited = self.queue.front().map(|job| in_ms(job.waited));
        let fields = move || vec![Field::text("queue", Some(length)), Field::text("waited", waited.clone())];
        ServerStatus::default().with_fields(fields)
    }

    fn describe_timer((): &()) -> Label<'_> {
        Label::action("WorkDone", "finishes a request")
    }
}

fn in_ms(span: Span) -> String {
    format!("{} ms", span.as_us() / 1_000)
}

fn no_wasted_work(databases: &[&Database]) -> Result<(), String> {
    let Some(late) = databases.iter().find(|database| database.slowest_served > TIMEOUT) else { return Ok(()) };
    let latency = in_ms(late.slowest_served);
    Err(format!("a request was finished after {latency}, but its client gave up after {}", in_ms(TIMEOUT)))
}

fn no_needless_refusal(databases: &[&Database]) -> Result<(), String> {
    let Some(latency) = databases.iter().find_map(|database| database.needlessly_refused) else { return Ok(()) };
    Err(format!("a request was refused, although it would have been answered in only {}", in_ms(latency)))
}

pub fn server() -> Servers<Database> {
    Servers::new(1)
        .claiming(Claim::new(Guarantee::Linearizability, &[Fault::Wipe]))
        .invariant("no wasted work", no_wasted_work)
        .invariant("no needless refusal", no_needless_refusal)
        .with_early_timers()
}
