//! Our own book: its links, its scenes, and what readers get without the program.

mod pages;
mod scenes;
