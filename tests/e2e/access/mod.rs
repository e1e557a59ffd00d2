//! Accessibility: the site works with a screen reader, on paper, and on a small screen.

mod audits;
mod events;
mod layout;
