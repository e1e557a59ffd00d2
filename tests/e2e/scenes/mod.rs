//! Scenes: the scripted, interactive runs that the book is made of. Here, each is on a page of its own.

mod exercises;
mod listing;
mod ordering;
