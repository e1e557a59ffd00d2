//! Lessons and challenges: listed on their pages, played to the end, and saved as done.

use super::harness::{Page, Screen, WIDE, browse, read, site};
use super::{NARROW, answer, now_us, seek};

const LESSONS: &str = "return document.querySelector('[data-testid=shelf]') !== null";

/// Advances the run by some microseconds of simulated time.
async fn live(page: &Page, us: u64) {
    let now = now_us(page).await;
    seek(page, now + us).await;
}

async fn is_there(page: &Page, what: &str, selector: &str) {
    page.until(what, &format!("return document.querySelector(\"{selector}\") !== null")).await;
}

/// Waits until the lesson shows the stop with this number (from 0), and returns the stop's text.
async fn stop(page: &Page, place: u32) -> String {
    is_there(page, &format!("stop {place}"), &format!("[data-testid=caption][data-place='{place}']")).await;
    page.text("[data-testid=caption]").await
}

#[tokio::test]
async fn smoke_a_lesson_can_be_opened_answered_suspended_and_finished() {
    browse(WIDE, |page| {
        Box::pin(async move {
            page.go(&format!("{}#lessons", site())).await;
            page.until("the lessons are shown", LESSONS).await;
            assert!(page.text("[data-lesson=stale_read] .state").await.contains("start here"));
            page.click("[data-lesson=late_duplicate]").await;
            let beginning = stop(&page, 0).await;
            assert!(beginning.contains("The late duplicate"), "{beginning}");
            assert!(page.address().await.ends_with("#lesson/late_duplicate"));
            let buttons = "return [...document.querySelectorAll('button')].map(button => button.textContent).join()";
            assert_eq!(page.script(buttons).await, "Watch ▶", "a picture, a text, and one way on");

            page.click("[data-testid=lesson-next]").await;
            stop(&page, 1).await;
            page.click("[data-testid=lesson-next]").await;
            stop(&page, 2).await;
            page.click("[data-answer='The new value 2']").await;
            let reply = stop(&page, 3).await;
            assert!(reply.contains("Not this time") && reply.contains("linearizability is broken"), "{reply}");

            page.click("[data-testid=lesson-again]").await;
            let is_back = "return document.querySelector('[data-testid=lesson-again]').disabled === false";
            page.until("the run has been replayed", is_back).await;
            assert!(stop(&page, 3).await.contains("Not this time"), "the text stays");

            page.click("[data-testid=lesson-own]").await;
            is_there(&page, "the lesson waits", "[data-testid=lesson-return]").await;
            page.open_drawers().await;
            page.click("[data-testid=put]").await;
            live(&page, 500_000).await;
            assert_eq!(answer(&page).await, "ok");
            page.click("[data-testid=lesson-return]").await;
            stop(&page, 3).await;

            page.click("[data-testid=lesson-next]").await;
            assert!(stop(&page, 4).await.contains("With the fix"));
            page.click("[data-testid=lesson-next]").await;
            stop(&page, 5).await;
            page.click("[data-answer='The new value 2']").await;
            assert!(stop(&page, 6).await.contains("You were right"));
            page.click("[data-testid=lesson-next]").await;
            stop(&page, 7).await;
            let (rule, guarantee) = (page.text("[data-testid=rule]").await, page.text("[data-guarantee]").await);
            assert!(
                rule.contains("idempotent") && guarantee.contains("broke, and held with the fix"),
                "{rule} {guarantee}"
            );
            is_there(&page, "the challenge without this fix", "[href='#level/twice_told']").await;
            page.click("[data-testid=try-it]").await;
            is_there(&page, "the lesson waits", "[data-testid=lesson-return]").await;
            assert!(page.text("[data-testid=try]").await.contains("a duplicate"), "one thing to try, beside the run");
            page.click("[data-testid=lesson-return]").await;
            stop(&page, 7).await;
            page.click("[data-testid=next-lesson]").await;
            page.until("the next one begins", "return location.hash === '#lesson/ack_before_sync'").await;
            page.go(&format!("{}#lessons", site())).await;
            page.until("the lessons are shown", LESSONS).await;
            assert!(page.text("[data-lesson=late_duplicate] .state").await.contains("done"));
        })
    })
    .await;
}

#[tokio::test]
async fn an_update_of_the_address_does_not_undo_a_click_on_a_link() {
    read(WIDE, "lesson/stale_read", |page| {
        Box::pin(async move {
            stop(&page, 0).await;
            // Follows a link right before the timer of the update fires, so that `hashchange` comes only after it.
            let race = "const start = window.setTimeout;
                return new Promise(done => {
                    const race = update => {
                        window.setTimeout = start;
                        location.hash = '#lesson/lost_reply';
                        update();
                        done(location.hash);
                    };
                    window.setTimeout = (action, ms) => start(ms === 300 ? () => race(action) : action, ms);
                    document.querySelector('[data-testid=lesson-next]').click();
                })";
            assert_eq!(page.script(race).await, "#lesson/lost_reply");
        })
    })
    .await;
}

#[tokio::test]
async fn a_lesson_can_be_resumed_after_a_change_of_its_run() {
    read(WIDE, "lesson/stale-read", |page| {
        Box::pin(async move {
            page.click("[data-testid=lesson-next]").await;
            stop(&page, 1).await;
            let is_cut =
                "return document.querySelector('[data-link=Berlin-Lima]').getAttribute('aria-pressed') === 'true'";
            page.until("the partition of the lesson", is_cut).await;
            page.click("[data-link=Berlin-Lima]").await;
            is_there(&page, "the lesson waits", "[data-testid=lesson-return]").await;
            page.open_drawers().await;
            live(&page, 700_000).await;
            let embeds = "return document.querySelector('[data-testid=embed-element]')?.textContent.includes('<kvs-zoo \
                          lesson=\"stale_read\">') === true";
            page.until("the lesson can be embedded with its questions", embeds).await;
            page.click("[data-testid=lesson-return]").await;
            is_there(&page, "the question is back", "[data-testid=answer]").await;
            page.until("the link is cut again", is_cut).await;
        })
    })
    .await;
}

#[tokio::test]
async fn a_challenge_is_solved_and_replayed_with_its_rule() {
    browse(WIDE, |page| {
        Box::pin(async move {
            page.go(&format!("{}#levels", site())).await;
            page.until("the levels are shown", LESSONS).await;
            page.click("[data-level=said_and_forgotten]").await;
            is_there(&page, "the level begins", "[data-testid=standing]").await;
            page.open_drawers().await;
            page.click("[data-testid=put]").await;
            live(&page, 150_000).await;
            assert_eq!(answer(&page).await, "ok");
            page.click("[data-node=S1]").await;
            page.click("[data-testid=crash]").await;
            page.click("[data-testid=restart-node]").await;
            page.click("[data-testid=get]").await;
            live(&page, 500_000).await;
            is_there(&page, "it is broken", "[data-testid=won]").await;
            let won = page.text("[data-testid=won]").await;
            assert!(won.contains("Broken with 1 fault, the fewest known."), "{won}");

            page.click("[data-right=false]").await;
            assert!(page.text("[data-testid=why]").await.contains("Not this one"));
            page.click("[data-right=true]").await;
            assert!(page.text("[data-testid=why]").await.contains("Right"));
            page.click("[data-testid=with-rule]").await;
            is_there(&page, "the same run with the rule", "[data-testid=whole]").await;
            let whole = page.text("[data-testid=whole]").await;
            assert!(whole.contains("the guarantee holds"), "{whole}");

            page.go(&format!("{}#levels", site())).await;
            page.until("the levels are shown", LESSONS).await;
            let state = page.text("[data-level=said_and_forgotten] .state").await;
            assert!(state.contains("broken with 1 fault"), "{state}");
        })
    })
    .await;
}

#[tokio::test]
async fn a_run_is_saved_as_a_lesson_and_opened_again() {
    read(WIDE, "local", |page| {
        Box::pin(async move {
            page.click("[data-testid=put]").await;
            live(&page, 500_000).await;
            page.click("[data-testid=save-lesson] > summary").await;
            page.fill("[data-testid=lesson-title]", "My own").await;
            page.click("[data-testid=save-lesson-button]").await;
            is_there(&page, "its text is shown", "[data-testid=lesson-text]").await;
            let text = page.text("[data-testid=lesson-text]").await;
            assert!(text.starts_with("title \"My own\"\n") && text.contains("say \"C1 sends"), "{text}");
            page.click("[data-testid=open-schedule]").await;
            page.fill("[data-testid=schedule-input]", &text).await;
            page.click("[data-testid=run-schedule]").await;
            is_there(&page, "it is read", "[data-testid=caption]").await;
            assert!(page.text("[data-testid=caption] h2").await.contains("My own"));
            page.until("the address is a link to it", "return location.hash.startsWith('#schedule/')").await;
            let address = page.address().await;
            page.go("about:blank").await;
            page.go(&address).await;
            is_there(&page, "it opens the lesson", "[data-testid=caption]").await;
            assert!(page.text("[data-testid=caption] h2").await.contains("My own"));
        })
    })
    .await;
}

#[tokio::test]
async fn lessons_and_challenges_fit_a_narrow_screen() {
    browse(Screen { ..NARROW }, |page| {
        Box::pin(async move {
            for (fragment, selector) in [
                ("lessons", "[data-testid=shelf]"),
                ("levels", "[data-testid=shelf]"),
                ("lesson/stale_read", "[data-testid=caption]"),
                ("level/said_and_forgotten", "[data-testid=level]"),
            ] {
                page.go("about:blank").await;
                page.go(&format!("{}#{fragment}", site())).await;
                is_there(&page, fragment, selector).await;
                let overflow = page.script("return document.documentElement.scrollWidth - innerWidth").await;
                assert!(overflow.as_i64().expect("a number") <= 0, "{fragment}: {overflow} pixels too wide");
            }
        })
    })
    .await;
}

#[tokio::test]
async fn on_a_phone_nothing_covers_the_answers_of_a_question() {
    for (width, height) in [(360, 600), (360, 400), (740, 360)] {
        browse(Screen { width, height, ..NARROW }, |page| {
            Box::pin(async move {
                page.go(&format!("{}#lesson/stale_read/2", site())).await;
                is_there(&page, "the question", "[data-testid=answer]").await;
                let covered = "return [...document.querySelectorAll('[data-testid=answer]')].filter(answer => {
                    const { x, y, width, height } = answer.getBoundingClientRect();
                    const there = document.elementFromPoint(x + width / 2, y + height / 2);
                    return there && !answer.contains(there);
                }).length";
                assert_eq!(page.script(covered).await, 0, "{width} × {height}");
            })
        })
        .await;
    }
}

#[tokio::test]
async fn on_a_phone_a_won_challenge_shows_its_question() {
    read(NARROW, "level/said_and_forgotten", |page| {
        Box::pin(async move {
            page.click("[data-testid=put]").await;
            live(&page, 150_000).await;
            page.click("[data-node=S1]").await;
            page.click("[data-testid=crash]").await;
            let is_in_view = "const question = document.querySelector('[data-testid=rule]')?.getBoundingClientRect();
                return question !== undefined && question.top > 0 && question.bottom < innerHeight";
            page.until("the question is in view", is_in_view).await;
        })
    })
    .await;
}
