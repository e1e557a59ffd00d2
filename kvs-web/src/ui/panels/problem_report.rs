//! The "Report a problem" link below a scene.
//!
//! The site's owner enables the link with a `<meta name="kvs-zoo-report">` tag. Its content is the URL to open, in
//! which `{title}` and `{body}` are replaced with the texts of the report.

use js_sys::encode_uri_component;
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use crate::model::problem_report::ProblemReport;

/// Renders the link, if it is enabled. It is really a button, because an `href` would require encoding the run in every
/// render, which is too slow.
pub fn link(onclick: Callback<MouseEvent>) -> Html {
    html! {
        if url_template().is_some() {
            <button class="report" role="link" data-testid="report" {onclick}>{ "Report a problem" }</button>
        }
    }
}

/// Opens the report in a new tab. Returns false if the URL is missing or invalid.
pub fn open(report: &ProblemReport) -> bool {
    let Some(window) = web_sys::window() else { return false };
    let Some(template) = url_template() else { return false };

    let title = String::from(encode_uri_component(&report.title));
    let body = String::from(encode_uri_component(&report.body));
    let url = template.replace("{title}", &title).replace("{body}", &body);
    window
        .open_with_url_and_target_and_features(&url, "_blank", "noopener")
        .is_ok()
}

fn url_template() -> Option<String> {
    // Unlike a selector, this doesn't search a long chapter again in each render.
    let tags = web_sys::window()?.document()?.get_elements_by_name("kvs-zoo-report");
    tags.item(0)?.dyn_ref::<Element>()?.get_attribute("content")
}
