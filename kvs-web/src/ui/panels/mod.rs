//! The panels that surround the stage, and the widgets that they are built from.
//!
//! A panel that shows a run borrows it from a [`SharedPlayer`](crate::ui::shared_player::SharedPlayer) while it
//! renders. To change the run, the panel emits a [`Command`](kvs_player::Command) through its `send` callback.
//! Panels with their own state are Yew components, and most others are plain functions that return HTML.
//!
//! - [`run_controls`], [`operations`], [`popover`], [`options`], [`store_tabs`] and [`store_type`] control a run.
//! - [`inspector`] and [`log`] show what happens in it, and [`suggestion`] what to try next.
//! - [`verdict`], [`guarantees`], [`examples`] and [`search`] show which guarantees hold.
//! - [`share`] exports a run, and [`embed`] makes a scene of it.
//! - [`scene_texts`], [`puzzle`], [`order`], [`listing`] and [`experiment`] are the parts of a scene in the book.
//! - [`workbench`] and [`workshop`] let the reader write code.
//! - [`dialog`], [`menu`], [`disclosure`], [`notice`] and [`term`] are general widgets.

#![expect(
    unreachable_pub,
    reason = "a component's properties must be as public as the struct that Yew generates"
)]

mod board;
mod checking;
mod clipboard;
mod dialog;
pub mod disclosure;
pub mod embed;
pub mod emphasis;
pub mod examples;
pub mod experiment;
mod file;
pub mod guarantees;
pub mod help;
mod input;
pub mod inspector;
pub mod listing;
pub mod log;
pub mod menu;
pub mod notice;
pub mod operations;
pub mod options;
pub mod order;
mod picture_files;
pub mod popover;
pub mod problem_report;
pub mod puzzle;
mod rabia_summary;
pub mod run_controls;
pub mod scene_frame;
pub mod search;
pub mod shards;
pub mod share;
pub mod store_tabs;
pub mod store_type;
pub mod suggestion;
pub mod term;
pub mod time_controls;
pub mod verdict;
pub mod with_element;
pub mod workbench;
pub mod workshop;

pub use input::{field_value, open_list};
