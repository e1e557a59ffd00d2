//! Runs the code generation of stageleft, the library behind Hydro's `q!` macro.

fn main() {
    stageleft_tool::gen_final!();
}
