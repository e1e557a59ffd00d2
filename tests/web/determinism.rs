//! A recording gives the same run in WebAssembly as natively, where `crates/kvs-sim/tests/determinism.rs` checks the
//! same hashes.

use wasm_bindgen_test::wasm_bindgen_test;

use crate::recordings;

#[wasm_bindgen_test]
fn each_store_makes_the_same_run_as_natively() {
    assert_eq!(recordings::fingerprints(), include_str!("../support/fingerprints.txt"));
}
