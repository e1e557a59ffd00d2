//! A state machine of your own: the same bank on three consensus protocols. A variant that reads a clock is caught.

use std::time::SystemTime;

use kvs_zoo::backend::{Backend, MultiPaxos, Rabia, Raft};
use kvs_zoo::prelude::*;

// ANCHOR: machine
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Bank<const READS_CLOCK: bool = false> {
    balances: [u32; 3],
    last_transfer: Option<Duration>,
}

impl<const READS_CLOCK: bool> Default for Bank<READS_CLOCK> {
    fn default() -> Self {
        Self {
            balances: [100; 3],
            last_transfer: None,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Command {
    Transfer { from: usize, to: usize, amount: u32 },
    Balance(usize),
}

impl<const READS_CLOCK: bool> StateMachine for Bank<READS_CLOCK> {
    type Command = Command;
    /// The balance of the first account that the command names; None if it has too little money.
    type Response = Option<u32>;

    fn apply_command(&mut self, command: &Command) -> Option<u32> {
        match *command {
            Command::Balance(account) => Some(self.balances[account]),
            Command::Transfer { from, to, amount } => {
                self.balances[from] = self.balances[from].checked_sub(amount)?;
                self.balances[to] += amount;
                if READS_CLOCK {
                    self.last_transfer = SystemTime::UNIX_EPOCH.elapsed().ok(); // Each replica reads a different time.
                }
                Some(self.balances[from])
            }
        }
    }

    fn random_command(random: &mut Random<'_>) -> Command {
        let from = random.pick(&[0, 1, 2]);
        let to = random.pick(&[0, 1, 2]);
        let amount = random.pick(&[10, 60]);
        random.pick(&[Command::Balance(from), Command::Transfer { from, to, amount }])
    }

    fn is_read(command: &Command) -> bool {
        matches!(command, Command::Balance(_))
    }

    fn invariant(&self) -> Result<(), String> {
        let total: u32 = self.balances.iter().sum();
        if total == 300 {
            Ok(())
        } else {
            Err(format!("the bank has {total}, not 300"))
        }
    }
}
// ANCHOR_END: machine

fn main() -> Result<(), Error> {
    run_on("Raft", Raft)?;
    run_on("Multi-Paxos", MultiPaxos)?;
    run_on("Rabia", Rabia)?;

    let wrong = KVSServer::<Bank<true>, _, _>::new(Raft, Leader);
    if let Err(Error::Failed(failure)) = hunt(&wrong).check(Guarantee::Linearizability) {
        let headline = failure.reason().lines().next().unwrap_or_default();
        println!(
            "The bank with a clock fails with {} request. {headline}",
            failure.inputs()
        );
    }
    Ok(())
}

// ANCHOR: run
fn run_on(name: &str, protocol: impl Backend<Bank>) -> Result<(), Error> {
    let store = KVSServer::new(protocol, Sticky);
    let mut cluster = Cluster::new(&store, Seed(1))?;
    let first = cluster.client("Alice").call(Command::Transfer {
        from: 0,
        to: 1,
        amount: 60,
    })?;
    let second = cluster.client("Bob").call(Command::Transfer {
        from: 0,
        to: 2,
        amount: 60,
    })?;
    println!("{name}: two transfers of 60 from an account with 100 return {first:?} and {second:?}.");
    println!(
        "  With faults: {}",
        hunt(&store).runs(20).check(Guarantee::Linearizability)?
    );
    Ok(())
}
// ANCHOR_END: run
