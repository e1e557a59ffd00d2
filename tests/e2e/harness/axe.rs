//! Checks the accessibility of a page with axe-core.

use super::page::Page;

/// Starts axe-core, which later leaves its serious and critical findings in `window.found`.
///
/// The label of a node or a message is meant to differ from its visible text. That of a node begins with its name and
/// describes its content. That of a message names its kind, sender and receiver.
const START_AUDIT: &str = "
    const hasIntendedLabel = ({ element: { dataset, ariaLabel } }) =>
        dataset.message ? / from .+ to /.test(ariaLabel) : dataset.node && ariaLabel.startsWith(dataset.node + ',');
    const describe = ({ id, impact, help, nodes }) => {
        if (id === 'label-content-name-mismatch') nodes = nodes.filter((node) => !hasIntendedLabel(node));
        if (nodes.length === 0 || !['serious', 'critical'].includes(impact)) return [];
        return [`${id}: ${help}: ${nodes.slice(0, 3).map(({ html }) => html).join(' ')}`];
    };
    window.found = null;
    axe.run(document, { resultTypes: ['violations'], elementRef: true })
        .then(({ violations }) => { window.found = violations.flatMap(describe); })";

fn findings(page: &Page) -> Vec<String> {
    let file = std::env::var("KVS_ZOO_AXE").expect("KVS_ZOO_AXE says where axe-core is; `scripts/test e2e` sets it");
    let axe = std::fs::read_to_string(&file).unwrap_or_else(|error| panic!("{file}: {error}"));
    page.script(&axe);

    page.script(START_AUDIT);
    page.wait_until("axe-core is done", "return window.found !== null");
    page.strings("return window.found")
}

#[track_caller]
pub(crate) fn assert_accessible(page: &Page, screen: &str) {
    let found = findings(page);
    assert!(found.is_empty(), "{screen}: {found:#?}");
}
