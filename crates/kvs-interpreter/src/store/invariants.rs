//! The invariants that the simulator checks on interpreted servers.
//!
//! A run-time error in interpreted code is reported as a violated invariant, so that searches find it like any other
//! failure. Callers can tell the causes apart by the names [`PANIC`], [`ERROR`] and [`DIFFERENCE`].

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::process::{NodeId, Server};
use kvs_process::store::AnyProtocol;
use kvs_process::store::invariant::{
    self, ClusterView, Invariant, InvariantResult, InvariantViolation, Origin, RunFacts, violated_at,
};

use super::compiled::CompiledProcess;
use super::process::InterpretedServer;
use crate::error::{SourcePosition, Trap};

/// The name of the invariant that is violated when the code would panic or hang if it were compiled.
pub const PANIC: &str = "no panic";

/// The name of the invariant that is violated when code turns out at run time to be invalid or unsupported Rust. This
/// doesn't mean that the store's protocol is wrong.
pub const ERROR: &str = "valid code";

/// The name of the invariant that is violated when a step has different effects than with the reference code. See
/// [`Program::failing_at_difference`](super::Program::failing_at_difference).
pub const DIFFERENCE: &str = "same as the reference";

/// Whether the server has violated [`DIFFERENCE`] since its last crash.
pub fn has_differed(server: &Server) -> bool {
    server
        .get::<InterpretedServer>()
        .is_some_and(|server| server.has_differed)
}

/// Checks [`PANIC`], [`ERROR`] and [`DIFFERENCE`].
#[derive(Clone)]
pub(super) struct StepInvariant;

impl Invariant for StepInvariant {
    fn on_step(&mut self, step: &invariant::ObservedStep<'_>) -> InvariantResult {
        let Some(server) = step.state.get::<InterpretedServer>() else {
            return Ok(());
        };
        if let Some(Trap { is_panic, error, .. }) = &server.trap {
            let has_line = error.line != SourcePosition::HIDDEN.line;
            let (description, origin) = if has_line {
                (
                    format!("it stops in {error}"),
                    Origin::Panic(format!("line {}", error.line)),
                )
            } else {
                (error.message.clone(), Origin::UserCode)
            };
            return Err(InvariantViolation {
                name: if *is_panic { PANIC } else { ERROR },
                node: Some(step.node),
                description,
                origin,
            });
        }
        if server.has_differed {
            let description = "its step differs from that of the reference";
            return violated_at(DIFFERENCE, step.node, description.into());
        }
        Ok(())
    }
}

/// Checks the invariants of the compiled process on a group of interpreted servers.
#[derive(Clone)]
pub(super) struct CompiledInvariant {
    pub(super) servers: Range<u32>,
    pub(super) compiled: &'static dyn CompiledProcess,
    pub(super) protocol: Arc<AnyProtocol>,
}

impl Invariant for CompiledInvariant {
    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        let states: Vec<_> = self
            .servers
            .clone()
            .filter_map(|node| cluster.node(NodeId(node)).get::<InterpretedServer>())
            .filter_map(|server| server.inspectable.as_deref())
            .collect();
        self.compiled.check_invariants(&self.protocol, &states)
    }
}
