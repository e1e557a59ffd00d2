//! Linearizability checkers, ours and others', with the same interface: from events to a verdict.

use std::collections::BTreeMap;

use kvs_check::linearizable::Linearizability;
use kvs_check::model::{StoreModel, StoreOp};
use kvs_check::{Budget, Verdict};

use crate::histories::{Event, Op};

/// Runs our checker. Returns None if the history is undecided.
pub fn ours(history: &[Event], budget: Budget) -> Option<bool> {
    let mut check = Linearizability::new(StoreModel { has_one_key: true });
    // The initial value 0 stands for none.
    let value = |value: u32| (value != 0).then_some(value.into());
    let mut open = BTreeMap::new();
    for Event { client, op, is_call } in history {
        let op = match *op {
            Op::Write(written) => StoreOp::write(0, value(written)),
            Op::Read(found) => StoreOp::read(0, value(found)),
        };
        if *is_call {
            open.insert(*client, check.call(0, op));
        } else {
            check.returned(open[client], op);
        }
    }
    match check.judge(budget) {
        Verdict::Holds => Some(true),
        Verdict::Broken(_) => Some(false),
        Verdict::Undecided(_) => None,
    }
}

/// Runs the checker of `stateright`.
pub fn stateright(history: &[Event]) -> bool {
    use stateright::semantics::register::{Register, RegisterOp, RegisterRet};
    use stateright::semantics::{ConsistencyTester, LinearizabilityTester};
    let mut tester = LinearizabilityTester::new(Register(0_u32));
    for Event { client, op, is_call } in history {
        let done = match (*is_call, *op) {
            (true, Op::Write(value)) => tester.on_invoke(*client, RegisterOp::Write(value)),
            (true, Op::Read(_)) => tester.on_invoke(*client, RegisterOp::Read),
            (false, Op::Write(_)) => tester.on_return(*client, RegisterRet::WriteOk),
            (false, Op::Read(value)) => tester.on_return(*client, RegisterRet::ReadOk(value)),
        };
        done.expect("each client has one open operation");
    }
    tester.is_consistent()
}

/// Runs the checker of `todc-utils`.
pub fn todc(history: &[Event]) -> bool {
    use todc_utils::linearizability::WGLChecker;
    use todc_utils::linearizability::history::{Action, History};
    use todc_utils::specifications::register::{RegisterOperation, RegisterSpecification};
    let action = |Event { client, op, is_call }: &Event| {
        let op = match *op {
            Op::Write(value) => RegisterOperation::Write(value),
            // The returned value is not known yet when the read is called.
            Op::Read(value) => RegisterOperation::Read((!is_call).then_some(value)),
        };
        (
            *client as usize,
            if *is_call {
                Action::Call(op)
            } else {
                Action::Response(op)
            },
        )
    };
    let history = History::from_actions(history.iter().map(action).collect());
    WGLChecker::<RegisterSpecification<u32>>::is_linearizable(history)
}
