//! The page of `examples/hydro`.

use crate::harness::run::{answer, seek};
use crate::harness::{WIDE, read_empty};

#[test]
fn a_write_reaches_only_the_servers_that_are_not_cut_off() {
    let page = read_empty(WIDE, "hydro?seed=1");
    page.toggle_link("Berlin-Lima");
    page.toggle_link("Tokyo-Lima");
    page.fill("[data-testid=key]", "color");
    page.fill("[data-testid=value]", "red");
    page.click("[data-testid=put]");
    seek(&page, 2_000_000);
    assert_eq!(answer(&page), "ok");

    for (server, us, value) in [("Tokyo", 3_000_000, "red"), ("Lima", 4_000_000, "none")] {
        page.click(&format!("[data-testid=get-{server}]"));
        seek(&page, us);
        assert_eq!(answer(&page), value, "{server}");
    }
}
