//! Encrypts connections with the Noise protocol and a secret that all nodes and clients of a cluster share.
//!
//! Both sides prove that they know the secret, and agree on new keys for each connection. Without a secret, connections
//! are not encrypted, so [`check_addresses`] then only accepts addresses on this machine.

use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read, Write};
use std::net::ToSocketAddrs;
use std::path::Path;
use std::str::FromStr;
use std::sync::Arc;

use snow::{Builder, StatelessTransportState};

use crate::connection::TcpConnection;
use crate::{Error, Result, error, log, text};

/// The Noise handshake. `NN` uses only ephemeral keys, and `psk0` authenticates both sides with the shared secret.
const PATTERN: &str = "Noise_NNpsk0_25519_ChaChaPoly_BLAKE2s";
/// The maximum length of an encrypted record, in bytes.
const RECORD_MAX: usize = u16::MAX as usize;
/// The length of the authentication tag in each record, in bytes.
const TAG_BYTES: usize = 16;
/// The number of plaintext bytes that fit into one record.
const PLAINTEXT_MAX: usize = RECORD_MAX - TAG_BYTES;
/// The length that Noise requires of a pre-shared key.
const SECRET_BYTES: usize = 32;

/// The secret of a cluster.
#[derive(Clone)]
pub struct Secret([u8; SECRET_BYTES]);

impl FromStr for Secret {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let mut secret = [0; SECRET_BYTES];
        hex::decode_to_slice(text.trim(), &mut secret).map_err(|_| {
            error("a secret has 64 hexadecimal digits: create one with `openssl rand -hex 32 > secret`")
        })?;
        Ok(Self(secret))
    }
}

impl Secret {
    /// Reads a secret from a file. Logs a warning if other users have access to the file.
    pub fn read(path: &Path) -> Result<Self> {
        let fail = |why: String| error(format!("--secret {}: {why}", path.display()));
        let text = File::open(path)
            .and_then(text::read)
            .map_err(|why| fail(why.to_string()))?;
        #[cfg(unix)]
        warn_if_exposed(path);
        text.parse().map_err(|why: Error| fail(why.to_string()))
    }
}

#[cfg(unix)]
fn warn_if_exposed(path: &Path) {
    use std::os::unix::fs::MetadataExt;

    const GROUP_AND_OTHERS: u32 = 0o077;
    if std::fs::metadata(path).is_ok_and(|file| file.mode() & GROUP_AND_OTHERS != 0) {
        let path = path.display();
        log(format_args!(
            "--secret {path}: other users of this machine can read it; `chmod 600 {path}` prevents that"
        ));
    }
}

/// Checks that each address has the form `HOST:PORT` and, unless there is a secret, that it is on this machine.
/// `option` names the command-line option in the error message.
pub fn check_addresses<'a>(
    option: &str,
    addresses: impl IntoIterator<Item = &'a String>,
    secret: Option<&Secret>,
) -> Result<()> {
    for address in addresses {
        if address
            .rsplit_once(':')
            .is_none_or(|(_, port)| port.parse::<u16>().is_err())
        {
            return Err(error(format!("{option}: expected HOST:PORT, not {address:?}")));
        }

        // With a secret, any host is allowed. Skip the DNS lookup, because the host name may not be registered yet.
        if secret.is_some() {
            continue;
        }
        let mut resolved = address
            .to_socket_addrs()
            .map_err(|why| error(format!("{option}: can't find the host of {address}: {why}")))?;
        if !resolved.all(|address| address.ip().is_loopback()) {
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
pub enum HandshakeRole {
    /// The side that opened the connection.
    Initiator,
    /// The side that accepted the connection.
    Responder,
}

/// The incoming half of a connection.
pub type Incoming = BufReader<Box<dyn Read + Send>>;
/// The outgoing half of a connection.
pub type Outgoing = BufWriter<Box<dyn Write + Send>>;

/// Splits a connection into buffered halves, which are encrypted if there is a secret. Fails if the other side doesn't
/// know the secret.
pub(crate) fn secure(
    connection: &TcpConnection,
    secret: Option<&Secret>,
    role: HandshakeRole,
) -> io::Result<(Incoming, Outgoing)> {
    let Some(Secret(secret)) = secret else {
        return Ok((
            BufReader::new(Box::new(connection.clone())),
            BufWriter::new(Box::new(connection.clone())),
        ));
    };

    let mut connection = connection.clone();
    let mut buffer = vec![0; RECORD_MAX];
    let keys = Arc::new(exchange_keys(&mut connection, secret, role, &mut buffer)?);

    let source = BufReader::new(connection.clone());
    let decrypter = Decrypter {
        source,
        keys: keys.clone(),
        nonce: 0,
        plaintext: Vec::new(),
        consumed: 0,
    };
    let encrypter = Encrypter {
        target: connection,
        keys,
        nonce: 0,
        record: buffer,
    };
    Ok((
        BufReader::new(Box::new(decrypter)),
        BufWriter::with_capacity(PLAINTEXT_MAX, Box::new(encrypter)),
    ))
}

/// Performs the Noise handshake, and returns the keys for this connection. `buffer` is scratch space for one record.
fn exchange_keys(
    connection: &mut TcpConnection,
    secret: &[u8; SECRET_BYTES],
    role: HandshakeRole,
    buffer: &mut [u8],
) -> io::Result<StatelessTransportState> {
    let builder = Builder::new(PATTERN.parse().map_err(io::Error::other)?)
        .psk(0, secret)
        .map_err(io::Error::other)?;
    let mut handshake = match role {
        HandshakeRole::Initiator => builder.build_initiator(),
        HandshakeRole::Responder => builder.build_responder(),
    }
    .map_err(io::Error::other)?;

    while !handshake.is_handshake_finished() {
        if handshake.is_my_turn() {
            let length = handshake.write_message(&[], buffer).map_err(io::Error::other)?;
            write_record(connection, &buffer[..length])?;
        } else {
            let record = read_record(connection)?;
            handshake
                .read_message(&record, buffer)
                .map_err(|_| io::Error::other("both sides need the same --secret"))?;
        }
    }
    handshake.into_stateless_transport_mode().map_err(io::Error::other)
}

fn write_record(target: &mut impl Write, record: &[u8]) -> io::Result<()> {
    let length = u16::try_from(record.len()).map_err(io::Error::other)?;
    // Use a single write, so that the length doesn't go out in a packet of its own.
    target.write_all(&[&length.to_le_bytes(), record].concat())
}

fn read_record(source: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut length = [0; 2];
    source.read_exact(&mut length)?;
    let mut record = vec![0; u16::from_le_bytes(length).into()];
    source.read_exact(&mut record)?;
    Ok(record)
}

/// Reads encrypted records from a connection, and yields their plaintext.
struct Decrypter {
    source: BufReader<TcpConnection>,
    keys: Arc<StatelessTransportState>,
    /// The nonce for the next record, which is the number of records so far.
    nonce: u64,
    plaintext: Vec<u8>,
    /// How many bytes of `plaintext` the caller has already read.
    consumed: usize,
}

impl Read for Decrypter {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        if self.consumed == self.plaintext.len() {
            let record = read_record(&mut self.source)?;
            self.plaintext.resize(record.len(), 0);
            let length = self
                .keys
                .read_message(self.nonce, &record, &mut self.plaintext)
                .map_err(io::Error::other)?;
            self.plaintext.truncate(length);
            self.nonce += 1;
            self.consumed = 0;
        }

        let length = (&self.plaintext[self.consumed..]).read(bytes)?;
        self.consumed += length;
        Ok(length)
    }
}

/// Encrypts what is written to it, one record for each write.
struct Encrypter {
    target: TcpConnection,
    keys: Arc<StatelessTransportState>,
    /// The nonce for the next record, which is the number of records so far.
    nonce: u64,
    record: Vec<u8>,
}

impl Write for Encrypter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let consumed = &bytes[..bytes.len().min(PLAINTEXT_MAX)];
        let length = self
            .keys
            .write_message(self.nonce, consumed, &mut self.record)
            .map_err(io::Error::other)?;
        self.nonce += 1;
        write_record(&mut self.target, &self.record[..length])?;
        Ok(consumed.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.target.flush()
    }
}
