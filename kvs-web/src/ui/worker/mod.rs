//! Web workers, which execute [long computations](crate::model::work). Each runs another instance of this program.
//!
//! Messages are sent as bytes, in the same encoding as the inputs in a link.

mod handle;
mod serve;
mod team;

pub use handle::Worker;
use js_sys::Uint8Array;
use serde::Serialize;
use serde::de::DeserializeOwned;
pub use serve::serve;
pub use team::WorkerPool;
use wasm_bindgen::JsValue;

/// Encodes a message between the page and the worker.
fn encode(message: &impl Serialize) -> Uint8Array {
    // Encoding plain data into memory does not fail.
    postcard::to_allocvec(message).unwrap_or_default().as_slice().into()
}

/// Decodes a message between the page and the worker. None if its bytes are invalid.
fn decode<M: DeserializeOwned>(message: &JsValue) -> Option<M> {
    postcard::from_bytes(&Uint8Array::new(message).to_vec()).ok()
}
