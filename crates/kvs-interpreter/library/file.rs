// The interpreter's version of the `kvs_zoo` API with which a standalone file composes and describes its store.
//
// This file is interpreted, never compiled, and is kept compact because it ships in the download. `README.md` describes
// its dialect of Rust. `src/store/hooks` calls the `entry_…` functions, whose results are decoded. So fields and
// variants must stay in the same order as in the compiled types.

// Type-checks only if the reader's types implement the traits that the real `Process` requires.
fn entry_derives() { demand::<ProcessState, ProcessMessage, ProcessTimer>() }
fn demand<S: Clone + Debug, M: Clone + Debug + PartialEq + Serialize + Deserialize, T: Clone + Debug + PartialEq>() {}

// These entry points evaluate parts of the builder that the reader's `server` function returns.
fn entry_composition() -> ServersSummary {
    let servers: Servers<ProcessState> = crate::server();
    ServersSummary {
        claims: servers.claims,
        flags: servers.flags,
        routing: servers.routing,
        replicas: servers.replicas,
        options: servers.options,
    }
}
fn entry_survives(options: &ProcessOptions) -> Option<Survives> { (crate::server().survives?)(options) }
fn entry_invariant(servers: &[&ProcessState]) -> Option<(&str, String)> {
    crate::server().invariants.iter().find_map(|(name, check)| Some((*name, check(servers).err()?)))
}
fn entry_eventually(servers: &[&ProcessState]) -> Option<String> {
    crate::server().conditions.iter().find_map(|condition| condition(servers).err())
}

// These entry points call optional methods of the reader's `impl Process`.
fn entry_status(server: &ProcessState) -> (StatusHead, Option<Vec<LogEntry>>) {
    let status = server.status();
    let ServerStatus { role, leads, term, snapshot, applied, may_diverge, is_voter, votes, timer, .. } = status;
    let ServerStatus { waiting, tombstones, trade_off, log, .. } = status;
    let head = StatusHead {
        role, leads, term, snapshot, applied, may_diverge, is_voter, votes, timer, waiting, tombstones, trade_off,
    };
    (head, log)
}
fn entry_fields(server: &ProcessState) -> Option<Vec<Field>> { Some((server.status().fields?)()) }
fn entry_waits(server: &ProcessState, me: NodeId, servers: &[NodeId], options: &ProcessOptions) -> Vec<Wait> {
    server.waits(me, servers, options)
}
fn entry_values(server: &ProcessState) -> ServerValues { server.values() }
fn entry_actions(server: &ProcessState) -> Vec<ProcessTimer> { server.actions() }
fn entry_describe(message: &ProcessMessage) -> Label { ProcessState::describe(message) }
fn entry_describe_timer(timer: &ProcessTimer) -> Label { ProcessState::describe_timer(timer) }

#[derive(Clone, Copy)] struct Sticky;
#[derive(Clone, Copy)] struct RoundRobin;
#[derive(Clone, Copy)] struct Leader;
#[derive(Clone, Copy)] struct Failover;

impl Sticky { fn routing(self) -> &str { "sticky" } }
impl RoundRobin { fn routing(self) -> &str { "round-robin" } }
impl Leader { fn routing(self) -> &str { "leader" } }
impl Failover { fn routing(self) -> &str { "failover" } }

#[derive(Clone, Default)]
struct Servers<P> {
    replicas: u32,
    routing: &str,
    options: Vec<(String, String)>,
    claims: Vec<Claim>,
    flags: StoreFlags,
    survives: Option<fn(&ProcessOptions) -> Option<Survives>>,
    invariants: Vec<(&str, fn(&[&P]) -> Result<(), String>)>,
    conditions: Vec<fn(&[&P]) -> Result<(), String>>,
}

// A `Servers` without its closures, which can't be encoded.
struct ServersSummary {
    claims: Vec<Claim>,
    flags: StoreFlags,
    routing: &str,
    replicas: u32,
    options: Vec<(String, String)>,
}

struct StoreFlags {
    takes_cas: bool,
    takes_deletes: bool,
    takes_concurrent_requests: bool,
    tolerates_early_timers: bool,
    lacks_clients: bool,
    has_invariant: bool,
    has_conditions: bool,
}

impl<P> Servers<P> {
    pub fn new(replicas: u32) -> Self { Self { replicas, routing: "sticky", ..Self::default() } }
    pub fn replicas(self, replicas: u32) -> Self { Self { replicas, ..self } }
    pub fn routing<R>(self, routing: R) -> Self { Self { routing: routing.routing(), ..self } }
    pub fn retries(self, retries: u32) -> Self { self.option("retries", retries) }
    pub fn retry_after(self, timeout: Duration) -> Self { self.option("retry-after", Span::from(timeout)) }
    pub fn latency(self, min: Duration, max: Duration) -> Self {
        self.option("latency-min", Span::from(min)).option("latency-max", Span::from(max))
    }
    pub fn option(mut self, name: &str, value: impl Display) -> Self {
        let option = (name.to_owned(), value.to_string());
        if !self.options.contains(&option) { self.options.push(option); }
        self
    }
    pub fn with_compare_and_set(mut self) -> Self { self.flags.takes_cas = true; self }
    pub fn with_deletes(mut self) -> Self { self.flags.takes_deletes = true; self }
    pub fn with_concurrent_requests(mut self) -> Self { self.flags.takes_concurrent_requests = true; self }
    pub fn with_early_timers(mut self) -> Self { self.flags.tolerates_early_timers = true; self }
    pub fn without_clients(mut self) -> Self { self.flags.lacks_clients = true; self }
    pub fn claiming(mut self, claim: Claim) -> Self { self.claims.push(claim); self }
    pub fn surviving(self, survives: Survives) -> Self { self.surviving_with(move |_| Some(survives)) }
    pub fn surviving_with(self, survives: fn(&ProcessOptions) -> Option<Survives>) -> Self {
        Self { survives: Some(survives), ..self }
    }
    pub fn invariant(mut self, name: &str, check: fn(&[&P]) -> Result<(), String>) -> Self {
        self.flags.has_invariant = true;
        self.invariants.push((name, check));
        self
    }
    pub fn eventually(mut self, condition: fn(&[&P]) -> Result<(), String>) -> Self {
        self.flags.has_conditions = true;
        self.conditions.push(condition);
        self
    }
}

#[derive(Clone)] struct Claim(Guarantee, Vec<Fault>);

impl Claim { pub fn new(guarantee: Guarantee, ended_by: &[Fault]) -> Self { Self(guarantee, ended_by.to_vec()) } }

#[derive(Clone, Copy, PartialEq, Eq)] enum Survives { TransientFaults, AnyMinority, AllBut(u32) }

#[derive(Clone, Copy, PartialEq, Eq)]
enum Guarantee {
    Linearizability, SequentialConsistency = 2, CausalConvergence, CausalConsistency, CausalMemory, ReadYourWrites,
    MonotonicReads, MonotonicWrites, WritesFollowReads, Convergence, Durability,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Fault {
    Crash, Wipe, Skew, Tie, Drift, Roaming, Resharding, LostMemory, DamagedDisk, FlippedBit, DamagedFile, PartialView,
    LostShard, Partition, CutLink, Loss, Duplicate, Delay, BadLinks, Pause, Overload, EarlyTimer,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ServerRole {
    Leader, Follower, PreCandidate, Candidate, Learner, NotAMember, Primary, Backup, Idle, Head, Middle, Tail,
    HeadAndTail, Replica, Acceptor, Proxy, ViewService, TimestampServer, Coordinator, Participant,
}

impl ServerRole {
    pub fn is_leading(self) -> bool { matches!(self, Self::Leader | Self::Primary | Self::Head | Self::HeadAndTail) }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Term { Election(u64), Ranked(u64, NodeId), View(u32), Ballot(Ballot) }

impl Ballot { pub fn as_term(self) -> Option<Term> { (self != Self::default()).then_some(Term::Ballot(self)) } }

#[derive(Default)]
struct ServerStatus {
    pub role: Option<ServerRole>,
    pub leads: bool,
    pub term: Option<Term>,
    pub may_diverge: bool,
    pub is_voter: bool,
    pub votes: Option<(u32, u32)>,
    pub timer: Option<(&str, Span)>,
    pub waiting: usize,
    pub tombstones: Vec<&Key>,
    pub trade_off: Option<&str>,
    snapshot: u64,
    applied: u64,
    log: Option<Vec<LogEntry>>,
    fields: Option<fn() -> Vec<Field>>,
}

// A `ServerStatus` without its log and its fields, which are converted separately.
struct StatusHead {
    role: Option<ServerRole>,
    leads: bool,
    term: Option<Term>,
    snapshot: u64,
    applied: u64,
    may_diverge: bool,
    is_voter: bool,
    votes: Option<(u32, u32)>,
    timer: Option<(&str, Span)>,
    waiting: usize,
    tombstones: Vec<&Key>,
    trade_off: Option<&str>,
}

impl ServerStatus {
    pub fn new(role: ServerRole) -> Self { Self { role: Some(role), leads: role.is_leading(), ..Self::default() } }
    pub fn in_term(self, term: impl Into<u64>) -> Self { Self { term: Some(Term::Election(term.into())), ..self } }
    pub fn with_fields(self, fields: fn() -> Vec<Field>) -> Self { Self { fields: Some(fields), ..self } }
    pub fn with_log(self, entries: impl IntoIterator<Item = LogEntry>, applied: usize) -> Self {
        self.with_log_after(0, entries, applied as u64)
    }
    pub fn with_log_after(self, snapshot: u64, entries: impl IntoIterator<Item = LogEntry>, applied: u64) -> Self {
        let log = Vec::from_iter(entries);
        // If an index overflows, trap here instead of panicking later in the compiled `with_log_after`.
        let _next_index = applied.max(snapshot + log.len() as u64) + 1;
        Self { log: Some(log), snapshot, applied, ..self }
    }
}

#[derive(Clone)]
struct Wait {
    goal: String,
    needed: usize,
    what: Option<String>,
    among: Vec<NodeId>,
    noun: &str,
    label: String,
    answered: Vec<NodeId>,
    blocked: Option<Vec<RequestId>>,
    reason: &str,
}

impl Wait {
    pub fn quorum(goal: impl Into<String>, needed: usize, among: &[NodeId]) -> Self {
        let goal: String = goal.into();
        let among = among.to_vec();
        let (noun, label) = ("server", String::new());
        Self { goal, needed, what: None, among, noun, label, answered: vec![], blocked: Some(vec![]), reason: "" }
    }
    pub fn all(goal: impl Into<String>, servers: &[NodeId]) -> Self { Self::quorum(goal, servers.len(), servers) }
    pub fn needing(goal: impl Into<String>, what: impl Into<String>, sources: &[NodeId]) -> Self {
        Self { what: Some(what.into()), ..Self::all(goal, sources) }
    }
    pub fn called(self, noun: &str) -> Self { Self { noun, ..self } }
    pub fn counting(self, label: impl Into<String>) -> Self { Self { label: label.into(), ..self } }
    pub fn answered_by(mut self, servers: impl IntoIterator<Item = NodeId>) -> Self {
        self.answered.extend(servers);
        self
    }
    pub fn blocking(self, requests: impl IntoIterator<Item = RequestId>) -> Self {
        Self { blocked: Some(Vec::from_iter(requests)), ..self }
    }
    pub fn blocking_all(self) -> Self { Self { blocked: None, ..self } }
    pub fn because(self, reason: &str) -> Self { Self { reason, ..self } }
}

enum LogCommand { Nothing, Request(RequestId, KVSOperation), Custom(String) }
#[derive(Clone)] struct LogEntry { pub index: u64, command: LogCommand, pub term: Option<Term> }

impl LogEntry {
    fn with_command(command: LogCommand) -> Self { Self { index: 0, command, term: None } }
    pub fn of(id: RequestId, op: KVSOperation) -> Self { Self::with_command(LogCommand::Request(id, op)) }
    pub fn no_op() -> Self { Self::with_command(LogCommand::Nothing) }
    pub fn custom<T>(command: &T) -> Self { Self::with_command(LogCommand::Custom(debug(command))) }
    pub fn in_term(mut self, term: impl Into<u64>) -> Self { self.term = Some(Term::Election(term.into())); self }
}

enum FieldValue { Text(String), Server(NodeId), Term(Term), Entry(LogEntry) }
#[derive(Clone)] struct Field(&str, Option<FieldValue>);

impl Field {
    pub fn text(name: &str, value: Option<impl Display>) -> Self {
        Self(name, value.map(|value| FieldValue::Text(display(&value))))
    }
    pub fn server(name: &str, server: Option<NodeId>) -> Self { Self(name, server.map(FieldValue::Server)) }
    pub fn term(name: &str, term: Option<Term>) -> Self { Self(name, term.map(FieldValue::Term)) }
    pub fn entry(name: &str, entry: Option<LogEntry>) -> Self { Self(name, entry.map(FieldValue::Entry)) }
}

#[derive(Debug)] enum ServerValues { Hidden, Pairs(Vec<(&Key, &Value)>), Siblings(Vec<(&Key, &Value)>) }

impl ServerValues {
    pub fn from_iter(pairs: impl IntoIterator<Item = (&Key, &Value)>) -> Self { Self::Pairs(Vec::from_iter(pairs)) }
}

#[derive(Debug)]
struct Label {
    pub kind: String,
    words: String,
    pub is_idle: bool,
    pub is_action: bool,
    pub term: Option<u64>,
    look: Option<MessageKind>,
    writes: Vec<(Key, Value)>,
}

impl Label {
    pub fn new(kind: &str, words: impl Into<String>) -> Self {
        let kind: String = kind.into();
        let words: String = words.into();
        Self { kind, words, is_idle: false, is_action: false, term: None, look: None, writes: vec![] }
    }
    pub fn named(kind: &str) -> Self { Self::new(kind, "") }
    pub fn action(kind: &str, words: &str) -> Self { Self { is_action: true, ..Self::new(kind, words) } }
    pub fn idle(self) -> Self { Self { is_idle: true, ..self } }
    pub fn in_term(self, term: impl Into<u64>) -> Self { Self { term: Some(term.into()), ..self } }
    pub fn carrying(mut self, key: &Key, value: &Value) -> Self { self.writes.push((*key, *value)); self }
    pub fn among(self, kinds: &[MessageKind]) -> Self {
        Self { look: kinds.iter().find(|kind| kind.name == self.kind.as_str()).copied(), ..self }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)] struct MessageKind { name: &str, color: Color, meaning: &str, routine: Routine }
#[derive(Clone, Copy, PartialEq, Eq)] enum Routine { Never, Always, AsReply, OnceKnown }
#[derive(Clone, Copy, PartialEq, Eq)]
enum Color { Request, Response, Data, Proposal, Ack, Query, Answer, Repair, Election, Transfer, Rejection }

impl MessageKind {
    pub fn new(name: &str, color: Color, meaning: &str) -> Self {
        Self { name, color, meaning, routine: Routine::Never }
    }
    pub fn routine(self, routine: Routine) -> Self { Self { routine, ..self } }
}
