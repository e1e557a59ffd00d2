//! The test harness: serves the built page, starts a browser, and acts like a user.
//!
//! Each function named `wait_*` is also an assertion: it fails the test if its condition never comes true.

pub(crate) mod axe;
pub(crate) mod book;
mod browser;
pub(crate) mod editor;
pub(crate) mod element;
pub(crate) mod navigation;
mod page;
pub(crate) mod release;
pub(crate) mod run;
pub(crate) mod scene;
mod server;
pub(crate) mod text;
mod wait;

pub(crate) use browser::{LAPTOP, NARROW, REDUCED_MOTION, Screen, WIDE, browse, open_empty_store, open_store};
pub(crate) use page::Page;
pub(crate) use server::{README_PAGE, Site, built, site};
