//! The playground in the browser: simulated clusters that the user can send requests to and inject faults into.
//!
//! `click · key · link → Command → Player::apply → Changes → the panels that show what changed`, and
//! `requestAnimationFrame → Player::advance → scene at that instant → painter`.

#![forbid(unsafe_code)]

pub mod model;
#[cfg(feature = "ui")]
pub mod ui;
