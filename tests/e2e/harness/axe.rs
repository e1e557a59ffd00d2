//! Checks the accessibility of a page with axe-core.

use serde_json::Value;

use super::page::Page;

/// The findings of axe-core that are serious or critical.
fn findings(page: &Page) -> Vec<String> {
    let file = std::env::var("KVS_ZOO_AXE").expect("KVS_ZOO_AXE says where axe-core is; `scripts/test e2e` sets it");
    let axe = std::fs::read_to_string(&file).unwrap_or_else(|error| panic!("{file}: {error}"));
    page.script(&axe);
    // The visible text of a node is its content. Its label begins with its name and describes the content in sentences.
    // That's intended, and so it is for a message, whose label names its kind, sender and receiver.
    let began = "window.found = null;
                 const isNamed = ({ element: { dataset, ariaLabel } }) => dataset.message
                     ? / from .+ to /.test(ariaLabel) : dataset.node && ariaLabel.startsWith(dataset.node + ',');
                 axe.run(document, { resultTypes: ['violations'], elementRef: true }).then(({ violations }) => {
                     const left = violations.map(({ id, impact, help, nodes }) => ({ id, impact, help,
                         nodes: id === 'label-content-name-mismatch'
                             ? nodes.filter((node) => !isNamed(node)) : nodes }));
                     window.found = left
                         .filter(({ impact, nodes }) => nodes.length && (impact === 'serious' || impact === 'critical'))
                         .map(({ id, help, nodes }) =>
                             `${id}: ${help}: ${nodes.slice(0, 3).map(({ html }) => html).join(' ')}`);
                 });
                 return true";
    page.script(began);
    page.until("axe-core is done", "return window.found !== null");
    let Value::Array(found) = page.script("return window.found") else {
        panic!("axe-core said nothing")
    };
    found
        .iter()
        .map(|each| each.as_str().unwrap_or_default().to_owned())
        .collect()
}

pub(crate) fn assert_clean(page: &Page, screen: &str) {
    let found = findings(page);
    assert!(found.is_empty(), "{screen}: {found:#?}");
}
