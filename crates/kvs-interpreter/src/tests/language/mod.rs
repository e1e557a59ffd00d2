//! The language itself means the same to the interpreter as to rustc.

mod closures;
mod control_flow;
mod declarations;
mod generics;
mod imports;
mod inference;
mod integers;
mod methods;
mod patterns;
mod references;
mod traits;
