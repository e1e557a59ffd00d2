//! An empty crate. Its manifest says what it is for.
