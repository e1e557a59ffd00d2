//! In the playground, drawing a loop around a node builds a wall: a partition that a click removes again.

use std::time::Duration;

use kvs_core::catalog;
use kvs_lesson::library::Library;
use kvs_player::Speed;
use kvs_web::model::route::PageRoute;
use kvs_web::model::start::Start;
use kvs_web::model::zoo::PRESETS;
use kvs_web::ui::app::{App, AppLocation, AppProps, PageVisit};
use wasm_bindgen_test::wasm_bindgen_test;
use web_sys::{Element, MouseEvent};

use crate::{find, new_root};

const FURTHER_STORES: [&str; 4] = ["smr", "versioned", "primary-backup", "sharded-causal"];

const PUT_BUTTON: &str = "[data-button='0']";
const SERVER_WITH_WRITE: &str = ".server[aria-label*='It stores x']";
/// Without a wall, every store would have the write by then.
const WRITE_TIME_MAX: Duration = Duration::from_secs(1);

/// The playground, with a store that runs in real time.
struct Page {
    store: &'static str,
    root: Element,
}

impl Page {
    fn open(store: &'static str, library: &Library) -> (Self, yew::AppHandle<App>) {
        // Clients keep retrying, so that a write outlasts the wall.
        let Ok(PageRoute::Run(start)) = PageRoute::parse(&format!("{store}?seed=1&at=3s&retries=50"), library) else {
            panic!("{store} is no run")
        };
        let start = Start {
            speed: Speed::REAL_TIME,
            ..Start::clone(&start)
        };
        let location = AppLocation::Page(PageVisit {
            start: start.into(),
            ..PageVisit::default()
        });
        let root = new_root();
        let app = yew::Renderer::<App>::with_root_and_props(root.clone(), AppProps { location }).render();
        (Self { store, root }, app)
    }

    async fn wait_for(&self, selector: &str) {
        let appears = within_ten_seconds(|| self.has(selector)).await;
        assert!(appears, "{}: `{selector}` is missing", self.store);
    }

    async fn wait_until_gone(&self, selector: &str) {
        let disappears = within_ten_seconds(|| !self.has(selector)).await;
        assert!(disappears, "{}: `{selector}` is still there", self.store);
    }

    fn has(&self, selector: &str) -> bool {
        self.root.query_selector(selector).unwrap().is_some()
    }

    fn click(&self, selector: &str) {
        let event = MouseEvent::new("click").unwrap();
        let bubbles = true;
        event.init_event_with_bubbles("click", bubbles);
        find(&self.root, selector).dispatch_event(&event).unwrap();
    }

    fn draw_loop_around(&self, selector: &str) {
        let script = "
            const { left, top, right, bottom } = root.querySelector(selector).getBoundingClientRect();
            const fire = (type, [clientX, clientY]) => root.querySelector('.canvas')
                .dispatchEvent(new PointerEvent(type, { clientX, clientY, isPrimary: true, bubbles: true }));
            fire('pointerdown', [left, top]);
            for (const corner of [[right, top], [right, bottom], [left, bottom], [left, top]]) {
                fire('pointermove', corner);
            }
            fire('pointerup', [left, top])";
        js_sys::Function::new_with_args("root, selector", script)
            .call2(&self.root, &self.root, &selector.into())
            .unwrap();
    }
}

async fn within_ten_seconds(condition: impl Fn() -> bool) -> bool {
    for _ in 0..1_000 {
        if condition() {
            return true;
        }
        yew::platform::time::sleep(Duration::from_millis(10)).await;
    }
    false
}

#[wasm_bindgen_test]
async fn wall_around_a_client_stops_its_write_until_the_wall_is_removed() {
    new_root().set_inner_html("<style>.canvas { width: 900px; height: 480px }</style>");
    let library = Library::from(catalog::built_in()).with_plain_names();

    for store in PRESETS.into_iter().chain(FURTHER_STORES) {
        let (page, app) = Page::open(store, &library);
        page.wait_for("[data-node=Alice]").await;

        page.draw_loop_around("[data-node=Alice] > .body");
        page.wait_for("[data-wall][aria-label*='apart from Alice.']").await;

        page.click(PUT_BUTTON);
        page.wait_for("[data-node=Alice][aria-label*='waits']").await;
        yew::platform::time::sleep(WRITE_TIME_MAX).await;
        assert!(!page.has(SERVER_WITH_WRITE), "{store}");

        page.click("[data-wall]");
        page.wait_until_gone(".wall").await;
        page.wait_for(SERVER_WITH_WRITE).await;

        app.destroy();
        page.wait_until_gone("[data-node]").await;
    }
}
