//! Where a `<kvs-zoo>` element can't run, it shows its *fallback*: the content between its tags.

use crate::harness::element::{Element, open_test_chapter};
use crate::harness::release::Folder;
use crate::harness::{Site, WIDE, browse};

fn shows_fallback(element: &Element<'_>) -> bool {
    element.eval("element.querySelector('p').checkVisibility()") == true
}

#[test]
fn unknown_store_shows_the_fallback_with_an_error_until_it_is_corrected() {
    let page = browse(WIDE);
    let valid = open_test_chapter(&page);
    let invalid = page.element("wrong");

    invalid.scroll_into_view();
    invalid.wait_for_error("no store `elephant`");
    assert!(shows_fallback(&invalid));
    assert!(!shows_fallback(&valid));

    // A button that controls the element gets the same error.
    page.script("const button = document.getElementById('cut'); button.dataset.kvsFor = 'wrong'; button.click()");
    page.wait_for("#cut[data-kvs-trouble*='no store `elephant`']");

    invalid.eval("element.setAttribute('store', 'local')");
    invalid.wait_until_live();
    assert_eq!(
        invalid.eval("find('[data-testid=trouble]').hidden"),
        true,
        "the error is still shown"
    );
}

#[test]
fn missing_style_sheet_shows_the_fallback_with_an_error() {
    let folder = Folder::new("unstyled");
    folder.link_built_files("kvs", |name| !name.contains(".css"));
    let html = "<script type=module src=kvs/kvs-zoo.js></script><kvs-zoo id=bare><p>Three replicas.</p></kvs-zoo>";
    folder.write("index.html", html);
    let page = browse(WIDE);

    page.go(&Site::open(folder.path.clone()).address);

    let element = page.element("bare");
    element.wait_for_error("The styles could not be loaded");
    assert!(shows_fallback(&element));
}

#[test]
fn fallback_is_printed_instead_of_the_run_in_chromium() {
    let page = browse(WIDE);
    let with_fallback = open_test_chapter(&page);
    let without_fallback = page.live_element("second");
    // An author can reserve more height than the element needs. On paper, that would leave a gap.
    with_fallback.eval("element.style.minHeight = '3000px'");

    page.use_print_styles();
    let height = with_fallback.height();
    assert!(height < 1000.0, "the element takes {height} px");
    assert!(shows_fallback(&with_fallback));
    assert!(!with_fallback.is_visible(".stage"));

    // Without a fallback, the picture is printed, but not its buttons.
    assert!(without_fallback.is_visible(".scene .stage"));
    assert!(!without_fallback.is_visible(".scene-bar"));

    page.use_screen_styles();
    assert!(!shows_fallback(&with_fallback));
}
