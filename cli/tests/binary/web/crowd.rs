//! Crowds of readers and writers. They share the machine with the server that is measured, so they use bare sockets and
//! look only at what they must.

use std::collections::HashMap;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use parking_lot::Mutex;
use rustix::buffer::spare_capacity;
use rustix::event::{Timespec, epoll};

use super::patience;
use super::site::{Site, mock_job};
use crate::process::eventually;

/// The headers that Chromium sends, included because the server keeps them while a page waits.
const HEADERS: &str = "Connection: keep-alive\r\nPragma: no-cache\r\nCache-Control: no-cache\r\n\
    sec-ch-ua-platform: \"Linux\"\r\nsec-ch-ua: \"Chromium\";v=\"140\", \"Not=A?Brand\";v=\"24\"\r\nsec-ch-ua-mobile: ?0\r\n\
    User-Agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36\r\n\
    Accept: */*\r\nSec-Fetch-Site: same-origin\r\nSec-Fetch-Mode: cors\r\nSec-Fetch-Dest: empty\r\n\
    Accept-Encoding: gzip, deflate, br, zstd\r\nAccept-Language: en-US,en;q=0.9\r\n";

/// The time, by [`clock`], at which a reader got a list of jobs, and the number of jobs that it counted.
pub(super) type Sighting = (f64, usize);

/// Milliseconds since 1970, as a browser counts them.
pub(super) fn clock() -> f64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs_f64() * 1e3
}

fn connect(site: &Site) -> TcpStream {
    let socket = TcpStream::connect(site.address().trim_start_matches("http://")).unwrap();
    socket.set_nodelay(true).unwrap();
    socket
}

/// Reads the head of a response: whether its status is 200, and the length of its body unless that comes in chunks.
fn read_head(socket: &mut BufReader<TcpStream>) -> (bool, Option<usize>) {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        assert_ne!(socket.read_line(&mut head).unwrap(), 0, "the server hung up after {head:?}");
    }
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
    (head.starts_with("HTTP/1.1 200"), length.map(|length| length.parse().unwrap()))
}

fn read_bytes(socket: &mut BufReader<TcpStream>, count: usize) -> Vec<u8> {
    let mut bytes = vec![0; count];
    socket.read_exact(&mut bytes).unwrap();
    bytes
}

/// Registers jobs of `count` allocations, one in each `pace` if the server keeps up. Returns when they were confirmed, in order.
pub(super) fn register(site: &Site, jobs: usize, count: usize, pace: Duration) -> Vec<f64> {
    // The more writes wait, the more of them share a commit.
    let writers = (jobs / 50).clamp(16, 192);
    let body = mock_job("job-######", count).to_string();
    let request =
        format!("POST /v1/jobs HTTP/1.1\r\nHost: localhost\r\nContent-Length: {}\r\n\r\n{body}", body.len());
    let (before, after) = request.split_once("######").unwrap();
    let sockets: Vec<TcpStream> = (0..writers).map(|_| connect(site)).collect();
    let start = Instant::now();
    let write = |first: usize, socket: TcpStream| -> Vec<f64> {
        let (mut socket, mut confirmed) = (BufReader::new(socket), Vec::new());
        for at in (first..jobs).step_by(writers) {
            std::thread::sleep((pace * u32::try_from(at).unwrap()).saturating_sub(start.elapsed()));
            // An overloaded server asks its callers to try again.
            eventually(patience(), || {
                socket.get_mut().write_all(format!("{before}{at:06}{after}").as_bytes()).unwrap();
                let (is_done, length) = read_head(&mut socket);
                read_bytes(&mut socket, length.unwrap());
                is_done.then_some(())
            });
            confirmed.push(clock());
        }
        confirmed
    };
    let mut confirmed: Vec<f64> = std::thread::scope(|scope| {
        let numbered = sockets.into_iter().enumerate();
        let threads: Vec<_> =
            numbered.map(|(first, socket)| scope.spawn(move || write(first, socket))).collect();
        threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    });
    confirmed.sort_by(f64::total_cmp);
    confirmed
}

/// Hash and number of jobs of the pages that were unpacked, by their gzip trailer: all readers get the same ones.
type Pages = HashMap<u64, (String, usize)>;

/// A reader who follows the list of jobs as the script does.
struct Follower {
    socket: BufReader<TcpStream>,
    have: String,
    is_streaming: bool,
}

impl Follower {
    fn ask(&mut self) {
        let query = format!("stale&index=1&wait=50s&follow={}&have={}", !self.have.is_empty(), self.have);
        let request = format!(
            "GET /v1/ui/jobs?namespace=*&sort=-submitted&view=&{query} HTTP/1.1\r\nHost: localhost\r\n{HEADERS}\r\n"
        );
        self.socket.get_mut().write_all(request.as_bytes()).unwrap();
    }

    /// Reads a response, or the head or a chunk of a stream. Returns the number of jobs, if there was a page.
    fn read(&mut self, pages: &mut Pages) -> Option<usize> {
        let jobs = if self.is_streaming {
            let mut line = String::new();
            self.socket.read_line(&mut line).unwrap();
            let length = usize::from_str_radix(line.trim_end(), 16).unwrap();
            let chunk = read_bytes(&mut self.socket, length + 2);
            self.is_streaming = length > 0;
            // Each chunk is one frame.
            (length > 0).then(|| self.take_page(&chunk[4..length], pages))
        } else {
            let (is_page, length) = read_head(&mut self.socket);
            assert!(is_page);
            self.is_streaming = length.is_none();
            let body = read_bytes(&mut self.socket, length?);
            // When the time is up, there is only a short text.
            (body[0] != b'{').then(|| self.take_page(&body, pages))
        };
        if !self.is_streaming {
            self.ask();
        }
        jobs
    }

    fn take_page(&mut self, gzip: &[u8], pages: &mut Pages) -> usize {
        let (hash, jobs) =
            pages.entry(u64::from_le_bytes(*gzip.last_chunk().unwrap())).or_insert_with(|| {
                let mut start = Vec::new();
                flate2::read::GzDecoder::new(gzip).take(4_096).read_to_end(&mut start).unwrap();
                let start = String::from_utf8_lossy(&start);
                let count = start.split_once(">All ").and_then(|(_, rest)| rest.split_once('<'));
                let hash = start.split_once("\"hash\":\"").unwrap().1[..16].to_owned();
                (hash, count.map_or(0, |(count, _)| count.parse().unwrap()))
            });
        self.have.clone_from(hash);
        *jobs
    }
}

/// Readers of the newest jobs, all on one thread, until this is dropped.
pub(super) struct Followers {
    /// For each reader. The thread ends when it has the last reference.
    sightings: Arc<Mutex<Vec<Vec<Sighting>>>>,
    thread: Option<std::thread::JoinHandle<()>>,
}

impl Followers {
    /// Returns when each has its first page.
    pub(super) fn start(site: &Site, count: usize) -> Self {
        let follower =
            |_| Follower { socket: BufReader::new(connect(site)), have: String::new(), is_streaming: false };
        let readers: Vec<Follower> = (0..count).map(follower).collect();
        let sightings = Arc::new(Mutex::new(vec![Vec::new(); count]));
        let shared = Arc::clone(&sightings);
        let followers =
            Self { sightings, thread: Some(std::thread::spawn(move || follow(readers, &shared))) };
        followers.await_jobs(0);
        followers
    }

    /// Waits until each has a list of so many jobs, and returns what each has seen.
    pub(super) fn await_jobs(&self, jobs: usize) -> Vec<Vec<Sighting>> {
        eventually(patience(), || {
            assert!(self.thread.as_ref().is_some_and(|thread| !thread.is_finished()));
            let all = self.sightings.lock();
            all.iter().all(|seen| seen.last().is_some_and(|last| last.1 >= jobs)).then(|| all.clone())
        })
    }
}

impl Drop for Followers {
    fn drop(&mut self) {
        self.sightings = Arc::default();
        // A panic of the thread was printed, and has failed whoever waited for it.
        let _ = self.thread.take().map(std::thread::JoinHandle::join);
    }
}

fn follow(mut readers: Vec<Follower>, sightings: &Arc<Mutex<Vec<Vec<Sighting>>>>) {
    const LOOK: Timespec = Timespec { tv_sec: 0, tv_nsec: 50_000_000 };
    let poller = epoll::create(epoll::CreateFlags::CLOEXEC).unwrap();
    for (at, reader) in readers.iter_mut().enumerate() {
        let data = epoll::EventData::new_u64(at as u64);
        epoll::add(&poller, reader.socket.get_ref(), data, epoll::EventFlags::IN).unwrap();
        reader.ask();
    }
    let (mut events, mut pages) = (Vec::<epoll::Event>::with_capacity(readers.len()), Pages::new());
    while Arc::strong_count(sightings) > 1 {
        rustix::io::retry_on_intr(|| epoll::wait(&poller, spare_capacity(&mut events), Some(&LOOK))).unwrap();
        for event in events.drain(..) {
            let data = event.data;
            let at = usize::try_from(data.u64()).unwrap();
            loop {
                if let Some(jobs) = readers[at].read(&mut pages) {
                    sightings.lock()[at].push((clock(), jobs));
                }
                if readers[at].socket.buffer().is_empty() {
                    break;
                }
            }
        }
    }
}
