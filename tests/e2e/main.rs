//! End-to-end tests: the built page in a real browser.
//!
//! The profiles in `.config/nextest.toml` select them by module. Only Chromium runs those that end in `in_chromium`.

#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "tests may panic")]

mod access;
mod anomaly;
mod book;
mod code;
mod compare;
mod crash;
mod diagram;
mod docusaurus;
mod embed;
mod front;
mod guest;
mod harness;
mod heading_links;
mod hydro;
mod input;
mod keyboard;
mod playback;
mod progress;
mod puzzles;
mod releases;
mod scenes;
mod search;
mod shards;
mod share;
mod smoke;
mod stage;
mod stored;
mod tasks;
mod verdicts;
mod versioned;
mod webdriver;
mod workbench;
mod workshop;
mod zoo;
