//! The playground in the browser: simulated clusters that the user can send requests to and inject faults into.
//!
//! `click · key · link → Command → Player::apply → Changes → the panels that show what changed`, and
//! `requestAnimationFrame → Player::advance → scene at that instant → painter`.
//!
//! There is one program: the binary `playground`, which adds the book's stores to the built-in ones. The
//! page, the element, their workers and the package for JavaScript all run it. A browser compiles it once, and the page
//! posts the compiled module to each worker.
//!
//! Trunk builds it as `index.html` says. The hook `scripts/build/page.mjs` adds the scripts, the styles and the book,
//! and puts one checksum into the names of all files, so that a page never mixes two releases.

// `wasm-pack test` selects this crate, too, but its tests are native.
#![cfg(not(all(any(test, doctest), target_arch = "wasm32")))]

pub mod model;
#[cfg(feature = "ui")]
pub mod ui;
