//! The code listing of a scene, in which the reader can switch individual rules of the protocol on and off.
//!
//! The custom element `<kvs-listing>` displays the code. This module sets its attributes, and handles its switches.

use kvs_lesson::library::AuthorFile;
use kvs_lesson::playthrough::{ExperimentAction, RuleExperiment};
use kvs_lesson::scene::Scene;
use kvs_sim::schedule::ShownCode;
use web_sys::HtmlInputElement;
use yew::prelude::*;

use super::with_element::WithElement;
use crate::ui::fetch::CODE;

/// Renders the listing. `location` is the line that has just run, as `FILE:LINE`.
pub fn listing(
    scene: &Scene,
    experiment: &RuleExperiment,
    location: Option<&str>,
    on_action: &Callback<ExperimentAction>,
) -> Html {
    let Some(ShownCode { file, functions, .. }) = &scene.header.listing else {
        return Html::default();
    };

    let switches = experiment.switches();
    // The element expects one line per rule, in the form `name=1 Label`.
    let rules: String = switches
        .iter()
        .map(|(rule, is_on)| format!("{}={} {}\n", rule.name, u8::from(*is_on), rule.label))
        .collect();
    let onchange = on_action.filter_reform(move |event: Event| {
        let switch = event.target_dyn_into::<HtmlInputElement>()?;
        let (rule, _) = switches.iter().find(|(rule, _)| rule.name == switch.name())?;
        Some(ExperimentAction::Switch(rule.name, switch.checked()))
    });

    let line = location.and_then(|location| line_in_file(location, file));
    let text = scene.library.file(scene.config().name()).map(AuthorFile::running_text);
    html! {
        <div class="scene-listing" role="group" aria-label="Listing" tabindex="0" data-testid="listing"
            onchange={move |event| _ = onchange.emit(event)}>
            <WithElement element={CODE}>
                <kvs-listing file={file.clone()} functions={functions.join(" ")} {rules} {line} {text} />
            </WithElement>
        </div>
    }
}

/// Returns the line number of a `FILE:LINE` location, if the location is in `file`.
fn line_in_file(location: &str, file: &str) -> Option<String> {
    let (path, line) = location.rsplit_once(':')?;
    // `path` comes from the compiler, and `file` from the scene. They can be relative to different directories, so
    // accept either one as a suffix of the other.
    let is_same_file = path.ends_with(file) || file.ends_with(path);
    is_same_file.then(|| line.to_owned())
}
