//! How much the random tests do.

/// Picks the value for the effort in `KVS_EFFORT`. `quick` is the default, the second tier of tests sets `full`, and
/// the nightly workflow `long`.
pub(crate) fn effort<T>(quick: T, full: T, long: T) -> T {
    match std::env::var("KVS_EFFORT").as_deref() {
        Err(_) | Ok("quick") => quick,
        Ok("full") => full,
        Ok("long") => long,
        Ok(other) => panic!("KVS_EFFORT is `{other}`: use quick, full or long"),
    }
}
