//! The main paths through the site. The first tier runs them on a development build.

mod anomalies;
mod runs;
mod scenes;
mod site;
