//! Logs network errors without repeating them. Reconnecting to a server that is down fails several times a second, and
//! would otherwise flood the log.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::log;

/// The maximum number of subjects, such as `connection to 127.0.0.1:7001`, whose errors are logged. Errors about any
/// further subjects are dropped, so that an attacker with many addresses can't fill the log.
const SUBJECTS_MAX: usize = 1_000;

#[derive(Default)]
pub(super) struct ErrorLog {
    /// The last error that was logged for each subject, such as `connection to 127.0.0.1:7001`.
    last_errors: Mutex<BTreeMap<String, String>>,
}

impl ErrorLog {
    /// Logs an error, unless it is the same as the last error about this subject.
    pub(super) fn print(&self, subject: &str, error: &io::Error) {
        let mut last_errors = self.lock();
        let message = error.to_string();
        let should_log = match last_errors.get(subject) {
            Some(last) => *last != message,
            None => last_errors.len() < SUBJECTS_MAX,
        };
        if should_log {
            log(format_args!("{subject}: {message}"));
            last_errors.insert(subject.to_owned(), message);
        }
    }

    /// Forgets the last error about `subject`, so that its next failure is logged again. Call this when a connection
    /// has recovered.
    pub(super) fn forget(&self, subject: &str) {
        self.lock().remove(subject);
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, String>> {
        self.last_errors.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
