//! The header lines of a scene in which replicas climb a lattice.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use kvs_process::data::quotes::in_quotes;

/// A scene whose listing is a value that merges. Its moves are updates and merges, and it has no statements.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LatticeScene {
    /// The search tries each run with at most this many updates.
    pub searched: u8,
    /// Besides the states of the run, the figure has those that this many updates of each replica lead to.
    pub drawn: u8,
    /// Whether the figure shows all parts of a state below its label.
    pub shows_contents: bool,
    /// The instruction.
    pub text: String,
    /// For each replica, the names of the updates that have buttons: at most [`Self::REPLICAS_MAX`] lists.
    pub replicas: Vec<Vec<String>>,
    /// The demands on the reader's code. A verdict names the first that fails.
    pub checks: Vec<LatticeCheck>,
    /// The check that the puzzle is to break, and the text for when it has.
    pub goal: Option<(LatticeCheck, String)>,
}

impl LatticeScene {
    /// Three states are enough for each law.
    pub const REPLICAS_MAX: usize = 3;
}

/// A demand on a value that merges. The first five are those of Shapiro et al., *Conflict-free Replicated Data Types*,
/// 2011, §2.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LatticeCheck {
    /// a ⊔ b = b ⊔ a.
    Commutative,
    /// a ⊔ a = a.
    Idempotent,
    /// (a ⊔ b) ⊔ c = a ⊔ (b ⊔ c).
    Associative,
    /// An update leads to a state that is at least as high.
    Inflationary,
    /// Replicas that the same updates have reached are equal.
    Convergent,
    /// Some states have an answer, and some have none.
    Nontrivial,
    /// A replica never changes or withdraws its answer.
    Monotonic,
    /// A method of the value accepts each state.
    Method {
        /// The name of the method.
        name: String,
        /// The demand, in a few words.
        title: String,
    },
}

impl LatticeCheck {
    pub(super) const BUILT_IN: [Self; 7] = [
        Self::Commutative,
        Self::Idempotent,
        Self::Associative,
        Self::Inflationary,
        Self::Convergent,
        Self::Nontrivial,
        Self::Monotonic,
    ];

    /// Returns its name in a schedule.
    pub fn name(&self) -> &str {
        self.words().0
    }

    /// Returns the demand, in a few words.
    pub fn title(&self) -> &str {
        self.words().1
    }

    fn words(&self) -> (&str, &str) {
        match self {
            Self::Commutative => ("commutative", "Commutative"),
            Self::Idempotent => ("idempotent", "Idempotent"),
            Self::Associative => ("associative", "Associative"),
            Self::Inflationary => ("inflationary", "No update goes down"),
            Self::Convergent => ("convergent", "Same updates, same state"),
            Self::Nontrivial => ("nontrivial", "Some states get a yes, and some don't"),
            Self::Monotonic => ("monotonic", "No answer is taken back"),
            Self::Method { name, title } => (name, title),
        }
    }
}

impl fmt::Display for LatticeScene {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let contents = if self.shows_contents { " contents" } else { "" };
        writeln!(f, "lattice search {} draw {}{contents}: {}", self.searched, self.drawn, in_quotes(&self.text))?;
        for updates in &self.replicas {
            writeln!(f, "{}", updates.iter().fold(String::from("replica"), |line, it| line + " " + &in_quotes(it)))?;
        }
        for check in &self.checks {
            match check {
                LatticeCheck::Method { name, title } => writeln!(f, "check {name}: {}", in_quotes(title))?,
                _ => writeln!(f, "check {}", check.name())?,
            }
        }
        self.goal.iter().try_for_each(|(check, done)| writeln!(f, "break {}: {}", check.name(), in_quotes(done)))
    }
}
