//! Embedded playgrounds: a page with a strict content security policy, with the built playground in a folder below it.

mod attributes;
mod fallback;
mod frames;
mod hosts;
mod isolation;
mod loading;
mod mdbook;
mod offline;
mod placeholders;
mod scripts;
mod triggers;

/// A script that loads the definition of `<kvs-zoo>` into a page that lacks it.
const DEFINE_ELEMENT: &str =
    "document.head.append(Object.assign(document.createElement('script'), { type: 'module', src: 'kvs/kvs-zoo.js' }))";
