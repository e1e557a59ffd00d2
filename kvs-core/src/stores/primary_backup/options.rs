//! Options of primary-backup and chain replication.

use kvs_process::options::{CLUSTER, Condition, LIMITS, Limits, Needs, RuleSet, SAFETY, choices, options, rules};
use kvs_process::process::Mark;
use kvs_process::time::Span;

/// How often a server sends a ping to the view service, and a primary resends unacknowledged operations.
pub(super) const PING_INTERVAL: Span = Span::from_ms(100);
/// How often the view service checks for pings.
pub(super) const PING_CHECK_INTERVAL: Span = Span::from_ms(300);
/// The view service considers a server dead after this many checks in a row without a ping from it.
pub(super) const DEAD_AFTER_CHECKS: u32 = 2;

/// Returns the longest time from a server's last message until the view service announces a view without it.
pub(super) fn failover_time() -> Span {
    // Add one check, because the first check after the server's last ping still counts the server as alive.
    PING_CHECK_INTERVAL.saturating_mul((DEAD_AFTER_CHECKS + 1).into()) + PING_INTERVAL
}

// Some options have an effect only under one of these conditions.
const VIEW_SERVICE: &[Condition] = &[Condition::Is("views", "service")];
const JOURNAL: &[Condition] = &[Condition::Is("journal", "on")];
const CHAIN: &[Condition] = &[Condition::Is("form", "chain")];

// A server leaves these marks in the trace when it takes a shortcut that an option allows.
pub(super) const READ_FROM_MEMORY: Mark = Mark("answered a read from its own memory");
pub(super) const JOINED_WITHOUT_STATE: Mark = Mark("became a backup without getting the primary's state");

options! {
    /// Options of primary-backup and chain replication.
    pub struct Options {
        /// How operations reach the other servers. Primary-backup: the primary sends each operation to all backups.
        /// Chain: operations pass from server to server, and the last server (the tail) replies.
        #[option(CLUSTER.named("form", "Replication path"))]
        pub form: Form = Form::PrimaryBackup,
        /// Who chooses the primary: either you or a view service that the servers ping.
        #[option(CLUSTER.named("views", "Views announced by").needs(Needs::NoGroups))]
        pub views: Views = Views::Service,
        /// How many backups the view service assigns to a primary, if there are enough servers.
        #[option(CLUSTER.named("backups", "Backups").between(0, 4).only_with(VIEW_SERVICE))]
        pub backups: u32 = 1,
        /// On: a server writes each operation to disk. Off: a server that crashes loses its data, and only the other
        /// servers still have it.
        #[option(SAFETY.named("journal", "Journal"))]
        pub journal: bool = false,
        /// With a journal: how many records it holds.
        #[option(LIMITS.only_with(JOURNAL))]
        pub limits: Limits = Limits::Usual,
        /// The safety rules.
        #[options(RuleSet<Rule>)]
        pub rules: RuleSet<Rule> = RuleSet::default(),
        /// On: a new primary must have the data, and must copy it to the backups before answering clients. Off:
        /// acknowledged writes can be lost.
        #[option(SAFETY.named("state-transfer", "Transfer state").marked(JOINED_WITHOUT_STATE))]
        pub transfers_state: bool = true,
        /// How reads are answered. They can go through the backups, as writes do. Reads from the primary's memory can
        /// be stale after a view change. In a chain, it is the tail that answers from its memory.
        #[option(SAFETY.named("primary-reads", "Reads").marked(READ_FROM_MEMORY))]
        pub reads: Reads = Reads::InOrder,
        /// Which server in a chain replies to writes: the tail, which gets each write last, or the head, which replies
        /// before the others have the write.
        #[option(SAFETY.named("answered-by", "Chain replies").only_with(CHAIN))]
        pub answered_by: AnsweredBy = AnsweredBy::Tail,
    }
}

rules! {
    /// The safety rules of primary-backup and chain replication.
    pub enum Rule {
        /// On: a backup rejects messages from a primary of another view. Off: a primary that was replaced can still
        /// change the backups' data.
        ViewFencing = ("view-fencing", "Check views", "accepted a message from another view"),
    }
}

choices! {
    /// The path of operations from server to server.
    pub enum Form {
        /// From the primary to all backups at once.
        PrimaryBackup = ("primary-backup", "To all backups"),
        /// From the head to the next server, and so on to the tail.
        Chain = ("chain", "Along a chain"),
    }
}

choices! {
    /// In a chain: which server replies to writes.
    pub enum AnsweredBy {
        /// The tail, which is the last server to apply an operation.
        Tail = ("tail", "From the tail"),
        /// The head, as soon as it has applied the operation itself.
        Head = ("head", "From the head"),
    }
}

choices! {
    /// The source of views.
    pub enum Views {
        /// A view service that receives pings.
        Service = ("service", "View service"),
        /// An administrator, who announces views with epochs.
        External = ("external", "You"),
    }
}

choices! {
    /// How reads are answered.
    pub enum Reads {
        /// In order, like writes: once all backups have applied them or, in a chain, at the tail.
        InOrder = ("in-order", "Through the backups"),
        /// From the memory of a server that believes it is the primary or, in a chain, the tail. It may have been
        /// replaced.
        Local = ("local", "Primary's memory"),
    }
}

impl Options {
    /// Whether all requests, reads included, go to the head of a chain and are answered by the tail.
    pub fn reads_through_chain(&self) -> bool {
        self.form == Form::Chain && self.reads == Reads::InOrder
    }
}
