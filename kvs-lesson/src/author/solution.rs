//! Follows the author's solution to a task the way a person would have to.
//!
//! The solution is a list of statements, which can do anything to the simulation at any instant. A reader can only
//! click on what the scene offers, and needs time between clicks. This module turns each statement into either a wait
//! or a click, and reports the statements for which there is nothing to click on.

use std::slice;

use kvs_process::client::ClientNode;
use kvs_process::process::NodeId;
use kvs_process::time::Span;
use kvs_sim::schedule::{Control, Line, Statement};
use kvs_sim::{Input, Links};

use super::error::{Mistake, PlayError};
use super::reader::{FRAME_MS, MAX_WAIT_MS, SimulatedReader};
use crate::playthrough::SceneAction;
use crate::scene::Scene;
use crate::task::{GoalChecker, find_button};

/// How long the reader takes before each click.
const CLICK_DELAY_MS: u32 = 2_000;
/// How long the reader waits for an `expect` statement to hold before moving on.
const EXPECTATION_TIMEOUT_MS: u32 = MAX_WAIT_MS / 2;

/// Has the reader carry out all lines of `solution`. It is up to the caller to check that the reader has won.
pub(super) fn follow_solution(reader: &mut SimulatedReader, solution: &[Line]) -> Result<(), Mistake> {
    let mut remaining = solution;
    while let Some(line) = remaining.first() {
        let lines_done = follow_next(reader, remaining).map_err(|error| Mistake::new(line.number, error))?;
        remaining = &remaining[lines_done..];
    }
    Ok(())
}

/// Carries out the first of `lines`. Returns the number of lines done, since one button may execute several.
fn follow_next(reader: &mut SimulatedReader, lines: &[Line]) -> Result<usize, PlayError> {
    match &lines[0].statement {
        Statement::Ask { .. } | Statement::Note { .. } => {}
        Statement::Run(span) => wait_for_span(reader, *span)?,
        Statement::Settle => wait_for_expectation(reader, &Statement::ExpectAgree(true))?,
        // A request needs a click. It can also have an expected reply, so match it before the next arm, which would
        // only wait.
        Statement::Call { .. } => return click_slowly(reader, lines),
        statement if statement.has_expectation() => wait_for_expectation(reader, statement)?,
        _ => return click_slowly(reader, lines),
    }
    Ok(1)
}

/// Waits until `span` of simulated time has passed.
fn wait_for_span(reader: &mut SimulatedReader, span: Span) -> Result<(), PlayError> {
    if !reader.player.is_playing() {
        return Err(PlayError::WaitWhilePaused);
    }

    let end = reader.player.now() + span;
    let has_passed = reader.watch(MAX_WAIT_MS, &mut |reader| reader.player.now() >= end)?;
    if has_passed {
        Ok(())
    } else {
        Err(PlayError::WaitTooLong)
    }
}

/// Waits until `expectation` holds or the task is won. A timeout is not an error, because only the task's goals count.
fn wait_for_expectation(reader: &mut SimulatedReader, expectation: &Statement) -> Result<(), PlayError> {
    let mut checker = GoalChecker::default();
    reader.watch(EXPECTATION_TIMEOUT_MS, &mut |reader| {
        reader.has_won()
            || checker
                .unmet_goal(slice::from_ref(expectation), &reader.player)
                .is_none()
    })?;
    Ok(())
}

/// Like [`click`], but pauses first. If the click sends a request that has an expected reply, also waits for that
/// request to finish.
fn click_slowly(reader: &mut SimulatedReader, lines: &[Line]) -> Result<usize, PlayError> {
    reader.wait(CLICK_DELAY_MS)?;
    let lines_done = click(reader, lines)?;

    if let Statement::Call {
        client,
        expect: Some(_),
        ..
    } = lines[lines_done - 1].statement
    {
        reader.wait(FRAME_MS)?;
        reader.watch(MAX_WAIT_MS, &mut |reader| is_idle(reader, client))?;
    }
    Ok(lines_done)
}

/// Makes the click that executes the first of `lines`, and returns how many lines that click covers.
fn click(reader: &mut SimulatedReader, lines: &[Line]) -> Result<usize, PlayError> {
    let scene = reader.scene();
    // Buttons that send just one request are matched in `stage_input`, because their values depend on the run.
    if let Some(index) = find_button(&scene.header, &lines.iter().map(|line| &line.statement)) {
        reader
            .perform(SceneAction::Press(index))
            .map_err(PlayError::ClickRefused)?;
        return Ok(scene.header.buttons[index].statements.len());
    }

    let statement = &lines[0].statement;
    if let Some(action) = find_control_change(&scene, statement) {
        reader.perform(action).map_err(PlayError::ClickRefused)?;
    } else {
        let input = stage_input(reader, statement)?;
        reader.act(input).map_err(PlayError::ClickRefused)?;
    }
    Ok(1)
}

/// Finds the change of a setting or a slider that has the same effect as `statement`.
fn find_control_change(scene: &Scene, statement: &Statement) -> Option<SceneAction> {
    scene.header.controls.iter().enumerate().find_map(|(index, control)| {
        let position = match (control, statement) {
            (Control::Setting(setting), Statement::Set { option, value }) if setting.option == option => {
                setting.values.iter().position(|choice| choice == value)?
            }
            (Control::Slider(slider), _) => slider.positions.iter().position(|(_, effect)| effect == statement)?,
            _ => return None,
        };
        Some(SceneAction::SetControl {
            control: index,
            position,
        })
    })
}

/// Converts `statement` to an input for the simulation. Fails if the reader has no way to give that input by clicking
/// on the stage.
fn stage_input(reader: &SimulatedReader, statement: &Statement) -> Result<Input, PlayError> {
    match statement {
        Statement::Call { client, call, .. } => {
            let input = Input::Call {
                client: *client,
                call: call.clone(),
            };
            let stage_options = reader.playthrough().stage_options(&reader.player);
            let has_button = stage_options
                .buttons
                .iter()
                .any(|button| button.input(&reader.player) == input);
            if has_button {
                Ok(input)
            } else {
                Err(PlayError::NoButtonForRequest)
            }
        }
        Statement::Act(input) if needs_no_button(input) => Ok(input.clone()),
        _ => Err(PlayError::NotClickable),
    }
}

fn needs_no_button(input: &Input) -> bool {
    use Input::{Crash, Cut, Heal, HealAll, Pause, Restart, Resume};
    matches!(
        input,
        Cut(Links::Between(_)) | Heal(_) | HealAll | Crash(_) | Restart(_) | Pause(_) | Resume(_)
    )
}

fn is_idle(reader: &SimulatedReader, client: NodeId) -> bool {
    reader
        .player
        .world()
        .node(client)
        .as_client()
        .is_some_and(ClientNode::is_idle)
}
