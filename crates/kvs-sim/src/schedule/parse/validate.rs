//! Checks the constraints that span several lines, once the whole schedule is parsed.
//!
//! They all concern scenes, the interactive schedules of the book: questions need answers, tasks need goals, and a
//! puzzle, in which time stands still, may contain only statements that the reader could play as moves.
//!
//! A `fix` or `instead` line splits a schedule into two [parts](Schedule::parts), each of which may have one task.

use crate::schedule::{Line, ParseError, ParseProblem, QuizAnswer, SceneButton, SceneHeader, Schedule, Statement};
use crate::{Fate, Input};

pub(super) fn check_schedule(schedule: &Schedule) -> Result<(), ParseError> {
    for part in schedule.parts() {
        check_questions_and_tasks(&part.lines, &schedule.header)?;
    }

    let header = &schedule.header;
    let mut lines = schedule.parts().flat_map(|part| &part.lines);
    let has_task = lines.any(|line| matches!(line.statement, Statement::Task(_)));
    // A button that only sends one request stands on the stage, and all others below the picture.
    let has_request_button = header.buttons.iter().any(SceneButton::is_single_request);
    let acts_on_stage = has_request_button || (has_task && header.buttons.is_empty());
    if header.hides_stage() && (header.code.is_some() || acts_on_stage) {
        return Err(error_at_first_statement(schedule, ParseProblem::NeedsStage));
    }

    if schedule.parts().any(|part| part.puzzle().is_some()) {
        return check_puzzle(schedule);
    }
    if schedule.header.has_puzzle_lines() {
        return Err(error_at_first_statement(schedule, ParseProblem::NoPuzzle));
    }
    Ok(())
}

/// Checks that every question in `lines` has valid answers, and that a task has a goal. A task may only be followed by
/// its solution and at most one question.
fn check_questions_and_tasks(lines: &[Line], header: &SceneHeader) -> Result<(), ParseError> {
    let mut is_after_task = false;
    let mut has_question_after_task = false;

    for line in lines {
        let fail = |problem| Err(ParseError::at_line_start(line.number, problem));
        match &line.statement {
            Statement::Say(_) | Statement::Task(_) if is_after_task => return fail(ParseProblem::AfterTask),
            Statement::Ask { answers, .. } => {
                if has_question_after_task {
                    return fail(ParseProblem::AfterTask);
                }
                if !is_valid_quiz(answers) {
                    return fail(ParseProblem::InvalidAnswers);
                }
                has_question_after_task = is_after_task;
            }
            Statement::Task(task) => {
                if task.goals.is_empty() {
                    return fail(ParseProblem::NoGoal);
                }
                is_after_task = true;
            }
            Statement::Set { option, value } if !is_after_task || !offers_value(header, option, value) => {
                return fail(ParseProblem::StraySet);
            }
            _ => {}
        }
    }
    Ok(())
}

/// Whether exactly one answer is right, and at least one is wrong.
fn is_valid_quiz(answers: &[QuizAnswer]) -> bool {
    let right_count = answers.iter().filter(|answer| answer.is_right).count();
    right_count == 1 && answers.len() > 1
}

/// Whether the scene has a control with which the reader can set `option` to `value`.
fn offers_value(header: &SceneHeader, option: &str, value: &str) -> bool {
    let setting = header.setting(option);
    setting.is_some_and(|setting| setting.values.iter().any(|offered| offered == value))
}

/// Checks that a puzzle consists only of moves, captions and expectations, and has no `fix` or `instead` line.
fn check_puzzle(schedule: &Schedule) -> Result<(), ParseError> {
    if let Some(line) = schedule
        .lines
        .iter()
        .find(|line| !is_allowed_in_puzzle(&line.statement))
    {
        return Err(ParseError::at_line_start(line.number, ParseProblem::NotAMove));
    }
    if let Some(second_part) = &schedule.second_part {
        return Err(error_at_first_statement(second_part, ParseProblem::NotAMove));
    }
    Ok(())
}

fn is_allowed_in_puzzle(statement: &Statement) -> bool {
    match statement {
        Statement::Act(input) => matches!(
            input,
            Input::Fire { .. }
                | Input::Crash(_)
                | Input::Restart(_)
                | Input::Wipe(_)
                | Input::Clock { .. }
                | Input::FlipBit { .. }
                | Input::DamageFile { .. }
                | Input::Lost(_)
                | Input::Watch { .. }
                | Input::Connect { .. }
        ),
        Statement::Message { fate, .. } => !matches!(fate, Fate::Hold | Fate::Release),
        // Time stands still in a puzzle, so a request can't have an `expect`, which would wait for the reply.
        Statement::Call { expect, .. } => expect.is_none(),
        Statement::Say(_) | Statement::Task(_) | Statement::View { .. } | Statement::Join(_) | Statement::Leave(_) => {
            true
        }
        _ => statement.has_expectation(),
    }
}

fn error_at_first_statement(part: &Schedule, problem: ParseProblem) -> ParseError {
    let line_number = part.lines.first().map_or(1, |line| line.number);
    ParseError::at_line_start(line_number, problem)
}
