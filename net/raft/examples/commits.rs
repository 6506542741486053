//! `commits DIRECTORY PROPOSERS SECONDS`: how many small commands one server commits, for `cargo xtask bench control`.
//!
//! No HTTP and no state: what is measured is the queue of consensus and its log on a real disk. Prints one line of JSON.
#![forbid(unsafe_code)]

use std::io::{self, Read, Write};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;
use raft::{
    Config, Consensus, Encoded, Frozen, Machine, Member, NodeInfo, RealDisk, Reply, Transport, Unreachable,
};
use tokio::task::JoinSet;

/// Bytes of a command: about what a small write takes.
const COMMAND: usize = 200;

/// Keeps nothing.
struct Nothing;

impl Machine for Nothing {
    fn apply(&self, _: u64, _: &Encoded) -> io::Result<Reply> {
        Ok(Reply::empty())
    }

    fn applied(&self, _: u64) {}

    fn freeze(&self) -> Box<dyn Frozen> {
        Box::new(Self)
    }

    fn restore(&self, _: &mut dyn Read) -> io::Result<()> {
        Ok(())
    }
}

impl Frozen for Nothing {
    fn write(self: Box<Self>, _: &mut dyn Write) -> io::Result<()> {
        Ok(())
    }
}

impl Transport for Nothing {
    fn call<'a>(&'a self, _: &'a Member, _: Bytes) -> BoxFuture<'a, Result<Bytes, Unreachable>> {
        async { Err(Unreachable::new("there is no other server")) }.boxed()
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let [dir, proposers, seconds] = args.as_slice() else {
        return Err("usage: commits DIRECTORY PROPOSERS SECONDS".into());
    };
    let (proposers, time): (usize, _) = (proposers.parse()?, Duration::from_secs(seconds.parse()?));
    let info =
        NodeInfo { name: "bench".to_owned(), address: "127.0.0.1:1".to_owned(), http_address: String::new() };
    let config = Config::production("global", "bench", info.clone());
    let disk = Arc::new(RealDisk::open(PathBuf::from(dir))?);
    let raft = Consensus::start(config, disk, Arc::new(Nothing), Arc::new(Nothing)).await?;
    raft.initialize(vec![Member { id: raft.id(), info }]).await?;
    let mut leadership = raft.leadership();
    while !leadership.current().leading {
        leadership.changed().await?;
    }
    raft.propose(Encoded::new(vec![0; COMMAND])).await?;

    let started = Instant::now();
    let mut tasks = JoinSet::new();
    for _ in 0..proposers {
        let raft = raft.clone();
        tasks.spawn(async move {
            let mut times = Vec::new();
            while started.elapsed() < time {
                let asked = Instant::now();
                raft.propose(Encoded::new(vec![7; COMMAND])).await?;
                times.push(asked.elapsed());
            }
            Ok::<_, raft::ProposeError>(times)
        });
    }
    let mut times = Vec::new();
    while let Some(done) = tasks.join_next().await {
        times.extend(done??);
    }
    let took = started.elapsed();
    raft.shutdown().await;
    times.sort_unstable();
    let p99 = times.get(times.len() * 99 / 100).copied().unwrap_or_default();
    let rate = times.len() as f64 / took.as_secs_f64();
    #[expect(clippy::print_stdout, reason = "the answer of a tool for developers")]
    {
        println!("{{\"count\": {}, \"rate\": {rate}, \"p99_s\": {}}}", times.len(), p99.as_secs_f64());
    }
    Ok(())
}
