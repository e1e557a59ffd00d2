//! Opens a handwritten `<kvs-zoo>` tag as the element would in a reader's browser.

use std::collections::BTreeMap;
use std::error::Error;

use kvs_lesson::attributes::{RUN_ATTRIBUTES, check_names};
use kvs_lesson::author::{is_rust_file, named_files};
use kvs_lesson::library::Library;
use kvs_web::model::embed::EmbedError;
use kvs_web::model::start::Start;
use percent_encoding::percent_decode_str;

use super::at_first_line;
use super::markdown::Tag;
use crate::command::source::{LocatedMistake, ScheduleSource};

/// With one of these attributes, readers don't get the scene that the schedule describes.
const OTHER_SCENE_ATTRIBUTES: [&str; 5] = ["at", "options", "run", "seed", "versus"];

/// The attributes that only the element's style sheets read, each with its values.
const STYLE_ATTRIBUTES: [(&str, &[&str]); 2] = [("theme", &["light", "dark"]), ("controls", &["none"])];

pub(super) enum Opened {
    /// The tag's attributes are valid, and the expectations of its schedule hold.
    Played {
        /// The schedule, if readers play it as it is written.
        scene: Option<ScheduleSource>,
        /// The texts of all files that the element needs, by the paths with which it asks for them.
        files: BTreeMap<String, String>,
    },
    /// The tag names a file on another site, or outside of the book.
    Elsewhere { address: String },
}

/// Opens a tag. `place` says where it is, and in which folders its paths are looked up.
pub(super) fn open(tag: &Tag, place: &ScheduleSource, library: &Library) -> Result<Opened, LocatedMistake> {
    let mistake = |message: &dyn ToString| place.locate(at_first_line(message.to_string()));
    let attributes = tag.attributes.as_ref().map_err(|why| mistake(why))?;
    check_names(attributes.keys().map(String::as_str), library.catalog()).map_err(|why| mistake(&why))?;
    check_style(attributes).map_err(|why| mistake(&why))?;
    let attribute = |name: &str| attributes.get(name).map(String::as_str);

    let mut place = place.clone();
    if let Some(json) = attribute("files") {
        place.given_files = serde_json::from_str(json)
            .map_err(|why| mistake(&format!("`files` must be an object of texts in JSON: {why}")))?;
    }

    // A link in `run` brings its own store and schedule.
    let is_link = attributes.contains_key("run");
    let src = attribute("src").filter(|_| !is_link);
    let store_file = attribute("store").filter(|store| !is_link && is_rust_file(store));
    if let Some(address) = src.or(store_file) {
        if is_elsewhere(address, &place) {
            let address = address.into();
            return Ok(Opened::Elsewhere { address });
        }
        check_unambiguous(address, &place).map_err(|why| mistake(&why))?;
    }

    let mut files = place.given_files.clone();
    let schedule = match (src, attribute("schedule")) {
        (Some(_), Some(_)) => return Err(mistake(&"a tag takes only one schedule: remove `src` or `schedule`")),
        (Some(address), None) => {
            let source = read_source(address, &place).map_err(|why| mistake(&why))?;
            files.insert(address.into(), source.text.clone());
            Some(source)
        }
        (None, Some(text)) if !is_link => Some(ScheduleSource {
            text: text.into(),
            ..place.clone()
        }),
        (None, _) => None,
    };

    let source = schedule.as_ref().unwrap_or(&place);
    let paths = match &schedule {
        Some(schedule) => named_files(&schedule.text, library),
        None => store_file.into_iter().map(String::from).collect(),
    };
    for path in paths {
        let text = source.read_referenced(&file_path(&path)).map_err(|why| mistake(&why))?;
        files.insert(path, text);
    }

    let mut pairs: Vec<_> = RUN_ATTRIBUTES
        .into_iter()
        .filter(|name| *name != "schedule")
        .filter_map(|name| Some((name, attribute(name)?)))
        .collect();
    pairs.extend(schedule.iter().map(|schedule| ("schedule", schedule.text.as_str())));
    let read = |path: &str| {
        files
            .get(path)
            .cloned()
            .ok_or_else(|| Box::<dyn Error>::from("no such file"))
    };
    match Start::with_files(&pairs, &read, library) {
        Ok(_) => {}
        Err(EmbedError::Parse(why)) => return Err(source.locate(why.into())),
        Err(EmbedError::Failed(why)) => return Err(source.locate(why.into())),
        Err(EmbedError::Author(why)) => return Err(source.locate(why)),
        Err(why) => return Err(mistake(&why)),
    }

    let is_other_scene = OTHER_SCENE_ATTRIBUTES.iter().any(|name| attributes.contains_key(*name));
    let scene = if is_other_scene { None } else { schedule };
    Ok(Opened::Played { scene, files })
}

/// Checks the attributes that only the element's style sheets read.
fn check_style(attributes: &BTreeMap<String, String>) -> Result<(), String> {
    for (name, allowed) in STYLE_ATTRIBUTES {
        if let Some(value) = attributes.get(name)
            && !allowed.contains(&value.as_str())
        {
            return Err(format!("`{name}` must be `{}`, not `{value}`", allowed.join("` or `")));
        }
    }
    Ok(())
}

/// Whether an address is on another host, or starts at the root of a site that has more than this book.
fn is_elsewhere(address: &str, place: &ScheduleSource) -> bool {
    if place.given_files.contains_key(address) {
        return false;
    }
    if address.contains("://") || address.starts_with("//") {
        return true;
    }
    address.starts_with('/') && !place.resolve(&file_path(address)).is_file()
}

/// Fails if a relative address names one file in the book's top folder, and another one beside the chapter.
fn check_unambiguous(address: &str, place: &ScheduleSource) -> Result<(), String> {
    let paths = place.folders.iter().map(|folder| folder.join(file_path(address)));
    let files: Vec<_> = paths.filter_map(|path| ScheduleSource::read(&path).ok()).collect();
    match &files[..] {
        [top, beside] if top.text != beside.text && !address.starts_with('/') => Err(format!(
            "{address} could be {} or {}: rename one of them",
            top.file.display(),
            beside.file.display()
        )),
        _ => Ok(()),
    }
}

/// Reads the schedule that the attribute `src` names.
fn read_source(address: &str, place: &ScheduleSource) -> crate::Result<ScheduleSource> {
    let path = place.resolve(&file_path(address));
    let source = match place.given_files.get(address) {
        Some(text) => ScheduleSource::new(&path, text.clone()),
        None => ScheduleSource::read(&path)?,
    };
    Ok(ScheduleSource {
        given_files: place.given_files.clone(),
        ..source
    })
}

/// Returns the path of the file that a web server sends for an address: `my scene.kvs` for `/my%20scene.kvs?v=2`.
fn file_path(address: &str) -> String {
    let path = address.split(['?', '#']).next().unwrap_or_default();
    percent_decode_str(path.trim_start_matches('/'))
        .decode_utf8_lossy()
        .into()
}
