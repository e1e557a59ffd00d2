//! A playground in an `<iframe>`.

use serde_json::{Value, json};

use crate::harness::{WIDE, browse, site};

#[test]
fn a_frame_fits_its_content_and_ignores_forged_sizes() {
    let page = browse(WIDE);
    page.go(&format!("{}a/chapter/frames.html", site()));
    let inside = "document.getElementById('frame').contentDocument";
    page.until(
        "it is alive",
        &format!("return {inside}.querySelector('kvs-zoo')?.shadowRoot.querySelector('[data-node]') != null"),
    );
    let fits = format!(
        "return document.getElementById('frame').clientHeight === \
        Math.ceil({inside}.documentElement.getBoundingClientRect().height) && \
        document.getElementById('frame').clientHeight > 300"
    );
    page.until("it has room", &fits);

    page.script("window.forge('https://elsewhere.example'); return true");
    assert_eq!(page.script(&fits), json!(true), "from elsewhere it does not count");

    page.script("window.forge(location.origin); return true");
    assert_eq!(
        page.script("return document.getElementById('frame').style.height"),
        json!("999px")
    );

    let stranger = "return document.getElementById('stranger').style.height === '4000px'";
    page.until("the other one has what it asked for, within reason", stranger);
}

#[test]
fn the_address_of_a_frame_cannot_run_a_script() {
    let page = browse(WIDE);
    page.go(&format!(
        "{}embed.html?store=local&onclick=alert(1)&utm_source=x",
        site()
    ));
    let is_alive = "return document.querySelector('kvs-zoo')?.shadowRoot?.querySelector('[data-node]') != null";
    page.until("the store is shown", is_alive);
    assert_eq!(
        page.script("return document.querySelector('kvs-zoo').onclick"),
        Value::Null
    );
}
