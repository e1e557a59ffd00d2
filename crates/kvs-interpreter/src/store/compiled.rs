//! Type-erased access to the compiled version of an interpreted process.
//!
//! When the reader edits an existing store, only its event handlers are interpreted. Statuses, labels and invariants
//! still come from compiled code. To use that code, the interpreter encodes a value with `postcard`, and
//! [`CompiledProcess`] decodes the bytes as the compiled type.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::fmt::Debug;
use core::marker::PhantomData;

use kvs_process::data::{Data, to_bytes};
use kvs_process::message::{PeerMessage, Timer};
use kvs_process::options::{OptionSpec, Options, SafetyRule};
use kvs_process::process::Process;
use kvs_process::status::{ServerStatus, ServerValues};
use kvs_process::store::invariant::InvariantResult;
use kvs_process::store::{AnyProtocol, ProcessOptions, ProcessProtocol};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// The operations that need to know the types of a compiled [`Process`].
pub(super) trait CompiledProcess: Sync {
    fn decode_state(&self, bytes: &[u8]) -> Option<Arc<dyn InspectState>>;
    fn decode_message(&self, bytes: &[u8]) -> Option<PeerMessage>;
    fn decode_timer(&self, bytes: &[u8]) -> Option<Timer>;
    /// Encodes the option values of `protocol` as the process's `Options` type.
    fn encode_options(&self, protocol: &dyn Options) -> Vec<u8>;
    /// Returns the options that turn the store's safety rules on and off, in the order in which the rules are declared.
    fn rules(&self) -> &'static [OptionSpec];
    /// Checks the invariants of `protocol` on states that [`Self::decode_state`] has returned.
    fn check_invariants(&self, protocol: &AnyProtocol, servers: &[&dyn InspectState]) -> InvariantResult;
}

/// A server's state in a form that figures and checkers can inspect.
pub(super) trait InspectState: Any + Debug + Send + Sync {
    fn status(&self) -> ServerStatus<'_>;
    fn values(&self) -> ServerValues<'_>;
    /// Returns the encoding of each timer in [`Process::actions`].
    fn encoded_actions(&self) -> Vec<Vec<u8>>;
}

impl<P: Process<Timer: Serialize>> InspectState for P {
    fn status(&self) -> ServerStatus<'_> {
        Process::status(self)
    }

    fn values(&self) -> ServerValues<'_> {
        Process::values(self)
    }

    fn encoded_actions(&self) -> Vec<Vec<u8>> {
        self.actions().iter().map(to_bytes).collect()
    }
}

/// Implements [`CompiledProcess`] for the process `P` with the safety rules `R`.
pub(super) struct ProcessTypes<P, R>(PhantomData<fn() -> (P, R)>);

impl<P, R> ProcessTypes<P, R> {
    pub(super) const NEW: Self = Self(PhantomData);
}

impl<P, R> CompiledProcess for ProcessTypes<P, R>
where
    P: Process<Message: Data, Timer: Data, Options: ProcessOptions + Serialize> + DeserializeOwned,
    R: SafetyRule,
{
    fn decode_state(&self, bytes: &[u8]) -> Option<Arc<dyn InspectState>> {
        Some(Arc::new(postcard::from_bytes::<P>(bytes).ok()?))
    }

    fn decode_message(&self, bytes: &[u8]) -> Option<PeerMessage> {
        Some(PeerMessage::new(postcard::from_bytes(bytes).ok()?, P::describe))
    }

    fn decode_timer(&self, bytes: &[u8]) -> Option<Timer> {
        Some(Timer::new(postcard::from_bytes(bytes).ok()?, P::describe_timer))
    }

    fn encode_options(&self, protocol: &dyn Options) -> Vec<u8> {
        let mut options = P::Options::default();
        for OptionSpec { name, .. } in options.specs() {
            if let Some(value) = protocol.get(name) {
                options.set(name, value);
            }
        }
        to_bytes(&options)
    }

    fn rules(&self) -> &'static [OptionSpec] {
        R::OPTIONS
    }

    fn check_invariants(&self, protocol: &AnyProtocol, servers: &[&dyn InspectState]) -> InvariantResult {
        let Some(protocol) = protocol.downcast_ref::<ProcessProtocol<P>>() else {
            return Ok(());
        };
        let servers: Vec<&P> = servers
            .iter()
            .filter_map(|&server| (server as &dyn Any).downcast_ref())
            .collect();
        protocol
            .invariants
            .iter()
            .try_for_each(|invariant| invariant.check(&servers))
    }
}
