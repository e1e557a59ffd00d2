//! The root component: shows the page for the current address fragment, and follows its changes.

use std::rc::Rc;

use gloo_events::EventListener;
use gloo_timers::callback::Timeout;
use wasm_bindgen::JsValue;
use yew::prelude::*;

use crate::model::route::Route;
use crate::ui::app::{App, Arrival, Place, name_page};
use crate::ui::compare::page::ComparisonPage;
use crate::ui::focus::FocusKeeper;
use crate::ui::front::Front;
use crate::ui::library;
use crate::ui::panels::workshop::Workshop;

/// Delay between a change on the page and the update of the address.
const ADDRESS_AFTER_MS: u32 = 300;

/// The address fragment, without `#`. `number` counts the navigations, so that opening the same link again starts
/// again.
#[derive(Clone, PartialEq, Properties)]
pub struct Address {
    number: u32,
    fragment: AttrValue,
}

impl Address {
    fn current(number: u32) -> Self {
        let hash = web_sys::window().and_then(|window| window.location().hash().ok()).unwrap_or_default();
        Self { number, fragment: hash.strip_prefix('#').unwrap_or_default().to_owned().into() }
    }
}

impl Reducible for Address {
    type Action = ();

    fn reduce(self: Rc<Self>, (): ()) -> Rc<Self> {
        Rc::new(Self::current(self.number + 1))
    }
}

/// Marks the present entry of the browser's history. Returns false if it was marked: the user has gone back or forward
/// to it, and the browser scrolls to where the user was.
fn is_first_visit() -> bool {
    let Some(history) = web_sys::window().and_then(|window| window.history().ok()) else { return false };
    let is_new = history.state().is_ok_and(|state| state.is_null());
    // A page may forbid changes of its history. Then each visit counts as the first.
    let _refused = history.replace_state(&JsValue::TRUE, "");
    is_new
}

/// Replaces the address fragment after a moment, unless the timer is dropped.
///
/// Does nothing if the user has followed a link meanwhile: the timer can fire before the browser reports that.
pub(crate) fn update_address(fragment: impl FnOnce() -> String + 'static) -> Timeout {
    let before = Address::current(0);
    Timeout::new(ADDRESS_AFTER_MS, move || {
        let history = web_sys::window().and_then(|window| window.history().ok());
        if let Some(history) = history.filter(|_| Address::current(0) == before) {
            // A page may forbid changes of its address. The share panel still has the link.
            let _refused = history.replace_state_with_url(&JsValue::TRUE, "", Some(&format!("#{}", fragment())));
        }
    })
}

/// The page of the playground.
#[component]
pub fn Root() -> Html {
    let here = use_reducer(|| Address::current(0));
    {
        let here = here.dispatcher();
        use_effect_with((), move |()| {
            is_first_visit();
            let listener = web_sys::window().map(|window| {
                let scrolled = window.clone();
                EventListener::new(&window, "hashchange", move |_| {
                    if is_first_visit() {
                        scrolled.scroll_to_with_x_and_y(0.0, 0.0);
                    }
                    here.dispatch(());
                })
            });
            let page = web_sys::window().and_then(|window| window.document()?.document_element());
            let focus = page.map(|page| FocusKeeper::new(&page));
            move || drop((listener, focus))
        });
    }
    html! { <Page number={here.number} fragment={here.fragment.clone()} /> }
}

#[component]
fn Page(address: &Address) -> Html {
    let here = use_memo(address.clone(), |address| match Route::parse(&address.fragment, library()) {
        Ok(route) => (Rc::new(route), None),
        Err(error) => (Rc::new(Route::fallback(&error, library())), Some(AttrValue::from(error.to_string()))),
    });
    let (route, trouble) = &*here;
    use_effect_with(route.clone(), |route| match &**route {
        Route::Front => name_page("Break a key-value store"),
        Route::Comparison(_) => name_page("Side by side"),
        Route::Workshop(_) => name_page("Workshop"),
        // The app sets the title itself, since it depends on the store.
        Route::Run(_) => {}
    });
    match &**route {
        Route::Front => html! { <Front /> },
        Route::Workshop(file) => html! { <Workshop number={address.number} file={file.clone()} /> },
        Route::Comparison(link) => {
            html! { <ComparisonPage number={address.number} link={link.clone()} trouble={trouble.clone()} /> }
        }
        Route::Run(start) => {
            let arrival = Arrival { number: address.number, start: start.clone(), trouble: trouble.clone() };
            html! { <App place={Place::Page(arrival)} /> }
        }
    }
}
