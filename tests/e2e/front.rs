//! The front page links to every store, and the tables of Compare show the results of the survey. In a store, the
//! composer swaps one component at a time.

use serde_json::json;

use crate::NARROW;
use crate::harness::{Page, Screen, WIDE, browse, site};

/// How many stores the front page shows.
const STORES: u32 = 14;

/// Opens the front page.
async fn home(page: &Page) {
    page.go("about:blank").await;
    page.go(site()).await;
    page.until("the stores are shown", "return document.querySelector('.stores .chip') !== null").await;
}

async fn at_home(screen: Screen, story: impl FnOnce(Page) -> crate::harness::Story + Send + 'static) {
    browse(screen, |page| {
        Box::pin(async move {
            home(&page).await;
            story(page).await;
        })
    })
    .await;
}

/// Opens the tables of Compare, and waits until each surveyed store has a result for every fault scenario.
async fn tables(page: &Page) {
    page.click("[data-testid=to-comparison]").await;
    page.until("the stores have run", "return document.querySelector('[data-ready=true]') !== null").await;
    page.click(".comparison .more > summary").await;
    let fields = format!("return document.querySelectorAll('.matrix td[data-scenario]').length === 6 * ({STORES} - 1)");
    page.until("all results are shown", &fields).await;
}

async fn it_is_the_users_turn(page: &Page) {
    let is_enabled = "return document.querySelector('[data-testid=dare-read]')?.disabled === false";
    page.until("it is the user's turn", is_enabled).await;
}

async fn dare_says(page: &Page, words: &str) {
    let status = "document.querySelector('[data-testid=dare-status]').textContent";
    page.until(words, &format!("return {status}.includes({})", json!(words))).await;
}

#[tokio::test]
async fn the_chart_opens_a_store_and_back_returns() {
    at_home(WIDE, |page| {
        Box::pin(async move {
            let has_all = format!("return document.querySelectorAll('.stores .chip').length === {STORES}");
            assert_eq!(page.script(&has_all).await, true);
            page.click(".stores [data-store=raft]").await;
            page.until("the store is there", "return document.querySelector('[data-node=S1]') !== null").await;
            assert_eq!(page.script("return document.querySelector('[data-testid=store]').value").await, "raft");
            assert_eq!(page.script("return document.title").await, "Raft – KVS Zoo");
            page.click("[data-testid=home]").await;
            page.until("home again", &has_all).await;
            page.script("history.back(); return true").await;
            page.until("and back", "return document.querySelector('[data-node=S1]') !== null").await;
        })
    })
    .await;
}

#[tokio::test]
async fn smoke_two_clicks_cause_the_stale_read_and_raft_prevents_it_in_the_same_frame() {
    for screen in [WIDE, NARROW] {
        at_home(screen, |page| {
            Box::pin(async move {
                it_is_the_users_turn(&page).await;
                // On the front page, a click on a message cuts the link below it.
                page.click("[data-testid=dare] .message[aria-label*='to Tokyo']").await;
                page.click("[data-testid=dare-read]").await;
                dare_says(&page, "Bob found no value for meet at Tokyo").await;
                dare_says(&page, "the link between Berlin and Tokyo was cut").await;
                page.click("[data-testid=dare-raft]").await;
                dare_says(&page, "That costs time").await;
                let bob = page.script("return document.querySelector('[data-node=Bob]').textContent").await;
                assert_eq!(bob, "Bobmeet = noon");
                page.click("[data-testid=first-lesson]").await;
                page.until("then the first lesson is next", "return location.hash === '#lesson/stale_read'").await;
            })
        })
        .await;
    }
}

#[tokio::test]
async fn the_dare_can_be_restarted_after_a_fresh_read() {
    at_home(WIDE, |page| {
        Box::pin(async move {
            it_is_the_users_turn(&page).await;
            page.click("[data-testid=dare-read]").await;
            dare_says(&page, "Bob got the note: it reached Tokyo first").await;
            page.click("[data-testid=dare-again]").await;
            page.until("it begins again", "return document.querySelector('[data-testid=dare-read]') !== null").await;
        })
    })
    .await;
}

#[tokio::test]
async fn smoke_one_click_opens_the_first_chapter() {
    at_home(WIDE, |page| {
        Box::pin(async move {
            page.click("[data-testid=start]").await;
            page.until("the chapter is there", "return document.querySelector('main kvs-zoo') !== null").await;
            assert_eq!(page.text("main h1").await, "One server");
        })
    })
    .await;
}

#[tokio::test]
async fn stores_lessons_and_terms_can_be_found() {
    at_home(WIDE, |page| {
        Box::pin(async move {
            page.fill("[data-testid=find]", "CAP theorem").await;
            let found =
                "return document.querySelector('[data-testid=found-entries] [href=\"#lesson/stale_read\"]') !== null";
            page.until("the lesson that explains it is found", found).await;
            page.fill("[data-testid=find]", "elephant").await;
            let nothing =
                "return document.querySelector('[data-testid=found-entries]').textContent.includes('Nothing found')";
            page.until("there is no such thing", nothing).await;
        })
    })
    .await;
}

#[tokio::test]
async fn an_unknown_lesson_shows_an_error() {
    crate::harness::read(WIDE, "lesson/nothing", |page| {
        Box::pin(async move {
            let notice = page.text("[data-testid=notice] span").await;
            assert!(notice.contains("There is no lesson `nothing`"), "{notice}");
        })
    })
    .await;
}

#[tokio::test]
async fn the_table_shows_the_survey_and_its_cells_open_their_runs() {
    at_home(WIDE, |page| {
        Box::pin(async move {
            tables(&page).await;
            assert!(page.text("[data-testid=surveyed]").await.starts_with("Each cell shows the worst of 3 runs"));
            let field =
                |store: &str, scenario: &str| format!(".matrix tr[data-store={store}] td[data-scenario='{scenario}']");
            let cut = page.text(&field("replicated", "Partition")).await;
            assert!(cut.contains("99 % | 99 % served"), "{cut}");
            let crash = page.text(&field("local", "One server down")).await;
            assert!(crash.contains("writes lost"), "{crash}");
            let safe = |store: &str| format!(".matrix tr[data-store={store}] [data-testid=after-ok]");
            assert_eq!(page.text(&safe("local")).await, "No");
            assert_eq!(page.text(&safe("raft")).await, "Yes");
            let gossip = page.text(&safe("replicated")).await;
            assert!(gossip.starts_with("Only if another replica has it by then") && gossip.contains(" ms"), "{gossip}");
            let rung = "return document.querySelector('.ladder [data-store=raft]').closest('li').dataset.level";
            assert_eq!(page.script(rung).await, "Linearizable");
            page.click(&format!("{} a", field("raft", "Partition"))).await;
            page.until("its run plays from the beginning", "return document.querySelector('.link.cut') !== null").await;
        })
    })
    .await;
}

#[tokio::test]
async fn the_front_page_and_the_tables_fit_the_screen() {
    for screen in [NARROW, WIDE] {
        at_home(screen, move |page| {
            Box::pin(async move {
                let fits = "return document.documentElement.scrollWidth <= innerWidth";
                assert_eq!(page.script(fits).await, true, "the front page is too wide");
                let height = page.script("return document.documentElement.scrollHeight").await;
                assert!(screen.width < 900 || height.as_u64().expect("a number") <= 2 * 768, "{height} pixels high");
                tables(&page).await;
                assert_eq!(page.script(fits).await, true, "the tables are too wide");
            })
        })
        .await;
    }
}

#[tokio::test]
async fn the_composer_swaps_a_component_shows_the_effects_and_can_undo_it() {
    crate::harness::read(WIDE, "replicated?seed=3", |page| {
        Box::pin(async move {
            page.click("[data-testid=open-options]").await;
            let button = |component: &str, part: &str| format!("[data-component={component}] [data-part={part}]");
            let refused = "return [...document.querySelectorAll('[data-component=Ordering] \
                           [aria-disabled=true]')].map(b => b.dataset.part)";
            assert_eq!(page.script(refused).await, json!(["vr", "raft", "multi-paxos", "rabia"]));
            page.click(&button("Ordering", "raft")).await;
            let why = page.text("[data-component=Ordering] .would").await;
            assert!(why.contains("“Raft” needs “Replication: None”. Choose that first."), "{why}");
            assert_eq!(
                page.script("return document.querySelector('[data-node=R1]') !== null").await,
                true,
                "nothing has changed"
            );

            page.click(&button("Replication", "none")).await;
            page.until("one server", "return document.querySelectorAll('.node.server').length === 1").await;
            let said = page.text("[data-component=Replication] .would").await;
            assert!(
                said.contains("New store: Single server.") && said.contains("+ now guaranteed: Linearizable"),
                "{said}"
            );
            page.click(&button("Ordering", "raft")).await;
            page.until("three servers", "return document.querySelectorAll('.node.server').length === 3").await;
            page.until(
                "the seed is the same",
                "return location.hash.startsWith('#raft?') && location.hash.includes('seed=3')",
            )
            .await;
            // The replaced runs belong to the player, so they survive closing the panel.
            page.click("[data-testid=open-options]").await;
            page.until("it is closed", "return document.querySelector('[data-testid=options]') === null").await;
            page.click("[data-testid=open-options]").await;
            page.click("[data-testid=take-back]").await;
            page.click("[data-testid=take-back]").await;
            page.until("as before", "return document.querySelector('[data-node=R3]') !== null").await;
            assert_eq!(page.script("return document.querySelector('[data-testid=take-back]').disabled").await, true);
        })
    })
    .await;
}

/// A slow connection shows the same, until the program is loaded.
#[tokio::test]
async fn without_webassembly_the_page_still_has_something_to_read() {
    browse(WIDE, |page| {
        Box::pin(async move {
            page.go(&format!("{}no-wasm/", site())).await;
            let says = "return document.getElementById('loading').textContent.includes('WebAssembly is blocked')";
            page.until("the user learns why nothing runs", says).await;
            let text = page.text("main").await;
            assert!(text.contains("Can you make Bob miss it?") && text.contains("Values that merge"), "{text}");
            assert_eq!(page.script("return document.querySelectorAll('main [data-node]').length").await, json!(5));
        })
    })
    .await;
}
