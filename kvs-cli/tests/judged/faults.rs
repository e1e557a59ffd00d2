//! Kills, pauses and cuts off real processes at random.

use std::thread;
use std::time::{Duration, Instant, SystemTime};

use kvs_cli::client::BlockingClient;
use kvs_cli::cluster::LocalCluster;
use kvs_cli::load::call_until_answered;
use kvs_process::model::{KVSOperation, Key};
use kvs_process::random::{Choose, Stream, StreamPurpose};

use crate::{RECOVERY, Result};

#[derive(Clone, Copy)]
enum Fault {
    Kill,
    Pause,
    Cut,
}

/// How many faults of each kind have been injected.
#[derive(Debug, Default)]
pub(super) struct Faults {
    kills: u32,
    pauses: u32,
    cuts: u32,
}

/// Injects one fault after the other, and waits after each until the store replies. So at most one process has lost
/// its memory at a time.
pub(super) fn inject_faults(cluster: &mut LocalCluster, probe: &BlockingClient, duration: Duration) -> Result<Faults> {
    let until = Instant::now() + duration;
    let seed = SystemTime::UNIX_EPOCH.elapsed()?.as_micros();
    let mut random = Stream::new(u64::try_from(seed)?, StreamPurpose::Workload);
    let mut faults = Faults::default();
    let processes = cluster.size();
    for fault in [Fault::Kill, Fault::Pause, Fault::Kill, Fault::Cut].into_iter().cycle() {
        let has_each_kind = faults.kills > 0 && faults.pauses > 0 && faults.cuts > 0;
        if has_each_kind && Instant::now() >= until {
            break;
        }

        thread::sleep(Duration::from_millis(300 + u64::from(random.choose(500))));
        let process = random.choose(u32::try_from(processes)?) as usize;
        let wait = Duration::from_millis(u64::from(random.choose(1_500)));
        match fault {
            Fault::Kill => {
                cluster.kill(process);
                thread::sleep(wait);
                cluster.start_process(process)?;
                cluster.wait_for(process)?;
                faults.kills += 1;
            }
            Fault::Pause => {
                cluster.pause(process)?;
                thread::sleep(wait);
                cluster.resume(process)?;
                faults.pauses += 1;
            }
            Fault::Cut => {
                cut_off_minority(cluster, process, &mut random)?;
                thread::sleep(wait + Duration::from_millis(500));
                cluster.heal()?;
                faults.cuts += 1;
            }
        }
        call_until_answered(probe, &KVSOperation::Get(Key::new("probe")?), RECOVERY)
            .map_err(|why| format!("{why} after {faults:?}, the last of process {}", process + 1))?;
    }
    Ok(faults)
}

/// Cuts off a minority that includes `process`, in one direction or both.
fn cut_off_minority(cluster: &LocalCluster, process: usize, random: &mut Stream) -> Result<()> {
    let processes = cluster.size();
    let others = (1..processes)
        .map(|step| (process + step) % processes)
        .collect::<Vec<_>>();
    let minority_max = u32::try_from((processes - 1) / 2)?;
    let (more, rest) = others.split_at(random.choose(minority_max) as usize);
    let minority = [&[process], more].concat();

    match random.choose(3) {
        0 => {
            cluster.cut(rest, &minority)?;
            cluster.cut(&minority, rest)?;
        }
        1 => cluster.cut(&minority, rest)?,
        _ => cluster.cut(rest, &minority)?,
    }
    Ok(())
}
