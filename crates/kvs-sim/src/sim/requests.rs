//! The methods of [`Sim`] that turn the requests of clients back into [`Input`]s, which can repeat them in another run.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::message::Call;
use kvs_process::model::Request;

use super::Sim;
use crate::Input;

impl Sim {
    /// Returns an input that repeats a request which a client has just made.
    ///
    /// Random traffic generates different requests as soon as a run is modified. Replacing the traffic with such inputs
    /// keeps the requests the same.
    pub fn input_for_request(&self, request: &Request) -> Option<Input> {
        let client = request.id.client.node;
        let call = if self.clients_run_transactions {
            // Rebuild the call from the request instead of asking the client for it. The client may already be done
            // with the call, because an operation in a transaction ends at once if it needs no message.
            Call {
                op: request.op.clone(),
                to: None,
            }
        } else {
            self.world.node(client).as_client()?.call()?
        };
        Some(Input::Call {
            client,
            call: Arc::new(call),
        })
    }

    /// Returns inputs that repeat the random requests which a client has just begun. There are several if the client
    /// has begun a transaction.
    pub(crate) fn inputs_for_traffic(&self, begun: &[Arc<Request>]) -> Vec<Input> {
        let Some(first) = begun.first() else { return Vec::new() };
        let client = first.id.client.node;
        let Some(state) = self.world.node(client).as_client() else {
            return Vec::new();
        };
        state
            .calls_of_traffic(begun)
            .into_iter()
            .map(|call| Input::Call {
                client,
                call: call.into(),
            })
            .collect()
    }
}
