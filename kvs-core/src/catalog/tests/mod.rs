//! Tests of the built-in stores as values: their options, guarantees and names.

mod claims;
mod difference;
mod effects;
mod names;
mod options;
mod settings;
mod stores;
