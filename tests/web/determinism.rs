//! A recording gives the same run in WebAssembly as natively, where `kvs-sim/tests/determinism.rs` checks the same
//! hashes.

use wasm_bindgen_test::wasm_bindgen_test;

use crate::recordings;

#[wasm_bindgen_test]
fn each_store_makes_the_same_run_as_natively() {
    let all = recordings::all();
    assert!(!all.is_empty(), "there is no recording");

    for fixed in all {
        assert_eq!(recordings::hash(&fixed.recording), fixed.hash, "{}", fixed.name);
    }
}
