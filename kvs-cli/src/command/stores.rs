//! `kvs stores`: lists the stores, or describes one.

use kvs_lesson::library::Library;
use kvs_process::options::{OptionSpec, OptionValue, SAFETY};
use kvs_process::store::{Claim, ClusterConfig, Store};
use kvs_sim::schedule::{message_kinds, timer_names};
use serde_json::{Value, json};

use super::output::{BOLD, DIM, OutputFormat, Status, paint, say};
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
    pub(super) fn execute(self, format: OutputFormat, library: &Library) -> Result<Status> {
        if let Some(name) = &self.store {
            let store = source::store(name, library)?;
            let config = set_options(store.config(), &self.options)?;
            match format {
                OutputFormat::Text => print_details(&store, &config)?,
                OutputFormat::Json => say!("{}", details_json(&store, &config))?,
            }
        } else if format == OutputFormat::Json {
            for store in library.catalog().stores() {
                say!("{}", summary_json(store))?;
            }
        } else {
            print_list(library)?;
        }
        Ok(Status::Success)
    }
}

fn names(store: &Store) -> Vec<&'static str> {
    [&[store.name], store.other_names].concat()
}

fn print_list(library: &Library) -> Result<()> {
    for store in library.catalog().stores() {
        say!("{}", paint(BOLD, names(store).join(", ")))?;
        if !store.summary.is_empty() {
            say!("    {}", store.summary)?;
        }
    }
    say!("\n`kvs stores NAME` lists the guarantees and options of a store, and `kvs run NAME` shows it at work.")
}

fn summary_json(store: &Store) -> Value {
    json!({ "names": names(store), "title": store.title, "summary": store.summary })
}

fn details_json(store: &Store, config: &ClusterConfig) -> Value {
    let options = config.options().map(|(option, value)| {
        json!({
            "name": option.name,
            "value": value.to_string(),
            "values": option.kind.to_string(),
            "help": option.help,
        })
    });

    let mut object = summary_json(store);
    object["guarantees"] = config
        .claims()
        .iter()
        .map(|claim| json!({ "name": claim.guarantee.name(), "conditions": conditions(claim) }))
        .collect();
    object["options"] = options.collect();
    object["messages"] = message_kinds(config)
        .iter()
        .map(|kind| json!({ "name": kind.name, "meaning": kind.meaning }))
        .collect();
    object["timers"] = timer_names(config).into();
    object
}

/// Returns the conditions under which a guarantee holds: one for each kind of fault that would break it.
fn conditions(claim: &Claim) -> Vec<&'static str> {
    claim.ended_by.iter().map(|fault| fault.condition()).collect()
}

fn print_details(store: &Store, config: &ClusterConfig) -> Result<()> {
    say!("{}", paint(BOLD, store.title))?;
    if !store.summary.is_empty() {
        say!("{}", store.summary)?;
    }

    say!("\n{}", paint(BOLD, "Guarantees"))?;
    let claims = config.claims();
    for claim in &claims {
        let conditions = conditions(claim);
        let separator = if conditions.is_empty() { "" } else { ", as long as " };
        say!("  {}{separator}{}", claim.guarantee.name(), conditions.join(" and "))?;
    }
    if claims.is_empty() {
        say!("  none with these options")?;
    }

    say!(
        "\n{}, for `deliver`, `hold`, `drop` and `hide` in a schedule",
        paint(BOLD, "Messages")
    )?;
    for kind in message_kinds(config) {
        say!("  {:<17}{}", kind.name, kind.meaning)?;
    }

    say!(
        "\n{}, for `fire`\n  {}",
        paint(BOLD, "Timers"),
        timer_names(config).join(", ")
    )?;

    let (switches, options): (Vec<_>, Vec<_>) = config.options().partition(|(option, _)| option.group == SAFETY.group);
    print_options("Options", &options)?;
    print_options("Safety switches, each of which puts a bug into the store", &switches)
}

fn print_options(heading: &str, options: &[(&OptionSpec, OptionValue)]) -> Result<()> {
    if !options.is_empty() {
        say!("\n{}", paint(BOLD, heading))?;
    }
    for (option, value) in options {
        let setting = paint(BOLD, format_args!("{}={value}", option.name));
        say!(
            "  {setting}  {}\n      {}",
            paint(DIM, format_args!("({})", option.kind)),
            option.help
        )?;
    }
    Ok(())
}
