//! Parses the steps of `kvs txn` and `kvs batch`, such as `get x, put y=2`.
//!
//! The shell has already split the arguments, so a key or a value is never split or unquoted again. A step ends at an
//! argument that ends with a comma, or at one that is only a comma. In the second case, the argument before it keeps a
//! comma of its own.

use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{BatchOperation, KVSOperation, Key, Value};
use kvs_process::options::parse_span;
use kvs_process::time::Span;

use crate::{Result, error};

/// The words of one step, beginning with its verb.
type Step<'a> = Vec<&'a str>;

/// Returns the operations of a transaction, from its begin to its commit.
pub(super) fn transaction(arguments: &[String]) -> Result<Vec<KVSOperation>> {
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let mut operations = vec![KVSOperation::Transaction(TransactionOp::Begin)];
    for step in split(&arguments)? {
        operations.push(match step[..] {
            ["get", key] => KVSOperation::Get(parse_key(key)?),
            ["delete", key] => KVSOperation::Delete(parse_key(key)?),
            ["put", ..] => {
                let (key, value) = parse_put(&step)?;
                KVSOperation::Put(key, value)
            }
            _ => return Err(unknown_step(&step, "`get KEY`, `put KEY=VALUE` or `delete KEY`")),
        });
    }
    operations.push(KVSOperation::Transaction(TransactionOp::Commit));
    Ok(operations)
}

/// Returns a batch. Its steps may be in braces, as in a schedule.
pub(super) fn batch(arguments: &[String]) -> Result<KVSOperation> {
    let steps = split(&without_braces(arguments)?)?;
    if steps.len() > KVSOperation::BATCH_MAX {
        let max = KVSOperation::BATCH_MAX;
        return Err(error(format!("a batch has at most {max} steps, not {}", steps.len())));
    }
    let commands = steps.iter().map(|step| batch_command(step));
    Ok(KVSOperation::Batch(commands.collect::<Result<_>>()?))
}

fn batch_command(step: &[&str]) -> Result<BatchOperation> {
    Ok(match step {
        ["get", key] => BatchOperation::Get(parse_key(key)?),
        ["delete", key] => BatchOperation::Delete(parse_key(key)?),
        ["exists", key] => BatchOperation::Exists(parse_key(key)?),
        ["keys"] => BatchOperation::ListKeys,
        ["size"] => BatchOperation::Size,
        ["clear"] => BatchOperation::Clear,
        ["put", ..] => {
            let (step, ttl) = take_ttl(step)?;
            let (key, value) = parse_put(step)?;
            BatchOperation::put(key, value, ttl)
        }
        _ => {
            let expected = "`put KEY=VALUE`, `get KEY`, `delete KEY`, `exists KEY`, `keys`, `size` or `clear`";
            return Err(unknown_step(step, expected));
        }
    })
}

fn without_braces(arguments: &[String]) -> Result<Vec<&str>> {
    let mut arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let Some(first) = arguments.first().and_then(|first| first.strip_prefix('{')) else {
        return Ok(arguments);
    };
    arguments[0] = first;

    let last = arguments.pop().and_then(|last| last.strip_suffix('}'));
    let last = last.ok_or_else(|| error("the steps begin with `{`, so they must end with `}`"))?;
    if !last.is_empty() {
        arguments.push(last);
    }
    Ok(arguments)
}

/// Splits the arguments into steps, at their commas.
fn split<'a>(arguments: &[&'a str]) -> Result<Vec<Step<'a>>> {
    let mut steps = Vec::new();
    let mut step = Step::new();
    // Reversed, so that the next argument is the last one.
    let mut rest: Vec<&str> = arguments.iter().rev().copied().collect();
    while let Some(argument) = rest.pop() {
        // A verb is not the user's data, so this argument has whole steps, as in `kvs txn "get x, get y"`.
        if step.is_empty() && (argument.is_empty() || argument.contains(char::is_whitespace)) {
            if argument.contains('"') {
                return Err(error(format!(
                    "`{argument}`: give the verb as an argument of its own, as in: put 'note=hello world'"
                )));
            }
            rest.extend(argument.split_whitespace().rev());
            continue;
        }

        match (argument.strip_suffix(','), rest.last()) {
            (Some(""), _) => steps.push(std::mem::take(&mut step)),
            (None, _) | (_, Some(&",")) => step.push(argument),
            (Some(word), Some(_)) => {
                step.push(word);
                steps.push(std::mem::take(&mut step));
            }
            (Some(_), None) => {
                return Err(error(format!(
                    "no step follows `{argument}`. If its comma is part of the text, add a `,` as a further argument"
                )));
            }
        }
    }
    if !step.is_empty() {
        steps.push(step);
    }
    if steps.is_empty() || steps.iter().any(Vec::is_empty) {
        return Err(error("a step is missing: write steps such as `get x, put y=2`"));
    }
    Ok(steps)
}

/// Splits `ttl=TIME` off the end of a put, unless that word is the value.
fn take_ttl<'a>(step: &'a [&'a str]) -> Result<(&'a [&'a str], Option<Span>)> {
    if let [put @ .., last] = step
        && let Some(time) = last.strip_prefix("ttl=")
        && !matches!(put, [_, _, "="])
        && split_put(put).is_some()
    {
        return Ok((put, Some(parse_ttl(time)?)));
    }
    Ok((step, None))
}

/// Returns the key and the value of `put KEY=VALUE`, `put KEY VALUE` or `put KEY = VALUE`. Only the last form takes a
/// key with `=`, because `put a=1 keys` more likely lacks a comma.
fn split_put<'a>(step: &[&'a str]) -> Option<(&'a str, &'a str)> {
    match *step {
        [_, pair] => pair.split_once('='),
        [_, key, value] if !key.contains('=') => Some((key, value)),
        [_, key, "=", value] => Some((key, value)),
        _ => None,
    }
}

fn parse_put(step: &[&str]) -> Result<(Key, Value)> {
    let (key, value) = split_put(step).ok_or_else(|| unknown_step(step, "`put KEY=VALUE` or `put KEY = VALUE`"))?;
    let value = Value::new(value).map_err(|why| error(why.to_string()))?;
    Ok((parse_key(key)?, value))
}

fn parse_key(text: &str) -> Result<Key> {
    Key::new(text).map_err(|why| error(why.to_string()))
}

fn unknown_step(step: &[&str], expected: &str) -> crate::Error {
    error(format!(
        "`{}`: expected {expected}, with a comma and a space between steps",
        step.join(" ")
    ))
}

pub(super) fn parse_ttl(text: &str) -> Result<Span> {
    parse_span(text)
        .filter(|ttl| *ttl > Span::ZERO)
        .ok_or_else(|| error("expected a time, such as 200ms or 10s"))
}
