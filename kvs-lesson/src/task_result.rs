//! Chooses the words for a completed task, so that they are true of the reader's own run.

use kvs_process::store::ClusterConfig;
use kvs_sim::schedule::{Statement, Task};

/// Takes the place of an explanation that the author has written for another store.
const WITH_OTHER_SETTING: &str = "That works with your setting, too.";

/// Returns the first `done` text whose condition holds, or else the one without a condition.
///
/// `config` is that of the reader's run, and `authors_config` the one for which the text without a condition was
/// written, if there is only one. `holds` checks an expectation in the reader's run.
pub(crate) fn result_of<'a>(
    task: &'a Task,
    config: &ClusterConfig,
    authors_config: Option<&ClusterConfig>,
    holds: &mut dyn FnMut(&Statement) -> bool,
) -> &'a str {
    for (condition, text) in &task.conditional_done {
        let applies = match condition {
            Statement::Set { option, value } => has_setting(config, option, value),
            expectation => holds(expectation),
        };
        if applies {
            return text;
        }
    }
    if authors_config.is_some_and(|authors| authors != config) {
        return WITH_OTHER_SETTING;
    }
    task.done.as_deref().unwrap_or_default()
}

fn has_setting(config: &ClusterConfig, name: &str, wanted: &str) -> bool {
    let mut options = config.options();
    options.any(|(option, value)| option.name == name && value.to_string() == wanted)
}
