//! A request that isn't understood gets an error, and never an `ok`.

use serde_json::json;

use super::{Maelstrom, Result};

/// Maelstrom's code for a malformed request.
const MALFORMED: u32 = 12;

#[test]
fn a_missing_field_or_a_delta_that_is_no_whole_number_is_refused() -> Result<()> {
    for (workload, request) in [
        ("lin-kv", json!({ "type": "write", "key": 1, "val": 2 })),
        ("g-set", json!({ "type": "add", "delta": 1 })),
        ("pn-counter", json!({ "type": "add", "delta": 1.5 })),
    ] {
        let network = Maelstrom::start(&["replicated", "--maelstrom", workload])?;

        let reply = network.client("c1").ask("n1", request)?;

        assert_eq!(reply["code"], MALFORMED, "{workload}: {reply}");
    }
    Ok(())
}
