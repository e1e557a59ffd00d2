//! The compiled process with its types erased. It describes and checks the servers that run its text.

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
use kvs_process::store::invariant::Checked;
use kvs_process::store::{AnyProtocol, ProcessOptions, ProcessProtocol};
use serde::Serialize;
use serde::de::DeserializeOwned;

pub(super) trait Compiled: Sync {
    fn state(&self, bytes: &[u8]) -> Option<Arc<dyn State>>;
    fn message(&self, bytes: &[u8]) -> Option<PeerMessage>;
    fn timer(&self, bytes: &[u8]) -> Option<Timer>;
    fn encode_options(&self, protocol: &dyn Options) -> Vec<u8>;
    fn rules(&self) -> &'static [OptionSpec];
    fn check_invariants(&self, protocol: &AnyProtocol, servers: &[&dyn State]) -> Checked;
}

/// The state of a server as pictures and checks see it, such as the compiled type.
pub(super) trait State: Any + Debug + Send + Sync {
    fn status(&self) -> ServerStatus<'_>;
    fn values(&self) -> ServerValues<'_>;
    fn encoded_actions(&self) -> Vec<Vec<u8>>;
}

impl<P: Process<Timer: Serialize>> State for P {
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

pub(super) struct Types<P, R>(PhantomData<fn() -> (P, R)>);

impl<P, R> Types<P, R> {
    pub(super) const NEW: Self = Self(PhantomData);
}

impl<P, R> Compiled for Types<P, R>
where
    P: Process<Message: Data, Timer: Data, Options: ProcessOptions + Serialize> + DeserializeOwned,
    R: SafetyRule,
{
    fn state(&self, bytes: &[u8]) -> Option<Arc<dyn State>> {
        Some(Arc::new(postcard::from_bytes::<P>(bytes).ok()?))
    }

    fn message(&self, bytes: &[u8]) -> Option<PeerMessage> {
        Some(PeerMessage::new(postcard::from_bytes(bytes).ok()?, P::describe))
    }

    fn timer(&self, bytes: &[u8]) -> Option<Timer> {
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

    fn check_invariants(&self, protocol: &AnyProtocol, servers: &[&dyn State]) -> Checked {
        let Some(protocol) = protocol.downcast_ref::<ProcessProtocol<P>>() else { return Ok(()) };
        let servers: Vec<&P> = servers.iter().filter_map(|&server| (server as &dyn Any).downcast_ref()).collect();
        protocol.invariants.iter().try_for_each(|invariant| invariant.check(&servers))
    }
}
