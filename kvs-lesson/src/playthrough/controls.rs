//! The methods of [`Playthrough`] for the buttons, settings and sliders that a scene's header declares.
//!
//! A setting changes an option of the store, and so replays the whole run. A button or a slider executes schedule
//! statements at the current moment of the run.

use std::slice;

use kvs_player::{Changes, Command, CommandError, Player, statements};
use kvs_sim::Input;
use kvs_sim::schedule::{Control, OptionControl, Slider, Statement};

use super::Playthrough;
use crate::scene::CueEffect;

impl Playthrough {
    /// Returns the index of the value that a control shows.
    ///
    /// Returns `None` if there is no such control, or if the store's current value is not among a setting's choices.
    pub fn control_position(&self, control: usize, player: &Player) -> Option<usize> {
        match self.scene.header.controls.get(control)? {
            Control::Setting(setting) => self.setting_position(setting, player),
            Control::Slider(slider) => self.slider_position(control, slider, player),
        }
    }

    fn setting_position(&self, setting: &OptionControl, player: &Player) -> Option<usize> {
        let config = match self.attempt() {
            Some(attempt) => attempt.play().runner().config(),
            None => player.config(),
        };
        let current = config.option(setting.option)?.to_string();
        setting.values.iter().position(|value| *value == current)
    }

    fn slider_position(&self, index: usize, slider: &Slider, player: &Player) -> Option<usize> {
        // If this slider sets a clock, show the position nearest to the clock's actual offset. There may be no exact
        // match, because the reader can also set any offset on the stage.
        if let Some(offset) = slider_clock_offset(slider, player) {
            let distance = |position: usize| {
                let (number, _) = slider.positions[position];
                (f64::from(number) - offset).abs()
            };
            return (0..slider.positions.len()).min_by(|&a, &b| distance(a).total_cmp(&distance(b)));
        }

        if let Some(position) = self.slider_positions[index] {
            return Some(position);
        }

        // The reader hasn't touched the slider, so it stays where the author last put it.
        let earlier_cues = self.current_part().passages[..self.passage]
            .iter()
            .flat_map(|passage| &passage.cues);
        let mut latest = slider.start;
        for cue in earlier_cues.chain(self.past_cues(player.now())) {
            if let CueEffect::Slider { control, position } = cue.effect
                && control == index
            {
                latest = position;
            }
        }
        Some(latest)
    }

    pub(super) fn press_button(&mut self, index: usize, player: &mut Player) -> Result<Changes, CommandError> {
        match self.scene.clone().header.buttons.get(index) {
            Some(button) => self.execute(&button.statements, player),
            None => Ok(Changes::default()),
        }
    }

    /// Executes statements at the moment that the scene shows, or is on its way to.
    fn execute(&mut self, statements: &[Statement], player: &mut Player) -> Result<Changes, CommandError> {
        if let Some(input) = only_input(statements) {
            return self.apply(Command::input(input), player);
        }
        let changes = self.finish_seek(player)?;
        let command = to_command(statements, player)?;
        Ok(changes.and(self.apply(command, player)?))
    }

    pub(super) fn move_control(
        &mut self,
        control: usize,
        position: usize,
        player: &mut Player,
    ) -> Result<Changes, CommandError> {
        match self.scene.clone().header.controls.get(control) {
            Some(Control::Setting(setting)) if let Some(value) = setting.values.get(position) => self.apply(
                Command::SetOption {
                    name: setting.option,
                    value: value.clone(),
                },
                player,
            ),
            Some(Control::Slider(slider)) if let Some((_, statement)) = slider.positions.get(position) => {
                let changes = self.execute(slice::from_ref(statement), player)?;
                self.slider_positions[control] = Some(position);
                Ok(changes)
            }
            _ => Ok(Changes::default()),
        }
    }
}

/// Returns the input of a single statement that means the same in any state of the run.
fn only_input(statements: &[Statement]) -> Option<Input> {
    match statements {
        [Statement::Act(input)] => Some(input.clone()),
        [Statement::Call { client, call, .. }] => Some(Input::Call {
            client: *client,
            call: call.clone(),
        }),
        _ => None,
    }
}

/// Returns the command that executes `statements`, starting at the player's current time. Their inputs depend on the
/// state of the run, so this replays the run to find them.
fn to_command(statements: &[Statement], player: &Player) -> Result<Command, CommandError> {
    let lines: Vec<String> = statements
        .iter()
        .map(|statement| statement.text(player.names()))
        .collect();
    let command = statements::parse_command(player, &lines.join("\n"))
        .map_err(|error| CommandError::Statements(error.to_string()))?;
    match command {
        // Stay at the current time, so that the reader can watch the statements play.
        Command::Continue(recording, _) => Ok(Command::Continue(recording, player.now())),
        _ => Ok(Command::Play),
    }
}

/// Returns the current offset of the clock that `slider` sets, in the slider's unit and to one decimal place.
///
/// Returns `None` if the slider doesn't set a clock.
pub fn slider_clock_offset(slider: &Slider, player: &Player) -> Option<f64> {
    // Work out the slider's unit from any position with a nonzero label: that position is labeled `number`, and sets
    // the clock's offset to `offset_us`.
    let (number, statement) = slider.positions.iter().find(|(number, _)| *number != 0)?;
    let Statement::Act(Input::Clock { node, offset_us }) = statement else {
        return None;
    };

    let current_us = player.world().clock_offset_us(*node);
    let tenths = current_us
        .checked_mul(i64::from(*number) * 10)?
        .checked_div(*offset_us)?;
    Some(tenths as f64 / 10.0)
}
