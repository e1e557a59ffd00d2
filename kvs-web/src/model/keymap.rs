//! The keyboard shortcuts, as one table for both the bindings and the help page.

use kvs_player::Command;
use kvs_process::time::Time;

/// The action of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyAction {
    /// Play or pause.
    TogglePlay,
    /// Execute the next event.
    StepForward,
    /// Go back by one event.
    StepBack,
    /// Go to the beginning.
    ToStart,
    /// Go to the latest instant simulated.
    ToHorizon,
    /// Play faster.
    Faster,
    /// Play more slowly.
    Slower,
    /// Undo the last input.
    Undo,
    /// Redo the input undone last.
    Redo,
    /// Crash the selected server, or restart it.
    Crash,
    /// Isolate the selected server, or reconnect it.
    Isolate,
    /// Start to pick the nodes behind a wall, or put that wall up.
    Wall,
    /// Heal all links, and bring all servers back.
    Heal,
    /// Enter or leave full screen.
    FullScreen,
    /// Select a server by its index, from 0.
    SelectServer(u32),
    /// Clear the selection, and close what is open.
    Escape,
    /// Open the help, or close it.
    Help,
}

/// A row of the help page.
#[derive(Clone, Copy, Debug)]
pub struct Binding {
    /// The keys, as shown in the help.
    pub keys: &'static str,
    /// What the keys do, as shown in the help.
    pub description: &'static str,
    /// The action for each value of `KeyboardEvent.key`. Empty if the keys are handled elsewhere.
    actions: &'static [(&'static str, KeyAction)],
}

impl Binding {
    const fn new(keys: &'static str, description: &'static str, actions: &'static [(&'static str, KeyAction)]) -> Self {
        Self {
            keys,
            description,
            actions,
        }
    }
}

/// All bindings, in the order of the help page.
pub const BINDINGS: &[Binding] = &[
    Binding::new("Space", "play or pause", &[(" ", KeyAction::TogglePlay)]),
    Binding::new(
        "→, Page Down",
        "one step forward: the next event, or the next message if you are following a request",
        &[
            ("ArrowRight", KeyAction::StepForward),
            ("PageDown", KeyAction::StepForward),
        ],
    ),
    Binding::new(
        "←, Page Up",
        "one step back",
        &[("ArrowLeft", KeyAction::StepBack), ("PageUp", KeyAction::StepBack)],
    ),
    Binding::new("Home", "to the beginning", &[("Home", KeyAction::ToStart)]),
    Binding::new("End", "to the end of the run", &[("End", KeyAction::ToHorizon)]),
    Binding::new("+", "faster", &[("+", KeyAction::Faster), ("=", KeyAction::Faster)]),
    Binding::new("-", "slower", &[("-", KeyAction::Slower)]),
    Binding::new("u, Ctrl+Z", "undo your last action", &[("u", KeyAction::Undo)]),
    Binding::new("r, Ctrl+Y", "redo it", &[("r", KeyAction::Redo)]),
    // `lookup` parses the digits, so they need no entries here.
    Binding::new("1 to 9", "select a server", &[]),
    Binding::new("c", "crash or restart the selected server", &[("c", KeyAction::Crash)]),
    Binding::new(
        "i",
        "isolate the selected server, or reconnect it",
        &[("i", KeyAction::Isolate)],
    ),
    Binding::new(
        "w",
        "start a wall; pick nodes, and press again to cut them off",
        &[("w", KeyAction::Wall)],
    ),
    Binding::new("h", "heal all links and servers", &[("h", KeyAction::Heal)]),
    Binding::new("f", "full screen", &[("f", KeyAction::FullScreen)]),
    // The browser and the stage handle these keys themselves.
    Binding::new("Tab, Enter", "move through the picture, and click", &[]),
    Binding::new(
        "Esc",
        "clear the selection, close what is open",
        &[("Escape", KeyAction::Escape)],
    ),
    Binding::new("?", "this help", &[("?", KeyAction::Help)]),
];

/// Returns the action of a key, given as the browser's `KeyboardEvent.key`.
pub fn lookup(key: &str) -> Option<KeyAction> {
    if let Ok(number @ 1..=9) = key.parse() {
        return Some(KeyAction::SelectServer(number - 1));
    }
    BINDINGS
        .iter()
        .flat_map(|binding| binding.actions)
        .find(|(name, _)| *name == key)
        .map(|(_, action)| *action)
}

/// Like [`lookup`], for a key that is pressed with Control or Command. All other such keys belong to the browser.
pub fn lookup_with_control(key: &str, has_shift: bool) -> Option<KeyAction> {
    match key {
        "z" | "Z" if !has_shift => Some(KeyAction::Undo),
        "z" | "Z" | "y" => Some(KeyAction::Redo),
        _ => None,
    }
}

impl KeyAction {
    /// The player command for this action. `None` if the action needs more context, such as the selection.
    pub fn command(self) -> Option<Command> {
        Some(match self {
            Self::TogglePlay => Command::TogglePlay,
            Self::StepForward => Command::StepForward,
            Self::StepBack => Command::StepBack,
            Self::ToStart => Command::Seek(Time::ZERO),
            Self::Undo => Command::Undo,
            Self::Redo => Command::Redo,

            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_key_has_two_bindings() {
        let mut keys: Vec<&str> = BINDINGS
            .iter()
            .flat_map(|binding| binding.actions)
            .map(|(key, _)| *key)
            .collect();
        let before = keys.len();
        keys.sort_unstable();
        keys.dedup();
        assert_eq!(keys.len(), before);
        assert_eq!(lookup(" "), Some(KeyAction::TogglePlay));
        assert_eq!(lookup("Shift"), None);
    }
}
