//! Our own book, as it is built.

mod exercises;
mod layout;
mod loading;
mod moved_sections;
mod navigation;
mod pages;
mod reports;
mod sheets;
