//! The client behind `kvs put`, `kvs get` and the other single requests.
//!
//! Each invocation of `kvs` is a new client with a random ID and no memory of earlier requests. But some stores need to
//! know what a write replaces: either the conflicting versions that the client has seen, or the key's version number.
//! With those stores, the client reads a key before writing it.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kvs_process::client::ClientNode;
use kvs_process::message::{Call, Message, Watch};
use kvs_process::model::{KVSOperation, KVSResponse, Key, OperationKind, Outcome};
use kvs_process::options::OptionValue;
use kvs_process::process::NodeId;
use kvs_process::routing::map::ShardMap;
use kvs_process::store::{Catalog, ClusterConfig, Node};
use kvs_sim::{Input, Refusal, Sim};

use crate::client::{discover, random_client_id, random_session};
use crate::host::{Inbox, InboxMessage, NodeHost, Transport};
use crate::network::{FaultInjection, PeerState, TcpNetwork};
use crate::secret::Secret;
use crate::{Error, Result, error};

/// How long a server may take to accept the client's connection. Slower servers are treated as down.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(300);

/// A client that runs on its caller's thread, and sends requests only to servers that were reachable when it connected.
pub(crate) struct ClientSession {
    config: ClusterConfig,
    shard_map: ShardMap,
    /// The IDs of the members, which no other cluster has.
    cluster: PeerState,
    id: NodeId,
    client: ClientNode,
    network: Arc<TcpNetwork>,
    inbox: Inbox,
}

impl ClientSession {
    /// Connects to the cluster of the servers at `addresses`. Requests go to the first of these servers that is up,
    /// unless their key belongs to another shard.
    pub(crate) fn open(addresses: &[String], secret: Secret, catalog: &Catalog) -> Result<Self> {
        let (cluster, contacted) = discover(addresses, &secret, catalog)?;
        let config = cluster.config.clone();
        let id = random_client_id();
        let (network, inboxes) = TcpNetwork::new(cluster, [id], secret, FaultInjection::Refused);
        network.join(contacted.state.clone());
        let inbox = inboxes.into_iter().next().ok_or_else(stopped_error)?;

        let reachable = network.reachable(CONNECT_TIMEOUT);
        // The process that just described the cluster is up, even if the new connection to it is slow.
        let is_up = |node| reachable.contains(&node) || contacted.nodes.contains(&node);
        let first = config
            .entry_points()
            .find(|node| contacted.nodes.contains(node))
            .unwrap_or(NodeId(0));
        let client = config
            .new_client(0)
            .in_session(random_session())
            .restricted_to(first, is_up);
        Ok(Self {
            shard_map: config.initial_shard_map(),
            config,
            cluster: contacted.state,
            id,
            client,
            network,
            inbox,
        })
    }

    pub(crate) fn config(&self) -> &ClusterConfig {
        &self.config
    }

    /// Returns the shards with all their servers. The client's own map has only those that were reachable.
    pub(crate) fn shard_map(&self) -> &ShardMap {
        &self.shard_map
    }

    pub(crate) fn has_same_cluster(&self, other: &Self) -> bool {
        self.cluster == other.cluster
    }

    /// Runs an operation. Fails if the store doesn't support it.
    pub(crate) fn call(&mut self, op: KVSOperation) -> Result<Outcome> {
        self.check_call(&op)?;
        if op == KVSOperation::GetAll {
            return self.read_all();
        }

        let servers = self.servers_to_read_before(&op);
        if let Some(key) = op.written()
            && !servers.is_empty()
        {
            let reads = servers.iter().map(|&to| Call {
                op: KVSOperation::Get(key.clone()),
                to,
            });
            let outcomes = self.run(reads.collect())?;
            // Give up if no read was answered: a write that doesn't know what it replaces could succeed without effect.
            if !outcomes.iter().any(|outcome| matches!(outcome, Outcome::Ok(_))) {
                return Ok(Outcome::Unavailable);
            }
        }

        let to = servers.first().copied().flatten();
        self.run(vec![Call { op, to }])?.pop().ok_or_else(stopped_error)
    }

    /// Runs a read that only this server may answer. It has a session of its own, which has seen nothing so far.
    pub(crate) fn read_at(&mut self, server: NodeId, op: KVSOperation) -> Result<Outcome> {
        self.check_call(&op)?;
        let pinned = self
            .config
            .new_client(0)
            .in_session(random_session())
            .restricted_to(server, |node| node == server);

        let usual = std::mem::replace(&mut self.client, pinned);
        let outcomes = self.run(vec![Call { op, to: Some(server) }]);
        self.client = usual;
        outcomes?.pop().ok_or_else(stopped_error)
    }

    /// Runs operations in order, such as the steps of a transaction, without adding any reads. Runs nothing unless the
    /// store supports all of them.
    pub(crate) fn call_all(&mut self, operations: Vec<KVSOperation>) -> Result<Vec<Outcome>> {
        operations.iter().try_for_each(|op| self.check_call(op))?;
        self.run(operations.into_iter().map(|op| Call { op, to: None }).collect())
    }

    /// Subscribes to changes of the keys that start with `prefix`, and passes each notification to `on_notice`. Runs
    /// until `on_notice` returns an error.
    pub(crate) fn subscribe(
        self,
        prefix: Key,
        on_notice: impl Fn(String) -> Result<()> + Send + Sync + 'static,
    ) -> Result<()> {
        let server = self.client.router().server(0).ok_or_else(stopped_error)?;
        let watch = Arc::new(Watch {
            server,
            prefix,
            is_on: true,
        });
        self.check("subscribe", |client| Input::Watch {
            client,
            watch: watch.clone(),
        })?;
        self.inbox
            .sender
            .send(InboxMessage {
                from: NodeId::OUTSIDE,
                message: Message::Watch(watch),
            })
            .map_err(|_| stopped_error())?;

        let transport = SessionTransport::new(self.network, Box::new(on_notice));
        let host = NodeHost::new(self.id, Node::Client(self.client), transport.clone());
        host.run_until(&self.inbox.receiver, || transport.results().failure.is_some())
            .map_err(|why| error(why.to_string()))?;
        match transport.results().failure.take() {
            Some(failure) => Err(failure),
            None => Ok(()),
        }
    }

    /// Returns the servers from which the client has to read a key before writing it, to learn which versions the write
    /// replaces. The write is then sent to the first server in the list. The list is empty if no read is needed.
    fn servers_to_read_before(&self, op: &KVSOperation) -> Vec<Option<NodeId>> {
        let (KVSOperation::Put(key, _) | KVSOperation::Delete(key)) = op else {
            return Vec::new();
        };
        let has_siblings = self.config.values.merging().is_some();
        if !has_siblings && !self.config.supports(OperationKind::ConditionalPut) {
            return Vec::new();
        }

        let router = self.client.router();
        let shard = router.shard(key);
        let first = router.server(shard);
        let mut servers = vec![self.pinned_server(shard)];
        if matches!(op, KVSOperation::Delete(_)) {
            // A delete removes only the versions that the client has seen. The first replica may not have every version
            // yet, so read from the other replicas too.
            let replicas = &router.map().view().shards[shard].nodes;
            servers.extend(replicas.iter().copied().map(Some).filter(|node| *node != first));
        }
        servers
    }

    /// Returns the server that a read and the following write must name in order to reach the same replica. A client
    /// that fails over needs none: it writes to the replica that has answered the read, and a name would hold it back.
    fn pinned_server(&self, shard: usize) -> Option<NodeId> {
        let router = self.client.router();
        router.server(shard).filter(|_| !router.fails_over())
    }

    /// Fails if the store doesn't support an operation.
    pub(crate) fn check_call(&self, op: &KVSOperation) -> Result<()> {
        // Such a store would confirm the put, and keep the value forever.
        if matches!(op, KVSOperation::PutFor(..))
            && self.config.option("expiration") == Some(OptionValue::Switch(false))
        {
            return Err(error(format!("{op}: --ttl needs a cluster with expiration=on")));
        }

        let call = Arc::new(Call {
            op: op.clone(),
            to: None,
        });
        self.check(&op.to_string(), |client| Input::Call { client, call })
    }

    /// Rejects a request that the simulator would reject for this store. Servers rely on this check: they might
    /// acknowledge an unsupported request without doing anything.
    fn check(&self, request: &str, input: impl FnOnce(NodeId) -> Input) -> Result<()> {
        let client = self.config.client_ids().next().ok_or_else(stopped_error)?;
        let any_seed = 0;
        let sim = Sim::new(&self.config, any_seed, &mut ());
        let input = input(client);
        sim.check(&input).map_err(|refusal| {
            let store = self.config.name();
            let why = explain_refusal(&refusal, &input);
            error(format!("{request}: the cluster runs {store}, and {why}"))
        })
    }

    /// Reads all keys from every shard, and merges the results.
    fn read_all(&mut self) -> Result<Outcome> {
        let shards = self.client.router().map().view().shards.len();
        let is_sharded = shards > 1;
        let calls = (0..shards)
            .map(|shard| Call {
                op: KVSOperation::GetAll,
                to: if is_sharded {
                    self.client.router().server(shard)
                } else {
                    None
                },
            })
            .collect();

        let mut all = Vec::new();
        for outcome in self.run(calls)? {
            match outcome {
                Outcome::Ok(KVSResponse::All { items, .. }) if is_sharded => all.extend(items.iter().cloned()),
                // Return the outcome unchanged. Either there is only one shard and nothing to merge, or this shard
                // failed, and then the whole read fails.
                other => return Ok(other),
            }
        }

        all.sort_by(|one, other| one.key.cmp(&other.key));
        Ok(Outcome::Ok(KVSResponse::Items(all.into())))
    }

    /// Runs the client node on this thread until each of the calls has an outcome.
    fn run(&mut self, calls: Vec<Call>) -> Result<Vec<Outcome>> {
        let count = calls.len();
        for call in calls {
            let envelope = InboxMessage {
                from: NodeId::OUTSIDE,
                message: Message::Invoke(Arc::new(call)),
            };
            self.inbox
                .sender
                .try_send(envelope)
                .map_err(|_| error(format!("{count} steps are too many for one command")))?;
        }

        let transport = SessionTransport::new(self.network.clone(), Box::new(|_| Ok(())));
        let host = NodeHost::new(self.id, Node::Client(self.client.clone()), transport.clone());
        let node = host
            .run_until(&self.inbox.receiver, || transport.results().outcomes.len() == count)
            .map_err(|why| error(why.to_string()))?;
        // Keep what the client has learned, such as the versions that it has read.
        if let Node::Client(client) = node {
            self.client = client;
        }
        Ok(std::mem::take(&mut transport.results().outcomes))
    }
}

/// Rewords the simulator's refusal for the command line, to complete the sentence "the cluster runs raft, and …".
fn explain_refusal(refusal: &Refusal, input: &Input) -> String {
    // If only an option of `put` is at fault, name that option.
    if let Input::Call { call, .. } = input
        && *refusal != Refusal::NoKeys
    {
        match call.op {
            KVSOperation::PutIf(..) if *refusal == Refusal::NoVersions => {
                return "this store has no versions: --if-version needs the store versioned".into();
            }
            KVSOperation::PutIf(..) => return "--if-version needs the store versioned".into(),
            KVSOperation::PutFor(..) => return "its values don't expire: --ttl needs the store rabia".into(),
            _ => {}
        }
    }

    match refusal {
        Refusal::NoKeys => "it keeps a counter or a set: use add and read".into(),
        Refusal::NeedsKeyless => "that needs the store replicated with values=counter or values=set".into(),
        Refusal::NoTransactions => "that needs the store transactions".into(),
        Refusal::UnsupportedOperation | Refusal::NoCas | Refusal::NoNotifications => {
            "it doesn't support that; see kvs --help".into()
        }
        other => other.to_string(),
    }
}

fn stopped_error() -> Error {
    error("the client has stopped")
}

#[derive(Default)]
struct SessionResults {
    outcomes: Vec<Outcome>,
    /// The error that ends a subscription.
    failure: Option<Error>,
}

/// Sends a client's requests, and collects what it reports to its user.
struct SessionTransport {
    network: Arc<TcpNetwork>,
    results: Mutex<SessionResults>,
    on_notice: NoticeHandler,
}

/// Called with the description of each change to a subscribed key.
type NoticeHandler = Box<dyn Fn(String) -> Result<()> + Send + Sync>;

impl SessionTransport {
    fn new(network: Arc<TcpNetwork>, on_notice: NoticeHandler) -> Arc<Self> {
        Arc::new(Self {
            network,
            results: Mutex::default(),
            on_notice,
        })
    }

    fn results(&self) -> MutexGuard<'_, SessionResults> {
        self.results.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Transport for SessionTransport {
    fn send(&self, from: NodeId, to: NodeId, message: Message) {
        if to != NodeId::OUTSIDE {
            self.network.send(from, to, message);
            return;
        }
        match message {
            Message::Returned(returned) => self.results().outcomes.push(returned.outcome.clone()),
            Message::Noticed(noticed) => {
                if let Err(why) = (self.on_notice)(noticed.notice.to_string()) {
                    self.results().failure = Some(why);
                }
            }
            _ => {}
        }
    }
}
