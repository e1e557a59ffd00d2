//! Parses the requests of a transaction, such as `[[:append 3 1] [:r 3 nil]]`.
//!
//! Each request is a list of a name (`r`, `w` or `append`), a key and a value. Histories of transactions are long, so
//! the tokens are turned straight into [`MicroOp`]s, without building a [`Datum`] for the lists around them.

use alloc::vec::Vec;

use super::datum_table::DatumTable;
use super::error::excerpt;
use super::history::ForeignHistory;
use super::model::ModelName;
use super::scanner::{Bracket, DataToken, Scanner};
use super::syntax::ScanError;
use super::transactions::encode_value;
use crate::Datum;
use crate::transactions::MicroOp;

/// The initial capacity for the list that a read returned, so that short lists need no reallocation.
const INITIAL_LIST_CAPACITY: usize = 16;

/// Parses the next value if it is a non-empty, well-formed list of requests. Otherwise, leaves the scanner where it is.
///
/// A malformed list is not an error here, because it may be the value of some other kind of operation.
pub(super) fn try_parse(scanner: &mut Scanner<'_>, history: &mut ForeignHistory) -> Option<Vec<MicroOp>> {
    if !matches!(first_request_name(scanner.clone()), Ok("r" | "w" | "append")) {
        return None;
    }
    let mut attempt = scanner.clone();
    let requests = parse(&mut attempt, history).ok()?;
    *scanner = attempt;
    Some(requests)
}

/// Parses the requests of a transaction, and interns their keys and values in `history`. The first write in the history
/// also sets the implied model: registers for a `w`, lists for an `append`.
pub(super) fn parse(scanner: &mut Scanner<'_>, history: &mut ForeignHistory) -> Result<Vec<MicroOp>, ScanError> {
    let outer = open_list(scanner)?;
    let mut requests = Vec::new();
    while let Some(token) = scanner.begin_value(Some(outer))? {
        let inner = token.list_bracket().ok_or(ScanError::MalformedTransaction)?;
        requests.push(parse_request(scanner, inner, history)?);

        let extra_item = scanner.begin_value(Some(inner))?;
        if extra_item.is_some() {
            return Err(ScanError::MalformedTransaction);
        }
    }
    requests.shrink_to_fit();
    Ok(requests)
}

/// Parses the name, key and value of a request whose opening `bracket` has been read.
fn parse_request(
    scanner: &mut Scanner<'_>,
    bracket: Bracket,
    history: &mut ForeignHistory,
) -> Result<MicroOp, ScanError> {
    let datums = &mut history.datums;
    let implied_model = &mut history.transactions.implied_model;

    let name = parse_name(scanner)?;
    let key_start = scanner
        .begin_value(Some(bracket))?
        .ok_or(ScanError::MalformedTransaction)?;
    let key = datums.intern(scanner.finish_value(key_start)?);
    let value_start = scanner
        .begin_value(Some(bracket))?
        .ok_or(ScanError::MalformedTransaction)?;

    match name {
        "r" => {
            // A read that returns a list usually shows the appends to its key. But if the history writes with `w`,
            // its keys are registers, and the list is just one value that was written as a whole.
            if let Some(list) = value_start.list_bracket()
                && *implied_model != Some(ModelName::RwRegister)
            {
                return Ok(MicroOp::ReadList {
                    key,
                    values: parse_elements(scanner, list, datums)?,
                });
            }
            let value = encode_unless_nil(scanner.finish_value(value_start)?, datums);
            Ok(MicroOp::Read {
                key,
                value,
                timestamp: None,
            })
        }
        "w" => {
            implied_model.get_or_insert(ModelName::RwRegister);
            let value = encode_unless_nil(scanner.finish_value(value_start)?, datums);
            Ok(MicroOp::Write { key, value })
        }
        "append" => {
            implied_model.get_or_insert(ModelName::ListAppend);
            let value = encode_value(scanner.finish_value(value_start)?, datums);
            Ok(MicroOp::Append { key, value })
        }
        _ => Err(ScanError::UnknownRequest(excerpt(name))),
    }
}

/// Parses and encodes the elements of a list whose opening `bracket` has been read.
fn parse_elements(scanner: &mut Scanner<'_>, bracket: Bracket, datums: &mut DatumTable) -> Result<Vec<u32>, ScanError> {
    let mut codes = Vec::with_capacity(INITIAL_LIST_CAPACITY);
    while let Some(token) = scanner.begin_value(Some(bracket))? {
        codes.push(encode_value(scanner.finish_value(token)?, datums));
    }
    codes.shrink_to_fit();
    Ok(codes)
}

fn encode_unless_nil(value: Datum, datums: &mut DatumTable) -> Option<u32> {
    match value {
        Datum::Nil => None,
        value => Some(encode_value(value, datums)),
    }
}

/// Returns the word after two opening brackets, such as the `r` of `[[:r`.
fn first_request_name(mut scanner: Scanner<'_>) -> Result<&str, ScanError> {
    open_list(&mut scanner)?;
    open_list(&mut scanner)?;
    parse_name(&mut scanner)
}

fn open_list(scanner: &mut Scanner<'_>) -> Result<Bracket, ScanError> {
    scanner
        .begin_value(None)?
        .and_then(DataToken::list_bracket)
        .ok_or(ScanError::MalformedTransaction)
}

fn parse_name<'a>(scanner: &mut Scanner<'a>) -> Result<&'a str, ScanError> {
    scanner
        .begin_value(None)?
        .and_then(DataToken::word)
        .ok_or(ScanError::MalformedTransaction)
}
