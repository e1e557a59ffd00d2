//! The playground of `examples/hydro`, whose store is written with the Hydro framework.

use crate::harness::run::{last_outcome, seek_ms};
use crate::harness::{WIDE, open_empty_store};

#[test]
fn write_reaches_only_the_servers_that_are_not_cut_off() {
    let page = open_empty_store(WIDE, "hydro?seed=1");
    page.toggle_link("Berlin-Lima");
    page.toggle_link("Tokyo-Lima");

    page.fill("[data-testid=key]", "color");
    page.fill("[data-testid=value]", "red");
    page.click("[data-testid=put]");
    seek_ms(&page, 2_000);
    assert_eq!(last_outcome(&page), "ok");

    page.click("[data-testid=get-Tokyo]");
    seek_ms(&page, 3_000);
    assert_eq!(last_outcome(&page), "red");

    page.click("[data-testid=get-Lima]");
    seek_ms(&page, 4_000);
    assert_eq!(last_outcome(&page), "none");
}
