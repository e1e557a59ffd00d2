//! The server's card and the token of the figures, which fit their texts into a given box.

mod card;
mod log;
mod pen;
mod rumor;
mod shape;
mod standalone;
mod tally;
mod text;
mod token;

pub(crate) use self::standalone::ServerCard;
pub(crate) use self::token::Token;
