//! `load`: requests to one agent, for `cargo xtask bench control`.
//!
//! ```text
//! load writes ADDRESS CLIENTS SECONDS   namespaces written one after another by each client
//! load jobs   ADDRESS CLIENTS SECONDS   jobs of one allocation, each until its evaluation is complete
//! load watch  ADDRESS CLIENTS ROUNDS    blocked queries, woken by one write
//! load dispatches ADDRESS CLIENTS COUNT dispatches of a job that no node runs, so many by each client
//! ```
//! Prints one line of JSON. A client is one kept-alive connection that asks one thing at a time; no client library is
//! measured along. It shares the cores with the server, so it has one thread and reads no more of an answer than it checks.
#![forbid(unsafe_code)]

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::SocketAddr;
use std::os::fd::OwnedFd;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, Instant};

use rustix::buffer::spare_capacity;
use rustix::event::epoll;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::Barrier;
use tokio::task::JoinSet;

const USAGE: &str = "usage: load writes|jobs|watch|dispatches ADDRESS CLIENTS SECONDS|ROUNDS|COUNT";

/// Room for one read from a connection, in bytes.
const READ: usize = 1_024;
/// Pause between two looks at thousands of connections: being woken for each answer would cost more than reading it. It
/// counts as part of the measured times.
const PAUSE: Duration = Duration::from_micros(500);

fn main() -> ExitCode {
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return fail(&error.to_string()),
    };
    match runtime.block_on(run()) {
        #[expect(clippy::print_stdout, reason = "the answer of a tool for developers")]
        Ok(answer) => {
            println!("{answer}");
            ExitCode::SUCCESS
        }
        Err(error) => fail(&error),
    }
}

#[expect(clippy::print_stderr, reason = "a tool for developers")]
fn fail(error: &str) -> ExitCode {
    eprintln!("load: {error}");
    ExitCode::FAILURE
}

async fn run() -> Result<Value, String> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let [what, address, clients, third] = args.as_slice() else { return Err(USAGE.to_owned()) };
    let address: SocketAddr = address.parse().map_err(|_| USAGE.to_owned())?;
    let clients: usize = clients.parse().map_err(|_| USAGE.to_owned())?;
    let third: u64 = third.parse().map_err(|_| USAGE.to_owned())?;
    match what.as_str() {
        "writes" => repeat(address, clients, Duration::from_secs(third), Work::Writes).await,
        "jobs" => repeat(address, clients, Duration::from_secs(third), Work::Jobs).await,
        "watch" => watch(address, clients, third).await,
        "dispatches" => dispatches(address, clients, third).await,
        _ => Err(USAGE.to_owned()),
    }
}

/// The operation that a client repeats.
#[derive(Clone, Copy)]
enum Work {
    Writes,
    Jobs,
}

/// The answer to the registration of a job.
#[derive(Deserialize)]
struct Registered {
    #[serde(rename = "EvalID")]
    eval: String,
    #[serde(rename = "EvalCreateIndex")]
    index: u64,
}

/// The fields of an evaluation that are checked.
#[derive(Deserialize)]
struct Eval {
    #[serde(rename = "Status")]
    status: String,
    #[serde(rename = "FailedTGAllocs")]
    failed: Option<Map<String, Value>>,
}

/// The field of a namespace that is checked.
#[derive(Deserialize)]
struct Namespace {
    #[serde(rename = "Description")]
    description: String,
}

/// A kept-alive connection that speaks as much HTTP/1.1 as answers with a length need.
struct Client<S = TcpStream> {
    stream: S,
    host: String,
    /// The request, and then its answer.
    buffer: Vec<u8>,
    /// The offset of the answer's body.
    body: usize,
}

impl<S> Client<S> {
    /// Tells whether the whole answer has been read, which has to be a success.
    fn is_whole(&mut self) -> Result<bool, String> {
        let Some(at) = self.buffer.windows(4).position(|four| four == b"\r\n\r\n") else { return Ok(false) };
        self.body = at + 4;
        if !self.buffer.starts_with(b"HTTP/1.1 200 ") {
            return Err(self.unexpected());
        }
        Ok(self.buffer.len() >= self.body + self.header::<usize>("content-length")?)
    }

    /// Reads a header of the answer.
    fn header<T: std::str::FromStr>(&self, name: &str) -> Result<T, String> {
        let head = std::str::from_utf8(&self.buffer[..self.body]).unwrap_or_default();
        let mut headers = head.lines().filter_map(|line| line.split_once(':'));
        let found = headers.find(|(found, _)| found.eq_ignore_ascii_case(name));
        found.and_then(|(_, value)| value.trim().parse().ok()).ok_or_else(|| self.unexpected())
    }

    /// Reads the body of the answer.
    fn json<T: DeserializeOwned>(&self) -> Result<T, String> {
        serde_json::from_slice(&self.buffer[self.body..]).map_err(|_| self.unexpected())
    }

    fn unexpected(&self) -> String {
        format!("unexpected answer: {}", String::from_utf8_lossy(&self.buffer))
    }
}

impl Client {
    async fn new(address: SocketAddr) -> Result<Self, String> {
        let stream = TcpStream::connect(address).await.map_err(|error| error.to_string())?;
        stream.set_nodelay(true).map_err(|error| error.to_string())?;
        Ok(Self { stream, host: address.to_string(), buffer: Vec::with_capacity(READ), body: 0 })
    }

    async fn send(&mut self, method: &str, path: &str, body: &str) -> Result<(), String> {
        let (host, length) = (&self.host, body.len());
        self.buffer.clear();
        write!(
            self.buffer,
            "{method} {path} HTTP/1.1\r\nhost: {host}\r\ncontent-length: {length}\r\n\r\n{body}"
        )
        .map_err(|error| error.to_string())?;
        self.stream.write_all(&self.buffer).await.map_err(|error| error.to_string())
    }

    /// Reads a whole answer, which has to be a success.
    async fn receive(&mut self) -> Result<(), String> {
        self.buffer.clear();
        while !self.is_whole()? {
            self.read_more().await?;
        }
        Ok(())
    }

    async fn read_more(&mut self) -> Result<(), String> {
        self.buffer.reserve(READ);
        match self.stream.read_buf(&mut self.buffer).await {
            Ok(0) => Err("the server has closed the connection".to_owned()),
            Ok(_) => Ok(()),
            Err(error) => Err(error.to_string()),
        }
    }

    async fn ask(&mut self, method: &str, path: &str, body: &str) -> Result<(), String> {
        self.send(method, path, body).await?;
        self.receive().await
    }

    async fn write(&mut self, client: usize, number: usize) -> Result<(), String> {
        let body = format!(r#"{{"Name":"bench-{client}","Description":"write {number}"}}"#);
        self.ask("PUT", &format!("/v1/namespace/bench-{client}"), &body).await
    }

    /// Registers a job of one allocation and waits until its evaluation is complete.
    async fn place(&mut self, client: usize, number: usize) -> Result<(), String> {
        // New in every run: a job that is registered again has nothing to place.
        let id = format!("bench-{}-{client}-{number}", std::process::id());
        self.ask("PUT", "/v1/jobs", &job(&id, r#""Datacenters":["*"]"#)).await?;
        // The evaluation is pending as it was created: there is no need to ask for that.
        let Registered { eval, index: mut seen } = self.json()?;
        loop {
            self.ask("GET", &format!("/v1/evaluation/{eval}?index={seen}&wait=5s"), "").await?;
            let Eval { status, failed } = self.json()?;
            match status.as_str() {
                "complete" if failed.as_ref().is_none_or(Map::is_empty) => return Ok(()),
                "pending" => seen = self.header("x-nomad-index")?,
                _ => return Err(self.unexpected()),
            }
        }
    }
}

/// The body that registers a job of one allocation, with further `fields`.
fn job(id: &str, fields: &str) -> String {
    const GROUPS: &str = concat!(
        r#"[{"Name":"g","Count":1,"Tasks":[{"Name":"t","Driver":"mock_driver","#,
        r#""Config":{"run_for":"1ms"},"Resources":{"CPU":1,"MemoryMB":10}}]}]"#,
    );
    format!(r#"{{"Job":{{"ID":"{id}","Name":"{id}","Type":"batch",{fields},"TaskGroups":{GROUPS}}}}}"#)
}

/// Has every client work until the time is up.
async fn repeat(address: SocketAddr, clients: usize, time: Duration, work: Work) -> Result<Value, String> {
    let barrier = Arc::new(Barrier::new(clients + 1));
    let mut tasks = JoinSet::new();
    for number in 0..clients {
        let barrier = Arc::clone(&barrier);
        let mut client = Client::new(address).await?;
        tasks.spawn(async move {
            barrier.wait().await;
            let end = Instant::now() + time;
            let mut times = Vec::new();
            while Instant::now() < end {
                let started = Instant::now();
                match work {
                    Work::Writes => client.write(number, times.len()).await?,
                    Work::Jobs => client.place(number, times.len()).await?,
                }
                times.push(started.elapsed());
            }
            Ok::<_, String>(times)
        });
    }
    barrier.wait().await;
    let started = Instant::now();
    let mut times = Vec::new();
    while let Some(done) = tasks.join_next().await {
        times.extend(done.map_err(|error| error.to_string())??);
    }
    Ok(summary(times, started.elapsed()))
}

/// Blocks every client on the same namespace and wakes them by one write, round after round. A time runs from before the
/// write until the whole answer is read; nobody asks again before all have theirs.
async fn watch(address: SocketAddr, clients: usize, rounds: u64) -> Result<Value, String> {
    let mut writer = Client::new(address).await?;
    writer.write(0, 0).await?;
    let mut watchers = Watchers::connect(address, clients).map_err(|error| error.to_string())?;
    let mut times = Vec::new();
    for round in 1..=usize::try_from(rounds).unwrap_or(0) {
        writer.ask("GET", "/v1/namespace/bench-0", "").await?;
        let index: u64 = writer.header("x-nomad-index")?;
        watchers.send(&format!("/v1/namespace/bench-0?index={index}&wait=60s"))?;
        // Long enough that all of them wait at the server.
        tokio::time::sleep(Duration::from_secs(2)).await;
        let written = format!("write {round}");
        let body = format!(r#"{{"Name":"bench-0","Description":"{written}"}}"#);
        let started = Instant::now();
        writer.send("PUT", "/v1/namespace/bench-0", &body).await?;
        times.extend(watchers.receive(started)?);
        writer.receive().await?;
        for watcher in &watchers.clients {
            let Namespace { description } = watcher.json()?;
            if description != written || watcher.header::<u64>("x-nomad-index")? <= index {
                return Err(watcher.unexpected());
            }
        }
    }
    Ok(summary(times, Duration::ZERO))
}

/// Thousands of clients that ask the same. They do without the runtime, where each answer would cost a task.
struct Watchers {
    clients: Vec<Client<std::net::TcpStream>>,
    /// Tells the positions of the clients that were sent something.
    epoll: OwnedFd,
}

impl Watchers {
    fn connect(address: SocketAddr, count: usize) -> std::io::Result<Self> {
        let epoll = epoll::create(epoll::CreateFlags::CLOEXEC)?;
        let mut clients = Vec::with_capacity(count);
        for at in 0..count as u64 {
            let stream = std::net::TcpStream::connect(address)?;
            stream.set_nodelay(true)?;
            stream.set_nonblocking(true)?;
            let wanted = epoll::EventFlags::IN | epoll::EventFlags::ET;
            epoll::add(&epoll, &stream, epoll::EventData::new_u64(at), wanted)?;
            // Filled, so that its memory is mapped before the first answer comes.
            let buffer = vec![b' '; READ];
            clients.push(Client { stream, host: address.to_string(), buffer, body: 0 });
        }
        Ok(Self { clients, epoll })
    }

    fn send(&mut self, path: &str) -> Result<(), String> {
        for Client { stream, host, buffer, .. } in &mut self.clients {
            let request = format!("GET {path} HTTP/1.1\r\nhost: {host}\r\ncontent-length: 0\r\n\r\n");
            stream.write_all(request.as_bytes()).map_err(|error| error.to_string())?;
            buffer.clear();
        }
        Ok(())
    }

    /// Reads the whole answer of each, and returns how long after `started` that was done.
    fn receive(&mut self, started: Instant) -> Result<Vec<Duration>, String> {
        let mut times = Vec::with_capacity(self.clients.len());
        let mut events: Vec<epoll::Event> = Vec::with_capacity(self.clients.len());
        let mut room = [0_u8; READ];
        // The last answer that was parsed, with the offset of its body: most are the same, byte for byte.
        let mut known: (Vec<u8>, usize) = (Vec::new(), 0);
        while times.len() < self.clients.len() {
            std::thread::sleep(PAUSE);
            epoll::wait(&self.epoll, spare_capacity(&mut events), None).map_err(|error| error.to_string())?;
            for event in events.drain(..) {
                let at = event.data;
                let client = &mut self.clients[at.u64() as usize];
                loop {
                    match client.stream.read(&mut room) {
                        Ok(0) => return Err("the server has closed the connection".to_owned()),
                        Ok(count) => client.buffer.extend_from_slice(&room[..count]),
                        Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                        Err(error) => return Err(error.to_string()),
                    }
                    if client.buffer == known.0 {
                        client.body = known.1;
                    } else if client.is_whole()? {
                        known = (client.buffer.clone(), client.body);
                    } else {
                        continue;
                    }
                    times.push(started.elapsed());
                    break;
                }
            }
        }
        Ok(times)
    }
}

/// Dispatches one job again and again. No node has its datacenter, so that everything stays pending.
async fn dispatches(address: SocketAddr, clients: usize, each: u64) -> Result<Value, String> {
    let parent = job("dispatched", r#""Datacenters":["nowhere"],"ParameterizedJob":{"Payload":"optional"}"#);
    Client::new(address).await?.ask("PUT", "/v1/jobs", &parent).await?;
    let started = Instant::now();
    let mut tasks = JoinSet::new();
    for _ in 0..clients {
        let mut client = Client::new(address).await?;
        tasks.spawn(async move {
            let mut times = Vec::new();
            for _ in 0..each {
                let asked = Instant::now();
                client.ask("PUT", "/v1/job/dispatched/dispatch", "{}").await?;
                times.push(asked.elapsed());
            }
            Ok::<_, String>(times)
        });
    }
    let mut times = Vec::new();
    while let Some(done) = tasks.join_next().await {
        times.extend(done.map_err(|error| error.to_string())??);
    }
    Ok(summary(times, started.elapsed()))
}

fn summary(mut times: Vec<Duration>, took: Duration) -> Value {
    times.sort_unstable();
    let at = |share: f64| {
        let place = (times.len() as f64 * share) as usize;
        times.get(place.min(times.len().saturating_sub(1))).map_or(0.0, Duration::as_secs_f64)
    };
    let rate = if took.is_zero() { 0.0 } else { times.len() as f64 / took.as_secs_f64() };
    json!({ "count": times.len(), "rate": rate, "p50_s": at(0.5), "p99_s": at(0.99), "max_s": at(1.0) })
}
