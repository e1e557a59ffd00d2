//! The page works without a mouse.

mod focus;
mod shortcuts;
