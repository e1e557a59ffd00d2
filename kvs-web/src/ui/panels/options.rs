use kvs_core::zoo::{Architecture, Kind, OptionSpec, OptionValue};
use web_sys::HtmlSelectElement;
use yew::prelude::*;

use super::composer::Composer;
use super::{open_list, value_of};
use crate::model::embed::with_options;
use crate::ui::shared_player::SharedPlayer;
use kvs_draw::command::Command;

#[derive(Properties, PartialEq)]
pub struct OptionsProps {
    pub store: SharedPlayer,
    pub send: Callback<Command>,
}

/// Shows all options of the store. A change repeats the run.
#[component]
pub fn Options(props: &OptionsProps) -> Html {
    // The last option that was rejected, with the reason. The architecture only ever has valid values.
    let trouble = use_state(|| None::<(&'static str, String)>);
    props.store.read(|player| {
        let architecture = player.architecture();
        let usual = architecture.with_page_options();
        let mut groups: Vec<(&str, Vec<Html>)> = Vec::new();
        for (option, value) in architecture.options() {
            let sentence =
                trouble.as_ref().filter(|(name, _)| *name == option.name).map(|(_, sentence)| sentence.clone());
            let change = {
                let (send, trouble, architecture) = (props.send.clone(), trouble.clone(), architecture.clone());
                Callback::from(move |value: String| {
                    let mut tried = architecture.clone();
                    match tried.set(option.name, &value).and_then(|()| tried.validate()) {
                        Ok(()) => {
                            trouble.set(None);
                            send.emit(Command::SetOption { name: option.name, value });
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
        let reset = props.send.reform({
            let kind = architecture.name();
            move |_: MouseEvent| Command::Choose(kind)
        });
        html! {
            <section class="panel options" aria-label="Options" data-testid="options">
                <Composer store={props.store.clone()} send={props.send.clone()} />
                <p class="hint">
                    { "All settings of this store. Changing one repeats the run with it. " }
                    <button class="quiet" onclick={reset} disabled={is_usual(architecture)}>
                        { "Reset to defaults" }
                    </button>
                </p>
                <div class="groups">
                    { for groups.into_iter().map(|(group, rows)| html! {
                        <fieldset><legend>{ group }</legend>{ for rows }</fieldset>
                    }) }
                </div>
            </section>
        }
    })
}

/// The options that matter most, in this order. A store shows the first ones that it has.
const MAIN: [&str; 18] = [
    "wait-for",
    "leader-reads",
    "failover",
    "r",
    "w",
    "read-repair",
    "isolation",
    "shards",
    "replicas",
    "f",
    "reads",
    "roles",
    "primary-reads",
    "read-quorum",
    "router",
    "values",
    "form",
    "engine",
];
/// A store with too few of them shows some of these, too.
const SPARE: [&str; 4] = ["dedupe", "journal", "retry", "clients"];
const MAIN_MIN: usize = 2;
const MAIN_MAX: usize = 3;

#[derive(Properties)]
pub struct MainOptionsProps {
    pub architecture: Architecture,
    pub send: Callback<Command>,
}

impl PartialEq for MainOptionsProps {
    fn eq(&self, other: &Self) -> bool {
        // `send` is new in every render, and always does the same.
        self.architecture == other.architecture
    }
}

/// Shows the options that matter most, each as a menu of valid values.
#[component]
pub fn MainOptions(props: &MainOptionsProps) -> Html {
    let store = &props.architecture;
    let menu = |name: &'static str| {
        let (option, value) = store.options().find(|(option, _)| option.name == name)?;
        let mut choices: Vec<(String, String)> = match option.kind {
            Kind::Choice(names) => names.iter().map(|(name, label)| ((*name).into(), (*label).into())).collect(),
            Kind::Switch => ["on", "off"].map(|word| (word.into(), word.into())).into(),
            _ => (0..=7).map(|count: u32| (count.to_string(), count.to_string())).collect(),
        };
        let value = value.to_string();
        choices.retain(|(choice, _)| with_options(store.clone(), &format!("{name}={choice}")).is_ok());
        if choices.iter().all(|(choice, _)| *choice != value) {
            choices.push((value.clone(), value.clone()));
        }
        let on_choose = props.send.reform(move |value| Command::SetOption { name, value });
        (choices.len() > 1).then(|| {
            html! { <Menu key={name} {name} label={option.label} help={option.help} {choices} {value} {on_choose} /> }
        })
    };
    let mut menus: Vec<Html> = MAIN.into_iter().filter_map(menu).take(MAIN_MAX).collect();
    let missing = MAIN_MIN.saturating_sub(menus.len());
    menus.extend(SPARE.into_iter().filter_map(menu).take(missing));
    menus.into_iter().collect()
}

#[derive(Properties, PartialEq)]
struct MenuProps {
    name: &'static str,
    label: &'static str,
    help: &'static str,
    /// The values, each with its label.
    choices: Vec<(String, String)>,
    value: String,
    on_choose: Callback<String>,
}

#[component]
fn Menu(props: &MenuProps) -> Html {
    let select = use_node_ref();
    let (element, value) = (select.clone(), props.value.clone());
    // Once the user has chosen, a browser ignores the attribute `selected`. But Undo changes the value, too.
    use_effect(move || element.cast::<HtmlSelectElement>().iter().for_each(|select| select.set_value(&value)));
    let onchange = props.on_choose.reform(|event: Event| value_of(&event));
    html! {
        <label title={props.help}>
            { props.label }
            <select ref={select} data-option={props.name} onkeydown={open_list} {onchange}>
                { for props.choices.iter().map(|(value, label)| html! {
                    <option value={value.clone()} selected={*value == props.value}>{ label }</option>
                }) }
            </select>
        </label>
    }
}

fn is_usual(architecture: &Architecture) -> bool {
    architecture.changes_since(&architecture.with_page_options()).next().is_none()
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
        (Kind::Switch, OptionValue::Switch(on)) => {
            let onclick = change.reform(move |_: MouseEvent| String::from(if on { "off" } else { "on" }));
            html! {
                <button {id} class="switch" role="switch" aria-checked={on.to_string()} aria-describedby={help}
                    {onclick}>
                    <i aria-hidden="true"></i>{ if on { "on" } else { "off" } }
                </button>
            }
        }
        (Kind::Choice(names), OptionValue::Choice(chosen)) => html! {
            <select {id} aria-describedby={help} onkeydown={open_list} {onchange}>
                { for names.iter().map(|(name, label)| html! {
                    <option value={*name} selected={*name == chosen}>{ *label }</option>
                }) }
            </select>
        },
        (Kind::Count { min, max }, value) => html! {
            <input {id} type="number" min={min.to_string()} max={max.to_string()} value={value.to_string()}
                aria-describedby={help} {onchange} />
        },
        (Kind::Percent, value) => {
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
