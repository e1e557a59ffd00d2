//! Shows several runs side by side: stores under the same faults, or a run and its fix.
//!
//! Hooks for tests and scripts: `[data-lane="Raft"]`, in it `[data-figure=answered]` and others,
//! `[data-chart=latency] [data-strip="0"]`; `[data-testid=compare]` has `data-ready`; the other `[data-testid=…]` are
//! all-play, all-step, all-step-back, all-speed, all-seek, all-now, scenario, open-lane, remove-lane, comparison,
//! scenario-partition …, compare-reseed, add-store, open-comparison, twin, twin-close.

pub mod chart;
pub mod lane;
pub mod page;
pub mod twin;
pub mod view;
