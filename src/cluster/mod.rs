//! Runs a store step by step, under the control of a test.
//!
//! A [`Cluster`] turns each call into an input for the simulator, and checks the store's invariants after every step.
//! It lends out two handles: a [`Client`] sends requests, and [`Messages`] interferes with the network. `built_in` adds
//! the methods that exist only for particular value types, and `simulation` has the private ones that drive the
//! simulator.

#[cfg(feature = "stores")]
mod built_in;
mod client;
mod messages;
mod simulation;

use std::marker::PhantomData;
use std::time::Duration;

use kvs_explain::contents;
use kvs_process::message::{Message, Notice};
use kvs_process::status::ServerStatus;
use kvs_process::store::guard::watch;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{Names, Node};
use kvs_process::time::{Span, Time};
use kvs_search::explore::{CheckTarget, RunCheck};
use kvs_sim::check::{CheckedRun, RECOVERY_TIME, Violation, catching_up_time, count_distinct_states, have_caught_up};
use kvs_sim::world::Observer;
use kvs_sim::{Input, Links, Recording, Runner};

pub use self::client::Client;
pub use self::messages::Messages;
use crate::erased_store::ErasedStore;
use crate::{Error, Guarantee, NodeId, Process, Seed, StateMachine, Testable};

/// The number of client nodes. All are created at the start, and [`Cluster::client`] assigns them to names.
const CLIENTS_MAX: u32 = 8;

/// A simulated cluster of a store with values `V`, which you drive step by step. `P` is your [`Process`], if the store
/// has one.
///
/// Time is simulated, and only passes inside methods that wait for something. A simulated minute takes milliseconds.
///
/// The servers are `NodeId(0)`, `NodeId(1)`, …. Reports call them `S1`, `S2`, …, or by their roles and shards, and
/// [`node`](Self::node) finds a server by such a name.
///
/// ```
/// use kvs_zoo::backend::Gossip;
/// use kvs_zoo::prelude::*;
/// use kvs_zoo::values::Siblings;
///
/// let store = KVSServer::<Siblings, _, _>::new(Gossip::default(), RoundRobin);
/// let mut cluster = Cluster::new(&store, Seed(1))?;
///
/// cluster.cut([NodeId(0)], [NodeId(1), NodeId(2)])?;
/// cluster.client("Alice").at(NodeId(0)).put("cart", "milk")?;
/// cluster.client("Bob").at(NodeId(1)).put("cart", "eggs")?;
/// cluster.heal()?;
/// cluster.settle()?;
/// assert_eq!(cluster.client("Bob").get("cart")?, ["eggs", "milk"]);
/// # Ok::<(), Error>(())
/// ```
///
/// # Errors
///
/// Any call returns [`Error::Invalid`] for an unknown server ID, or for a step that isn't possible now, such as a
/// restart of a server that is up. It returns [`Error::Failed`] if the store panics or breaks its laws or invariants.
pub struct Cluster<V, P = ()> {
    store: ErasedStore,
    runner: Runner,
    checks: RunCheck,
    /// The names that reports use for the nodes, such as `S1`.
    names: Names,
    /// The names of the clients so far, in the order of their nodes.
    clients: Vec<String>,
    notices: NoticeLog,
    types: PhantomData<fn() -> (V, P)>,
}

impl<V, P> Cluster<V, P> {
    /// Starts the servers of a store.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if an option is unknown or the settings don't fit together, and [`Error::Failed`] if
    /// a server panics or breaks an invariant as it boots.
    pub fn new(store: &impl Testable<Values = V, Server = P>, seed: Seed) -> Result<Self, Error> {
        let store = store.erase();
        let config = store.config(CLIENTS_MAX)?;
        let names = Names::new(&config);
        let mut checks = RunCheck::for_invariants(&config);
        let runner = with_watchdog(seed.0, || Runner::new(Recording::new(config, seed.0), &mut checks));

        let notices = NoticeLog::default();
        let mut cluster = Self {
            store,
            runner,
            checks,
            names,
            clients: Vec::new(),
            notices,
            types: PhantomData,
        };
        with_watchdog(seed.0, || cluster.check_step())?;
        Ok(cluster)
    }

    /// Stops checking the servers' internal state: invariants, and laws such as those of a CRDT's merge. The run can
    /// then go on until a mistake reaches a client.
    #[must_use]
    pub fn without_invariants(self) -> Self {
        Self {
            checks: RunCheck::new(CheckTarget::Assertions, self.runner.config()),
            ..self
        }
    }

    /// Returns the client called `name`, creating it on first use. You can choose any names, but a cluster has at most
    /// eight clients. Reports call them `C1`, `C2`, … in the order of their first use.
    pub fn client(&mut self, name: &str) -> Client<'_, V, P> {
        let index = match self.clients.iter().position(|known| known == name) {
            Some(index) => index,
            None => {
                self.clients.push(name.into());
                self.clients.len() - 1
            }
        };
        let node = self
            .runner
            .config()
            .client_ids()
            .nth(index)
            .ok_or_else(|| Error::Invalid(format!("{name} is one client too many: a cluster has {CLIENTS_MAX}")));
        Client::new(self, node)
    }

    /// Cuts all links between two groups of servers. Clients still reach both.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if a group is empty, or has an unknown server ID.
    pub fn cut(
        &mut self,
        some: impl IntoIterator<Item = NodeId>,
        others: impl IntoIterator<Item = NodeId>,
    ) -> Result<(), Error> {
        let some = some
            .into_iter()
            .map(|server| self.check_server_id(server))
            .collect::<Result<_, _>>()?;
        let others = others
            .into_iter()
            .map(|server| self.check_server_id(server))
            .collect::<Result<_, _>>()?;
        self.act(Input::Cut(Links::Between(vec![some, others])))
    }

    /// Heals all links.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Failed`] if the run has already failed, as after a panic in your code.
    pub fn heal(&mut self) -> Result<(), Error> {
        self.act(Input::HealAll)
    }

    /// Returns a selection of all messages. Narrow it down, and then hold, drop or repeat the messages in it, as in
    /// `cluster.messages().from(NodeId(0)).kind("Vote").hold()`.
    pub fn messages(&mut self) -> Messages<'_, V, P> {
        Messages::new(self)
    }

    /// Returns the server whose [status](crate::Process::status) says that it is the leader. If several servers say so,
    /// returns the one with the highest term.
    pub fn leader(&self) -> Option<NodeId> {
        with_watchdog(self.seed(), || self.runner.leader())
    }

    /// Returns the [status](crate::Process::status) of a server. It is empty while the server is down.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if there is no such server.
    pub fn status(&self, server: NodeId) -> Result<ServerStatus<'_>, Error> {
        Ok(self.status_of(self.check_server_id(server)?))
    }

    /// Immediately fires the server's pending timer whose [kind](crate::Process::describe_timer) is `timer`. `timer`
    /// can also name one of the server's [actions](crate::Process::actions), which is then triggered.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if there is no such server, or if it has no such timer or action now. Returns
    /// [`Error::Failed`] if your code panics or breaks its laws or invariants.
    pub fn fire(&mut self, server: NodeId, timer: &str) -> Result<(), Error> {
        self.act(Input::Fire {
            node: self.check_server_id(server)?,
            timer: timer.into(),
        })
    }

    /// Crashes a server. It loses its memory, and the writes that are not on its disk yet.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if there is no such server, or if it is already down.
    pub fn crash(&mut self, server: NodeId) -> Result<(), Error> {
        self.act(Input::Crash(self.check_server_id(server)?))
    }

    /// Starts a server that has crashed.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if there is no such server, or if it is up. Returns [`Error::Failed`] if it panics or
    /// breaks an invariant as it boots.
    pub fn restart(&mut self, server: NodeId) -> Result<(), Error> {
        self.act(Input::Restart(self.check_server_id(server)?))
    }

    /// Stops a server for a while. Its messages and timers wait.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if there is no such server, or if it is down or already paused.
    pub fn pause(&mut self, server: NodeId) -> Result<(), Error> {
        self.act(Input::Pause(self.check_server_id(server)?))
    }

    /// Lets a paused server continue.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if there is no such server, or if it isn't paused.
    pub fn resume(&mut self, server: NodeId) -> Result<(), Error> {
        self.act(Input::Resume(self.check_server_id(server)?))
    }

    /// Makes the spare shard that contains `server` join a [`Sharded`](crate::backend::Sharded) store. Keys then begin
    /// to move to the new shard.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if there is no such server, or if the store has fixed shards or members.
    pub fn join(&mut self, server: NodeId) -> Result<(), Error> {
        let server = self.check_server_id(server)?;
        let input = self
            .runner
            .sim()
            .membership_change(&[server], true)
            .map_err(Error::invalid)?;
        self.act(input)
    }

    /// Removes a server from its shard. When a shard's last server has left, its keys move to the other shards. If the
    /// servers of a shard replicate a state machine, they all leave together.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if the store has fixed shards or members, or if no server would be left.
    pub fn leave(&mut self, server: NodeId) -> Result<(), Error> {
        let server = self.check_server_id(server)?;
        let input = self
            .runner
            .sim()
            .membership_change(&[server], false)
            .map_err(Error::invalid)?;
        self.act(input)
    }

    /// Lets simulated time pass.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Failed`] if your code panics or breaks its laws or invariants meanwhile.
    pub fn run_for(&mut self, duration: Duration) -> Result<(), Error> {
        self.run_until(self.runner.now() + Span::from(duration))
    }

    /// Lets time pass until all replicas that are up have equal data.
    ///
    /// Some stores don't promise that their servers become equal, such as those with a [`Process`](crate::Process) of
    /// your own. For them, this simply lets five seconds pass.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Diverged`] if the replicas still differ after enough time to converge, and
    /// [`Error::Failed`] if your code panics or breaks its laws or invariants.
    pub fn settle(&mut self) -> Result<(), Error> {
        const POLL_INTERVAL: Span = Span::from_ms(500);

        let config = self.runner.config();
        let should_converge = config.has_comparable_replicas() || config.acts_as_one_copy() || config.has_views();
        if !should_converge {
            return self.run_until(self.runner.now() + RECOVERY_TIME);
        }

        let deadline = self.runner.now() + catching_up_time(config);
        loop {
            self.run_until(self.runner.now() + POLL_INTERVAL)?;
            if have_caught_up(&CheckedRun::so_far(&self.runner)) || self.runner.now() > deadline {
                break;
            }
        }

        self.checks
            .judge(&self.runner)
            .map_err(|violation| self.failure(violation))?;
        let distinct_states = count_distinct_states(self.runner.world());
        if distinct_states <= 1 {
            Ok(())
        } else {
            Err(Error::Diverged)
        }
    }

    /// Checks a guarantee on all that has happened so far. [`Hunt::check`](crate::Hunt::check) lists the guarantees.
    ///
    /// # Errors
    ///
    /// - [`Error::Failed`] describes the run if it breaks the guarantee.
    /// - [`Error::Invalid`] says that the guarantee doesn't apply to the store or can't be decided, or that no request
    ///   was answered.
    pub fn check(&self, guarantee: Guarantee) -> Result<(), Error> {
        with_watchdog(self.seed(), || self.check_replay(guarantee))
    }

    /// Creates an [`Error::Failed`] with `reason` and a description of the run so far. Use this when one of your own
    /// checks fails.
    pub fn fail(&self, reason: impl Into<String>) -> Error {
        with_watchdog(self.seed(), || {
            self.failure(Violation::user_written("expectation", reason.into()))
        })
    }

    /// Returns the simulated time since the start.
    pub fn now(&self) -> Duration {
        Duration::from_micros(self.runner.now().as_us())
    }

    /// Returns all servers, whatever their role.
    pub fn servers(&self) -> Vec<NodeId> {
        self.runner.config().server_ids().collect()
    }

    /// Returns the server that reports call by this name, such as `S1`, or `B2` in a sharded store.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if there is no such server.
    pub fn node(&self, name: &str) -> Result<NodeId, Error> {
        let node = self
            .names
            .node(name)
            .filter(|node| self.runner.config().is_server(*node));
        node.ok_or_else(|| {
            let names: Vec<_> = self.servers().into_iter().map(|server| self.name(server)).collect();
            Error::Invalid(format!("there is no server {name}, only {}", names.join(", ")))
        })
    }

    /// Returns the name by which reports call a server.
    pub fn name(&self, server: NodeId) -> &str {
        self.names.name(server)
    }

    /// Returns the data of a server as text: a line such as `x = 1` for each key, or for each field if the server is a
    /// `Process` of your own. Empty while the server is down.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if there is no such server.
    pub fn contents(&self, server: NodeId) -> Result<Vec<String>, Error> {
        with_watchdog(self.seed(), || {
            Ok(contents(self.runner.world(), self.check_server_id(server)?))
        })
    }

    /// Returns the ID unchanged, or an error if there is no such server.
    fn check_server_id(&self, server: NodeId) -> Result<NodeId, Error> {
        let servers = self.runner.config().servers;
        if server.0 >= servers {
            let last = servers - 1;
            return Err(Error::Invalid(format!(
                "there is no server NodeId({}): the last is NodeId({last})",
                server.0
            )));
        }
        Ok(server)
    }

    /// Returns the node of a server that is up.
    fn running_node(&self, server: NodeId) -> Result<&Node, Error> {
        if !self.runner.world().is_up(self.check_server_id(server)?) {
            return Err(Error::Invalid(format!("{} is down", self.name(server))));
        }
        Ok(self.runner.world().node(server))
    }

    fn seed(&self) -> u64 {
        self.runner.recording().seed
    }

    fn status_of(&self, server: NodeId) -> ServerStatus<'_> {
        with_watchdog(self.seed(), || self.runner.world().node(server).status())
    }
}

impl<M: StateMachine, P: Process<M>> Cluster<M, P> {
    /// Returns the instance of your `Process` that runs on `server`.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if there is no such server, or if it is down.
    pub fn server(&self, server: NodeId) -> Result<&P, Error> {
        let process = self.running_node(server)?.get();
        process.ok_or_else(|| Error::Invalid(format!("{} doesn't run your process", self.name(server))))
    }
}

/// The change notifications that the test hasn't fetched yet, each with the client that received it.
#[derive(Default)]
struct NoticeLog(Vec<(NodeId, Notice)>);

impl Observer for NoticeLog {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        if let WorldEvent::ToOutside {
            node,
            message: Message::Noticed(noticed),
        } = event
        {
            self.0.push((node, noticed.notice.clone()));
        }
    }
}

/// Runs `code` under the [watchdog](watch), which reports if the user's code hangs. The report identifies the cluster
/// by `seed`. Use this around anything that may call the user's code.
fn with_watchdog<T>(seed: u64, code: impl FnOnce() -> T) -> T {
    watch(format!("the cluster with seed {seed}"), code)
}
