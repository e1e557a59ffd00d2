//! Rumor mongering: replicas repeat recent writes to random peers.

mod cooling;
mod rounds;
mod starting;
