// `zoo.rs` has generated this file.

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_0 {
use kvs_zoo::backend::Local;
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Sticky;
use kvs_zoo::values::KeyValue;

pub fn store() -> KVSServer<KeyValue, Local, Sticky> {
    KVSServer::new(Local, Sticky)
        .option("journal", "on")
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_1 {
use kvs_zoo::backend::Gossip;
use kvs_zoo::prelude::*;
use kvs_zoo::routing::RoundRobin;
use kvs_zoo::values::Siblings;

pub fn store() -> KVSServer<Siblings, Gossip, RoundRobin> {
    KVSServer::new(Gossip::default(), RoundRobin)
        .option("replicas", "5")
        .option("delivery", "causal")
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_2 {
use kvs_zoo::backend::Gossip;
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Failover;
use kvs_zoo::lattice::SetUnion;

pub fn store() -> KVSServer<SetUnion<Value>, Gossip, Failover> {
    KVSServer::new(Gossip::default(), Failover)
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_3 {
use kvs_zoo::backend::Gossip;
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Failover;
use kvs_zoo::lattice::UpDownCounter;

pub fn store() -> KVSServer<UpDownCounter, Gossip, Failover> {
    KVSServer::new(Gossip::default(), Failover)
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_4 {
use kvs_zoo::backend::Gossip;
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Failover;
use kvs_zoo::values::Siblings;

pub fn store() -> KVSServer<Siblings, Gossip, Failover> {
    KVSServer::new(Gossip::default(), Failover)
        .option("values", "dom-pair")
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_5 {
use kvs_zoo::backend::{Local, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Proxy;
use kvs_zoo::values::KeyValue;

pub fn store() -> KVSServer<KeyValue, Sharded<Local>, Proxy> {
    KVSServer::new(Sharded::new(3, Local), Proxy)
        .option("spares", "0")
        .option("router", "modulo")
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_6 {
use kvs_zoo::backend::{Gossip, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Failover;
use kvs_zoo::values::LastWriteWins;

pub fn store() -> KVSServer<LastWriteWins, Sharded<Gossip>, Failover> {
    KVSServer::new(Sharded::new(2, Gossip::default()), Failover)
        .option("spares", "0")
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_7 {
use kvs_zoo::backend::{Gossip, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Proxy;
use kvs_zoo::values::Causal;

pub fn store() -> KVSServer<Causal, Sharded<Gossip>, Proxy> {
    KVSServer::new(Sharded::new(2, Gossip::default()), Proxy)
        .option("misrouted", "forwarded")
        .option("direct-mail", "on")
        .option("rumors", "off")
        .option("anti-entropy-interval", "2s")
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_8 {
use kvs_zoo::backend::MultiPaxos;
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Sticky;
use kvs_zoo::values::KeyValue;

pub fn store() -> KVSServer<KeyValue, MultiPaxos, Sticky> {
    KVSServer::new(MultiPaxos, Sticky)
        .option("roles", "together")
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_9 {
use kvs_zoo::backend::Raft;
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Leader;
use kvs_zoo::values::KeyValue;

pub fn store() -> KVSServer<KeyValue, Raft, Leader> {
    KVSServer::new(Raft, Leader)
        .option("reads", "local")
        .option("latency-max", "90ms")
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_10 {
use kvs_zoo::backend::Raft;
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Leader;
use kvs_zoo::values::KeyValue;

pub fn store() -> KVSServer<KeyValue, Raft, Leader> {
    KVSServer::new(Raft, Leader)
        .option("replicas", "5")
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_11 {
use kvs_zoo::backend::Rabia;
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Sticky;
use kvs_zoo::values::KVStoreSMR;

pub fn store() -> KVSServer<KVStoreSMR, Rabia, Sticky> {
    KVSServer::new(Rabia, Sticky)
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_12 {
use kvs_zoo::backend::PrimaryBackup;
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Leader;
use kvs_zoo::values::KeyValue;

pub fn store() -> KVSServer<KeyValue, PrimaryBackup, Leader> {
    KVSServer::new(PrimaryBackup, Leader)
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_13 {
use kvs_zoo::backend::Chain;
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Leader;
use kvs_zoo::values::KeyValue;

pub fn store() -> KVSServer<KeyValue, Chain, Leader> {
    KVSServer::new(Chain, Leader)
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_14 {
use kvs_zoo::backend::Abd;
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Failover;
use kvs_zoo::values::KeyValue;

pub fn store() -> KVSServer<KeyValue, Abd, Failover> {
    KVSServer::new(Abd, Failover)
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_15 {
use kvs_zoo::backend::InMemory;
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Sticky;
use kvs_zoo::values::Versioned;

pub fn store() -> KVSServer<Versioned, InMemory, Sticky> {
    KVSServer::new(InMemory, Sticky)
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_16 {
use kvs_zoo::backend::FlatFile;
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Sticky;
use kvs_zoo::values::Versioned;

pub fn store() -> KVSServer<Versioned, FlatFile, Sticky> {
    KVSServer::new(FlatFile, Sticky)
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_17 {
use kvs_zoo::backend::EmbeddedDb;
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Sticky;
use kvs_zoo::values::Versioned;

pub fn store() -> KVSServer<Versioned, EmbeddedDb, Sticky> {
    KVSServer::new(EmbeddedDb, Sticky)
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_18 {
use kvs_zoo::backend::{Raft, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Leader;
use kvs_zoo::values::KeyValue;

pub fn store() -> KVSServer<KeyValue, Sharded<Raft>, Leader> {
    KVSServer::new(Sharded::new(3, Raft), Leader)
        .option("replicas", "5")
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_19 {
use kvs_zoo::backend::{MultiPaxos, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Leader;
use kvs_zoo::values::KeyValue;

pub fn store() -> KVSServer<KeyValue, Sharded<MultiPaxos>, Leader> {
    KVSServer::new(Sharded::new(3, MultiPaxos), Leader)
        .option("proposers", "2")
        .option("retry-after", "300ms")
        .option("retries", "8")
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_20 {
use kvs_zoo::backend::{Rabia, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Leader;
use kvs_zoo::values::KeyValue;

pub fn store() -> KVSServer<KeyValue, Sharded<Rabia>, Leader> {
    KVSServer::new(Sharded::new(3, Rabia), Leader)
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

#[allow(dead_code, unreachable_pub, clippy::print_stdout, reason = "it is a whole program")]
mod program_21 {
use kvs_zoo::backend::{Chain, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Leader;
use kvs_zoo::values::KeyValue;

pub fn store() -> KVSServer<KeyValue, Sharded<Chain>, Leader> {
    KVSServer::new(Sharded::new(3, Chain), Leader)
}

fn main() -> Result<(), Error> {
    println!("{}", hunt(&store()).check_all()?);
    Ok(())
}
}

fn compiled() -> Vec<Result<ClusterConfig, kvs_zoo::Error>> {
    vec![
        program_0::store().try_into(),
        program_1::store().try_into(),
        program_2::store().try_into(),
        program_3::store().try_into(),
        program_4::store().try_into(),
        program_5::store().try_into(),
        program_6::store().try_into(),
        program_7::store().try_into(),
        program_8::store().try_into(),
        program_9::store().try_into(),
        program_10::store().try_into(),
        program_11::store().try_into(),
        program_12::store().try_into(),
        program_13::store().try_into(),
        program_14::store().try_into(),
        program_15::store().try_into(),
        program_16::store().try_into(),
        program_17::store().try_into(),
        program_18::store().try_into(),
        program_19::store().try_into(),
        program_20::store().try_into(),
        program_21::store().try_into(),
    ]
}
