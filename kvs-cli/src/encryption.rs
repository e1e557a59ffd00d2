//! Encrypts connections with the Noise protocol and a secret that all nodes and clients of a cluster share.
//!
//! Both sides prove that they know the secret, and agree on new keys for each connection.

use std::io::{self, BufReader, BufWriter, Read, Write};
use std::sync::Arc;

use snow::{Builder, StatelessTransportState};

use crate::connection::TcpConnection;
use crate::secret::Secret;

/// The Noise handshake. `NN` uses only ephemeral keys, and `psk0` authenticates both sides with the shared secret.
const PATTERN: &str = "Noise_NNpsk0_25519_ChaChaPoly_BLAKE2s";
/// The maximum length of an encrypted record, in bytes.
const RECORD_MAX: usize = u16::MAX as usize;
/// The length of the authentication tag in each record, in bytes.
const TAG_BYTES: usize = 16;
/// The number of plaintext bytes that fit into one record.
const PLAINTEXT_MAX: usize = RECORD_MAX - TAG_BYTES;

/// Which side of a connection this is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HandshakeRole {
    /// The side that opened the connection.
    Initiator,
    /// The side that accepted the connection.
    Responder,
}

/// The incoming half of a connection.
pub(crate) type Incoming = BufReader<Decrypter>;
/// The outgoing half of a connection.
pub(crate) type Outgoing = BufWriter<Encrypter>;

/// Splits a connection into buffered and encrypted halves. Fails if the other side doesn't know the secret.
pub(crate) fn secure(
    connection: &TcpConnection,
    secret: &Secret,
    role: HandshakeRole,
) -> io::Result<(Incoming, Outgoing)> {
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
        BufReader::new(decrypter),
        BufWriter::with_capacity(PLAINTEXT_MAX, encrypter),
    ))
}

/// Performs the Noise handshake, and returns the keys for this connection. `buffer` is scratch space for one record.
fn exchange_keys(
    connection: &mut TcpConnection,
    secret: &Secret,
    role: HandshakeRole,
    buffer: &mut [u8],
) -> io::Result<StatelessTransportState> {
    let builder = Builder::new(PATTERN.parse().map_err(io::Error::other)?)
        .psk(0, secret.key())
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
                .map_err(|_| io::Error::other("it has another secret"))?;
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
pub(crate) struct Decrypter {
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
pub(crate) struct Encrypter {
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
