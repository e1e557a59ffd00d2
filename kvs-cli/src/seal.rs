//! Encrypts connections with the Noise protocol and a secret that all nodes and clients of a cluster share.
//!
//! Both sides prove that they know the secret, and agree on new keys for each connection. Without a secret, connections
//! are not encrypted, which [`check_addresses`] allows on one machine only.

use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read, Write};
use std::net::ToSocketAddrs;
use std::path::Path;
use std::str::FromStr;
use std::sync::Arc;

use snow::{Builder, StatelessTransportState};

use crate::connection::Connection;
use crate::{Error, Result, error, log, text};

/// No identity but the shared secret (`psk`), and a new key for each connection (`NN`).
const PATTERN: &str = "Noise_NNpsk0_25519_ChaChaPoly_BLAKE2s";
/// The maximum length of an encrypted record, in bytes.
const RECORD_MAX: usize = u16::MAX as usize;
/// The length of the authentication tag in each record, in bytes.
const TAG: usize = 16;

/// The secret of a cluster.
#[derive(Clone)]
pub struct Secret([u8; 32]);

impl FromStr for Secret {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let digits = text.trim().as_bytes();
        let mut secret = [0; 32];
        let is_whole = digits.len() == 2 * secret.len() && digits.iter().all(u8::is_ascii_hexdigit);
        for (byte, pair) in secret.iter_mut().zip(digits.chunks(2)) {
            *byte = str::from_utf8(pair).ok().and_then(|pair| u8::from_str_radix(pair, 16).ok()).unwrap_or_default();
        }
        is_whole
            .then_some(Self(secret))
            .ok_or_else(|| error("a secret has 64 hexadecimal digits: create one with `openssl rand -hex 32 > secret`"))
    }
}

impl Secret {
    /// Reads the secret in a file.
    pub fn read(path: &Path) -> Result<Self> {
        let fail = |why: String| error(format!("--secret {}: {why}", path.display()));
        let text = File::open(path)
            .and_then(text::decode)
            .and_then(io::read_to_string)
            .map_err(|why| fail(why.to_string()))?;
        #[cfg(unix)]
        {
            use std::os::unix::fs::MetadataExt;
            if std::fs::metadata(path).is_ok_and(|file| file.mode() & 0o077 != 0) {
                let path = path.display();
                log(format_args!(
                    "--secret {path}: other users of this machine can read it; `chmod 600 {path}` prevents that"
                ));
            }
        }
        text.parse().map_err(|why: Error| fail(why.to_string()))
    }
}

/// Checks the addresses in an option: without a secret, connections must stay on this machine.
pub fn check_addresses<'a>(
    option: &str,
    addresses: impl IntoIterator<Item = &'a String>,
    secret: Option<&Secret>,
) -> Result<()> {
    for address in addresses {
        if address.rsplit_once(':').is_none_or(|(_, port)| port.parse::<u16>().is_err()) {
            return Err(error(format!("{option}: expected HOST:PORT, not {address:?}")));
        }
        // The names of other machines may become known later.
        if secret.is_some() {
            continue;
        }
        let mut found = address
            .to_socket_addrs()
            .map_err(|why| error(format!("{option}: can't find the host of {address}: {why}")))?;
        if !found.all(|address| address.ip().is_loopback()) {
            return Err(error(format!(
                "{option}: {address} is not on this machine, so connections must be encrypted: \
                 add --secret FILE, the same for all nodes and clients"
            )));
        }
    }
    Ok(())
}

/// Which side of a connection this is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// It has opened the connection.
    Opens,
    /// It has accepted it.
    Accepts,
}

/// The incoming half of a connection.
pub type Incoming = BufReader<Box<dyn Read + Send>>;
/// The outgoing half of a connection.
pub type Outgoing = BufWriter<Box<dyn Write + Send>>;

/// Encrypts a connection, if there is a secret. Fails if the other side does not know it.
pub(crate) fn seal(connection: &Connection, secret: Option<&Secret>, side: Side) -> io::Result<(Incoming, Outgoing)> {
    let Some(Secret(secret)) = secret else {
        return Ok((BufReader::new(Box::new(connection.clone())), BufWriter::new(Box::new(connection.clone()))));
    };
    let mut connection = connection.clone();
    let builder = Builder::new(PATTERN.parse().map_err(io::Error::other)?).psk(0, secret).map_err(io::Error::other)?;
    let mut handshake = match side {
        Side::Opens => builder.build_initiator(),
        Side::Accepts => builder.build_responder(),
    }
    .map_err(io::Error::other)?;
    let mut bytes = vec![0; RECORD_MAX];
    while !handshake.is_handshake_finished() {
        if handshake.is_my_turn() {
            let length = handshake.write_message(&[], &mut bytes).map_err(io::Error::other)?;
            write_record(&mut connection, &bytes[..length])?;
        } else {
            let record = read_record(&mut connection)?;
            handshake
                .read_message(&record, &mut bytes)
                .map_err(|_| io::Error::other("both sides need the same --secret"))?;
        }
    }
    let keys = Arc::new(handshake.into_stateless_transport_mode().map_err(io::Error::other)?);
    let source = BufReader::new(connection.clone());
    let decrypter = Decrypter { source, keys: keys.clone(), records: 0, plain: Vec::new(), taken: 0 };
    let encrypter = Encrypter { target: connection, keys, records: 0, record: bytes };
    Ok((BufReader::new(Box::new(decrypter)), BufWriter::with_capacity(RECORD_MAX - TAG, Box::new(encrypter))))
}

fn write_record(target: &mut impl Write, record: &[u8]) -> io::Result<()> {
    let length = u16::try_from(record.len()).map_err(io::Error::other)?;
    // In one write, so that both are sent in one packet.
    target.write_all(&[&length.to_le_bytes(), record].concat())
}

fn read_record(source: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut length = [0; 2];
    source.read_exact(&mut length)?;
    let mut record = vec![0; u16::from_le_bytes(length).into()];
    source.read_exact(&mut record)?;
    Ok(record)
}

struct Decrypter {
    source: BufReader<Connection>,
    keys: Arc<StatelessTransportState>,
    records: u64,
    plain: Vec<u8>,
    /// How many bytes of `plain` were read.
    taken: usize,
}

impl Read for Decrypter {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        if self.taken == self.plain.len() {
            let record = read_record(&mut self.source)?;
            self.plain.resize(record.len(), 0);
            let length = self.keys.read_message(self.records, &record, &mut self.plain).map_err(io::Error::other)?;
            self.plain.truncate(length);
            (self.records, self.taken) = (self.records + 1, 0);
        }
        let length = (&self.plain[self.taken..]).read(bytes)?;
        self.taken += length;
        Ok(length)
    }
}

/// Encrypts what is written to it, one record for each write.
struct Encrypter {
    target: Connection,
    keys: Arc<StatelessTransportState>,
    records: u64,
    record: Vec<u8>,
}

impl Write for Encrypter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let taken = &bytes[..bytes.len().min(RECORD_MAX - TAG)];
        let length = self.keys.write_message(self.records, taken, &mut self.record).map_err(io::Error::other)?;
        self.records += 1;
        write_record(&mut self.target, &self.record[..length])?;
        Ok(taken.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.target.flush()
    }
}
