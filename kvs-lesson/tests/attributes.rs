//! Which names the attributes of a `<kvs-zoo>` tag may have.

use kvs_lesson::attributes::check_names;

use crate::library;

/// Returns the error for these names, which are separated by spaces.
fn error_for(names: &str) -> Option<String> {
    let result = check_names(names.split(' '), library().catalog());
    result.err().map(|error| error.to_string())
}

#[test]
fn a_mistyped_name_gets_the_nearest_attribute() {
    for (typed, meant) in [
        ("stroe", "store"),
        ("scr", "src"),
        ("sede", "seed"),
        ("option", "options"),
        ("vs", "versus"),
        ("auto-play", "autoplay"),
        ("seed:42", "seed"),
        ("control", "controls"),
    ] {
        let expected = format!("there is no attribute `{typed}`; did you mean `{meant}`?");
        assert_eq!(error_for(&format!("id {typed}")), Some(expected));
    }
}

#[test]
fn any_other_mistake_gets_its_remedy() {
    for (names, remedy) in [
        ("store replicas", r#"write `options="replicas=…"`"#),
        ("store pre-vote", r#"write `options="pre-vote=…"`"#),
        ("height", r#"`style="height: 600px"`"#),
        ("elephant", "there are preset, store,"),
        ("seed store Seed", "`seed` is given twice"),
    ] {
        let error = error_for(names).expect(names);
        assert!(error.contains(remedy), "{names}: {error}");
    }
}

#[test]
fn names_of_the_element_of_html_and_of_frameworks_are_allowed() {
    for names in [
        "store options seed src files theme controls autoPlay",
        "id class style title hidden lang dir role slot tabindex aria-label data-store onclick",
        "className key ref markdown",
        "v-if v-bind:store :store @click [seed] _ngcontent-c1 ng-version x-data hx-get client:load q:id wire:key",
        "utm_source fbclid",
    ] {
        assert_eq!(error_for(names), None, "{names}");
    }
}
