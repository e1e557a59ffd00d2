//! Generates the book's list of options from their declarations.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use kvs_core::catalog;
use kvs_process::options::OptionSpec;
use kvs_process::store::Store;

/// Returns the default of an option in a store, or None if the store lacks the option.
fn default_in(store: &Store, option: &OptionSpec) -> Option<String> {
    let config = store.config();
    // Different options can share a name.
    let (_, default) = config
        .options()
        .find(|(own, _)| own.name == option.name && own.help == option.help)?;
    Some(default.to_string())
}

/// Returns the table row of an option.
fn row(option: &OptionSpec, stores: &[Store]) -> String {
    let mut names = Vec::new();
    let mut defaults = BTreeSet::new();
    for store in stores {
        if let Some(default) = default_in(store, option) {
            names.push(store.name);
            defaults.insert(default);
        }
    }
    if names.len() == stores.len() {
        names = vec!["all"];
    }
    let names = names.join(", ");
    let defaults: Vec<String> = defaults.iter().map(|value| format!("`{value}`")).collect();
    let default = defaults.join(" or ");

    let mut help = option.help.replace('|', "\\|").replace('\n', " ");
    if !option.only_with.is_empty() {
        let conditions: Vec<String> = option.only_with.iter().map(ToString::to_string).collect();
        help += &format!("<br>Needs {}.", conditions.join(" and "));
    }

    format!(
        "| `{}`<br>{help} | {} | {default} | {names} |\n",
        option.name, option.kind
    )
}

/// Returns the list of all options, in Markdown.
fn list_of_options() -> String {
    let catalog = catalog::built_in();
    let mut list = String::from(
        "# Options\n\nThese names work in links, in schedules and in the `options` attribute, as in `replicas=5 \
         loss=10%`. If an option lists no stores, it becomes available only after you set another option. Options \
         that would have no effect are rejected. “Needs x” applies only to stores that have x.\n",
    );

    let mut groups: Vec<(&str, String)> = Vec::new();
    for option in catalog.options() {
        let row = row(option, catalog.stores());
        match groups.iter_mut().find(|(group, _)| *group == option.group) {
            Some((_, rows)) => rows.push_str(&row),
            None => groups.push((option.group, row)),
        }
    }
    for (group, rows) in groups {
        list += &format!("\n## {group}\n\n| option | values | default | stores |\n|---|---|---|---|\n{rows}");
    }
    list
}

/// `KVS_BLESS=1 cargo test -p kvs-core options_are_documented` updates the list.
#[test]
fn options_are_documented() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../book/src/reference/options.md");
    if std::env::var_os("KVS_BLESS").is_some() {
        fs::write(&path, list_of_options()).expect("it can be written");
    }

    let found = fs::read_to_string(&path).unwrap_or_default();
    assert!(
        found == list_of_options(),
        "run this test with KVS_BLESS=1 and check the diff"
    );
}
