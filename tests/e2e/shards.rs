//! Sharded stores: servers join and leave with a click, and the ring shows which keys move.

use crate::harness::run::seek;
use crate::harness::{Page, WIDE, read_empty};

fn moves(page: &Page) -> String {
    page.text("[data-testid=moves]")
}

#[test]
fn a_joining_server_takes_over_about_a_quarter_of_the_keys() {
    let page = read_empty(WIDE, "sharded?seed=1&routing=sticky");
    page.click("[data-testid=fill]");
    seek(&page, 12_000_000);
    assert_eq!(moves(&page), "120 keys, each with one owner.");

    page.click("[data-testid=join-S4]");
    seek(&page, 16_000_000);
    let said = moves(&page);
    let moved: u32 = said
        .split(' ')
        .nth(3)
        .and_then(|word| word.parse().ok())
        .expect("a number");
    assert!(said.starts_with("Shard map 2: "), "{said}");
    assert!((15..=45).contains(&moved), "{said}");

    // Each key is a line of length 0.
    let marked = "return [...document.querySelectorAll('.own .f-moved')]
        .reduce((sum, dots) => sum + (dots.getAttribute('d') ?? '').split('h0').length - 1, 0)";
    let marked = page.script(marked);
    assert_eq!(marked, moved);

    // The server leaves again, this time by a click in the picture.
    page.click(".server[data-id='3']");
    assert_eq!(page.text("[data-testid=membership]"), "Leave");
    page.click("[data-testid=membership]");
    seek(&page, 20_000_000);
    assert!(
        moves(&page).starts_with(&format!("Shard map 3: {moved} of 120")),
        "{}",
        moves(&page)
    );

    // The address contains the whole run.
    page.until("the address follows", "return location.hash.includes('at=20s')");
    let address = page.address();
    page.open("replicated");
    page.open(address.split_once('#').expect("a fragment").1);
    assert!(moves(&page).starts_with("Shard map 3: "), "{}", moves(&page));
}
