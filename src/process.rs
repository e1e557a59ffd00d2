//! Documents the trait that a protocol implements.

/// Your own protocol: the state of one server, and what it does on each event.
///
/// Every server runs the same type. [`Servers`] turns that type into a store, and lets you state what to check.
///
/// Clients send the commands of the state machine `M`, which by default are [puts and
/// gets](crate::values::KVSOperation). To use other commands, write a [`StateMachine`], say `Lock`, and implement
/// `Process<Lock>`. `Lock` then serves as the specification of your protocol.
///
/// **A step may depend only on the state, the event and its [`Context`].** This is what lets a run be repeated and
/// shrunk. A hunt reports it if a run turns out to be nondeterministic.
///
/// To test a library whose types don't implement `Clone` or serde's traits, use [`Servers::minimal`]. If the library
/// needs to own its storage, give it a [`SharedDisk`](crate::disk::SharedDisk).
///
/// # What a server must expect
///
/// - Messages between servers take 20 to 60 ms without faults. They can be lost, late, reordered and duplicated.
/// - A request can reach any server, and arrives at most once. Any server may send the reply, so a server can forward
///   the request along with its [`RequestId`]. If no reply comes within one second, the client treats the outcome as
///   unknown, which doesn't break any guarantee.
/// - A crash loses the state and the timers. Only what was [saved](Context::save) can survive.
///
/// To leave out faults that your protocol isn't meant to survive, use [`Hunt::without`](crate::Hunt::without).
/// [`Servers::retry_after`] changes how long clients wait. With [`Servers::retries`], they send a request again, and
/// servers get every copy.
///
/// # How far to trust a pass
///
/// A hunt only samples runs, so a pass is not a proof. Without invariants, a hunt only notices a mistake once it
/// affects a client, which can take several faults in a row.
///
/// You can help it find mistakes sooner. If your [`status`](Process::status) includes a role, a term and a log, the
/// hunt aims its faults at the leader, and checks [four standard
/// invariants](kvs_process::store::invariant::ConsensusInvariants) after each step. An [invariant](Servers::invariant)
/// of your own, such as "servers that have decided a key agree", catches other mistakes as soon as they happen.
///
/// To learn how many [runs](crate::Hunt::runs) your protocol needs, declare its safety
/// [`rules!`](crate::options::rules), switch one off with [`Servers::without_rule`], and see how soon a hunt finds a
/// failure.
///
/// # Example
///
/// ```
/// use kvs_zoo::prelude::*;
///
/// /// Each server replies at once, and sends writes on to the others.
/// #[derive(Clone, Debug)]
/// struct Eager { data: KeyValue }
///
/// #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
/// enum Message { Replicate(KVSOperation) }
///
/// impl Process for Eager {
///     type Message = Message;
///     type Timer = ();
///     type Options = ();
///
///     fn boot(_cx: &mut Context<'_, Self>) -> Self {
///         Self { data: KeyValue::default() }
///     }
///
///     fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
///         cx.reply(id, self.data.apply_command(&op));
///         if let KVSOperation::Put(..) = op {
///             cx.broadcast(Message::Replicate(op));
///         }
///     }
///
///     fn on_message(&mut self, _from: NodeId, Message::Replicate(op): Message, _cx: &mut Context<'_, Self>) {
///         self.data.apply_command(&op);
///     }
/// }
///
/// let store = Servers::<Eager>::new(3);
/// let error = hunt(&store).without(Fault::Crash).check(Guarantee::Linearizability).unwrap_err();
/// assert_eq!(error.failure().unwrap().name(), "Linearizable");
/// println!("{error}"); // A get overtakes `Replicate`.
/// ```
#[doc(inline)]
pub use kvs_process::process::Process;

#[cfg(doc)]
use crate::{Context, RequestId, Servers, StateMachine};
