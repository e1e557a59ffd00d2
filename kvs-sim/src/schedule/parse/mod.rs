//! The parser. Errors name the line, the column, and what was expected there.

mod controls;
mod cursor;
mod expectations;
mod front;
mod lattice;
mod operations;
mod statements;

use alloc::string::String;

use kvs_process::store::{Catalog, ClusterConfig, Names, OptionError};

use self::cursor::Cursor;
use super::tokens::{Token, tokens};
use super::{Control, Line, ParseError, ParseProblem, SceneHeader, Schedule, Statement};
use crate::{Fate, Input, ManualNetwork};

/// Where a schedule gets its store from.
pub(super) enum StoreSource<'a> {
    /// Its `zoo` line names one of these stores. Without that line, it is the default one.
    Catalog(&'a Catalog),
    /// It is this one, and the `zoo` line is skipped.
    Given(&'a ClusterConfig),
}

pub(super) fn parse(text: &str, source: &StoreSource<'_>) -> Result<Schedule, ParseError> {
    let config = match source {
        StoreSource::Catalog(catalog) => catalog.default_store().config(),
        StoreSource::Given(config) => (*config).clone(),
    };
    let mut schedule = Schedule::new(config, 1);
    let mut front = SceneHeader::default();
    // The first part if there was a `fix` or an `instead`.
    let mut first = None::<Schedule>;
    let mut names = Names::new(&schedule.config);
    let (mut has_zoo, mut has_seed, mut has_names) = (false, false, false);
    // Some editors begin every file with a byte order mark.
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    for (number, line) in (1..).zip(text.lines()) {
        let is_head = schedule.lines.is_empty() && first.is_none();
        if is_head && front::add_code(&mut front, line) {
            continue;
        }
        let tokens = tokens(line, number)?;
        if tokens.is_empty() {
            continue;
        }
        let mut cursor =
            Cursor { tokens: &tokens, index: 0, line: number, end: columns(line), names: &names, schedule: &schedule };
        let error = |problem| ParseError { line: number, column: 1, problem };
        if let Some(detail) = cursor.detail()? {
            detail.add_to(schedule.lines.last_mut().map(|line| &mut line.statement)).map_err(error)?;
            continue;
        }
        if is_head && cursor.front(&mut front, line)? {
            continue;
        }
        let needs_store = !(front.hidden.is_empty()
            && front.buttons.is_empty()
            && front.controls.is_empty()
            && front.card.is_empty())
            || has_moves(&front);
        match cursor.peek() {
            Some(Token::Word(word)) if is_head && word == "zoo" && needs_store => {
                return cursor.fail(ParseProblem::LateZoo);
            }
            Some(Token::Word(word)) if is_head && word == "zoo" => {
                if core::mem::replace(&mut has_zoo, true) {
                    return cursor.fail(ParseProblem::Twice(word.clone()));
                }
                if let StoreSource::Catalog(catalog) = source {
                    cursor.index += 1;
                    let config = cursor.zoo(catalog)?;
                    cursor.end_of_line()?;
                    schedule.config = ClusterConfig { names: schedule.config.names, ..config };
                    names = Names::new(&schedule.config);
                }
            }
            Some(Token::Word(word)) if is_head && word == "names" => {
                if core::mem::replace(&mut has_names, true) {
                    return cursor.fail(ParseProblem::Twice(word.clone()));
                }
                cursor.index += 1;
                schedule.config.names = cursor.given_names(matches!(source, StoreSource::Given(_)))?;
                names = Names::new(&schedule.config);
            }
            Some(Token::Word(word)) if is_head && word == "seed" => {
                if core::mem::replace(&mut has_seed, true) {
                    return cursor.fail(ParseProblem::Twice(word.clone()));
                }
                cursor.index += 1;
                let seed = cursor.number("a seed, such as 42")?;
                cursor.end_of_line()?;
                schedule.seed = seed;
            }
            Some(Token::Word(word)) if !is_head && word == "fix" => {
                if first.is_some() {
                    return cursor.fail(ParseProblem::ThirdPart);
                }
                cursor.index += 1;
                let config = cursor.fix()?;
                names = Names::new(&config);
                let seed = schedule.seed;
                first = Some(core::mem::replace(&mut schedule, Schedule::new(config, seed)));
            }
            Some(Token::Word(word)) if !is_head && word == "instead" => {
                if first.is_some() {
                    return cursor.fail(ParseProblem::ThirdPart);
                }
                cursor.index += 1;
                cursor.end_of_line()?;
                let lines = schedule.before_last_text();
                let other = Schedule { lines, ..Schedule::new(schedule.config.clone(), schedule.seed) };
                first = Some(core::mem::replace(&mut schedule, other));
            }
            _ => {
                let statements = cursor.statements()?;
                cursor.end_of_line()?;
                schedule.lines.extend(statements.into_iter().map(|statement| Line { number, statement }));
            }
        }
    }
    if let Some(mut first) = first {
        first.fixed = Some(schedule.into());
        schedule = first;
    }
    for part in schedule.halves() {
        check_texts(&part.lines, &front)?;
    }
    check_puzzle(&schedule, &front)?;
    schedule.header = front;
    Ok(schedule)
}

/// Checks the answers of each question, and the place of each text and each `set` in a part.
fn check_texts(lines: &[Line], front: &SceneHeader) -> Result<(), ParseError> {
    let (mut has_task, mut has_last_question) = (false, false);
    for Line { number, statement } in lines {
        let problem = match statement {
            Statement::Say(_) | Statement::Task(_) if has_task => Some(ParseProblem::AfterTask),
            Statement::Ask { .. } if has_last_question => Some(ParseProblem::AfterTask),
            Statement::Ask { answers, .. } => {
                has_last_question = has_task;
                let right = answers.iter().filter(|answer| answer.is_right).count();
                (right != 1 || answers.len() < 2).then_some(ParseProblem::Answers)
            }
            Statement::Task(task) => {
                has_task = true;
                task.goals.is_empty().then_some(ParseProblem::NoGoal)
            }
            Statement::Set { option, value } => {
                let offers = |control: &Control| match control {
                    Control::Setting(setting) => setting.option == option && setting.values.contains(value),
                    Control::Dial(_) => false,
                };
                (!has_task || !front.controls.iter().any(offers)).then_some(ParseProblem::StraySet)
            }
            _ => None,
        };
        if let Some(problem) = problem {
            return Err(ParseError { line: *number, column: 1, problem });
        }
    }
    Ok(())
}

/// Whether a header has `allow`, `auto` or `finish`.
fn has_moves(front: &SceneHeader) -> bool {
    !front.allowed.is_empty() || front.network != ManualNetwork::default() || front.finish.is_some()
}

/// Checks that a puzzle consists of moves, and that only a puzzle says which are allowed.
fn check_puzzle(schedule: &Schedule, front: &SceneHeader) -> Result<(), ParseError> {
    let fail =
        |line: Option<&Line>, problem| Err(ParseError { line: line.map_or(1, |it| it.number), column: 1, problem });
    if schedule.halves().all(|part| part.puzzle().is_none()) {
        return if has_moves(front) { fail(schedule.lines.first(), ParseProblem::NoPuzzle) } else { Ok(()) };
    }
    let needs_time = |line: &&Line| match &line.statement {
        Statement::Act(input) => !matches!(
            input,
            Input::Fire { .. } | Input::Crash(_) | Input::Restart(_) | Input::Wipe(_) | Input::Clock { .. }
        ),
        Statement::Message { fate, .. } => matches!(fate, Fate::Hold | Fate::Release),
        Statement::Call { expect, .. } => expect.is_some(),
        Statement::Say(_) | Statement::Task(_) | Statement::View { .. } | Statement::Join(_) | Statement::Leave(_) => {
            false
        }
        other => !other.expects(),
    };
    match (schedule.lines.iter().find(needs_time), &schedule.fixed) {
        (None, None) => Ok(()),
        (None, Some(second)) => fail(second.lines.first(), ParseProblem::NoMove),
        (line, _) => fail(line, ParseProblem::NoMove),
    }
}

fn columns(line: &str) -> u32 {
    u32::try_from(line.trim_end().chars().count()).unwrap_or(u32::MAX).saturating_add(1)
}

/// Applies settings of link options, and validates the result.
pub(super) fn set_link_options(config: &mut ClusterConfig, changes: &[(String, String)]) -> Result<(), OptionError> {
    changes.iter().try_for_each(|(name, value)| config.set(name, value))?;
    config.validate()
}
