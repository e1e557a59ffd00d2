//! Detection of retried requests.
//!
//! A client numbers its requests and sends one at a time, so a server only needs to keep its last response to each
//! client. A request with the same number is a retry, and a request with a lower number is a delayed duplicate.

use alloc::sync::Arc;

use kvs_process::data::SortedMap;
use kvs_process::model::{ClientId, RequestId, Response};
use serde::{Deserialize, Serialize};

/// The client table: the last response to each client. It lets a retried request take effect only once.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Sessions(SortedMap<ClientId, Arc<Response>>);

/// Whether a request has been served before, according to the client table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestStatus {
    /// The request has not been served, and must be executed.
    New,
    /// The request was served before, with this response.
    Repeated(Arc<Response>),
    /// A later request of the same client has been served, so the client no longer waits for this response.
    Outdated,
}

impl Sessions {
    pub(crate) fn status(&self, id: RequestId) -> RequestStatus {
        match self.0.get(&id.client) {
            Some(served) if id.sequence < served.id.sequence => RequestStatus::Outdated,
            Some(served) if id.sequence == served.id.sequence => RequestStatus::Repeated(served.clone()),
            _ => RequestStatus::New,
        }
    }

    /// Stores a response. It replaces the previous one to the same client.
    pub fn remember(&mut self, response: Arc<Response>) {
        self.0.insert(response.id.client, response);
    }

    /// Returns the sequence number of the client's last served request; 0 if there is none.
    pub fn last_sequence(&self, client: ClientId) -> u32 {
        self.0.get(&client).map_or(0, |served| served.id.sequence)
    }

    /// Iterates over the last responses, in client order.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = &Arc<Response>> {
        self.0.values()
    }
}
