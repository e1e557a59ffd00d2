//! The listing of a scene, with a switch on each rule.

use kvs_lesson::library::AuthorFile;
use kvs_lesson::playthrough::{ExperimentStep, RuleExperiment};
use kvs_lesson::scene::Scene;
use kvs_sim::schedule::ShownCode;
use web_sys::HtmlInputElement;
use yew::prelude::*;

use super::with_element::WithElement;
use crate::ui::fetch::CODE;

/// Renders the listing. `place` is the line that has just run, as `FILE:LINE`.
pub fn listing(scene: &Scene, trial: &RuleExperiment, place: Option<&str>, on_step: &Callback<ExperimentStep>) -> Html {
    let Some(ShownCode { file, functions, .. }) = &scene.header.listing else { return Html::default() };
    let switches = trial.switches();
    let lines = switches.iter().map(|(rule, is_on)| format!("{}={} {}\n", rule.name, u8::from(*is_on), rule.label));
    let rules: String = lines.collect();
    let onchange = on_step.filter_reform(move |event: Event| {
        let switch = event.target_dyn_into::<HtmlInputElement>()?;
        let (rule, _) = switches.iter().find(|(rule, _)| rule.name == switch.name())?;
        Some(ExperimentStep::Switch(rule.name, switch.checked()))
    });
    // The compiler names a file relative to the workspace that it builds.
    let is_listed = |(path, _): &(&str, &str)| path.ends_with(file) || file.ends_with(path);
    let line = place.and_then(|place| place.rsplit_once(':')).filter(is_listed).map(|(_, line)| line.to_owned());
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
