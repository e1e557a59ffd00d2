//! The client behind `kvs put` and the other requests.
//!
//! Each call of the command is a new client with a random ID, and keeps nothing. But some stores need to know what a
//! write replaces: the conflicting versions that its client has read, or the version of the key. There, the client
//! reads a key before it writes it.

use std::sync::mpsc::{Receiver, SyncSender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kvs_process::client::ClientNode;
use kvs_process::message::{Call, Message, Watch};
use kvs_process::model::{KVSOperation, KVSResponse, Key, OperationKind, Outcome};
use kvs_process::process::NodeId;
use kvs_process::store::{Catalog, ClusterConfig, Node};
use kvs_sim::{Input, Refusal, Sim};

use crate::client::{find, new_id, new_session};
use crate::host::{Envelope, Host, Transport};
use crate::network::Network;
use crate::seal::Secret;
use crate::{Error, Result, error};

/// How long servers may take to accept the client's connections. It doesn't send requests to those that take longer.
const PATIENCE: Duration = Duration::from_millis(300);

/// A client that runs on the thread of its caller, and asks only servers that are up.
pub(crate) struct Session {
    config: ClusterConfig,
    id: NodeId,
    client: ClientNode,
    network: Arc<Network>,
    calls: SyncSender<Envelope>,
    inbox: Receiver<Envelope>,
}

impl Session {
    /// Connects to the cluster of these servers. Requests go to the first of them that is up, if it has the key.
    pub(crate) fn open(addresses: &[String], secret: Option<Secret>, catalog: &Catalog) -> Result<Self> {
        let (cluster, contacted) = find(addresses, secret.as_ref(), catalog)?;
        let (config, id) = (cluster.config.clone(), new_id());
        let (network, inboxes) = Network::join(cluster, [id], secret, false);
        let (calls, inbox) = inboxes.into_iter().next().ok_or_else(stopped)?;
        let reachable = network.reachable(PATIENCE);
        // The contacted server is up, even if the connection takes longer.
        let is_up = |node| reachable.contains(&node) || contacted.contains(&node);
        let first = config.asked_ids().find(|node| contacted.contains(node)).unwrap_or(NodeId(0));
        let client = config.new_client(0).in_session(new_session()).asking(first, is_up);
        Ok(Self { config, id, client, network, calls, inbox })
    }

    pub(crate) fn config(&self) -> &ClusterConfig {
        &self.config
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
            let read = |server: &NodeId| Call { op: KVSOperation::Get(key.clone()), to: Some(*server) };
            // A write that doesn't know what it replaces could succeed without effect.
            if !self.run(servers.iter().map(read).collect())?.iter().any(|read| matches!(read, Outcome::Ok(_))) {
                return Ok(Outcome::Unavailable);
            }
        }
        self.run(vec![Call { op, to: servers.first().copied() }])?.pop().ok_or_else(stopped)
    }

    /// Runs operations as they are, one after the other, such as those of a transaction. Runs none if the store doesn't
    /// support one of them.
    pub(crate) fn call_all(&mut self, operations: Vec<KVSOperation>) -> Result<Vec<Outcome>> {
        operations.iter().try_for_each(|op| self.check_call(op))?;
        self.run(operations.into_iter().map(|op| Call { op, to: None }).collect())
    }

    /// Subscribes to changes of the keys with this prefix, and passes each notice to `act` until that fails.
    pub(crate) fn subscribe(
        self,
        prefix: Key,
        act: impl Fn(String) -> Result<()> + Send + Sync + 'static,
    ) -> Result<()> {
        let watch =
            Arc::new(Watch { server: self.client.router().server(0).ok_or_else(stopped)?, prefix, is_on: true });
        self.check("subscribe", |client| Input::Watch { client, watch: watch.clone() })?;
        let reports = Arc::new(Reports { network: self.network, ended: Mutex::default(), act: Box::new(act) });
        self.calls.send(Envelope { from: NodeId::OUTSIDE, message: Message::Watch(watch) }).map_err(|_| stopped())?;
        let host = Host::new(self.id, Node::Client(self.client), reports.clone());
        host.run_until(&self.inbox, || reports.ended().failure.is_some()).map_err(|why| error(why.to_string()))?;
        reports.ended().failure.take().map_or(Ok(()), Err)
    }

    /// Returns the servers from which a write must read its key first. The write goes to the first of them.
    fn servers_to_read_before(&self, op: &KVSOperation) -> Vec<NodeId> {
        let (KVSOperation::Put(key, _) | KVSOperation::Delete(key)) = op else { return Vec::new() };
        let has_siblings = self.config.values.merging().is_some();
        if !has_siblings && !self.config.takes(OperationKind::ConditionalPut) {
            return Vec::new();
        }
        let (router, is_delete) = (self.client.router(), matches!(op, KVSOperation::Delete(_)));
        let shard = router.shard(key);
        let first = router.server(shard);
        // A deletion would do nothing if the first replica hasn't got the value yet.
        let others = router.map().view().shards[shard].nodes.iter().filter(|node| is_delete && Some(**node) != first);
        first.into_iter().chain(others.copied()).collect()
    }

    fn check_call(&self, op: &KVSOperation) -> Result<()> {
        let call = Arc::new(Call { op: op.clone(), to: None });
        self.check(&op.to_string(), |client| Input::Call { client, call })
    }

    /// Refuses what the simulator refuses. Servers rely on that: they could say ok, and do nothing.
    fn check(&self, request: &str, input: impl FnOnce(NodeId) -> Input) -> Result<()> {
        let client = self.config.client_ids().next().ok_or_else(stopped)?;
        Sim::new(&self.config, 0, &mut ()).check(&input(client)).map_err(|refusal| {
            let why = match refusal {
                Refusal::NoKeys => "it keeps a counter or a set: use add and read".into(),
                Refusal::NeedsKeyless => "that needs the store gossip with values=counter or values=set".into(),
                Refusal::NoTransactions => "that needs the store transactions".into(),
                Refusal::NoCommand | Refusal::NoCas | Refusal::NoNotifications => {
                    "it doesn't support that; see kvs --help".into()
                }
                other => other.to_string(),
            };
            error(format!("{request}: the cluster runs {}, and {why}", self.config.info().common_name()))
        })
    }

    fn read_all(&mut self) -> Result<Outcome> {
        let shards = self.client.router().map().view().shards.len();
        let server = |shard| if shards > 1 { self.client.router().server(shard) } else { None };
        let calls = (0..shards).map(|shard| Call { op: KVSOperation::GetAll, to: server(shard) }).collect();
        let mut all = Vec::new();
        for outcome in self.run(calls)? {
            match outcome {
                Outcome::Ok(KVSResponse::All { items, .. }) if shards > 1 => all.extend(items.iter().cloned()),
                // The reply of the only shard, or the failure of one without which the result would be wrong.
                other => return Ok(other),
            }
        }
        all.sort_by(|one, other| one.key.cmp(&other.key));
        Ok(Outcome::Ok(KVSResponse::Items(all.into())))
    }

    fn run(&mut self, calls: Vec<Call>) -> Result<Vec<Outcome>> {
        let count = calls.len();
        for call in calls {
            let envelope = Envelope { from: NodeId::OUTSIDE, message: Message::Invoke(Arc::new(call)) };
            self.calls.try_send(envelope).map_err(|_| error(format!("{count} steps are too many for one command")))?;
        }
        let reports = Reports { network: self.network.clone(), ended: Mutex::default(), act: Box::new(|_| Ok(())) };
        let reports = Arc::new(reports);
        let host = Host::new(self.id, Node::Client(self.client.clone()), reports.clone());
        let end = host.run_until(&self.inbox, || reports.ended().outcomes.len() == count);
        if let Node::Client(client) = end.map_err(|why| error(why.to_string()))? {
            self.client = client;
        }
        Ok(std::mem::take(&mut reports.ended().outcomes))
    }
}

fn stopped() -> Error {
    error("the client has stopped")
}

#[derive(Default)]
struct Ended {
    outcomes: Vec<Outcome>,
    /// The error that ends a subscription.
    failure: Option<Error>,
}

/// Sends a client's requests, and collects what it reports to its user.
struct Reports {
    network: Arc<Network>,
    ended: Mutex<Ended>,
    /// Handles a notice about a change.
    act: Box<dyn Fn(String) -> Result<()> + Send + Sync>,
}

impl Reports {
    fn ended(&self) -> MutexGuard<'_, Ended> {
        self.ended.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Transport for Reports {
    fn send(&self, from: NodeId, to: NodeId, message: Message) {
        match message {
            _ if to != NodeId::OUTSIDE => self.network.send(from, to, message),
            Message::Returned(returned) => self.ended().outcomes.push(returned.outcome.clone()),
            Message::Noticed(noticed) => {
                if let Err(why) = (self.act)(noticed.notice.to_string()) {
                    self.ended().failure = Some(why);
                }
            }
            _ => {}
        }
    }
}
