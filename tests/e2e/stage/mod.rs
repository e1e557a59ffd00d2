//! Input on the *stage*, the picture of the cluster.

mod clocks;
mod links;
mod swipes;
