//! Turns clicks on the buttons of the request form into requests from a client.

use std::sync::Arc;

use kvs_player::Command;
use kvs_process::message::Call;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_sim::Input;
use yew::prelude::*;

/// Creates click handlers that send requests on behalf of one client.
#[derive(Clone, PartialEq)]
pub struct RequestSender {
    pub send: Callback<Command>,
    pub client: NodeId,
}

impl RequestSender {
    /// Returns a handler that sends `op` where the client does. Forms pass `None` while their input is invalid, and the
    /// handler then does nothing.
    pub fn on_click(&self, op: Option<KVSOperation>) -> Callback<MouseEvent> {
        match op {
            Some(op) => self.on_click_to(op, None),
            None => Callback::noop(),
        }
    }

    /// Returns a handler that sends `op` to the server `to`.
    pub fn on_click_to(&self, op: KVSOperation, to: Option<NodeId>) -> Callback<MouseEvent> {
        let client = self.client;
        self.send.reform(move |_| {
            let call = Arc::new(Call { op: op.clone(), to });
            Command::input(Input::Call { client, call })
        })
    }
}
