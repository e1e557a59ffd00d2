//! `kvs stores`: lists the stores, or describes one.

use kvs_lesson::library::Library;
use kvs_process::message::MessageKind;
use kvs_process::store::{ClusterConfig, Store};
use kvs_sim::schedule::{message_kinds, timer_names};
use serde_json::{Value, json};

use super::output::{BOLD, DIM, Format, Status, paint, say};
use super::source;
use crate::{Result, set_options};

/// List the stores, or the guarantees, messages, timers and options of one
#[derive(clap::Args)]
#[command(after_help = "Examples:\n  kvs stores\n  kvs stores raft reads=local")]
pub(super) struct Arguments {
    /// The store to describe, which may be a FILE.rs
    store: Option<String>,
    /// Its options, which can change its guarantees
    #[arg(value_name = "NAME=VALUE")]
    options: Vec<String>,
}

impl Arguments {
    pub(super) fn execute(self, format: Format, library: &Library) -> Result<Status> {
        match (self.store, format) {
            (None, Format::Text) => list(library)?,
            (None, Format::Json) => {
                library.catalog().stores().iter().try_for_each(|store| say!("{}", to_json(store)))?;
            }
            (Some(name), _) => {
                let store = source::store(&name, library)?;
                describe(&store, &set_options(store.config(), &self.options)?, format)?;
            }
        }
        Ok(Status::Success)
    }
}

fn names(store: &Store) -> Vec<&'static str> {
    store.other_names.iter().copied().chain([store.name]).collect()
}

fn list(library: &Library) -> Result<()> {
    for store in library.catalog().stores() {
        say!("{}", paint(BOLD, names(store).join(", ")))?;
        if !store.summary.is_empty() {
            say!("    {}", store.summary)?;
        }
    }
    say!("\n`kvs stores NAME` lists the guarantees and options of a store, and `kvs run NAME` shows it at work.")
}

fn to_json(store: &Store) -> Value {
    json!({ "names": names(store), "title": store.title, "summary": store.summary })
}

fn describe(store: &Store, config: &ClusterConfig, format: Format) -> Result<()> {
    let claims = config.claims();
    if format == Format::Json {
        let guarantees = claims.iter().map(|claim| {
            let conditions: Vec<_> = claim.ended_by.iter().map(|fault| fault.condition()).collect();
            json!({ "name": claim.guarantee.name(), "conditions": conditions })
        });
        let options = config.options().map(|(option, value)| {
            let (value, values) = (value.to_string(), option.kind.to_string());
            json!({ "name": option.name, "value": value, "values": values, "help": option.help })
        });
        let mut object = to_json(store);
        object["guarantees"] = guarantees.collect();
        object["options"] = options.collect();
        let describe = |kind: &MessageKind| json!({ "name": kind.name, "meaning": kind.meaning });
        object["messages"] = message_kinds(config).iter().map(describe).collect();
        object["timers"] = timer_names(config).into();
        return say!("{object}");
    }
    say!("{}", paint(BOLD, store.title))?;
    if !store.summary.is_empty() {
        say!("{}", store.summary)?;
    }
    say!("\n{}", paint(BOLD, "Guarantees"))?;
    for claim in &claims {
        let conditions: Vec<_> = claim.ended_by.iter().map(|fault| fault.condition()).collect();
        let condition = if conditions.is_empty() { "" } else { ", as long as " };
        say!("  {}{condition}{}", claim.guarantee.name(), conditions.join(" and "))?;
    }
    if claims.is_empty() {
        say!("  none with these options")?;
    }
    say!("\n{}, for `deliver`, `hold`, `drop` and `hide` in a schedule", paint(BOLD, "Messages"))?;
    for kind in message_kinds(config) {
        say!("  {:<17}{}", kind.name, kind.meaning)?;
    }
    say!("\n{}, for `fire`\n  {}", paint(BOLD, "Timers"), timer_names(config).join(", "))?;
    say!("\n{}", paint(BOLD, "Options"))?;
    for (option, value) in config.options() {
        let setting = paint(BOLD, format_args!("{}={value}", option.name));
        say!("  {setting}  {}\n      {}", paint(DIM, format_args!("({})", option.kind)), option.help)?;
    }
    Ok(())
}
