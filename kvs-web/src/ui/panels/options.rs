use kvs_draw::command::Command;
use kvs_process::options::{OptionKind, OptionSpec, OptionValue};
use kvs_process::store::ClusterConfig;
use yew::prelude::*;

use super::{open_list, value_of};
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct OptionsProps {
    pub store: SharedPlayer,
    pub send: Callback<Command>,
    /// Whether the reader is searching for a failure. She needs the safety options then.
    pub is_for_search: bool,
}

/// The group of the options that put a bug into the store.
const SAFETY: &str = "Safety";
/// The groups that are folded until the reader opens them, or has changed one of their options.
const FOLDED: [&str; 3] = [SAFETY, "Disks", "Load"];

/// Shows all options of the store. A change repeats the run.
#[component]
pub fn Options(props: &OptionsProps) -> Html {
    // The last option that was rejected, with the reason. The configuration only ever has valid values.
    let trouble = use_state(|| None::<(&'static str, String)>);
    props.store.read(|player| {
        let config = player.config();
        let usual = config.with_page_options();
        let mut groups: Vec<(&str, Vec<Html>)> = Vec::new();
        for (option, value) in config.options() {
            let sentence =
                trouble.as_ref().filter(|(name, _)| *name == option.name).map(|(_, sentence)| sentence.clone());
            let change = {
                let (send, trouble, config) = (props.send.clone(), trouble.clone(), config.clone());
                Callback::from(move |value: String| {
                    let mut tried = config.clone();
                    match tried.set(option.name, &value).and_then(|()| tried.validate()) {
                        Ok(()) => {
                            trouble.set(None);
                            send.emit(Command::Compose(Box::new(tried)));
                        }
                        Err(error) => trouble.set(Some((option.name, error.to_string()))),
                    }
                })
            };
            let row = row(option, value, usual.option(option.name) != Some(value), sentence, &change);
            match groups.iter_mut().find(|(group, _)| *group == option.group) {
                Some((_, rows)) => rows.push(row),
                None => groups.push((option.group, vec![row])),
            }
        }
        let group = |(title, rows): (&'static str, Vec<Html>)| {
            if !FOLDED.contains(&title) {
                return html! { <fieldset><legend>{ title }</legend>{ for rows }</fieldset> };
            }
            let has_change = config.changes_since(&usual).any(|(option, _)| option.group == title);
            let open = has_change || (title == SAFETY && props.is_for_search);
            html! { <details {open} data-group={title}><summary>{ title }</summary>{ for rows }</details> }
        };
        groups.sort_by_key(|(title, _)| FOLDED.contains(title));
        let groups: Html = groups.into_iter().map(group).collect();
        let reset = props.send.reform(move |_: MouseEvent| Command::Compose(Box::new(usual.clone())));
        html! {
            <section class="panel options" aria-label="Options" data-testid="options">
                <h2>{ "Options" }</h2>
                <p class="hint">
                    { "All settings of this store. Changing one replays the run. " }
                    <button class="quiet" onclick={reset} disabled={is_usual(config)}>
                        { "Reset to defaults" }
                    </button>
                </p>
                <div class="groups">{ groups }</div>
            </section>
        }
    })
}

fn is_usual(config: &ClusterConfig) -> bool {
    config.changes_since(&config.with_page_options()).next().is_none()
}

fn row(
    option: &OptionSpec,
    value: OptionValue,
    is_changed: bool,
    trouble: Option<String>,
    change: &Callback<String>,
) -> Html {
    let id = format!("option-{}", option.name);
    let help = format!("{id}-help");
    let class = classes!("option", is_changed.then_some("changed"));
    html! {
        <div class={class}>
            <label for={id.clone()}>{ option.label }{ if is_changed { " •" } else { "" } }</label>
            { control(option, value, &id, &help, change) }
            <small id={help}>{ option.help }</small>
            if let Some(trouble) = trouble { <p class="trouble" role="alert">{ trouble }</p> }
        </div>
    }
}

fn control(option: &OptionSpec, value: OptionValue, id: &str, help: &str, change: &Callback<String>) -> Html {
    let onchange = change.reform(|event: Event| value_of(&event));
    let (id, help) = (id.to_owned(), help.to_owned());
    match (option.kind, value) {
        (OptionKind::Switch, OptionValue::Switch(on)) => {
            let onclick = change.reform(move |_: MouseEvent| String::from(if on { "off" } else { "on" }));
            html! {
                <button {id} class="switch" role="switch" aria-checked={on.to_string()} aria-describedby={help}
                    {onclick}>
                    <i aria-hidden="true"></i>{ if on { "on" } else { "off" } }
                </button>
            }
        }
        (OptionKind::Choice(names), OptionValue::Choice(chosen)) => html! {
            <select {id} aria-describedby={help} onkeydown={open_list} {onchange}>
                { for names.iter().map(|(name, label)| html! {
                    <option value={*name} selected={*name == chosen}>{ *label }</option>
                }) }
            </select>
        },
        (OptionKind::Count { min, max }, value) => html! {
            <input {id} type="number" min={min.to_string()} max={max.to_string()} value={value.to_string()}
                aria-describedby={help} {onchange} />
        },
        (OptionKind::Percent, value) => {
            // The unit is part of the value. A bare number means percent.
            let onchange = change.reform(|event: Event| {
                let text = value_of(&event);
                if text.trim_end().ends_with('%') { text } else { text + "%" }
            });
            html! {
                <input {id} type="text" inputmode="decimal" value={value.to_string()} aria-describedby={help}
                    {onchange} />
            }
        }
        (_, value) => html! {
            <input {id} type="text" value={value.to_string()} aria-describedby={help} {onchange} />
        },
    }
}
