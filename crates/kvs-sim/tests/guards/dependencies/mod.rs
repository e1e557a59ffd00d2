//! How the writes that a client has seen affect its later requests.

mod hidden_writes;
mod overwrites;
mod waiting_requests;
