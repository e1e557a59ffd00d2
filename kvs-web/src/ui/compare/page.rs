//! The page that compares stores: the choice of stores and fault scenario, and the comparison.
//!
//! A [`ComparisonLink`] holds all of the user's choices. Each control edits that link, and the page then builds a new
//! comparison from it and writes it to the URL.

use std::rc::Rc;

use gloo_timers::callback::Timeout;
use kvs_draw::command::Speed;
use kvs_process::time::Time;
use kvs_sim::explore::{FaultScenario, survey};
use web_sys::HtmlSelectElement;
use yew::prelude::*;

use super::view::{ComparisonView, SharedComparison};
use crate::model::compare::{Comparison, ComparisonLink};
use crate::ui::address::update_address;
use crate::ui::frame::prefers_reduced_motion;
use crate::ui::library;
use crate::ui::nav::nav;
use crate::ui::panels::load::LoadCurves;
use crate::ui::panels::{field_value, notice, open_list};

/// Properties of [`ComparisonPage`].
#[derive(Clone, Properties)]
pub struct ComparisonPageProps {
    /// Identifies the navigation that led to this page. Opening the same address again gives a new number, which
    /// restarts the comparison.
    pub number: u32,
    /// The comparison that the address describes.
    pub link: Rc<ComparisonLink>,
    /// One sentence about what was wrong with the address.
    #[prop_or_default]
    pub error: Option<AttrValue>,
}

impl PartialEq for ComparisonPageProps {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
    }
}

/// A message to [`ComparisonPage`].
pub enum Msg {
    /// Use another fault scenario.
    FaultScenario(FaultScenario),
    /// Use another random seed.
    Reseed,
    /// Add a store, by its name.
    Add(String),
    /// Remove a store, by its position.
    Remove(usize),
    /// The current time has changed.
    TimeChanged,
    /// Dismiss the notice.
    Dismiss,
}

/// The page that compares stores.
pub struct ComparisonPage {
    link: ComparisonLink,
    comparison: SharedComparison,
    /// The Yew key of the view. It changes with each new comparison, so that the view is created afresh.
    view_key: u32,
    notice: Option<AttrValue>,
    /// The pending update of the URL.
    address_timer: Option<Timeout>,
}

impl Component for ComparisonPage {
    type Message = Msg;
    type Properties = ComparisonPageProps;

    fn create(ctx: &Context<Self>) -> Self {
        let link = (*ctx.props().link).clone();
        let notice = ctx.props().error.clone();
        let comparison = start_comparison(&link);
        // Start just below real time, which is faster than the default speed. The scenario is long, and its overall
        // course matters more than single messages.
        comparison.write(|comparison| comparison.set_speed(Speed::REAL_TIME.slower()));
        Self {
            comparison,
            link,
            view_key: 0,
            notice,
            address_timer: None,
        }
    }

    fn changed(&mut self, ctx: &Context<Self>, _old: &ComparisonPageProps) -> bool {
        self.notice = ctx.props().error.clone();
        self.show((*ctx.props().link).clone());
        true
    }

    fn update(&mut self, _ctx: &Context<Self>, msg: Msg) -> bool {
        let mut link = self.link.clone();
        link.at = self.comparison.read(Comparison::now);
        match msg {
            Msg::FaultScenario(scenario) => link.scenario = scenario,
            Msg::Reseed => link.seed = link.seed.wrapping_add(1),
            Msg::Add(name) => {
                let Some(store) = library().catalog().find(&name) else {
                    return false;
                };
                link.stores.push(store.config());
            }
            Msg::Remove(index) if index < link.stores.len() => {
                link.stores.remove(index);
            }
            Msg::Remove(_) => return false,
            Msg::TimeChanged => {
                self.link = link;
                self.sync_address();
                return false;
            }
            Msg::Dismiss => {
                self.notice = None;
                return true;
            }
        }

        self.notice = None;
        self.show(link);
        self.sync_address();
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let can_remove = self.link.stores.len() > ComparisonLink::STORES_MIN;
        let on_remove = can_remove.then(|| ctx.link().callback(Msg::Remove));
        let on_reseed = ctx.link().callback(|_: MouseEvent| Msg::Reseed);
        let on_change = ctx.link().callback(|()| Msg::TimeChanged);
        let periods = self.link.scenario_inputs().periods().to_vec();

        html! {
            <div class="page comparison" data-testid="comparison">
                { nav(Some("Compare")) }
                { notice::notice(self.notice.as_ref(), ctx.link().callback(|()| Msg::Dismiss)) }
                <main>
                    <p class="about">
                        { "Every store gets the same requests and the same faults at the same time. " }
                        { survey::describe_scenario(self.link.scenario) }
                    </p>
                    <div class="scenarios">
                        <div class="verbs" role="group" aria-label="Fault scenario">
                            { for FaultScenario::ALL.into_iter().map(|scenario| self.scenario_button(ctx, scenario)) }
                        </div>
                        <div class="verbs">
                            <button data-testid="compare-reseed"
                                title="The same fault scenario with another random seed" onclick={on_reseed}>
                                { format!("⚄ New seed ({})", self.link.seed) }
                            </button>
                            { self.add_store_menu(ctx) }
                        </div>
                    </div>
                    <ComparisonView key={self.view_key} comparison={self.comparison.clone()} {periods} may_open=true
                        {on_remove} {on_change} />
                    <LoadCurves stores={self.link.stores.clone()} />
                </main>
            </div>
        }
    }
}

impl ComparisonPage {
    fn scenario_button(&self, ctx: &Context<Self>, scenario: FaultScenario) -> Html {
        let testid = format!("scenario-{}", scenario.name());
        let is_chosen = scenario == self.link.scenario;
        let onclick = ctx.link().callback(move |_: MouseEvent| Msg::FaultScenario(scenario));
        html! {
            <button data-testid={testid} aria-pressed={is_chosen.to_string()} {onclick}>{ scenario.title() }</button>
        }
    }

    fn add_store_menu(&self, ctx: &Context<Self>) -> Html {
        let onchange = ctx.link().callback(|event: Event| {
            let name = field_value(&event);
            // Resets the menu, so that it shows its label and not the store that was just added.
            if let Some(menu) = event.target_dyn_into::<HtmlSelectElement>() {
                menu.set_value("");
            }
            Msg::Add(name)
        });
        let disabled = self.link.stores.len() >= ComparisonLink::STORES_MAX;
        let stores = library().catalog().stores();
        html! {
            <select data-testid="add-store" aria-label="Add a store" {disabled} onkeydown={open_list} {onchange}>
                <option value="" selected=true>{ "Add a store…" }</option>
                { for stores.iter().map(|store| html! { <option value={store.name}>{ store.title }</option> }) }
            </select>
        }
    }

    /// Replaces the comparison, but keeps its playback speed.
    fn show(&mut self, link: ComparisonLink) {
        let speed = self.comparison.read(Comparison::speed);
        self.comparison = start_comparison(&link);
        self.comparison.write(|comparison| comparison.set_speed(speed));
        self.link = link;
        self.view_key += 1;
    }

    fn sync_address(&mut self) {
        let fragment = self.link.encode();
        self.address_timer = Some(update_address(move || fragment));
    }
}

fn start_comparison(link: &ComparisonLink) -> SharedComparison {
    let mut comparison = Comparison::new(link.runs(), link.at, ComparisonLink::horizon());
    // Only start playing if the link points to the beginning. A link to a later moment stays paused, so that the user
    // sees what was shared.
    if link.at == Time::ZERO && !prefers_reduced_motion() {
        comparison.toggle_play();
    }
    SharedComparison::new(comparison)
}
