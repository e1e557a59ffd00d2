//! Embedded playgrounds: a page with a strict content security policy, with the built playground in a folder below it.

mod attributes;
mod control;
mod frames;
mod isolation;
mod loading;
mod mdbook;
