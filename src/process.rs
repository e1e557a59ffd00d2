//! Documents the trait that a protocol implements.

/// Your own protocol: the state of one server, and what it does on each event.
///
/// Every server runs the same type. [`Servers`] turns it into a store, and lets you state what to check. Clients send
/// the commands of the machine `M`, by default [puts and gets](crate::values::KVSOperation). With `impl Process<Lock>
/// for …`, they send those of your [`StateMachine`] `Lock`, which is then the specification of the protocol.
///
/// **A step may depend only on the state, the event and its [`Context`].** Then a run can be repeated and shrunk.
/// A hunt says so if a run doesn't repeat.
///
/// To test a library whose types aren't `Clone` or have no serde, use [`Servers::minimal`]. If it owns its storage,
/// give it a [`SharedDisk`](crate::disk::SharedDisk).
///
/// # What a server must expect
///
/// - Messages between servers take 20 to 60 ms without faults. They can be lost, late, reordered and duplicated.
/// - A request can reach any server, and arrives at most once. Any server may reply to it, so a server can forward it
///   with its [`RequestId`]. The client waits for one second. Then the outcome is unknown, which breaks no guarantee.
/// - A crash loses the state and the timers. Only what was [saved](Context::save) can survive.
///
/// To leave out faults that your protocol isn't meant to survive, use [`Hunt::without`](crate::Hunt::without).
/// [`Servers::retry_after`] changes how long clients wait. With [`Servers::retries`], they send a request again, and
/// servers get every copy.
///
/// # How far to trust a pass
///
/// A hunt samples runs, and proves nothing. Without invariants, it sees a mistake only if that reaches a client, which
/// can take several faults in a row. If the [`status`](Process::status) has a role, a term and a log, faults aim at the
/// leader, and [four standard invariants](kvs_process::store::invariant::ConsensusInvariants) are checked after each
/// step. An [invariant](Servers::invariant) of your own, such as "servers that have decided a key agree", shows other
/// mistakes at once. To learn how many [runs](crate::Hunt::runs) your protocol needs, declare its safety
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
