//! The panel with all options of a store: the few that teach the most, and then the others in collapsed groups.
//!
//! Each control is generated from its [`OptionSpec`]. A new value is first tried on a copy of the configuration. If it
//! is valid, the run is replayed with it. Otherwise, the error appears below the control, and the run stays as it is.

use kvs_player::Command;
use kvs_process::options::{OptionKind, OptionSpec, OptionValue};
use kvs_process::store::ClusterConfig;
use yew::prelude::*;

use super::emphasis::rich_text;
use super::{field_value, open_list};
use crate::model::zoo::parts::replicas_max;

#[derive(Properties)]
pub struct OptionsProps {
    pub config: ClusterConfig,
    pub send: Callback<Command>,
    /// Whether the user is searching for a failure. If so, the safety options are expanded.
    pub is_for_search: bool,
    /// The controls that come before all options.
    pub children: Html,
}

impl PartialEq for OptionsProps {
    fn eq(&self, other: &Self) -> bool {
        // The callback is new in every frame, and a render would reset the field in which the user is typing.
        self.config == other.config && self.is_for_search == other.is_for_search
    }
}

/// The options that change what a client can observe in a few requests, or what survives a crash.
const INSTRUCTIVE: [&str; 12] = [
    "journal",
    "direct-mail",
    "anti-entropy",
    "timestamps",
    "placement",
    "reads",
    "read-quorum",
    "write-quorum",
    "pre-vote",
    "backups",
    "form",
    "isolation",
];

/// An option whose new value was invalid, and the message to show for it.
struct RejectedOption {
    name: &'static str,
    message: String,
}

struct OptionGroup {
    /// `None` for the [instructive](INSTRUCTIVE) options, which are always shown.
    title: Option<&'static str>,
    rows: Vec<Html>,
}

/// Shows all options of the store, and marks those that differ from their defaults.
#[component]
pub fn Options(props: &OptionsProps) -> Html {
    let rejected = use_state(|| None::<RejectedOption>);
    let config = &props.config;
    let defaults = config.store_defaults();

    let mut sections = Vec::new();
    for OptionGroup { title, rows } in grouped_rows(config, &defaults, &rejected, &props.send) {
        let Some(title) = title else {
            sections.push(html! { <div>{ for rows }</div> });
            continue;
        };
        let has_change = config
            .changes_since(&defaults)
            .any(|(option, _)| group_of(option) == Some(title));
        let open = has_change || (title == OptionSpec::SAFETY && props.is_for_search);
        sections.push(html! { <details {open} data-group={title}><summary>{ title }</summary>{ for rows }</details> });
    }

    let is_default = config.changes_since(&defaults).next().is_none();
    let reset = props
        .send
        .reform(move |_: MouseEvent| Command::Reconfigure(Box::new(defaults.clone())));
    html! {
        <section class="panel options" aria-label="Options" data-testid="options">
            <h2>{ "Options" }</h2>
            { props.children.clone() }
            <div class="groups">{ for sections }</div>
            <button class="quiet" onclick={reset} disabled={is_default}>{ "Reset to defaults" }</button>
        </section>
    }
}

/// Renders a row for each option, and returns the groups of rows in display order.
fn grouped_rows(
    config: &ClusterConfig,
    defaults: &ClusterConfig,
    rejected: &UseStateHandle<Option<RejectedOption>>,
    send: &Callback<Command>,
) -> Vec<OptionGroup> {
    let mut groups: Vec<OptionGroup> = Vec::new();
    for (option, value) in config.options() {
        let is_changed = defaults.option(option.name) != Some(value);
        let error = rejected.as_ref().filter(|rejected| rejected.name == option.name);
        let change = change_handler(option.name, config.clone(), rejected.setter(), send.clone());
        let row = row(option, help(option, config), value, is_changed, error, &change);

        match groups.iter_mut().find(|group| group.title == group_of(option)) {
            Some(group) => group.rows.push(row),
            None => groups.push(OptionGroup {
                title: group_of(option),
                rows: vec![row],
            }),
        }
    }
    groups.sort_by_key(|group| group.title.is_some());
    groups
}

fn help(option: &OptionSpec, config: &ClusterConfig) -> String {
    if option.name == "replicas"
        && let Some(max) = replicas_max(config)
    {
        return format!("{} With these options, there can be up to {max}.", option.help);
    }
    option.help.into()
}

fn group_of(option: &OptionSpec) -> Option<&'static str> {
    (!INSTRUCTIVE.contains(&option.name)).then_some(option.group)
}

/// Returns a callback that validates and applies a new value for the option `name`.
fn change_handler(
    name: &'static str,
    config: ClusterConfig,
    rejected: UseStateSetter<Option<RejectedOption>>,
    send: Callback<Command>,
) -> Callback<String> {
    Callback::from(move |value: String| {
        let mut changed = config.clone();
        match changed.set(name, &value).and_then(|()| changed.validate()) {
            Ok(()) => {
                rejected.set(None);
                send.emit(Command::Reconfigure(Box::new(changed)));
            }
            Err(error) => rejected.set(Some(RejectedOption {
                name,
                message: error.to_string(),
            })),
        }
    })
}

fn row(
    option: &OptionSpec,
    help: String,
    value: OptionValue,
    is_changed: bool,
    error: Option<&RejectedOption>,
    change: &Callback<String>,
) -> Html {
    let id = format!("option-{}", option.name);
    let help_id = format!("{id}-help");
    let class = classes!("option", is_changed.then_some("changed"));
    html! {
        <div class={class}>
            <label for={id.clone()}>{ option.label }{ if is_changed { " •" } else { "" } }</label>
            { control(option, value, id, help_id.clone(), change) }
            <small id={help_id}>{ help }</small>
            if let Some(error) = error { <p class="trouble" role="alert">{ rich_text(&error.message) }</p> }
        </div>
    }
}

fn control(option: &OptionSpec, value: OptionValue, id: String, help_id: String, change: &Callback<String>) -> Html {
    let onchange = change.reform(|event: Event| field_value(&event));
    match (option.kind, value) {
        (OptionKind::Switch, OptionValue::Switch(on)) => {
            let onclick = change.reform(move |_: MouseEvent| String::from(if on { "off" } else { "on" }));
            html! {
                <button {id} class="switch" role="switch" aria-checked={on.to_string()} aria-describedby={help_id}
                    {onclick}>
                    <i aria-hidden="true"></i>{ if on { "on" } else { "off" } }
                </button>
            }
        }
        (OptionKind::Choice(names), OptionValue::Choice(chosen)) => html! {
            <select {id} aria-describedby={help_id} onkeydown={open_list} {onchange}>
                { for names.iter().map(|(name, label)| html! {
                    <option value={*name} selected={*name == chosen}>{ *label }</option>
                }) }
            </select>
        },
        (OptionKind::Count { min, max }, value) => html! {
            <input {id} type="number" min={min.to_string()} max={max.to_string()} value={value.to_string()}
                aria-describedby={help_id} {onchange} onwheel={keep_number} />
        },
        (OptionKind::Percent, value) => {
            // Let the user omit the percent sign.
            let onchange = change.reform(|event: Event| {
                let text = field_value(&event);
                if text.trim_end().ends_with('%') {
                    text
                } else {
                    text + "%"
                }
            });
            html! {
                <input {id} type="text" inputmode="decimal" value={value.to_string()} aria-describedby={help_id}
                    {onchange} />
            }
        }
        (_, value) => html! {
            <input {id} type="text" value={value.to_string()} aria-describedby={help_id} {onchange} />
        },
    }
}

/// Takes the focus from a number field, where the wheel would change the number instead of scrolling.
#[expect(clippy::needless_pass_by_value, reason = "Yew passes events by value")]
fn keep_number(event: WheelEvent) {
    if let Some(field) = event.target_dyn_into::<web_sys::HtmlElement>() {
        // This only fails for an element that is not in the document.
        let _ = field.blur();
    }
}
