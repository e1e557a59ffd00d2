//! The secret that the nodes and clients of a cluster share.
//!
//! Unless a user names a file, all her processes take the one in her home folder, which the first of them creates. So
//! they find each other without any setup, and those of other users can't connect to them in either direction.

use std::fs::{self, DirBuilder, File};
use std::io::{self, Write};
use std::net::ToSocketAddrs;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt};
use std::path::Path;

use crate::{Result, error, log, text};

/// The length that Noise requires of a pre-shared key.
const SECRET_BYTES: usize = 32;
/// The file with a user's own secret, below her home folder.
const PERSONAL_FILE: &str = ".local/state/kvs-zoo/secret";
/// The permissions of users other than a file's owner.
const GROUP_AND_OTHERS: u32 = 0o077;

/// The secret of a cluster.
#[derive(Clone)]
pub struct Secret {
    key: [u8; SECRET_BYTES],
    /// Whether this is the user's own secret, which only this machine has.
    is_personal: bool,
}

impl Secret {
    /// Reads a secret from a file. Logs a warning if other users have access to the file.
    pub fn read(path: &Path) -> Result<Self> {
        let key = read_key(path).map_err(|why| error(format!("--secret {}: {why}", path.display())))?;
        if fs::metadata(path).is_ok_and(|file| file.mode() & GROUP_AND_OTHERS != 0) {
            let path = path.display();
            log(format_args!(
                "--secret {path}: other users of this machine can read it; `chmod 600 {path}` prevents that"
            ));
        }
        Ok(Self {
            key,
            is_personal: false,
        })
    }

    /// Returns the user's own secret, and creates it if necessary. Fails if another user could know it.
    pub fn personal() -> Result<Self> {
        let home = std::env::home_dir()
            .ok_or_else(|| error("there is no home folder for your secret: set HOME, or pass --secret FILE"))?;
        let path = home.join(PERSONAL_FILE);
        let key = read_personal_key(&path).map_err(|why| {
            error(format!(
                "can't use {}, the secret of your local clusters: {why}. You can name another file with --secret",
                path.display()
            ))
        })?;
        Ok(Self { key, is_personal: true })
    }

    /// Reads the secret in a file, or the user's own if there is none.
    pub(crate) fn read_or_personal(path: Option<&Path>) -> Result<Self> {
        path.map_or_else(Self::personal, Self::read)
    }

    pub(crate) fn key(&self) -> &[u8; SECRET_BYTES] {
        &self.key
    }

    /// Says why a process with this secret may have been turned away.
    pub(crate) fn explain_mismatch(&self) -> &'static str {
        if self.is_personal {
            "it belongs to another user, or it was started with a --secret that you must pass, too"
        } else {
            "both sides need the same --secret"
        }
    }

    /// Checks that each address has the form `HOST:PORT`, and that a process there could have this secret. `option`
    /// names the command-line option in the error message.
    pub(crate) fn check_addresses<'a>(
        &self,
        option: &str,
        addresses: impl IntoIterator<Item = &'a String>,
    ) -> Result<()> {
        for address in addresses {
            if address
                .rsplit_once(':')
                .is_none_or(|(_, port)| port.parse::<u16>().is_err())
            {
                return Err(error(format!("{option}: expected HOST:PORT, not {address:?}")));
            }

            // Skip the DNS lookup if any host is allowed, because the host name may not be registered yet.
            if !self.is_personal {
                continue;
            }
            let mut resolved = address
                .to_socket_addrs()
                .map_err(|why| error(format!("{option}: can't find the host of {address}: {why}")))?;
            if !resolved.all(|address| address.ip().is_loopback()) {
                return Err(error(format!(
                    "{option}: {address} is not on this machine, so the machines must share a secret: \
                     add --secret FILE, the same for all nodes and clients"
                )));
            }
        }
        Ok(())
    }
}

fn read_key(path: &Path) -> io::Result<[u8; SECRET_BYTES]> {
    let text = File::open(path).and_then(text::read)?;
    let mut key = [0; SECRET_BYTES];
    hex::decode_to_slice(text.trim(), &mut key).map_err(|_| {
        io::Error::other("a secret has 64 hexadecimal digits: create one with `openssl rand -hex 32 > secret`")
    })?;
    Ok(key)
}

fn read_personal_key(path: &Path) -> io::Result<[u8; SECRET_BYTES]> {
    let exists = fs::metadata(path).is_ok_and(|file| file.len() > 0);
    if !exists {
        create_key(path)?;
    }

    let file = fs::metadata(path)?;
    if file.uid() != rustix::process::geteuid().as_raw() {
        return Err(io::Error::other("it belongs to another user"));
    }
    if file.mode() & GROUP_AND_OTHERS != 0 {
        return Err(io::Error::other(
            "other users have access to it. Stop your clusters and remove it, and kvs creates a new one",
        ));
    }
    read_key(path)
}

/// Writes a random key that only this user can read, unless another process has been faster.
fn create_key(path: &Path) -> io::Result<()> {
    if let Some(folder) = path.parent() {
        DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
    }
    let mut file = File::options().append(true).create(true).mode(0o600).open(path)?;
    file.lock()?;
    if file.metadata()?.len() > 0 {
        return Ok(());
    }

    let mut key = [0; SECRET_BYTES];
    getrandom::fill(&mut key).map_err(|why| io::Error::other(why.to_string()))?;
    // Use a single write, because readers don't wait for the lock.
    file.write_all((hex::encode(key) + "\n").as_bytes())?;
    file.sync_all()
}
