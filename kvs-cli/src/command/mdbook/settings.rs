//! Reads the settings in `book.toml`, which mdBook passes to a preprocessor with the book.

use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

use crate::{Result, error};

/// The lines in `book.toml` that enable this preprocessor, as the end of a message.
pub(super) const SETUP: &str = r#"
  [preprocessor.kvs]
  command = "kvs mdbook"
  after = ["links"]"#;
/// The name of the table in those lines.
const USUAL_NAME: &str = "kvs";
/// The script that defines `<kvs-zoo>`, relative to the book's top folder, unless `script` names another.
const DEFAULT_SCRIPT: &str = "kvs/kvs-zoo.js";

/// This preprocessor's table. It also lists mdBook's own settings, so that any other name can be refused.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Table {
    script: Option<String>,
    after: Vec<String>,
    before: IgnoredAny,
    command: IgnoredAny,
    optional: IgnoredAny,
    renderers: IgnoredAny,
}

pub(super) struct Settings {
    /// The folder that has `book.toml`.
    pub(super) root: Option<PathBuf>,
    /// The folder that has the chapters.
    pub(super) folder: PathBuf,
    /// Whether mdBook expands `{{#include}}` before it calls this preprocessor.
    pub(super) are_includes_expanded: bool,
    script: Option<String>,
    /// The name of our table in `preprocessor`.
    name: String,
}

impl Settings {
    pub(super) fn from_context(context: &Value) -> Result<Self> {
        let config = &context["config"];
        let name = own_name(&config["preprocessor"]).unwrap_or(USUAL_NAME);
        let table = Option::<Table>::deserialize(&config["preprocessor"][name])
            .map_err(|why| error(format!("book.toml, in `preprocessor.{name}`: {why}")))?;
        let root = context["root"].as_str().map(Path::new);
        let source = config["book"]["src"].as_str().unwrap_or("src");
        let runs_after_links = |table: &Table| table.after.iter().any(|name| name == "links");
        Ok(Self {
            root: root.map(PathBuf::from),
            folder: root.map_or_else(|| source.into(), |root| root.join(source)),
            are_includes_expanded: table.as_ref().is_none_or(runs_after_links),
            script: table.and_then(|table| table.script),
            name: name.into(),
        })
    }

    /// Returns the address of the script that defines `<kvs-zoo>`, or `None` if the book loads that script by itself.
    ///
    /// # Errors
    ///
    /// Fails if the settings name no script, and the book doesn't have the default one.
    pub(super) fn script(&self) -> Result<Option<&str>> {
        match self.script.as_deref() {
            Some("") => Ok(None),
            Some(address) => Ok(Some(address)),
            None if self.folder.join(DEFAULT_SCRIPT).is_file() => Ok(Some(DEFAULT_SCRIPT)),
            None => Err(error(format!(
                "scenes need the element's script, but there is no {}: write that folder with \
                 `npx kvs-zoo copy {}`, or give the script's address as `script` in `preprocessor.{}` of book.toml",
                self.folder.join(DEFAULT_SCRIPT).display(),
                self.folder.join("kvs").display(),
                self.name,
            ))),
        }
    }
}

/// Returns the name under which a book runs this preprocessor. Its author chooses it, and mdBook doesn't pass it on.
fn own_name(preprocessors: &Value) -> Option<&str> {
    let tables = preprocessors.as_object()?;
    let calls_subcommand = |name: &&str| {
        let command = tables[*name]["command"].as_str().unwrap_or_default();
        command.split_whitespace().skip(1).any(|word| word == "mdbook")
    };
    let names = || tables.keys().map(String::as_str);
    // The command may be a script that calls ours.
    let has_our_name = |name: &&str| name.starts_with(USUAL_NAME);
    names().find(calls_subcommand).or_else(|| names().find(has_our_name))
}
