//! How much the random tests do.

/// Returns `long` if `KVS_EFFORT` is `long`, as in the slow steps of `scripts/test`, and `usual` if it isn't set.
pub(crate) fn effort<T>(usual: T, long: T) -> T {
    match std::env::var("KVS_EFFORT").as_deref() {
        Err(_) => usual,
        Ok("long") => long,
        Ok(other) => panic!("KVS_EFFORT is `{other}`: set it to `long`, or not at all"),
    }
}
