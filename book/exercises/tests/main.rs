//! Tests the judges of the exercises and of the labs.

#![allow(clippy::panic, clippy::unwrap_used, reason = "a failed test panics")]

#[path = "../../../tests/support/effort.rs"]
mod effort;
mod judges;
mod labs;
