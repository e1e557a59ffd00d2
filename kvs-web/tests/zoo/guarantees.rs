//! The zoo names the limits of a store's guarantees, and pauses a run only at an anomaly that they forbid.

use kvs_player::Changes;
use kvs_process::time::{Span, Time};
use kvs_web::model::guide::GuideEvent;
use kvs_web::model::start::Start;
use kvs_web::model::zoo::guarantees::proxy_warning;

use crate::page::{Page, library};

/// Opens a schedule as a run that plays from its beginning.
fn autoplay(schedule: &str) -> Page {
    let start = Start::parse([("schedule", schedule)], library()).unwrap();
    Page::visit(&Start {
        autoplay: true,
        at: Time::ZERO,
        scene: None,
        ..start
    })
}

fn play_five_seconds(page: &mut Page) -> Changes {
    page.run.player.advance_by(Span::from_secs(5), || true)
}

const STALE_READ_IN_GOSSIP: &str = "\
zoo replicated
cut R1 | R2 R3
C1: put x=1 expect ok
C2: get x";

const OWN_WRITE_MISSED_IN_GOSSIP: &str = "\
zoo replicated
cut R1 | R2 R3
C1: put x=1 expect ok
C1: get x -> R2";

const WRITE_LOST_IN_MEMORY: &str = "\
zoo local
C1: put x=1 expect ok
crash S1";

const OWN_WRITE_MISSED_IN_CAUSAL_STORE: &str = "\
zoo replicated values=causal wait-for-causes=off
cut R1 | R2 R3
C1: put x=1 expect ok
C1: get x -> R2";

const ALLOWED: [&str; 3] = [STALE_READ_IN_GOSSIP, OWN_WRITE_MISSED_IN_GOSSIP, WRITE_LOST_IN_MEMORY];

#[test]
fn an_anomaly_that_the_store_allows_does_not_pause_the_run() {
    for schedule in ALLOWED {
        let mut page = autoplay(schedule);

        let changes = play_five_seconds(&mut page);

        assert!(!changes.violation, "{schedule}");
        assert_eq!(page.run.player.anomaly(), None, "{schedule}");
    }
}

#[test]
fn an_anomaly_that_the_store_forbids_pauses_the_run() {
    let mut page = autoplay(OWN_WRITE_MISSED_IN_CAUSAL_STORE);

    let changes = play_five_seconds(&mut page);

    assert!(changes.violation);
    assert_ne!(page.run.player.anomaly(), None);
}

#[test]
fn an_anomaly_is_explained_on_request_whether_or_not_it_has_paused_the_run() {
    for schedule in ALLOWED.into_iter().chain([OWN_WRITE_MISSED_IN_CAUSAL_STORE]) {
        let mut page = autoplay(schedule);
        let _changes = play_five_seconds(&mut page);

        let _changes = page.run.handle_event(GuideEvent::ReturnToAnomaly).unwrap();

        assert!(page.run.explanation().is_some(), "no explanation for:\n{schedule}");
    }
}

#[test]
fn only_a_store_with_a_single_proxy_warns_of_it() {
    let warns = |store| proxy_warning(Page::open(store).run.player.config()).is_some();

    for store in ["sharded", "linearizable"] {
        assert!(warns(store), "{store}");
    }
    for store in [
        "local",
        "sharded?routing=sticky",
        "linearizable?proxies=2",
        "linearizable?roles=together",
    ] {
        assert!(!warns(store), "{store}");
    }
}
