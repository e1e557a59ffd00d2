//! The test harness: serves the built page, starts a browser, and acts like a user.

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

pub(crate) use browser::{LAPTOP, NARROW, STILL, Screen, WIDE, browse, has_devtools, read, read_empty};
pub(crate) use page::Page;
pub(crate) use server::{README_PAGE, Site, built, site};
