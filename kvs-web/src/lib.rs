//! The playground in the browser: simulated clusters that the user can send requests to and inject faults into.
//!
//! [`model`] has the logic that needs no browser, and `ui` is the Yew app on top of it. Two things drive the app:
//!
//! - A click, a key or a link becomes a `Command`. `Player::apply` executes it and returns the `Changes`, so that only
//!   the affected panels render again.
//! - Each animation frame advances the player, and paints the cluster as it is at the new instant.
//!
//! There is one program: the binary `playground`, which adds the book's stores to the built-in ones. The playground's
//! own page, the `<kvs-zoo>` element, their workers and the JavaScript package all run it. A browser compiles it once,
//! and the main thread posts the compiled module to each worker.
//!
//! Trunk builds the program as configured in `index.html`. Then `scripts/build/page.mjs` adds the scripts, the
//! styles and the book, and puts one checksum into all file names, so that a browser never mixes two releases.
//!
//! A new panel goes into `ui/panels`, with its styles in `kvs-web/styles`. A new page is a `PageRoute` in
//! `model/route.rs`. An attribute of the element is declared in both `model/embed.rs` and `kvs-web/embed`.

pub mod model;
#[cfg(feature = "ui")]
pub mod ui;
