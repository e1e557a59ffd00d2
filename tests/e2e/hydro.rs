//! The page of `examples/hydro`.

use crate::harness::{WIDE, read_empty};
use crate::{answer, seek};

#[tokio::test]
#[ignore = "`scripts/test hydro` builds its page first"]
async fn a_write_reaches_only_the_servers_that_are_not_cut_off() {
    read_empty(WIDE, "hydro?seed=1", |page| {
        Box::pin(async move {
            page.click("[data-link=Berlin-Lima]").await;
            page.click("[data-link=Tokyo-Lima]").await;
            page.fill("[data-testid=key]", "color").await;
            page.fill("[data-testid=value]", "red").await;
            page.click("[data-testid=put]").await;
            seek(&page, 2_000_000).await;
            assert_eq!(answer(&page).await, "ok");

            for (server, us, value) in [("Tokyo", 3_000_000, "red"), ("Lima", 4_000_000, "none")] {
                page.click(&format!("[data-testid=get-{server}]")).await;
                seek(&page, us).await;
                assert_eq!(answer(&page).await, value, "{server}");
            }
        })
    })
    .await;
}
