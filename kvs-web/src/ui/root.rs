//! The root component: shows the page for the current address fragment, and follows its changes.

use std::rc::Rc;

use gloo_events::EventListener;
use yew::prelude::*;

use crate::model::route::PageRoute;
use crate::ui::address::{current_fragment, mark_visited, set_title};
use crate::ui::app::{App, AppLocation, PageVisit};
use crate::ui::focus::FocusKeeper;
use crate::ui::front::Front;
use crate::ui::panels::workshop::Workshop;
use crate::ui::{document, library};

/// The whole playground, on its own page.
#[component]
pub fn Root() -> Html {
    let navigation = use_reducer(|| Navigation::to_current_url(0));
    let dispatcher = navigation.dispatcher();
    use_effect_with((), move |()| {
        mark_visited();
        let listener = listen_for_navigation(dispatcher);
        let html_element = document().and_then(|document| document.document_element());
        let focus_keeper = html_element.map(|element| FocusKeeper::new(&element));
        move || drop((listener, focus_keeper))
    });
    html! { <Page number={navigation.number} fragment={navigation.fragment.clone()} /> }
}

fn listen_for_navigation(dispatcher: UseReducerDispatcher<Navigation>) -> Option<EventListener> {
    let window = web_sys::window()?;
    Some(EventListener::new(&window.clone(), "hashchange", move |_| {
        // Scroll to the top only for a new history entry. When the user goes back or forward, the browser restores the
        // scroll position itself.
        let is_first_visit = mark_visited();
        if is_first_visit {
            window.scroll_to_with_x_and_y(0.0, 0.0);
        }
        dispatcher.dispatch(());
    }))
}

/// The page that a fragment leads to. An invalid fragment leads to a fallback page, which shows the error.
#[component]
fn Page(navigation: &Navigation) -> Html {
    let parsed = use_memo(navigation.clone(), |navigation| {
        match PageRoute::parse(&navigation.fragment, library()) {
            Ok(route) => (Rc::new(route), None),
            Err(error) => (
                Rc::new(PageRoute::default_run(library())),
                Some(AttrValue::from(error.to_string())),
            ),
        }
    });
    let (route, error) = &*parsed;

    use_effect_with(route.clone(), |route| match &**route {
        PageRoute::Front => set_title("Break a key-value store"),
        PageRoute::Workshop(_) => set_title("Workshop"),
        // The app sets the title itself, since it depends on the store.
        PageRoute::Run(_) => {}
    });

    let number = navigation.number;
    match &**route {
        PageRoute::Front => html! { <Front /> },
        PageRoute::Workshop(file) => html! { <Workshop {number} file={file.clone()} /> },
        PageRoute::Run(start) => {
            let visit = PageVisit {
                number,
                start: start.clone(),
                error: error.clone(),
            };
            html! { <App location={AppLocation::Page(visit)} /> }
        }
    }
}

/// The user's most recent navigation.
#[derive(Clone, PartialEq, Properties)]
struct Navigation {
    /// Counts the navigations, so that opening the same link a second time restarts its page.
    number: u32,
    /// The fragment of the URL, without the `#`.
    fragment: AttrValue,
}

impl Navigation {
    fn to_current_url(number: u32) -> Self {
        Self {
            number,
            fragment: current_fragment().into(),
        }
    }
}

impl Reducible for Navigation {
    type Action = ();

    fn reduce(self: Rc<Self>, (): ()) -> Rc<Self> {
        Rc::new(Self::to_current_url(self.number + 1))
    }
}
