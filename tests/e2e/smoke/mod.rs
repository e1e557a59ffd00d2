//! The main paths through the site. The first tier runs them on a development build.
//!
//! Starting a browser takes seconds, so each test walks a whole path.

mod anomalies;
mod runs;
mod scenes;
mod search;
mod site;
